"""The ServiceAccount of Prometheus, and what the manual says about it."""

import functools
import http.client
import re
import shutil
import ssl
from pathlib import Path

import kube
from kube import Pod

NAMESPACE, NAME = "monitoring", "prometheus"
MANUAL = kube.REPOSITORY / "docs/watch.md"
# Where a pod has its token. The control plane has its own /run.
SECRETS = Path("/run/secrets/kubernetes.io/serviceaccount")


@functools.cache
def log_in() -> str:
    """Returns the token, and stores it as a pod has it. It may discover pods, and nothing else."""
    kube.kubectl("create", "namespace", NAMESPACE)
    kube.kubectl("create", "serviceaccount", NAME, namespace=NAMESPACE)
    kube.kubectl("create", "clusterrole", NAME, "--verb=list,watch", "--resource=pods")
    account = f"--serviceaccount={NAMESPACE}:{NAME}"
    kube.kubectl("create", "clusterrolebinding", NAME, f"--clusterrole={NAME}", account)
    token = kube.kubectl("create", "token", NAME, "--duration=24h", namespace=NAMESPACE).strip()

    SECRETS.mkdir(parents=True)
    (SECRETS / "token").write_text(token)
    shutil.copy(kube.STATE / "ca.crt", SECRETS)
    return token


@functools.cache
def allow() -> None:
    """Runs the commands of the manual. kube-prometheus-stack grants the same permission."""
    for command in re.findall(r"^    (kubectl create .*)", MANUAL.read_text(), re.MULTILINE):
        kube.run(*command.split())


def job() -> str:
    """The scrape job of the manual, in YAML."""
    return MANUAL.read_text().split("```yaml\n")[1].split("```")[0]


def scrape(replica: Pod, token: str = "") -> tuple[int, str]:
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    address = replica.json["status"]["podIP"]
    connection = http.client.HTTPSConnection(address, 10261, context=context, timeout=30)
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    connection.request("GET", "/metrics", headers=headers | {"Connection": "close"})
    with connection.getresponse() as response:
        return response.status, response.read().decode()
