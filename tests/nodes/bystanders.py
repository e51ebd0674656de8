"""Members restart and are drained on nearly full nodes, once for each scheduler."""

import itertools
import json
import statistics
import time
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from random import Random

import kube
import nodes
import quorate
from applications import Application
from checks import expect, say, wait_until, within
from costs import Costs, Ledger, is_member
from databases.idle import Idle
from kube import Json, Pod

ROUNDS = 20
RESTARTS_IN_ROUND = 5
ARRIVALS_IN_ROUND = 2
ROUNDS_IN_ROLLOUT = 2
# Pending times compare only if both runs are equally long.
ROUND_SECONDS = 20

# The storage and the priority of the three databases on a1, b1 and c1, and on a2, b2 and c2.
DATABASES = {
    1: (("node", 100), ("node", 1000), ("zone", 100)),
    2: (("node", 100), ("node", 1000), ("zone", 1000)),
}
APPLICATION_PRIORITIES = (0, 100, 500)
# About 23 of them fit.
APPLICATIONS = 28
RESULT = "costs.json"
# A shell that has only just started misses the signal to stop.
GRACE = {"terminationGracePeriodSeconds": 5}


def measure(scheduler: str, seed: int) -> None:
    # Like kube-scheduler, Quorate runs in both clusters, and is neither drained nor starved.
    nodes.start("a3")
    nodes.favour("a3")
    quorate.install(quorate.PAUSE_IMAGE)
    kube.kubectl("taint", "node", "a3", "control-plane:NoSchedule")
    nodes.start(*nodes.SIX)
    members = start_members(scheduler)
    Application(
        "agent", 6, "50m", kind="DaemonSet", stop_seconds=1, pod_spec=kube.priority(500)
    ).start()
    random = Random(seed)
    arrivals = applications(random)
    present = list(itertools.islice(arrivals, APPLICATIONS))
    kube.apply(*(each.manifest() for each in present))
    count = len(members) + len(nodes.SIX) + APPLICATIONS
    wait_until("all pods run or wait", lambda: has_settled(count))

    ledger, started = Ledger(), time.monotonic()
    for number in range(ROUNDS):
        drained = random.choice(nodes.SIX)
        say(f"round {number + 1} of {ROUNDS}, with a drain of {drained}")
        if number % ROUNDS_IN_ROLLOUT == 0:
            kube.kubectl("rollout", "restart", "daemonset/agent")
        restarted = first_running(random.sample(members, len(members)))
        for member in restarted:
            ledger.evict(member)
        for arrival in itertools.islice(arrivals, ARRIVALS_IN_ROUND):
            kube.kubectl("delete", "deployment", present.pop(0).name, "--wait=false")
            kube.apply(arrival.manifest())
            present.append(arrival)
        wait_for_end(restarted)
        drain(drained, ledger)
        time.sleep(max(0, started + (number + 1) * ROUND_SECONDS - time.monotonic()))

    within(ROUND_SECONDS, lambda: has_settled(count))
    (kube.LOGS / RESULT).write_text(json.dumps(asdict(ledger.costs())))
    (kube.LOGS / "events").write_text(kube.kubectl("get", "events", "--all-namespaces"))


def start_members(scheduler: str) -> list[str]:
    """Bound claims and cordons give each member the same node under both schedulers."""
    for row, databases in DATABASES.items():
        others = [node for node in nodes.SIX if not node.endswith(str(row))]
        kube.kubectl("cordon", *others)
        created = []
        for number, (storage, priority) in enumerate(databases):
            name, spec = f"db{row}{number}{storage}", kube.priority(priority) | GRACE
            for ordinal, zone in enumerate("abc"):
                volume = f"node-{zone}{row}-{number}" if storage == "node" else f"zone-{zone}-{row}"
                kube.apply(claim(f"data-{name}-{ordinal}", storage, volume))
            database = Idle(name, scheduler=scheduler, storage=storage, cpu="300m", pod_spec=spec)
            created.append(database.create())
        for database in created:
            database.wait()
        kube.kubectl("uncordon", *others)
    return [pod.name for pod in kube.pods()]


def claim(name: str, storage: str, volume: str) -> Json:
    spec = {
        "storageClassName": storage,
        "volumeName": volume,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    }
    return kube.manifest("v1", "PersistentVolumeClaim", name, spec=spec)


def applications(random: Random) -> Iterator[Application]:
    """A third of them need one node, so that not only the lowest priority has to wait."""
    for number in itertools.count():
        yield Application(
            f"app{number}",
            replicas=1,
            cpu=f"{random.choice((100, 200, 300, 400))}m",
            only_on=(random.choice(nodes.SIX),) if random.random() < 1 / 3 else (),
            stop_seconds=random.randint(1, 3),
            pod_spec=kube.priority(random.choice(APPLICATION_PRIORITIES)) | GRACE,
        )


def has_settled(count: int) -> bool:
    def waits(pod: Pod) -> bool:
        return not pod.node and not pod.nominated_node and "conditions" in pod.json["status"]

    pods = kube.pods()
    return len(pods) == count and all(pod.is_ready or waits(pod) for pod in pods)


def first_running(names: list[str]) -> list[Pod]:
    """The members to restart, each of another database."""

    def choose() -> list[Pod] | None:
        running = (pod for pod in kube.pods() if is_member(pod) and pod.is_ready)
        chosen: dict[str, Pod] = {}
        for pod in sorted(running, key=lambda pod: names.index(pod.name)):
            chosen.setdefault(pod.labels["app"], pod)
        return [*chosen.values()][:RESTARTS_IN_ROUND] if len(chosen) >= RESTARTS_IN_ROUND else None

    return wait_until("enough members run", choose)


def drain(node: str, ledger: Ledger) -> None:
    kube.kubectl("cordon", node)
    pods = [pod for pod in kube.pods() if pod.node == node and pod.labels["app"] != "agent"]
    for pod in pods:
        if not pod.is_terminating:
            ledger.evict(pod)
    wait_for_end(pods)
    kube.kubectl("uncordon", node)


def wait_for_end(pods: list[Pod]) -> None:
    uids = {pod.uid for pod in pods}
    wait_until(f"{len(pods)} pods have ended", lambda: not uids & {pod.uid for pod in kube.pods()})


def compare(their_logs: Path, our_logs: Path) -> None:
    ours, theirs = (
        Costs(**json.loads((logs / RESULT).read_text())) for logs in (our_logs, their_logs)
    )
    print("\n| the members name | kube-scheduler | Quorate |\n|---|--:|--:|")
    for title, figure in figures(theirs).items():
        print(f"| {title} | {figure} | {figures(ours)[title]} |")
    print()

    is_gentle = ours.preempted_bystanders <= theirs.preempted_bystanders
    expect(is_gentle, "no more bystanders were preempted with Quorate")
    expect(
        not ours.lost_places, "no member of Quorate lost its place to its own or a lower priority"
    )


def figures(costs: Costs) -> dict[str, int | str]:
    def summary(seconds: list[float]) -> str:
        return f"{statistics.median(seconds):.1f} s, {max(seconds):.0f} s, {sum(seconds):.0f} s"

    return {
        "bystanders preempted": costs.preempted_bystanders,
        "those of them that were ready": costs.preempted_when_ready,
        "members preempted": costs.preempted_members,
        "places lost to the same or a lower priority": costs.lost_places,
        "pods rejected by a kubelet": costs.rejected_pods,
        "bystanders pending: median, worst, sum": summary(costs.bystanders_pending),
        "members pending: median, worst, sum": summary(costs.members_pending),
        "length of the run": f"{costs.seconds:.0f} s",
    }
