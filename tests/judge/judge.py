"""Kills the members of a zone in real databases, and compares with `quorate what-if lose`."""

import argparse
import importlib
import json
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cluster
import repair
from engines import Shape
from servers import Servers, eventually

RECORDED = Path(__file__).parent / "recorded"
ENGINES = sorted(file.stem for file in Path(__file__).parent.glob("engines/[a-z]*.py"))


def pods_of(shape):
    return [pod for stateful_set in shape.stateful_sets for pod in cluster.pods_of(stateful_set)]


def dump(shape: Shape, placement: dict[str, str]) -> list[dict]:
    return cluster.dump(shape.stateful_sets, placement, shape.resources)


def plan_experiments(shape, count, seed):
    """Quorate places the first two, and chance the others. No two lose the same pods."""
    dice = random.Random(f"{shape.name} {seed}")
    pods = pods_of(shape)
    report = cluster.ask(dump(shape, {}), "simulate", "--seed", str(seed))
    placed = {pod["name"]: pod["node"] for pod in report["pods"]}

    experiments = {}
    for attempt in range(100 * count):
        by_quorate = attempt < 2
        placement = placed if by_quorate else dict(zip(pods, dice.sample(cluster.NODES, len(pods)), strict=True))
        zone = cluster.ZONES[attempt] if by_quorate else dice.choice(cluster.ZONES)
        lost = frozenset(pod for pod in pods if placement[pod][0] == zone)
        if 0 < len(lost) < len(pods):
            placer = "quorate" if by_quorate else "chance"
            experiments.setdefault(lost, {"placedBy": placer, "placement": placement, "zone": zone})
    return list(experiments.values())[:count]


def survives(shape, placement, zone):
    pods = pods_of(shape)
    doomed = [pod for pod in pods if placement[pod][0] == zone]
    survivors = [pod for pod in pods if pod not in doomed]

    with Servers([*pods, *shape.helpers]) as servers:
        shape.start(servers, doomed)
        servers.wait_for("a write to the whole database", lambda: shape.takes_writes(servers, pods))

        servers.kill(doomed)
        time.sleep(shape.grace_seconds)
        return eventually(lambda: shape.takes_writes(servers, survivors), shape.failover_seconds)


def judge(shape, experiment):
    placement, zone = experiment["placement"], experiment["zone"]
    experiment["survived"] = survives(shape, placement, zone)
    answer = cluster.ask(dump(shape, placement), "what-if", "lose", f"zone={zone}")

    is_alarm = bool(answer["groups"])
    verdict = "right" if is_alarm != experiment["survived"] else "FALSE ALARM" if is_alarm else "FALSE ALL-CLEAR"
    zones = "".join(placement[pod][0] for pod in pods_of(shape))
    outcome = "survived" if experiment["survived"] else "stopped"
    print(f"{shape.name} in {zones}, without {zone}: {outcome}, {verdict}", flush=True)
    return verdict


def record(shape, experiments):
    """Writes one object or experiment on each line. The pods have no node."""

    def lines(values):
        return "[\n" + ",\n".join(json.dumps(value, separators=(",", ":")) for value in values) + "\n]"

    objects = [item for item in dump(shape, {}) if item["kind"] != "Node"]
    fields = {"version": json.dumps(shape.version()), "experiments": lines(experiments), "objects": lines(objects)}
    text = ",\n".join(f'"{name}": {value}' for name, value in fields.items())
    (RECORDED / f"{shape.name}.json").write_text("{" + text + "}\n")


def main():
    parser = argparse.ArgumentParser(prog="tests/judge/run", description=__doc__)
    parser.add_argument("engines", nargs="+", choices=ENGINES)
    parser.add_argument("--experiments", type=int, default=7, help="at most so many for each shape")
    parser.add_argument("--jobs", type=int, default=4, help="how many run at a time")
    parser.add_argument("--seed", type=int, default=0, help="chooses the placements")
    parser.add_argument("--record", action="store_true", help="write the outcomes that the gate replays")
    options = parser.parse_args()

    shapes = [shape for name in options.engines for shape in importlib.import_module(f"engines.{name}").SHAPES]
    plans = {shape: plan_experiments(shape, options.experiments, options.seed) for shape in shapes}
    with ThreadPoolExecutor(options.jobs) as pool:
        repairs = [pool.submit(repair.run)] if "etcd" in options.engines else []
        runs = [pool.submit(judge, shape, experiment) for shape in shapes for experiment in plans[shape]]
        try:
            verdicts = [run.result() for run in runs]
            for run in repairs:
                run.result()
        finally:
            pool.shutdown(cancel_futures=True)

    if options.record:
        for shape in shapes:
            record(shape, plans[shape])

    right = verdicts.count("right")
    print(f"judge: {right} passed, {len(verdicts) - right} failed")
    return 0 if right == len(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
