#!/usr/bin/env python3
"""Plays a rolling upgrade of small clusters, and prints the table of the README.

Exits with 1 if an upgrade hangs with Quorate that required anti-affinity finishes.
"""

import argparse
import json
import subprocess
import sys
from itertools import product
from pathlib import Path
from typing import NamedTuple

from small_clusters import SmallCluster

TIMELINE = Path(__file__).with_name("timeline.yaml")
HOSTS = [[8] * 3, [8] * 4, [8] * 6, [16, 8, 4], [20, 4, 4, 4], [16, 16, 4, 4, 4, 4]]
FILLS = [50, 70, 85]
# The scheduler, and whether the anti-affinity for hosts is required.
STRATEGIES = {
    "soft rule": ("kube-scheduler", False),
    "required rule": ("kube-scheduler", True),
    "Quorate": ("quorate", False),
    "Quorate with repair": ("repair", False),
}


class Run(NamedTuple):
    hangs: bool
    unsafe: int


def play(program: str, cluster: SmallCluster, strategy: str, seed: int) -> Run:
    scheduler, is_required = STRATEGIES[strategy]
    flags = [f"--timeline={TIMELINE}", f"--seed={seed}", f"--compare={scheduler}", "--output=json"]
    dump = json.dumps(cluster.dump(is_required)).encode()
    output = subprocess.check_output([program, "simulate", "--snapshot=-", *flags], input=dump)
    [run] = json.loads(output)["compare"]
    return Run(run["drainsGivenUp"] > 0, len(run["atRisk"]) + len(run["neverStarted"]))


def row(title: str, games: list[dict[str, Run]]) -> str:
    """A drain that gives up moves fewer members, so only finished upgrades compare their ends."""
    finished = [game for game in games if not any(run.hangs for run in game.values())]
    cells = (
        f"{sum(game[name].hangs for game in games)} / {sum(game[name].unsafe for game in finished)}"
        for name in STRATEGIES
    )
    return f"| {title} | {len(games)} / {len(finished)} | {' | '.join(cells)} |"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="quorate", help="an optimized build")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=5, help="how many")
    args = parser.parse_args()
    seeds = range(args.first_seed, args.first_seed + args.seeds)

    print(f"| CPUs of the hosts | clusters | {' | '.join(STRATEGIES)} |")
    print(f"|---|--:|{'--:|' * len(STRATEGIES)}")
    games: list[dict[str, Run]] = []
    lost = []
    for cpus in HOSTS:
        first = len(games)
        for fill, seed in product(FILLS, seeds):
            cluster = SmallCluster(cpus, fill, seed)
            game = {name: play(args.program, cluster, name, seed) for name in STRATEGIES}
            games.append(game)
            for name, run in game.items():
                if name.startswith("Quorate") and run.hangs and not game["required rule"].hangs:
                    lost.append(f"{name} hangs on {cpus}, {fill} % full, with seed {seed}")
        print(row(", ".join(map(str, cpus)), games[first:]), flush=True)
    print(row("all", games), "", *lost, sep="\n")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
