"""Runs Quorate twice, to schedule and to watch, and gives each release its own Prometheus.

No Prometheus Operator runs. This module does its part: it turns the ServiceMonitor and the
PrometheusRule of the chart into a configuration. One Alertmanager notifies the drill.
"""

import atexit
import json
import subprocess
import textwrap
import threading
import time
import urllib.parse
import urllib.request
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import kube
import quorate
import scraper
from checks import say, wait_until, within
from kube import Json, manifest

PROGRAMS = kube.REPOSITORY / "target/nodes/monitoring"
GROUP = "monitoring.coreos.com"
HOST = "127.0.0.1"
ALERTMANAGER, STATE_METRICS, RECEIVER = 9093, 9080, 9094


@dataclass(frozen=True)
class Release:
    name: str
    namespace: str
    # The port of its Prometheus.
    port: int

    def query(self, expression: str) -> list[Json]:
        query = urllib.parse.urlencode({"query": expression})
        with urllib.request.urlopen(f"http://{HOST}:{self.port}/api/v1/query?{query}") as answer:
            return list(json.load(answer)["data"]["result"])

    def has(self, expression: str) -> bool:
        """False also while Prometheus starts."""
        try:
            return bool(self.query(expression))
        except OSError:
            return False

    def errors(self) -> list[str]:
        """Why the last scrape of each replica has failed."""
        with urllib.request.urlopen(f"http://{HOST}:{self.port}/api/v1/targets") as answer:
            targets = json.load(answer)["data"]["activeTargets"]
        return [it["lastError"] for it in targets if it["labels"]["job"] == self.name]

    def firing(self, alert: str) -> list[Json]:
        return self.query(f'ALERTS{{alertname="{alert}", alertstate="firing"}}')


SCHEDULING = Release("quorate", quorate.NAMESPACE, 9090)
WATCHING = Release("watcher", "watching", 9091)
RELEASES = (SCHEDULING, WATCHING)
# The release that schedules, as a Prometheus with the scrape job of the manual sees it.
PLAIN = Release(SCHEDULING.name, SCHEDULING.namespace, 9092)

# For each release, lines such as `firing QuorateDatabaseDown shop/orders`.
notifications: dict[str, list[str]] = {release.name: [] for release in RELEASES}


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]:
            labels = alert["labels"]
            name = f" {labels['namespace']}/{labels['database']}" if "database" in labels else ""
            line = f"{alert['status']} {labels['alertname']}{name}"
            notifications[labels["release"]].append(line)
            say(f"{labels['release']}: {line}: {alert['annotations']['summary']}")
        self.send_response(200)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def install(forecast_schedule: str) -> None:
    """The charts have their defaults, except for the alerts and the forecast."""
    scraper.allow()
    install_chart(quorate.CHART, f"forecast.enabled=true,forecast.schedule={forecast_schedule}")


def install_chart(chart: Path, more_values: str) -> None:
    kube.apply(_definition("ServiceMonitor"), _definition("PrometheusRule"))
    kube.kubectl("wait", "crd", "--all", "--for=condition=Established")
    values = ("monitoring.serviceMonitor=true,monitoring.alerts=true", more_values)
    quorate.install(quorate.PAUSE_IMAGE, *values, chart=chart)
    settings = [f"--set={value}" for value in (quorate.IMAGE, "shadow.enabled=true", *values)]
    place = (WATCHING.name, chart, f"--namespace={WATCHING.namespace}")
    kube.run("helm", "install", *place, "--create-namespace", "--wait", *settings)

    scraper.log_in()
    threading.Thread(
        target=HTTPServer((HOST, RECEIVER), Receiver).serve_forever, daemon=True
    ).start()
    _start_alertmanager()
    login = f"--kubeconfig={kube.STATE / 'admin.conf'}"
    address = (f"--host={HOST}", f"--port={STATE_METRICS}", f"--telemetry-host={HOST}")
    _start("kube-state-metrics", "kube-state-metrics", login, *address, "--resources=cronjobs")
    for release in RELEASES:
        _start_prometheus(release)


def reconfigure(release: Release) -> None:
    """Lets Prometheus follow a change of the release's ServiceMonitor and PrometheusRule."""
    _configure(release)
    urllib.request.urlopen(f"http://{HOST}:{release.port}/-/reload", data=b"").close()


def start_plain_prometheus() -> None:
    file = kube.STATE / "plain.yaml"
    job = textwrap.indent(scraper.job(), "  ")
    file.write_text(f"global: {{scrape_interval: 10s}}\nscrape_configs:\n-\n{job}")
    command = [
        f"{PROGRAMS.parent}/prometheus/bin/prometheus",
        f"--config.file={file}",
        f"--storage.tsdb.path={kube.STATE / 'plain'}",
        f"--web.listen-address={HOST}:{PLAIN.port}",
    ]
    as_in_a_pod = {"KUBERNETES_SERVICE_HOST": kube.SERVER, "KUBERNETES_SERVICE_PORT": "6443"}
    with (kube.LOGS / "plain-prometheus").open("w") as log:
        atexit.register(subprocess.Popen(command, stderr=log, env=as_in_a_pod).kill)


def await_notification(line: str, seconds: float) -> None:
    wait_until(
        f"both send: {line}", lambda: all(line in it for it in notifications.values()), seconds
    )


def stays_silent(seconds: float) -> bool:
    return not within(seconds, lambda: any(notifications.values()))


def _definition(kind: str) -> Json:
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"kind": kind, "plural": f"{kind.lower()}s"}
    spec = {"group": GROUP, "scope": "Namespaced", "names": names, "versions": [version]}
    name = f"{names['plural']}.{GROUP}"
    return manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", name, spec=spec)


def _start_alertmanager() -> None:
    route = {"receiver": "drill", "group_by": ["..."], "group_wait": "1s", "group_interval": "10s"}
    receiver = {"name": "drill", "webhook_configs": [{"url": f"http://{HOST}:{RECEIVER}"}]}
    file = _write("alertmanager", {"route": route, "receivers": [receiver]})
    _start(
        "alertmanager",
        "prometheus-alertmanager",
        f"--config.file={file}",
        f"--storage.path={kube.STATE / 'alertmanager'}",
        f"--web.listen-address={HOST}:{ALERTMANAGER}",
        "--cluster.listen-address=",
    )


def _configure(release: Release) -> str:
    def spec(plural: str) -> Json:
        path = f"/apis/{GROUP}/v1/namespaces/{release.namespace}/{plural}/{release.name}"
        return dict(kube.get(path)["spec"])

    own = _scrape(release, spec("servicemonitors")["endpoints"][0])
    state = {"job_name": "state", "static_configs": [{"targets": [f"{HOST}:{STATE_METRICS}"]}]}
    # The Prometheus Operator has the same intervals by default.
    intervals = {"scrape_interval": "30s", "evaluation_interval": "30s"}
    alertmanager = {"static_configs": [{"targets": [f"{HOST}:{ALERTMANAGER}"]}]}
    configuration = {
        "global": intervals | {"external_labels": {"release": release.name}},
        "rule_files": [_write(f"{release.name}-rules", spec("prometheusrules"))],
        "alerting": {"alertmanagers": [alertmanager]},
        "scrape_configs": [own, state],
    }
    return _write(f"prometheus-{release.name}", configuration)


def _start_prometheus(release: Release) -> None:
    threading.Thread(target=_discover, args=(release,), daemon=True).start()
    _start(
        f"prometheus-{release.name}",
        "prometheus",
        f"--config.file={_configure(release)}",
        f"--storage.tsdb.path={kube.STATE / f'prometheus-{release.name}'}",
        f"--web.listen-address={HOST}:{release.port}",
        "--web.enable-lifecycle",
    )
    metric = "quorate_database_problems_left_out"
    wait_until(f"Prometheus has the metrics of {release.name}", lambda: release.has(metric))


def _discover(release: Release) -> None:
    """Lists the targets of a release, because Debian's Prometheus cannot ask Kubernetes."""
    file = kube.STATE / f"{release.name}-targets.json"
    slices = f"/apis/discovery.k8s.io/v1/namespaces/{release.namespace}/endpointslices"
    while True:
        targets = [
            {
                "targets": [f"{endpoint['addresses'][0]}:{it['ports'][0]['port']}"],
                "labels": {"namespace": release.namespace, "pod": endpoint["targetRef"]["name"]},
            }
            for it in kube.get(slices)["items"]
            # In an upgrade, old pods lack the port of the new Service.
            if it["ports"]
            for endpoint in it["endpoints"] or []
        ]
        Path(_write(f"{release.name}-next-targets", targets)).replace(file)
        time.sleep(5)


def _scrape(release: Release, endpoint: Json) -> Json:
    is_unverified = endpoint.get("tlsConfig", {}).get("insecureSkipVerify", False)
    return {
        "job_name": release.name,
        "scheme": endpoint.get("scheme", "http"),
        "tls_config": {"insecure_skip_verify": is_unverified},
        "bearer_token_file": endpoint.get("bearerTokenFile", ""),
        "honor_labels": endpoint.get("honorLabels", False),
        "file_sd_configs": [{"files": [str(kube.STATE / f"{release.name}-targets.json")]}],
        "metric_relabel_configs": [
            {
                "source_labels": it["sourceLabels"],
                "regex": it["regex"],
                "target_label": it["targetLabel"],
            }
            for it in endpoint.get("metricRelabelings", [])
        ],
    }


def _write(name: str, configuration: Json | list[Json]) -> str:
    file = kube.STATE / f"{name}.yaml"
    file.write_text(json.dumps(configuration))
    return str(file)


def _start(name: str, program: str, *arguments: str) -> None:
    with (kube.LOGS / name).open("w") as log:
        # Debian's Alertmanager looks for its templates in /usr/share. The mount is private.
        mount = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"')
        command = [*mount, f"{PROGRAMS}/usr/share", f"{PROGRAMS}/usr/bin/{program}", *arguments]
        process = subprocess.Popen(command, stderr=log)
    atexit.register(process.kill)
