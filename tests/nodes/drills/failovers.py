"""Reports assume no failover that has not happened, and know who must act for one."""

import http.client
import time

import kube
import nodes
import quorate
from checks import expect, say, wait_until, within
from client import Client, stopped
from databases.cloudnative_pg import OPERATOR, CloudNativePg, install_operator
from databases.postgresql import Patroni
from drills import drill

NO_PRIMARY = "no working member is labelled as the primary"


@drill
def cloudnative_pg_operator_lost() -> None:
    """A host with the primary and the only operator pod loses power, and the failover waits."""
    nodes.start("a1")
    install_operator(replicas=1)
    accounts = CloudNativePg("accounts", size=1, scheduler="default-scheduler").start()
    nodes.start("b1", "c1")
    accounts.size = 3
    client = Client(accounts.start())
    (operator,) = kube.pods(namespace=OPERATOR)
    expect(operator.node == accounts.primary().node == "a1", "a1 has the primary and the operator")
    expect("second pod" in screen("audit"), "the audit advises a second pod of the operator")
    forecast = screen("what-if", "lose", "node=a1")
    expect("the failover waits for the operator" in forecast, "what-if names the wait")

    nodes.off("a1")
    wait_until("a1 is not ready", lambda: not nodes.looks_ready("a1"))
    audit = screen("audit")
    expect("✓" not in audit and NO_PRIMARY in audit, "the audit has no check mark")
    expect("operator is down" in audit, "and names the operator")
    expect(stopped([client]), "the database takes no writes")

    wait_until("it takes writes again", lambda: not stopped([client]), 600)
    client.finish()
    expect("✓" in screen("audit"), "the audit has a check mark again")


@drill
def cloudnative_pg_unready_replica() -> None:
    """The drain of a primary hangs beside an unready replica, and ends once that one is ready."""
    nodes.start("a1", "b1", "c1")
    install_operator()
    accounts = CloudNativePg("accounts", scheduler="default-scheduler").start()
    client, primary = Client(accounts), accounts.primary()
    replica = next(pod for pod in accounts.members() if pod.uid != primary.uid)
    cluster = "cluster.postgresql.cnpg.io/accounts"
    # A fenced instance runs without PostgreSQL.
    kube.kubectl("annotate", cluster, f'cnpg.io/fencedInstances=["{replica.name}"]')
    wait_until("it is unready", lambda: not all(pod.is_ready for pod in accounts.members()))

    def is_predicted() -> bool:
        screens = screen("what-if", "drain", primary.node), screen("audit", "--verbose")
        return all(f"no switchover while {replica.name} is not ready" in text for text in screens)

    expect(is_predicted(), "what-if and the audit say that the drain is blocked")
    drain = ("kubectl", "drain", primary.node, "--delete-emptydir-data")
    kube.run(*drain, "--timeout=60s", codes=(1,))
    expect(accounts.primary().uid == primary.uid, "the drain has hung, and the primary has stayed")
    expect(is_predicted(), "both still say so")

    kube.kubectl("annotate", cluster, "cnpg.io/fencedInstances-")
    kube.run(*drain, "--timeout=4m")
    client.expect_no_loss()


@drill
def audit_during_failover() -> None:
    """Patroni has no check mark from the visible death of its leader until the promotion."""
    nodes.start("a1", "b1", "c1")
    quorate.install()
    users = Patroni("users").start()
    client = Client(users)

    def leaders() -> list[kube.Pod]:
        return [pod for pod in kube.pods("spilo-role=master") if pod.is_ready]

    (leader,) = leaders()
    expect("✓" in screen("audit"), "the healthy database has a check mark")
    # A leader that restarts would take its lock again, and a lost host shows only after the lock.
    container = leader.json["status"]["containerStatuses"][0]["containerID"].split("/")[-1]
    task = (leader.node, "ctr", "--namespace=k8s.io", "task", "kill", "--all")
    nodes.enter(*task, "--signal=STOP", container)
    wait_until("the leader is not ready", lambda: not leaders())
    visible, audits = time.monotonic(), []

    def is_promoted() -> bool:
        audit = screen("audit")
        if leaders():
            return True
        audits.append(audit)
        return False

    expect(within(120, is_promoted), "a replica is promoted")
    say(f"{len(audits)} audits in {time.monotonic() - visible:.0f} s without a leader")
    wrong = [audit for audit in audits if "✓" in audit or NO_PRIMARY not in audit]
    expect(audits and not wrong, f"none of them has a check mark {wrong}")

    nodes.kill(leader)
    wait_until("the old leader copies the data again", lambda: reinitializes(leader))
    users.wait()
    expect("✓" in screen("audit"), "the repaired database has a check mark")
    client.finish()


def reinitializes(member: kube.Pod) -> bool:
    """A leader that has crashed can be ahead of its successor, and then cannot follow it."""
    api = http.client.HTTPConnection(member.json["status"]["podIP"], 8008, timeout=10)
    try:
        api.request("POST", "/reinitialize", '{"force": true}')
        return api.getresponse().status == http.client.OK
    except OSError:
        return False


def screen(*arguments: str) -> str:
    """In lower case and on one line, because a phrase can start a sentence or span two lines."""
    return " ".join(kube.run("quorate", *arguments, codes=(0, 1)).lower().split())
