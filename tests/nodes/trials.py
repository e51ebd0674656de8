"""Disturbs a procedure of `plan --apply` just after a change, and sees that it costs no data."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import kube
import nodes
from checks import Failure, expect, say, wait_until, within
from client import Client
from databases import Database

# Stands in for kubectl. After the change, it says so and waits until the trial has acted.
SHIM = """#!/bin/sh
"$KUBECTL" "$@" || exit
[ ! -e "$TRIAL/passed" ] && echo "kubectl $*" | grep -qE "$CHANGE" || exit 0
echo "kubectl $*" >>"$TRIAL/output"
until [ -e "$TRIAL/passed" ]; do sleep 0.1; done
"""

# What shows that a change was made: a command, or the next line of `--apply`.
RETAIN = r"^kubectl patch pv/"
TAINT = r"Waiting until the nodes of this move"
EVICTION = r"Step \d+ of \d+: Wait until the new pod has a node"
EVICTION_BEFORE_DELETION = r"^kubectl wait pv/.*ReclaimPolicy"
DELETION = r"^kubectl delete .* pvc/"
EVICTION_OF_PENDING_POD = r"^kubectl create --raw .*/eviction -f"
UNTAINT = r"Step \d+ of \d+: Wait until the new pod is ready"


@dataclass(frozen=True)
class Trial:
    """`ctrl-c` or `crash` after a change, or `paste`, which runs the printed commands twice."""

    kind: str
    change: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.change}"


def trials(*changes: str) -> list[Trial]:
    disturbed = [Trial(kind, change) for change in changes for kind in ("ctrl-c", "crash")]
    wanted = re.compile(os.environ.get("TRIALS", ""))
    return [each for each in (*disturbed, Trial("paste")) if wanted.search(str(each))]


@dataclass
class Procedure:
    database: Database
    # The arguments of `quorate` that plan it.
    plan: tuple[str, ...]
    # The member that moves. It crashes, or while it does not run, one that it copies from.
    member: str
    # Asynchronous replicas can lack the last writes of a primary that crashes.
    is_synchronous: bool = False

    def run(self, trial: Trial) -> None:
        name = self.database.name
        client, before = Client(self.database), _volumes(name)
        if trial.kind == "paste":
            self._paste_twice()
        else:
            self._disturb(trial)
        wait_until(f"the next runs finish {name}", self._finish, seconds=480)
        self.database.wait()

        after = _volumes(name)
        for volume in before - after:
            found = kube.get(f"/api/v1/persistentvolumes/{volume}")
            expect(found["spec"]["persistentVolumeReclaimPolicy"] == "Retain", f"{volume} is kept")
        expect(len(before - after) <= 1, f"the other members of {name} have their volumes")
        expect("quorate.dev/closed" not in kube.kubectl("describe", "nodes"), "no taint is left")
        _, lost = client.finish()
        expect(client.has_kept_first_write(), f"{name} has its data")
        if self.is_synchronous or trial.kind != "crash":
            expect(lost == 0, f"{name} has lost no write")
        say(f"TRIAL {name}: {trial}: {lost} writes lost")

    def _disturb(self, trial: Trial) -> None:
        with tempfile.TemporaryDirectory() as folder:
            shim, output, passed = (Path(folder, name) for name in ("kubectl", "output", "passed"))
            shim.write_text(SHIM)
            shim.chmod(0o755)
            variables = os.environ | {
                "PATH": f"{folder}:{os.environ['PATH']}",
                "KUBECTL": shutil.which("kubectl") or "",
                "CHANGE": trial.change,
                "TRIAL": folder,
            }
            command = ["quorate", *self.plan, "--apply", "--yes"]
            with output.open("a") as log:
                process = subprocess.Popen(command, stdout=log, stderr=log, env=variables)

            def has_changed() -> bool:
                return bool(re.search(trial.change, output.read_text(), re.MULTILINE))

            within(400, lambda: has_changed() or process.poll() is not None)
            expect(has_changed(), f"the change is made: {trial.change}\n{output.read_text()}")
            if trial.kind == "ctrl-c":
                process.send_signal(signal.SIGINT)
                process.wait(60)
            else:
                self._crash()
            passed.touch()
            process.wait(600)
            say(output.read_text())
            expect("\n    kubectl" not in output.read_text(), "no command is left to the user")

    def _crash(self) -> None:
        for pod in sorted(self.database.members(), key=lambda pod: pod.name != self.member):
            with suppress(Failure, KeyError):
                return nodes.kill(pod)
        raise Failure("no member runs")

    def _paste_twice(self) -> None:
        lines = kube.run("quorate", *self.plan, "--commands", codes=(0, 1)).splitlines()
        block = "\n".join(line for line in lines if re.match(r" +(kubectl|echo|\{) ", line))
        # The last proof can come too early, and a person then repeats only that one.
        kube.run("sh", "-c", block, codes=(0, 1))
        # The last step of a switchover has no command: a person waits for the new primary.
        wait_until("no move is planned", self._has_nothing_to_do, seconds=240)
        self.database.wait()
        # A database without a primary has no plan either, so this must hold once it is healthy.
        expect(self._has_nothing_to_do(), "the commands have made the move")

        before = self._state()
        kube.run("sh", "-c", block, codes=(0, 1))
        expect(self._state() == before, "pasted again, they change no pod and no claim")

    def _finish(self) -> bool:
        command = ("quorate", *self.plan, "--apply", "--yes")
        say(kube.run(*command, codes=(0, 1)))
        return self._has_nothing_to_do()

    def _has_nothing_to_do(self) -> bool:
        members = self.database.members()
        is_whole = len(members) == self.database.size and all(pod.is_ready for pod in members)
        return is_whole and '"kind"' not in kube.run("quorate", *self.plan, "-ojson", codes=(0, 1))

    def _state(self) -> tuple[set[str], set[str]]:
        return {pod.uid for pod in self.database.members()}, _volumes(self.database.name)


def _volumes(database: str) -> set[str]:
    claims = kube.get(f"/api/v1/namespaces/{kube.NAMESPACE}/persistentvolumeclaims")["items"]
    own = (claim for claim in claims if f"-{database}-" in f"-{claim['metadata']['name']}")
    return {claim["spec"].get("volumeName", "") for claim in own}
