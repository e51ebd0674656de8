"""No safe node has room. With the chart's defaults, the wait for one costs a database minutes."""

import json
import time

import kube
import nodes
import quorate
from applications import Application
from checks import expect, wait_until
from client import Client
from databases import probe
from databases.etcd import Etcd
from databases.postgresql import Patroni
from drills import drill

FOUR = ("a1", "a2", "b1", "c1")
# More than a full node has left.
MEMBER_CPU = "600m"
# How long a member waits if no room is on its way.
WAIT_SECONDS = 3 * 60


@drill
def return_with_scratch_volume() -> None:
    """A database with data and an ephemeral volume gets its quorum back without a wait."""
    start_cluster()
    claim = {
        "storageClassName": "zone",
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    }
    scratch = {"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}}
    spec = {"volumes": [scratch], "terminationGracePeriodSeconds": 5}
    orders = Etcd("orders", storage="region", cpu=MEMBER_CPU, pod_spec=spec).start()
    client = Client(orders)

    # The pods and their ephemeral claims reach Quorate in another order each time.
    for _ in range(3):
        kube.kubectl("scale", "statefulset/orders", "--replicas=0")
        wait_until("all members are gone", lambda: not orders.members())
        fill_two_zones()
        kube.kubectl("scale", "statefulset/orders", "--replicas=3")
        expect_writes(client, seconds=60)

    waits = quorate.waits(orders.members())
    expect(all(wait.seconds <= WAIT_SECONDS for wait in waits), "no wait is over 3 minutes")
    client.expect_no_loss()


@drill
def first_replica() -> None:
    """The only copy of the data gets a second one within minutes, if only on another host."""
    start_cluster()
    fill_two_zones()
    accounts = Patroni("accounts", size=1, storage="node", cpu=MEMBER_CPU).start()
    accounts.write(accounts.hosts()[0], "early")

    accounts.size = 2
    accounts.create()
    wait_until("the replica has a node", lambda: accounts.zones() == "aa", WAIT_SECONDS + 20)
    primary, replica = accounts.wait().members()
    expect(primary.node != replica.node, "it is on another host")
    client = Client(accounts)

    nodes.off(primary.node)
    expect_writes(client, seconds=100)
    expect("early" in accounts.keys(accounts.hosts()[1]), "the replica has the data")
    client.finish()


@drill
def restart_during_wait() -> None:
    """A drained member and a new one wait for a cordoned node, also after Quorate restarts."""
    start_cluster()
    drained = Etcd("drained", storage="region").start()
    kube.kubectl("drain", "c1", "--timeout=2m")
    new = Etcd("new").create()
    wait_until("the new database has two zones", lambda: sorted(new.zones()) == ["a", "b"])
    wait_until("two members wait", lambda: len(quorate.waits(kube.pods())) == 2)
    before = quorate.waits(kube.pods())
    expect(all(WAIT_SECONDS < wait.seconds <= 15 * 60 for wait in before), "the waits are long")

    old = {pod.uid for pod in kube.pods(namespace=quorate.NAMESPACE)}
    kube.kubectl("rollout", "restart", "deployment/quorate", namespace=quorate.NAMESPACE)
    wait_until("Quorate has a new leader", lambda: (pod := quorate.leader()) and pod.uid not in old)
    # The new leader tries older pods first.
    Etcd("later", size=1).start()
    expect(quorate.waits(kube.pods()) == before, "both members wait until the same time as before")

    kube.kubectl("uncordon", "c1")
    for database in (drained, new):
        expect(sorted(database.wait().zones()) == list("abc"), f"{database.name} is in all zones")
    expect(not quorate.placed_unsafely(), "no member has a warning")


@drill
def sibling_restart_during_wait() -> None:
    """An empty member goes on waiting while a restart makes both its siblings unready."""
    start_cluster()
    kube.kubectl("cordon", "c1")
    orders = Etcd("orders", restart_seconds=30).create()

    def ready() -> list[kube.Pod]:
        return [pod for pod in orders.members() if pod.is_ready]

    wait_until("two members are ready", lambda: len(ready()) == 2)
    # Until then, Quorate excuses any member that is not ready.
    settled = time.monotonic() + WAIT_SECONDS
    wait_until("their start is over", lambda: time.monotonic() > settled, seconds=2 * WAIT_SECONDS)

    kube.kubectl("delete", "pod", ready()[0].name)
    wait_until("the probe of the other one fails", lambda: not ready())
    wait_until("both are ready again", lambda: len(ready()) >= 2)
    kube.kubectl("uncordon", "c1")
    expect(sorted(orders.wait().zones()) == list("abc"), "orders is in all zones")


@drill
def helm_install_in_full_zones() -> None:
    """Members that start in order share one wait, which ends before Helm gives up."""
    start_cluster()
    fill_two_zones()
    orders = Etcd("orders", cpu=MEMBER_CPU)
    # The first member has to be ready without a quorum, or the second is never created.
    server = orders.server() | {"readinessProbe": probe(tcpSocket={"port": 2380})}
    members = orders.stateful_set([server])
    members["spec"]["podManagementPolicy"] = "OrderedReady"

    seconds = helm_install(orders.name, [orders.service(), members])
    expect(seconds >= WAIT_SECONDS, f"Helm has succeeded after one wait, in {seconds:.0f} s")
    expect({pod.node for pod in orders.members()} == {"a1", "a2"}, "orders uses both free hosts")
    Client(orders.wait()).expect_no_loss()
    wait_until("events warn", lambda: quorate.placed_unsafely() == {"orders-1", "orders-2"}, 30)
    leader = wait_until("Quorate has a leader", quorate.leader)
    at_risk = f'quorate_groups_hanging_on_one_domain{{level="{kube.ZONE}"}} 1'
    wait_until("the metric of the alert shows it", lambda: at_risk in quorate.metrics(leader))


@drill
def helm_install_beside_cordon() -> None:
    """A new member that can safely share a host stops waiting for a cordoned one in time."""
    nodes.start("a1", "a2", "a3")
    kube.kubectl("cordon", "a3")
    quorate.install(quorate.PAUSE_IMAGE)
    accounts = Patroni("accounts")

    seconds = helm_install(accounts.name, accounts.objects())
    expect(seconds >= WAIT_SECONDS, f"Helm has succeeded after one wait, in {seconds:.0f} s")
    expect({pod.node for pod in accounts.members()} == {"a1", "a2"}, "accounts uses both hosts")
    Client(accounts.wait()).expect_no_loss()


def helm_install(name: str, objects: list[kube.Json]) -> float:
    """Returns the seconds that Helm has waited. It gives up after 5 minutes."""
    chart = kube.STATE / name
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text(f"apiVersion: v2\nname: {name}\nversion: 1.0.0\n")
    for each in objects:
        (chart / f"templates/{each['kind']}.yaml").write_text(json.dumps(each, indent=2))
    started = time.monotonic()
    kube.run("helm", "install", name, chart, "--namespace", kube.NAMESPACE, "--wait")
    return time.monotonic() - started


def start_cluster() -> None:
    nodes.start(*FOUR)
    quorate.install(quorate.PAUSE_IMAGE)


def fill_two_zones() -> None:
    web = Application("web", replicas=2, cpu="1450m", only_on=("b1", "c1")).start()
    wait_until("zones b and c are full", lambda: len(web.running()) == 2)


def expect_writes(client: Client, seconds: float) -> None:
    now = time.monotonic()
    claim = f"{client.database.name} takes writes again"
    wait_until(claim, lambda: client.has_written_since(now), seconds)
