"""Talks to the API server of the test cluster, as its administrator."""

import functools
import http.client
import json
import os
import ssl
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from checks import Failure

Json = dict[str, Any]

REPOSITORY = Path(__file__).parents[2]
CLUSTER = os.environ.get("CLUSTER", "default")
STATE = REPOSITORY / "target/nodes/clusters" / CLUSTER
LOGS = REPOSITORY / "target/nodes/logs" / CLUSTER
SERVER = "10.77.0.1"

# The namespace of all databases and applications.
NAMESPACE = "shop"
HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"


@dataclass(frozen=True)
class Pod:
    json: Json

    @property
    def name(self) -> str:
        return str(self.json["metadata"]["name"])

    @property
    def namespace(self) -> str:
        return str(self.json["metadata"]["namespace"])

    @property
    def uid(self) -> str:
        return str(self.json["metadata"]["uid"])

    @property
    def labels(self) -> dict[str, str]:
        return dict(self.json["metadata"].get("labels", {}))

    @property
    def annotations(self) -> dict[str, str]:
        return dict(self.json["metadata"].get("annotations", {}))

    @property
    def node(self) -> str:
        return str(self.json["spec"].get("nodeName", ""))

    @property
    def zone(self) -> str:
        return self.node[:1]

    @property
    def nominated_node(self) -> str:
        return str(self.json["status"].get("nominatedNodeName", ""))

    @property
    def priority(self) -> int:
        return int(self.json["spec"]["priority"])

    @property
    def millicores(self) -> int:
        requests = (
            each["resources"].get("requests", {}) for each in self.json["spec"]["containers"]
        )
        amounts = (each.get("cpu", "0") for each in requests)
        return sum(int(cpu[:-1]) if cpu.endswith("m") else 1000 * int(cpu) for cpu in amounts)

    @property
    def phase(self) -> str:
        return str(self.json["status"]["phase"])

    @property
    def is_terminating(self) -> bool:
        return "deletionTimestamp" in self.json["metadata"]

    @property
    def is_rejected(self) -> bool:
        return str(self.json["status"].get("reason", "")).startswith("OutOf")

    @property
    def is_ready(self) -> bool:
        return has_condition(self.json, "Ready") and not self.is_terminating


def has_condition(thing: Json, kind: str) -> bool:
    conditions = thing.get("status", {}).get("conditions", [])
    return any(each["type"] == kind and each["status"] == "True" for each in conditions)


def run(*command: str | Path, stdin: str = "", codes: tuple[int, ...] = (0,)) -> str:
    """Returns what the command prints. Fails unless it ends with one of the codes."""
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=600)
    if done.returncode not in codes:
        words = " ".join(map(str, command))
        raise Failure(f"`{words}` ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def kubectl(*arguments: str, namespace: str = NAMESPACE, stdin: str = "") -> str:
    return run("kubectl", "--namespace", namespace, *arguments, stdin=stdin)


def manifest(version: str, kind: str, name: str, **fields: Any) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def affinity_to(nodes: tuple[str, ...]) -> Json:
    """Limits a pod to these nodes, if there are any."""
    term = {"matchExpressions": [{"key": HOST, "operator": "In", "values": nodes}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    return {"nodeAffinity": required} if nodes else {}


@functools.cache
def priority(value: int) -> Json:
    """Creates a PriorityClass, and returns the field that gives it to a pod."""
    name = f"priority{value}"
    apply(manifest("scheduling.k8s.io/v1", "PriorityClass", name, value=value))
    return {"priorityClassName": name}


def apply(*objects: Json) -> None:
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    kubectl("apply", "--server-side", "--validate=false", "--filename=-", stdin=text)


def send(method: str, path: str, body: Json | None = None) -> http.client.HTTPResponse:
    connection = http.client.HTTPSConnection(SERVER, 6443, context=_login())
    headers = {"Content-Type": "application/json", "Connection": "close"}
    connection.request(method, path, json.dumps(body) if body else None, headers)
    return connection.getresponse()


def get(path: str) -> Json:
    """Reads without kubectl, whose start costs too much for polling."""
    with send("GET", path) as response:
        if response.status != 200:
            raise Failure(f"{path} answered {response.status}: {response.read().decode()}")
        return dict(json.load(response))


def pods(selector: str = "", namespace: str = NAMESPACE) -> list[Pod]:
    found = get(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}")
    return [Pod(each) for each in found["items"]]


def successor(old: Pod) -> Pod | None:
    """The pod that has replaced this one, once it has a node."""
    found = (pod for pod in pods(namespace=old.namespace) if pod.name == old.name)
    return next((pod for pod in found if pod.uid != old.uid and pod.node), None)


def evict(pod: Pod, dry_run: bool = False) -> bool:
    """Asks the Eviction API once. Returns whether it has agreed. A guard that is down is 500."""
    path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/eviction"
    eviction = manifest("policy/v1", "Eviction", pod.name)
    with send("POST", path + ("?dryRun=All" if dry_run else ""), eviction) as response:
        if response.status not in (201, 429, 500):
            raise Failure(f"{path} answered {response.status}: {response.read().decode()}")
        return response.status == 201


@functools.cache
def _login() -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=STATE / "ca.crt")
    context.load_cert_chain(STATE / "admin.crt", STATE / "admin.key")
    return context
