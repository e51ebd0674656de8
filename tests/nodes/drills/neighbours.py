"""With the chart's defaults, holds and preemption take no more from others than members need."""

from functools import partial

import kube
import nodes
import quorate
from applications import Application
from checks import expect, wait_until, within
from databases import Database
from databases.etcd import Etcd
from databases.idle import Idle
from drills import drill
from history import History
from kube import HOST, Pod

THREE = ("a1", "b1", "c1")


@drill
def arrival_during_restart() -> None:
    """While a member stops, a pod that fits beside it starts at once, and preempts nobody."""
    start_cluster(*THREE)
    orders = Idle(
        "orders", storage="node", cpu="600m", stop_seconds=25, pod_spec=kube.priority(1000)
    )
    member = member_on("c1", orders.start())
    batch = fill("c1", leave=500)
    history = History()

    expect(kube.evict(member), f"{member.name} is evicted")
    wait_until("it has a hold", quorate.holds)
    web = Application("web", 1, "200m", only_on=("c1",), pod_spec=kube.priority(100)).start()
    wait_until("web runs", web.running)
    has_waited = kube.successor(member)
    wait_until("the member has its place again", partial(kube.successor, member))

    expect(not history.removed(batch.name), "nobody was preempted")
    expect(not has_waited, "web has not waited for the restart")


@drill
def rollout_beside_displaced_member() -> None:
    """A member that no longer fits on its node keeps no DaemonSet off that node."""
    start_cluster(*THREE)
    logs = Application("logs", 3, "50m", kind="DaemonSet", stop_seconds=0)
    orders = Etcd("orders", storage="node", cpu="800m").start()
    logs.start()
    member = member_on("c1", orders)
    urgent = fill("c1", leave=-300, priority=1000)
    expect(sorted(orders.zones()) == ["a", "b"], f"{member.name} was preempted")

    kube.kubectl("rollout", "restart", "daemonset/logs")
    kube.kubectl("rollout", "status", "daemonset/logs", "--timeout=45s")
    expect(len(logs.running()) == 3, "the DaemonSet runs on all nodes")

    kube.kubectl("delete", "deployment", urgent.name)
    orders.wait()


@drill
def return_beside_notebooks() -> None:
    """A stopped etcd preempts StatefulSets of a lower priority that only look like databases."""
    start_cluster(*THREE)
    spec = kube.priority(1000) | {"terminationGracePeriodSeconds": 5}
    orders = Etcd("orders", storage="node", cpu="500m", pod_spec=spec).start()
    kube.kubectl("scale", "statefulset/orders", "--replicas=0")
    wait_until("all members and holds are gone", lambda: not orders.members() + quorate.holds())
    for name, node in (("notebook", "b1"), ("sandbox", "c1")):
        Idle(
            name,
            image="application:1",
            size=1,
            scheduler="default-scheduler",
            storage="node",
            cpu=f"{nodes.free_millicores(node)}m",
            only_on=(node,),
            pod_spec=kube.priority(-100),
        ).start()

    kube.kubectl("scale", "statefulset/orders", "--replicas=3")

    wait_until(
        "orders has a quorum", lambda: sum(pod.is_ready for pod in orders.members()) >= 2, 45
    )


@drill
def choice_of_victims() -> None:
    """Preemption takes two pods that can run elsewhere rather than one member on a local disk."""
    start_cluster(*THREE, "a2")
    Etcd("orders", storage="node", cpu="400m", only_on=THREE).start()
    kube.kubectl("cordon", *THREE)
    web = Application("web", replicas=2, cpu="200m").start()
    kube.kubectl("uncordon", *THREE)
    for node in ("a1", "a2"):
        fill(node, priority=1000)
    history = History()

    new = Etcd("new", cpu="400m", pod_spec=kube.priority(1000)).start()

    expect(sorted(new.zones()) == ["a", "b", "c"], "the new database is in three zones")
    expect(not history.removed("orders"), "no member was preempted")
    wait_until("the victims run elsewhere", lambda: len(web.running()) == 2)


@drill
def resize_beyond_quota() -> None:
    """A tenant whose quota refuses its successors holds no room a minute later."""
    start_cluster(*THREE)
    # Only the members count, so that the neighbour can be in the same namespace.
    tenant = kube.priority(100)
    scope = {"scopeName": "PriorityClass", "operator": "In", "values": [*tenant.values()]}
    quota = {"hard": {"requests.cpu": "1500m"}, "scopeSelector": {"matchExpressions": [scope]}}
    kube.apply(kube.manifest("v1", "ResourceQuota", "tenant", spec=quota))

    for node in THREE:
        database = Idle(f"on-{node}", size=1, cpu="1500m", only_on=(node,), pod_spec=tenant).start()
        database.cpu = "1600m"
        database.create()
        wait_until("the quota refuses its successor", lambda: not kube.pods())
    neighbour = Application("neighbour", replicas=3, cpu="1500m").start()

    wait_until("no hold is left", lambda: not quorate.holds(), seconds=45)
    wait_until("the neighbour runs on all nodes", lambda: len(neighbour.running()) == 3, 20)


@drill
def restart_of_kube_scheduler() -> None:
    """Seconds after its restart, kube-scheduler keeps the room of a drained member again."""
    start_cluster(*THREE)
    member = member_on("c1", Etcd("orders", storage="node", cpu="1200m").start())
    kube.kubectl("drain", "c1", "--timeout=2m")
    wait_until("its room is held", lambda: any(pod.nominated_node for pod in quorate.holds()))

    # Only the processes of this cluster are visible here.
    kube.run("kill", "-KILL", kube.run("pgrep", "--exact", "kube-scheduler").strip())
    Application("sign-of-life", replicas=1, cpu="10m").start()
    untouched = quorate.holds()
    within(10, lambda: quorate.holds() != untouched)
    # The rival ignores the cordon, so that only the hold keeps it out.
    spec = {"tolerations": [{"operator": "Exists"}]}
    rival = Application("rival", replicas=1, cpu="1200m", only_on=("c1",), pod_spec=spec).start()
    expect(rival.waiting(), "the rival finds no room")

    kube.kubectl("uncordon", "c1")
    wait_until("the member has its place again", partial(kube.successor, member), seconds=30)


def start_cluster(*names: str) -> None:
    """Quorate runs on b1, which no drill here drains."""
    nodes.start(*names)
    label = HOST.replace(".", r"\.")
    quorate.install(quorate.PAUSE_IMAGE, f"nodeSelector.{label}=b1")


def member_on(node: str, database: Database) -> Pod:
    return next(pod for pod in database.members() if pod.node == node)


def fill(node: str, leave: int = 0, priority: int = 0) -> Application:
    cpu = f"{nodes.free_millicores(node) - leave}m"
    filler = Application(f"fill-{node}", 1, cpu, only_on=(node,), pod_spec=kube.priority(priority))
    wait_until(f"{filler.name} runs", filler.start().running)
    return filler
