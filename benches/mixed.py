#!/usr/bin/env python3
"""Writes the dump of a mixed cluster. Usage: benches/mixed.py NODES > dump.json

It has three zones, and for each node 30 pods and 0.6 databases. These are copies of the databases
in tests/data/large/cloud.json, with their operators' resources, budgets and zonal volumes. One in
eight is badly placed. The other pods belong to DaemonSets, and to Deployments with budgets and
spread rules. One node in ten is tainted.
"""

import json
import random
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

MODEL = Path(__file__).parent.parent / "tests/data/large/cloud.json"
HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
ROOTS = {"Cluster", "postgresql", "Kafka", "Elasticsearch", "StatefulSet"}
RUNNING: Json = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
DAEMON_SETS = 5
APPLICATIONS_PER_NODE = 24


def named(kind: str, namespace: str | None, name: str, **rest: object) -> Json:
    groups = {"ReplicaSet": "apps/v1", "DaemonSet": "apps/v1", "PodDisruptionBudget": "policy/v1"}
    metadata = {"namespace": namespace, "name": name, "uid": f"{kind}/{namespace}/{name}"}
    return {"apiVersion": groups.get(kind, "v1"), "kind": kind, "metadata": metadata, **rest}


def node(name: str, *, is_tainted: bool) -> Json:
    room = {"cpu": "32", "memory": "128Gi", "pods": "110"}
    taints = [{"key": "gpu", "effect": "NoSchedule"}] if is_tainted else []
    status = {"allocatable": room, "conditions": RUNNING["conditions"]}
    result = named("Node", None, name, spec={"taints": taints}, status=status)
    result["metadata"]["labels"] = {HOST: name, ZONE: name[0], "pool": f"pool-{is_tainted:d}"}
    return result


def workload(kind: str, namespace: str, name: str, nodes: list[str], spec: Json) -> Iterator[Json]:
    labels = {"app": name}
    main = {"name": "main", "image": "app", "resources": {"requests": {"cpu": "500m"}}}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [main], **spec}}
    wanted = {"replicas": len(nodes), "selector": {"matchLabels": labels}, "template": template}
    owner = named(kind, namespace, name, spec=wanted)
    yield owner
    reference = {"apiVersion": "apps/v1", "kind": kind, "name": name, "controller": True}
    references = [{**reference, "uid": owner["metadata"]["uid"]}]
    for host in nodes:
        placed = {**template["spec"], "nodeName": host}
        pod = named("Pod", namespace, f"{name}-{host}", spec=placed, status=RUNNING)
        pod["metadata"] |= {"labels": labels, "ownerReferences": references}
        yield pod


def application(number: int, namespace: str, nodes: list[str]) -> Iterator[Json]:
    name = f"app-{number}"
    selector = {"matchLabels": {"app": name}}
    spread = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway"}
    spec = {"topologySpreadConstraints": [{**spread, "labelSelector": selector}]}
    yield from workload("ReplicaSet", namespace, name, nodes, spec if number % 2 else {})
    if number % 3 == 0:
        budget = {"selector": selector, "maxUnavailable": 1}
        yield named("PodDisruptionBudget", namespace, name, spec=budget)


def databases(model: list[Json]) -> list[list[Json]]:
    """The objects of each database of the model."""
    metas = [it["metadata"] for it in model if it["kind"] in ROOTS]
    roots = sorted({it["name"] for it in metas if "ownerReferences" not in it})
    pools = [it for it in model if it["kind"] == "KafkaNodePool"]
    return [
        [it for it in model if root in it["metadata"]["name"]] + (pools if root == "events" else [])
        for root in roots
    ]


def database(model: list[Json], namespace: str, nodes: list[str]) -> list[Json]:
    text = json.dumps(model).replace(': "db"', f': "{namespace}"')
    text = text.replace('"pv-', f'"pv-{namespace}-').replace('"uid": "', f'"uid": "{namespace}-')
    objects: list[Json] = json.loads(text)
    volumes = [it for it in objects if it["kind"] == "PersistentVolume"]
    for number, pod in enumerate(it for it in objects if it["kind"] == "Pod"):
        host = pod["spec"]["nodeName"] = nodes[number % len(nodes)]
        for volume in volumes:
            if volume["metadata"]["name"].endswith(pod["metadata"]["name"]):
                term = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]
                term["matchExpressions"][0]["values"] = [host[0]]
    return objects


def cluster(count: int) -> list[Json]:
    chance = random.Random(1)
    model: list[Json] = json.loads(MODEL.read_text())["items"]
    names = [f"{'abc'[number % 3]}{number}" for number in range(count)]
    usable = names[: count - count // 10]
    objects = [node(name, is_tainted=number >= len(usable)) for number, name in enumerate(names)]
    storage = next(it for it in model if it["kind"] == "StorageClass")
    storage["metadata"]["annotations"] = {"storageclass.kubernetes.io/is-default-class": "true"}
    objects.append(storage)
    operator = next(it for it in model if it["metadata"].get("namespace") == "cnpg-system")
    objects.append({**operator, "spec": {**operator["spec"], "nodeName": names[0]}})
    for number in range(DAEMON_SETS):
        spec = {"tolerations": [{"operator": "Exists"}]}
        objects += workload("DaemonSet", "kube-system", f"agent-{number}", names, spec)

    zones = [[name for name in usable if name[0] == zone] for zone in "abc"]
    kinds = databases(model)
    for number in range(count * 6 // 10):
        nodes = [chance.choice(zone) for zone in chance.sample(zones, 3)]
        if number % 8 == 3:
            nodes[:2] = chance.sample(zones[number % 3], 2)
        objects += database(kinds[number * 11 % len(kinds)], f"data-{number}", nodes)
    for number in range(count * APPLICATIONS_PER_NODE // 4):
        nodes = chance.sample(usable, chance.choice([2, 3, 4, 7]))
        objects += application(number, f"team-{number // 24}", nodes)
    return objects


if __name__ == "__main__":
    json.dump({"apiVersion": "v1", "kind": "List", "items": cluster(int(sys.argv[1]))}, sys.stdout)
