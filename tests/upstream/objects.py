"""The objects and configurations of the tests."""

from collections.abc import Sequence
from typing import Any

from cluster import Json

HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
PROFILE = "under-test"


def make(version: str, kind: str, name: str, namespace: str = "", **fields: Any) -> Json:
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def node(name: str, cpu: str = "4", annotations: Json | None = None, taint: str = "") -> Json:
    """The first letter of the name is the zone. `taint` is an effect."""
    room = {"cpu": cpu, "memory": "32Gi", "ephemeral-storage": "100Gi", "pods": "110"}
    made = make("v1", "Node", name)
    made["metadata"]["labels"] = {HOST: name, ZONE: name[0], "kubernetes.io/os": "linux"}
    made["metadata"]["annotations"] = annotations or {}
    made["spec"] = {"taints": [{"key": "reserved", "effect": taint}] if taint else []}
    made["status"] = {
        "capacity": room,
        "allocatable": room,
        "conditions": [{"type": "Ready", "status": "True"}],
        # The end-to-end specs need an address other than 127.0.0.1.
        "addresses": [{"type": "InternalIP", "address": "127.0.0.2"}],
    }
    return made


def container(name: str, **resources: Json) -> Json:
    return {"name": name, "image": "registry.example/app:1", "resources": resources}


def pod(
    name: str,
    namespace: str = "default",
    *,
    cpu: str = "1",
    limits: Json | None = None,
    annotations: Json | None = None,
    prefers: Sequence[str] = (),
    **spec: Any,
) -> Json:
    made = make("v1", "Pod", name, namespace)
    made["metadata"]["annotations"] = annotations or {}
    made["spec"] = {
        "schedulerName": PROFILE,
        "terminationGracePeriodSeconds": 0,
        "containers": [container("main", requests={"cpu": cpu}, limits=limits or {})],
        **spec,
    }
    if prefers:
        term = {"matchExpressions": [{"key": HOST, "operator": "In", "values": prefers}]}
        wishes = [{"weight": 100, "preference": term}]
        made["spec"]["affinity"] = {
            "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": wishes}
        }
    return made


def configuration(*extenders: Json, **profile: str) -> Json:
    """Without a `base`, both schedulers accept it, and Quorate uses `parity`."""
    return {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "leaderElection": {"leaderElect": False},
        "profiles": [{"schedulerName": PROFILE, **profile}],
        "extenders": extenders,
    }


def condition(pod: Json) -> Json:
    """Returns the condition PodScheduled, which is empty before the first decision."""
    conditions = pod["status"].get("conditions", [])
    return next((found for found in conditions if found["type"] == "PodScheduled"), {})
