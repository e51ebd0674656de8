//! The steps that move one member to another node.

use std::collections::BTreeSet;

use super::new_volumes;
use super::objects::Target;
use super::procedure::Placeholders;
use super::remedies::OURS;
use crate::analysis::safety::is_lost;
use crate::groups::{Preset, PresetRemedy, Replacement, VerifiedBy};
use crate::model::Str;
use crate::placement::{GroupStanding, Health};
use crate::snapshot::{Member, View};
use crate::steps::{Action, Brief, Command, Step, WAIT_MAX, by_hand};

/// When the next member can move.
const READY: &str = "all members are ready again";
const COPIED: &str = "all members are ready again and the new one has copied its data";

/// How presets say that pod and claims have to go. It is carried out with an eviction.
const DELETE_POD_AND_CLAIMS: &str = "kubectl delete --namespace $namespace pod/$pod $claims";

/// How presets start a command that needs the member to run.
const EXEC_IN_POD: &str = "kubectl exec --namespace $namespace $pod ";

/// What to say instead of commands if a dump lacks the volumes of a member.
const UNKNOWN_VOLUMES: &str = "the dump does not show whether its volumes can be used there. Add \
                               PersistentVolumeClaims and PersistentVolumes to get the commands";

/// A member that goes to another node.
pub(crate) struct Relocation<'a> {
    pub view: &'a View<'a>,
    pub group: &'a GroupStanding<'a>,
    pub preset: Option<&'a Preset>,
    pub member: &'a Member,
    pub to: Option<Str>,
    pub new_volumes: bool,
    /// The nodes that take no new pods until it has its node.
    pub closed: Vec<Str>,
    /// Whether the cluster has a working pod of Quorate.
    pub has_leader: bool,
    /// A later move counts on the domain of `to`, but the pod can land in another one.
    pub may_stray: bool,
}

impl Relocation<'_> {
    /// The whole move, as the safety check replays it. Users get [`Self::advice`].
    pub(crate) fn steps(&self) -> Vec<Step> {
        let [close, open] = self.hold();
        let pod = &self.member.pod;
        let mut steps = vec![self.precondition()];

        if !self.has_leader && *pod.template.scheduler_name == *OURS {
            let text = "check that Quorate runs, because it has no ready pod in the cluster";
            steps.push(Step::wait(text).with([Command::quorate("check")]));
        }
        if self.new_volumes {
            steps.extend(new_volumes::retain(self.view, pod));
        }
        steps.extend(close);
        steps.push(self.departure().briefly(self.brief(None)));
        if let Some(open) = open {
            steps.extend([self.wait("has a node", "condition=PodScheduled"), open]);
        }
        let action = Action::Wait { ready: vec![pod.uid.clone()] };
        steps.push(Step { action, ..self.wait("is ready", "condition=Ready") });
        steps.extend(self.catch_up());

        for step in steps.iter_mut().filter(|step| step.brief == Brief::Text) {
            step.brief = Brief::Omitted;
        }
        steps
    }

    /// The steps, with everything left to a person that commands cannot do safely.
    pub(crate) fn advice(&self) -> Vec<Step> {
        let name = &self.member.pod.key.name;
        if self.has_unknown_volumes() {
            let step = Step::manual(format!("move {name} to another node; {UNKNOWN_VOLUMES}"));
            return vec![step.briefly(self.brief(None))];
        }

        let mut steps = self.steps();
        let Some(reason) = self.why_manual() else { return steps };
        let is_preparation =
            |step: &&Step| matches!(step.action, Action::Wait { .. } | Action::Patch { .. });
        let rest = steps.split_off(steps.iter().take_while(is_preparation).count());

        let mut text = format!("{}. {reason}", self.text());
        if !self.closed.is_empty() {
            text += &format!(". Keep new pods off {} until it has a node", self.closed.join(" "));
        }
        text += &format!(". Continue only when {}", self.until());
        let has_procedure = !self.departure().commands.is_empty();
        let brief = self.brief(Some(&format!("a person has to make this move. {reason}")));
        steps.push(by_hand(text, if has_procedure { &rest } else { &[] }).briefly(brief));
        steps
    }

    /// The advice if an earlier move has to be finished by a person first.
    pub(crate) fn deferred(&self) -> Step {
        let name = &self.member.pod.key.name;
        Step::manual(format!("run this command again to get the steps that move {name}"))
            .briefly(self.brief(Some("its steps are known only after the moves before it")))
    }

    /// The move and its cost in one line. `condition` is what keeps commands from making it now.
    pub(crate) fn brief(&self, condition: Option<&str>) -> Brief {
        let pod = &self.member.pod;
        let from = self.from().unwrap_or("no node");
        let to = self.to.as_deref().unwrap_or("another node");
        let mut line = format!("{}: {from} → {to}, {}", pod.key, self.cost());
        if let Some(condition) = condition {
            line += &format!("; {condition}");
        }

        let untested = self.procedure().filter(|procedure| procedure.by == VerifiedBy::Guess);
        let room = new_volumes::unknown_room(self.view, pod).filter(|_| self.new_volumes);
        let line = with_warning(line, untested.map(|_| "The procedure is untested"));
        Brief::Move(with_warning(line, room))
    }

    /// What the move does to the data of the member, to be read after its name.
    fn cost(&self) -> String {
        if self.has_unknown_volumes() {
            return format!("but {UNKNOWN_VOLUMES}");
        }
        let is_moved = self.procedure().is_some_and(|procedure| procedure.moves_data);
        let cost = match (self.new_volumes, self.member.pod.has_claims()) {
            (false, true) => "restarts and keeps its volume",
            (false, false) => "restarts and loses any data that it keeps on its node",
            (true, _) if is_moved => "is replaced after the operator has moved its data",
            (true, true) => "gets a new volume and copies all data",
            (true, false) => "is replaced and copies all data",
        };
        cost.to_owned()
    }

    /// Whether the commands end with the member back under its name, so that more can follow.
    pub(crate) fn is_automatic(&self) -> bool {
        !self.has_unknown_volumes()
            && self.why_manual().is_none()
            && self.keeps_name()
            && !self.may_stray
    }

    /// Whether a dump lacks a claim of the member, or its volume.
    pub(crate) fn has_unknown_volumes(&self) -> bool {
        let volumes = self.view.volumes().shown();
        !volumes.claims_of(&self.member.pod).all(|claim| {
            claim.is_some_and(|claim| claim.lost || volumes.volume(&claim.volume).is_some())
        })
    }

    /// What has to be true before the next move, to be read after `when`.
    pub(crate) fn until(&self) -> String {
        let copied = self.procedure().and_then(|procedure| procedure.copied.as_deref());
        copied.unwrap_or(if self.new_volumes { COPIED } else { READY }).to_owned()
    }

    /// What happens to the member, in a sentence.
    pub(crate) fn text(&self) -> String {
        let pod = &self.member.pod;
        let name = &pod.key.name;
        if self.has_unknown_volumes() {
            return UNKNOWN_VOLUMES.to_owned();
        }
        if !self.new_volumes {
            let loss = "It has no claim, so it loses any data that it keeps on its node";
            let text = format!("evict pod {name}, so that it is placed again");
            return with_warning(text, (!pod.has_claims()).then_some(loss));
        }

        let text = match self.procedure() {
            Some(Replacement { how: Some(how), .. }) if pod.has_claims() => {
                format!("give {name} a new volume elsewhere. To do this, {how}")
            }
            Some(Replacement { how: Some(how), .. }) => {
                format!("replace {name} on another node. To do this, {how}")
            }
            Some(Replacement { by: VerifiedBy::Guess, .. }) => format!(
                "replace {name}, so that it gets a new volume elsewhere (these commands are \
                 untested)"
            ),
            Some(_) => format!("replace {name}, so that it gets a new volume elsewhere"),
            None => format!(
                "give {name} a new volume elsewhere, as the documentation of {} describes for a \
                 lost disk",
                self.preset.map_or("the database", |preset| &*preset.title)
            ),
        };
        let is_moved = self.procedure().is_some_and(|procedure| procedure.moves_data);
        let warning =
            (!is_moved).then_some("It starts without data, and copies it from the others");
        with_warning(with_warning(text, warning), new_volumes::unknown_room(self.view, pod))
    }

    fn why_manual(&self) -> Option<String> {
        let pod = &self.member.pod;
        if !self.new_volumes {
            return None;
        }
        if self.departure().commands.is_empty() {
            return Some("Quorate knows no commands for this".to_owned());
        }
        if is_lost(self.view, pod) {
            return None;
        }

        let has_proof =
            |procedure: &Replacement| procedure.moves_data || procedure.caught_up.is_some();
        let unproven = "Quorate cannot tell whether the other members have a complete copy, so \
                        check this first";
        let unproven = (!self.procedure().is_some_and(has_proof)).then(|| unproven.to_owned());
        let wide = "Too many nodes reach the old volume to close them all, so evict the new pod \
                    again if it starts with the old claim";
        let wide = new_volumes::home_nodes(self.view, pod).is_none().then(|| wide.to_owned());
        let reasons: Vec<String> = unproven
            .into_iter()
            .chain(new_volumes::unknown_place(self.view, pod))
            .chain(wide)
            .collect();
        (!reasons.is_empty()).then(|| reasons.join(". "))
    }

    /// Checks again when the commands run, because the cluster may have changed by then.
    fn precondition(&self) -> Step {
        let pod = &self.member.pod;
        let groups = self.view.memberships(pod);
        let mut up = BTreeSet::new();
        for group in groups.iter().map(|membership| self.view.group(&membership.key)) {
            let is_up = |other: &&Member| !Health::of(self.view, &other.pod, other.node).is_down();
            up.extend(group.voters().filter(is_up).map(|other| other.pod.key.name.clone()));
        }
        let ready = Command::are_ready(&pod.key.namespace, up);

        if self.from().is_none() {
            let pending = Command::check(&pod.key, "pod", "jsonpath={.status.phase}=Pending");
            let text = format!("check that {} still waits, and the others are ready", pod.key.name);
            let proof = self.proof(self.others().filter(|_| !is_lost(self.view, pod)));
            return Step::wait(text).with(ready).with(proof).with([pending]);
        }
        Step::wait("check that all members are ready, and that budgets allow an eviction")
            .with(ready)
            .with(self.proof(self.others().chain([self.member])))
            .with([Command::try_eviction(&pod.key)])
    }

    fn hold(&self) -> [Option<Step>; 2] {
        if self.closed.is_empty() {
            [None, None]
        } else {
            hold(self.fields(), &self.closed).map(Some)
        }
    }

    /// The member leaves its node, and its volumes if it has to.
    fn departure(&self) -> Step {
        let pod = &self.member.pod;
        if !self.new_volumes {
            return Step {
                text: self.text(),
                ..Step::evict(&pod.key, self.from(), self.to.clone())
            };
        }

        let lines: Vec<&str> = match self.procedure() {
            Some(procedure) => procedure.commands.iter().map(|line| &**line).collect(),
            None if pod.is_of("StatefulSet") && is_lost(self.view, pod) => {
                vec![DELETE_POD_AND_CLAIMS]
            }
            None => Vec::new(),
        };
        let commands = lines.iter().map(|line| match *line {
            DELETE_POD_AND_CLAIMS => Some(new_volumes::release(self.view, pod, self.keeps_name())),
            line if self.from().is_none() && line.starts_with(EXEC_IN_POD) => Some(Vec::new()),
            line => Some(vec![self.command(line, self.member)?]),
        });
        let mut commands = commands.collect::<Option<Vec<_>>>().unwrap_or_default().concat();
        if !commands.is_empty() {
            commands.extend(self.from().map(|node| Command::wait_until_gone(&pod.key, node)));
        }

        let namespace = pod.key.namespace.clone();
        let action =
            Action::ReplaceVolume { namespace, pod: pod.key.name.clone(), to: self.to.clone() };
        Step::new(action, self.text()).with(commands)
    }

    /// Waits for the successor. If its name is not known, it waits until all members are ready.
    fn wait(&self, state: &str, condition: &str) -> Step {
        let pod = &self.member.pod;
        let step = Step::wait(format!("wait until the new pod {state}"));
        if self.keeps_name() {
            return step.with(["create", condition].map(|what| Command::wait_for(&pod.key, what)));
        }
        if let Some(line) = self.procedure().and_then(|procedure| procedure.wait.as_ref()) {
            return step.with(self.command(line, self.member));
        }

        let Some(set) = pod.template.owner.as_ref().filter(|_| !self.new_volumes) else {
            return Step::manual(step.text);
        };
        let members = self.group.pods.members.values();
        let replicas =
            members.filter(|other| other.pod.template.owner == pod.template.owner).count();
        step.with([Command::kubectl("wait")
            .namespace(&pod.key.namespace)
            .object("replicaset", &set.name)
            .flag("--for", format!("jsonpath={{.status.readyReplicas}}={replicas}"))
            .flag("--timeout", WAIT_MAX)])
    }

    fn catch_up(&self) -> Option<Step> {
        let procedure = self.procedure()?;
        let afterwards =
            procedure.afterwards.iter().filter_map(|line| self.command(line, self.member));
        let step = Step::new(Action::Exec, format!("make sure that {}", self.until()))
            .with(afterwards)
            .with(self.proof(self.others().chain([self.member])));
        (!step.commands.is_empty()).then_some(step)
    }

    /// The commands that fail unless each member has caught up.
    fn proof<'m>(&self, members: impl Iterator<Item = &'m Member>) -> Vec<Command> {
        let proof = self.procedure().and_then(|procedure| procedure.caught_up.as_ref());
        let Some(line) = proof.and_then(|proof| proof.command.as_ref()) else { return Vec::new() };
        members.filter_map(|member| self.command(line, member)).collect()
    }

    fn command(&self, line: &str, member: &Member) -> Option<Command> {
        let snapshot = self.view.snapshot();
        let target = Target::of(snapshot, self.group, self.preset, self.fields(), Some(member));
        let other = self.others().next();
        Placeholders { member, target: &target, other, size: self.group.size }.command(line)
    }

    /// The other members that are up.
    fn others(&self) -> impl Iterator<Item = &Member> {
        self.group.voters().into_iter().filter(|other| {
            other.pod.uid != self.member.pod.uid
                && !Health::of(self.view, &other.pod, other.node).is_down()
        })
    }

    pub(super) fn keeps_name(&self) -> bool {
        let renames = |procedure: &Replacement| procedure.renamed || procedure.wait.is_some();
        !self.member.pod.is_of("ReplicaSet") && !self.procedure().is_some_and(renames)
    }

    /// The node of the member; none if it is pending.
    fn from(&self) -> Option<&str> {
        let node = self.view.snapshot().node_of(&self.member.pod.uid)?;
        Some(self.view.nodes().name(node))
    }

    fn fields(&self) -> &PresetRemedy {
        self.group.definition.remedy.of(&self.member.pod.labels)
    }

    fn procedure(&self) -> Option<&Replacement> {
        self.fields().replace.as_ref().filter(|_| self.new_volumes)
    }
}

/// The steps that keep new pods off nodes, and allow them again. Some operators move primaries off
/// cordoned nodes and replace other members for it, so a taint is used there.
pub(super) fn hold(fields: &PresetRemedy, nodes: &[Str]) -> [Step; 2] {
    let reacts = fields.budget.as_ref().is_some_and(|budget| budget.moves_primary);
    let [mut close, open] = if reacts { Step::taint(nodes) } else { Step::cordon(nodes) };
    close.text += ", so that the new pod goes elsewhere (other pods may have to wait meanwhile)";
    [close, open]
}

/// What to do, and what it destroys.
pub fn with_warning(text: String, warning: Option<&str>) -> String {
    match warning {
        Some(warning) => format!("{text}. {warning}"),
        None => text,
    }
}
