"""One cluster with Karpenter and Quorate. `run` starts it in namespaces of its own."""

import json
import os
import shutil
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
DATABASES = ["zonal", "network"]
REPAIR_FLAGS = ["--repair", "--repair-placeholder-namespace=quorate-placeholders"]
ZONE = "topology.kubernetes.io/zone"
INSTANCE = "app.kubernetes.io/instance"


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

    def say(self, text: str) -> None:
        print(f"{self.mode:9} {time.monotonic() - self.began:5.0f} s  {text}", flush=True)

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
        self.say(what)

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
    if cluster.mode == "repair":
        run("kubectl", "create", "-f", HERE / "no-wait.yaml")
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
    pools = "apis/karpenter.sh/v1/nodepools"
    cluster.wait_until("the NodePool is ready", lambda: all(map(is_ready, cluster.items(pools))))


class Observer:
    """Judges by pods, nodes and NodeClaims, and asks Quorate nothing."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.summary = ""
        # All that were ever seen.
        self.node_claims: set[str] = set()
        self.members: set[str] = set()

    def look(self) -> tuple[list[list[str]], list[str]]:
        """The zones of the ready members of each database, and those of Karpenter's nodes."""
        pods = self.cluster.items(f"api/v1/namespaces/default/pods?labelSelector={INSTANCE}")
        nodes = [node["metadata"] for node in self.cluster.items("api/v1/nodes")]
        claims = self.cluster.items("apis/karpenter.sh/v1/nodeclaims")
        self.node_claims |= {claim["metadata"]["name"] for claim in claims}
        self.members |= {pod["metadata"]["uid"] for pod in pods}

        zone_of = {node["name"]: node["labels"][ZONE] for node in nodes}
        zones: dict[str, list[str]] = {name: [] for name in DATABASES}
        for pod in filter(is_ready, pods):
            zone = zone_of.get(pod["spec"]["nodeName"], "?")
            zones[pod["metadata"]["labels"][INSTANCE]].append(zone)
        added = [
            zone_of[node["name"]] for node in nodes if "karpenter.sh/nodepool" in node["labels"]
        ]

        parts = {**zones, "added nodes": added}
        summary = ", ".join(f"{name}: {' '.join(found) or '-'}" for name, found in parts.items())
        if summary != self.summary:
            self.summary = summary
            self.cluster.say(f"  {summary}")
        return list(zones.values()), added

    def is_safe(self) -> bool:
        databases, _ = self.look()
        self.check_node_claims()
        return all(sorted(zones) == ["a", "b", "c"] for zones in databases)

    def has_no_added_nodes(self) -> bool:
        _, added = self.look()
        self.check_node_claims()
        return not added

    def check_node_claims(self) -> None:
        count = len(self.node_claims)
        require(count <= len(DATABASES), f"Karpenter has launched {count} nodes for two members")


def check(cluster: Cluster, minutes: int) -> None:
    observer = Observer(cluster)
    for name in DATABASES:
        manifest = (HERE / "etcd.yaml").read_text().replace("$name", name)
        run("kubectl", "create", "-f", "-", stdin=manifest)
    cluster.wait_until("each database has a ready member in each zone", observer.is_safe)
    require(len(observer.node_claims) == len(DATABASES), "a member has needed no new node")

    require(not cluster.happens(lambda: not observer.is_safe(), minutes), "a database is unsafe")
    # Only repair replaces a pod: the one with the network volume, once.
    replaced = len(observer.members) - 3 * len(DATABASES)
    expected = 1 if cluster.mode == "repair" else 0
    require(replaced == expected, f"{replaced} members were replaced instead of {expected}")
    cluster.say(f"for {minutes} minutes, no database was unsafe and no node was added")

    # This control plane has no garbage collector.
    for kind in ["statefulsets", "pods", "persistentvolumeclaims"]:
        run("kubectl", "delete", kind, "--selector", INSTANCE, "--timeout=2m")
    # An anchor stays for ten more minutes, and Karpenter may look only every five.
    cluster.wait_until("Karpenter has removed its nodes", observer.has_no_added_nodes, minutes=17)


def main() -> int:
    if os.getpid() != 1:
        sys.exit("This program changes its network and its mounts. Use tests/karpenter/run.")
    mode, minutes, quorate, tools = sys.argv[1:]
    cluster = Cluster(mode, Path(tools))
    try:
        cluster.start_control_plane()
        try:
            install(cluster, quorate)
            check(cluster, int(minutes))
        finally:
            cluster.save_logs()
    except Failure as failure:
        cluster.say(f"FAILED: {failure}. The logs are in {cluster.logs}")
        return 1
    cluster.say("passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
