"""A CSI driver creates and mounts the volumes. A drill gets it if its name starts with `csi`."""

import time

import kube
import nodes
import quorate
from applications import Application
from checks import expect, wait_until
from client import Client
from databases.etcd import Etcd
from drills import drill
from history import History

FOUR = ("a1", "a2", "b1", "c1")
CLOSED = ("b1", "c1")
TAINT = "example.com/maintenance:NoSchedule"
CLOSED_SECONDS = 20
APPLICATION_MILLICORES = 450
# While this file exists, the driver creates no volume.
PAUSE = kube.STATE / "csi/paused"


@drill
def csi_volumes_in_closed_zones() -> None:
    """A new etcd gets three zones, although a taint closes two for 20 s and volumes are slow."""
    nodes.start(*FOUR)
    wait_until("the driver has registered on all nodes", lambda: nodes_with_driver() == set(FOUR))
    quorate.install(quorate.PAUSE_IMAGE)
    history = History()

    PAUSE.touch()
    kube.kubectl("taint", "nodes", *CLOSED, TAINT)
    orders = Etcd("orders", storage="csi", cpu="600m").create()
    wait_until(
        "each member has ordered its volume, or waits",
        lambda: len(selected_nodes()) + len(quorate.waits(orders.members())) >= orders.size,
    )
    time.sleep(CLOSED_SECONDS)
    kube.kubectl("taint", "nodes", *CLOSED, f"{TAINT}-")
    wait_until("all volumes are ordered", lambda: len(selected_nodes()) == orders.size, 60)
    selected = selected_nodes()
    expect(sorted(node[0] for node in selected) == list("abc"), f"one in each zone: {selected}")

    web = Application("web", replicas=16, cpu=f"{APPLICATION_MILLICORES}m").start()
    expect(web.waiting(), "applications have taken all room that is not held, and wait for more")
    PAUSE.unlink()

    members = orders.wait().members()
    expect([pod.node for pod in members] == selected, "each member runs on its selected node")
    for pod, claim in zip(members, claims(), strict=True):
        disk = kube.STATE / "disks" / pod.zone / claim["spec"]["volumeName"]
        expect((disk / "member/wal").is_dir(), f"{pod.name} writes to its volume in {pod.zone}")
    Client(orders).expect_no_loss()
    expect(not history.rejected(), f"the kubelets have rejected no pod: {history.rejected()}")
    expect(not quorate.placed_unsafely(), "no member has a warning")
    wait_until("no hold is left", lambda: not quorate.holds(), seconds=30)


def nodes_with_driver() -> set[str]:
    found = kube.get("/apis/storage.k8s.io/v1/csinodes")["items"]
    return {node["metadata"]["name"] for node in found if node["spec"].get("drivers")}


def claims() -> list[kube.Json]:
    return list(kube.get(f"/api/v1/namespaces/{kube.NAMESPACE}/persistentvolumeclaims")["items"])


def selected_nodes() -> list[str]:
    """The nodes for which volumes are ordered, in the order of the members."""
    annotations = (claim["metadata"].get("annotations", {}) for claim in claims())
    found = (each.get("volume.kubernetes.io/selected-node") for each in annotations)
    return [node for node in found if node]
