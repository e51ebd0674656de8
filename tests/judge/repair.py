"""Follows the steps of `quorate plan` on a real etcd, while a client writes without a pause."""

import base64
import itertools
import threading
import time

import cluster
from engines import etcd
from servers import Servers, eventually

# Zone a has four of five members, so at least two have to move.
NODES = ["a1", "a2", "a3", "a4", "b1"]
# How long Kubernetes takes to attach the disk elsewhere, and to start the new pod.
RESTART_SECONDS = 4


class Writer(threading.Thread):
    def __init__(self, servers):
        super().__init__(daemon=True)
        self.servers = servers
        self.acknowledged = []
        self.is_done = threading.Event()

    def run(self):
        for number, pod in enumerate(itertools.cycle(self.servers.address)):
            if self.is_done.wait(0.005):
                return
            if etcd.put(self.servers, pod, f"write/{number}"):
                self.acknowledged.append(f"write/{number}")

    def makes_progress(self):
        before = len(self.acknowledged)
        return eventually(lambda: len(self.acknowledged) > before + 10, 60)


def stored_keys(servers, pod):
    query = {"key": etcd.encoded("write/"), "range_end": etcd.encoded("write0"), "keys_only": True}
    return {base64.b64decode(entry["key"]).decode() for entry in etcd.call(servers, pod, "kv/range", query)["kvs"]}


def follow(shape, servers, writer, steps):
    """Plays Kubernetes: an evicted pod starts again only when a step waits for it."""
    away = []
    for step in steps:
        if step["kind"] == "evict":
            servers.stop(step["pod"])
            away.append(step["pod"])
            assert len(away) == 1, f"{away} are down at once"
            assert writer.makes_progress(), f"etcd takes no writes without {away}"
        elif step["kind"] == "wait":
            while away:
                time.sleep(RESTART_SECONDS)
                pod = away.pop()
                shape.start_member(servers, pod)
                servers.wait_for(pod, lambda pod=pod: etcd.put(servers, pod, "ready"))
        else:
            assert step["kind"] == "taint", f"an unexpected step: {step}"


def run():
    shape = etcd.bitnami(len(NODES))
    placement = dict(zip(shape.members, NODES, strict=True))
    moves = cluster.ask(cluster.dump(shape.stateful_sets, placement), "plan")["moves"]
    assert len(moves) >= 2, moves

    with Servers(shape.members) as servers:
        shape.start(servers, [])
        writer = Writer(servers)
        writer.start()
        follow(shape, servers, writer, [step for move in moves for step in move["steps"]])

        # The repair has helped if etcd now survives the loss of zone a.
        placement |= {move["pod"]: move["to"] for move in moves}
        survivors = [pod for pod, node in placement.items() if node[0] != "a"]
        servers.kill(placement.keys() - survivors)
        assert writer.makes_progress(), "etcd takes no writes without zone a"
        writer.is_done.set()
        writer.join()

        for pod in survivors:
            lost = set(writer.acknowledged) - stored_keys(servers, pod)
            assert not lost, f"{pod} lacks {len(lost)} acknowledged writes"
    print(f"repair: {len(moves)} moves, and none of {len(writer.acknowledged)} acknowledged writes is lost")
