"""Runs Kubernetes' end-to-end specs of sig-scheduling, with Quorate as the only scheduler."""

import argparse
import json
import subprocess
import sys
import time
from contextlib import suppress

from cluster import JUDGE, PROGRAMS, QUORATE, ROOT, Cluster, path_of, program, running
from objects import ZONE, configuration, container, make, node

SPECS = 33
# Pod groups do not preempt in Quorate.
SKIPPED = "by a pod group"
NODES = ["a1", "b1", "c1"]
GATES = "--feature-gates=GenericWorkload=true"
# The simulated kubelets run no preStop hook, and end at once each pod that is not always restarted.
MUTATIONS = {
    "slow-end": (
        "object.spec.containers.exists(c, has(c.lifecycle) && has(c.lifecycle.preStop))",
        "Object{metadata: Object.metadata{"
        'annotations: {"stand-in.quorate.dev/ends-after": "79s"}}}',
    ),
    "keep-running": (
        'object.metadata.?generateName.orValue("").matches("^(pvc-tester|victim[0-9]|hp1)-")',
        'Object{spec: Object.spec{restartPolicy: "Always"}}',
    ),
}


def add_mutations(cluster: Cluster) -> None:
    version = "admissionregistration.k8s.io/v1"
    pods = {
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["CREATE"],
        "resources": ["pods"],
    }
    for name, (condition, change) in MUTATIONS.items():
        spec = {
            "matchConstraints": {"resourceRules": [pods]},
            "reinvocationPolicy": "Never",
            "matchConditions": [{"name": name, "expression": condition}],
            "mutations": [
                {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": change}}
            ],
        }
        cluster.create(make(version, "MutatingAdmissionPolicy", name, spec=spec))
        cluster.create(
            make(version, "MutatingAdmissionPolicyBinding", name, spec={"policyName": name})
        )


def add_nodes(cluster: Cluster) -> None:
    for host in NODES:
        cluster.create(node(host))
        # Without a pod of these three names on each node, many specs first wait for a minute.
        name = f"kube-proxy-fluentd-elasticsearch-node-problem-detector-{host}"
        spec = {"priorityClassName": "system-node-critical", "containers": [container("pause")]}
        pod = cluster.create(make("v1", "Pod", name, "kube-system", spec=spec))
        binding = make("v1", "Binding", name, target={"name": host})
        cluster.call("POST", f"{path_of(pod)}/binding", binding)


def start_controllers(cluster: Cluster) -> None:
    storage = make("storage.k8s.io/v1", "StorageClass", "zonal", provisioner="stand-in.quorate.dev")
    storage |= {"volumeBindingMode": "WaitForFirstConsumer", "parameters": {"topology": ZONE}}
    storage["metadata"]["annotations"] = {"storageclass.kubernetes.io/is-default-class": "true"}
    cluster.create(storage)

    access = f"--kubeconfig={cluster.kubeconfig}"
    cluster.start("controllers", *program("controllers"), access)
    cluster.start(
        "kube-controller-manager",
        ROOT / "target/kubernetes/bin/kube-controller-manager",
        access,
        "--leader-elect=false",
        "--secure-port=0",
        "--controllers=replicationcontroller,garbagecollector",
    )


def start_quorate(cluster: Cluster) -> None:
    """Installs the chart without its Deployment, and runs Quorate with its permissions."""
    access = f"--kubeconfig={cluster.kubeconfig}"
    flags = f"""--include-crds --no-hooks --namespace=quorate-system
        --kube-version={cluster.call("GET", "/version")["gitVersion"]}
        --set=image.repository=example.invalid/quorate
        --set=config.profiles[0].schedulerName=default-scheduler"""
    render = [*program("helm"), access, "template", "quorate", str(ROOT / "deploy/chart")]
    parts = subprocess.check_output([*render, *flags.split()]).split(b"\n---\n")
    kept = b"\n---\n".join(part for part in parts if b"\nkind: Deployment\n" not in part)
    cluster.create(make("v1", "Namespace", "quorate-system"))
    create = [*program("kubectl"), access, f"--cache-dir={cluster.folder}", "create", "-f-"]
    subprocess.check_output(create, input=kept)

    path = "/api/v1/namespaces/quorate-system/serviceaccounts/quorate/token"
    token = cluster.call("POST", path, {"spec": {"expirationSeconds": 86400}})["status"]["token"]
    config = {
        "apiVersion": "quorate.dev/v1alpha1",
        "kind": "SchedulerConfiguration",
        "profiles": [{"schedulerName": "default-scheduler", "base": "database"}],
    }
    cluster.start(
        "quorate",
        QUORATE,
        "run",
        f"--config={cluster.write('quorate.json', config)}",
        f"--kubeconfig={cluster.write_kubeconfig('quorate', token)}",
        "--placeholder-priority-class=quorate-placeholder",
        "--http-port=0",
        # Nothing would restart a process that has lost its Lease on a busy machine.
        "--leader-elect=false",
    )


def publish_allocatable(cluster: Cluster) -> None:
    """Some specs add a resource to the capacity of a node, and expect the kubelet to offer it."""
    for name in NODES:
        found = cluster.call("GET", f"/api/v1/nodes/{name}")
        status = found["status"]
        if status["capacity"] != status["allocatable"]:
            removed = dict.fromkeys(status["allocatable"])
            cluster.set_status(found, {"allocatable": removed | status["capacity"]})


def run_specs(cluster: Cluster, focus: str) -> int:
    """Returns how many specs have passed, and exits if one fails."""
    flags = f"""--provider=skeleton --num-nodes={len(NODES)} --e2e-verify-service-account=false
        --dump-logs-on-failure=false --disable-log-dump --ginkgo.no-color --ginkgo.silence-skips
        --ginkgo.seed=1 --ginkgo.timeout=45m --ginkgo.json-report=report.json""".split()
    flags += [f"--kubeconfig={cluster.kubeconfig}", f"--ginkgo.skip={SKIPPED}"]
    flags += [rf"--ginkgo.focus=\[sig-scheduling\].*({focus})"]
    with subprocess.Popen([PROGRAMS / "e2e", *flags], cwd=cluster.folder) as suite:
        try:
            while suite.poll() is None:
                cluster.check_children()
                with suppress(OSError):
                    publish_allocatable(cluster)
                time.sleep(2)
        finally:
            suite.kill()
    if suite.returncode:
        sys.exit("The specs have failed.")

    specs = json.loads((cluster.folder / "report.json").read_text())[0]["SpecReports"]
    return sum(spec["LeafNodeType"] == "It" and spec["State"] == "passed" for spec in specs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("focus", nargs="?", default="", help="a pattern for the names of specs")
    focus = parser.parse_args().focus

    groups = "--runtime-config=scheduling.k8s.io/v1beta1=true"
    with running(GATES, groups, "--disable-admission-plugins=PodGroupProtection") as cluster:
        add_mutations(cluster)
        add_nodes(cluster)
        start_controllers(cluster)
        if JUDGE:
            config = configuration(schedulerName="default-scheduler")
            cluster.start_scheduler("kube-scheduler", config, GATES)
        else:
            start_quorate(cluster)
        passed = run_specs(cluster, focus)

    # A spec skips itself if the cluster lacks something.
    expected = 1 if focus else SPECS
    if passed < expected:
        sys.exit(f"Only {passed} of {expected} specs have run.")


if __name__ == "__main__":
    main()
