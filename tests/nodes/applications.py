"""Stateless pods of kube-scheduler, which fill nodes and wait for any room that becomes free."""

from dataclasses import dataclass

import kube
from checks import wait_until
from kube import Pod

# Each pod takes another time to end, so room becomes free bit by bit.
SCRIPT = "trap 'sleep `shuf -i 1-8 -n 1`; exit' TERM; sleep 9999 & wait"


@dataclass
class Application:
    name: str
    replicas: int
    cpu: str
    only_on: tuple[str, ...] = ()

    def start(self) -> "Application":
        """Returns when each pod runs, or has found no room."""
        container = {
            "name": "application",
            "image": "test.invalid/application:1",
            "command": ["sh", "-c", SCRIPT],
            "resources": {"requests": {"cpu": self.cpu}},
        }
        labels = {"app": self.name}
        pod = {"containers": [container], "affinity": kube.affinity_to(self.only_on)}
        spec = {
            "replicas": self.replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        }
        kube.apply(kube.manifest("apps/v1", "Deployment", self.name, spec=spec))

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
