import pymongo

from cluster import chart_labels, pods_of, stateful_set
from engines import Shape
from servers import PORTS, output

PORT = PORTS[0]
IMAGE = "docker.io/bitnami/mongodb:8.0.13"


def connect(address):
    return pymongo.MongoClient(address, PORT, directConnection=True, timeoutMS=5000)


def command(address, *arguments, **options):
    with connect(address) as client:
        return client.admin.command(*arguments, **options)


class MongoDb(Shape):
    grace_seconds = 5
    failover_seconds = 40

    def __init__(self, name, size, has_arbiter):
        self.name = name
        env = {"MONGODB_REPLICA_SET_NAME": "rs0", "MONGODB_INITIAL_PRIMARY_HOST": "db-mongodb-0.db-mongodb-headless"}
        data = stateful_set("db-mongodb", size, chart_labels("mongodb", "mongodb"), [("mongodb", IMAGE, env)])
        container = ("mongodb-arbiter", IMAGE, env | {"MONGODB_REPLICA_SET_MODE": "arbiter"})
        arbiter = stateful_set("db-mongodb-arbiter", 1, chart_labels("mongodb", "arbiter"), [container])

        self.members = pods_of(data)
        self.stateful_sets = [data, arbiter] if has_arbiter else [data]

    def version(self):
        return output("mongod", "--version", seconds=60).splitlines()[0]

    def start(self, servers, doomed):
        for pod, address in servers.address.items():
            network = [f"--bind_ip={address}", f"--port={PORT}", "--nounixsocket"]
            servers.start(pod, "mongod", "--replSet=rs0", "--dbpath=.", "--wiredTigerCacheSizeGB=0.25", *network)
        addresses = list(servers.address.values())
        servers.wait_for("the servers", lambda: all(command(address, "ping") for address in addresses))

        members = [
            {"_id": number, "host": f"{address}:{PORT}", "arbiterOnly": pod not in self.members}
            for number, (pod, address) in enumerate(servers.address.items())
        ]
        config = {"_id": "rs0", "members": members, "settings": {"electionTimeoutMillis": 4000}}
        with pymongo.MongoClient(addresses[0], PORT, directConnection=True) as client:
            client.admin.command("replSetInitiate", config)

        def is_complete(address):
            states = {member["stateStr"] for member in command(address, "replSetGetStatus")["members"]}
            return "PRIMARY" in states and states <= {"PRIMARY", "SECONDARY", "ARBITER"}

        servers.wait_for("the replica set", lambda: all(map(is_complete, addresses)))

    def takes_writes(self, servers, pods):
        for pod in pods:
            with connect(servers.address[pod]) as client:
                if client.admin.command("hello")["isWritablePrimary"]:
                    # The chart's image makes this the default, also with an arbiter.
                    database = client.get_database("judge", write_concern=pymongo.WriteConcern("majority"))
                    return database.values.insert_one({}).acknowledged
        return False


SHAPES = [MongoDb("mongodb-3", 3, False), MongoDb("mongodb-4", 4, False), MongoDb("mongodb-arbiter", 2, True)]
