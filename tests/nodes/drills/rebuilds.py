"""A host is lost with its disk, and `plan --apply` rebuilds the members that it had."""

from collections.abc import Sequence

import kube
import nodes
import quorate
from checks import expect, say, wait_until
from client import Client
from databases import Database
from databases.etcd import Etcd
from databases.postgresql import Patroni
from drills import drill
from kube import Json

REBUILD = ("plan", "--ask", "--apply", "--yes")


@drill
def rebuild_after_lost_host() -> None:
    """One command restores all members. A Node that returns and a lost majority cost no write."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    orders = Etcd("orders", storage="node")
    users = Patroni("users", storage="node", scheduler="default-scheduler")
    databases = [orders.create(), users.create()]
    writer = Client(orders.wait())
    template = stateful_set(orders)
    users.wait()
    (lost,) = (pod.node for pod in kube.pods("spilo-role=master"))
    staying = {pod.uid for each in databases for pod in each.members() if pod.node != lost}
    volumes = bound_volumes()

    nodes.lose(lost)
    await_pending(databases, 2)
    expect_refusal("orders", "fits on no other safe node")
    spare = f"{lost[0]}2"
    nodes.start(spare)
    writer.expect_no_loss()
    clients = [Client(each) for each in databases]
    kube.run("quorate", "plan", "--ask", "--apply", codes=(2,))
    expect(bound_volumes() == volumes, "without consent, nothing changes")
    kube.run("quorate", "plan", "--apply", "--yes", codes=(1,))
    expect(bound_volumes() == volumes, "without answers, nothing changes")

    say(kube.run("quorate", *REBUILD))

    members = [pod for each in databases for pod in each.wait().members()]
    expect([pod.node for pod in members].count(spare) == 2, f"both new members are on {spare}")
    expect(staying <= {pod.uid for pod in members}, "no other member has restarted")
    expect(stateful_set(orders) == template, "the StatefulSet of etcd is as before")
    kept = [volume(name) for name in volumes - bound_volumes()]
    states = [(it["status"]["phase"], it["spec"]["persistentVolumeReclaimPolicy"]) for it in kept]
    expect(states == [("Released", "Retain")] * 2, "the old volumes are retained")
    nodes.on(lost)
    for client in clients:
        client.expect_no_harm()

    writer, volumes = Client(orders), bound_volumes()
    majority = [pod.node for pod in orders.members() if pod.node != spare]
    nodes.lose(*majority)
    await_pending([orders], 2)
    expect_refusal("orders", "nobody to copy from")
    nodes.on(*majority)
    orders.wait()
    expect(bound_volumes() == volumes, "all members have their volumes")
    writer.expect_no_loss()


def await_pending(databases: Sequence[Database], count: int) -> None:
    def pending() -> int:
        return sum(not pod.node for each in databases for pod in each.members())

    wait_until(f"{count} members are pending", lambda: pending() == count, seconds=240)


def expect_refusal(database: str, reason: str) -> None:
    output = kube.run("quorate", *REBUILD, database, codes=(1,))
    say(output)
    expect(reason in " ".join(output.split()), f"the plan says: {reason}")


def stateful_set(database: Database) -> Json:
    sets = f"/apis/apps/v1/namespaces/{kube.NAMESPACE}/statefulsets"
    return dict(kube.get(f"{sets}/{database.name}")["spec"])


def bound_volumes() -> set[str]:
    claims = kube.get(f"/api/v1/namespaces/{kube.NAMESPACE}/persistentvolumeclaims")["items"]
    return {claim["spec"].get("volumeName", "") for claim in claims}


def volume(name: str) -> Json:
    return kube.get(f"/api/v1/persistentvolumes/{name}")
