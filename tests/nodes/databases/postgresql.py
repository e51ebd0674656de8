"""A client for PostgreSQL's protocol, and PostgreSQL with Patroni."""

import json
import socket

import kube
from databases import READ_SECONDS, WRITE_SECONDS, Database, probe, variables
from kube import Json, manifest


class PostgreSql(Database):
    """The servers trust all clients, which only the test cluster has."""

    def is_replicating(self) -> bool:
        sql = "select pid from pg_stat_replication where state = 'streaming'"
        return any(len(query(host, sql)) == self.size - 1 for host in self.hosts())

    def write(self, host: str, key: str) -> None:
        query(
            host, f"create table if not exists keys (key text); insert into keys values ('{key}')"
        )

    def keys(self, host: str) -> set[str]:
        # Only the primary can lock rows.
        return set(query(host, "select key from keys for update", READ_SECONDS))


class Patroni(PostgreSql):
    """With the labels of Zalando's operator, but without the operator."""

    def objects(self) -> list[Json]:
        own: list[Json] = [
            {"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}
            for name, path in [("POD", "metadata.name"), ("IP", "status.podIP")]
        ]
        # The image has no compiled Python, without which each patronictl takes seconds to start.
        own += variables(PYTHONPYCACHEPREFIX="/tmp/pycache")
        server = self.container(
            "postgres",
            "patroni:15",
            command=["patroni"],
            env=own + variables(PATRONI_CONFIGURATION=json.dumps(self._configuration())),
            readinessProbe=probe(httpGet={"path": "/readiness", "port": 8008}),
        )
        rights = manifest(
            "rbac.authorization.k8s.io/v1",
            "RoleBinding",
            "patroni",
            roleRef={
                "apiGroup": "rbac.authorization.k8s.io",
                "kind": "ClusterRole",
                "name": "edit",
            },
            subjects=[{"kind": "ServiceAccount", "name": "default", "namespace": kube.NAMESPACE}],
        )
        labels = {"application": "spilo", "cluster-name": self.name}
        return [rights, self.service(), self.stateful_set([server], labels)]

    def _configuration(self) -> Json:
        settings = {"use_pg_rewind": True, "parameters": {"shared_buffers": "16MB"}}
        return {
            "name": "$(POD)",
            "scope": self.name,
            "kubernetes": {
                "namespace": kube.NAMESPACE,
                "labels": {"application": "spilo"},
                "scope_label": "cluster-name",
                "role_label": "spilo-role",
            },
            "restapi": {"listen": "0.0.0.0:8008", "connect_address": "$(IP):8008"},
            "bootstrap": {"dcs": {"postgresql": settings}},
            "postgresql": {
                "listen": "0.0.0.0:5432",
                "connect_address": "$(IP):5432",
                "data_dir": "/data/postgres",
                "basebackup": {"checkpoint": "fast"},
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "standby"},
                },
                "pg_hba": [
                    "local all all trust",
                    "host all all all trust",
                    "host replication all all trust",
                ],
            },
        }


def query(host: str, sql: str, seconds: float = WRITE_SECONDS) -> list[str]:
    """Returns the rows of a query with one column."""
    login = _message(b"", b"\0\3\0\0user\0postgres\0\0")
    with socket.create_connection((host, 5432), seconds) as connection:
        connection.sendall(login + _message(b"Q", f"{sql}\0".encode()) + _message(b"X", b""))
        with connection.makefile("rb") as answer:
            rows, times_ready = [], 0
            # The server says that it is ready after the login, and again after the commit.
            while times_ready < 2:
                kind = answer.read(1)
                if kind in (b"E", b""):
                    raise OSError(f"{host} has refused the query")
                body = answer.read(int.from_bytes(answer.read(4)) - 4)
                times_ready += kind == b"Z"
                if kind == b"D":
                    # A row begins with the number of columns and the length of the first.
                    rows.append(body[6:].decode())
            return rows


def _message(kind: bytes, body: bytes) -> bytes:
    return kind + (len(body) + 4).to_bytes(4) + body
