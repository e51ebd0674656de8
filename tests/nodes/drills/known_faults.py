"""Cases in which Quorate does harm, or says too little. A drill leaves this file with its fix."""

import kube
import nodes
import quorate
from checks import expect, wait_until, within
from client import Client
from databases import redis
from databases.etcd import Etcd
from databases.redis import Sentinel
from drills import known_to_fail
from history import History
from kube import Json

# Repair looks for moves within 30 s after a change.
REPAIR_SECONDS = 40


@known_to_fail
def repair_beside_dead_node() -> None:
    """Repair evicts no member while the node of another one is dead, but still looks ready."""
    start_without_repair()
    orders = Etcd("orders", storage="region", restart_seconds=10).start()
    lone = min(("a1", "b1"), key=lambda node: orders.zones().count(node[0]))
    nodes.start("c1")
    # Otherwise, the leader might fail with the node, and repair would pause by chance.
    kube.kubectl("cordon", "a1", "b1")
    kube.kubectl("delete", "pods", "--all", namespace=quorate.NAMESPACE)
    wait_until("Quorate has a leader", quorate.leader)
    kube.kubectl("uncordon", "a1", "b1")
    client, history = Client(orders), History()

    nodes.off(lone)
    quorate.allow_repair(True)
    within(REPAIR_SECONDS, lambda: history.removed("orders"))

    wait_for_evictions(history, "orders")
    client.expect_no_harm()


@known_to_fail
def repair_of_sentinel_master() -> None:
    """Repair does not evict the master of Redis with Sentinel, which no label shows."""
    start_without_repair()
    sessions = Sentinel("sessions", storage="region").start()
    nodes.start("c1")
    master = quorate.ask("plan")["moves"][0]["pod"]
    make_master(sessions, master)
    client, history = Client(sessions), History()

    quorate.allow_repair(True)
    wait_until("repair has decided", lambda: quorate.moves("Proposed", "Succeeded", "Failed"))

    client.finish()
    expect(master not in history.removed("sessions"), f"the master {master} has stayed")


@known_to_fail
def repair_without_probe() -> None:
    """Repair respects minReadySeconds, if a member is ready long before it works."""
    start_without_repair(("a1",))
    orders = EtcdWithoutProbe("orders", storage="region", restart_seconds=20).start()
    nodes.start("b1", "c1")
    client, history = Client(orders), History()

    quorate.allow_repair(True)
    wait_until(
        "repair proposes a move, or has made both",
        lambda: quorate.moves("Proposed") or len(quorate.moves("Succeeded")) == 2,
    )

    wait_for_evictions(history, "orders")
    client.expect_no_harm()


@known_to_fail
def guard_with_dead_replica() -> None:
    """The guard refuses as long as one of its replicas works."""
    nodes.start(*nodes.SIX)
    quorate.install(quorate.GUARD)
    doomed = quorate.replicas()[0].node
    others = tuple(node for node in nodes.SIX if node != doomed)
    first, second, _ = Etcd("orders", storage="node", only_on=others).start().members()
    kube.kubectl("cordon", first.node)
    kube.kubectl("delete", "pod", first.name)
    expect(not kube.evict(second, dry_run=True), f"{second.name} has to stay")

    nodes.off(doomed)

    expect(not within(20, lambda: kube.evict(second, dry_run=True)), "it still has to stay")


@known_to_fail
def guard_with_failing_sidecar() -> None:
    """The guard protects members that work, although another container keeps them unready."""
    nodes.start("a1", "b1", "c1")
    quorate.install(quorate.GUARD)
    orders = EtcdWithFailingSidecar("orders", restart_seconds=10).create()
    client, history = Client(orders), History()

    for member in orders.members():
        kube.evict(member)

    wait_for_evictions(history, "orders")
    client.expect_no_harm()


@known_to_fail
def rejected_by_kubelets() -> None:
    """If the kubelets reject all members, the database does not serve, and `why` has the reason."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    history = History()
    forbidden = {"sysctls": [{"name": "net.core.somaxconn", "value": "1024"}]}
    Etcd("orders", pod_spec={"securityContext": forbidden}).create()
    wait_until("pods are rejected", lambda: any(pod.phase == "Failed" for pod in history.changes))

    serves = within(10, lambda: any(group["serves"] for group in quorate.ask("audit")["groups"]))
    expect(not serves, "Quorate never says that orders serves")
    wait_until("`why` has the reason", lambda: "Sysctl" in str(quorate.ask("why")), seconds=10)


class EtcdWithoutProbe(Etcd):
    def objects(self) -> list[Json]:
        server = self.server()
        del server["readinessProbe"]
        stateful_set = self.stateful_set([server])
        stateful_set["spec"]["minReadySeconds"] = self.restart_seconds + 10
        return [self.service(), stateful_set]


class EtcdWithFailingSidecar(Etcd):
    def objects(self) -> list[Json]:
        exporter = self.container("exporter", "application:1", command=["false"])
        return [self.service(), self.stateful_set([self.server(), exporter])]


def start_without_repair(names: tuple[str, ...] = ("a1", "b1")) -> None:
    nodes.start(*names)
    quorate.install(quorate.REPAIR)
    quorate.allow_repair(False)


def wait_for_evictions(history: History, app: str) -> None:
    """Waits until the evicted members have ended, so that the client has felt their loss."""
    evicted = {pod.uid for pod in history.changes if pod.is_terminating}
    wait_until(
        "the evicted members have ended",
        lambda: not any(pod.uid in evicted for pod in kube.pods(f"app={app}")),
    )


def make_master(sessions: Sentinel, member: str) -> None:
    """Sentinel promotes no replica of priority 0. The member may be the master already."""
    hosts = sessions.hosts()
    chosen = next(host for host in hosts if host.startswith(f"{member}."))
    if sessions.master(chosen) == chosen:
        return

    others = [host for host in hosts if host != chosen]
    for host in others:
        redis.call(host, "CONFIG SET replica-priority 0")
    wait_until(
        "the sentinel has seen the priority",
        lambda: "'slave-priority', '0'"
        in str(redis.call(chosen, "SENTINEL replicas main", port=redis.SENTINEL)),
    )
    redis.call(chosen, "SENTINEL failover main", port=redis.SENTINEL)
    wait_until(f"{member} is the master", lambda: {*map(sessions.master, hosts)} == {chosen})

    for host in others:
        redis.call(host, "CONFIG SET replica-priority 100")
    sessions.wait()
