//! The daemon schedules without the right to read quotas, and reads them once it has that right.

use std::fs;
use std::time::Duration;

use crate::command::quorate;
use crate::control_plane::{ControlPlane, Options, Signal, free_port, get, node, pod, wait_for};

const SOON: Duration = Duration::from_secs(90);
const ROLES: &str = include_str!("../../../deploy/rbac.yaml");
const REPAIR_ROLES: &str = include_str!("../../../config/overlays/repair/repair.yaml");
const RULES: &str = "
apiVersion: v1
kind: LimitRange
metadata: {name: team, namespace: shop, annotations: {password: hidden}}
spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Ti}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: team, namespace: shop, labels: {password: hidden}}
spec: {hard: {secrets: '5'}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: team}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: object.metadata.name != 'hidden'}]
";

#[test]
#[ignore = "needs the control plane"]
fn quotas_are_unknown_until_the_daemon_may_read_them() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    for namespace in ["quorate-system", "shop"] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.apply(RULES);
    cluster.create(&node("a1").build());

    let port = free_port();
    let recording = plane.file("recording").display().to_string();
    let http = format!("--http-port={port}");
    let flags = ["run", "--repair", "--cache-audit-interval=2s", &http, "--record", &recording];
    let mut daemon = plane.start_quorate(&flags);
    daemon.wait_for_line("so repair only proposes", SOON);
    wait_for("readiness", SOON, || (get(port, "/readyz")?.0 == 200).then_some(()));
    cluster.create(&pod("shop", "web").request("cpu", "1m").scheduler("quorate").build());
    cluster.wait_until_bound("shop", "web", SOON);
    let marks = |is_unread: bool| {
        let mark = format!(r#""is_unread":{is_unread}"#);
        fs::read_to_string(&recording).unwrap().matches(&mark).count()
    };
    assert_eq!([marks(true), marks(false)], [5, 0]);

    cluster.apply(REPAIR_ROLES);
    wait_for("all kinds to be read", SOON, || (marks(false) == 5).then_some(()));
    let mut ticks = 0;
    let metrics = wait_for("an audit of each rule", SOON, || {
        // An audit ends when the watch has reached its list, which takes a change of that kind.
        ticks += 1;
        cluster.apply(&RULES.replace("team", "tick").replace("hidden", &format!("tick{ticks}")));
        let (_, metrics) = get(port, "/metrics")?;
        let audited = |kind| metrics.contains(&format!("cache_audits_total{{kind=\"{kind}\"}}"));
        let kinds = ["resourcequotas", "limitranges", "validatingadmissionpolicies"];
        kinds.into_iter().all(audited).then_some(metrics.clone())
    });
    assert!(!metrics.contains("quorate_cache_differences_total{"), "{metrics}");
    assert!(daemon.end(Signal::Term).success());

    let recorded = fs::read_to_string(&recording).unwrap();
    for kind in ["ResourceQuota", "LimitRange", "ValidatingAdmissionPolicy"] {
        assert!(recorded.contains(&format!(r#"{{"Object":{{"{kind}":"#)), "{kind}");
    }
    assert!(!recorded.contains("hidden"));
    let replay = quorate(&["replay", &recording]);
    assert!(replay.status.success(), "{replay:?}");
}
