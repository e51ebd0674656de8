"""Redis Clusters go through a rolling drain and an outage. Then each zone fails in turn."""

import random
from collections import Counter

import kube
import nodes
import quorate
from checks import say, wait_until
from client import Client, stopped
from databases.redis import RedisCluster
from headline import NODES, OUTAGE_SECONDS, constraints

CLUSTERS_OF_EACH = 3
PLACERS = {
    "expert": "with hard constraints",
    "quorate": "Quorate",
    "planned": "Quorate, after `plan --ask --apply`",
}


def measure() -> None:
    nodes.start(*NODES, volumes_in_zone=45)
    quorate.install()
    clusters = [cluster(placer, number) for placer in PLACERS for number in range(CLUSTERS_OF_EACH)]
    random.Random(1).shuffle(clusters)
    for each in clusters:
        each.create()
    clients = [Client(each.wait()) for each in clusters]

    for node in NODES:
        kube.kubectl("drain", node, "--timeout=3m")
        kube.kubectl("uncordon", node)
        recover(clusters)
    outage("b", clients, clusters)

    stops: Counter[str] = Counter()
    predictions: Counter[tuple[str, bool]] = Counter()
    for zone in "abc":
        await_agreement()
        for name in (each.name for each in clusters if each.name.startswith("planned")):
            say(kube.run("quorate", "plan", name, "--ask", "--apply", "--yes", codes=(0, 1)))
        await_agreement()
        stop, unknown = quorate.would_stop(zone, "--ask")
        silent = outage(zone, clients, clusters)
        stops.update(name.partition("-")[0] for name in silent)
        for each in clusters:
            said = "stops" if each.name in stop else "unknown" if each.name in unknown else "serves"
            predictions[said, each.name in silent] += 1

    total = 3 * CLUSTERS_OF_EACH
    print("\n| placer | outages that it survived |\n|---|--:|")
    for placer, title in PLACERS.items():
        print(f"| {title} | {total - stops[placer]} of {total} |")
    print("\n| `what-if lose --ask` said | the database stopped | it went on |\n|---|--:|--:|")
    for said in ("stops", "serves", "unknown"):
        print(f"| {said} | {predictions[said, True]} | {predictions[said, False]} |")


def cluster(placer: str, number: int) -> RedisCluster:
    name = f"{placer}-{number}"
    if placer != "expert":
        return RedisCluster(name)
    spread = {"topologySpreadConstraints": constraints(name)}
    return RedisCluster(name, scheduler="default-scheduler", pod_spec=spread)


def outage(zone: str, clients: list[Client], clusters: list[RedisCluster]) -> set[str]:
    """Returns the clusters that have stopped."""
    nodes.off(zone)
    silent = stopped(clients, OUTAGE_SECONDS)
    say(f"without zone {zone}, these have stopped: {sorted(silent)}")
    nodes.on(*nodes.in_zone(zone))
    recover(clusters)
    return silent


def recover(clusters: list[RedisCluster]) -> None:
    """Replicas learn new addresses, but all roles stay as the failovers have left them."""
    for each in clusters:
        wait_until(f"{each.name} replicates", each.reconnect, seconds=240)
        each.wait()


def await_agreement() -> None:
    wait_until("nothing is unknown", lambda: not quorate.would_stop("a", "--ask")[1])
