import base64
import contextlib
import json

from cluster import chart_labels, pods_of, stateful_set
from engines import Shape
from servers import PORTS, http, output

CLIENT, PEER = PORTS[:2]


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def call(servers, pod, path, body):
    url = f"http://{servers.address[pod]}:{CLIENT}/v3/{path}"
    with http.open(url, json.dumps(body).encode(), timeout=3) as response:
        return json.load(response)


def put(servers, pod, key):
    with contextlib.suppress(OSError):
        return "header" in call(servers, pod, "kv/put", {"key": encoded(key), "value": encoded(key)})
    return False


class Etcd(Shape):
    failover_seconds = 20

    def __init__(self, name, size, labels, image):
        self.name = name
        self.stateful_sets = [stateful_set("db-etcd", size, labels, [("etcd", image, {})])]
        self.members = pods_of(self.stateful_sets[0])

    def version(self):
        return output("etcd", "--version").splitlines()[0]

    def start(self, servers, doomed):
        for pod in self.members:
            self.start_member(servers, pod)
        servers.wait_for("all members", lambda: all(put(servers, pod, "start") for pod in self.members))

    def start_member(self, servers, pod):
        peers = {member: f"http://{servers.address[member]}:{PEER}" for member in self.members}
        client = f"http://{servers.address[pod]}:{CLIENT}"
        servers.start(
            pod,
            "etcd",
            f"--name={pod}",
            "--data-dir=data",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peers[pod]}",
            f"--initial-advertise-peer-urls={peers[pod]}",
            "--initial-cluster=" + ",".join(f"{member}={url}" for member, url in peers.items()),
        )

    def takes_writes(self, servers, pods):
        return any(put(servers, pod, "judge") for pod in pods)


def bitnami(size):
    return Etcd(f"etcd-{size}", size, chart_labels("etcd", "etcd"), "docker.io/bitnami/etcd:3.6.4")


SHAPES = [
    bitnami(3),
    bitnami(4),
    bitnami(5),
    Etcd("etcd-unknown-chart", 3, {"app": "registry"}, "quay.io/coreos/etcd:v3.6.4"),
]
