"""etcd and kube-apiserver on loopback, and the programs that run beside them."""

import json
import os
import random
import secrets
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any, TypeVar

Json = dict[str, Any]
T = TypeVar("T")

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = ROOT / "target/upstream"
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
QUORATE = Path(os.environ.get("QUORATE", TARGET / "debug/quorate")).absolute()
# Whether kube-scheduler takes the place of Quorate, to check the tests themselves.
JUDGE = bool(os.environ.get("JUDGE"))
# Far below the three minutes for which a member waits.
PATIENCE_SECONDS = 45
# Below the ports of the Rust tests and of outgoing connections.
PORTS = iter(random.sample(range(11_000, 20_000), 1000))

# Some programs prefer this variable to their flag, and would reach the developer's own cluster.
os.environ["KUBECONFIG"] = os.devnull


class Cluster:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.port = free_port()
        self.token = secrets.token_hex(16)
        self.kubeconfig = self.write_kubeconfig("admin", self.token)
        self.children: dict[str, subprocess.Popen[bytes]] = {}
        self.connection: HTTPSConnection | None = None

    def write(self, name: str, content: Json) -> Path:
        (self.folder / name).write_text(json.dumps(content))
        return self.folder / name

    def write_kubeconfig(self, user: str, token: str) -> Path:
        server = {
            "server": f"https://127.0.0.1:{self.port}",
            "certificate-authority": str(self.folder / "apiserver.crt"),
        }
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": user, "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": user}}],
        }
        return self.write(f"{user}.kubeconfig", config)

    def start(self, name: str, *command: str | Path) -> None:
        with open(self.folder / f"{name}.log", "w") as log:
            self.children[name] = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def start_scheduler(self, name: str, config: Json, *flags: str) -> None:
        """Starts `kube-scheduler` or `quorate`, with all permissions."""
        connection = {"kubeconfig": str(self.kubeconfig), "qps": 5000, "burst": 5000}
        file = self.write(f"{name}.json", config | {"clientConnection": connection})
        if name == "quorate":
            command = [str(QUORATE), "run", f"--kubeconfig={self.kubeconfig}", "--http-port=0"]
        else:
            command = [*program(name), "--secure-port=0"]
        self.start(name, *command, f"--config={file}", *flags)

    def stop(self, name: str) -> None:
        if child := self.children.pop(name, None):
            child.terminate()
            with suppress(subprocess.TimeoutExpired):
                child.wait(PATIENCE_SECONDS)
            child.kill()
            child.wait()

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        for child in self.children.values():
            child.kill()
            child.wait()

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def check_children(self) -> None:
        for name, child in self.children.items():
            assert child.poll() is None, f"{name} has ended:\n{self.log(name)[-2000:]}"

    def wait_for(
        self, what: str, find: Callable[[], T | None], seconds: int = PATIENCE_SECONDS
    ) -> T:
        start = time.monotonic()
        while not (found := find()):
            self.check_children()
            waited = time.monotonic() - start
            assert waited < seconds, f"waited {seconds} s for {what}"
            time.sleep(min(0.02 + waited / 4, 0.5))
        return found

    def connect(self) -> HTTPSConnection:
        tls = ssl.create_default_context(cafile=self.folder / "apiserver.crt")
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        return HTTPSConnection("127.0.0.1", self.port, context=tls, timeout=60)

    def call(self, method: str, path: str, body: Json | None = None) -> Any:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        self.connection = self.connection or self.connect()
        try:
            self.connection.request(method, path, json.dumps(body) if body else None, headers)
            answer = self.connection.getresponse()
            text = answer.read().decode()
        except OSError:
            self.connection.close()
            self.connection = None
            raise
        if answer.status >= 300:
            raise OSError(f"{method} {path}: {text[:500]}")
        return json.loads(text) if text.startswith("{") else text

    def create(self, item: Json) -> Any:
        return self.call("POST", collection(item), item)

    def set_status(self, item: Json, status: Json) -> None:
        self.call("PATCH", f"{path_of(item)}/status", {"status": status})

    def is_ready(self) -> bool:
        with suppress(OSError):
            return all(self.call("GET", path) for path in ("/readyz", "/api/v1/namespaces/default"))
        return False


@contextmanager
def running(*api_server_flags: str) -> Iterator[Cluster]:
    # Without a handler, the children would outlive this process.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        if os.environ.get("KEEP_LOGS"):
            folder = tempfile.mkdtemp()
            print(f"The logs are in {folder}.", file=sys.stderr)
        else:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
        cluster = stack.enter_context(closing(Cluster(Path(folder))))

        etcd = f"http://127.0.0.1:{free_port()}"
        flags = f"""--unsafe-no-fsync --listen-client-urls={etcd} --advertise-client-urls={etcd}
            --listen-peer-urls=http://127.0.0.1:{free_port()}"""
        cluster.start("etcd", *program("etcd"), *flags.split())

        (cluster.folder / "tokens.csv").write_text(f"{cluster.token},admin,admin,system:masters\n")
        flags = f"""--etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1
            --secure-port={cluster.port} --cert-dir=. --token-auth-file=tokens.csv
            --authorization-mode=RBAC --allow-privileged --endpoint-reconciler-type=none
            --service-cluster-ip-range=10.0.0.0/24 --service-account-key-file=apiserver.key
            --service-account-issuer=https://kubernetes.default.svc
            --service-account-signing-key-file=apiserver.key
            --disable-admission-plugins=ServiceAccount,TaintNodesByCondition
            --disable-admission-plugins=StorageObjectInUseProtection"""
        cluster.start("apiserver", *program("kube-apiserver"), *flags.split(), *api_server_flags)
        cluster.wait_for("the API server", cluster.is_ready, seconds=180)
        yield cluster


def program(name: str) -> list[str]:
    if assets := os.environ.get("KUBEBUILDER_ASSETS"):
        released = Path(assets, name).absolute()
        if released.exists():
            return [str(released)]
    return [os.path.abspath(os.environ["CONTROL_PLANE"]), name]


def quorate(*words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, *words], capture_output=True, text=True, timeout=120)


def free_port() -> int:
    for port in PORTS:
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no port is free")


def collection(item: Json) -> str:
    path = "/api/v1" if item["apiVersion"] == "v1" else f"/apis/{item['apiVersion']}"
    if namespace := item["metadata"].get("namespace"):
        path += f"/namespaces/{namespace}"
    plural = f"{item['kind'].lower()}s".replace("classs", "classes").replace("policys", "policies")
    return f"{path}/{plural}"


def path_of(item: Json) -> str:
    return f"{collection(item)}/{item['metadata']['name']}"
