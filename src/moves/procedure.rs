//! The steps that move one member to another node.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::closing::{closing_risk, closing_steps, takes_pods, wait_for_node};
use super::orders::is_not_paused;
use super::placeholders::Placeholders;
use super::rejoin::JoinTemplate;
use super::{Move, volumes};
use crate::api::Pod;
use crate::groups::{Preset, ReplaceAction, Replacement};
use crate::model::Str;
use crate::placement::{GroupStanding, Health};
use crate::safety::{Blocker, Grant, is_lost};
use crate::snapshot::{Member, PodInfo, View};
use crate::steps::{Action, Brief, Command, Label, Step, WAIT_MAX, all_by_hand, by_hand};

/// Quorate's name, as used in the `schedulerName` of pods and in the label of Quorate's own pods.
pub(crate) const OURS: &str = "quorate";

/// The time limit for a member to leave while other nodes are tainted to steer its new pod. After a
/// timeout the taints are removed, because they keep the pods of all tenants off these nodes.
const LEAVING_MAX: &str = "5m";
/// The time limit for the whole departure step: `LEAVING_MAX`, plus time to check the node Leases.
const DEPARTURE_MAX: Duration = Duration::from_secs(6 * 60);

const NO_COMMANDS: &str =
    "no command of Quorate steers the new pod of this database, so run the audit afterwards";

/// The condition that has to hold before the next member can move, as advice prints it.
pub(crate) const READY: &str = "all members are ready again";

/// Advice on how a Redis Cluster server rejoins. Without its volume, it has a new node id and does
/// not know its cluster.
const REJOIN_REDIS_CLUSTER: &str = "make it a replica with CLUSTER FAILOVER if it is a master, \
    delete its claim and its pod, remove its old id on all other servers with CLUSTER FORGET, and \
    add the new server with CLUSTER MEET and CLUSTER REPLICATE";

const REJOIN_ETCD: &str = "remove it with etcdctl member remove, and add it again under the same \
    name and peer URL with etcdctl member add. Only then take the next step, or the new pod cannot \
    start";

/// How a person or `plan --apply` makes a move.
pub(crate) struct Procedure<'a> {
    pub view: &'a View<'a>,
    pub group: &'a GroupStanding<'a>,
    pub preset: Option<&'a Preset>,
    pub member: &'a Member,
    /// The member's pod with its whole spec, which the snapshot keeps only for pending pods.
    pub declared: Option<&'a Pod>,
    /// The name of the object that describes the database.
    pub object: Str,
    /// Whether the cluster has a working pod of Quorate.
    pub has_leader: bool,
    pub planned: Move,
    /// The permission to delete the member's claims, or why it is refused. None if the member keeps
    /// its volumes.
    pub grant: Option<Result<Grant, Blocker>>,
}

impl Procedure<'_> {
    /// Returns all steps of the move, for the safety check to replay. Users get [`Self::advice`].
    pub(crate) fn steps(&self) -> Vec<Step> {
        let closed = &self.planned.closed;
        let pod = &self.member.pod;
        let closing =
            (!closed.is_empty()).then(|| closing_steps(self.view, closed, &pod.key.to_string()));
        let mut steps = vec![self.precondition(true)];

        if !self.has_leader && *pod.template.scheduler_name == *OURS {
            let text = "check that Quorate runs, because it has no ready pod in the cluster";
            steps.push(Step::wait(text).with([Command::quorate("check")]));
        }
        steps.extend(self.granted().and_then(volumes::retain));
        let departure = self.marked(self.departure()).briefly(self.brief(""));
        match closing {
            Some([close, open]) => {
                let scheduled = self.wait("has a node", "condition=PodScheduled").commands;
                steps.extend([close, limited(departure), wait_for_node(scheduled), open]);
            }
            None => steps.push(departure),
        }
        let action = Action::Wait { ready: vec![pod.uid.clone()] };
        steps.push(Step { action, ..self.wait("is ready", "condition=Ready") });
        steps.extend(self.catch_up());
        steps.extend(self.planned.rejoin.as_ref().and_then(|rejoin| rejoin.afterwards.clone()));

        for step in steps.iter_mut().filter(|step| step.brief == Brief::Text) {
            step.brief = Brief::Omitted;
        }
        steps
    }

    /// Returns the steps to show to users. If commands cannot make the move safely, it becomes a
    /// manual step.
    pub(crate) fn advice(&self) -> Vec<Step> {
        if self.has_unknown_volumes() {
            return vec![self.description().briefly(self.brief(""))];
        }
        if let Some(Err(_)) = &self.grant {
            return vec![self.marked(self.description())];
        }

        let mut steps = self.steps();
        let Some(reasons) = self.why_manual() else { return steps };
        let is_preparation =
            |step: &&Step| matches!(step.action, Action::Wait { .. } | Action::Patch { .. });
        let mut rest = steps.split_off(steps.iter().take_while(is_preparation).count());
        // A person may act days later, so the suggested commands repeat the safety checks. The
        // database's own steps may have stopped the member by then.
        rest.insert(0, self.precondition(false));

        if self.departure_commands().is_empty() {
            rest.clear();
        } else if self.is_redis_cluster() {
            // The new pod does not get ready before a person has added it.
            rest.retain(
                |step| !matches!(&step.action, Action::Wait { ready } if !ready.is_empty()),
            );
        }

        let step = Step { manual: self.manual(), ..self.description() };
        let step = self.marked(step.adding(Label::Risk, reasons)).briefly(self.brief(" by hand"));
        let until = [format!("continue only when {}", self.until())];
        if rest.is_empty() {
            steps.push(step.adding(Label::Fix, until));
            return steps;
        }

        let closed = &self.planned.closed;
        let text = match self.replacement() {
            Some(_) => "run these commands",
            None => "run these commands, which take only the steps in Kubernetes",
        };
        let block = by_hand(text, &rest)
            .adding(Label::Fix, until)
            .adding(Label::Risk, (!closed.is_empty()).then(|| closing_risk(self.view, closed)));
        let around = self.around_rejoining().map(|both| both.map(|it| all_by_hand(&[it])));
        let [before, after] = around.map_or([None, None], |both| both.map(Some));
        let omitted = |step: Step| step.briefly(Brief::Omitted);
        steps.extend(before.map(omitted));
        steps.extend([step, omitted(block)]);
        steps.extend(after.map(omitted));
        steps
    }

    /// Whether a person has to make the move, although nothing forbids it.
    pub(crate) fn is_manual(&self) -> bool {
        self.has_unknown_volumes() || self.why_manual().is_some()
    }

    /// The size of the volumes whose data the new member has to copy.
    pub(crate) fn copied_bytes(&self) -> i64 {
        let volumes = volumes::bound(self.view, &self.member.pod);
        let sizes = volumes.filter(|_| self.planned.new_volumes).map(|it| it.1.size.value());
        sizes.fold(0, i64::saturating_add)
    }

    /// Returns the step to show instead of this move if a person has to finish an earlier move
    /// first.
    pub(crate) fn deferred(&self) -> Step {
        let name = &self.member.pod.key.name;
        let manual = self.why_manual();
        let how = if manual.is_some() { " by hand" } else { "" };
        let closed = &self.planned.closed;
        let closed = (!closed.is_empty()).then(|| closing_risk(self.view, closed));
        Step::manual(format!("run this command again to get the steps that move {name}"))
            .adding(Label::Risk, self.risks().into_iter().chain(manual.into_iter().flatten()))
            .adding(Label::Risk, closed)
            .briefly(self.brief(&format!("{how} after the steps above")))
    }

    /// Whether commands can make the whole move, and the member keeps its name and lands where
    /// planned. Only then can the commands of further moves follow.
    pub(crate) fn is_automatic(&self) -> bool {
        !self.is_manual()
            && !matches!(self.grant, Some(Err(_)))
            && self.keeps_name()
            && !self.planned.may_stray
    }

    /// Whether a dump lacks a claim of the member, or its volume.
    pub(crate) fn has_unknown_volumes(&self) -> bool {
        let volumes = self.view.volumes().shown();
        !volumes.claims_of(&self.member.pod).all(|claim| {
            claim.is_some_and(|claim| claim.lost || volumes.volume(&claim.volume).is_some())
        })
    }

    /// None if commands can make the move. The caution of a preset is among the risks already.
    pub(super) fn why_manual(&self) -> Option<Vec<String>> {
        let pod = &self.member.pod;
        if !self.planned.new_volumes {
            return None;
        }
        if self.departure_commands().is_empty() {
            return Some(vec![NO_COMMANDS.to_owned()]);
        }
        if is_lost(self.view, pod) {
            return self.caution().map(|_| Vec::new());
        }

        let has_proof =
            |procedure: &Replacement| procedure.moves_data || procedure.caught_up.is_some();
        let unproven = "Quorate cannot tell whether the other members have a complete copy, so \
                        check this first";
        let unproven = (!self.replacement().is_some_and(has_proof)).then(|| unproven.to_owned());
        let untested = self.replacement().is_none_or(|it| it.tested.is_none());
        let untested = untested
            .then(|| "Quorate has not tested this move for this type of database".to_owned());
        let wide = "Too many nodes reach the old volume to close them all, so evict the new pod \
                    again if it starts with the old claim";
        let wide = volumes::home_nodes(self.view, pod).is_none().then(|| wide.to_owned());
        let reasons = [untested, unproven, volumes::unknown_place(self.view, pod), wide];
        let reasons = Vec::from_iter(reasons.into_iter().flatten());
        (!reasons.is_empty()).then_some(reasons)
    }

    /// Returns the first step, which repeats the safety checks when the commands run. The cluster
    /// may have changed since the plan was made. `must_work` is whether the member itself has to be
    /// ready.
    fn precondition(&self, must_work: bool) -> Step {
        let pod = &self.member.pod;
        let groups = self.view.memberships(pod);
        let mut up = BTreeSet::new();
        for group in groups.iter().map(|membership| self.view.group(&membership.key)) {
            let is_up = |other: &&Member| !Health::of(self.view, &other.pod, other.node).is_down();
            up.extend(group.voters().filter(is_up).map(|other| other.pod.key.name.clone()));
        }
        up.retain(|name| must_work || *name != pod.key.name);
        let target = self.to().filter(|_| self.planned.new_volumes);
        let checks = (pod.guards().into_iter())
            .chain(self.granted().into_iter().flat_map(Grant::guards))
            .chain(self.planned.rejoin.iter().flat_map(|rejoin| rejoin.guards.clone()))
            .chain(target.iter().flat_map(takes_pods))
            .chain(Command::are_ready(&pod.key.namespace, up))
            .chain(self.pause_check());

        if self.from().is_none() {
            let text = format!("check that {} is Pending, and the others are ready", pod.key.name);
            let proof =
                if is_lost(self.view, pod) { Vec::new() } else { self.proof(self.others()) };
            return Step::wait(text).with(checks).with(proof);
        }
        Step::wait("check that all members are ready, and that budgets allow an eviction")
            .with(checks)
            .with(self.proof(self.others().chain(must_work.then_some(self.member))))
            .with([Command::try_eviction(&pod.key)])
    }

    /// Returns a command that fails if Patroni is paused, because a paused Patroni does not clone a
    /// new replica. Returns None if the member keeps its volumes, or no working voter with Patroni
    /// is found. Also returns None for a rebuild with `--apply --ask`, which has just checked for a
    /// pause.
    fn pause_check(&self) -> Option<Command> {
        let other = &self.granted().and(self.others().next())?.pod;
        let is_asked = self.view.snapshot().groups().has_answered(&other.key);
        if is_asked && is_lost(self.view, &self.member.pod) {
            return None;
        }
        is_not_paused(self.view, self.group, other)
    }

    fn marked(&self, step: Step) -> Step {
        let needs_person = self.planned.restrictions.iter().map(|one| one.name()).collect();
        Step { needs_person, ..step }
    }

    /// Returns the step in which the member leaves its node and, if needed, gives up its volumes.
    fn departure(&self) -> Step {
        let pod = &self.member.pod;
        if !self.planned.new_volumes {
            let evict = Step::evict(&pod.key, pod.stored_uid(), self.from(), self.to());
            return evict.worded_as(self.description());
        }

        let namespace = pod.key.namespace.clone();
        let action = Action::ReplaceVolume { namespace, pod: pod.key.name.clone(), to: self.to() };
        let starts_with_eviction =
            self.from().is_some() && self.actions().first() == Some(&ReplaceAction::Release);
        let step = Step::new(action, "").worded_as(self.description());
        let step = step.with(self.departure_commands());
        Step { starts_with_eviction, ..step }
    }

    fn actions(&self) -> Vec<ReplaceAction> {
        let pod = &self.member.pod;
        match self.replacement() {
            Some(procedure) => procedure.actions().collect(),
            // `plan --ask` has the whole procedure for a lost member, where one exists.
            None if self.rejoins_by_hand() && is_lost(self.view, pod) => Vec::new(),
            None if pod.is_of("StatefulSet") => vec![ReplaceAction::Release],
            None => Vec::new(),
        }
    }

    /// The commands by which the member gives up its volumes. Empty if none are known.
    fn departure_commands(&self) -> Vec<Command> {
        let pod = &self.member.pod;
        let Some(grant) = self.granted() else { return Vec::new() };
        let actions = self.actions();
        let commands = actions.iter().map(|action| match action {
            ReplaceAction::Release => {
                Some(volumes::release(self.view, pod, grant, self.keeps_name()))
            }
            ReplaceAction::InMember(_) if self.from().is_none() => Some(Vec::new()),
            ReplaceAction::InMember(line) => Some(vec![self.command(line, self.member)?]),
            ReplaceAction::Run(line) => Some(vec![self.command(line, self.member)?]),
        });
        let mut commands = commands.collect::<Option<Vec<_>>>().unwrap_or_default().concat();
        if let Some(procedure) = self.replacement()
            && is_lost(self.view, pod)
            && self.from().is_none()
        {
            let first = procedure.if_lost().filter_map(|it| self.command(it, self.member));
            commands.splice(..0, first);
        }
        commands.splice(..0, self.planned.rejoin.iter().flat_map(|rejoin| rejoin.before.clone()));
        // If the operator deletes the claims, Quorate does not know when that happens. So run the
        // final safety checks for the deletion before all other commands.
        if !commands.is_empty() && !actions.contains(&ReplaceAction::Release) {
            commands.splice(..0, grant.last_guards());
        }
        if !commands.is_empty() {
            commands.extend(self.from().map(|node| Command::wait_until_gone(&pod.key, node)));
        }
        commands
    }

    /// Returns the step that waits for the new pod to reach `condition`. `state` describes that
    /// condition in the step's text. If the new pod gets another name, the step runs the preset's
    /// wait command, or else waits until all pods of the ReplicaSet are ready. If neither is
    /// possible, the step is manual.
    fn wait(&self, state: &str, condition: &str) -> Step {
        let pod = &self.member.pod;
        let step = Step::wait(format!("wait until the new pod {state}"));
        if self.keeps_name() {
            return step.with(["create", condition].map(|what| Command::wait_for(&pod.key, what)));
        }
        if let Some(line) = self.replacement().and_then(|procedure| procedure.wait.as_ref()) {
            return step.with(self.command(line, self.member));
        }

        if self.planned.new_volumes {
            return Step::manual(step.text);
        }
        let Some(set) = &pod.template.owner else { return Step::manual(step.text) };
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
        let procedure = self.replacement()?;
        let afterwards =
            procedure.afterwards.iter().filter_map(|line| self.command(line, self.member));
        let step = Step::new(Action::Exec, format!("make sure that {}", self.until()))
            .with(afterwards)
            .with(
                self.proof(self.others().chain([self.member])).into_iter().map(Command::repeated),
            );
        (!step.commands.is_empty()).then_some(step)
    }

    /// Returns the commands that fail unless each of these members has caught up. The list is empty
    /// if the move needs no new volumes, or if the preset has no such command.
    fn proof<'m>(&self, members: impl Iterator<Item = &'m Member>) -> Vec<Command> {
        let proof = self.replacement().and_then(|procedure| procedure.caught_up.as_ref());
        let Some(line) = proof.and_then(|proof| proof.command.as_ref()) else { return Vec::new() };
        members.filter_map(|member| self.command(line, member)).collect()
    }

    fn command(&self, line: &str, member: &Member) -> Option<Command> {
        let other = self.others().next();
        let grant = Some(self.granted()?);
        Placeholders { member, object: &self.object, other, size: self.group.size, grant }
            .command(line)
    }

    pub(super) fn granted(&self) -> Option<&Grant> {
        self.grant.as_ref()?.as_ref().ok()
    }

    /// Returns the group's other voters that are up.
    fn others(&self) -> impl Iterator<Item = &Member> {
        self.group.voters().into_iter().filter(|other| {
            other.pod.uid != self.member.pod.uid
                && !Health::of(self.view, &other.pod, other.node).is_down()
        })
    }

    pub(crate) fn keeps_name(&self) -> bool {
        let renames = |procedure: &Replacement| procedure.renamed || procedure.wait.is_some();
        !self.member.pod.is_of("ReplicaSet") && !self.replacement().is_some_and(renames)
    }

    /// The node of the member; none if it is pending.
    pub(super) fn from(&self) -> Option<&str> {
        Some(&*self.planned.from).filter(|node| !node.is_empty())
    }

    pub(super) fn to(&self) -> Option<Str> {
        Some(self.planned.to.clone()).filter(|node| !node.is_empty())
    }

    /// Returns the engine's instructions for a member that has to rejoin without its data, if any.
    pub(super) fn rejoining(&self) -> Option<&'static str> {
        if self.is_redis_cluster() {
            return Some(REJOIN_REDIS_CLUSTER);
        }
        if self.around_rejoining().is_some() {
            return Some(REJOIN_ETCD);
        }
        self.member.pod.template.software.as_ref()?.engine()?.rejoining
    }

    pub(super) fn is_redis_cluster(&self) -> bool {
        self.view.snapshot().groups().is_redis_cluster(&self.group.key)
    }

    /// The changes of a StatefulSet before and after a person moves a running member of etcd.
    fn around_rejoining(&self) -> Option<[Step; 2]> {
        self.from().filter(|_| self.replacement().is_none())?;
        let spec = Arc::new(self.declared?.spec.clone());
        JoinTemplate::around_move(self.view, &PodInfo { spec, ..PodInfo::clone(&self.member.pod) })
    }

    /// Whether the new member does not work until a person has told the database about it.
    fn rejoins_by_hand(&self) -> bool {
        self.replacement().is_none() && self.rejoining().is_some() && self.planned.rejoin.is_none()
    }

    pub(super) fn caution(&self) -> Option<String> {
        self.replacement()?.caution_for(&self.member.pod.key.name)
    }

    pub(super) fn replacement(&self) -> Option<&Replacement> {
        let fields = self.group.definition.remedy.of(&self.member.pod.labels);
        if self.planned.new_volumes { fields.replace.as_ref() } else { None }
    }
}

/// Adds time limits to a member's departure step, for use while nodes are closed.
fn limited(mut step: Step) -> Step {
    step.commands = step.commands.into_iter().map(|command| command.within(LEAVING_MAX)).collect();
    step.within(DEPARTURE_MAX)
}

/// Appends a warning, if there is one, to a text as a new sentence.
pub(crate) fn with_warning(text: String, warning: Option<&str>) -> String {
    match warning {
        Some(warning) => format!("{text}. {warning}"),
        None => text,
    }
}
