"""Everyday causes keep a member from running, and the first advice of `quorate why` is followed."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field

import kube
import nodes
import quorate
from applications import Application, idle
from checks import Failure, expect, say, wait_until
from drills import drill
from kube import HOST, Json, Pod, kubectl, manifest

IMAGE = "test.invalid/application:1"
NOWHERE = {"nodeSelector": {"pool": "none"}}


@dataclass
class Workload:
    """Its pods only sleep. The controllers and the kubelets do not know the difference."""

    name: str
    kind: str = "StatefulSet"
    size: int = 3
    # The StorageClass; empty for a claim without one.
    storage: str | None = None
    cpu: str = "10m"
    pod_spec: Json = field(default_factory=dict)

    def create(self) -> "Workload":
        labels = {"app": self.name}
        pod = {"schedulerName": "quorate", "terminationGracePeriodSeconds": 1}
        pod |= container(cpu=self.cpu) | self.pod_spec
        template = {"metadata": {"labels": labels}, "spec": pod}
        spec: Json = {"replicas": self.size, "selector": {"matchLabels": labels}}
        if self.storage is not None:
            spec["volumeClaimTemplates"] = [
                {"metadata": {"name": "data"}, "spec": claim(self.storage)}
            ]
        kube.apply(manifest("apps/v1", self.kind, self.name, spec=spec | {"template": template}))
        return self

    def start(self) -> "Workload":
        wait_until(f"{self.name} runs", self.create().runs)
        return self

    def pods(self) -> list[Pod]:
        return kube.pods(f"app={self.name}")

    def runs(self) -> bool:
        return [pod.is_ready for pod in self.pods()] == [True] * self.size

    def change(self, pod_spec: Json) -> None:
        patch = json.dumps({"spec": {"template": {"spec": pod_spec}}})
        kubectl("patch", self.kind, self.name, f"--patch={patch}")

    def stuck(self) -> str:
        """The name of a pod that its scheduler has refused, or that its kubelet cannot start."""

        def is_stuck(pod: Pod) -> bool:
            status = json.dumps(pod.json["status"])
            return any(word in status for word in ("Unschedulable", "ImagePull", "Gated"))

        found = wait_until("a pod is stuck", lambda: list(filter(is_stuck, self.pods())))
        return found[0].name

    def refused(self) -> str:
        """The name of the last pod, once the API server has refused to create it."""
        selector = f"fieldSelector=reason=FailedCreate,involvedObject.name={self.name}"
        events = f"/api/v1/namespaces/{kube.NAMESPACE}/events?{selector}"
        wait_until("a pod is refused", lambda: kube.get(events)["items"])
        return f"{self.name}-{len(self.pods())}"

    def restart_last(self) -> None:
        kubectl("delete", "pod", self.pods()[-1].name)


def container(image: str = IMAGE, cpu: str = "10m", **fields: object) -> Json:
    resources = {"requests": {"cpu": cpu}}
    main = {"name": "main", "image": image, "command": idle(0), "resources": resources}
    return {"containers": [main | fields]}


def claim(storage: str) -> Json:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return spec | ({"storageClassName": storage} if storage else {})


def mounting(name: str) -> Json:
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]}


# Each cause returns the workload, and the name of the pod to ask about.
Stuck = tuple[Workload, str]
CAUSES: list[Callable[[str], Stuck]] = []
cause = CAUSES.append


@cause
def cordoned_host(name: str) -> Stuck:
    database = Workload(name, storage="node").start()
    kubectl("cordon", database.pods()[-1].node)
    database.restart_last()
    return database, database.stuck()


@cause
def removed_label(name: str) -> Stuck:
    kubectl("label", "nodes", "--all", "disk=ssd")
    database = Workload(name, storage="zone", pod_spec={"nodeSelector": {"disk": "ssd"}}).start()
    kubectl("label", "node", database.pods()[-1].node, "disk-")
    database.restart_last()
    return database, database.stuck()


@cause
def taken_room(name: str) -> Stuck:
    database = Workload(name, storage="node", cpu="900m").start()
    host = database.pods()[-1].node
    others = [node for node in ("a1", "b1", "c1", "c2") if node != host]
    kubectl("scale", "statefulset", name, "--replicas=2")
    wait_until("the member is gone", lambda: len(database.pods()) == 2)
    kubectl("cordon", *others)
    Application("web", 1, "1200m", stop_seconds=0).start()
    kubectl("uncordon", *others)
    kubectl("scale", "statefulset", name, "--replicas=3")
    return database, database.stuck()


@cause
def reverted_selector(name: str) -> Stuck:
    database = Workload(name, storage="zone").start()
    database.change(NOWHERE)
    pod = database.stuck()
    kubectl("rollout", "undo", f"statefulset/{name}")
    return database, pod


@cause
def reverted_image(name: str) -> Stuck:
    database = Workload(name, storage="zone").start()
    database.change(container(image="test.invalid/misspelled:1"))
    pod = database.stuck()
    database.change(container())
    return database, pod


@cause
def corrected_first_template(name: str) -> Stuck:
    database = Workload(name, pod_spec=NOWHERE).create()
    pod = database.stuck()
    database.change({"nodeSelector": None})
    return database, pod


@cause
def update_requests_too_much(name: str) -> Stuck:
    database = Workload(name, storage="zone").start()
    database.change(container(cpu="32"))
    return database, database.stuck()


@cause
def update_lacks_its_image(name: str) -> Stuck:
    database = Workload(name, storage="zone").start()
    database.change(container(image="test.invalid/misspelled:1"))
    return database, database.stuck()


@cause
def surge_avoids_old_pods(name: str) -> Stuck:
    term = {"labelSelector": {"matchLabels": {"app": name}}, "topologyKey": HOST}
    affinity = kube.affinity_to(("a1", "b1"))
    affinity["podAntiAffinity"] = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
    pooler = Workload(name, "Deployment", size=2, pod_spec={"affinity": affinity}).start()
    pooler.change(container(cpu="20m"))
    return pooler, pooler.stuck()


@cause
def surge_lacks_room_at_its_volume(name: str) -> Stuck:
    kube.apply(manifest("v1", "PersistentVolumeClaim", name, spec=claim("node")))
    database = Workload(name, "Deployment", size=1, cpu="1100m", pod_spec=mounting(name)).start()
    database.change(container(cpu="1200m"))
    return database, database.stuck()


@cause
def exceeded_quota(name: str) -> Stuck:
    kubectl("create", "quota", name, f"--hard=pods={len(kube.pods()) + 2}")
    database = Workload(name).create()
    wait_until("two members run", lambda: len(database.pods()) == 2)
    return database, database.refused()


@cause
def missing_priority_class(name: str) -> Stuck:
    database = Workload(name, size=1, pod_spec={"priorityClassName": "databases"}).create()
    return database, database.refused()


@cause
def missing_service_account(name: str) -> Stuck:
    database = Workload(name, size=1, pod_spec={"serviceAccountName": "databases"}).create()
    return database, database.refused()


@cause
def missing_claim(name: str) -> Stuck:
    database = Workload(name, size=1, pod_spec=mounting("absent")).create()
    return database, database.stuck()


@cause
def tainted_host(name: str) -> Stuck:
    one_in_each_zone = {"affinity": kube.affinity_to(("a1", "b1", "c1"))}
    database = Workload(name, storage="zone", pod_spec=one_in_each_zone).start()
    kubectl("taint", "node", database.pods()[-1].node, "maintenance:NoSchedule")
    database.restart_last()
    return database, database.stuck()


@cause
def no_default_class(name: str) -> Stuck:
    database = Workload(name, size=1, storage="").create()
    return database, database.stuck()


def follow(workload: Workload, pod: str) -> None:
    def controller_is_current() -> bool:
        path = f"/apis/apps/v1/namespaces/{kube.NAMESPACE}/{workload.kind.lower()}s/{workload.name}"
        found = kube.get(path)
        return bool(found["status"].get("observedGeneration") == found["metadata"]["generation"])

    wait_until("the controller has seen the last change", controller_is_current)
    healthy = {pod.uid for pod in workload.pods() if pod.is_ready}
    first = quorate.ask("why", f"{kube.NAMESPACE}/{pod}")["unblock"][0]
    say(f"{first['cause']}: {first['change']}")
    expect(first["command"], "the first advice has a command")
    kube.run("bash", "-c", first["command"])
    wait_until(f"{workload.name} runs", workload.runs)
    # The update of a Deployment is meant to replace its pods.
    if workload.kind == "StatefulSet":
        expect(healthy <= {pod.uid for pod in workload.pods()}, "no healthy member has restarted")


@drill
def stuck_members() -> None:
    """The first advice of `why` gets each member running, and restarts no healthy one."""
    nodes.start("a1", "b1", "c1", "c2")
    quorate.install()
    failed = []
    for provoke in CAUSES:
        name = provoke.__name__.replace("_", "-")
        say(f"cause: {name}")
        try:
            follow(*provoke(name))
        except Failure as failure:
            say(str(failure))
            failed.append(name)
        kubectl("delete", "statefulsets,deployments,quota", "--all", "--cascade=foreground")
        kubectl("uncordon", "a1", "b1", "c1", "c2")
    expect(not failed, f"the advice has helped for all {len(CAUSES)} causes; failed: {failed}")
