"""Redis with Sentinel and Redis Cluster, with a client for their protocol."""

import socket
from dataclasses import dataclass
from typing import IO, Any, Self

import kube
from checks import wait_until
from databases import ERRORS, READ_SECONDS, WRITE_SECONDS, Database, probe, script, variables
from kube import Json

IMAGE = "redis:7.0"
SERVER, SENTINEL = 6379, 26379
# Keys with these tags are in different thirds of the slots.
SHARD_TAGS = ("{b}", "{c}", "{a}")


class Sentinel(Database):
    """Each pod has a server and a sentinel."""

    def objects(self) -> list[Json]:
        server = self.container(
            "redis",
            IMAGE,
            command=script("sentinel.sh"),
            env=variables(HOSTS=" ".join(self.hosts())),
            readinessProbe=probe(tcpSocket={"port": SERVER}),
        )
        start = "until redis-cli ping; do sleep 1; done; exec redis-server /data/*.conf --sentinel"
        sentinel = self.container(
            "sentinel",
            IMAGE,
            command=["sh", "-c", start],
            ports=[{"containerPort": SENTINEL}],
            readinessProbe=probe(tcpSocket={"port": SENTINEL}),
        )
        return [self.service(), self.stateful_set([server, sentinel])]

    def is_replicating(self) -> bool:
        complete = f"slaves={self.size - 1},sentinels={self.size}"
        knows_all = all(complete in call(host, "INFO", port=SENTINEL) for host in self.hosts())
        return knows_all and _count_synchronized(self.hosts()) == self.size - 1

    def write(self, host: str, key: str) -> None:
        call(self.master(host), f"SET {key} 1")

    def keys(self, host: str) -> set[str]:
        master = self.master(host)
        if call(master, "ROLE")[0] != "master":
            raise OSError("the sentinel names a replica")
        return set(call(master, "KEYS *", seconds=READ_SECONDS))

    def master(self, host: str) -> str:
        return str(call(host, "SENTINEL get-master-addr-by-name main", port=SENTINEL)[0])


@dataclass(kw_only=True)
class RedisCluster(Database):
    """Three shards with a replica each. A write counts if all shards have acknowledged it."""

    size: int = 6

    def objects(self) -> list[Json]:
        settings = "--dir /data --appendonly yes --protected-mode no"
        cluster = "--cluster-enabled yes --cluster-node-timeout 5000"
        server = self.container(
            "redis",
            IMAGE,
            command=f"redis-server {settings} {cluster}".split(),
            readinessProbe=probe(tcpSocket={"port": SERVER}),
        )
        return [self.service(), self.stateful_set([server])]

    def wait(self) -> Self:
        wait_until(f"the servers of {self.name} answer", self._all_answer)
        if "cluster_known_nodes:1\r" in call(self.hosts()[0], "CLUSTER INFO"):
            # As in common charts, redis-cli decides which replica follows which master.
            addresses = [f"{socket.gethostbyname(host)}:{SERVER}" for host in self.hosts()]
            create = ["--cluster", "create", *addresses, "--cluster-replicas", "1", "--cluster-yes"]
            kube.kubectl("exec", f"{self.name}-0", "--", "redis-cli", *create)
        return super().wait()

    def is_replicating(self) -> bool:
        views = [call(host, "CLUSTER NODES") for host in self.hosts()]
        knows_all = all(view.count("slave") == 3 and "fail" not in view for view in views)
        return knows_all and _count_synchronized(self.hosts()) == 3

    def write(self, host: str, key: str) -> None:
        for tag in SHARD_TAGS:
            call(_owner(host, tag), f"SET {tag}{key} 1")

    def keys(self, host: str) -> set[str]:
        shards = (call(_owner(host, tag), f"KEYS {tag}*") for tag in SHARD_TAGS)
        return set.intersection(*({key.partition("}")[2] for key in keys} for keys in shards))

    def reconnect(self) -> bool:
        """If a replica and its master both restart, the replica keeps calling the old address.

        This tells such replicas to follow the same master again. Returns whether all do.
        """
        try:
            for host in self.hosts():
                if "master_link_status:down" not in call(host, "INFO replication"):
                    continue
                nodes = [line.split() for line in call(host, "CLUSTER NODES").splitlines()]
                master = next(node[3] for node in nodes if "myself" in node[2])
                address = next(node[1] for node in nodes if node[0] == master).partition(":")[0]
                if call(host, "ROLE")[1] != address:
                    call(host, f"CLUSTER REPLICATE {master}")
            return self.is_replicating()
        except (*ERRORS, StopIteration):
            return False

    def _all_answer(self) -> bool:
        try:
            return all(call(host, "PING") == "PONG" for host in self.hosts())
        except ERRORS:
            return False


class Refusal(OSError):
    """The server has answered with an error."""


def call(host: str, command: str, port: int = SERVER, seconds: float = WRITE_SECONDS) -> Any:
    with socket.create_connection((host, port), seconds) as connection:
        connection.sendall(f"{command}\r\n".encode())
        with connection.makefile("rb") as answer:
            return _read(answer)


def promote(host: str) -> None:
    def is_master() -> bool:
        return bool(call(host, "ROLE")[0] == "master")

    if not is_master():
        call(host, "CLUSTER FAILOVER")
        wait_until(f"{host.split('.')[0]} is a master", is_master)


def _read(answer: IO[bytes]) -> Any:
    line = answer.readline().decode().strip()
    kind, rest = line[:1], line[1:]
    match kind:
        case "+" | ":":
            return rest
        case "*":
            return [_read(answer) for _ in range(int(rest))]
        case "$":
            return None if rest == "-1" else answer.read(int(rest) + 2)[:-2].decode()
    raise Refusal(rest)


def _owner(host: str, tag: str) -> str:
    """The master of a shard, as this host sees it."""
    try:
        call(host, f"EXISTS {tag}")
        return host
    except Refusal as refusal:
        if not str(refusal).startswith("MOVED"):
            raise
        return str(refusal).split()[-1].partition(":")[0]


def _count_synchronized(hosts: list[str]) -> int:
    return sum("master_link_status:up" in call(host, "INFO replication") for host in hosts)
