//! The steps that move one member to another node.

use std::collections::BTreeSet;
use std::time::Duration;

use super::orders::is_not_paused;
use super::placeholders::Placeholders;
use super::{Move, volumes};
use crate::groups::{Preset, ReplaceAction, Replacement, VerifiedBy, ordinal};
use crate::model::Str;
use crate::placement::{Gap, GroupStanding, Health};
use crate::safety::{Blocker, Grant, Restriction, has_unknown_copies, is_lost};
use crate::snapshot::{Member, View};
use crate::steps::{Action, Brief, Command, Step, WAIT_MAX, by_hand};

/// Quorate's name, as used in the `schedulerName` of pods and in the label of Quorate's own pods.
pub(crate) const OURS: &str = "quorate";

/// The time limits for a member to leave, and for its new pod to get a node, while other nodes are
/// tainted to steer that pod. After a timeout the taints are removed, because they keep the pods of
/// all tenants off these nodes.
const LEAVING_MAX: &str = "5m";
const SCHEDULING_MAX: &str = "2m";
/// The time limit for the whole departure step: `LEAVING_MAX`, plus time to check the node Leases.
const DEPARTURE_MAX: Duration = Duration::from_secs(6 * 60);

/// The condition that has to hold before the next member can move, as advice prints it.
pub(crate) const READY: &str = "all members are ready again";
const COPIED: &str = "all members are ready again and the new one has copied its data";

/// The text that is shown instead of commands if a cluster dump lacks the volumes of a member.
const UNKNOWN_VOLUMES: &str = "the dump does not show whether its volumes can be used there. Add \
                               PersistentVolumeClaims and PersistentVolumes to get the commands";

/// Advice on how a Redis Cluster server rejoins. Without its volume, it has a new node id and does
/// not know its cluster.
const REJOIN_REDIS_CLUSTER: &str = "make it a replica with CLUSTER FAILOVER if it is a master, \
    delete its claim and its pod, remove its old id on all other servers with CLUSTER FORGET, and \
    add the new server with CLUSTER MEET and CLUSTER REPLICATE";

/// How a person or `plan --apply` makes a move.
pub(crate) struct Procedure<'a> {
    pub view: &'a View<'a>,
    pub group: &'a GroupStanding<'a>,
    pub preset: Option<&'a Preset>,
    pub member: &'a Member,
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
        let closing = (!closed.is_empty()).then(|| closing_steps(closed));
        let pod = &self.member.pod;
        let mut steps = vec![self.precondition()];

        if !self.has_leader && *pod.template.scheduler_name == *OURS {
            let text = "check that Quorate runs, because it has no ready pod in the cluster";
            steps.push(Step::wait(text).with([Command::quorate("check")]));
        }
        steps.extend(self.granted().and_then(volumes::retain));
        let departure = self.marked(self.departure()).briefly(self.brief(None));
        match closing {
            Some([close, open]) => {
                steps.extend([close, limited(departure), self.wait_for_node(), open]);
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
        let name = &self.member.pod.key.name;
        if self.has_unknown_volumes() {
            let step = Step::manual(format!("move {name} to another node; {UNKNOWN_VOLUMES}"));
            return vec![step.briefly(self.brief(None))];
        }
        if let Some(Err(blocker)) = &self.grant {
            let brief = self.brief(Some(&format!("not now, because {blocker}")));
            return vec![self.marked(Step::manual(self.action())).briefly(brief)];
        }

        let mut steps = self.steps();
        let Some(reason) = self.why_manual() else { return steps };
        let is_preparation =
            |step: &&Step| matches!(step.action, Action::Wait { .. } | Action::Patch { .. });
        let mut rest = steps.split_off(steps.iter().take_while(is_preparation).count());
        // A person may act days later, so the suggested commands repeat the safety checks.
        rest.insert(0, self.precondition());

        let mut text = format!("{}. {reason}", self.text());
        if !self.planned.closed.is_empty() {
            text += &format!(
                ". Keep new pods off {} until it has a node",
                self.planned.closed.join(" ")
            );
        }
        text += &format!(". Continue only when {}", self.until());
        let has_procedure = !self.departure().commands.is_empty();
        let brief = self.brief(Some(&format!("a person has to make this move. {reason}")));
        steps.push(
            self.marked(by_hand(text, if has_procedure { &rest } else { &[] })).briefly(brief),
        );
        steps
    }

    /// Returns the step to show instead of this move if a person has to finish an earlier move
    /// first.
    pub(crate) fn deferred(&self) -> Step {
        let name = &self.member.pod.key.name;
        Step::manual(format!("run this command again to get the steps that move {name}"))
            .briefly(self.brief(Some("its steps are known only after the moves before it")))
    }

    /// Summarizes the move and its cost in one line. `condition` is the reason why commands cannot
    /// make the move now, if any.
    pub(crate) fn brief(&self, condition: Option<&str>) -> Brief {
        let pod = &self.member.pod;
        let from = self.from().unwrap_or("no node");
        let to = self.to().unwrap_or("another node".into());
        let mut line = format!("{}: {from} → {to}, {}", pod.key, self.cost());
        for remark in self.risks().as_deref().into_iter().chain(condition) {
            line += &format!("; {remark}");
        }

        let untested = self.replacement().filter(|procedure| procedure.by == VerifiedBy::Guess);
        let room = volumes::unknown_room(self.view, pod).filter(|_| self.planned.new_volumes);
        let line = with_warning(line, untested.map(|_| "The procedure is untested"));
        Brief::Move(with_warning(line, room))
    }

    /// Describes what the move does to the member's data, as a phrase that follows the member's
    /// name.
    fn cost(&self) -> String {
        if self.has_unknown_volumes() {
            return format!("but {UNKNOWN_VOLUMES}");
        }
        let is_moved = self.replacement().is_some_and(|procedure| procedure.moves_data);
        let cost = match (self.planned.new_volumes, self.member.pod.has_claims()) {
            (false, true) => "restarts and keeps its volume",
            (false, false) => "restarts and loses any data that it keeps on its node",
            (true, _) if is_moved => "is replaced after the operator has moved its data",
            (true, _) if has_unknown_copies(self.group) => {
                "loses its data, which may be the only copy"
            }
            (true, true) => "gets a new volume and copies all data",
            (true, false) => "is replaced and copies all data",
        };
        cost.to_owned()
    }

    /// Whether commands can make the whole move, and the member keeps its name and lands where
    /// planned. Only then can the commands of further moves follow.
    pub(crate) fn is_automatic(&self) -> bool {
        !self.has_unknown_volumes()
            && !matches!(self.grant, Some(Err(_)))
            && self.why_manual().is_none()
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

    /// Returns the condition that has to hold before the next move, as a clause that follows
    /// "when".
    pub(crate) fn until(&self) -> String {
        let copied = self.replacement().and_then(|procedure| procedure.copied.as_deref());
        copied.unwrap_or(if self.planned.new_volumes { COPIED } else { READY }).to_owned()
    }

    /// Describes what happens to the member, followed by the risks of the move.
    pub(crate) fn text(&self) -> String {
        let risks = self.risks().map(|risks| format!("Take care: {risks}"));
        with_warning(self.action(), risks.as_deref())
    }

    /// Describes the risks of the move, except those that [`Self::cost`] already mentions. Returns
    /// None if there are no others.
    fn risks(&self) -> Option<String> {
        let has_claims = self.member.pod.has_claims();
        let mut risks = self.planned.restrictions.clone();
        risks.retain(|restriction| match restriction {
            Restriction::NewVolume | Restriction::NoVolume => false,
            Restriction::LocalData => has_claims,
            _ => true,
        });
        (!risks.is_empty()).then(|| Restriction::clause(&risks))
    }

    fn action(&self) -> String {
        let pod = &self.member.pod;
        let name = &pod.key.name;
        if self.has_unknown_volumes() {
            return UNKNOWN_VOLUMES.to_owned();
        }
        if let Some(Err(blocker)) = &self.grant {
            let first = blocker.remedy().text;
            return format!(
                "{name} needs a new volume, but {blocker}. Keep its claim, and {first}"
            );
        }
        if !self.planned.new_volumes {
            let loss = "It has no claim, so it loses any data that it keeps on its node";
            let text = format!("evict pod {name}, so that it is placed again");
            return with_warning(text, (!pod.has_claims()).then_some(loss));
        }

        let text = match self.replacement() {
            _ if let Some(rejoin) = &self.planned.rejoin => {
                format!("add {name} to etcd again, {}", rejoin.text())
            }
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
            None if let Some(how) = self.rejoining() => {
                format!("give {name} a new volume elsewhere. To do this, {how}")
            }
            None if self.preset.is_none() && !self.departure_commands().is_empty() => {
                format!("give {name} a new volume elsewhere")
            }
            None => format!(
                "give {name} a new volume elsewhere, as the documentation of {} describes for a \
                 lost disk",
                self.preset.map_or("the database", |preset| &*preset.title)
            ),
        };
        let is_moved = self.replacement().is_some_and(|procedure| procedure.moves_data);
        let doubt = self.group.gaps.iter().find(|gap| matches!(gap, Gap::Copies(_)));
        let warning = (!is_moved).then(|| match doubt {
            Some(gap) => format!(
                "It starts without data, and the others may have no copy, because {gap}. Check \
                 that first, or the database loses data"
            ),
            None => "It starts without data, and copies it from the others".to_owned(),
        });
        with_warning(with_warning(text, warning.as_deref()), volumes::unknown_room(self.view, pod))
    }

    fn why_manual(&self) -> Option<String> {
        let pod = &self.member.pod;
        if !self.planned.new_volumes {
            return None;
        }
        if self.departure().commands.is_empty() {
            return Some("Quorate knows no commands for this".to_owned());
        }
        let caution = self.caution();
        if is_lost(self.view, pod) {
            return caution;
        }

        let has_proof =
            |procedure: &Replacement| procedure.moves_data || procedure.caught_up.is_some();
        let unproven = "Quorate cannot tell whether the other members have a complete copy, so \
                        check this first";
        let unproven = (!self.replacement().is_some_and(has_proof)).then(|| unproven.to_owned());
        let untested = self.replacement().is_none_or(|procedure| procedure.tested.is_none());
        let untested =
            untested.then(|| "These commands have not been tried on the real database".to_owned());
        let wide = "Too many nodes reach the old volume to close them all, so evict the new pod \
                    again if it starts with the old claim";
        let wide = volumes::home_nodes(self.view, pod).is_none().then(|| wide.to_owned());
        let reasons: Vec<String> = caution
            .or(untested)
            .into_iter()
            .chain(unproven)
            .chain(volumes::unknown_place(self.view, pod))
            .chain(wide)
            .collect();
        (!reasons.is_empty()).then(|| reasons.join(". "))
    }

    /// Returns the first step, which repeats the safety checks when the commands run. The cluster
    /// may have changed since the plan was made.
    fn precondition(&self) -> Step {
        let pod = &self.member.pod;
        let groups = self.view.memberships(pod);
        let mut up = BTreeSet::new();
        for group in groups.iter().map(|membership| self.view.group(&membership.key)) {
            let is_up = |other: &&Member| !Health::of(self.view, &other.pod, other.node).is_down();
            up.extend(group.voters().filter(is_up).map(|other| other.pod.key.name.clone()));
        }
        let checks = (pod.guards().into_iter())
            .chain(self.granted().into_iter().flat_map(Grant::guards))
            .chain(self.planned.rejoin.iter().flat_map(|rejoin| rejoin.guards.clone()))
            .chain(Command::are_ready(&pod.key.namespace, up))
            .chain(self.pause_check());

        if self.from().is_none() {
            let text = format!("check that {} still waits, and the others are ready", pod.key.name);
            let proof = self.proof(self.others().filter(|_| !is_lost(self.view, pod)));
            return Step::wait(text).with(checks).with(proof);
        }
        Step::wait("check that all members are ready, and that budgets allow an eviction")
            .with(checks)
            .with(self.proof(self.others().chain([self.member])))
            .with([Command::try_eviction(&pod.key)])
    }

    /// Returns a command that fails if Patroni is paused, because a paused Patroni does not clone a
    /// new replica. Returns None if the member keeps its volumes, or no working voter with Patroni
    /// is found. Also returns None for a rebuild with `--apply --ask`, which has just checked for a
    /// pause.
    fn pause_check(&self) -> Option<Command> {
        let other = &self.granted().and(self.others().next())?.pod;
        let is_asked = self.view.snapshot().groups().has_answered(&other.key);
        is_not_paused(self.view, self.group, other)
            .filter(|_| !(is_asked && is_lost(self.view, &self.member.pod)))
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
            return Step { text: self.text(), ..evict };
        }

        let namespace = pod.key.namespace.clone();
        let action = Action::ReplaceVolume { namespace, pod: pod.key.name.clone(), to: self.to() };
        let starts_with_eviction =
            self.from().is_some() && self.actions().first() == Some(&ReplaceAction::Release);
        let step = Step::new(action, self.text()).with(self.departure_commands());
        Step { starts_with_eviction, ..step }
    }

    fn actions(&self) -> Vec<ReplaceAction> {
        let pod = &self.member.pod;
        match self.replacement() {
            Some(procedure) => procedure.actions().collect(),
            None if self.rejoining().is_some() && self.planned.rejoin.is_none() => Vec::new(),
            None if pod.is_of("StatefulSet") && is_lost(self.view, pod) => {
                vec![ReplaceAction::Release]
            }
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
        let first = self.replacement().filter(|_| is_lost(self.view, pod)).into_iter();
        let first =
            first.flat_map(|it| it.if_lost()).filter_map(|it| self.command(it, self.member));
        commands.splice(..0, first.filter(|_| self.from().is_none()));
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

    /// Returns the step that waits for the new pod to get a node. A timeout does not stop the move,
    /// so that the closed nodes are always opened again.
    fn wait_for_node(&self) -> Step {
        let mut step = self.wait("has a node, for two minutes at most", "condition=PodScheduled");
        let commands = step.commands.into_iter().map(|wait| wait.within(SCHEDULING_MAX).optional());
        step.commands = commands.collect();
        step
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

        let Some(set) = pod.template.owner.as_ref().filter(|_| !self.planned.new_volumes) else {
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
        let grant = self.granted()?;
        Placeholders { member, object: &self.object, other, size: self.group.size, grant }
            .command(line)
    }

    fn granted(&self) -> Option<&Grant> {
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
    fn from(&self) -> Option<&str> {
        Some(&*self.planned.from).filter(|node| !node.is_empty())
    }

    fn to(&self) -> Option<Str> {
        Some(self.planned.to.clone()).filter(|node| !node.is_empty())
    }

    /// Returns the engine's instructions for a member that has to rejoin without its data, if any.
    fn rejoining(&self) -> Option<&'static str> {
        if self.view.snapshot().groups().is_redis_cluster(&self.group.key) {
            return Some(REJOIN_REDIS_CLUSTER);
        }
        self.member.pod.template.software.as_ref()?.engine()?.rejoining
    }

    fn caution(&self) -> Option<String> {
        let Replacement { caution, caution_for_first, .. } = self.replacement()?;
        let is_first = ordinal(&self.member.pod.key.name) == Some(0);
        let texts = caution.iter().chain(caution_for_first.iter().filter(|_| is_first));
        Some(Vec::from_iter(texts.cloned()).join(". ")).filter(|text| !text.is_empty())
    }

    fn replacement(&self) -> Option<&Replacement> {
        let fields = self.group.definition.remedy.of(&self.member.pod.labels);
        fields.replace.as_ref().filter(|_| self.planned.new_volumes)
    }
}

/// Adds time limits to a member's departure step, for use while nodes are closed.
fn limited(mut step: Step) -> Step {
    step.commands = step.commands.into_iter().map(|command| command.within(LEAVING_MAX)).collect();
    step.within(DEPARTURE_MAX)
}

/// Returns two steps: one closes the nodes to new pods, and one opens them again. They use a taint,
/// because a cordon would make the operators of other databases on these nodes move primaries or
/// replace members.
pub(crate) fn closing_steps(nodes: &[Str]) -> [Step; 2] {
    let [mut close, open] = Step::taint(nodes);
    close.text += ", so that the new pod goes elsewhere (other pods may have to wait meanwhile)";
    [close, open]
}

/// Appends a warning, if there is one, to a text as a new sentence.
pub fn with_warning(text: String, warning: Option<&str>) -> String {
    match warning {
        Some(warning) => format!("{text}. {warning}"),
        None => text,
    }
}
