"""The real scheduler extender of TopoLVM."""

import socket

from cluster import PROGRAMS, Cluster, Json, free_port

# TopoLVM's webhook gives this limit to each pod that needs a volume.
LIMITS = {"topolvm.io/capacity": "1"}


def capacity(**gibibytes: int) -> Json:
    """Returns the annotations for what a node has, or a pod needs, of each device class."""
    return {f"capacity.topolvm.io/{name}": str(size << 30) for name, size in gibibytes.items()}


def start(cluster: Cluster) -> Json:
    """Returns the entry for `extenders`."""
    port = free_port()
    config = cluster.write("topolvm.json", {"listen": f"127.0.0.1:{port}"})
    cluster.start("topolvm", PROGRAMS / "topolvm-scheduler", f"--config={config}")

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    cluster.wait_for("TopoLVM", listens)
    return {
        "urlPrefix": f"http://127.0.0.1:{port}",
        "filterVerb": "predicate",
        "prioritizeVerb": "prioritize",
        "nodeCacheCapable": False,
        "weight": 1,
        "managedResources": [{"name": name, "ignoredByScheduler": True} for name in LIMITS],
    }
