"""Nodes are drained and rebooted in turn under CloudNativePG, after `what-if upgrade`."""

import kube
import nodes
import quorate
from applications import Application
from checks import expect, say
from client import Client
from databases.cloudnative_pg import CloudNativePg, install_operator
from drills import drill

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
    """An instance waits for its small host. Beside its sibling, it would block the next drain."""
    nodes.start("a4")
    quorate.install()
    install_operator(replicas=1)
    Application("system", 1, f"{nodes.free_millicores('a4')}m", ("a4",)).start()
    nodes.start(*HOSTS)
    # Each small host has room for an instance or for `web`.
    Application("agent", 2, "1340m", ("a1", "a3"), kind="DaemonSet").start()
    accounts = CloudNativePg("accounts", storage="region", cpu="420m").start()
    Application("web", 1, "330m").start()
    expect_safe_upgrade(accounts)


def expect_safe_upgrade(database: CloudNativePg) -> None:
    client = Client(database)
    say(kube.run("quorate", "what-if", "upgrade", *HOSTS, "--fail-on=stop,blocked"))

    expect(not upgrade(*HOSTS), "the upgrade finishes")

    hosts = sorted(pod.node for pod in database.wait().members())
    expect(hosts == list(HOSTS), "each instance has its own host")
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
