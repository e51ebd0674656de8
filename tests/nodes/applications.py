"""Stateless pods of kube-scheduler, which fill nodes and wait for any room that becomes free."""

from dataclasses import dataclass, field

import kube
from checks import wait_until
from kube import Json, Pod


def idle(stop_seconds: int | None) -> list[str]:
    """A command. Without a time to stop, each pod takes another, so room is freed bit by bit."""
    seconds = "`shuf -i 1-8 -n 1`" if stop_seconds is None else stop_seconds
    return ["sh", "-c", f"trap 'sleep {seconds}; exit' TERM; sleep 9999 & wait"]


@dataclass
class Application:
    name: str
    replicas: int
    cpu: str
    only_on: tuple[str, ...] = ()
    # A DaemonSet is expected to have `replicas` pods.
    kind: str = "Deployment"
    stop_seconds: int | None = None
    # More fields for the spec of each pod.
    pod_spec: Json = field(default_factory=dict)

    def manifest(self) -> Json:
        container = {
            "name": "application",
            "image": "test.invalid/application:1",
            "command": idle(self.stop_seconds),
            "resources": {"requests": {"cpu": self.cpu}},
        }
        labels = {"app": self.name}
        pod = {"containers": [container], "affinity": kube.affinity_to(self.only_on)}
        spec: Json = {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod | self.pod_spec},
        }
        if self.kind != "DaemonSet":
            spec["replicas"] = self.replicas
        return kube.manifest("apps/v1", self.kind, self.name, spec=spec)

    def start(self) -> "Application":
        """Returns when each pod runs, or has found no room."""
        kube.apply(self.manifest())
        wait_until(
            f"the pods of {self.name} run or wait",
            lambda: len(self.running()) + len(self.waiting()) == self.replicas,
        )
        return self

    def running(self) -> list[Pod]:
        return [pod for pod in kube.pods(f"app={self.name}") if pod.is_ready]

    def waiting(self) -> list[Pod]:
        pods = kube.pods(f"app={self.name}")
        return [pod for pod in pods if not pod.node and pod.json["status"].get("conditions")]
