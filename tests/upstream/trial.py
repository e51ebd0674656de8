"""The fixture of extenders.py: one cluster for all tests, and a new scheduler for each."""

import atexit
import functools
import time
import unittest
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from cluster import JUDGE, Cluster, Json, quorate, running
from objects import condition, configuration, make, node, pod
from standin import Extender

SCHEDULER = "kube-scheduler" if JUDGE else "quorate"
# How long a test watches that something does not happen.
QUIET_SECONDS = 3
COLLECTIONS = """/api/v1/namespaces/default/pods /api/v1/namespaces/other/pods
    /api/v1/namespaces/quorate-holds/pods /apis/apps/v1/namespaces/default/statefulsets
    /api/v1/namespaces/default/persistentvolumeclaims /api/v1/persistentvolumes /api/v1/nodes"""

only_quorate = unittest.skipIf(JUDGE, "Quorate differs from kube-scheduler")


@functools.cache
def shared_cluster() -> Cluster:
    stack = ExitStack()
    atexit.register(stack.close)
    cluster = stack.enter_context(running())
    for name in ("other", "quorate-holds", "quorate-system"):
        cluster.create(make("v1", "Namespace", name))
    cluster.create(make("scheduling.k8s.io/v1", "PriorityClass", "high", value=1000))
    return cluster


class Trial(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = shared_cluster()
        self.recording = self.cluster.folder / "recording"
        self.extenders: list[Extender] = []

    def tearDown(self) -> None:
        self.cluster.stop(SCHEDULER)
        for path in COLLECTIONS.split():
            self.cluster.call("DELETE", f"{path}?gracePeriodSeconds=0")

    def add(self, *items: Json) -> None:
        for item in items:
            self.cluster.create(item)
            if item["spec"].get("nodeName"):
                ready = [{"type": "Ready", "status": "True"}]
                self.cluster.set_status(item, {"phase": "Running", "conditions": ready})

    def add_choice(self, **fields: Any) -> None:
        """Adds n1 to n3, and the pod p. Without an extender, it goes to n1."""
        self.add(node("n1"), node("n2"), node("n3"), pod("p", **{"prefers": ["n1"], **fields}))

    def add_database(self) -> None:
        """Adds members on a1 and b1, and the pending etcd-2. For it, c1 is safe, and a2 is not."""
        self.add(*map(node, ["a1", "a2", "b1", "c1"]))
        labels = {"app": "etcd"}
        spec = pod("etcd", priorityClassName="high")["spec"]
        spec["containers"][0] |= {"name": "etcd", "image": "registry.example/etcd:v3.5.17"}
        request = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        members = make("apps/v1", "StatefulSet", "etcd", "default")
        members["spec"] = {
            "replicas": 3,
            "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": request}],
        }
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "etcd", "controller": True}
        owner["uid"] = self.cluster.create(members)["metadata"]["uid"]

        for index, host in enumerate(["a1", "b1", ""]):
            claim = f"data-etcd-{index}"
            self.add_bound_claim(claim, request)
            volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
            member = pod(f"etcd-{index}", nodeName=host, volumes=volumes, **spec)
            member["metadata"] |= {"labels": labels, "ownerReferences": [owner]}
            self.add(member)

    def add_bound_claim(self, name: str, request: Json) -> None:
        volume = {
            "capacity": request["resources"]["requests"],
            "accessModes": request["accessModes"],
            "claimRef": {"namespace": "default", "name": name},
            "nfs": {"server": "files.example", "path": f"/{name}"},
        }
        claim = make("v1", "PersistentVolumeClaim", name, "default")
        claim["spec"] = request | {"volumeName": name}
        claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
        self.add(make("v1", "PersistentVolume", name, spec=volume), claim)
        self.cluster.set_status(claim, {"phase": "Bound"})

    def serve(self, extender: Extender) -> Extender:
        self.extenders.append(self.enterContext(extender))
        return extender

    def start(self, *flags: str, **profile: str) -> None:
        config = configuration(*(extender.config for extender in self.extenders), **profile)
        if not JUDGE:
            flags += (f"--record={self.recording}",)
            self.addCleanup(self.check_replay)
        self.cluster.start_scheduler(SCHEDULER, config, *flags)

    def check_replay(self) -> None:
        calls = [len(extender.calls) for extender in self.extenders]
        replay = quorate("replay", self.recording)
        self.assertEqual(replay.returncode, 0, replay.stdout + replay.stderr)
        self.assertEqual([len(extender.calls) for extender in self.extenders], calls)

    def pods(self) -> dict[str, Json]:
        items = self.cluster.call("GET", "/api/v1/pods")["items"]
        return {item["metadata"]["name"]: item for item in items}

    def wait_for_log(self, text: str) -> None:
        self.cluster.wait_for(f'"{text}" in the log', lambda: text in self.cluster.log(SCHEDULER))

    def wait_for_pod(self, name: str, is_done: Callable[[Json], object]) -> Json:
        try:
            self.cluster.wait_for(f"the pod {name}", lambda: is_done(self.pods()[name]))
        except AssertionError as error:
            error.add_note(f"{condition(self.pods()[name])}\n{self.cluster.log(SCHEDULER)[-1500:]}")
            raise
        return self.pods()[name]

    def check_bound(self, name: str, host: str) -> None:
        bound = self.wait_for_pod(name, lambda found: found["spec"].get("nodeName"))
        self.assertEqual(bound["spec"]["nodeName"], host)

    def check_pending(self, name: str, reason: str, text: str = "") -> None:
        self.wait_for_pod(name, condition)
        time.sleep(QUIET_SECONDS)
        found = self.pods()[name]
        self.assertIsNone(found["spec"].get("nodeName"))
        self.assertEqual(condition(found)["reason"], reason, condition(found))
        self.assertIn(text, condition(found)["message"])
