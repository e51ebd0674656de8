#!/usr/bin/env python3
"""Compares two builds on a cluster of Deployments. See README.md.

Usage: benches/deployments.py CONTROL-PLANE-PROGRAM OLD-QUORATE NEW-QUORATE
"""

import http.client
import json
import re
import ssl
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

Json = dict[str, Any]

DEPLOYMENTS = 5000
REPLICAS = 2
NODES = 100
NAMESPACES = 50
ROUNDS = 3
# Each daemon lists the cluster, and counts its databases at the start and after 30 s.
WATCH_SECONDS = 35


class Api:
    def __init__(self, kubeconfig: Path) -> None:
        text = kubeconfig.read_text()
        self.port = int(re.findall(r'127\.0\.0\.1:(\d+)"', text)[0])
        self.token = re.findall(r'token: "(\w+)"', text)[0]
        self.context = ssl.create_default_context(cafile=kubeconfig.parent / "apiserver.crt")

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context)

    def create(self, connection: http.client.HTTPSConnection, path: str, body: Json) -> Json:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        connection.request("POST", path, json.dumps(body), headers)
        response = connection.getresponse()
        answer = dict(json.load(response))
        if response.status != 201:
            raise RuntimeError(answer)
        return answer


def owner(kind: str, name: str, uid: str) -> list[Json]:
    return [{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": True}]


def fill_namespace(api: Api, index: int) -> None:
    """One Deployment in ten is a PostgreSQL with a claim."""
    connection, namespace = api.connect(), f"team-{index}"
    api.create(connection, "/api/v1/namespaces", {"metadata": {"name": namespace}})
    for number in range(index, DEPLOYMENTS, NAMESPACES):
        name, is_database = f"app-{number}", number // NAMESPACES % 10 == 0
        keys = ("name", "instance", "component", "part-of")
        labels = {f"app.kubernetes.io/{key}": name for key in keys} | {"pod-template-hash": "5d8f"}
        image = "postgres:17" if is_database else "example.org/app:1"
        main = {"name": "main", "image": image, "resources": {"requests": {"cpu": "10m"}}}
        claims = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}] * is_database
        spec = {"containers": [main], "volumes": claims}
        replicas = 1 if is_database else REPLICAS
        template = {"metadata": {"labels": labels}, "spec": spec}
        meta = {"name": f"{name}-5d8f", "ownerReferences": owner("Deployment", name, name)}
        wanted = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        path = f"/apis/apps/v1/namespaces/{namespace}/replicasets"
        made = api.create(connection, path, {"metadata": meta, "spec": wanted})["metadata"]
        for replica in range(replicas):
            owners = owner("ReplicaSet", made["name"], made["uid"])
            meta = {"name": f"{name}-5d8f-x{replica}", "ownerReferences": owners}
            node = f"n{(number + replica) % NODES}"
            pod = {"metadata": meta | {"labels": labels}, "spec": spec | {"nodeName": node}}
            api.create(connection, f"/api/v1/namespaces/{namespace}/pods", pod)


def fill(api: Api) -> None:
    connection = api.connect()
    for number in range(NODES):
        labels = {"kubernetes.io/hostname": f"n{number}"}
        status = {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "110"}}
        node = {"metadata": {"name": f"n{number}", "labels": labels}, "status": status}
        api.create(connection, "/api/v1/nodes", node)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda index: fill_namespace(api, index), range(NAMESPACES)))


def cpu_seconds(process: int) -> float:
    threads = Path(f"/proc/{process}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def watch(programs: list[str], kubeconfig: Path) -> list[tuple[float, float]]:
    """The CPU seconds and the peak MiB of daemons that run side by side."""
    flags = ["run", "--shadow", f"--kubeconfig={kubeconfig}", "--http-port=0"]
    daemons = [subprocess.Popen([it, *flags], stderr=subprocess.DEVNULL) for it in programs]
    time.sleep(WATCH_SECONDS)
    figures = []
    for daemon in daemons:
        if daemon.poll() is not None:
            raise RuntimeError("a daemon has ended")
        peak = re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{daemon.pid}/status").read_text())[0]
        figures.append((cpu_seconds(daemon.pid), int(peak) / 1024))
        daemon.kill()
        daemon.wait()
    return figures


def audit(program: str, dump: Path) -> float:
    start = time.monotonic()
    subprocess.run([program, "audit", dump, "--output=json"], capture_output=True, check=False)
    return time.monotonic() - start


def report(what: str, pairs: list[tuple[float, float]]) -> None:
    ratios = [new / old for old, new in pairs]
    old, new = (statistics.median(side) for side in zip(*pairs, strict=True))
    ratio = f"ratio {statistics.median(ratios):.3f}, worst {max(ratios):.3f}"
    print(f"{what}: old {old:.2f}, new {new:.2f}, {ratio}")


@contextmanager
def api_server(control_plane: str) -> Iterator[Path]:
    """Runs an API server without controllers, and gives its kubeconfig."""
    script = Path(__file__).parent.parent / "tests/control-plane/start.sh"
    command = [str(script), control_plane, "--bare"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as cluster:
        try:
            line = cluster.stdout.readline() if cluster.stdout else ""
            yield Path(re.findall(r"KUBECONFIG=(\S+)", line)[0])
        finally:
            cluster.terminate()


def main(control_plane: str, old: str, new: str) -> None:
    with api_server(control_plane) as kubeconfig:
        fill(Api(kubeconfig))
        rounds = [watch([old, new], kubeconfig) for _ in range(ROUNDS)]
        report("CPU seconds of the daemon", [(a[0], b[0]) for a, b in rounds])
        report("peak MiB of the daemon", [(a[1], b[1]) for a, b in rounds])
        dump = kubeconfig.parent / "dump.json"
        dump.write_bytes(subprocess.check_output([old, "dump", f"--kubeconfig={kubeconfig}"]))
        times = [(audit(old, dump), audit(new, dump)) for _ in range(5 * ROUNDS)]
        report("seconds of the audit", times)


if __name__ == "__main__":
    main(*sys.argv[1:])
