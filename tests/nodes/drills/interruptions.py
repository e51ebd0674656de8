"""Each procedure of `--apply` meets Ctrl-C and a crash after each change, and a double paste."""

import json
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import kube
import nodes
import quorate
import trials
from checks import expect, wait_until
from databases import Database, redis
from databases.cloudnative_pg import CloudNativePg, install_operator
from databases.etcd import Etcd
from databases.postgresql import Patroni
from databases.redis import RedisCluster
from drills import drill
from drills.rebuilds import await_pending, stateful_set
from trials import Procedure, Trial

KUBE = "default-scheduler"
NEW_VOLUME = (
    trials.RETAIN,
    trials.TAINT,
    trials.EVICTION_BEFORE_DELETION,
    trials.DELETION,
    trials.UNTAINT,
)
REBUILD = (trials.RETAIN, trials.DELETION, trials.EVICTION_OF_PENDING_POD)


@drill
def interrupted_restarts() -> None:
    """A member of etcd moves with its volume, and no write is lost."""
    nodes.start("a1", "b1", "c1")
    orders = Etcd("orders", scheduler=KUBE, storage="region").start()
    # kube-scheduler avoids this node, so the move has to close the others.
    kube.kubectl("taint", "node", "c1", "busy:PreferNoSchedule")

    for trial in trials.trials(trials.TAINT, trials.EVICTION, trials.UNTAINT):
        for pod in (pod for pod in orders.members() if pod.node == "c1"):
            kube.kubectl("delete", "pod", pod.name)
            wait_until("it has another node", partial(kube.successor, pod))
        orders.wait()
        moving = quorate.ask("plan")["moves"][0]["pod"]
        Procedure(orders, ("plan",), moving, is_synchronous=True).run(trial)


@drill
def interrupted_new_volumes() -> None:
    """A replica of Patroni gets a new volume, and the database keeps its data."""
    nodes.start("a1", "b1", volumes_in_zone=36)
    move_to_new_volumes(lambda name: Patroni(name, size=2, scheduler=KUBE), NEW_VOLUME)


@drill
def interrupted_rebuilds_of_etcd() -> None:
    """A member of a lost host joins etcd again, with no lost write and the old StatefulSet."""
    nodes.start("a1", "b1", "c1", volumes_on_node=5)
    quorate.install()
    databases = [Etcd(f"etcd{number}", storage="node").create() for number in range(5)]
    templates = [stateful_set(database.wait()) for database in databases]
    changes = (r"patch .*OnDelete", "member remove", "member add", r'before-rebuild":null')

    rebuild(databases, trials.trials(*REBUILD, *changes), is_synchronous=True)

    expect([stateful_set(each) for each in databases] == templates, "the templates are as before")


@drill
def interrupted_rebuilds_of_patroni() -> None:
    """A member of a lost host copies the data from the primary."""
    nodes.start("a1", "c1")
    quorate.install()
    databases = [Patroni(f"pg{number}", size=2, storage="node").create() for number in range(3)]
    rebuild([database.wait() for database in databases], trials.trials(*REBUILD))


@drill
def interrupted_switchovers() -> None:
    """A replica of a Redis Cluster or of Patroni takes over, and the database keeps its data."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    cluster = RedisCluster("cache").start()
    for trial in trials.trials("cluster failover"):
        # Redis ignores a second failover of a shard for some time.
        wait_until("a zone has two masters", partial(crowd_masters, cluster))
        plan = ("plan", "cache", "--ask")
        replica = wait_until("there is a plan", partial(partner, plan))
        Procedure(cluster, plan, replica).run(trial)
    kube.kubectl("delete", "statefulset", "cache")

    pairs = [Patroni(name, size=2, only_on=("a1", "b1")).create() for name in ("one", "two")]
    for trial in trials.trials("switchover --candidate"):
        for database in pairs:
            wait_until("the primary is on a1", partial(lead_from_a1, database))
        switch_primary(pairs, trial)


@drill
def cloudnative_pg_interrupted_moves() -> None:
    """A replica of the real operator gets a new volume, and the database keeps its data."""
    nodes.start("a1", "b1", volumes_in_zone=36)
    install_operator()
    move_to_new_volumes(lambda name: CloudNativePg(name, size=2, scheduler=KUBE), NEW_VOLUME)


@drill
def cloudnative_pg_interrupted_day_two() -> None:
    """The real operator switches over, and rebuilds the instances of a lost host."""
    nodes.start("a1", "c1")
    quorate.install()
    install_operator()
    pairs = [CloudNativePg(f"pg{number}", size=2, storage="node").create() for number in range(3)]
    for trial in trials.trials("patch .*--subresource status"):
        leave_c1(pairs)
        switch_primary(pairs, trial)

    leave_c1(pairs)
    rebuild(pairs, trials.trials(*REBUILD, "delete jobs"))


def leave_c1(databases: Sequence[CloudNativePg]) -> None:
    """The operator moves the primaries away from a cordoned node."""
    for database in databases:
        database.wait()
    kube.kubectl("cordon", "c1")
    for database in databases:
        wait_until("the primary is on a1", partial(database.has_primary_on, "a1"), seconds=300)
    kube.kubectl("uncordon", "c1")
    for database in databases:
        database.wait()


def move_to_new_volumes(new: Callable[[str], Database], changes: Sequence[str]) -> None:
    """Each trial has its own database, which starts on a1."""

    def start(number: int) -> Database:
        kube.kubectl("cordon", "b1")
        database = new(f"db{number}").create()
        wait_until("both members are on a1", lambda: database.zones() == "aa", seconds=240)
        kube.kubectl("uncordon", "b1")
        return database

    for number, trial in enumerate(trials.trials(*changes)):
        database = start(number).wait()
        plan = ("plan", database.name)
        moving = wait_until("there is a plan", partial(first_move, plan, "pod"))
        Procedure(database, plan, moving).run(trial)
        objects = json.dumps({"apiVersion": "v1", "kind": "List", "items": database.objects()})
        kube.kubectl("delete", "--filename=-", "--wait=false", stdin=objects)


def rebuild(databases: Sequence[Database], all_trials: list[Trial], **options: bool) -> None:
    """Each round loses the host in zone c, and has a trial for each database, all at once."""
    for number, first in enumerate(range(0, len(all_trials), len(databases)), start=1):
        nodes.lose(f"c{number}")
        # Kubernetes would take a minute to do this.
        selector = f"--field-selector=spec.nodeName=c{number}"
        kube.kubectl("delete", "pods", selector, "--force", "--wait=false")
        nodes.start(f"c{number + 1}", volumes_on_node=len(databases))
        await_pending(databases, len(databases))

        def run(database: Database, trial: Trial) -> None:
            plan = ("plan", database.name, "--ask")
            lost = wait_until("there is a plan", partial(first_move, plan, "pod"), seconds=300)
            Procedure(database, plan, lost, **options).run(trial)

        with ThreadPoolExecutor(len(databases)) as pool:
            list(pool.map(run, databases, all_trials[first:]))


def switch_primary(databases: Sequence[Database], trial: Trial) -> None:
    plan = ("plan", "--ask", "--spread-primaries")
    replica = wait_until("there is a plan", partial(partner, plan))
    (database,) = (each for each in databases if replica.startswith(f"{each.name}-"))
    Procedure(database.wait(), plan, replica).run(trial)


def first_move(plan: Sequence[str], field: str) -> str:
    return next((move[field] for move in quorate.ask(*plan)["moves"]), "")


def partner(plan: Sequence[str]) -> str:
    return first_move(plan, "partner")


def crowd_masters(cluster: RedisCluster) -> bool:
    """Lets a replica take over, unless a zone has two masters already."""
    if not cluster.reconnect():
        return False
    roles = [redis.call(host, "ROLE")[0] for host in cluster.wait().hosts()]
    zones = {zone for zone, role in zip(cluster.zones(), roles, strict=True) if role == "master"}
    if len(zones) == len("abc"):
        redis.call(cluster.hosts()[roles.index("slave")], "CLUSTER FAILOVER")
    return len(zones) < len("abc")


def lead_from_a1(database: Patroni) -> bool:
    (wanted,) = (pod for pod in database.wait().members() if pod.node == "a1")
    if wanted.json["metadata"]["labels"].get("spilo-role") == "master":
        return True
    switchover = ("patronictl", "switchover", "--candidate", wanted.name, "--force")
    kube.run("kubectl", "-n", kube.NAMESPACE, "exec", wanted.name, "--", *switchover, codes=(0, 1))
    return False
