"""The scenarios of one cluster. They judge by pods, nodes and NodeClaims, and never ask Quorate."""

import json
import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from string import Template
from typing import Any

from cluster import HERE, Cluster, Failure, install, is_ready, require, run

ZONES = ["a", "b", "c"]
ZONE = "topology.kubernetes.io/zone"
INSTANCE = "app.kubernetes.io/instance"
POOL = "karpenter.sh/nodepool"
# A node of Karpenter fits one large member, or three small ones.
LARGE_CPU = 3
SMALL_CPU = 1
FULL_NODE_CPU = 16
# With this suffix, kube-scheduler plays a scenario, with a hard constraint for zones.
RIVAL = "-rival"
# Less than the three minutes for which a member would wait for a tainted node.
PROMPT_MINUTES = 2


class Scenario:
    """A namespace with databases, and the nodes that only they can use."""

    def __init__(self, cluster: Cluster, name: str, minutes: int) -> None:
        self.cluster = cluster
        self.name = name
        self.minutes = minutes
        self.repairs = cluster.mode == "repair"
        self.summary = ""
        self.launches_allowed = 0
        self.restarts_allowed = 0
        # The zones of the ready members of each database, and of each node of Karpenter.
        self.databases: dict[str, list[str]] = {}
        self.nodes: dict[str, str] = {}
        # All that were ever seen.
        self.node_claims: set[str] = set()
        self.members: dict[str, str] = {}
        self.were_safe: set[str] = set()

    def say(self, text: str) -> None:
        self.cluster.say(f"{self.name}+repair" if self.repairs else self.name, text)

    def wait_until(self, what: str, condition: Callable[[], bool], minutes: int = 5) -> None:
        self.cluster.wait_until(what, condition, minutes)
        self.say(what)

    def kubectl(self, *words: str, stdin: str = "") -> None:
        run("kubectl", "--namespace", self.name, *words, stdin=stdin)

    def create(self, file: str, **values: object) -> None:
        manifest = Template((HERE / file).read_text()).substitute(values, scenario=self.name)
        self.kubectl("create", "--validate=false", "-f", "-", stdin=manifest)

    def pods(self, label: str) -> list[Any]:
        return self.cluster.items(f"api/v1/namespaces/{self.name}/pods?labelSelector={label}")

    def add_pool(self) -> None:
        self.create("pool.yaml")
        path = f"apis/karpenter.sh/v1/nodepools?fieldSelector=metadata.name={self.name}"
        self.wait_until("the pool is ready", lambda: any(map(is_ready, self.cluster.items(path))))

    def add_fillers(self, zones: list[str], cpu: int) -> None:
        for zone in zones:
            self.create("filler.yaml", zone=zone, cpu=cpu)
        self.wait_until("the other pods run", lambda: all(map(is_ready, self.pods("filler"))))

    def add_fixed_nodes(self, full: list[str]) -> None:
        for zone in ZONES:
            self.create("node.yaml", zone=zone)
        self.add_fillers(full, FULL_NODE_CPU)

    def add_databases(
        self, *names: str, cpu: int, order: str = "OrderedReady", minutes: int = 5
    ) -> None:
        for name in names:
            self.databases[name] = []
            self.create("etcd.yaml", name=name, cpu=cpu, order=order, **self.placement(name))
        self.wait_until("each database has a ready member in each zone", self.is_safe, minutes)

    def placement(self, database: str) -> dict[str, str]:
        if not self.name.endswith(RIVAL):
            return {"scheduler": "quorate", "spread": "[]"}
        rule = {
            "maxSkew": 1,
            "topologyKey": ZONE,
            "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": {"matchLabels": {INSTANCE: database}},
        }
        return {"scheduler": "default-scheduler", "spread": json.dumps([rule])}

    def add_job(self) -> None:
        self.launches_allowed += 1
        self.create("job.yaml")
        self.wait_until("a tainted node has joined", lambda: all(map(is_ready, self.pods("job"))))

    def look(self) -> None:
        pods = self.pods(INSTANCE)
        ours = f"labelSelector=scenario={self.name}"
        nodes = [node["metadata"] for node in self.cluster.items(f"api/v1/nodes?{ours}")]
        claims = self.cluster.items(f"apis/karpenter.sh/v1/nodeclaims?{ours}")
        self.node_claims |= {claim["metadata"]["name"] for claim in claims}
        self.members |= {pod["metadata"]["uid"]: pod["metadata"]["name"] for pod in pods}

        zone_of = {node["name"]: node["labels"][ZONE] for node in nodes}
        self.nodes = {
            node["name"]: node["labels"][ZONE] for node in nodes if POOL in node["labels"]
        }
        for name in self.databases:
            self.databases[name] = [
                zone_of.get(pod["spec"]["nodeName"], "?")
                for pod in pods
                if is_ready(pod) and pod["metadata"]["labels"][INSTANCE] == name
            ]

        parts = {**self.databases, "Karpenter's nodes": sorted(self.nodes.values())}
        summary = ", ".join(f"{name}: {' '.join(found) or '-'}" for name, found in parts.items())
        if summary != self.summary:
            self.summary = summary
            self.say(f"  {summary}")
        self.check_limits()

    def restarts(self) -> int:
        return len(self.members) - len(set(self.members.values()))

    def check_limits(self) -> None:
        launches = len(self.node_claims)
        require(launches <= self.launches_allowed, f"Karpenter has launched {launches} nodes")
        require(self.restarts() <= self.restarts_allowed, "a member was replaced without need")
        for name, zones in self.databases.items():
            if sorted(zones) == ZONES:
                self.were_safe.add(name)
            elif name in self.were_safe:
                require(len(zones) >= 2, f"{name} has lost its quorum")
                require(len(set(zones)) == len(zones), f"two members of {name} share a zone")

    def is_safe(self) -> bool:
        self.look()
        return all(sorted(zones) == ZONES for zones in self.databases.values())

    def has_none_of(self, nodes: set[str]) -> bool:
        self.look()
        return nodes.isdisjoint(self.nodes)

    def stay_safe(self) -> None:
        is_disturbed = self.cluster.happens(lambda: not self.is_safe(), self.minutes)
        require(not is_disturbed, "a safe database has lost a member")
        self.say(f"for {self.minutes} minutes, no database was unsafe")


def start_with_one_full_zone(scenario: Scenario) -> None:
    scenario.launches_allowed = 2
    scenario.add_fixed_nodes(full=["c"])
    scenario.add_databases("zonal", "network", cpu=LARGE_CPU)


def start_on_half_empty_nodes(scenario: Scenario) -> None:
    """Other pods order the nodes, so no placeholder has asked for them."""
    scenario.launches_allowed = len(ZONES)
    scenario.add_fillers(ZONES, SMALL_CPU)
    scenario.add_databases("network", cpu=SMALL_CPU)
    scenario.kubectl("delete", "pods", "--selector=filler", "--timeout=2m")
    scenario.say("the other pods have ended")


def one_full(scenario: Scenario) -> None:
    if scenario.repairs:
        scenario.create("no-wait.yaml")
        scenario.restarts_allowed = 1
    start_with_one_full_zone(scenario)
    scenario.stay_safe()


def two_full(scenario: Scenario) -> None:
    scenario.launches_allowed = 2
    scenario.add_fixed_nodes(full=["b", "c"])
    scenario.add_databases("zonal", cpu=LARGE_CPU, order="Parallel")
    scenario.stay_safe()


def half_empty(scenario: Scenario) -> None:
    start_on_half_empty_nodes(scenario)
    # Karpenter disrupts one pool at a time, so it can take over a minute to get to this one.
    scenario.minutes = max(scenario.minutes, 3)
    scenario.stay_safe()


def drift(scenario: Scenario) -> None:
    start_on_half_empty_nodes(scenario)
    old = set(scenario.nodes)
    scenario.launches_allowed += len(old)
    scenario.restarts_allowed = len(old)
    change = {"spec": {"template": {"metadata": {"labels": {"release": "next"}}}}}
    scenario.kubectl("patch", "nodepool", scenario.name, "--type=merge", "-p", json.dumps(change))
    scenario.say("the pool has changed")
    scenario.wait_until(
        "the database is safe on new nodes",
        lambda: scenario.has_none_of(old) and scenario.is_safe(),
        minutes=10,
    )
    scenario.stay_safe()


def deleted(scenario: Scenario) -> None:
    start_with_one_full_zone(scenario)
    added = set(scenario.nodes)
    scenario.databases.clear()
    # This control plane has no garbage collector.
    for kind in ["statefulsets", "pods", "persistentvolumeclaims"]:
        scenario.kubectl("delete", kind, "--selector", INSTANCE, "--timeout=2m")
    # An anchor may stay for ten more minutes, and Karpenter may look only every five.
    scenario.wait_until("the nodes are removed", lambda: scenario.has_none_of(added), minutes=17)


def tainted(scenario: Scenario) -> None:
    scenario.launches_allowed = 1
    scenario.add_fixed_nodes(full=["c"])
    scenario.create("tainted-pool.yaml")
    scenario.add_job()
    scenario.add_databases("zonal", cpu=LARGE_CPU, minutes=PROMPT_MINUTES)
    scenario.stay_safe()


def lost(scenario: Scenario) -> None:
    scenario.launches_allowed = 1
    scenario.restarts_allowed = 1
    scenario.add_fixed_nodes(full=[])
    scenario.add_databases("zonal", cpu=LARGE_CPU)
    scenario.create("tainted-pool.yaml")
    scenario.add_job()
    scenario.kubectl("delete", "node", f"{scenario.name}-c")
    scenario.say("a member has lost its node")
    scenario.add_job()
    scenario.wait_until("the member is back", scenario.is_safe, PROMPT_MINUTES)
    scenario.stay_safe()


SCENARIOS = {
    "one-full": one_full,
    "two-full": two_full,
    "half-empty": half_empty,
    "drift": drift,
    "deleted": deleted,
    "tainted": tainted,
    "lost": lost,
}


def passes(scenario: Scenario) -> bool:
    try:
        scenario.add_pool()
        SCENARIOS[scenario.name.removesuffix(RIVAL)](scenario)
        # With fewer, the scenario has not tested what it should.
        require(len(scenario.node_claims) == scenario.launches_allowed, "a node was not needed")
        require(scenario.restarts() == scenario.restarts_allowed, "a member was not replaced")
    except (Failure, OSError) as failure:
        scenario.say(f"FAILED: {failure}. The logs are in {scenario.cluster.logs}")
        return False
    scenario.say("passed")
    return True


def main() -> int:
    if os.getpid() != 1:
        sys.exit("This program changes its network and its mounts. Use tests/karpenter/run.")
    mode, names, minutes, quorate, tools = sys.argv[1:]
    cluster = Cluster(mode, Path(tools))
    scenarios = [Scenario(cluster, name, int(minutes)) for name in sorted(set(names.split()))]
    try:
        cluster.start_control_plane()
        try:
            install(cluster, quorate)
            results = list(ThreadPoolExecutor(len(scenarios)).map(passes, scenarios))
        finally:
            cluster.save_logs()
    except Failure as failure:
        cluster.say(mode, f"FAILED: {failure}. The logs are in {cluster.logs}")
        return 1
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
