"""A host is lost with its disk, and `plan --apply` rebuilds the members that it had."""

import signal
import subprocess
from collections.abc import Callable, Iterable, Sequence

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


@drill
def rebuild_with_interruptions() -> None:
    """Ctrl-C ends the rebuild of a member of etcd in each step, and no write is lost."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    orders = Etcd("orders", storage="node").start()
    client, template = Client(orders), stateful_set(orders)
    nodes.start("c2")
    (survivor, *_) = (it for it in orders.members() if it.node != "c1")
    host = next(it for it in orders.hosts() if it.startswith(survivor.name))
    ids = orders.member_ids(host)
    nodes.lose("c1")
    await_pending([orders], 1)

    for step in (1, 2, 3):
        interrupt(f"Step {step} of")
        expect(orders.member_ids(host) == ids, "etcd has its old members")
        expect(stateful_set(orders) == template, "its StatefulSet is as before")
    restoring = interrupt("Step 3 of", lambda: orders.member_ids(host) != ids)[-2:]
    # The next run begins in the middle, and finds the template changed already.
    for command in interrupt("Step 4 of") + restoring:
        kube.run("sh", "-c", command)

    expect(sorted(orders.wait().zones()) == list("abc"), "orders is in three zones")
    expect(stateful_set(orders) == template, "its StatefulSet is as before")
    client.expect_no_loss()


def interrupt(line: str, condition: Callable[[], bool] = lambda: True) -> list[str]:
    """Stops a rebuild after a line, once the condition holds. Returns the commands that remain."""
    with subprocess.Popen(["quorate", *REBUILD], stdout=subprocess.PIPE, text=True) as process:
        output: Iterable[str] = process.stdout or []
        expect(any(line in each for each in output), f"the rebuild has reached {line!r}")
        while not condition() and process.poll() is None:
            pass
        process.send_signal(signal.SIGINT)
        rest = "".join(output)
    say(rest)
    expect(process.returncode == 1, "it has stopped")
    commands = rest.partition("commands:")[2].splitlines()
    return [each.strip() for each in commands if each.startswith("    ")]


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
