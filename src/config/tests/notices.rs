//! Tests that settings without effect are listed, and no others.

use super::*;

fn check(lines: &str, expected: &[&str]) {
    assert_eq!(loaded(lines).unwrap().notices, expected, "{lines}");
}

fn check_profile(lines: &str, expected: &[&str]) {
    let config = loaded(&format!("profiles: [{{{lines}}}]")).unwrap();
    assert_eq!(config.profiles[0].notices, expected, "{lines}");
}

#[test]
fn settings_of_the_process_without_effect_are_listed() {
    check(
        "parallelism: 8\nenableProfiling: true\nleaderElection: {leaderElect: true}\n\
         clientConnection: {qps: 5}\nenableContentionProfiling: true\ndelayCacheUntilActive: true\n\
         percentageOfNodesToScore: 50",
        &[
            "parallelism: has no effect: one thread makes all decisions",
            "clientConnection: has no effect: the flag --kubeconfig selects the API server",
            "enableProfiling: has no effect: there is no endpoint for profiles",
            "enableContentionProfiling: has no effect: there is no endpoint for profiles",
            "delayCacheUntilActive: has no effect: standbys always keep their cache up to date",
            "percentageOfNodesToScore: 50 has no effect: all nodes are considered for every pod",
        ],
    );
}

#[test]
fn the_lease_of_kube_scheduler_is_pointed_out() {
    check(
        "leaderElection: {resourceName: kube-scheduler, resourceNamespace: kube-system}",
        &["leaderElection.resourceName: kube-scheduler uses the lease of this name: only one \
             of the two programs will schedule"],
    );
    check("leaderElection: {resourceName: kube-scheduler, resourceNamespace: other}", &[]);
    let off = "{resourceName: kube-scheduler, resourceNamespace: kube-system, leaderElect: false}";
    check(&format!("leaderElection: {off}"), &[]);
}

#[test]
fn settings_with_default_values_are_not_listed() {
    check(
        "enableProfiling: false\ndelayCacheUntilActive: false\npercentageOfNodesToScore: 100\n\
         extenders: []\npodMaxBackoffSeconds: 20",
        &[],
    );
    check("percentageOfNodesToScore: 0", &[]);
    check_profile(
        "percentageOfNodesToScore: 100, plugins: {score: {disabled: [{name: '*'}]}}",
        &[],
    );
    check_profile("plugins: {postFilter: {disabled: [{name: '*'}]}}", &[]);
}

#[test]
fn an_extension_point_that_a_plugin_lacks_in_quorate_is_listed() {
    check_profile(
        "plugins: {preScore: {enabled: [{name: NodeAffinity}]}, score: {disabled: [{name: '*'}]}}",
        &["profiles[0].plugins.preScore.enabled[0]: has no effect: NodeAffinity does not run at \
             preScore"],
    );
}

#[test]
fn a_plugin_that_is_disabled_with_its_pre_filter_is_listed() {
    check_profile(
        "plugins: {preFilter: {disabled: [{name: NodePorts}, {name: DynamicResources}]}}",
        &["profiles[0].plugins.preFilter.disabled: also disables filter for NodePorts"],
    );
    let both = "plugins: {preScore: {disabled: [{name: '*'}]}, score: {disabled: [{name: '*'}]}}";
    check_profile(both, &[]);
}

#[test]
fn weights_without_effect_are_listed() {
    check_profile(
        "plugins: {filter: {enabled: [{name: NodeName, weight: 3}]}, \
         multiPoint: {enabled: [{name: NodePorts, weight: 2}, {name: NodeAffinity, weight: 2}]}}",
        &[
            "profiles[0].plugins.filter.enabled[0].weight: has no effect: NodeName does not \
             score nodes there",
            "profiles[0].plugins.multiPoint.enabled[0].weight: has no effect: NodePorts does not \
             score nodes there",
        ],
    );
}

#[test]
fn arguments_of_plugins_that_do_not_run_are_listed() {
    check_profile(
        "plugins: {multiPoint: {disabled: [{name: ImageLocality}]}}, \
         pluginConfig: [{name: DynamicResources, args: {}}, {name: ImageLocality, args: {}}, \
         {name: NodeName, args: {}}, {name: VolumeZone}]",
        &[
            "profiles[0].pluginConfig[0].args: has no effect: DynamicResources is not supported",
            "profiles[0].pluginConfig[1].args: has no effect: ImageLocality is not enabled",
        ],
    );
}

#[test]
fn former_plugins_can_be_disabled() {
    check_profile(
        "plugins: {filter: {disabled: [{name: EBSLimits}]}}",
        &["profiles[0].plugins.filter.disabled[0]: has no effect: EBSLimits no longer \
             exists"],
    );
}
