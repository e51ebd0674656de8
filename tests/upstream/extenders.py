"""Tests a scheduler with stand-in extenders on a real API server."""

import base64
import ssl
import time
import unittest

from certificates import SERVER_NAME, server_context
from cluster import JUDGE, Json, path_of
from objects import condition, configuration, container, make, node, pod
from standin import (
    DISK,
    HANG,
    MANAGES_DISK,
    REASON,
    Call,
    Extender,
    Raw,
    Verb,
    accepts,
    accepts_all,
    endless,
    scores,
    with_status,
)
from trial import QUIET_SECONDS, SCHEDULER, Trial, only_quorate


class Protocol(Trial):
    def test_the_extender_chooses_among_the_nodes_that_fit(self) -> None:
        self.add_choice()
        self.add(node("n4", cpu="500m"), node("n5", taint="NoSchedule"))
        extender = self.serve(Extender(accepts("n2", "n3"), scores(n3=10)))
        self.start()
        self.check_bound("p", "n3")
        self.assertEqual(extender.first("filter").nodes, ["n1", "n2", "n3"])
        self.assertEqual(extender.first("prioritize").nodes, ["n2", "n3"])
        self.assertFalse(any(call.body["Nodes"] for call in extender.calls))

    def test_requests_have_whole_objects_and_answers_any_letter_case(self) -> None:
        def size(item: Json) -> int:
            return int(item["metadata"]["annotations"]["disk"])

        def by_size(call: Call) -> Json:
            items = call.body["Nodes"]["items"]
            return {
                "nodes": {"items": [item for item in items if size(item) >= size(call.body["Pod"])]}
            }

        for name, disk in {"n1": "5", "n2": "50", "n3": "9"}.items():
            self.add(node(name, annotations={"disk": disk}))
        self.add(pod("p", prefers=["n1"], limits=DISK, annotations={"disk": "10"}))
        self.serve(Extender(by_size, nodeCacheCapable=False, managedResources=MANAGES_DISK))
        self.start()
        self.check_bound("p", "n2")

    def test_a_refused_pod_is_offered_the_node_as_it_is_now(self) -> None:
        def with_disk(call: Call) -> Json:
            items = call.body["Nodes"]["items"]
            ready = [item for item in items if item["metadata"]["annotations"]["disk"] == "ready"]
            return {"nodes": {"items": ready}}

        host = node("n1", annotations={"disk": "missing"})
        self.add(host, pod("p"))
        extender = self.serve(Extender(with_disk, nodeCacheCapable=False))
        self.start()
        self.check_pending("p", "Unschedulable", "")
        self.cluster.call("PATCH", path_of(host), {"metadata": {"annotations": {"disk": "ready"}}})
        earlier = len(extender.calls)
        self.check_bound("p", "n1")
        # One call may have been on its way.
        self.assertLessEqual(len(extender.calls), earlier + 2)

    def test_the_condition_quotes_a_refusal(self) -> None:
        self.add_choice()
        self.serve(Extender(accepts()))
        self.start()
        self.check_pending("p", "Unschedulable", REASON)

    def test_an_ignorable_extender_that_hangs_up_is_skipped(self) -> None:
        self.add_choice()
        extender = self.serve(Extender(lambda _: Raw(None), ignorable=True))
        self.start()
        self.check_bound("p", "n1")
        self.assertTrue(extender.calls)

    def test_an_ignorable_extender_comes_last(self) -> None:
        self.add_choice(prefers=["n1", "n2"])
        self.add(node("n4"))
        ignorable = self.serve(Extender(accepts("n1", "n3"), ignorable=True))
        required = self.serve(Extender(accepts("n2", "n3")))
        self.start()
        self.check_bound("p", "n3")
        self.assertEqual(required.first("filter").nodes, ["n1", "n2", "n3", "n4"])
        self.assertEqual(ignorable.first("filter").nodes, ["n2", "n3"])

    def test_210_points_beat_the_200_of_an_affinity(self) -> None:
        self.add_choice()
        self.serve(Extender(prioritize=scores(n2=3), weight=7))
        self.start()
        self.check_bound("p", "n2")

    def test_an_error_of_prioritize_is_ignored(self) -> None:
        self.add_choice(prefers=["n1", "n2"])
        extender = self.serve(Extender(accepts("n2", "n3"), lambda _: Raw(500), weight=5))
        self.start()
        self.check_bound("p", "n2")
        self.assertEqual(extender.first("prioritize").nodes, ["n2", "n3"])

    def test_a_pod_without_a_managed_resource_causes_no_call(self) -> None:
        self.add_choice()
        extender = self.serve(Extender(accepts(), scores(), managedResources=MANAGES_DISK))
        self.start()
        self.check_bound("p", "n1")
        self.assertFalse(extender.calls)

    def test_the_limit_of_an_init_container_causes_a_call(self) -> None:
        self.add_choice(initContainers=[container("init", limits=DISK)])
        self.serve(Extender(accepts("n2"), managedResources=MANAGES_DISK))
        self.start()
        self.check_bound("p", "n2")

    def test_an_empty_answer_refuses_all_nodes_until_the_next_call(self) -> None:
        def like_csi_baremetal(call: Call) -> Json:
            return accepts("n3")(call) if len(extender.calls) > 1 else {}

        self.add_choice()
        extender = self.serve(Extender(like_csi_baremetal, nodeCacheCapable=False, ignorable=True))
        self.start()
        self.check_bound("p", "n3")

    def test_a_pod_preempts_if_the_free_node_is_refused(self) -> None:
        self.add(node("n1"), node("n2"), pod("low", cpu="4", nodeName="n2"))
        self.add(pod("p", priorityClassName="high"))
        self.serve(Extender(accepts("n2", refusals="FailedAndUnresolvableNodes")))
        self.start()
        self.check_bound("p", "n2")
        self.assertNotIn("low", self.pods())


class BadAnswers(Trial):
    def check(self, verb: Verb, text: str = "", timeout: str = "5s") -> Call:
        """The pod gets one short event, and is bound once the extender has recovered."""
        self.add_choice()
        extender = self.serve(Extender(verb, httpTimeout=timeout))
        self.start()
        self.check_pending("p", "SchedulerError", text)
        self.assertFalse(extender.first("filter").is_open)

        uid = self.pods()["p"]["metadata"]["uid"]
        path = f"/api/v1/events?fieldSelector=involvedObject.uid={uid},reason=FailedScheduling"
        events = self.cluster.wait_for("an event", lambda: self.cluster.call("GET", path)["items"])
        if not JUDGE:
            messages = {event["message"] for event in events}
            self.assertEqual(len(messages), 1, messages)
            self.assertRegex(messages.pop(), f"(?i)extender.*{text}")
            self.assertLess(len(condition(self.pods()["p"])["message"]), 1024)

        extender.verbs["filter"] = accepts("n2")
        self.check_bound("p", "n2")
        return extender.first("filter")

    def test_an_error_wins_over_the_nodes_beside_it(self) -> None:
        self.check(lambda call: accepts_all(call) | {"Error": REASON}, REASON)

    def test_a_wrong_status_is_an_error(self) -> None:
        self.check(lambda call: with_status(503, accepts_all(call)), " 503")

    def test_broken_json_is_an_error(self) -> None:
        self.check(lambda _: Raw(200, [b'{"NodeNames": ["n1"']))

    def test_an_unknown_node_is_an_error(self) -> None:
        self.check(lambda _: {"NodeNames": ["n1", "elsewhere"]}, "elsewhere")

    def test_a_call_without_an_answer_times_out(self) -> None:
        self.check(lambda _: HANG, timeout="1s")

    def test_a_slow_endless_body_times_out(self) -> None:
        self.check(lambda _: Raw(200, endless(1, 0.1)), timeout="1s")

    @only_quorate
    def test_a_fast_endless_body_is_cut_off(self) -> None:
        call = self.check(lambda _: Raw(200, endless(1 << 20, 0.02)), timeout="20s")
        self.assertLess(call.sent_bytes, 128 << 20)


class Tls(Trial):
    def setUp(self) -> None:
        super().setUp()
        self.context = server_context(self.cluster.folder)
        self.add_choice()

    def serve_tls(self, **settings: str) -> Extender:
        settings["serverName"] = SERVER_NAME
        return self.serve(
            Extender(accepts("n2"), tls=self.context, enableHTTPS=True, tlsConfig=settings)
        )

    def data(self, file: str) -> str:
        return base64.b64encode((self.cluster.folder / file).read_bytes()).decode()

    def test_the_authority_and_the_name_come_from_the_configuration(self) -> None:
        self.serve_tls(caFile=str(self.cluster.folder / "server-ca.crt"))
        self.start()
        self.check_bound("p", "n2")

    def test_a_server_of_another_authority_gets_no_request(self) -> None:
        extender = self.serve_tls(caData=self.data("client-ca.crt"))
        self.start()
        self.check_pending("p", "SchedulerError", "certificate")
        self.assertFalse(extender.calls)

    def test_the_key_of_the_client_is_in_no_log_or_recording(self) -> None:
        self.context.verify_mode = ssl.CERT_REQUIRED
        key = self.data("client.key")
        self.serve_tls(
            caData=self.data("server-ca.crt"), certData=self.data("client.crt"), keyData=key
        )
        self.start("-v=0" if JUDGE else "--log-level=trace")
        self.check_bound("p", "n2")
        self.cluster.stop(SCHEDULER)

        written = self.cluster.log(SCHEDULER)
        if not JUDGE:
            recorded = self.recording.read_text(errors="replace")
            # A search in a compressed recording would prove nothing.
            self.assertIn("urlPrefix", recorded)
            written += recorded
        line = base64.b64decode(key).splitlines()[2]
        for form in (key, line.decode(), ",".join(map(str, line))):
            self.assertFalse(form in written.replace(" ", ""), "the key was written")


@only_quorate
class Design(Trial):
    def test_a_member_does_not_wait_for_a_refused_node(self) -> None:
        self.add_database()
        self.serve(Extender(accepts("a1", "a2", "b1")))
        self.start(base="database")
        self.check_bound("etcd-2", "a2")

    def test_a_member_waits_for_a_full_node_that_is_accepted(self) -> None:
        self.add_database()
        self.add(pod("other", cpu="4", nodeName="c1", priorityClassName="high"))
        extender = self.serve(Extender(accepts_all))
        self.start(base="database")
        self.check_pending("etcd-2", "Unschedulable")
        self.assertNotIn("c1", extender.first("filter").nodes)

    def test_safety_comes_before_5000_points(self) -> None:
        self.add_database()
        extender = self.serve(Extender(accepts_all, scores(a2=100, c1=5), weight=5))
        self.start(base="database")
        self.check_bound("etcd-2", "c1")
        self.assertTrue(extender.calls)

    def test_no_pod_is_evicted_from_a_refused_node(self) -> None:
        self.add(node("n1"), pod("low", cpu="4", nodeName="n1"), pod("p", priorityClassName="high"))
        self.serve(Extender(accepts()))
        self.start(base="database")
        self.check_pending("p", "Unschedulable")
        self.assertIn("low", self.pods())

    def test_a_call_that_hangs_delays_no_other_namespace(self) -> None:
        def answer(call: Call) -> object:
            return HANG if call.pod == "slow" else accepts("n2")(call)

        self.add(node("n1"), node("n2"), node("n3"), pod("slow", "other"))
        extender = self.serve(Extender(answer, httpTimeout="15s"))
        self.start(base="database")
        self.cluster.wait_for("the first call", lambda: extender.calls)
        self.add(pod("p", prefers=["n1"]))
        self.check_bound("p", "n2")
        self.assertEqual([call.is_open for call in extender.calls if call.pod == "slow"], [True])
        self.assertFalse(condition(self.pods()["slow"]))

    def test_a_standby_makes_no_call_until_it_leads(self) -> None:
        lease = make("coordination.k8s.io/v1", "Lease", "held", "quorate-system")
        self.add(lease | {"spec": {"holderIdentity": "another", "leaseDurationSeconds": 3600}})
        self.add_choice()
        extender = self.serve(Extender(accepts("n2"), scores()))
        self.start("--leader-elect=true", "--leader-elect-resource-name=held")
        self.wait_for_log("All kinds are listed.")
        time.sleep(QUIET_SECONDS)
        self.assertFalse(extender.calls)

        self.cluster.call("PATCH", path_of(lease), {"spec": {"holderIdentity": ""}})
        self.check_bound("p", "n2")

    def test_a_shadow_makes_no_call(self) -> None:
        self.add_database()
        extender = self.serve(Extender(accepts_all, scores()))
        config = configuration(extender.config, base="database")
        self.cluster.start_scheduler("quorate", config, "--shadow")
        self.wait_for_log("All kinds are listed.")
        time.sleep(QUIET_SECONDS)
        self.cluster.create(make("v1", "Binding", "etcd-2", "default", target={"name": "c1"}))
        self.wait_for_log("A member was bound.")
        self.assertFalse(extender.calls)


if __name__ == "__main__":
    unittest.main(verbosity=2)
