import contextlib
import json
import os
import shutil
import subprocess

from cluster import chart_labels, pods_of, stateful_set
from engines import Shape, etcd
from servers import PORTS, http, output

PORT, PATRONI = PORTS[2:4]
IMAGE = "docker.io/bitnami/postgresql:17.6.0"
# PostgreSQL refuses to run as root.
AS_USER = {"user": "nobody"} if os.getuid() == 0 else {}
SETTINGS = {"unix_socket_directories": "", "shared_buffers": "8MB", "fsync": "off"}
# The lowest that Patroni allows.
LEASE_SECONDS = 20


def query(address, sql):
    connection = ["--host", address, "--port", PORT, "--username", "postgres"]
    return output("psql", "--no-psqlrc", *connection, "--tuples-only", "--no-align", "--command", sql, seconds=5)


def await_standbys(servers, primary, count):
    sql = "select count(*) from pg_stat_replication where state = 'streaming'"
    servers.wait_for("the standbys", lambda: query(servers.address[primary], sql) == str(count))
    query(servers.address[primary], "create table judge (value int)")


class PostgreSql(Shape):
    def version(self):
        return output("postgres", "--version")

    def takes_writes(self, servers, pods):
        for pod in pods:
            with contextlib.suppress(subprocess.SubprocessError):
                query(servers.address[pod], "insert into judge values (1)")
                return True
        return False


class Streaming(PostgreSql):
    failover_seconds = 15

    def __init__(self, name, standbys, synchronous):
        self.name = name
        self.synchronous = synchronous
        primary = {"POSTGRES_REPLICATION_MODE": "master"}
        if synchronous:
            primary |= {"POSTGRES_SYNCHRONOUS_COMMIT_MODE": "on", "POSTGRES_NUM_SYNCHRONOUS_REPLICAS": str(synchronous)}
        read = {"POSTGRES_REPLICATION_MODE": "slave", "POSTGRES_MASTER_HOST": "db-postgresql-primary"}

        self.stateful_sets = [
            stateful_set(f"db-postgresql-{part}", size, chart_labels("postgresql", part), [("postgresql", IMAGE, env)])
            for part, size, env in [("primary", 1, primary), ("read", standbys, read)]
        ]

    def start(self, servers, doomed):
        primary, *standbys = servers.address
        source = servers.address[primary]
        servers.start(primary, "initdb", "--pgdata=data", "--username=postgres", "--no-sync", **AS_USER).wait()
        with open(servers.folder(primary) / "data/pg_hba.conf", "a") as rules:
            rules.write("host all all 127.0.0.0/8 trust\nhost replication all 127.0.0.0/8 trust\n")
        self.start_server(servers, primary, f"{self.synchronous} (*)" if self.synchronous else "")

        for pod in standbys:
            backup = [f"--host={source}", f"--port={PORT}", "--username=postgres", "--checkpoint=fast", "--no-sync"]
            servers.start(pod, "pg_basebackup", "--pgdata=data", "--write-recovery-conf", *backup, **AS_USER).wait()
            self.start_server(servers, pod, "")
        await_standbys(servers, primary, len(standbys))

    def start_server(self, servers, pod, synchronous):
        address = servers.address[pod]
        settings = SETTINGS | {"listen_addresses": address, "port": PORT, "synchronous_standby_names": synchronous}
        servers.start(
            pod, "postgres", "-D", "data", *(f"--{key}={value}" for key, value in settings.items()), **AS_USER
        )
        servers.wait_for(pod, lambda: query(address, "select 1"))


class Patroni(PostgreSql):
    """With an etcd of its own, or else with one that stands for the Kubernetes API and never fails."""

    grace_seconds = LEASE_SECONDS + 5
    failover_seconds = 45

    def __init__(self, name, size, has_etcd):
        self.name = name
        self.store = etcd.bitnami(3 if has_etcd else 1)
        env = {"ETCD3_HOSTS": "db-etcd:2379"} if has_etcd else {"DCS_ENABLE_KUBERNETES_API": "true"}
        container = ("postgres", "ghcr.io/zalando/spilo-17:4.0-p3", env)
        spilo = stateful_set("db", size, {"application": "spilo", "cluster-name": "db"}, [container])

        self.members = pods_of(spilo)
        self.stateful_sets = [spilo] + (self.store.stateful_sets if has_etcd else [])
        self.helpers = [] if has_etcd else self.store.members

    def version(self):
        return f"{super().version()}, {output('patroni', '--version', seconds=60)}"

    def start(self, servers, doomed):
        self.store.start(servers, doomed)
        leader, *standbys = sorted(self.members, key=lambda pod: pod not in doomed)
        self.start_member(servers, leader)
        servers.wait_for("the leader", lambda: self.reports(servers, leader, "primary"))

        for pod in standbys:
            self.start_member(servers, pod)
        await_standbys(servers, leader, len(standbys))
        servers.wait_for("Patroni", lambda: all(self.reports(servers, pod, "replica") for pod in standbys))

    def reports(self, servers, pod, role):
        with http.open(f"http://{servers.address[pod]}:{PATRONI}/{role}", timeout=3) as response:
            return response.status == 200

    def start_member(self, servers, pod):
        api, server = (f"{servers.address[pod]}:{port}" for port in (PATRONI, PORT))
        config = {
            "scope": "db",
            "name": pod,
            "restapi": {"listen": api, "connect_address": api},
            "etcd3": {"hosts": [f"{servers.address[member]}:{etcd.CLIENT}" for member in self.store.members]},
            "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"ttl": LEASE_SECONDS, "loop_wait": 2, "retry_timeout": 8}, "initdb": ["no-sync"]},
            "postgresql": {
                "listen": server,
                "connect_address": server,
                "data_dir": str(servers.folder(pod) / "data"),
                "bin_dir": os.path.dirname(shutil.which("postgres")),
                "pgpass": str(servers.folder(pod) / "pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "standby"}},
                "basebackup": {"checkpoint": "fast"},
                "pg_hba": ["host all all 127.0.0.0/8 trust", "host replication all 127.0.0.0/8 trust"],
                "parameters": SETTINGS,
            },
        }
        servers.start(pod, "patroni", servers.write(pod, "patroni.yaml", json.dumps(config)), **AS_USER)

    def takes_writes(self, servers, pods):
        return super().takes_writes(servers, [pod for pod in pods if pod in self.members])


SHAPES = [
    Streaming("postgresql-asynchronous", standbys=2, synchronous=0),
    Streaming("postgresql-one-of-one-synchronous", standbys=1, synchronous=1),
    Streaming("postgresql-one-of-two-synchronous", standbys=2, synchronous=1),
    Patroni("patroni", 3, has_etcd=False),
    Patroni("patroni-with-etcd", 2, has_etcd=True),
]
