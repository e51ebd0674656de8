#!/usr/bin/env python3
"""Compares two builds on a cluster whose databases are all at risk. See README.md.

Usage: benches/at_risk.py CONTROL-PLANE-PROGRAM OLD-QUORATE NEW-QUORATE
"""

import re
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from deployments import Api, Json, owner, report

DATABASES = 5000
NODES = 200
PENDING = 3000
ROUNDS = 5
PORT = 16461
BOUND = re.compile(r'scheduler_schedule_attempts_total\{[^}]*"scheduled"\} (\d+)')


def create_all(api: Api, path: str, count: int, make: Callable[[int], Json]) -> None:
    def create_some(first: int) -> None:
        connection = api.connect()
        for number in range(first, count, 4):
            api.create(connection, f"/api/v1/{path}", make(number))

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(create_some, range(4)))


def node(number: int) -> Json:
    labels = {"kubernetes.io/hostname": f"n{number}"}
    status = {"capacity": {"cpu": "64", "memory": "256Gi", "pods": "250"}}
    return {"metadata": {"name": f"n{number}", "labels": labels}, "status": status}


def member(number: int) -> Json:
    """Both members of each Patroni are on one host."""
    database, ordinal = divmod(number, 2)
    name, role = f"db{database}", ("master", "replica")[ordinal]
    labels = {"application": "spilo", "cluster-name": name, "spilo-role": role}
    owners = owner("StatefulSet", name, name)
    meta = {"name": f"{name}-{ordinal}", "labels": labels, "ownerReferences": owners}
    main = {"name": "postgres", "image": "spilo"}
    return {"metadata": meta, "spec": {"containers": [main], "nodeName": f"n{database % NODES}"}}


def pending(number: int) -> Json:
    spec = {"containers": [{"name": "main", "image": "app"}], "schedulerName": "quorate"}
    return {"metadata": {"name": f"app{number}"}, "spec": spec}


def request(api: Api, method: str, path: str, body: str | None = None) -> None:
    connection = api.connect()
    kind = "merge-patch+json" if method == "PATCH" else "json"
    headers = {"Authorization": f"Bearer {api.token}", "Content-Type": f"application/{kind}"}
    connection.request(method, f"/api/v1/namespaces/{path}", body, headers)
    if (status := connection.getresponse().status) != 200:
        raise RuntimeError(f"{method} {path}: {status}")


def fill(api: Api) -> None:
    create_all(api, "nodes", NODES, node)
    create_all(api, "namespaces", 2, lambda it: {"metadata": {"name": ("db", "apps")[it]}})
    create_all(api, "namespaces/db/pods", 2 * DATABASES, member)
    ready = '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}'
    paths = [f"db/pods/{member(it)['metadata']['name']}/status" for it in range(2 * DATABASES)]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda path: request(api, "PATCH", path, ready), paths))


def scrape() -> tuple[str, float]:
    """The metrics, which are empty until the daemon listens, and the seconds that they took."""
    start = time.monotonic()
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{PORT}/metrics") as answer:
            return answer.read().decode(), time.monotonic() - start
    except OSError:
        return "", 0


def bind(api: Api, program: str, kubeconfig: Path) -> float:
    """Bindings a second. The daemon counts all databases as it starts, so both overlap."""
    create_all(api, "namespaces/apps/pods", PENDING, pending)
    flags = ["run", "--leader-elect=false", f"--kubeconfig={kubeconfig}", f"--http-port={PORT}"]
    counts: list[tuple[int, float]] = []
    scrapes: list[float] = []
    with subprocess.Popen([program, *flags], stderr=subprocess.DEVNULL) as daemon:
        try:
            while not counts or counts[-1][0] < PENDING:
                if daemon.poll() is not None:
                    raise RuntimeError("the daemon has ended")
                text, seconds = scrape()
                if bound := sum(map(int, BOUND.findall(text))):
                    counts.append((bound, time.monotonic()))
                    scrapes.append(1000 * seconds)
                time.sleep(0.2)
        finally:
            daemon.kill()
    request(api, "DELETE", "apps/pods?gracePeriodSeconds=0")

    rate = (counts[-1][0] - counts[0][0]) / (counts[-1][1] - counts[0][1])
    at_risk = re.findall(r'quorate_databases\{verdict="at_risk"\} (\d+)', text)
    series = text.count("\nquorate_database_problem{")
    times = f"median {statistics.median(scrapes):.0f} ms, worst {max(scrapes):.0f} ms"
    print(f"{program}: {rate:.0f} a second, at risk {at_risk}, {series} series, scrapes: {times}")
    return rate


def main(control_plane: str, old: str, new: str) -> None:
    script = Path(__file__).parent.parent / "tests/control-plane/start.sh"
    command = [str(script), control_plane, "--bare"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as cluster:
        try:
            line = cluster.stdout.readline() if cluster.stdout else ""
            kubeconfig = Path(re.findall(r"KUBECONFIG=(\S+)", line)[0])
            api = Api(kubeconfig)
            fill(api)
            pairs = []
            for number in range(ROUNDS):
                order = (old, new) if number % 2 else (new, old)
                rates = {program: bind(api, program, kubeconfig) for program in order}
                pairs.append((1000 / rates[old], 1000 / rates[new]))
            report("milliseconds for a binding", pairs)
        finally:
            cluster.terminate()


if __name__ == "__main__":
    main(*sys.argv[1:])
