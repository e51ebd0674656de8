"""One cluster with Karpenter and Quorate. `run` starts it in namespaces of its own."""

import json
import os
import shutil
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
REPAIR_FLAGS = ["--repair", "--repair-placeholder-namespace=quorate-placeholders"]


class Failure(Exception):
    pass


def require(condition: bool, problem: str) -> None:
    if not condition:
        raise Failure(problem)


def run(*command: str | Path, stdin: str = "") -> str:
    result = subprocess.run(command, input=stdin, capture_output=True, text=True)
    require(result.returncode == 0, f"{' '.join(map(str, command))}: {result.stderr}")
    return result.stdout


def is_ready(item: Any) -> bool:
    conditions = item.get("status", {}).get("conditions", [])
    return "deletionTimestamp" not in item["metadata"] and any(
        condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions
    )


class Cluster:
    def __init__(self, mode: str, tools: Path) -> None:
        self.mode = mode
        self.tools = tools
        self.logs = tools / "logs" / mode
        self.logs.mkdir(parents=True)
        self.began = time.monotonic()
        self.programs: dict[str, subprocess.Popen[bytes]] = {}

    def say(self, who: str, text: str) -> None:
        # One write, so that the lines of threads do not mix.
        print(f"{who:17} {time.monotonic() - self.began:5.0f} s  {text}\n", end="", flush=True)

    def start(self, name: str, *command: str | Path) -> None:
        with (self.logs / f"{name}.log").open("w") as log:
            self.programs[name] = subprocess.Popen(command, stdout=log, stderr=log)

    def happens(self, condition: Callable[[], bool], minutes: int) -> bool:
        """Whether the condition becomes true in time. All programs must keep running."""
        deadline = time.monotonic() + 60 * minutes
        while not condition():
            for name, program in self.programs.items():
                require(program.poll() is None, f"{name} has ended")
            if time.monotonic() > deadline:
                return False
            time.sleep(1)
        return True

    def wait_until(self, what: str, condition: Callable[[], bool], minutes: int = 5) -> None:
        require(self.happens(condition, minutes), f"waited {minutes} minutes until {what}")

    def start_control_plane(self) -> None:
        # kube-apiserver does not start without a default route and an address to advertise.
        run("ip", "link", "set", "lo", "up")
        run("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
        run("ip", "route", "add", "default", "dev", "lo")

        # The files of the cluster vanish with its mount namespace.
        state = self.tools / "state"
        state.mkdir(exist_ok=True)
        run("mount", "--types=tmpfs", "tmpfs", state)
        path = os.environ["PATH"]
        os.environ.clear()
        os.environ.update(PATH=path, HOME=str(state), TMPDIR=str(state), PORT="6443")

        self.start("start", HERE.parent / "control-plane/start.sh", self.tools / "control-plane")
        output = self.logs / "start.log"
        self.wait_until("the control plane runs", lambda: "KUBECONFIG=" in output.read_text())
        [kubeconfig] = state.glob("*/kubeconfig")
        self.folder = kubeconfig.parent
        os.environ.update(KUBECONFIG=str(kubeconfig), PATH=f"{self.folder}:{path}")
        self.token = (self.folder / "tokens.csv").read_text().split(",")[0]
        self.tls = ssl.create_default_context(cafile=self.folder / "apiserver.crt")

    def items(self, path: str) -> list[Any]:
        """Lists objects without kubectl, which is too slow to start every second."""
        headers = {"Authorization": f"Bearer {self.token}"}
        request = urllib.request.Request(f"https://127.0.0.1:6443/{path}", headers=headers)
        with urllib.request.urlopen(request, context=self.tls, timeout=60) as answer:
            return list(json.load(answer)["items"])

    def save_logs(self) -> None:
        for log in self.folder.glob("*.log"):
            shutil.copy(log, self.logs)
        kinds = "nodes,nodeclaims,pods,moves,events"
        with (self.logs / "objects.txt").open("w") as file:
            subprocess.run(["kubectl", "get", kinds, "-A", "-o", "wide"], stdout=file, stderr=file)


def install(cluster: Cluster, quorate: str) -> None:
    run("kubectl", "create", "-f", cluster.tools / "crds", "-f", HERE / "../../deploy/crds")
    run("kubectl", "wait", "--for=condition=Established", "crds", "--all", "--timeout=2m")
    run("kubectl", "create", "-f", HERE / "cluster.yaml")
    # No member can use the nodes of start.sh. One stays in each zone, as a system pool would.
    run("kubectl", "delete", "nodes", "a2", "b2", "c2")
    cluster.start(
        "karpenter",
        cluster.tools / "karpenter",
        "--disable-leader-election",
        "--log-level=debug",
        f"--instance-types-file-path={HERE / 'instance-types.json'}",
    )
    cluster.start(
        "quorate",
        quorate,
        "run",
        "--leader-elect=false",
        "--placeholder-priority-class=quorate-placeholder",
        *(REPAIR_FLAGS if cluster.mode == "repair" else []),
    )
