"""Tests commands without a cluster: with extenders, devices, and objects of Kubernetes 1.38."""

import json
import tempfile
import unittest
from pathlib import Path
from typing import Any

from cluster import Json, quorate
from objects import configuration, node, pod
from standin import DISK, MANAGES_DISK, Extender, accepts_all

DUMPS = Path(__file__).parent / "dumps"


def output(*words: str | Path) -> str:
    result = quorate(*words)
    assert result.returncode in (0, 1), result.stderr
    return result.stdout


def simulated_node(*words: str | Path) -> Any:
    pods = json.loads(output("simulate", *words, "--output=json"))["pods"]
    return next(found["node"] for found in pods if found["name"] == "p")


class Extenders(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.extender = self.enterContext(Extender(accepts_all, managedResources=MANAGES_DISK))

    def tearDown(self) -> None:
        self.assertFalse(self.extender.calls)

    def write(self, name: str, content: Json) -> Path:
        (self.folder / name).write_text(json.dumps(content))
        return self.folder / name

    def check(self, settings: Json, refused_field: str = "") -> None:
        config = configuration({"urlPrefix": self.extender.config["urlPrefix"], **settings})
        result = quorate("check-config", self.write("config.json", config))
        self.assertEqual(result.returncode, 2 if refused_field else 0, result.stderr)
        self.assertIn(refused_field, result.stdout + result.stderr)

    def test_the_configuration_is_validated(self) -> None:
        self.check({"prioritizeVerb": "p", "weight": 1, "httpTimeout": "300000s"})
        self.check({"prioritizeVerb": "p"}, "weight")
        self.check({"filterVerbs": "f"}, "filterVerbs")

    def test_an_extender_may_not_bind_or_preempt(self) -> None:
        self.check({"filterVerb": "f", "bindVerb": "", "preemptVerb": ""})
        self.check({"filterVerb": "f", "bindVerb": "b"}, "bindVerb")
        self.check({"filterVerb": "f", "preemptVerb": "p"}, "preemptVerb")

    def test_image_locality_scores_without_pre_score(self) -> None:
        none = {"disabled": [{"name": "*"}]}
        plugins = {"preScore": none, "score": none | {"enabled": [{"name": "ImageLocality"}]}}
        file = self.write(
            "images.json",
            {
                "apiVersion": "kubescheduler.config.k8s.io/v1",
                "kind": "KubeSchedulerConfiguration",
                "profiles": [{"schedulerName": "images", "plugins": plugins}],
            },
        )
        scores = json.loads(output("check-config", file, "-o", "json"))["profiles"][0]["score"]
        self.assertEqual([score["name"] for score in scores], ["ImageLocality"])

    def test_simulate_ignores_the_managed_resource(self) -> None:
        config = self.write("config.json", configuration(self.extender.config))
        dump = {"apiVersion": "v1", "kind": "List", "items": [node("n1"), pod("p", limits=DISK)]}
        self.assertEqual(simulated_node(self.write("dump.json", dump), "--config", config), "n1")


class Devices(unittest.TestCase):
    def check(self, dump: str, pending: list[str]) -> None:
        """The forecast of a drain is right, or says that it is not known."""
        answer = json.loads(output("what-if", "drain", "c1", "--snapshot", DUMPS / dump, "-ojson"))
        if not any(answer[key] for key in ("mayStop", "mayBlock", "unknownDatabases")):
            self.assertEqual(answer["pendingMembers"], pending)

    def test_a_member_is_not_promised_a_node_without_its_device(self) -> None:
        self.check("device-drain.json", ["shop/etcd-2"])

    def test_a_member_is_not_called_pending_beside_a_free_device(self) -> None:
        self.check("claim-drain.json", [])


class NewerKubernetes(unittest.TestCase):
    def test_the_cpus_of_a_claim_count_before_the_kubelet_reports_them(self) -> None:
        self.assertEqual(simulated_node(DUMPS / "cpus-of-a-claim.json"), "b1")

    def test_a_spread_with_an_empty_selector_counts_all_pods(self) -> None:
        self.assertEqual(simulated_node(DUMPS / "spread-selects-all.json"), "b1")

    def test_an_ml_dsa_certificate_needs_a_declared_feature(self) -> None:
        self.assertEqual(simulated_node(DUMPS / "certificate-needs-feature.json"), "b1")

    def test_an_unknown_field_in_a_term_keeps_the_pod_pending(self) -> None:
        self.assertEqual(simulated_node(DUMPS / "unknown-field-in-term.json"), "")

    def test_fix_leaves_no_outdated_pods_to_the_strategy_recreate(self) -> None:
        script = output("fix", "shop/etcd", "--snapshot", DUMPS / "recreate.json", "--commands")
        strategy = "Recreate"
        outdated = 0
        for line in script.splitlines():
            if line.lstrip().startswith("#"):
                continue
            if "kubectl patch" in line and "statefulset" in line:
                patch = json.loads(line.split("'")[1])["spec"]
                strategy = patch.get("updateStrategy", {}).get("type", strategy)
                outdated = 3 if "template" in patch else outdated
            elif "/eviction " in line:
                outdated -= 1
            self.assertFalse(strategy == "Recreate" and outdated > 0, line)


if __name__ == "__main__":
    unittest.main(verbosity=2)
