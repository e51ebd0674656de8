//! The answers of `what-if add`, and the nodes that `what-if lose` proposes.

use super::card::{self, Card};
use super::figures::Cells;
use super::headline::word;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::model::{NodeNames, all_of, counted, plain};
use crate::sim::capacity::{
    Capacity, Caveats, NamedDomain, NodePlan, NodesAfterLoss, Obstacle, ZoneRoom,
};
use crate::steps::{Label, capital, sentence};

const NAMES_SHOWN_MAX: usize = 4;

/// For example `4 more copies of etcd.yaml fit safely: zone c runs out of cpu first.`
pub(crate) fn capacity_verdict(capacity: &Capacity, name: &str) -> String {
    let Capacity { fit_safely, fit, is_complete, limit, obstacle, refusal, zones, unknown, .. } =
        capacity;
    let verb = |count: &usize| if *count == 1 { "fits" } else { "fit" };
    let safely = if unknown.is_empty() { "safely" } else { "safely, as far as is known" };
    let least = if *is_complete { "" } else { "at least " };
    let copies = |count: usize| {
        format!("{count} more {} of {name}", if count == 1 { "copy" } else { "copies" })
    };
    let counts = match (fit_safely, fit) {
        (_, 0) => format!("No further copy of {name} fits"),
        (0, _) => format!("{least}{} would fit, but none safely", copies(*fit)),
        _ if fit_safely == fit && *is_complete => {
            format!("{} {} {safely}", copies(*fit), verb(fit))
        }
        _ => format!(
            "{} {} {safely}, and {least}{} more would be unsafe",
            copies(*fit_safely),
            verb(fit_safely),
            fit.saturating_sub(*fit_safely)
        ),
    };
    let counts = capital(&counts);
    let cause = match (obstacle, limit) {
        (Some(obstacle), _) if *fit > 0 => Some(reason(obstacle)),
        (_, Some(limit)) => Some(limit_text(limit, zones)),
        (_, None) => refusal.clone().or_else(|| closed_zones(zones).next()).or_else(|| {
            let domain = capacity.stopped_by.as_ref()?;
            let others = word(&domain.level);
            Some(format!("{} would stop the next, as other {others}s lack room", loss_of(domain)))
        }),
    };
    cause.map_or_else(|| format!("{counts}."), |cause| format!("{counts}: {cause}."))
}

fn closed_zones(zones: &[ZoneRoom]) -> impl Iterator<Item = String> {
    let closed = zones.iter().filter(|zone| zone.resource.is_none());
    closed.filter_map(|it| {
        Some(format!("zone {} takes no member ({})", cell(&it.zone), it.refusal.as_ref()?))
    })
}

pub(crate) fn caveat_lines(caveats: &Caveats) -> Vec<String> {
    let zone = caveats.only_zone.iter();
    let zone =
        zone.map(|zone| format!("All nodes are in zone {zone}. If it fails, all databases stop."));
    let pods = counted(caveats.pending_before, "pending pod");
    let pending = (caveats.pending_before > 0)
        .then(|| format!("The room goes first to the {pods} of the cluster."));
    let closed = closed_zones(&caveats.closed_zones).map(|text| sentence(&text));
    zone.chain(closed).chain(pending).collect()
}

fn limit_text(limit: &ZoneRoom, zones: &[ZoneRoom]) -> String {
    let equal = zones.iter().filter(|it| (it.room, &it.resource) == (limit.room, &limit.resource));
    let names: Vec<_> = equal.map(|it| &it.zone).filter(|name| !name.is_empty()).collect();
    let resource = limit.resource.as_deref().unwrap_or_default();
    match names.as_slice() {
        [] => format!("the nodes run out of {resource}"),
        [only] => format!("zone {only} runs out of {resource} first"),
        _ => format!("zones {} run out of {resource} first", all_of(names, NAMES_SHOWN_MAX)),
    }
}

pub(crate) fn capacity_table(capacity: &Capacity, screen: &Screen) -> String {
    // If no zone takes a member, the verdict has the reason.
    let is_open = capacity.zones.iter().any(|zone| zone.resource.is_some());
    if !is_open {
        return not_known(&capacity.unknown, screen);
    }
    let rows = capacity.zones.iter().map(|zone| {
        let resource = cell(zone.resource.as_deref().unwrap_or_default());
        vec![cell(&zone.zone), zone.nodes.to_string(), zone.room.to_string(), resource]
    });
    let header = ["zone", "nodes", "room for members", "runs out of"].map(String::from).into();
    let title = match capacity.fit_safely {
        0 => "Now".to_owned(),
        count => format!("With {count} more"),
    };
    not_known(&capacity.unknown, screen)
        + &Cells { title, header, rows: rows.collect() }.text(screen)
}

fn not_known<'a>(gaps: impl IntoIterator<Item = &'a String>, screen: &Screen) -> String {
    let shown = gaps.into_iter().take(NAMES_SHOWN_MAX);
    shown.map(|gap| screen.wrap("", &format!("Not known: {gap}."))).collect()
}

/// The nodes for so many copies of the database with this name.
pub(crate) fn copies_verdict(plan: &NodePlan, count: usize, name: &str) -> String {
    if plan.copies_left == 0 {
        return nodes_verdict(plan, &format!("{count} more copies of {name}"));
    }
    let cause = plan.refusal.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
    let rest = match count - plan.copies_left {
        0 => String::new(),
        fit => format!(" {} to place {fit}.", action(plan)),
    };
    format!("More nodes of these pools cannot place {count} more copies of {name}{cause}.{rest}")
}

fn action(plan: &NodePlan) -> String {
    match plan.nodes() {
        0 => "The existing nodes are enough".to_owned(),
        count => format!("Add {}{}", counted(count, "node"), only_zone(plan)),
    }
}

/// Says where, because a full screen has no room for the table.
fn only_zone(plan: &NodePlan) -> String {
    match plan.add.as_slice() {
        [only] if !only.zone.is_empty() => format!(" in zone {}", plain(&only.zone)),
        _ => String::new(),
    }
}

/// `what` is the object of "to place".
fn nodes_verdict(plan: &NodePlan, what: &str) -> String {
    let action = action(plan);
    if plan.is_safe != Some(false) {
        let doubt = if plan.is_safe.is_some() { "" } else { ", as far as is known" };
        return format!("{action} to place {what} safely{doubt}.");
    }
    if let Some(first) = &plan.first_pending {
        let pods = match plan.pending {
            1 => format!("one of {what}: {first}"),
            count => format!("{count} of {what}, such as {first}"),
        };
        let rest =
            (!plan.add.is_empty()).then(|| format!(" {action} to spread the other lost pods."));
        return format!(
            "More nodes of these pools cannot place {pods}.{}",
            rest.unwrap_or_default()
        );
    }
    let failure = plan.stopped_by.as_ref().map_or("one failure".to_owned(), loss_of);
    let cause = plan.obstacle.as_ref().map_or(failure + " would still stop a database", reason);
    let rest = match plan.nodes() {
        0 => "More nodes would not help".to_owned(),
        _ => format!("{action} to come as close as they allow"),
    };
    format!("These pools cannot place {what} safely: {cause}. {rest}.")
}

/// What is not known, and the nodes if any are needed.
pub(crate) fn nodes_table(plan: &NodePlan, screen: &Screen) -> String {
    not_known(&plan.unknown, screen) + &additions(plan, &NodeNames::default(), screen)
}

fn additions(plan: &NodePlan, nodes: &NodeNames, screen: &Screen) -> String {
    if plan.add.is_empty() {
        return String::new();
    }
    let rows = plan.add.iter().map(|it| {
        vec![cell(&it.pool), cell(&it.zone), it.count.to_string(), cell(nodes.short(&it.like))]
    });
    let header = ["pool", "zone", "nodes to add", "same type as node"].map(String::from).into();
    Cells { title: String::new(), header, rows: rows.collect() }.text(screen)
}

/// One recommendation: the plan that places the most pods. Returns the ways to write it, the
/// shortest first. If no node is missing, only `--verbose` shows it.
pub(crate) fn nodes_after_loss_texts(
    found: &NodesAfterLoss,
    is_verbose: bool,
    call: &Invocation,
    screen: &Screen,
) -> Vec<String> {
    let plan = found.nodes_to_rebuild.as_ref().unwrap_or(&found.nodes);
    let is_rebuild = found.nodes_to_rebuild.is_some();
    let is_unsafe = plan.is_safe == Some(false) && plan.first_pending.is_none();
    if plan.nodes() == 0 && (!is_verbose || (!is_rebuild && plan.is_safe == Some(true))) {
        return Vec::new();
    }
    let (title, pods, risk) = match is_rebuild {
        true => ("the stranded pods would need new volumes", "them", "a new volume starts empty"),
        false if is_unsafe => ("the databases would be spread less safely", "", ""),
        false => ("the lost pods would need room on other nodes", "the lost pods", ""),
    };
    let fix = if is_unsafe { action(plan) } else { nodes_verdict(plan, pods) };
    let rest = if is_unsafe { "one more failure could still stop a database" } else { "" };
    let card = Card::new("If the loss were permanent", Tone::Warning, title);
    let card = match plan.nodes() {
        0 => card.say(Label::Impact, &fix).say(Label::Impact, rest).say(Label::Impact, risk),
        _ => (card.say(Label::Fix, &format!("only after a permanent loss: {fix}")))
            .say(Label::Risk, rest)
            .say(Label::Risk, risk),
    };
    let card = card::text([&card], call, screen);
    if plan.add.is_empty() {
        return vec![card];
    }
    let details = not_known(&plan.unknown, screen) + &additions(plan, &call.nodes, screen);
    vec![card.clone(), card + &details]
}

fn reason(obstacle: &Obstacle) -> String {
    match obstacle {
        Obstacle::NoDatabase => "the pods are no database that Quorate knows".to_owned(),
        Obstacle::Fragile => "a database has no redundancy".to_owned(),
        Obstacle::TooFewDomains { level } => {
            format!("too few {0}s have nodes, so a {0} failure would stop a database", word(level))
        }
        Obstacle::Unlabelled { level } => format!("some nodes have no label {level}"),
    }
}

fn loss_of(domain: &NamedDomain) -> String {
    format!("the loss of {} {}", word(&domain.level), domain.name)
}

fn cell(text: &str) -> String {
    if text.is_empty() { "-".to_owned() } else { plain(text) }
}
