"""The real operator CloudNativePG runs PostgreSQL, and reacts to what Quorate does."""

from collections import Counter
from functools import partial

import kube
import nodes
import quorate
from checks import expect, say, wait_until
from client import Client, stopped
from databases.cloudnative_pg import OPERATOR, CloudNativePg, install_operator
from drills import drill
from drills.rebuilds import REBUILD, await_pending


@drill
def cloudnative_pg_drain() -> None:
    """The instances are in three zones, and the primary's node is drained as predicted."""
    accounts = start_in_three_zones()
    client, primary = Client(accounts), accounts.primary()
    answer = quorate.ask("what-if", "drain", primary.node)
    (node,) = answer["nodes"]
    replaced = [name for step in node["steps"] for name in step["replacedPrimaries"]]
    expect(not answer["stops"] and not node["blocked"], "Quorate predicts that the drain ends")
    expect(replaced == [f"{kube.NAMESPACE}/{primary.name}"], "and that the primary changes")

    kube.kubectl("drain", primary.node, "--delete-emptydir-data", "--timeout=3m")

    expect(accounts.wait().primary().name != primary.name, "the primary has changed")
    expect(sorted(accounts.zones()) == ["a", "b", "c"], "accounts is still in three zones")
    client.expect_no_loss()


@drill
def cloudnative_pg_moves() -> None:
    """Repair moves a replica with its volume, and `plan --apply` one that needs a new volume."""
    nodes.start("a1", "a2")
    quorate.install(quorate.REPAIR)
    install_operator()
    movable = CloudNativePg("movable", storage="region").create()
    pinned = CloudNativePg("pinned", storage="zone").create()
    clients = [Client(movable.wait()), Client(pinned.wait())]
    primaries = [movable.primary().uid, pinned.primary().uid]
    expect(quorate.would_stop("a")[0] == {"movable", "pinned"}, "zone a would stop both")

    nodes.start("b1")
    wait_until("repair has moved a member", lambda: quorate.moves("Succeeded"))
    expect("b" in movable.wait().zones(), "movable is in two zones")
    expect(pinned.zones() == "aaa", "repair has left pinned alone")
    kube.run("quorate", "plan", f"{kube.NAMESPACE}/pinned", "--apply", "--yes")
    expect("b" in pinned.wait().zones(), "pinned is in two zones")

    expect([movable.primary().uid, pinned.primary().uid] == primaries, "the primaries have stayed")
    # Both pods of the operator have started in zone a, and a failover would wait for them.
    kube.kubectl("delete", "pod", kube.pods(namespace=OPERATOR)[0].name, namespace=OPERATOR)
    wait_until(
        "the operator runs in both zones",
        lambda: {pod.zone for pod in kube.pods(namespace=OPERATOR) if pod.is_ready} == {"a", "b"},
    )
    expect(quorate.would_stop("a") == (set(), set()), "zone a would stop nothing")
    for client in clients:
        client.expect_no_harm()


@drill
def cloudnative_pg_zone_off() -> None:
    """The zone of the primary loses power, and the database takes writes again, as predicted."""
    accounts = start_in_three_zones()
    client, primary = Client(accounts), accounts.primary()
    expect(quorate.would_stop(primary.zone) == (set(), set()), "Quorate predicts no stop")

    nodes.off(*nodes.in_zone(primary.zone))

    wait_until("it takes writes again", lambda: not stopped([client]), 600)
    client.finish()


@drill
def cloudnative_pg_day_two() -> None:
    """`plan --apply` spreads the primaries after a cordon, and rebuilds what a lost host had."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    install_operator()
    databases = [CloudNativePg(name, size=2, storage="node").create() for name in ("one", "two")]
    clients = [Client(database.wait()) for database in databases]
    # Two pairs on three hosts share one. Its two members become the primaries.
    hosts = Counter(pod.node for database in databases for pod in database.members())
    ((shared, _),) = hosts.most_common(1)
    for database in databases:
        if (host := database.primary().node) != shared:
            kube.kubectl("cordon", host)
            wait_until("the primary has changed", partial(database.has_primary_on, shared))
            kube.kubectl("uncordon", host)
            database.wait()

    def primaries() -> set[str]:
        return {database.primary().node for database in databases}

    expect(primaries() == {shared}, f"both primaries are on {shared}")
    say(kube.run("quorate", "plan", "--ask", "--spread-primaries", "--apply"))
    expect(len(primaries()) == 2 and len(quorate.moves("Succeeded")) == 1, "one has switched")
    for client in clients:
        client.expect_no_loss()

    spare = f"{shared[0]}2"
    nodes.start(spare)
    nodes.lose(shared)
    await_pending(databases, 2)
    clients = [Client(database) for database in databases]
    say(kube.run("quorate", *REBUILD))
    for database, client in zip(databases, clients, strict=True):
        database.wait()
        client.expect_no_harm()


def start_in_three_zones() -> CloudNativePg:
    # The operator itself only prefers different nodes, of which zone a has enough.
    nodes.start("a1", "a2", "a3", "b1", "b2", "c1", "c2")
    quorate.install(quorate.GUARD)
    install_operator()
    accounts = CloudNativePg("accounts").start()
    expect(sorted(accounts.zones()) == ["a", "b", "c"], "accounts is in three zones")
    return accounts
