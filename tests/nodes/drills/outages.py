"""Nodes fail or run nothing, and Quorate says which databases stop."""

from collections.abc import Callable

import nodes
import quorate
from checks import expect, wait_until, within
from client import Client, stopped
from databases.etcd import Etcd
from databases.postgresql import Patroni
from databases.redis import RedisCluster, Sentinel
from drills import drill
from history import History


@drill
def zone_off() -> None:
    """The zone of Quorate's leader loses power. Only the predicted database stops."""
    lose_zone(nodes.off, nodes.on)


@drill
def zone_cut() -> None:
    """The zone of Quorate's leader runs on, but is cut off. Only the predicted database stops."""
    lose_zone(nodes.cut, nodes.heal)


def lose_zone(fail: Callable[..., None], recover: Callable[..., None]) -> None:
    nodes.start(*nodes.SIX)
    quorate.install()
    leader = wait_until("Quorate has a leader", quorate.leader)
    zone = leader.zone
    doomed = tuple(nodes.in_zone(zone))

    spread = [Etcd("orders"), Sentinel("sessions"), RedisCluster("cache"), Patroni("accounts")]
    databases = [each.create() for each in [*spread, Etcd("crowded", only_on=doomed)]]
    clients = [Client(database.wait()) for database in databases]
    for database in spread:
        expect(set(database.zones()) == set("abc"), f"{database.name} is in all zones")
    predicted, unknown = quorate.would_stop(zone)
    expect(predicted == {"crowded"} and not unknown, "Quorate predicts that only crowded stops")

    fail(*doomed)
    silent = stopped(clients)
    expect(silent == predicted, f"the databases that have stopped are these: {sorted(silent)}")
    # Quorate avoids the zone only after Kubernetes has noticed the failure.
    wait_until("the zone is not ready", lambda: not any(map(nodes.looks_ready, doomed)))
    newcomer = Etcd("newcomer", storage="region").create()
    wait_until("a new database gets the other zones", lambda: len(set(newcomer.zones())) == 2)
    clients.append(Client(newcomer))
    wait_until(
        "`check` names the leader's node",
        lambda: f"node {leader.node}" in str(quorate.problems()),
        30,
    )

    recover(*doomed)
    for client in clients:
        client.database.wait()
        if isinstance(client.database, Etcd):
            client.expect_no_loss()
        else:
            # These replicate asynchronously, so any failover can lose the last writes.
            client.finish()
    expect(set(newcomer.zones()) == set("abc"), "the last new member has waited for the zone")


@drill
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
