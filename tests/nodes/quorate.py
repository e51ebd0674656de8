"""Installs Quorate with its chart, and asks it questions."""

import json
import os
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

import kube
import scraper
from checks import say, wait_until
from kube import Json, Pod

NAMESPACE = "quorate-system"
CHART = kube.REPOSITORY / "deploy/chart"
RELEASE = "8fc23564"

IMAGE = "image.repository=test.invalid/quorate,image.tag=new,image.pullPolicy=Never"
GUARD = "evictionGuard.enabled=true"
PAUSE_IMAGE = "ownPods.image=test.invalid/pause:1"
REPAIR = f"repair.enabled=true,{PAUSE_IMAGE}"


@dataclass(frozen=True)
class Wait:
    pod: str
    since: datetime
    until: datetime

    @property
    def seconds(self) -> int:
        return round((self.until - self.since).total_seconds())


def install(*values: str, chart: Path = CHART) -> None:
    settings = [f"--set={value}" for value in (IMAGE, *values)]
    helm("install", "quorate", chart, "--create-namespace", "--wait", *settings)
    wait_until("Quorate has a leader", leader)


def old_release() -> tuple[Path, str]:
    """The chart of the last release, and the values for its program."""
    tag = "old" if os.environ["OLD_QUORATE"] else "new"
    return _unpack(f"{RELEASE}/installation.tar.gz"), f"image.tag={tag}"


def release_with_open_metrics() -> tuple[Path, str]:
    """The chart of 1fad79d4, and the permission and flag with which today's program imitates it."""
    rule = {"apiGroups": "coordination.k8s.io", "resources": "leases", "verbs": "list"}
    values = [f"rbac.extraRules[0].{field}[0]={value}" for field, value in rule.items()]
    values.append("extraArgs[0]=--bind-address=0.0.0.0")
    return _unpack("1fad79d4/deploy.tar.gz"), ",".join(values)


def _unpack(archive: str) -> Path:
    file = kube.REPOSITORY / "tests/compatibility" / archive
    kube.run("tar", "--extract", "--file", file, "--directory", kube.STATE)
    return kube.STATE / "deploy/chart"


def helm(*arguments: str | Path) -> str:
    return kube.run("helm", "--namespace", NAMESPACE, *arguments)


def replicas() -> list[Pod]:
    return [pod for pod in kube.pods(namespace=NAMESPACE) if pod.is_ready]


def leader() -> Pod | None:
    leases = kube.get("/apis/coordination.k8s.io/v1/leases")["items"]
    specs = [lease["spec"] for lease in leases if lease["metadata"]["name"] == "quorate"]
    holder = specs[0].get("holderIdentity", "") if specs else ""
    return next((pod for pod in replicas() if holder.startswith(pod.name)), None)


def ask(*arguments: str) -> Json:
    """The exit code 1 only says that the command has found something."""
    return dict(json.loads(kube.run("quorate", *arguments, "--output=json", codes=(0, 1))))


def problems() -> list[str]:
    return [check["text"] for check in ask("check")["checks"] if check["state"] == "problem"]


def would_stop(zone: str, *flags: str) -> tuple[set[str], set[str]]:
    """The databases that stop without a zone, and those of which Quorate does not know it."""
    answer = ask("what-if", "lose", f"zone={zone}", *flags)
    stop = {group["group"].split("/")[1] for group in answer["groups"]}
    unknown = {group.split("/")[1] for group in answer["unknown"]} - stop
    say(f"what-if lose zone={zone}: stops {sorted(stop)}, unknown {sorted(unknown)}")
    return stop, unknown


def allow_repair(is_allowed: bool) -> None:
    label = "quorate.dev/repair" + ("-" if is_allowed else "=disabled")
    kube.kubectl("label", "namespace", kube.NAMESPACE, label)


def moves(*phases: str) -> list[Json]:
    found = kube.get(f"/apis/quorate.dev/v1alpha1/namespaces/{kube.NAMESPACE}/moves")["items"]
    return [move for move in found if move.get("status", {}).get("phase") in phases]


def holds() -> list[Pod]:
    return kube.pods(namespace="quorate-holds")


def own_pods(kind: str) -> list[Pod]:
    """The placeholders or the anchors of an installation without repair."""
    return kube.pods(f"quorate.dev/{kind}", namespace="quorate-holds")


def waits(pods: list[Pod]) -> list[Wait]:
    """The waits that Quorate has stored on those of the pods that are pending."""
    found = []
    for pod in pods:
        if not pod.node and (stored := pod.annotations.get("quorate.dev/wait")):
            times = (datetime.fromisoformat(json.loads(stored)[key]) for key in ("since", "until"))
            found.append(Wait(pod.name, *times))
    return found


def placed_unsafely() -> set[str]:
    """The pods that have a warning about their place."""
    selector = "fieldSelector=reason=PlacedUnsafely,type=Warning"
    events = kube.get(f"/api/v1/namespaces/{kube.NAMESPACE}/events?{selector}")["items"]
    return {event["involvedObject"]["name"] for event in events}


def metrics(replica: Pod) -> list[str]:
    scraper.allow()
    _, text = scraper.scrape(replica, scraper.log_in())
    return text.splitlines()
