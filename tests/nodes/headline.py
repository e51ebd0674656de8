"""Three placers get the same databases. Each zone fails in turn, and clients try to write."""

import json
import random
from collections import Counter
from dataclasses import asdict, dataclass
from pathlib import Path

import kube
import nodes
import quorate
from checks import say, wait_until
from client import Client, stopped
from databases import DOMAIN, Database, redis
from databases.etcd import Etcd
from databases.redis import RedisCluster, Sentinel
from kube import HOST, ZONE, Json

NODES = ("a1", "a2", "a3", "b1", "b2", "c1")
# All these databases notice a failure after at most 5 s.
OUTAGE_SECONDS = 40

PLACERS = {"default": "kube-scheduler", "expert": "with hard constraints", "quorate": "Quorate"}


class SplitEtcd(Etcd):
    """One quorum of three, in two StatefulSets."""

    SIZES = (("old", 2), ("new", 1))

    def hosts(self) -> list[str]:
        pods = [f"{part}-{ordinal}" for part, size in self.SIZES for ordinal in range(size)]
        return [f"{self.name}-{pod}.{self.name}.{DOMAIN}" for pod in pods]

    def objects(self) -> list[Json]:
        # The policy tells Quorate what the selector of the constraints tells kube-scheduler.
        spec = {
            "selector": {"matchLabels": {"app": self.name}},
            "keys": {"cluster": "app"},
            "rule": "majority",
        }
        policy = kube.manifest("quorate.dev/v1alpha1", "PlacementPolicy", self.name, spec=spec)
        objects = [policy, self.service()]
        for part, size in self.SIZES:
            stateful_set = self.stateful_set([self.server()], {"part": part})
            stateful_set["metadata"]["name"] = f"{self.name}-{part}"
            stateful_set["spec"]["replicas"] = size
            objects.append(stateful_set)
        return objects


SHAPES: dict[str, tuple[type[Database], str]] = {
    "etcd": (Etcd, "etcd of 3"),
    "split": (SplitEtcd, "etcd of 3 in two StatefulSets"),
    "sessions": (Sentinel, "Redis with Sentinel of 3"),
    "cache": (RedisCluster, "Redis Cluster of 6"),
}


@dataclass
class Outcome:
    """What the failure of one zone did to one database."""

    placer: str
    shape: str
    zones: str
    failed_zone: str
    has_stopped: bool
    prediction: str


def measure(seed: int, results: Path) -> None:
    # No zone may run out of volumes, which would spread the members for any placer.
    nodes.start(*NODES, volumes_in_zone=45)
    quorate.install()
    databases = [database(placer, shape) for placer in PLACERS for shape in SHAPES]
    random.Random(seed).shuffle(databases)
    for each in databases:
        each.create()
    clients = [Client(each.wait()) for each in databases]

    outcomes = []
    for zone in "abc":
        restore(databases)
        stop, unknown = quorate.would_stop(zone)
        nodes.off(zone)
        silent = stopped(clients, OUTAGE_SECONDS)
        say(f"without zone {zone}, these have stopped: {sorted(silent)}")
        nodes.on(*nodes.in_zone(zone))

        for each in databases:
            placer, shape = each.name.split("-")
            said = "stops" if each.name in stop else "unknown" if each.name in unknown else "serves"
            outcomes.append(Outcome(placer, shape, each.zones(), zone, each.name in silent, said))

    with results.open("a") as file:
        file.writelines(json.dumps(asdict(outcome)) + "\n" for outcome in outcomes)


def database(placer: str, shape: str) -> Database:
    name = f"{placer}-{shape}"
    scheduler = "quorate" if placer == "quorate" else "default-scheduler"
    pod_spec = {"topologySpreadConstraints": constraints(name)} if placer == "expert" else {}
    return SHAPES[shape][0](name, scheduler=scheduler, pod_spec=pod_spec)


def constraints(name: str) -> list[Json]:
    """Zone c has one node, so a hard constraint for hosts would keep a sixth member pending."""
    members = {"maxSkew": 1, "labelSelector": {"matchLabels": {"app": name}}}
    return [
        members | {"topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule", "minDomains": 3},
        members | {"topologyKey": HOST, "whenUnsatisfiable": "ScheduleAnyway"},
    ]


def restore(databases: list[Database]) -> None:
    """Each outage finds healthy databases, and each Redis Cluster with its first masters."""
    for each in databases:
        if isinstance(each, RedisCluster):
            wait_until(f"{each.name} replicates", each.reconnect)
            for host in each.hosts()[:3]:
                redis.promote(host)
    for each in databases:
        each.wait()


def report(results: Path) -> None:
    outcomes = [Outcome(**json.loads(line)) for line in results.read_text().splitlines()]
    rows = {title: {shape} for shape, (_, title) in SHAPES.items()} | {"all": set(SHAPES)}

    print("\nZone outages in which the client could still write all keys:\n")
    print(f"| database | {' | '.join(PLACERS.values())} |\n|---|--:|--:|--:|")
    for title, shapes in rows.items():
        cells = []
        for placer in PLACERS:
            own = [each for each in outcomes if each.placer == placer and each.shape in shapes]
            cells.append(f"{sum(not each.has_stopped for each in own)} of {len(own)}")
        print(f"| {title} | {' | '.join(cells)} |")

    print("\n| `what-if lose` said | the database stopped | it went on |\n|---|--:|--:|")
    counts = Counter((each.prediction, each.has_stopped) for each in outcomes)
    for said in ("stops", "serves", "unknown"):
        print(f"| {said} | {counts[said, True]} | {counts[said, False]} |")
