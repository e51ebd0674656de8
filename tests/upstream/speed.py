"""Measures the speed with TopoLVM's extender, and beside an extender that hangs."""

import argparse
import json
import time
from contextlib import closing
from statistics import median

import topolvm
from cluster import Cluster, Json, running
from objects import configuration, make, node, pod
from standin import DISK, HANG, MANAGES_DISK, Extender

# Quorate consults for one pod of each namespace at a time, and for eight in all.
NAMESPACES = [f"tenant-{index}" for index in range(8)]


def pods_in(namespaces: list[str], prefix: str, count: int, fields: Json) -> list[Json]:
    return [
        pod(f"{prefix}-{index}", namespaces[index % len(namespaces)], cpu="100m", **fields)
        for index in range(count)
    ]


def pods_per_second(cluster: Cluster, scheduler: str, config: Json, pods: list[Json]) -> float:
    """Starts a scheduler on pending pods, and measures from its first binding to its last."""
    for item in pods:
        version = cluster.create(item)["metadata"]["resourceVersion"]
    path = f"/api/v1/pods?watch=1&resourceVersion={version}&fieldSelector=spec.nodeName!%3D"
    times: list[float] = []
    with closing(cluster.connect()) as connection:
        connection.request("GET", path, headers={"Authorization": f"Bearer {cluster.token}"})
        events = connection.getresponse()
        cluster.start_scheduler(scheduler, config)
        try:
            while len(times) < len(pods):
                if json.loads(events.readline())["type"] == "ADDED":
                    times.append(time.monotonic())
        finally:
            cluster.check_children()

    cluster.stop(scheduler)
    for namespace in NAMESPACES:
        cluster.call("DELETE", f"/api/v1/namespaces/{namespace}/pods")
    return (len(times) - 1) / (times[-1] - times[0])


def with_topolvm(cluster: Cluster, count: int) -> None:
    extender = topolvm.start(cluster)
    fields = {"limits": topolvm.LIMITS, "annotations": topolvm.capacity(ssd=10)}
    pods = pods_in(NAMESPACES, "disk", count, fields)
    theirs = pods_per_second(cluster, "kube-scheduler", configuration(extender), pods)
    print(f"TopoLVM, kube-scheduler: {theirs:.1f} pods/s")

    for name, namespaces in {
        "one namespace": NAMESPACES[:1],
        "eight namespaces": NAMESPACES,
    }.items():
        pods = pods_in(namespaces, "disk", count, fields)
        ours = pods_per_second(cluster, "quorate", configuration(extender, base="database"), pods)
        print(f"TopoLVM, Quorate, {name}: {ours:.1f} pods/s, ratio {ours / theirs:.2f}")


def beside_stuck_pods(cluster: Cluster, count: int, stuck: int) -> float:
    # Their priority puts them at the head of the queue.
    for item in pods_in(NAMESPACES, "stuck", stuck, {"limits": DISK, "priorityClassName": "high"}):
        cluster.create(item)
    with Extender(lambda _: HANG, managedResources=MANAGES_DISK, httpTimeout="30s") as extender:
        config = configuration(extender.config, base="database")
        speed = pods_per_second(cluster, "quorate", config, pods_in(NAMESPACES, "plain", count, {}))
    assert len(extender.calls) >= min(stuck, len(NAMESPACES)), "too few calls have hung"
    return speed


def with_hang(cluster: Cluster, count: int, rounds: int) -> None:
    stuck = 4 * len(NAMESPACES)
    ratios = []
    for index in range(rounds):
        order = [0, stuck] if index % 2 else [stuck, 0]
        speeds = {pods: beside_stuck_pods(cluster, count, pods) for pods in order}
        print(f"Other pods: {speeds[stuck]:.0f} pods/s with a hang, {speeds[0]:.0f} without")
        ratios.append(speeds[stuck] / speeds[0])
    print(f"Other pods: median ratio {median(ratios):.2f}, worst {min(ratios):.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--disk-pods", type=int, default=150)
    parser.add_argument("--plain-pods", type=int, default=1500)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()

    with running("--delete-collection-workers=8") as cluster:
        cluster.create(make("scheduling.k8s.io/v1", "PriorityClass", "high", value=1000))
        for name in [*NAMESPACES, "quorate-holds"]:
            cluster.create(make("v1", "Namespace", name))
        for index in range(options.nodes):
            disk = topolvm.capacity(ssd=4 << index % 8)
            cluster.create(node(f"{'abc'[index % 3]}{index}", "16", disk))
        with_topolvm(cluster, options.disk_pods)
        with_hang(cluster, options.plain_pods, options.rounds)


if __name__ == "__main__":
    main()
