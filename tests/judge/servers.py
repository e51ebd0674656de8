"""The processes of one experiment. Each pod has a loopback address and a folder of its own."""

import contextlib
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

# No usual server listens here, and the kernel gives these ports to no client.
PORTS = range(21000, 21010)
START_SECONDS = 240

# Loopback is never reached through a proxy.
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def eventually(condition, seconds):
    """Whether the condition holds in time. An error counts as no."""
    deadline = time.monotonic() + seconds
    while True:
        with contextlib.suppress(Exception):
            if condition():
                return True
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)


class Servers:
    def __init__(self, pods):
        network = f"127.{random.SystemRandom().randrange(1, 255)}.{random.SystemRandom().randrange(255)}"
        self.address = {pod: f"{network}.{number}" for number, pod in enumerate(pods, start=1)}
        # No experiment may talk to a server that it has not started.
        for address in self.address.values():
            for port in PORTS:
                socket.create_server((address, port)).close()

        self.root = Path(tempfile.mkdtemp(prefix="judge-"))
        self.root.chmod(0o755)
        self.processes = {pod: [] for pod in pods}
        for pod in pods:
            self.folder(pod).mkdir()
            self.folder(pod).chmod(0o777)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill(self.processes)
        shutil.rmtree(self.root, ignore_errors=True)

    def folder(self, pod):
        return self.root / pod

    def write(self, pod, name, text):
        file = self.folder(pod) / name
        file.write_text(text)
        return file

    def start(self, pod, *command, **options):
        with open(self.folder(pod) / "log", "ab") as log:
            process = subprocess.Popen(
                [str(word) for word in command],
                cwd=self.folder(pod),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                **options,
            )
        self.processes[pod].append(process)
        return process

    def kill(self, pods):
        """Ends all processes of the pods at once, as a power cut does."""
        processes = [process for pod in pods for process in self.processes[pod]]
        # PostgreSQL's processes leave their process group, but stay in their pod's folder.
        folders = tuple(f"{self.folder(pod)}/" for pod in pods)
        pids = {process.pid for process in processes if process.poll() is None}
        for entry in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"{os.readlink(entry / 'cwd')}/".startswith(folders):
                    pids.add(int(entry.name))

        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
        for process in processes:
            process.wait()

    def stop(self, pod):
        """Ends a pod as the kubelet does."""
        for process in self.processes[pod]:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(30)
        self.kill([pod])

    def wait_for(self, what, condition):
        if not eventually(condition, START_SECONDS):
            logs = sorted(self.root.glob("*/log"))
            tails = "".join(f"\n{log}:\n{log.read_text()[-1500:]}" for log in logs)
            raise TimeoutError(f"gave up waiting for {what}{tails}")


def output(*command, seconds=10, **options):
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, timeout=seconds, check=True, **options)
    return done.stdout.strip()
