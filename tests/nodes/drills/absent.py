"""A database whose pods are gone is down, and one that is set up or switched off is not."""

import kube
import nodes
import quorate
from checks import expect, say, wait_until
from databases.cloudnative_pg import CloudNativePg, install_operator
from drills import drill
from drills.growth import counted

CLUSTER = "cluster.postgresql.cnpg.io/accounts"
SERVING = ("safe", "guessed", "fragile", "at_risk")


@drill
def cloudnative_pg_without_pods() -> None:
    """A quota refuses the pods of CloudNativePG. Nothing else raises a lasting alarm."""
    nodes.start("a1", "b1")
    quorate.install()
    install_operator(1)
    accounts = CloudNativePg("accounts", size=2).create()
    wait_until("the new database is not known", lambda: states() == [None])
    accounts.wait()
    await_verdict([True], down=0)

    kube.kubectl("create", "quota", "none", "--hard=pods=0")
    kube.kubectl("delete", "pods", "--selector=cnpg.io/cluster=accounts", "--grace-period=1")
    expect(not accounts.members(), "the database has no pod")
    await_verdict([False], down=1)
    why = quorate.ask("why")
    expect(why["stopped"][0]["database"] == f"{kube.NAMESPACE}/accounts", "why names it")
    say(kube.run("quorate", "why"))

    kube.kubectl("delete", "quota", "none")
    accounts.wait()
    await_verdict([True], down=0)

    kube.kubectl("annotate", CLUSTER, "cnpg.io/hibernation=on")
    wait_until("it hibernates", lambda: not accounts.members(), 300)
    await_verdict([], down=0)
    kube.kubectl("annotate", CLUSTER, "cnpg.io/hibernation=off", "--overwrite")
    accounts.wait()
    await_verdict([True], down=0)

    kube.kubectl("delete", CLUSTER)
    await_verdict([], down=0)


def states() -> list[bool | None]:
    return [group["serves"] for group in quorate.ask("audit")["groups"]]


def await_verdict(serves: list[bool], down: int) -> None:
    wait_until(f"the audit has {serves}", lambda: states() == serves, 300)
    # The metrics are up to 30 s old. The total shows that they are about the same state.
    wait_until(
        f"the metrics count {len(serves)}, of which {down} are down and none is unknown",
        lambda: sum(counted(verdict) or 0 for verdict in SERVING) == len(serves) - down
        and counted("down") == down
        and counted("unknown") == 0,
    )
