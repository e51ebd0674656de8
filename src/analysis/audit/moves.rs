//! Members that have to go elsewhere, and how each gets there.

use super::new_volumes::{data_loss, early_class, missing_volume};
use super::objects::Target;
use super::report::Remedy;
use super::{pinned, words};
use crate::groups::{Membership, PLACEHOLDERS, Preset, PresetRemedy, VerifiedBy};
use crate::model::{OrderBy, PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding, LevelDomains};
use crate::snapshot::{Domain, Member, NodeSet, View};

/// When the next member can move.
const READY: &str = "all members are ready again";
const COPIED: &str = "all members are ready again and the new one has copied its data";

/// One member.
#[derive(Debug)]
pub(super) struct SuggestedMove<'a> {
    pub member: &'a Member,
    /// Its volume cannot be reached from anywhere else.
    pub is_pinned: bool,
    /// The nodes where it would be one member too many.
    pub full: NodeSet,
    /// The nodes that it can go to.
    pub nodes: NodeSet,
    /// How many members its group should have.
    pub size: u32,
}

/// The members that have to leave these domains, the widest first, so that none can stop the group:
/// replicas before primaries, and those without a pinned volume before others.
pub(super) fn moves<'a>(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &'a GroupStanding<'_>,
    crowded: &[(&LevelDomains, Domain)],
) -> Vec<SuggestedMove<'a>> {
    let voters = group.voters();
    let mut moves: Vec<SuggestedMove<'a>> = Vec::new();
    for (level, domain) in crowded {
        let is_moved =
            |member: &Member| moves.iter().any(|moved| moved.member.pod.uid == member.pod.uid);
        let here = voters
            .iter()
            .copied()
            .filter(|member| level.domain(member.node) == Some(*domain) && !is_moved(member));
        let mut here: Vec<&Member> = here.collect();
        let pinned = pinned::pinned(view, group, level, *domain, &here);
        let is_pinned =
            |member: &Member| pinned.iter().any(|other| other.pod.uid == member.pod.uid);
        // The last one goes first.
        here.order_by_key(|member| {
            let Membership { primary, rack, .. } = &member.membership;
            (!primary.is_one(), rack, !is_pinned(member))
        });
        let mut leaving = Vec::new();
        while group.is_lost_with(&here) {
            let Some(member) = here.pop() else { break };
            let full = group.full_for(domains, member);
            let outside = pinned::outside(group, level, *domain);
            let moved = SuggestedMove::pinned(member, group.size, full, outside);
            leaving.push(SuggestedMove { is_pinned: is_pinned(member), ..moved });
        }
        moves.extend(leaving);
    }
    moves
}

/// What a user does to move one member.
#[derive(Debug)]
pub struct Steps {
    /// What has to be there first; none if nothing is missing.
    pub first: Option<String>,
    pub text: String,
    /// What the commands destroy, in whole sentences but for the last full stop.
    pub warning: Option<String>,
    pub commands: Vec<String>,
    /// The commands that wait until the member is back; none where its pod gets another name.
    pub awaited: Vec<String>,
    /// The commands for when it is back.
    pub afterwards: Vec<String>,
    /// What has to be true before the next member moves, to be read after `when`.
    pub until: String,
}

impl<'a> SuggestedMove<'a> {
    /// A member that gets a new volume. It goes to one of these nodes, if possible to one that is
    /// not full.
    pub(super) fn pinned(member: &'a Member, size: u32, full: NodeSet, nodes: NodeSet) -> Self {
        let mut better = nodes.clone();
        better.difference_with(&full);
        let nodes = if better.is_empty() { nodes } else { better };
        Self { member, is_pinned: true, full, nodes, size }
    }
}

impl SuggestedMove<'_> {
    /// The steps for this member; `other` stays where it is.
    pub(super) fn steps(
        &self,
        view: &View<'_>,
        preset: Option<&Preset>,
        fields: &PresetRemedy,
        target: &Target,
        other: Option<&Member>,
    ) -> Steps {
        let pod = &self.member.pod.key;
        if !self.is_pinned {
            let command = format!("kubectl delete --namespace {} pod/{}", pod.namespace, pod.name);
            let text = format!("delete pod {}, so that it is placed again", pod.name);
            let commands = vec![command];
            return Steps {
                first: None,
                text,
                warning: None,
                awaited: self.awaited(&commands, false),
                commands,
                afterwards: Vec::new(),
                until: READY.to_owned(),
            };
        }
        let replace = fields.replace.as_ref();
        let text = match replace.and_then(|replace| replace.how.as_ref()) {
            Some(how) if self.member.pod.has_claims() => {
                format!("give {} a new volume elsewhere. To do this, {how}", pod.name)
            }
            Some(how) => format!("replace {} on another node. To do this, {how}", pod.name),
            None if replace.is_some() => {
                let is_guess = replace.is_some_and(|replace| replace.by == VerifiedBy::Guess);
                let guess = if is_guess { " (these commands are untested)" } else { "" };
                format!("replace {}, so that it gets a new volume elsewhere{guess}", pod.name)
            }
            None => {
                let title = preset.map_or("the database", |preset| &*preset.title);
                format!(
                    "give {} a new volume elsewhere, as the documentation of {title} describes \
                     for a lost disk",
                    pod.name
                )
            }
        };
        let filled = |commands: &[Str]| -> Vec<String> {
            commands.iter().map(|command| self.filled(command, target, other)).collect()
        };
        let commands = replace.map_or_else(Vec::new, |replace| filled(&replace.commands));
        let is_moved = replace.is_some_and(|replace| replace.moves_data);
        let warning = match commands.is_empty() || is_moved {
            true => None,
            false => data_loss(view, &self.member.pod, other.filter(|_| self.size == 2)),
        };
        let copied = replace.and_then(|replace| replace.copied.as_ref());
        Steps {
            first: missing_volume(view, &self.member.pod, &self.nodes),
            text: text + &early_class(view, &self.member.pod),
            warning,
            awaited: match replace.and_then(|replace| replace.wait.as_ref()) {
                Some(wait) => vec![self.filled(wait, target, other)],
                None => self.awaited(&commands, replace.is_some_and(|replace| replace.renamed)),
            },
            commands,
            afterwards: replace.map_or_else(Vec::new, |replace| filled(&replace.afterwards)),
            until: copied.map_or_else(|| COPIED.to_owned(), ToString::to_string),
        }
    }

    /// What waits until the member is back after these commands.
    fn awaited(&self, commands: &[String], is_renamed: bool) -> Vec<String> {
        let pod = &self.member.pod;
        let owner = pod.template.owner.as_ref();
        let is_renamed = is_renamed || owner.is_some_and(|owner| &*owner.kind == "ReplicaSet");
        let deletes = |last: &String| {
            last.starts_with("kubectl delete") && last.contains(&format!("pod/{}", pod.key.name))
        };
        if is_renamed || commands.is_empty() {
            return Vec::new();
        }
        let wait = |what: &str| {
            let PodKey { namespace, name } = &pod.key;
            format!("kubectl wait --namespace {namespace} pod/{name} --for {what} --timeout 60m")
        };
        // Operators delete the pod some time after the command.
        let is_deleted = commands.last().is_some_and(deletes);
        let first = (!is_deleted).then(|| wait("delete"));
        first.into_iter().chain([wait("create"), wait("condition=Ready")]).collect()
    }

    /// A command with the names of this member.
    fn filled(&self, command: &Str, target: &Target, other: Option<&Member>) -> String {
        let pod = &self.member.pod;
        let claims = pod.volumes.iter().filter_map(|volume| volume.claim());
        let claims: Vec<String> = claims.map(|(name, _)| format!("pvc/{name}")).collect();
        let values = [
            pod.key.namespace.to_string(),
            target.name().to_string(),
            pod.key.name.to_string(),
            claims.join(" "),
            self.member.membership.member.to_string(),
            other.map_or_else(String::new, |other| other.pod.key.name.to_string()),
            self.size.to_string(),
        ];
        let filled = PLACEHOLDERS.iter().zip(values);
        filled.fold(command.to_string(), |text, (name, value)| text.replace(name, &value))
    }
}

/// Adds the steps of all members to a remedy, one member after the other. Returns what has to be
/// true after the last one. `restarts` is whether the members restart before, and `is_held` whether
/// something follows.
pub(super) fn move_each(
    remedy: &mut Remedy,
    moves: &[SuggestedMove<'_>],
    steps: Vec<Steps>,
    restarts: bool,
    is_held: bool,
) -> String {
    let mut is_ready = true;
    let mut before = if restarts { format!("when {READY}, ") } else { String::new() };
    for (place, steps) in steps.into_iter().enumerate() {
        let Steps { text, warning, commands, awaited, afterwards, until, .. } = steps;
        let is_last = place + 1 == moves.len();
        let is_awaited = !is_last || is_held || !afterwards.is_empty();
        let wait = if is_awaited { awaited.clone() } else { Vec::new() };
        let commands = commands.into_iter().chain(wait).chain(afterwards);
        let text = match place.checked_sub(1).map(|before| &moves[before]) {
            Some(last) if last.is_pinned == moves[place].is_pinned => {
                format!("do the same with {}", moves[place].member.pod.key.name)
            }
            _ => text,
        };
        let text = with_warning(text, warning.as_deref());
        remedy.then(&format!("{before}{text}"), commands.filter(|_| is_ready));
        before = format!("when {until}, ");
        is_ready &= !awaited.is_empty();
    }
    before
}

/// What to do, and what it destroys.
pub fn with_warning(text: String, warning: Option<&str>) -> String {
    match warning {
        Some(warning) => format!("{text}. {warning}"),
        None => text,
    }
}

/// The names of the pods that move.
pub(super) fn names(moves: &[SuggestedMove<'_>]) -> String {
    let names: Vec<Str> = moves.iter().map(|one| one.member.pod.key.name.clone()).collect();
    words::names(&names)
}
