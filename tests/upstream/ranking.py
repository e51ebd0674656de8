"""Compares Quorate's `parity` with kube-scheduler, for random pods and TopoLVM's extender."""

import argparse
import json
import re
import sys
import urllib.request
from collections import Counter
from dataclasses import dataclass
from random import Random
from typing import Any

import topolvm
from cluster import Cluster, Json, path_of, running
from objects import ZONE, condition, configuration, node, pod
from standin import Call, Extender, names

# With fewer than 100 nodes, both schedulers look at all of them.
NODES = [f"{zone}{index}" for zone in "abc" for index in range(8)]
# Then the oldest pod ends, so that the cluster does not fill up.
RUNNING_PODS_MAX = 80


@dataclass
class Decision:
    pod: Json
    offered: list[str]
    accepted: list[str]

    @property
    def node(self) -> str:
        return str(self.pod["spec"].get("nodeName", ""))


class Proxy(Extender):
    """Passes calls on to TopoLVM, and keeps the nodes of the first call of filter for each pod."""

    def __init__(self, config: Json) -> None:
        super().__init__()
        self.url = config["urlPrefix"]
        self.config = config | {"urlPrefix": self.config["urlPrefix"], "weight": 3}
        self.verbs = {"predicate": self.forward, "prioritize": self.forward}
        self.filtered: dict[str, tuple[list[str], list[str]]] = {}
        self.nodes: dict[str, Json] = {}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def forward(self, call: Call) -> Any:
        whole = call.body["Nodes"] or {"items": [self.nodes[name] for name in call.nodes]}
        body = call.body | {"Nodes": whole}
        with self.opener.open(f"{self.url}/{call.verb}", json.dumps(body).encode()) as reply:
            answer = json.load(reply)
        if call.verb == "predicate":
            self.filtered.setdefault(call.pod, (call.nodes, sorted(names(answer["nodes"]))))
            if call.body["NodeNames"]:
                answer["nodenames"] = names(answer.pop("nodes"))
        return answer


def random_capacity(random: Random, classes: list[str]) -> Json:
    return topolvm.capacity(**{name: int(2 ** random.uniform(0, 10)) for name in classes})


def random_node(random: Random, name: str) -> Json:
    classes = [disk for disk in ("ssd", "hdd") if random.random() < 0.9]
    taint = random.choice(["NoSchedule", "PreferNoSchedule", *[""] * 8])
    return node(name, random.choice(["2", "4", "8", "16"]), random_capacity(random, classes), taint)


def random_fields(random: Random) -> Json:
    return {
        "cpu": random.choice(["100m", "500m", "1", "3"]),
        "limits": topolvm.LIMITS,
        "annotations": random_capacity(random, random.choice([["ssd"], ["hdd"], ["ssd", "hdd"]])),
        "prefers": random.sample(NODES, random.choice([0, 3, 8])),
        "nodeSelector": {ZONE: random.choice("abc")} if random.random() < 0.2 else {},
    }


def decide(cluster: Cluster, proxy: Proxy, scheduler: str, index: int, fields: Json) -> Decision:
    name = f"{scheduler}-{index}"
    path = path_of(cluster.create(pod(name, schedulerName=scheduler, **fields)))
    verdict = cluster.wait_for(f"the pod {name}", lambda: condition(cluster.call("GET", path)))
    assert verdict.get("reason") != "SchedulerError", verdict
    return Decision(cluster.call("GET", path), *proxy.filtered.get(name, ([], [])))


def final_scores(cluster: Cluster, index: int) -> dict[str, int]:
    line = rf'final score for pod".* pod="default/kube-scheduler-{index}" node="(\w+)" score=(\d+)'
    return {host: int(score) for host, score in re.findall(line, cluster.log("kube-scheduler"))}


def differences(ours: Decision, theirs: Decision, scores: dict[str, int]) -> list[str]:
    pairs: dict[str, tuple[object, object]] = {
        "offered nodes": (ours.offered, theirs.offered),
        "accepted nodes": (ours.accepted, theirs.accepted),
    }
    if len(theirs.accepted) < 2 or not ours.node:
        pairs["node"] = (ours.node, theirs.node)
    else:
        reasons = json.loads(ours.pod["metadata"]["annotations"]["quorate.dev/reasons"])
        second = reasons.get("next", {"node": "", "total": 0})
        best = sorted(scores.values(), reverse=True)[:2]
        pairs["scored nodes"] = (reasons["feasible"], len(scores))
        pairs["best two"] = ([scores.get(ours.node), scores.get(second["node"])], best)
        # Quorate shifts the points of an extender, so only differences of totals are comparable.
        pairs["lead"] = (reasons["total"] - second["total"], best[0] - best[1])
    return [
        f"{what}: {found}, not {wanted}"
        for what, (found, wanted) in pairs.items()
        if found != wanted
    ]


def compare(cluster: Cluster, proxy: Proxy, random: Random, pods: int, kept: int) -> Counter[str]:
    counts = Counter[str]()
    bound = []
    for index in range(pods):
        # Each scheduler sees the changes of pods in order, so both decide on the same state.
        fields = random_fields(random)
        theirs = decide(cluster, proxy, "kube-scheduler", index, fields)
        cluster.call("DELETE", path_of(theirs.pod))
        ours = decide(cluster, proxy, "quorate", index, fields)
        if ours.node:
            bound.append(ours.pod)
        else:
            cluster.call("DELETE", path_of(ours.pod))
        if len(bound) > kept:
            cluster.call("DELETE", path_of(bound.pop(0)))

        if found := differences(ours, theirs, final_scores(cluster, index)):
            print(f"pod {index}: {fields}", *found, sep="\n  ")
        counts["differ"] += bool(found)
        counts["ranked"] += len(theirs.accepted) > 1
        counts["with refusals"] += theirs.accepted != theirs.offered
        counts["pending"] += not theirs.node
    return counts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pods", type=int, default=200)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--empty", action="store_true", help="keep no pods, and send whole Nodes")
    options = parser.parse_args()
    random = Random(options.seed)

    with running() as cluster, Proxy(topolvm.start(cluster)) as proxy:
        for name in NODES:
            proxy.nodes[name] = cluster.create(random_node(random, name))
        # After an answer with whole Nodes, kube-scheduler scores them as if they had no pods.
        extender = proxy.config | {"nodeCacheCapable": not options.empty}
        config = configuration(extender, schedulerName="kube-scheduler")
        cluster.start_scheduler("kube-scheduler", config, "--vmodule=schedule_one=10")
        config = configuration(proxy.config, schedulerName="quorate", base="parity")
        cluster.start_scheduler("quorate", config, "--hold-namespace=")
        kept = 0 if options.empty else RUNNING_PODS_MAX
        counts = compare(cluster, proxy, random, options.pods, kept)

    print(f"{options.pods} pods:", ", ".join(f"{count} {what}" for what, count in counts.items()))
    if min(counts["ranked"], counts["with refusals"]) < options.pods / 3:
        sys.exit("Too few pods had a choice or a refusal.")
    sys.exit(counts["differ"] > 0)


if __name__ == "__main__":
    main()
