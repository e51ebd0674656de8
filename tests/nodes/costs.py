"""Counts what a run has cost members and bystanders. It reads pods, and asks Quorate nothing."""

import time
from dataclasses import dataclass

import kube
import nodes
from checks import say
from history import History
from kube import Pod


@dataclass
class Costs:
    seconds: float
    preempted_bystanders: int
    preempted_when_ready: int
    preempted_members: int
    lost_places: int
    rejected_pods: int
    # The seconds that each pod was without a node.
    bystanders_pending: list[float]
    members_pending: list[float]


def is_member(pod: Pod) -> bool:
    return "statefulset.kubernetes.io/pod-name" in pod.labels


class Ledger(History):
    """Must start while no pod changes."""

    def __init__(self) -> None:
        self._started = time.monotonic()
        # These are all by uid.
        self._pods = {pod.uid: pod for pod in kube.pods()}
        self._since = {uid: self._started for uid, pod in self._pods.items() if not pod.node}
        self._until: dict[str, float] = {}
        self._evicted: set[str] = set()
        self._preempted: set[str] = set()
        self._lost: set[str] = set()
        # The last pod of each evicted member that has no node yet, by name.
        self._away: dict[str, Pod] = {}
        super().__init__()

    def evict(self, pod: Pod) -> None:
        """Such an eviction is part of the scenario, and no cost."""
        self._evicted.add(pod.uid)
        kube.evict(pod)

    def costs(self) -> Costs:
        now = time.monotonic()
        members: list[float] = []
        bystanders: list[float] = []
        for uid, since in self._since.copy().items():
            times = members if is_member(self._pods[uid]) else bystanders
            times.append(self._until.get(uid, now) - since)
        preempted = [is_member(self._pods[uid]) for uid in self._preempted.copy()]
        ready = {pod.uid for pod in self.changes if pod.is_ready and not is_member(pod)}
        return Costs(
            seconds=now - self._started,
            preempted_bystanders=preempted.count(False),
            preempted_when_ready=len(self._preempted & ready),
            preempted_members=preempted.count(True),
            lost_places=len(self._lost),
            rejected_pods=len({pod.uid for pod in self.changes if pod.is_rejected}),
            bystanders_pending=bystanders,
            members_pending=members,
        )

    def _note(self, kind: str, pod: Pod) -> None:
        if pod.namespace != kube.NAMESPACE:
            return
        super()._note(kind, pod)
        before = self._pods.get(pod.uid, pod)
        if pod.node and not before.node:
            self._note_binding(pod)
        if pod.node and pod.is_terminating and not before.is_terminating:
            self._note_removal(pod)

        self._pods[pod.uid] = pod
        if kind == "ADDED":
            self._since[pod.uid] = time.monotonic()
        if pod.node or kind == "DELETED":
            self._until.setdefault(pod.uid, time.monotonic())

    def _note_removal(self, pod: Pod) -> None:
        if pod.uid in self._evicted:
            if is_member(pod):
                self._away[pod.name] = pod
        elif kube.has_condition(pod.json, "DisruptionTarget"):
            self._preempted.add(pod.uid)
            say(f"preempted on {pod.node}: {pod.name} ({pod.priority})")

    def _note_binding(self, pod: Pod) -> None:
        """A member loses its place to the pod after which it no longer fits on its old node."""
        old = self._away.pop(pod.name, None)
        if old and old.node == pod.node:
            return
        staying = (each for each in self._pods.values() if not each.is_terminating)
        room = nodes.MILLICORES - sum(each.millicores for each in staying if each.node == pod.node)
        away = (member for member in self._away.values() if member.node == pod.node)
        for member in sorted(away, key=lambda member: -member.priority):
            room -= member.millicores
            if 0 <= room < pod.millicores and pod.priority <= member.priority:
                self._lost.add(member.uid)
                say(f"{member.name} loses {pod.node} to {pod.name} ({pod.priority})")
