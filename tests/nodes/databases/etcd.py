"""etcd, with a client for its JSON API."""

import base64
import contextlib
import http.client
import json
from dataclasses import dataclass

from databases import READ_SECONDS, WRITE_SECONDS, Database, probe, script, variables
from kube import Json


@dataclass(kw_only=True)
class Etcd(Database):
    # How much longer a member takes to start if it has data.
    restart_seconds: int = 0

    def objects(self) -> list[Json]:
        return [self.service(), self.stateful_set([self.server()])]

    def server(self) -> Json:
        return self.container(
            "etcd",
            "etcd:3.4",
            command=script("etcd.sh"),
            env=variables(HOSTS=" ".join(self.hosts()), RESTART_SECONDS=self.restart_seconds),
            readinessProbe=probe(httpGet={"path": "/health", "port": 2379}),
        )

    def is_replicating(self) -> bool:
        # A member answers a read only when it has caught up with the leader.
        return all(
            _call(host, "kv/range", WRITE_SECONDS, key=_encode("any")) for host in self.hosts()
        )

    def member_ids(self, host: str) -> set[str]:
        return {it["ID"] for it in _call(host, "cluster/member/list", READ_SECONDS)["members"]}

    def write(self, host: str, key: str) -> None:
        _call(host, "kv/put", WRITE_SECONDS, key=_encode(key), value="")

    def keys(self, host: str) -> set[str]:
        # The range from a zero byte to a zero byte has all keys.
        answer = _call(host, "kv/range", READ_SECONDS, key=_encode("\0"), range_end=_encode("\0"))
        return {base64.b64decode(pair["key"]).decode() for pair in answer.get("kvs", [])}


def _call(host: str, verb: str, seconds: float, **request: str) -> Json:
    with contextlib.closing(http.client.HTTPConnection(host, 2379, timeout=seconds)) as connection:
        connection.request("POST", f"/v3/{verb}", json.dumps(request))
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(response.read())
        return dict(json.load(response))


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
