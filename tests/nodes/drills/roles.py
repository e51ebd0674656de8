"""Roles change while no pod moves. Quorate asks the databases for them, and changes them back."""

import subprocess
from collections import Counter
from functools import partial

import kube
import nodes
import quorate
from checks import expect, say, wait_until, within
from client import Client, stopped
from databases import READ_SECONDS, postgresql, redis
from databases.etcd import Etcd
from databases.postgresql import Patroni
from databases.redis import RedisCluster, Sentinel
from drills import drill
from history import History

# Redis notices a failure after 5 s.
OUTAGE_SECONDS = 35


@drill
def roles_before_outages() -> None:
    """With `--ask`, `what-if lose` names exactly the databases that an outage stops."""
    clusters = drifted_clusters()
    others = [Etcd("orders").create(), Sentinel("sessions").create()]
    clients = [Client(database.wait()) for database in [*clusters, *others]]
    marks = [line for line in kube.run("quorate", codes=(0, 1)).splitlines() if "✓ " in line]
    expect(all("orders" in it or "sessions" in it for it in marks), "no guess has a check mark")

    # Each outage changes the roles for the next one.
    for zone in "abc":
        predicted = prediction(zone)
        nodes.off(zone)
        silent = stopped(clients, OUTAGE_SECONDS)
        expect(silent == predicted, f"these have stopped: {sorted(silent)}")
        nodes.on(*nodes.in_zone(zone))
        for cluster in clusters:
            wait_until(f"{cluster.name} replicates", cluster.reconnect)
        for database in others:
            database.wait()


@drill
def roles_of_redis_cluster() -> None:
    """`plan --ask` makes drifted Redis Clusters safe, with no restart and no lost write."""
    clusters = drifted_clusters()
    clients = [Client(cluster) for cluster in clusters]
    history = History()
    at_risk = {name for zone in "abc" for name in quorate.would_stop(zone, "--ask")[0]}
    expect(at_risk == {"failed-over", "two-over", "paired"}, "three clusters are at risk")

    say(kube.run("quorate", "plan", "--ask", "--apply", "--yes", codes=(1,)))
    kinds = {move["spec"]["kind"] for move in quorate.moves("Succeeded")}
    expect(kinds == {"switchover"}, "only a person makes a swap")
    for move in quorate.ask("plan", "--ask")["moves"]:
        for step in move["steps"]:
            wait_until(step["text"], partial(succeeds, " && ".join(step["hints"])))
    wait_until("the members agree", lambda: not quorate.would_stop("a", "--ask")[1])

    expect(not any(history.removed(cluster.name) for cluster in clusters), "no pod has restarted")
    for client in clients:
        client.expect_no_harm()
    for zone in "abc":
        expect(quorate.would_stop(zone, "--ask") == (set(), set()), f"zone {zone} stops nothing")
    clients = [Client(cluster) for cluster in clusters]
    nodes.off("a")
    expect(not stopped(clients, OUTAGE_SECONDS), "all take writes without zone a")


@drill
def roles_of_patroni() -> None:
    """After a rolling drain, the primaries are spread again. No lagging replica is promoted."""
    hosts = ("a1", "b1", "c1")
    nodes.start(*hosts)
    quorate.install()
    databases = [Patroni(f"db{number}").create() for number in range(6)]
    clients = [Client(database.wait()) for database in databases]
    for host in hosts:
        kube.kubectl("drain", host, "--timeout=3m")
        kube.kubectl("uncordon", host)
        restart_hung_members()
        for database in databases:
            database.wait()
    for client in clients:
        client.finish()

    clients = [Client(database) for database in databases]
    before = primaries()
    surplus = sum(max(count - 2, 0) for count in Counter(before.values()).values())
    expect(surplus > 0, f"the primaries are uneven: {before}")

    spread = ("plan", "--ask", "--spread-primaries")
    lagging = quorate.ask(*spread)["moves"][0]["partner"]
    address = f"{lagging}.{lagging.rpartition('-')[0]}.{kube.NAMESPACE}.svc.cluster.local"
    # Patroni would undo pg_wal_replay_pause().
    replaying = "select pid from pg_stat_activity where backend_type = 'startup'"
    (pid,) = postgresql.query(address, replaying, READ_SECONDS)
    kube.kubectl("exec", lagging, "--", "sh", "-c", f"kill -STOP {pid}")
    say(kube.run("quorate", *spread, "--apply"))

    after = primaries()
    expect(set(Counter(after.values()).values()) == {2}, f"each host has two primaries: {after}")
    expect(lagging not in after, f"{lagging} lags, and is no primary")
    changed = [move["spec"]["database"] for move in quorate.moves("Succeeded")]
    expect(len(changed) == len(set(changed)) == surplus, f"{surplus} databases switched once")
    for client in clients:
        client.expect_no_loss()


@drill
def swap_with_crash() -> None:
    """A master crashes during the printed swap, and returns. Its shard keeps its keys."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    paired = RedisCluster("paired").start()
    pair_within_zones(paired)
    client = Client(paired.wait())
    moves = wait_until("there is a plan", lambda: quorate.ask("plan", "--ask")["moves"])
    exchange, end = (" && ".join(step["hints"]) for step in moves[0]["steps"])
    (master,) = (pod for pod in paired.members()[:3] if pod.node == moves[0]["from"])

    kube.run("sh", "-c", exchange)
    nodes.off(master.node)
    expect(stopped([client], OUTAGE_SECONDS / 2), "no replica takes over with another shard")
    nodes.on(master.node)

    wait_until("the swap has ended", lambda: paired.reconnect() or succeeds(end), seconds=240)
    client.finish()
    expect(client.has_kept_first_write(), "all shards have their data")


def succeeds(commands: str) -> bool:
    return subprocess.run(["sh", "-c", commands], capture_output=True).returncode == 0


def pair_within_zones(cluster: RedisCluster) -> None:
    zones, hosts = cluster.zones(), cluster.hosts()
    for zone, replica in zip(zones[3:], hosts[3:], strict=True):
        master = redis.call(hosts[zones.index(zone)], "CLUSTER MYID")
        redis.call(replica, f"CLUSTER REPLICATE {master}")


def restart_hung_members() -> None:
    """On a busy machine, Patroni 3.0 sometimes hangs when it starts."""

    def unready() -> list[str]:
        return [pod.name for pod in kube.pods() if not pod.is_ready]

    if not within(50, lambda: not unready()):
        for name in unready():
            kube.kubectl("delete", "pod", name, "--grace-period=1")


def primaries() -> dict[str, str]:
    return {pod.name: pod.node for pod in kube.pods("spilo-role=master")}


def prediction(zone: str) -> set[str]:
    """Waits until the members of each database agree on their roles."""
    wait_until("nothing is unknown", lambda: not quorate.would_stop(zone, "--ask")[1])
    return quorate.would_stop(zone, "--ask")[0]


def drifted_clusters() -> list[RedisCluster]:
    """As created, after one and after two failovers, and with each replica beside its master."""
    nodes.start(*nodes.SIX)
    quorate.install()
    clusters = [
        RedisCluster(name).create() for name in ("new", "failed-over", "two-over", "paired")
    ]
    for cluster in clusters:
        zones = cluster.wait().zones()
        expect(set(zones[:3]) == set(zones[3:]) == set("abc"), f"{cluster.name} is in {zones}")

    _, once, twice, paired = clusters
    for host in once.hosts()[3:4] + twice.hosts()[3:5]:
        redis.promote(host)
    pair_within_zones(paired)
    for cluster in clusters:
        cluster.wait()
    wait_until("the members agree", lambda: "disagree" not in str(quorate.ask("audit", "--ask")))
    return clusters
