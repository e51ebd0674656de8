#!/usr/bin/env python3
"""Times each command and format on mixed clusters of 10, 100 and 1,000 nodes. See README.md."""

import argparse
import json
import os
import re
import statistics
import subprocess
import tempfile
from pathlib import Path

from mixed import Json, cluster

SIZES = (10, 100, 1000)
OURS = {"apiVersion": "quorate.dev/v1alpha1"}
ETCD = {"engine": "etcd", "size": 3, "cpu": 2, "memory": "4Gi"}
OUTAGE = [{"level": "zone", "duration": "4h"}]
MONTH = {**OURS, "kind": "Timeline", "days": 30, "drains": 5}
FILES: dict[str, Json] = {
    "etcd.yaml": {**OURS, "kind": "Experiment", "databases": [ETCD]},
    "drains.yaml": MONTH,
    "outage.yaml": {**OURS, "kind": "Timeline", "days": 1, "outages": OUTAGE},
    "month.yaml": {**MONTH, "upgrades": 1, "outages": OUTAGE},
}
QUORATE_ALONE = "--compare quorate"
# These ask the same of each cluster.
SAME = [
    *(f"audit DUMP -o {it}" for it in ("text", "json", "yaml", "html", "sarif", "junit")),
    "audit DUMP --verbose",
    *(f"plan DUMP -o {it}" for it in ("text", "json", "html")),
    "why --snapshot DUMP",
    "fix DATABASE --snapshot DUMP",
    "assumptions DATABASE --snapshot DUMP",
    "check --snapshot DUMP",
    "dump --snapshot DUMP",
    "what-if drain a0 --snapshot DUMP",
    "what-if lose zone=ZONE --snapshot DUMP",
    "what-if add etcd.yaml DUMP --count 10",
    *(f"simulate DUMP -o {it}" for it in ("text", "html", "csv")),
    "simulate DUMP --seeds 3",
    f"simulate DUMP drains.yaml {QUORATE_ALONE}",
    "replay RECORDING",
]
# These place ten times the pods in ten times the cluster.
GROWING = [
    "what-if upgrade DUMP -o json",
    "what-if lose zone=ZONE --find-nodes --snapshot DUMP",
    "what-if add etcd.yaml DUMP",
    "what-if add etcd.yaml DUMP --count TWICE",
    "simulate DUMP --anew",
    f"simulate DUMP outage.yaml {QUORATE_ALONE}",
    f"simulate DUMP month.yaml {QUORATE_ALONE}",
    f"bench DUMP --seeds 1 {QUORATE_ALONE}",
]
PENDING = 100


def recording(objects: list[Json]) -> str:
    """A start of the daemon with pending pods. It has no true hashes, so `replay` ends with 1."""
    listed = [it for it in objects if it["kind"] in {"Node", "Pod"}]
    spec = {"schedulerName": "quorate", "containers": [{"name": "main"}]}
    for name in map("pending-{}".format, range(PENDING)):
        metadata = {"namespace": "default", "name": name, "uid": name}
        listed.append({"kind": "Pod", "metadata": metadata, "spec": spec})
    events: list[object] = [{"Object": {it["kind"]: {"Upsert": it}}} for it in listed]
    events += ["Synced", {"Lease": {"epoch": 1, "notAfter": 10**10}}]
    header = {"schema": "quorate.dev/recording/v2", "version": "0.1.0", "seed": 1, "config": None}
    turn = {"advance": {"now": 0, "credit": {"binds": PENDING}, "effects": ""}}
    lines = [header, *({"observe": {"at": 0, "event": it}} for it in events), *[turn] * PENDING]
    return "".join(json.dumps(line) + "\n" for line in lines)


def prepare(quorate: str, nodes: int, dumps: str | None) -> dict[str, str]:
    """Writes the input of one size, and returns the words for the commands."""
    text = Path(dumps.format(nodes)).read_text() if dumps else None
    objects = json.loads(text)["items"] if text else cluster(nodes)
    dump = f"{nodes}.json"
    Path(dump).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    Path(f"{nodes}.jsonl").write_text(recording(objects))
    audit = subprocess.run([quorate, "audit", dump, "-o", "json"], capture_output=True, check=False)
    group = next(it["group"] for it in json.loads(audit.stdout)["findings"] if it.get("group"))
    labels = next(it["metadata"]["labels"] for it in objects if it["kind"] == "Node")
    return {
        "DUMP": dump,
        "RECORDING": f"{nodes}.jsonl",
        "DATABASE": "/".join(group.split("/")[:2]),
        "ZONE": labels["topology.kubernetes.io/zone"],
        "TWICE": str(2 * nodes),
    }


def cpu_seconds(quorate: str, line: str, words: dict[str, str]) -> float:
    """For the forecast of an upgrade: an audit, which reads the input, and one of the orders."""
    arguments = re.sub("[A-Z]{4,}", lambda word: words[word[0]], line).split()
    with Path("out").open("w") as out, Path("errors").open("w") as errors:
        child = subprocess.Popen([quorate, *arguments], stdout=out, stderr=errors)
    _, status, used = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    if child.returncode not in {0, 1}:
        raise SystemExit(f"{line}: {Path('errors').read_text()}")
    seconds = used.ru_utime + used.ru_stime
    if "upgrade" not in line:
        return seconds
    orders = int(json.loads(Path("out").read_text())["orders"])
    once = cpu_seconds(quorate, SAME[0], words)
    return once + (seconds - once) / orders


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("quorate", type=os.path.abspath, help="a release build")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", help="a pattern for the commands to run")
    parser.add_argument("--dumps", type=os.path.abspath, help="other dumps; {} is their size")
    arguments = parser.parse_args()
    quorate = arguments.quorate

    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for name, content in FILES.items():
            Path(name).write_text(json.dumps(content))
        inputs = [prepare(quorate, nodes, arguments.dumps) for nodes in SIZES]
        print(f"CPU seconds: the median of {arguments.rounds} rounds, and the worst")
        print("| command | 10 nodes | 100 | 1,000 | growth | audits |\n|---|--:|--:|--:|--:|--:|")
        audit = 0.0
        for line in SAME + GROWING:
            if line != SAME[0] and not re.search(arguments.only, line):
                continue
            rounds = range(arguments.rounds)
            times = [[cpu_seconds(quorate, line, words) for _ in rounds] for words in inputs]
            _, small, large = medians = [statistics.median(it) for it in times]
            audit = audit or large
            cells = [f"{one:.2f} ({max(it):.2f})" for one, it in zip(medians, times, strict=True)]
            row = [f"`{line}`", *cells, f"{large / small:.1f}", f"{large / audit:.1f}"]
            print(f"| {' | '.join(row)} |", flush=True)


if __name__ == "__main__":
    main()
