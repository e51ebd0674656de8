"""A replica waits for its drained host and falls behind. Then its primary restarts."""

import time
from collections.abc import Sequence
from contextlib import suppress

import kube
import nodes
import quorate
from checks import expect, wait_until
from client import Client
from databases import Database
from databases.cloudnative_pg import CloudNativePg, install_operator
from databases.postgresql import Patroni, query
from drills import drill
from kube import HOST, Json

PRIMARIES, REPLICAS = "a1", "a2"
# For how long the primary takes writes that its replica lacks.
LAG_SECONDS = 10
# It ignores SIGTERM, so its pod stays for 30 s after the database has stopped.
SLOW_SIDECAR = {
    "name": "sidecar",
    "image": "test.invalid/application:1",
    "command": ["sleep", "infinity"],
    "restartPolicy": "Always",
}
# Which pod is tried first is a race. With this, it is not enough that the primary is bound first.
SLOW_FIRST_MEMBER = {
    "name": "slow",
    "image": "test.invalid/application:1",
    "command": ["sh", "-c", "case $HOSTNAME in *-0) sleep 30 ;; esac"],
}


@drill
def primary_returns_first() -> None:
    """Patroni loses no write, also if its primary stops slowly or is deleted by force."""
    start_cluster()
    trials: list[tuple[str, Json, tuple[str, ...]]] = [
        ("plain", {}, ()),
        ("slow", {"initContainers": [SLOW_SIDECAR]}, ()),
        ("forced", {}, ("--force",)),
    ]
    # Each trial has a twin that kube-scheduler places, to compare the pauses.
    pairs = [
        (patroni(name, "quorate", spec), patroni(f"{name}-twin", "default-scheduler", spec))
        for name, spec, _ in trials
    ]
    clients = drain_replicas([database for pair in pairs for database in pair])
    for (_, _, flags), (ours, twin) in zip(trials, pairs, strict=True):
        await_lag(clients[ours.name])
        twin.wait()
        delete_primaries([clients[ours.name], clients[twin.name]], *flags)

    lost = finish(clients)
    expect(not any(lost[ours.name] for ours, _ in pairs), "Quorate's databases have lost no write")


@drill
def replica_host_returns_first() -> None:
    """Patroni loses no write if its hosts are shut down in turn, and a replica's returns first."""
    # Quorate gets a host that stays on, and that takes no member.
    nodes.start("a4")
    quorate.install(quorate.PAUSE_IMAGE)
    kube.kubectl("taint", "node", "a4", "node-role.kubernetes.io/control-plane:NoSchedule")
    nodes.start(PRIMARIES)
    databases = [
        patroni("plain", "quorate", {}),
        patroni("slow", "quorate", {"initContainers": [SLOW_FIRST_MEMBER]}),
        patroni("twin", "default-scheduler", {}),
    ]
    spread(databases, REPLICAS, "a3")
    *ours, twin = clients = [Client(database) for database in databases]

    for host in (REPLICAS, "a3"):
        shut_down(host)
        twin.database.wait()
    for client in ours:
        await_lag(client)
    shut_down(PRIMARIES)

    switch_on(REPLICAS)
    back = time.monotonic()
    wait_until("writes go on", lambda: all(each.has_written_since(back) for each in clients), 240)
    switch_on(PRIMARIES, "a3")
    twin.finish()
    lost = [client.finish()[1] for client in ours]
    expect(not any(lost), "Quorate's databases have lost no write")
    for client in ours:
        client.database.wait()


@drill
def cloudnative_pg_lagging_replica() -> None:
    """Writes go on without the drained host. Synchronous commits or no patience keep them all."""
    start_cluster()
    install_operator(replicas=1)
    policy = {"selector": {"matchLabels": {"cnpg.io/cluster": "impatient"}}, "patience": "0s"}
    kube.apply(kube.manifest("quorate.dev/v1alpha1", "PlacementPolicy", "impatient", spec=policy))
    plain, slow, impatient = map(CloudNativePg, ("plain", "slow", "impatient"))
    synchronous = CloudNativePg("synchronous", is_synchronous=True)
    clients = drain_replicas([plain, slow, impatient, synchronous])

    for database in (plain, slow):
        await_lag(clients[database.name])
    for database in (impatient, synchronous):
        expect(database.wait().members()[-1].node == PRIMARIES, "its replica has not waited")
    # A primary that stops refuses new connections, also of its replica, until the open ones end.
    for database in (slow, impatient, synchronous):
        with suppress(TimeoutError):
            query(database.hosts()[0], "select pg_sleep(60)")
    delete_primaries(list(clients.values()))

    lost = finish(clients)
    expect(lost[impatient.name] == lost[synchronous.name] == 0, "both remedies have lost no write")


def start_cluster() -> None:
    # Quorate and the operator get the host that is never drained.
    nodes.start(PRIMARIES)
    quorate.install(quorate.PAUSE_IMAGE)


def patroni(name: str, scheduler: str, pod_spec: Json) -> Patroni:
    term = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": name}}}
    soft = [{"weight": 100, "podAffinityTerm": term}]
    affinity = {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": soft}}
    return Patroni(name, scheduler=scheduler, pod_spec=pod_spec | {"affinity": affinity})


def spread(databases: Sequence[Database], *hosts: str) -> None:
    """Gives each database a primary on one host. Then these hosts start, for a replica each."""
    for database in databases:
        database.size = 1
        database.create()
    wait_until("the primaries have a node", lambda: all(each.zones() for each in databases), 240)
    nodes.start(*hosts)
    for database in databases:
        database.size = 1 + len(hosts)
        database.create()
    for database in databases:
        first, *others = [pod.node for pod in database.wait().members()]
        is_spread = first == PRIMARIES and sorted(others) == sorted(hosts)
        expect(is_spread, f"{database.name} is on all hosts")


def drain_replicas(databases: Sequence[Database]) -> dict[str, Client]:
    """Gives each database a primary on one host and a replica on the other, which is drained."""
    spread(databases, REPLICAS)
    clients = {database.name: Client(database) for database in databases}
    kube.kubectl("drain", REPLICAS, "--delete-emptydir-data", "--timeout=3m")
    return clients


def shut_down(host: str) -> None:
    kube.kubectl("drain", host, "--delete-emptydir-data", "--timeout=3m")
    nodes.off(host)
    wait_until(f"{host} is not ready", lambda: not nodes.looks_ready(host))


def switch_on(*hosts: str) -> None:
    kube.kubectl("uncordon", *hosts)
    nodes.on(*hosts)


def await_lag(client: Client) -> None:
    wait_until("the replica waits", lambda: quorate.waits(client.database.members()))
    behind = time.monotonic() + LAG_SECONDS
    wait_until("it has fallen behind", lambda: client.has_written_since(behind))


def delete_primaries(clients: list[Client], *flags: str) -> None:
    primaries = [client.database.members()[0] for client in clients]
    kube.kubectl("delete", "pod", *(pod.name for pod in primaries), "--wait=false", *flags)

    # A primary that was overtaken may never be ready again.
    def have_restarted() -> bool:
        return all((new := kube.successor(pod)) and new.phase == "Running" for pod in primaries)

    wait_until("the primaries have restarted", have_restarted, seconds=360)
    now = time.monotonic()
    wait_until("writes go on", lambda: all(each.has_written_since(now) for each in clients))


def finish(clients: dict[str, Client]) -> dict[str, int]:
    """Returns the lost writes of each database, once all replicas are back."""
    kube.kubectl("uncordon", REPLICAS)
    databases = [client.database for client in clients.values()]
    wait_until("the replicas are ready", lambda: all(it.members()[-1].is_ready for it in databases))
    return {name: client.finish()[1] for name, client in clients.items()}
