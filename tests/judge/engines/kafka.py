import contextlib
import os
from pathlib import Path

from kafka import KafkaAdminClient, KafkaProducer

from cluster import chart_labels, stateful_set
from engines import Shape
from servers import PORTS

BROKER, CONTROLLER = PORTS[:2]
JARS = Path(os.environ["KAFKA_JARS"])
JAVA = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-classpath", f"{JARS}/*"]
PARTITIONS = 20


def brokers(servers, pods):
    return [f"{servers.address[pod]}:{BROKER}" for pod in pods]


class Kafka(Shape):
    """Each node is a controller and a broker. A partition has three copies, and a write needs two."""

    grace_seconds = 15
    failover_seconds = 60

    def __init__(self, size):
        self.name = f"kafka-{size}"
        labels = chart_labels("kafka", "controller-eligible") | {"app.kubernetes.io/part-of": "kafka"}
        container = ("kafka", "docker.io/bitnami/kafka:4.0.0", {"KAFKA_CFG_PROCESS_ROLES": "controller,broker"})
        self.stateful_sets = [stateful_set("db-kafka-controller", size, labels, [container])]

    def version(self):
        return next(JARS.glob("kafka_*.jar")).stem

    def start(self, servers, doomed):
        voters = [f"{number}@{address}:{CONTROLLER}" for number, address in enumerate(servers.address.values())]
        for number, (pod, address) in enumerate(servers.address.items()):
            settings = {
                "node.id": number,
                "process.roles": "controller,broker",
                "controller.quorum.voters": ",".join(voters),
                "controller.listener.names": "CONTROLLER",
                "listeners": f"PLAINTEXT://{address}:{BROKER},CONTROLLER://{address}:{CONTROLLER}",
                "log.dirs": "data",
                "log.cleaner.enable": "false",
                "num.partitions": PARTITIONS,
                "default.replication.factor": 3,
                "min.insync.replicas": 2,
            }
            file = servers.write(pod, "kafka.properties", "".join(f"{k}={v}\n" for k, v in settings.items()))
            storage = ["kafka.tools.StorageTool", "format", "--config", file, "--cluster-id", "anVkZ2VqdWRnZWp1ZGdlAA"]
            servers.start(pod, *JAVA, *storage).wait()
        for pod in servers.address:
            servers.start(pod, *JAVA, "kafka.Kafka", "kafka.properties")

        # The topic is created with the first write, on the brokers that are there by then.
        def has_all_brokers():
            with contextlib.closing(KafkaAdminClient(bootstrap_servers=brokers(servers, servers.address))) as admin:
                return len(admin.describe_cluster()["brokers"]) == len(servers.address)

        servers.wait_for("all brokers", has_all_brokers)

    def takes_writes(self, servers, pods):
        limits = {"retries": 0, "enable_idempotence": False, "request_timeout_ms": 5000, "max_block_ms": 5000}
        producer = KafkaProducer(bootstrap_servers=brokers(servers, pods), acks="all", **limits)
        try:
            sent = [producer.send("judge", b"judge", partition=partition) for partition in range(PARTITIONS)]
            return all(write.get(timeout=10) for write in sent)
        finally:
            producer.close(timeout=1)


SHAPES = [Kafka(3), Kafka(5)]
