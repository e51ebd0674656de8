"""Nodes are drained and rebooted in turn under CloudNativePG, after `what-if upgrade`."""

import kube
import nodes
import quorate
from applications import Application
from checks import expect, say
from client import Client
from databases.cloudnative_pg import CloudNativePg, install_operator
from drills import drill
from history import History

HOSTS = ("a1", "a2", "a3")


@drill
def cloudnative_pg_upgrade() -> None:
    """A healthy cluster is upgraded as forecast. With a single instance, the upgrade hangs."""
    nodes.start(*HOSTS)
    quorate.install()
    install_operator()
    expect_safe_upgrade(CloudNativePg("accounts", storage="region").start())

    single = CloudNativePg("single", size=1, storage="region").start()
    answer = quorate.ask("what-if", "upgrade")
    (obstacle,) = answer["obstacles"]
    expect(answer["outcome"] == "hangs", "Quorate predicts a hang")
    expect(obstacle["object"] == f"{kube.NAMESPACE}/single-primary", "and names the budget")
    expect(upgrade(*obstacle["order"]) == [single.primary().name], "the instance keeps its node")


@drill
def cloudnative_pg_upgrade_of_unequal_hosts() -> None:
    """An application takes the small host of a drained instance, which needs a priority for it."""
    nodes.start("a4")
    quorate.install()
    install_operator(replicas=1)
    system = kube.priority(2000)
    Application("system", 1, f"{nodes.free_millicores('a4')}m", ("a4",), pod_spec=system).start()
    nodes.start(*HOSTS)
    # Each small host has room for an instance or for `web`.
    Application("agent", 2, "1340m", ("a1", "a3"), kind="DaemonSet", pod_spec=system).start()
    accounts = CloudNativePg("accounts", storage="region", cpu="420m").start()
    Application("web", 1, "330m").start()
    say(kube.run("quorate", "what-if", "upgrade", *HOSTS, codes=(0, 1)))
    outcome = quorate.ask("what-if", "upgrade", *HOSTS)["outcome"]
    expect(outcome != "finishes", f"without a priority, Quorate warns of a hang: {outcome}")

    accounts.pod_spec = kube.priority(1000)
    accounts.create()
    # The operator replaces no pod for a new priority.
    for member in accounts.members():
        kube.kubectl("delete", "pod", member.name)
        accounts.wait()
    places = sorted((pod.node, pod.priority) for pod in accounts.members())
    expect(places == [(host, 1000) for host in HOSTS], "each host has an instance with a priority")
    expect_safe_upgrade(accounts)


def expect_safe_upgrade(database: CloudNativePg) -> None:
    client, history = Client(database), History()
    say(kube.run("quorate", "what-if", "upgrade", *HOSTS))

    expect(not upgrade(*HOSTS), "the upgrade finishes")

    hosts = sorted(pod.node for pod in database.wait().members())
    expect(len(set(hosts)) > 1, f"no host has all instances: {hosts}")
    expect(not quorate.waits(history.changes), "no instance has waited for its host")
    client.expect_no_loss()


def upgrade(*order: str) -> list[str]:
    """If a drain gives up, returns the pods that it leaves, or else its node."""
    for node in order:
        flags = ("--ignore-daemonsets", "--delete-emptydir-data", "--timeout=3m")
        if f"node/{node} drained" not in kube.run("kubectl", "drain", node, *flags, codes=(0, 1)):
            return [pod.name for pod in kube.pods() if pod.node == node] or [node]
        nodes.off(node)
        nodes.on(node)
        kube.kubectl("uncordon", node)
    return []
