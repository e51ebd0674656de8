"""The chart comes, changes and goes, while a database takes writes."""

from functools import partial

import kube
import nodes
import quorate
from checks import expect, wait_until
from client import Client
from databases.etcd import Etcd
from drills import drill
from history import History

EXTENSIONS = f"{quorate.GUARD},webhook.enabled=true,apiService.enabled=true"


@drill
def install_and_uninstall() -> None:
    """All parts of the chart work, and uninstalling leaves only the CRDs and the namespace."""
    nodes.start("a1", "b1", "c1")
    quorate.install(EXTENSIONS, quorate.REPAIR, "audit.enabled=true")
    wait_until("`quorate check` finds no problem", lambda: not quorate.problems())
    quorate.helm("test", "quorate")

    kube.kubectl("label", "namespace", kube.NAMESPACE, "quorate.dev/schedule=enabled")
    orders = Etcd("orders", scheduler="default-scheduler").start()
    client = Client(orders)
    schedulers = {pod.json["spec"]["schedulerName"] for pod in orders.members()}
    expect(schedulers == {"quorate"}, "the webhook has sent the members to Quorate")
    wait_until("kubectl shows the quorum", lambda: "3/3" in kube.kubectl("get", "quorums"))
    expect("stopsWithout" in kube.kubectl("explain", "quorums.status"), "kubectl explains it")

    quorate.allow_repair(False)
    # A member would wait for a cordoned node.
    kube.kubectl("taint", "node", "c1", "reserved:NoSchedule")
    Etcd("crowded", storage="region").start()
    kube.kubectl("taint", "node", "c1", "reserved-")
    log = run_audit_job()
    expect(" quorate " in log and "/quorate " not in log, "the audit prints commands to paste")

    quorate.helm("uninstall", "quorate", "--wait")
    remains = {f"namespace/{quorate.NAMESPACE}", "apiservice/v1alpha1.quorate.dev"}
    wait_until("nothing else is left", lambda: cluster_objects() == remains, seconds=60)
    restart_a_member(orders)
    client.expect_no_harm()


@drill
def upgrade() -> None:
    """The documented upgrade from the last release restarts no member, and holds still work."""
    nodes.start("a1", "b1", "c1")
    chart, values = quorate.old_release()
    quorate.install(EXTENSIONS, values, chart=chart)
    orders = Etcd("orders", storage="node").start()
    client, history = Client(orders), History()

    kube.kubectl("apply", "--server-side", "--force-conflicts", f"--filename={quorate.CHART}/crds")
    changes = ["--reset-then-reuse-values", "--set=image.tag=new"]
    quorate.helm("upgrade", "quorate", quorate.CHART, *changes, "--wait")
    wait_until("only the new replicas run", lambda: len(kube.pods("", quorate.NAMESPACE)) == 2)
    wait_until("`quorate check` finds no problem", lambda: not quorate.problems())
    expect(not history.removed("orders"), "no member has restarted")

    restart_a_member(orders)
    expect(any("quorate.dev/hold" in pod.labels for pod in history.changes), "it had a hold")
    client.expect_no_harm()


def run_audit_job() -> str:
    """Returns its log. The Job has to fail, as it does if one failure would stop a database."""
    kubectl = partial(kube.kubectl, namespace=quorate.NAMESPACE)
    kubectl("create", "job", "audit", "--from=cronjob/quorate-audit")
    kubectl("wait", "job/audit", "--for=condition=Failed", "--timeout=1m")
    return kubectl("logs", "job/audit")


def restart_a_member(database: Etcd) -> None:
    member = database.members()[0]
    expect(kube.evict(member), f"{member.name} is evicted")
    wait_until("it has a node again", partial(kube.successor, member))
    database.wait()


def cluster_objects() -> set[str]:
    """The objects of Quorate that have no namespace, or are in kube-system."""
    kinds = (
        "namespaces,clusterroles,clusterrolebindings,roles,rolebindings,priorityclasses,"
        "apiservices,validatingwebhookconfigurations,mutatingwebhookconfigurations"
    )
    names = kube.kubectl("get", kinds, "--output=name", namespace="kube-system").split()
    return {name.replace(".apiregistration.k8s.io", "") for name in names if "quorate" in name}
