"""Both schedulers have pending pods for nodes that become ready, and decide at the same moment."""

import kube
import nodes
import quorate
from applications import Application
from checks import expect, wait_until
from databases.idle import Idle
from drills import drill
from history import History

THREE = ("a1", "b1", "c1")
APPLICATION_MILLICORES = 300
# If one database fills the first node before the others register, a member of the second database
# waits this long for room there, and holds its place on another node meanwhile.
SHORT_WAIT_SECONDS = 180


@drill
def nodes_under_pending_pods() -> None:
    """Every member that gets a local volume runs, and no kubelet rejects a pod."""
    nodes.start("a3")
    nodes.favour("a3")
    quorate.install(quorate.PAUSE_IMAGE)
    kube.kubectl("taint", "node", "a3", "control-plane:NoSchedule")
    nodes.add_volumes(*THREE)
    databases = [
        Idle(name, storage="node", cpu="600m", only_on=THREE).create()
        for name in ("orders", "stock")
    ]

    def members() -> list[kube.Pod]:
        return [member for database in databases for member in database.members()]

    web = Application("web", replicas=21, cpu=f"{APPLICATION_MILLICORES}m").start()
    expect(len(web.waiting()) == web.replicas, "applications wait for more than all the new room")
    wait_until(
        "Quorate has found no node for 6 members",
        lambda: sum("conditions" in member.json["status"] for member in members()) == 6,
    )
    history = History()

    nodes.on(*THREE)
    # Room that is held counts as free, so after this no member is on its way.
    wait_until(
        "the nodes are full",
        lambda: all(nodes.free_millicores(node) < APPLICATION_MILLICORES for node in THREE),
        seconds=SHORT_WAIT_SECONDS + 120,
    )

    owners = members_with_volumes()
    expect(owners, f"{len(owners)} of 6 members have a volume")
    stranded = [member.name for member in members() if member.name in owners and not member.node]
    expect(not stranded, f"none of them is stranded: {stranded}")
    wait_until(
        "they and the applications run, or a pod is rejected",
        lambda: history.rejected() or all(pod.is_ready for pod in kube.pods() if pod.node),
    )
    expect(not history.rejected(), f"the kubelets have rejected no pod: {history.rejected()}")
    wait_until("no hold is left", lambda: not quorate.holds(), seconds=30)


def members_with_volumes() -> set[str]:
    specs = (volume["spec"] for volume in kube.get("/api/v1/persistentvolumes")["items"])
    return {spec["claimRef"]["name"].removeprefix("data-") for spec in specs if "claimRef" in spec}
