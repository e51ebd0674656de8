//! A forecast never calls an extender.

use crate::clusters::etcd::placed_etcd;
use crate::command::saved_as;
use crate::simulator::{check, run};

#[test]
#[ignore = "needs more time"]
fn a_forecast_does_not_promise_the_return_of_a_pod_that_is_older_than_the_extender() {
    let dump = placed_etcd(|item| {
        if item["kind"] == "PersistentVolume" {
            item["spec"]["nodeAffinity"].take();
        }
    });
    let config = "{apiVersion: quorate.dev/v1alpha1, kind: SchedulerConfiguration, \
                  extenders: [{urlPrefix: 'http://x.invalid', filterVerb: filter}]}";
    let config = saved_as("extender.yaml", config);
    for event in ["lose", "drain -l"] {
        let line = format!("what-if {event} topology.kubernetes.io/zone=a {dump}");
        run(&line).omits("an extender");
        check(&format!("{line} {config}"), 0, &["depends on an extender"]);
    }
}
