"""An extender on loopback that answers as a test tells it, and keeps each call."""

import json
import ssl
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from cluster import Json

REASON = "no free disk in pool ssd"
DISK = {"example.com/disk": "1"}
MANAGES_DISK = [{"name": name, "ignoredByScheduler": True} for name in DISK]


@dataclass
class Call:
    verb: str
    body: Json
    sent_bytes: int = 0
    is_open: bool = True

    @property
    def pod(self) -> str:
        return str(self.body["Pod"]["metadata"]["name"])

    @property
    def nodes(self) -> list[str]:
        return sorted(self.body["NodeNames"] or names(self.body["Nodes"]))


@dataclass
class Raw:
    """An answer as it is sent. Without a status, the connection is only closed."""

    status: int | None
    chunks: Iterable[bytes] = ()


HANG = object()
# It returns HANG, a Raw, or a value to send as JSON.
Verb = Callable[[Call], object]


class Extender(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(
        self,
        filter: Verb | None = None,
        prioritize: Verb | None = None,
        tls: ssl.SSLContext | None = None,
        **settings: Any,
    ) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        verbs = {"filter": filter, "prioritize": prioritize}
        self.verbs = {name: verb for name, verb in verbs.items() if verb}
        self.calls: list[Call] = []
        self.config: Json = {
            "urlPrefix": f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}/scheduler",
            "nodeCacheCapable": True,
            "weight": 1,
            **{f"{name}Verb": name for name in self.verbs},
            **settings,
        }
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def first(self, verb: str) -> Call:
        calls = [call for call in self.calls if call.verb == verb]
        assert calls, f"{verb} was not called"
        return calls[0]


class Handler(BaseHTTPRequestHandler):
    server: Extender

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        call = Call(self.path.removeprefix("/scheduler/"), body)
        self.server.calls.append(call)
        answer = self.server.verbs[call.verb](call)
        # The scheduler may hang up at any time.
        with suppress(OSError):
            if answer is HANG:
                self.rfile.read()
            else:
                self.send(call, answer if isinstance(answer, Raw) else with_status(200, answer))
        call.is_open = False

    def send(self, call: Call, answer: Raw) -> None:
        if answer.status is None:
            return
        # Like some real extenders, it sends no Content-Type.
        self.send_response(answer.status)
        if isinstance(answer.chunks, list):
            self.send_header("Content-Length", str(sum(map(len, answer.chunks))))
        self.end_headers()
        for chunk in answer.chunks:
            call.sent_bytes += self.wfile.write(chunk)

    def log_message(self, format: str, *args: Any) -> None:
        pass


def names(nodes: Json) -> list[str]:
    return [node["metadata"]["name"] for node in nodes["items"] or []]


def with_status(status: int, value: object) -> Raw:
    return Raw(status, [json.dumps(value).encode()])


def accepts(*accepted: str, refusals: str = "FailedNodes") -> Callable[[Call], Json]:
    def answer(call: Call) -> Json:
        refused = {refusals: {name: REASON for name in call.nodes if name not in accepted}}
        if call.body["NodeNames"]:
            return {"NodeNames": [name for name in call.nodes if name in accepted], **refused}
        kept = [
            node for node in call.body["Nodes"]["items"] if node["metadata"]["name"] in accepted
        ]
        return {"Nodes": {"items": kept}, **refused}

    return answer


def accepts_all(call: Call) -> Json:
    return accepts(*call.nodes)(call)


def scores(**points: int) -> Verb:
    return lambda _: [{"Host": host, "Score": score} for host, score in points.items()]


def endless(chunk_bytes: int, pause_seconds: float) -> Iterator[bytes]:
    yield b'{"Error": "'
    while True:
        yield b"x" * chunk_bytes
        time.sleep(pause_seconds)
