//! Tests that invalid values are rejected, with a message that names field, value and expectation.

use super::*;

fn check(lines: &str, expected: &str) {
    let error = loaded(lines).unwrap_err();
    assert_eq!(error.to_string(), expected, "{lines}");
}

/// The error of a file with one profile whose `plugins` are these.
fn check_plugins(plugins: &str, expected: &str) {
    let expected = format!("profiles[0].plugins.{expected}");
    check(&format!("profiles: [{{plugins: {{{plugins}}}}}]"), &expected);
}

#[test]
fn numbers_out_of_range_are_rejected() {
    check("parallelism: 0", "parallelism: 0 is not greater than 0");
    check("clientConnection: {burst: -1}", "clientConnection.burst: -1 is not 0 or greater");
    check("percentageOfNodesToScore: 101", "percentageOfNodesToScore: 101 is not from 0 to 100");
    check(
        "profiles: [{percentageOfNodesToScore: -1}]",
        "profiles[0].percentageOfNodesToScore: -1 is not from 0 to 100",
    );
}

#[test]
fn an_invalid_backoff_is_rejected() {
    check("podInitialBackoffSeconds: 0", "podInitialBackoffSeconds: 0 is not greater than 0");
    check("podInitialBackoffSeconds: -5", "podInitialBackoffSeconds: -5 is not greater than 0");
    check(
        "podInitialBackoffSeconds: 11",
        "podMaxBackoffSeconds: 10 is not at least podInitialBackoffSeconds, 11",
    );
    check(
        "podInitialBackoffSeconds: 5\npodMaxBackoffSeconds: 4",
        "podMaxBackoffSeconds: 4 is not at least podInitialBackoffSeconds, 5",
    );
    loaded("podInitialBackoffSeconds: 5\npodMaxBackoffSeconds: 5").unwrap();
    loaded("podMaxBackoffSeconds: 9223372036854775807").unwrap();
}

#[test]
fn an_invalid_lease_is_rejected_only_with_leader_election() {
    check(
        "leaderElection: {leaseDuration: 10s}",
        "leaderElection.leaseDuration: \"10s\" is not longer than renewDeadline, 10s",
    );
    check(
        "leaderElection: {retryPeriod: -1s}",
        "leaderElection.retryPeriod: \"-1s\" is not longer than 0s",
    );
    check(
        "leaderElection: {resourceLock: endpoints}",
        "leaderElection.resourceLock: \"endpoints\" is not leases, the only kind of lock",
    );
    check(
        "leaderElection: {renewDeadline: 12s, retryPeriod: 10s}",
        "leaderElection.renewDeadline: \"12s\" is not longer than 1.2 times retryPeriod, 10s",
    );
    check(
        "leaderElection: {resourceName: Quorate}",
        "leaderElection.resourceName: \"Quorate\" is not the name of an object",
    );
    check(
        "leaderElection: {resourceNamespace: a/b}",
        "leaderElection.resourceNamespace: \"a/b\" is not the name of a namespace",
    );
    loaded("leaderElection: {renewDeadline: 12.1s, retryPeriod: 10s}").unwrap();
    loaded("leaderElection: {leaderElect: false, resourceLock: endpoints}").unwrap();
    loaded("leaderElection: {leaseDuration: 0s, renewDeadline: 14s}").unwrap();
}

#[test]
fn leader_election_has_the_values_of_the_file_or_the_defaults() {
    let check = |lines: &str, expected: Option<(&str, &str, u64)>| {
        let election = loaded(lines).unwrap().leader_election;
        let found = election.as_ref().map(|election| {
            let lease = election.lease_duration;
            let renew = election.renew_deadline;
            (
                &*election.namespace,
                &*election.name,
                (lease + renew + election.retry_period).as_secs(),
            )
        });
        assert_eq!(found, expected, "{lines}");
    };
    check("", Some(("quorate-system", "quorate", 27)));
    check(
        "leaderElection: {resourceName: '', leaseDuration: 0s}",
        Some(("quorate-system", "quorate", 27)),
    );
    check(
        "leaderElection: {resourceName: db, resourceNamespace: infra, leaseDuration: 1m}",
        Some(("infra", "db", 72)),
    );
    check("leaderElection: {leaderElect: false}", None);
}

#[test]
fn an_invalid_extender_is_named_and_its_key_is_not() {
    for (fields, expected) in [
        ("bindVerb: bind", "bindVerb: \"bind\" is not supported: "),
        ("preemptVerb: preempt", "preemptVerb: \"preempt\" is not supported: "),
        ("prioritizeVerb: p", "weight: 0 is not positive"),
        ("filterVerb: f, urlPrefix: 'localhost:80'", "urlPrefix: \"localhost:80\" is not a URL"),
        ("urlPrefix: 'http://a:SECRET@x'", "urlPrefix: "),
        ("managedResources: [{name: cpu}]", "managedResources[0].name: "),
        ("managedResources: [{name: a.io/b}, {name: a.io/b}]", "managedResources[1].name: "),
        ("tlsConfig: {keyData: SECRET!}", "tlsConfig.keyData: (hidden): expected PEM"),
        ("tlsConfig: {key: SECRET}", "tlsConfig.key: unknown field"),
        ("tls: {keyData: SECRET}", "tls: unknown field"),
    ] {
        let error = loaded(&format!("extenders: [{{{fields}}}]")).unwrap_err().to_string();
        assert!(error.starts_with(&format!("extenders[0].{expected}")), "{error}");
        assert!(!error.contains("SECRET"), "{error}");
    }
}

#[test]
fn profile_names_are_required_and_unique() {
    let expected = "missing; expected the spec.schedulerName of its pods";
    check("profiles: [{schedulerName: a}, {}]", &format!("profiles[1].schedulerName: {expected}"));
    check("profiles: [{schedulerName: ''}]", &format!("profiles[0].schedulerName: {expected}"));
    check(
        "profiles: [{schedulerName: a}, {schedulerName: b}, {schedulerName: a}]",
        "profiles[2].schedulerName: \"a\" is already used at profiles[0].schedulerName; expected a \
         unique value",
    );
}

#[test]
fn an_unknown_plugin_is_rejected_everywhere() {
    let expected = "is not a known plugin; expected one of SchedulingGates, PrioritySort, \
        NodeName, NodeUnschedulable, TaintToleration, NodeAffinity, NodePorts, NodeResourcesFit, \
        VolumeRestrictions, NodeVolumeLimits, VolumeBinding, VolumeZone, PodTopologySpread, \
        InterPodAffinity, DefaultPreemption, NodeResourcesBalancedAllocation, ImageLocality, \
        NodeDeclaredFeatures, DefaultBinder, DeferredPodScheduling, DynamicResources, \
        GangScheduling, TopologyPlacementGenerator, PodGroupPodsCount";
    check_plugins(
        "score: {enabled: [{name: NodeAffinity}, {name: Coscheduling}]}",
        &format!("score.enabled[1].name: \"Coscheduling\" {expected}"),
    );
    check_plugins(
        "multiPoint: {enabled: [{name: '*'}]}",
        &format!("multiPoint.enabled[0].name: \"*\" {expected}"),
    );
    check_plugins(
        "reserve: {enabled: [{name: nodename}]}",
        &format!("reserve.enabled[0].name: \"nodename\" {expected}"),
    );
    check_plugins(
        "filter: {disabled: [{name: NodeNam}]}",
        &format!("filter.disabled[0].name: \"NodeNam\" {expected}"),
    );
    check_plugins(
        "filter: {enabled: [{name: EBSLimits}]}",
        &format!("filter.enabled[0].name: \"EBSLimits\" {expected}"),
    );
    check(
        "profiles: [{pluginConfig: [{name: Coscheduling, args: {}}]}]",
        &format!("profiles[0].pluginConfig[0].name: \"Coscheduling\" {expected}"),
    );
}

#[test]
fn invalid_weights_are_rejected() {
    check_plugins(
        "score: {enabled: [{name: NodeAffinity}, {name: ImageLocality, weight: -1}]}",
        "score.enabled[1].weight: -1 is not an integer from 0 to 2147483647",
    );
    check_plugins(
        "multiPoint: {enabled: [{name: NodeAffinity, weight: -2147483648}]}",
        "multiPoint.enabled[0].weight: -2147483648 is not an integer from 0 to 2147483647",
    );
    check_plugins(
        "score: {enabled: [{name: NodeAffinity, weight: 2147483648}]}",
        "score.enabled[0].weight: 2147483648 is not an integer of 32 bits",
    );
    check_plugins(
        "score: {enabled: [{name: NodeAffinity, weight: 1.5}]}",
        "score.enabled[0].weight: 1.5 is not an integer of 32 bits",
    );
}

#[test]
fn a_plugin_can_be_in_a_list_only_once() {
    check_plugins(
        "filter: {enabled: [{name: NodeName}, {name: NodeName}]}",
        "filter.enabled[1].name: \"NodeName\" is already used at \
         profiles[0].plugins.filter.enabled[0].name; expected a unique value",
    );
    check(
        "profiles: [{pluginConfig: [{name: NodeName}, {name: NodeName}]}]",
        "profiles[0].pluginConfig[1].name: \"NodeName\" is already used at \
         profiles[0].pluginConfig[0].name; expected a unique value",
    );
}

#[test]
fn a_plugin_can_be_enabled_only_at_its_extension_points() {
    check_plugins(
        "score: {enabled: [{name: NodeName}]}",
        "score.enabled[0].name: \"NodeName\" is not a plugin that implements the extension point \
         score",
    );
    check_plugins(
        "preFilter: {enabled: [{name: ImageLocality}]}",
        "preFilter.enabled[0].name: \"ImageLocality\" is not a plugin that implements the \
         extension point preFilter",
    );
    profile("permit: {enabled: [{name: NodeName}]}");
    profile("preFilter: {enabled: [{name: NodeName}]}");
}

#[test]
fn a_profile_has_one_queue_sort_plugin_and_one_bind_plugin() {
    check_plugins(
        "queueSort: {disabled: [{name: PrioritySort}]}",
        "queueSort: the enabled plugins are []; expected exactly one",
    );
    check_plugins(
        "multiPoint: {disabled: [{name: DefaultBinder}]}",
        "bind: the enabled plugins are []; expected exactly one",
    );
    let mut catalog = CATALOG.to_vec();
    catalog.push(plugin("OtherBinder", &[Point::Bind], 0));
    assert_eq!(
        load(&file(""), &catalog).unwrap_err().to_string(),
        "profiles[0].plugins.bind: the enabled plugins are [\"DefaultBinder\",\"OtherBinder\"]; \
         expected exactly one",
    );
}

#[test]
fn all_profiles_have_the_same_queue_sort_plugin() {
    let mut catalog = CATALOG.to_vec();
    catalog.push(plugin("OtherSort", &[Point::QueueSort], 0));
    let of = |name: &str, other: &str, args: &str| {
        format!(
            "{{schedulerName: {name}, plugins: {{queueSort: {{disabled: [{{name: {other}}}]}}}}, \
             pluginConfig: [{args}]}}",
        )
    };
    let check = |first: String, second: String, expected: &str| {
        let text = file(&format!("profiles: [{first}, {second}]"));
        assert_eq!(load(&text, &catalog).unwrap_err().to_string(), expected);
    };
    let rule = "is not the same for all profiles: they share one queue";
    check(
        of("a", "OtherSort", ""),
        of("b", "PrioritySort", ""),
        &format!("profiles[1].plugins.queueSort: \"OtherSort\" {rule}"),
    );
    check(
        of("a", "OtherSort", ""),
        of("b", "OtherSort", "{name: PrioritySort, args: {x: 1}}"),
        &format!("profiles[1].pluginConfig: {{\"x\":1}} {rule}"),
    );
}

#[test]
fn arguments_with_a_wrong_type_are_rejected() {
    let check = |args: &str, expected: &str| {
        let lines = format!("profiles: [{{pluginConfig: [{{name: NodeAffinity, args: {args}}}]}}]");
        check(&lines, &format!("profiles[0].pluginConfig[0].args{expected}"));
    };
    check("7", ": 7 is not a mapping");
    check("{kind: NodeAffinity}", ".kind: \"NodeAffinity\" is not NodeAffinityArgs");
    check(
        "{apiVersion: kubescheduler.config.k8s.io/v1beta3}",
        ".apiVersion: \"kubescheduler.config.k8s.io/v1beta3\" is not quorate.dev/v1alpha1 or \
         kubescheduler.config.k8s.io/v1",
    );
}
