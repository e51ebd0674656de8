"""A zone fails, and `what-if lose` has said beforehand which databases stop."""

from collections.abc import Callable

import nodes
import quorate
from checks import expect, wait_until
from client import Client, stopped
from databases.etcd import Etcd
from databases.postgresql import Patroni
from databases.redis import RedisCluster, Sentinel
from drills import drill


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
    Etcd("newcomer", storage="region").start()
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
