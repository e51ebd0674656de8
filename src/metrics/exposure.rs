//! What the databases of the cluster are exposed to, labelled by level only: there may be any
//! number of groups.

use prometheus::{GaugeVec, IntCounterVec};

use super::{Family, METRICS, Registered};

/// The gauges, and how often a member was placed at a level that was given up.
pub(super) struct Exposure {
    degraded_placements: IntCounterVec,
    databases: GaugeVec,
    databases_at_risk: GaugeVec,
    groups: GaugeVec,
    groups_down: GaugeVec,
    groups_unknown: GaugeVec,
    groups_lost_by_one_domain: GaugeVec,
    groups_degraded: GaugeVec,
    quorums_lost_max: GaugeVec,
    quorums_lost_sum: GaugeVec,
    two_hosts: GaugeVec,
    copysets: GaugeVec,
    scatter_width_mean: GaugeVec,
    scatter_width_max: GaugeVec,
    primaries_max: GaugeVec,
}

const DEGRADED_PLACEMENTS: Family = Family {
    name: "quorate_degraded_placements_total",
    labels: &["level"],
    help: "Members placed in a domain whose failure would then stop their group.",
};
const DATABASES: Family = Family {
    name: "quorate_databases",
    labels: &["verdict"],
    help: "Databases by the verdict of the audit on their worst requirement.",
};
const DATABASES_AT_RISK: Family = Family {
    name: "quorate_databases_at_risk",
    labels: &["level"],
    help: "Working databases that would stop if one domain of the level failed.",
};
const GROUPS: Family = Family {
    name: "quorate_groups",
    labels: &[],
    help: "Replica groups that can lose at least one voter.",
};
const GROUPS_DOWN: Family = Family {
    name: "quorate_groups_down",
    labels: &[],
    help: "Replica groups that have no quorum now.",
};
const GROUPS_UNKNOWN: Family = Family {
    name: "quorate_groups_unknown",
    labels: &[],
    help: "Replica groups that cannot be judged, for example because a node lacks its zone.",
};
const GROUPS_LOST_BY_ONE_DOMAIN: Family = Family {
    name: "quorate_groups_hanging_on_one_domain",
    labels: &["level"],
    help: "Replica groups that would stop if one domain of the level failed.",
};
const GROUPS_DEGRADED: Family = Family {
    name: "quorate_groups_degraded",
    labels: &["level"],
    help: "Replica groups that are not spread over the level as their rule requires.",
};
const QUORUMS_LOST_MAX: Family = Family {
    name: "quorate_quorums_lost_by_one_domain_max",
    labels: &["level"],
    help: "Replica groups that would stop if the worst domain of the level failed.",
};
const QUORUMS_LOST_SUM: Family = Family {
    name: "quorate_quorums_lost_by_one_domain_sum",
    labels: &["level"],
    help: "Replica groups that would stop, summed over the failure of each single domain.",
};
const TWO_HOSTS: Family = Family {
    name: "quorate_two_hosts_loss_probability",
    labels: &[],
    help: "Probability that a group stops if two random hosts fail.",
};
const COPYSETS: Family = Family {
    name: "quorate_copysets",
    labels: &[],
    help: "Pairs of hosts whose failure would stop a group.",
};
const SCATTER_WIDTH_MEAN: Family = Family {
    name: "quorate_scatter_width_mean",
    labels: &[],
    help: "Number of other hosts with which a host shares replica groups, on average.",
};
const SCATTER_WIDTH_MAX: Family = Family {
    name: "quorate_scatter_width_max",
    labels: &[],
    help: "Largest number of other hosts with which a host shares replica groups.",
};
const PRIMARIES_MAX: Family = Family {
    name: "quorate_primaries_per_host_max",
    labels: &[],
    help: "Largest number of primaries on one host.",
};

impl Exposure {
    pub(super) fn new(all: &mut Registered) -> Self {
        Self {
            degraded_placements: all.counters(DEGRADED_PLACEMENTS),
            databases: all.gauges(DATABASES),
            databases_at_risk: all.gauges(DATABASES_AT_RISK),
            groups: all.gauges(GROUPS),
            groups_down: all.gauges(GROUPS_DOWN),
            groups_unknown: all.gauges(GROUPS_UNKNOWN),
            groups_lost_by_one_domain: all.gauges(GROUPS_LOST_BY_ONE_DOMAIN),
            groups_degraded: all.gauges(GROUPS_DEGRADED),
            quorums_lost_max: all.gauges(QUORUMS_LOST_MAX),
            quorums_lost_sum: all.gauges(QUORUMS_LOST_SUM),
            two_hosts: all.gauges(TWO_HOSTS),
            copysets: all.gauges(COPYSETS),
            scatter_width_mean: all.gauges(SCATTER_WIDTH_MEAN),
            scatter_width_max: all.gauges(SCATTER_WIDTH_MAX),
            primaries_max: all.gauges(PRIMARIES_MAX),
        }
    }
}

/// The figures of one level.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct LevelFigures {
    pub groups_lost_by_one_domain: usize,
    pub groups_degraded: usize,
    pub quorums_lost_max: usize,
    pub quorums_lost_sum: usize,
}

/// The figures of the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct ClusterFigures {
    pub groups: usize,
    pub two_hosts_loss_probability: f64,
    pub copysets: usize,
    pub scatter_width_mean: f64,
    pub scatter_width_max: usize,
    pub primaries_max: u32,
}

/// A member was placed in a domain whose failure would stop its group.
pub(crate) fn degraded_placement(level: &str) {
    METRICS.exposure.degraded_placements.with_label_values(&[level]).inc();
}

/// Sets the numbers of groups that do not serve, and of those that cannot be judged.
pub(crate) fn group_health(down: usize, unknown: usize) {
    METRICS.exposure.groups_down.with_label_values::<&str>(&[]).set(down as f64);
    METRICS.exposure.groups_unknown.with_label_values::<&str>(&[]).set(unknown as f64);
}

/// Sets the numbers of databases with each verdict, and of those at risk at each level.
pub(crate) fn databases(by_verdict: &[(&str, usize)], by_level: &[(&str, usize)]) {
    let Exposure { databases, databases_at_risk, .. } = &METRICS.exposure;
    databases_at_risk.reset();
    for (gauge, counts) in [(databases, by_verdict), (databases_at_risk, by_level)] {
        for (label, count) in counts {
            gauge.with_label_values(&[label]).set(*count as f64);
        }
    }
}

/// The groups have been counted. Levels that no longer exist are removed.
pub(crate) fn exposure<'a>(
    cluster: &ClusterFigures,
    levels: impl IntoIterator<Item = (&'a str, LevelFigures)>,
) {
    let gauges = &METRICS.exposure;
    let set = |gauge: &GaugeVec, value: f64| gauge.with_label_values::<&str>(&[]).set(value);
    set(&gauges.groups, cluster.groups as f64);
    set(&gauges.two_hosts, cluster.two_hosts_loss_probability);
    set(&gauges.copysets, cluster.copysets as f64);
    set(&gauges.scatter_width_mean, cluster.scatter_width_mean);
    set(&gauges.scatter_width_max, cluster.scatter_width_max as f64);
    set(&gauges.primaries_max, f64::from(cluster.primaries_max));
    let by_level = [
        &gauges.groups_lost_by_one_domain,
        &gauges.groups_degraded,
        &gauges.quorums_lost_max,
        &gauges.quorums_lost_sum,
    ];
    by_level.iter().for_each(|gauge| gauge.reset());
    for (level, figures) in levels {
        let values = [
            figures.groups_lost_by_one_domain,
            figures.groups_degraded,
            figures.quorums_lost_max,
            figures.quorums_lost_sum,
        ];
        for (gauge, value) in by_level.iter().zip(values) {
            gauge.with_label_values(&[level]).set(value as f64);
        }
    }
}
