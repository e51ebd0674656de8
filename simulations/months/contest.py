#!/usr/bin/env python3
"""Plays the months of this folder, and prints the table of its README.

Exits with 1 if Quorate loses a month by the rules there.
"""

import argparse
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import astuple, dataclass, fields
from functools import partial
from math import sqrt
from pathlib import Path
from statistics import mean, median, stdev

HERE = Path(__file__).parent
STRATEGIES: tuple[str, ...] = ("parity", "soft-spread", "database", "repair")
STRATEGIES += ("hard-spread", "required", "required-repair")
HOUR = 3600
# No placement protects a majority in two zones, so this month counts only what one could avoid.
# In any other month, that would also excuse a zone whose nodes the autoscaler has deleted.
TOO_FEW_ZONES = "two-zones"


@dataclass
class Run:
    stopped: float
    unsafe: int
    exposed: float
    pending: float
    one_copy: float
    startup: float
    removed: int
    moved: int
    nodes: int


Game = dict[str, Run]


def play(program: str, month: Path, seed: int) -> Game:
    flags = [f"--seed={seed}", f"--compare={','.join(STRATEGIES)}", "--output=json"]
    report = json.loads(subprocess.check_output([program, "simulate", month, *flags]))
    exposed = "avoidableExposedSeconds" if month.name == TOO_FEW_ZONES else "exposedSeconds"
    return {
        run["profile"]: Run(
            stopped=run["stoppedSeconds"] / HOUR,
            unsafe=len(run["neverStarted"]) + len(run["atRisk"]) - run["fragile"],
            exposed=run[exposed] / HOUR,
            pending=run["pendingSeconds"] / HOUR,
            one_copy=run["oneCopySeconds"] / HOUR,
            startup=run["longestStartupSeconds"] / 60,
            removed=run["preemptions"] + run["drainEvictions"],
            moved=run["evictions"] - run["preemptions"],
            nodes=run["nodesAdded"],
        )
        for run in report["compare"]
    }


def cell(values: tuple[float, ...]) -> str:
    digits = 1 if isinstance(values[0], float) else 0
    return " / ".join(f"{x:,.{digits}f}" for x in (median(values), max(values)))


def is_beyond_chance(excess: list[float]) -> bool:
    """Whether the mean is more than two standard errors above zero."""
    return mean(excess) > 2 * stdev(excess) / sqrt(len(excess))


def losses_of_default(games: list[Game]) -> Iterator[str]:
    for rival in ("parity", "soft-spread"):
        pairs = [(game["database"], game[rival]) for game in games]
        if (excess := sum(ours.exposed - theirs.exposed for ours, theirs in pairs)) > 0:
            yield f"database is exposed {excess:.1f} h longer than {rival} in the sum"
        if is_beyond_chance([ours.stopped - theirs.stopped for ours, theirs in pairs]):
            yield f"database is stopped for longer than {rival}"
        if (excess := max(ours.startup - theirs.startup for ours, theirs in pairs)) > 15:
            yield f"database has a startup that is {excess:.1f} min longer than with {rival}"


def losses_of_required(seeds: range, games: list[Game]) -> Iterator[str]:
    pairs = [(game["required-repair"], game["hard-spread"]) for game in games]
    for seed, (ours, theirs) in zip(seeds, pairs, strict=True):
        if (excess := ours.exposed - theirs.exposed) > 5:
            yield f"required-repair is exposed {excess:.1f} h longer with seed {seed}"
    if is_beyond_chance([ours.stopped - theirs.stopped for ours, theirs in pairs]):
        yield "required-repair is stopped for longer"
    if sum(ours.removed - 1.2 * theirs.removed for ours, theirs in pairs) > 0:
        yield "required-repair removes over 1.2 times as many pods"
    excess = sum(game["required"].exposed - game["hard-spread"].exposed for game in games)
    if excess > 0:
        yield f"required is exposed {excess:.2f} h longer in the sum"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("months", nargs="*", type=Path, help="folders; by default all")
    parser.add_argument("--program", default="quorate", help="an optimized build")
    parser.add_argument("--first-seed", type=int, default=501)
    parser.add_argument("--seeds", type=int, default=20, help="how many")
    args = parser.parse_args()
    if args.seeds < 2:
        parser.error("--seeds must be at least 2")
    seeds = range(args.first_seed, args.first_seed + args.seeds)

    columns = [field.name.replace("_", " ") for field in fields(Run)]
    print(f"| month | strategy | {' | '.join(columns)} |\n|---|---|{'--:|' * len(columns)}")
    lost = []
    for month in args.months or sorted(path.parent for path in HERE.glob("*/timeline.yaml")):
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            games = list(pool.map(partial(play, args.program, month), seeds))
        for strategy in STRATEGIES:
            runs = [game[strategy] for game in games]
            cells = map(cell, zip(*map(astuple, runs), strict=True))
            print(f"| {month.name} | `{strategy}` | {' | '.join(cells)} |", flush=True)
        losses = [*losses_of_default(games), *losses_of_required(seeds, games)]
        lost += [f"{month.name}: {loss}" for loss in losses]

    print("", *lost, sep="\n")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
