#!/usr/bin/env python3
"""Plays the months of this folder, and prints the table of docs/reference/month.md.

Exits with 1 if Quorate loses a month by the rules on that page.
"""

import argparse
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import astuple, dataclass, fields
from functools import partial
from math import sqrt
from pathlib import Path
from statistics import mean, median, stdev

HERE = Path(__file__).parent
STRATEGIES = ("hard-spread", "database", "repair")
HOUR = 3600


@dataclass
class Run:
    exposed: float
    stopped: float
    pending: float
    removed: int
    moved: int
    nodes: int


def play(program: str, month: Path, seed: int) -> list[Run]:
    flags = [f"--seed={seed}", f"--compare={','.join(STRATEGIES)}", "--output=json"]
    report = json.loads(subprocess.check_output([program, "simulate", month, *flags]))
    return [
        Run(
            exposed=run["avoidableExposedSeconds"] / HOUR,
            stopped=run["stoppedSeconds"] / HOUR,
            pending=run["pendingSeconds"] / HOUR,
            removed=run["preemptions"] + run["drainEvictions"],
            moved=run["evictions"] - run["preemptions"],
            nodes=run["nodesAdded"],
        )
        for run in report["compare"]
    ]


def cell(values: tuple[float, ...]) -> str:
    digits = 1 if isinstance(values[0], float) else 0
    return " / ".join(f"{x:,.{digits}f}" for x in (median(values), max(values), sum(values)))


def is_beyond_chance(excess: list[float]) -> bool:
    """Whether the mean is more than two standard errors above zero."""
    return mean(excess) > 2 * stdev(excess) / sqrt(len(excess))


def losses(seeds: range, games: list[list[Run]]) -> list[str]:
    found = [
        f"with repair, seed {seed} is exposed {repair.exposed - rival.exposed:.1f} h longer"
        for seed, (rival, _, repair) in zip(seeds, games, strict=True)
        if repair.exposed > rival.exposed + 5
    ]
    if is_beyond_chance([repair.stopped - rival.stopped for rival, _, repair in games]):
        found.append("with repair, databases are stopped for longer")
    if sum(repair.removed - 1.2 * rival.removed for rival, _, repair in games) > 0:
        found.append("with repair, over 1.2 times as many pods are removed")
    if (excess := sum(plain.exposed - rival.exposed for rival, plain, _ in games)) > 0:
        found.append(f"without repair, databases are exposed {excess:.1f} h longer in the sum")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("months", nargs="*", type=Path, help="folders; by default all")
    parser.add_argument("--program", default="quorate", help="an optimized build")
    parser.add_argument("--first-seed", type=int, default=301)
    parser.add_argument("--seeds", type=int, default=20, help="how many")
    args = parser.parse_args()
    if args.seeds < 2:
        parser.error("--seeds must be at least 2")
    seeds = range(args.first_seed, args.first_seed + args.seeds)

    columns = [field.name for field in fields(Run)]
    print(f"| month | strategy | {' | '.join(columns)} |\n|---|---|{'--:|' * len(columns)}")
    lost = []
    for month in args.months or sorted(path.parent for path in HERE.glob("*/timeline.yaml")):
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            games = list(pool.map(partial(play, args.program, month), seeds))
        for strategy, runs in zip(STRATEGIES, zip(*games, strict=True), strict=True):
            cells = map(cell, zip(*map(astuple, runs), strict=True))
            print(f"| {month.name} | `{strategy}` | {' | '.join(cells)} |", flush=True)
        lost += [f"{month.name}: {loss}" for loss in losses(seeds, games)]

    print("", *lost, sep="\n")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
