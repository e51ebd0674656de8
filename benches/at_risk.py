#!/usr/bin/env python3
"""Compares two builds on a cluster whose databases are all at risk. See README.md.

Usage: benches/at_risk.py CONTROL-PLANE-PROGRAM OLD-QUORATE NEW-QUORATE
"""

import json
import re
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from deployments import Api, Json, api_server, cpu_seconds, owner, report

DATABASES = 5000
NODES = 200
PENDING = 3000
ROUNDS = 5
PORT = 16461
SCHEDULERS = ("old", "new")
ROUND_SECONDS_MAX = 300
READY: Json = {"conditions": [{"type": "Ready", "status": "True"}]}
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
    status = {"capacity": {"cpu": "64", "memory": "256Gi", "pods": "250"}} | READY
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
    scheduler = SCHEDULERS[number % 2]
    spec = {"containers": [{"name": "main", "image": "app"}], "schedulerName": scheduler}
    return {"metadata": {"name": f"app{number}"}, "spec": spec}


def request(api: Api, method: str, paths: list[str], body: Json) -> None:
    connection = api.connect()
    kind = "merge-patch+json" if method == "PATCH" else "json"
    headers = {"Authorization": f"Bearer {api.token}", "Content-Type": f"application/{kind}"}
    for path in paths:
        connection.request(method, f"/api/v1/{path}", json.dumps(body), headers)
        answer = connection.getresponse()
        if (text := answer.read()) and answer.status != 200:
            raise RuntimeError(f"{method} {path}: {text!r}")


def fill(api: Api) -> None:
    create_all(api, "nodes", NODES, node)
    # The API server taints each new node, and no controller runs that would remove the taint.
    request(api, "PATCH", [f"nodes/n{it}" for it in range(NODES)], {"spec": {"taints": None}})
    create_all(api, "namespaces", 2, lambda it: {"metadata": {"name": ("db", "apps")[it]}})
    create_all(api, "namespaces/db/pods", 2 * DATABASES, member)
    ready = {"status": {"phase": "Running"} | READY}
    names = [member(number)["metadata"]["name"] for number in range(2 * DATABASES)]
    paths = [f"namespaces/db/pods/{name}/status" for name in names]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda first: request(api, "PATCH", paths[first::4], ready), range(4)))


def scrape(port: int) -> tuple[str, float]:
    """The metrics, which are empty until the daemon listens, and the milliseconds they took."""
    start = time.monotonic()
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
            return answer.read().decode(), 1000 * (time.monotonic() - start)
    except OSError:
        return "", 0


def bind(program: str, scheduler: str, kubeconfig: Path) -> tuple[float, float]:
    """Milliseconds for a binding, and CPU seconds. A daemon counts the databases as it starts."""
    port = PORT + SCHEDULERS.index(scheduler)
    config = kubeconfig.parent / f"{scheduler}.yaml"
    header = {"apiVersion": "quorate.dev/v1alpha1", "kind": "SchedulerConfiguration"}
    config.write_text(json.dumps(header | {"profiles": [{"schedulerName": scheduler}]}))
    flags = [f"--kubeconfig={kubeconfig}", f"--config={config}", f"--http-port={port}"]
    command = [program, "run", "--leader-elect=false", "--hold-namespace=", *flags]
    counts: list[tuple[int, float]] = []
    scrapes: list[float] = []
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as daemon:
        deadline = time.monotonic() + ROUND_SECONDS_MAX
        try:
            while not counts or counts[-1][0] < PENDING:
                if daemon.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError("the daemon has ended, or does not bind all pods")
                text, milliseconds = scrape(port)
                if bound := sum(map(int, BOUND.findall(text))):
                    counts.append((bound, time.monotonic()))
                    scrapes.append(milliseconds)
                time.sleep(0.2)
            used = cpu_seconds(daemon.pid)
        finally:
            daemon.kill()

    rate = (counts[-1][0] - counts[0][0]) / (counts[-1][1] - counts[0][1])
    at_risk = re.findall(r'quorate_databases\{verdict="at_risk"\} (\d+)', text)
    series = text.count("\nquorate_database_problem{")
    times = f"median {statistics.median(scrapes):.0f} ms, worst {max(scrapes):.0f} ms"
    print(f"{scheduler}: {rate:.0f} a second, at risk {at_risk}, {series} series, scrapes: {times}")
    return 1000 / rate, used


def race(api: Api, programs: list[str], kubeconfig: Path) -> list[tuple[float, float]]:
    """Both builds bind at the same time, because the speed of the API server varies by a third."""
    create_all(api, "namespaces/apps/pods", 2 * PENDING, pending)
    with ThreadPoolExecutor(2) as pool:
        figures = list(pool.map(bind, programs, SCHEDULERS, [kubeconfig] * 2))
    request(api, "DELETE", ["namespaces/apps/pods"], {"gracePeriodSeconds": 0})
    return figures


def main(control_plane: str, old: str, new: str) -> None:
    with api_server(control_plane) as kubeconfig:
        api = Api(kubeconfig)
        fill(api)
        rounds = [race(api, [old, new], kubeconfig) for _ in range(ROUNDS)]
        report("milliseconds for a binding", [(a[0], b[0]) for a, b in rounds])
        report("CPU seconds of the daemon", [(a[1], b[1]) for a, b in rounds])


if __name__ == "__main__":
    main(*sys.argv[1:])
