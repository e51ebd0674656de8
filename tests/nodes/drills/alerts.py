"""What reaches the person on call, from a release that schedules and from one that only watches.

The alerts have their real timers, so these drills take much longer than the others.
"""

import json
import time

import kube
import monitoring
import nodes
import quorate
import scraper
from checks import expect, say, wait_until
from databases import Database
from databases.cloudnative_pg import CloudNativePg, install_operator
from databases.etcd import Etcd
from databases.postgresql import Patroni
from drills import drill
from kube import HOST, Json, manifest
from monitoring import PLAIN, RELEASES, SCHEDULING, WATCHING, await_notification, notifications

MINUTE = 60
THREE = ("a1", "b1", "c1")
# Each reboot meets two of them.
FORECASTS = "*/5 * * * *"
KUBE_SCHEDULER = "default-scheduler"


@drill
def alerts() -> None:
    """The short form: two outages send one notification each, also if the leader changes."""
    nodes.start(*THREE)
    monitoring.install(FORECASTS)
    expect(codes() == {401}, "a request without a token gets 401")
    locks, orders = protected(Etcd("locks"), Patroni("orders", size=2))

    # Pods that are created within 30 s of their StatefulSet look like a failed installation.
    time.sleep(30)
    stop(locks)
    old_primary = remove_primary(orders)
    problems = ("QuorateDatabaseDown shop/locks", "QuorateDatabaseWithoutPrimary shop/orders")
    for problem in problems:
        await_notification(f"firing {problem}", 7 * MINUTE)
    change_leader()
    restore(locks)
    restore_primary(orders, old_primary)

    for problem in problems:
        await_notification(f"resolved {problem}", 5 * MINUTE)
    counts = {len(sent) for sent in notifications.values()}
    expect(counts == {2 * len(problems)}, "nothing else was sent")


@drill
def alerts_after_upgrade() -> None:
    """An upgrade closes the metrics, and a Prometheus that can no longer read them says so."""
    nodes.start(*THREE)
    monitoring.install_chart(*quorate.release_with_open_metrics())
    for release, reuse in ((SCHEDULING, "--reuse-values"), (WATCHING, "--reset-then-reuse-values")):
        place = (release.name, quorate.CHART, f"--namespace={release.namespace}")
        kube.run("helm", "upgrade", *place, reuse, "--set=image.tag=new", "--wait")
    expect(codes() == {401}, "a request without a token gets 401")
    expect(codes(scraper.log_in()) == {403}, "a token without the permission gets 403")

    # One Prometheus gets the new ServiceMonitor. The other keeps plain HTTP, and its old rules.
    monitoring.reconfigure(WATCHING)
    monitoring.start_plain_prometheus()
    alerts = {SCHEDULING.name: "QuorateNotScheduling", WATCHING.name: "QuorateNotWatching"}
    fired = {name: [f"firing {alert}"] for name, alert in alerts.items()}
    wait_until("each Prometheus raises its alert", lambda: notifications == fired, 6 * MINUTE)
    for release, cause in ((SCHEDULING, "malformed HTTP"), (WATCHING, "403"), (PLAIN, "403")):
        errors = release.errors()
        expect(errors and all(cause in it for it in errors), f"the cause is {cause}: {errors}")

    scraper.allow()
    monitoring.reconfigure(SCHEDULING)
    both = "count(leader_election_master_status) == 2"
    wait_until("the job of the manual reads both replicas", lambda: PLAIN.has(both))
    ended = {name: [f"firing {alert}", f"resolved {alert}"] for name, alert in alerts.items()}
    wait_until("both alerts resolve", lambda: notifications == ended, 3 * MINUTE)

    quorate.helm("rollback", SCHEDULING.name, "1", "--wait")
    monitoring.reconfigure(SCHEDULING)
    wait_until("the old release is scraped again", lambda: SCHEDULING.errors() == ["", ""])
    wait_until("it has a leader", quorate.leader)


@drill
def cloudnative_pg_alerts() -> None:
    """Each problem sends one notification with the name of its database, and resolves alone."""
    nodes.start(*THREE)
    monitoring.install(FORECASTS)
    install_operator(1)
    wiki = CloudNativePg("wiki", size=1).create()
    first, second, orders = protected(Etcd("first"), Etcd("second"), Patroni("orders", size=2))
    wiki.wait()

    stop(first)
    started = time.monotonic()
    old_primary = remove_primary(orders)
    await_notification("firing QuorateDatabaseDown shop/first", 7 * MINUTE)
    await_notification("firing QuorateDatabaseWithoutPrimary shop/orders", 3 * MINUTE)
    check_dashboard({"first", "orders", "wiki"})
    change_leader()
    restore_primary(orders, old_primary)

    time.sleep(max(0, started + 10 * MINUTE - time.monotonic()))
    stop(second)
    await_notification("firing QuorateDatabaseBlocksDrain shop/wiki", 8 * MINUTE)
    await_notification("firing QuorateDatabaseDown shop/second", 7 * MINUTE)
    restore(first)
    await_notification("resolved QuorateDatabaseDown shop/first", 5 * MINUTE)
    expect(all(it.firing("QuorateDatabaseDown") for it in RELEASES), "the second alert stays")
    restore(second)

    await_notification("firing QuorateUpgradeBlocked", 12 * MINUTE)
    expect(all(it.firing("QuorateUpgradeBlocked") for it in RELEASES), "kured would wait")
    wiki.size = 2
    wiki.create().wait()
    await_notification("resolved QuorateUpgradeBlocked", 10 * MINUTE)

    problems = (
        "QuorateDatabaseDown shop/first",
        "QuorateDatabaseDown shop/second",
        "QuorateDatabaseWithoutPrimary shop/orders",
        "QuorateDatabaseBlocksDrain shop/wiki",
        "QuorateUpgradeBlocked",
    )
    for problem in problems:
        await_notification(f"resolved {problem}", 4 * MINUTE)
    lines = [f"{status} {problem}" for problem in problems for status in ("firing", "resolved")]
    for release in RELEASES:
        kube.kubectl("scale", "deploy", release.name, "--replicas=0", namespace=release.namespace)
    wanted = {
        SCHEDULING.name: sorted([*lines, "firing QuorateNotScheduling"]),
        WATCHING.name: sorted([*lines, "firing QuorateNotWatching"]),
    }
    wait_until(
        "each release reports its own end, and has sent nothing else",
        lambda: {name: sorted(sent) for name, sent in notifications.items()} == wanted,
        5 * MINUTE,
    )


@drill
def cloudnative_pg_alerts_in_reboots() -> None:
    """Each host is drained and off for ten minutes, which sends no notification."""
    databases = ordinary_work()
    for node in THREE:
        kube.kubectl("drain", node, "--delete-emptydir-data", "--timeout=5m")
        nodes.off(node)
        expect(monitoring.stays_silent(10 * MINUTE), f"the reboot of {node} sends nothing")
        say(f"forecasts: {forecasts()}")
        nodes.on(node)
        kube.kubectl("uncordon", node)
        for database in databases:
            database.wait()
    expect(not any(notifications.values()), "nothing was sent")


def codes(token: str = "") -> set[int]:
    """How the replicas of both releases answer a request for the metrics."""
    pods = (kube.pods("app.kubernetes.io/name=quorate", it.namespace) for it in RELEASES)
    return {scraper.scrape(pod, token)[0] for each in pods for pod in each if pod.is_ready}


def ordinary_work() -> tuple[Database, ...]:
    nodes.start(*THREE)
    monitoring.install(FORECASTS)
    install_operator()
    apart = {"labelSelector": {"matchLabels": {"app": "orders"}}, "topologyKey": HOST}
    rule = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}}
    patroni = Patroni("orders", size=2, scheduler=KUBE_SCHEDULER, pod_spec={"affinity": rule})
    # Its members could run elsewhere, so each waits for its host.
    locks, orders = protected(Etcd("locks", storage="region"), patroni)

    accounts = CloudNativePg("accounts", size=2).start()
    orders.size = 3
    orders.start()
    replica = kube.pods("app=orders,spilo-role=replica")[0]
    patronictl(orders, "switchover", "--force", "--candidate", replica.name)
    return locks, orders.wait(), accounts


def protected(*databases: Database) -> tuple[Database, ...]:
    """Starts databases, each with a budget of one pod."""
    for database in databases:
        spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": database.name}}}
        kube.apply(manifest("policy/v1", "PodDisruptionBudget", database.name, spec=spec))
        database.create()
    return tuple(database.wait() for database in databases)


def stop(database: Database) -> None:
    database.only_on = ("nowhere",)
    restart(database)


def restore(database: Database) -> None:
    database.only_on = ()
    restart(database)
    database.wait()


def restart(database: Database) -> None:
    database.create()
    kube.kubectl("delete", "pods", f"--selector=app={database.name}", "--grace-period=1")
    say(f"restarted {database.name}")


def remove_primary(database: Database) -> str:
    """A paused Patroni promotes no replica, and does not start PostgreSQL in a new pod."""
    [primary] = kube.pods(f"app={database.name},spilo-role=master")
    patronictl(database, "pause", "--wait")
    kube.kubectl("delete", "pod", primary.name)
    return primary.name


def restore_primary(database: Database, old: str) -> None:
    """The old primary was killed, and may have data that the new one lacks. So it starts anew."""
    patronictl(database, "resume", "--wait")
    wait_until("a new primary", lambda: kube.pods(f"app={database.name},spilo-role=master"))
    patronictl(database, "reinit", "--force", database.name, old)
    database.wait()


def patronictl(database: Database, *arguments: str) -> None:
    ready = next(pod for pod in database.members() if pod.is_ready)
    kube.kubectl("exec", ready.name, "--", "patronictl", *arguments)


def change_leader() -> None:
    old = wait_until("Quorate has a leader", quorate.leader)
    for release in RELEASES:
        kube.kubectl("rollout", "restart", "deployment", release.name, namespace=release.namespace)
    wait_until("the leader changes", lambda: (new := quorate.leader()) and new.name != old.name)


def check_dashboard(troubled: set[str]) -> None:
    panels = json.loads((quorate.CHART / "files/dashboard.json").read_text())["panels"]
    for release in RELEASES:
        answers: dict[str, list[Json]] = {}
        for panel in panels:
            for target in panel.get("targets", []):
                query = target["expr"].replace("$job", release.name)
                answers[panel["title"]] = release.query(query.replace("$__rate_interval", "5m"))
        say(f"{release.name} has no data for {[title for title, it in answers.items() if not it]}")
        rows = [row["metric"] for row in answers["Databases with a problem"]]
        names = {f"{row['namespace']}/{row['database']}" for row in rows}
        expect(names == {f"shop/{name}" for name in troubled}, "the dashboard names the databases")


def forecasts() -> dict[str, list[str]]:
    """How the Jobs have ended that Kubernetes keeps: three that succeeded, and one that failed."""
    jobs = kube.get("/apis/batch/v1/jobs")["items"]
    return {
        end: [job["status"]["startTime"] for job in jobs if kube.has_condition(job, end)]
        for end in ("Complete", "Failed")
    }
