import json
import socket

from cluster import chart_labels, stateful_set
from engines import Shape
from servers import PORTS, output

CLIENT, ROUTE = PORTS[:2]
# Each stream has three replicas, on servers that NATS chooses.
STREAMS = [f"s{number}" for number in range(12)]


def request(address, subject, body):
    """Whether JetStream answers without an error."""
    with socket.create_connection((address, CLIENT), timeout=5) as connection:
        lines = ['CONNECT {"verbose":false}', "SUB reply 1", f"PUB {subject} reply {len(body)}", body, ""]
        connection.sendall("\r\n".join(lines).encode())
        answer = connection.makefile()
        next(line for line in answer if line.startswith("MSG "))
        return "error" not in json.loads(answer.readline())


class Nats(Shape):
    failover_seconds = 45

    def __init__(self, size):
        self.name = f"nats-{size}"
        self.stateful_sets = [stateful_set("db-nats", size, chart_labels("nats", "nats"), [("nats", "nats:2.11", {})])]

    def version(self):
        return output("nats-server", "--version")

    def start(self, servers, doomed):
        routes = ",".join(f"nats://{address}:{ROUTE}" for address in servers.address.values())
        for pod, address in servers.address.items():
            server = ["--addr", address, "--port", CLIENT, "--server_name", pod, "--jetstream", "--store_dir", "data"]
            cluster = ["--cluster_name", "db", "--cluster", f"nats://{address}:{ROUTE}", "--routes", routes]
            servers.start(pod, "nats-server", *server, *cluster)

        addresses = list(servers.address.values())
        servers.wait_for("all servers", lambda: all(request(address, "$JS.API.INFO", "") for address in addresses))
        for name in STREAMS:
            create = (addresses[0], f"$JS.API.STREAM.CREATE.{name}", json.dumps({"name": name, "num_replicas": 3}))
            servers.wait_for(f"stream {name}", lambda create=create: request(*create))

    def takes_writes(self, servers, pods):
        return all(request(servers.address[pods[0]], name, "judge") for name in STREAMS)


SHAPES = [Nats(3), Nats(5)]
