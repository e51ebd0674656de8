"""Draws small clusters in which each member has a host, and writes them as dumps."""

import random
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

HOST = "kubernetes.io/hostname"
DATABASES = [("etcd", 3), ("cnpg", 3), ("cnpg", 2)]
IMAGES = {"etcd": "etcd:3.6", "cnpg": "postgresql:17", "app": "example.com/application:1"}
DISK = {"accessModes": ["ReadWriteOnce"], "storageClassName": "disk"}
CLAIM = {**DISK, "resources": {"requests": {"storage": "1Gi"}}}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}

Object = dict[str, Any]


@dataclass
class Workload:
    """It has a namespace of its own. The first instance of CloudNativePG is the primary."""

    name: str
    kind: str
    milli_cpu: int
    has_budget: bool = True
    nodes: list[str] = field(default_factory=list)

    def labels(self) -> dict[str, str]:
        if self.kind == "cnpg":
            return {"cnpg.io/cluster": self.name, "cnpg.io/podRole": "instance"}
        return {"app": self.name}

    def item(self, version: str, kind: str, name: str, spec: Object, **metadata: object) -> Object:
        return item(version, kind, name, spec, namespace=self.name, **metadata)

    def pod_spec(self, is_required: bool) -> Object:
        main = {"name": "main", "image": IMAGES[self.kind]}
        spec: Object = {"containers": [{**main, "resources": {"requests": size(self.milli_cpu)}}]}
        term: Object = {"labelSelector": {"matchLabels": self.labels()}, "topologyKey": HOST}
        rule = term if is_required else {"weight": 100, "podAffinityTerm": term}
        mode = "required" if is_required else "preferred"
        if self.kind != "app":
            apart = {f"{mode}DuringSchedulingIgnoredDuringExecution": [rule]}
            spec |= {"schedulerName": "quorate", "affinity": {"podAntiAffinity": apart}}
        return spec

    def owner(self, pod: Object) -> Object:
        count = len(self.nodes)
        if self.kind == "cnpg":
            return self.item("postgresql.cnpg.io/v1", "Cluster", self.name, {"instances": count})
        template = {"metadata": {"labels": self.labels()}, "spec": pod}
        spec = {"replicas": count, "selector": {"matchLabels": self.labels()}, "template": template}
        if self.kind == "app":
            return self.item("apps/v1", "ReplicaSet", self.name, spec)
        claims = [{"metadata": {"name": "data"}, "spec": CLAIM}]
        spec |= {"podManagementPolicy": "Parallel", "volumeClaimTemplates": claims}
        return self.item("apps/v1", "StatefulSet", self.name, spec)

    def budgets(self) -> Iterator[Object]:
        def budget(name: str, labels: dict[str, str], **limit: int) -> Object:
            spec = {"selector": {"matchLabels": labels}, **limit}
            return self.item("policy/v1", "PodDisruptionBudget", name, spec)

        if self.kind == "cnpg":
            for role, least in [("primary", 1), ("replica", len(self.nodes) - 2)]:
                if least > 0:
                    yield budget(role, {"cnpg.io/instanceRole": role}, minAvailable=least)
        elif self.has_budget:
            yield budget(self.name, self.labels(), maxUnavailable=1)

    def storage(self, claim: str) -> Iterator[Object]:
        """All nodes reach the volume."""
        spec = {
            **DISK,
            "capacity": {"storage": "1Gi"},
            "claimRef": {"namespace": self.name, "name": claim},
            "csi": {"driver": "example.com", "volumeHandle": claim},
        }
        yield item("v1", "PersistentVolume", claim, spec)
        bound = {"pv.kubernetes.io/bind-completed": "yes"}
        spec = {**CLAIM, "volumeName": claim}
        yield self.item("v1", "PersistentVolumeClaim", claim, spec, annotations=bound)

    def objects(self, is_required: bool) -> Iterator[Object]:
        owner = self.owner(self.pod_spec(is_required))
        yield from (item("v1", "Namespace", self.name, {}), owner, *self.budgets())
        reference = {key: owner[key] for key in ("apiVersion", "kind")}
        reference |= {"name": self.name, "uid": owner["metadata"]["uid"], "controller": True}
        for number, node in enumerate(self.nodes, int(self.kind == "cnpg")):
            name = f"{self.name}-{number}"
            labels = self.labels()
            spec = {**self.pod_spec(is_required), "nodeName": node}
            if self.kind == "cnpg":
                role = "primary" if number == 1 else "replica"
                labels |= {"cnpg.io/instanceName": name, "cnpg.io/instanceRole": role}
            if self.kind != "app":
                claim = name if self.kind == "cnpg" else f"data-{name}"
                spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
                yield from self.storage(claim)
            pod = self.item("v1", "Pod", name, spec, labels=labels, ownerReferences=[reference])
            yield {**pod, "status": {"phase": "Running", **READY}}


class SmallCluster:
    """Two databases of each kind, and applications up to `fill` percent of the CPUs."""

    def __init__(self, cpus: list[int], fill: int, seed: int) -> None:
        self.dice = dice = random.Random(f"{cpus}/{seed}")
        self.nodes = {f"n{at}": cpu * 1000 for at, cpu in enumerate(dice.sample(cpus, len(cpus)))}
        self.used = dict.fromkeys(self.nodes, 0)
        self.workloads: list[Workload] = []
        # The smallest host has room for one member of each database.
        sizes = [250, 500, 500, 1000] if min(cpus) > 4 else [250, 500, 500]
        for number, (kind, members) in enumerate(DATABASES * 2):
            self.add(Workload(f"{kind}{number}", kind, dice.choice(sizes)), members)
        for number in range(200):
            cpu = dice.choice([250, 500, 1000, 1000])
            pods = dice.choice([1, 1, 2, 2, 3])
            if sum(self.used.values()) + cpu * pods <= sum(cpus) * 10 * fill:
                has_budget = pods > 1 and dice.random() < 0.5
                self.add(Workload(f"app{number}", "app", cpu, has_budget), pods)

    def add(self, workload: Workload, pods: int) -> None:
        def load(node: str) -> float:
            return (self.used[node] + workload.milli_cpu) / self.nodes[node]

        for _ in range(pods):
            if fitting := [node for node in self.nodes if load(node) <= 1]:
                node = min(fitting, key=lambda node: (workload.nodes.count(node), load(node)))
                self.used[node] += workload.milli_cpu
                workload.nodes.append(node)
        self.dice.shuffle(workload.nodes)
        self.workloads.append(workload)

    def dump(self, is_required: bool) -> Object:
        """The databases have required or preferred anti-affinity for hosts."""
        disks = {"provisioner": "example.com", "volumeBindingMode": "WaitForFirstConsumer"}
        items = [item("storage.k8s.io/v1", "StorageClass", "disk", {}) | disks]
        for name, cpu in self.nodes.items():
            status: Object = {"allocatable": {**size(cpu), "pods": "110"}, **READY}
            items.append(item("v1", "Node", name, {}, labels={HOST: name}) | {"status": status})
        items += (each for workload in self.workloads for each in workload.objects(is_required))
        return {"apiVersion": "v1", "kind": "List", "items": items}


def item(version: str, kind: str, name: str, spec: Object, **metadata: object) -> Object:
    metadata |= {"name": name, "uid": f"{kind}/{metadata.get('namespace', '')}/{name}"}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}


def size(milli_cpu: int) -> dict[str, str]:
    return {"cpu": f"{milli_cpu}m", "memory": f"{milli_cpu * 4}Mi"}
