"""Members need room on full nodes, while pods of kube-scheduler wait for the same room."""

from functools import partial

import kube
import nodes
import quorate
from applications import Application
from checks import expect, wait_until
from client import Client
from databases.etcd import Etcd
from drills import drill
from history import History

THREE = ("a1", "b1", "c1")
# A member of 1 CPU needs the room of at most four pods of 300m.
VICTIMS_MAX = 3 * 4


@drill
def preemption() -> None:
    """Members get the room that they make, after one round of victims."""
    history = fill_nodes()
    orders = important_etcd().create()

    expect_one_round(orders, history)


@drill
def preemption_with_killed_leader() -> None:
    """The room stays held while Quorate has no leader, and the next leader uses it."""
    history = fill_nodes()
    leader = wait_until("Quorate has a leader", quorate.leader)
    orders = important_etcd().create()

    wait_until("victims leave all nodes", lambda: {*history.removed("web").values()} == {*THREE})
    nodes.kill(leader)
    expect(len(orders.zones()) < 3, "members still wait when the leader dies")

    expect_one_round(orders, history)


@drill
def restarts() -> None:
    """Members on local disks get their places back, although they cannot preempt."""
    nodes.start(*THREE)
    quorate.install()
    orders = Etcd("orders", storage="node", cpu="700m").start()
    web = Application("web", replicas=18, cpu="300m").start()
    expect(len(web.waiting()) >= 3, "applications wait for room")
    client, history = Client(orders), History()

    for member in orders.members():
        expect(kube.evict(member), f"{member.name} is evicted")
        wait_until("it has its place again", partial(kube.successor, member), seconds=60)
        orders.wait()
    kube.kubectl("rollout", "restart", "statefulset/orders")
    kube.kubectl("rollout", "status", "statefulset/orders", "--timeout=2m")
    orders.wait()

    expect(not history.removed("web"), "no application has left")
    expect_nothing_rejected_or_held(history)
    client.expect_no_harm()


@drill
def restart_beside_unsafe_room() -> None:
    """A member returns to its safe place, although a pending application fits nowhere else."""
    nodes.start(*THREE)
    quorate.install(quorate.PAUSE_IMAGE)
    orders = Etcd("orders", storage="region", cpu="700m").start()
    web = Application("web", replicas=4, cpu="600m", only_on=("c1",)).start()
    expect(len(web.waiting()) >= 2, "applications wait for room")
    member = next(pod for pod in orders.members() if pod.node == "c1")
    client, history = Client(orders), History()

    expect(kube.evict(member), f"{member.name} is evicted")
    wait_until("it runs again", partial(kube.successor, member), seconds=60)

    expect(sorted(orders.wait().zones()) == ["a", "b", "c"], "orders is still in three zones")
    expect_nothing_rejected_or_held(history)
    client.expect_no_harm()


@drill
def repair_on_full_nodes() -> None:
    """Repair holds both ends of a move, and displaces only the pods that are in the way."""
    nodes.start(*THREE)
    quorate.install(quorate.REPAIR)
    quorate.allow_repair(False)
    # A member would wait for a cordoned node.
    kube.kubectl("taint", "node", "c1", "reserved:NoSchedule")
    orders = Etcd("orders", storage="region", cpu="800m").start()
    crowded = max(THREE, key=lambda node: orders.zones().count(node[0]))

    kube.kubectl("taint", "node", "c1", "reserved-")
    kube.kubectl("cordon", "a1", "b1")
    web = Application("web", replicas=6, cpu="300m").start()
    kube.kubectl("uncordon", "a1", "b1")
    batch = Application("batch", replicas=4, cpu="450m", only_on=(crowded, "c1")).start()
    expect(len(batch.waiting()) == 4, "applications wait for both ends of the move")
    expect(quorate.would_stop(crowded[0])[0] == {"orders"}, "one zone would stop orders")
    client, history = Client(orders), History()

    quorate.allow_repair(True)
    wait_until("a move has ended", lambda: quorate.moves("Succeeded", "Cancelled", "Failed"))

    expect(sorted(orders.zones()) == ["a", "b", "c"], "orders is in three zones")
    expect(history.held_before_removal("web") == {"c1"}, "the target was held first")
    expect(history.held_before_removal("orders") == {"c1", crowded}, "then the old place")
    displaced = len(history.removed("web"))
    expect(displaced <= 3, f"{displaced} pods were displaced, at most 3")
    wait_until("they run again", lambda: len(web.running()) == 6)
    wait_until("a waiting application gets the old place", batch.running)
    expect_nothing_rejected_or_held(history)
    client.expect_no_harm()


@drill
def drain_in_full_zone() -> None:
    """A member that is drained with the leader asks for a node, and an anchor keeps that node."""
    nodes.start(*THREE)
    quorate.install(quorate.PAUSE_IMAGE)
    orders = Etcd("orders", storage="region", cpu="700m").start()
    zone = wait_until("Quorate has a leader", quorate.leader).node[0]
    drained, full, added = (f"{zone}{number}" for number in (1, 2, 3))
    member = next(pod for pod in orders.members() if pod.node == drained)
    nodes.start(full)
    Application("web", replicas=1, cpu="1500m", only_on=(full,)).start()
    predicted = quorate.ask("what-if", "drain", drained)
    name = f"{kube.NAMESPACE}/{member.name}"
    expect(predicted["withoutSafeRoom"] == [name], "Quorate predicts the wait")
    expect(predicted["waits"] == [{"pod": name, "seconds": 15 * 60}], "it is to last 15 minutes")
    client = Client(orders)

    kube.kubectl("drain", drained, "--timeout=2m")
    wait_until("a placeholder asks for a node", partial(quorate.own_pods, "placeholder"))
    [wait] = wait_until("the member waits", lambda: quorate.waits(orders.members()))
    # The 15 minutes count from the cordon, which is older than the pod.
    expect(14 * 60 <= wait.seconds <= 15 * 60, f"it waits for {wait.seconds} s, as predicted")
    expect("Quorate is holding the pod" in str(quorate.ask("why")), "`why` has the reason")
    nodes.start(added)

    expect(sorted(orders.wait().zones()) == ["a", "b", "c"], "orders is still in three zones")
    wait_until("an anchor runs", lambda: any(pod.is_ready for pod in quorate.own_pods("anchor")))
    client.expect_no_harm()


def fill_nodes() -> History:
    nodes.start(*THREE)
    quorate.install()
    web = Application("web", replicas=24, cpu="300m").start()
    expect(len(web.waiting()) >= 6, "applications wait for room")
    return History()


def important_etcd() -> Etcd:
    return Etcd("orders", storage="node", cpu="1", pod_spec=kube.priority(1000))


def expect_one_round(orders: Etcd, history: History) -> None:
    def has_settled() -> bool:
        is_placed = sorted(orders.zones()) == ["a", "b", "c"]
        return is_placed or len(history.removed("web")) > VICTIMS_MAX

    wait_until("the members are in three zones, or too many pods have left", has_settled)
    victims = len(history.removed("web"))
    expect(victims <= VICTIMS_MAX, f"{victims} pods were preempted, at most {VICTIMS_MAX}")

    client = Client(orders.wait())
    expect_nothing_rejected_or_held(history)
    client.expect_no_harm()


def expect_nothing_rejected_or_held(history: History) -> None:
    expect(not history.rejected(), "the kubelets have admitted all pods")
    wait_until("no hold is left", lambda: not quorate.holds(), seconds=30)
