"""The part of tests/nodes/run that works with Kubernetes."""

import sys
import time
from pathlib import Path

import bystanders
import day_two
import drills
import headline
import kube
import nodes
import quorate
from checks import Failure, say
from client import Client
from databases import Database
from databases.etcd import Etcd
from databases.postgresql import Patroni
from databases.redis import RedisCluster, Sentinel
from history import Journal

ENGINES: dict[str, type[Database]] = {
    "etcd": Etcd,
    "sentinel": Sentinel,
    "redis-cluster": RedisCluster,
    "patroni": Patroni,
}


def list_drills() -> None:
    for name, drill in drills.load().items():
        print(f"{name}\n    {drill.__doc__}")


def select(names: list[str]) -> None:
    known = drills.load()
    if unknown := [name for name in names if name not in known]:
        raise Failure(f"There is no drill {unknown[0]}. See: tests/nodes/run list")
    print(*names or known)


def run_drill(name: str) -> None:
    drill, started = drills.load()[name], time.monotonic()
    print(f"\n{name}: {drill.__doc__}", flush=True)
    Journal()

    try:
        drill()
    except Failure as failure:
        raise Failure(f"FAILED {name}: {failure}\nThe logs are in {kube.LOGS}.") from None
    finally:
        events = kube.kubectl("get", "events", "--all-namespaces")
        (kube.LOGS / "events").write_text(events)
    print(f"PASSED {name} in {time.monotonic() - started:.0f} s")


def up(names: list[str]) -> None:
    nodes.start(*names or nodes.SIX)
    quorate.install(quorate.GUARD, quorate.REPAIR)
    say("Try: tests/nodes/run exec quorate check")


def write(database: Database) -> None:
    client = Client(database.start())
    say("Press Enter to check the acknowledged writes.")
    sys.stdin.readline()
    client.expect_no_loss()


def main() -> None:
    match sys.argv[1:]:
        case ["list"]:
            list_drills()
        case ["select", *names]:
            select(names)
        case ["drill", name]:
            run_drill(name)
        case ["measure", seed, results]:
            Journal()
            headline.measure(int(seed), Path(results))
        case ["report", results]:
            headline.report(Path(results))
        case ["day-two"]:
            Journal()
            day_two.measure()
        case ["disturb", scheduler, seed]:
            Journal()
            bystanders.measure(scheduler, int(seed))
        case ["compare", theirs, ours]:
            bystanders.compare(Path(theirs), Path(ours))
        case ["up", *names]:
            up(names)
        case ["write", engine, name] if engine in ENGINES:
            write(ENGINES[engine](name))
        case _:
            raise Failure(f"usage: tests/nodes/run write {'|'.join(ENGINES)} NAME")


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
