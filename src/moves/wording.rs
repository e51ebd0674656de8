//! What the advice says about a move: its summary, its risks, and where to read more.

use super::procedure::{Procedure, READY};
use super::volumes;
use crate::groups::VerifiedBy;
use crate::model::{Str, in_bytes};
use crate::placement::Gap;
use crate::safety::{Restriction, keeps_data};
use crate::steps::{Brief, Label, Stakes, Step};

const OWN_STEPS: &str = "first read what the database's manual says about a lost disk";

const COPIED: &str = "all members are ready again and the new one has copied its data";

/// The text that is shown instead of commands if a cluster dump lacks the volumes of a member.
const UNKNOWN_VOLUMES: &str = "the input does not show whether its volumes can be used there. Add \
                               PersistentVolumeClaims and PersistentVolumes to get the commands";

impl Procedure<'_> {
    /// Summarizes the move in one sentence. `how` says how or when it is made.
    pub(super) fn brief(&self, how: &str) -> Brief {
        let pod = &self.member.pod;
        let to = self.target();
        let (verb, place) = match self.from() {
            Some(from) => ("move", format!("from node {from} to {to}")),
            None => ("rebuild", format!("on {to}")),
        };
        let volume = match self.planned.new_volumes {
            _ if !pod.has_claims() || self.has_unknown_volumes() => "",
            true if self.copied_bytes() == 0 => ", onto a new, empty volume",
            true => &format!(", onto a new, empty volume of {}", in_bytes(self.copied_bytes())),
            false => ", with the same volume",
        };
        let is_replaced = self.planned.new_volumes;
        let is_doubtful = self.caution().is_some()
            || self.group.gaps.iter().any(|gap| matches!(gap, Gap::Copies(_)));
        let stakes = Stakes {
            may_lose_data: if is_replaced { is_doubtful } else { self.erases_data() },
            needs_new_volume: is_replaced && pod.has_claims(),
            is_manual: self.is_manual(),
        };
        let pod = pod.key.name.clone();
        Brief::Move { line: format!("{verb} pod {pod} {place}{how}{volume}"), pod, stakes }
    }

    /// Returns the condition that has to hold before the next move, as a clause that follows
    /// "when".
    pub(crate) fn until(&self) -> String {
        let copied = self.replacement().and_then(|procedure| procedure.copied.as_deref());
        copied.unwrap_or(if self.planned.new_volumes { COPIED } else { READY }).to_owned()
    }

    /// What to do with the member, and what that risks, as a step without commands.
    pub(crate) fn description(&self) -> Step {
        let name = &self.member.pod.key.name;
        if self.has_unknown_volumes() {
            let step = Step::manual(format!("move pod {name} to {}", self.target()));
            return step.adding(Label::Risk, [UNKNOWN_VOLUMES]);
        }
        if let Some(Err(blocker)) = &self.grant {
            return Step::manual(blocker.remedy().text)
                .adding(Label::Cause, [format!("pod {name} needs a new volume, but {blocker}")])
                .adding(Label::Fix, ["keep its claim until then"]);
        }

        let how = self.replacement().map_or(self.rejoining(), |it| it.how.as_deref());
        let to = self.target();
        let text = match &self.planned.rejoin {
            _ if !self.planned.new_volumes => format!("evict pod {name} to move it to {to}"),
            Some(rejoin) => format!("add {name} to etcd again, {}", rejoin.text()),
            None if self.member.pod.has_claims() => format!("give {name} a new volume on {to}"),
            None => format!("replace {name} on {to}"),
        };
        let is_unknown =
            self.replacement().is_none() && (self.preset.is_some() || self.why_manual().is_some());
        let how = how.or(is_unknown.then_some(OWN_STEPS));
        let how =
            if self.planned.new_volumes && self.planned.rejoin.is_none() { how } else { None };
        Step::manual(text).adding(Label::Fix, how).adding(Label::Risk, self.risks())
    }

    /// What the move destroys, and then what is not proved to be safe.
    pub(super) fn risks(&self) -> Vec<String> {
        let pod = &self.member.pod;
        let name = &pod.key.name;
        let doubt = self.group.gaps.iter().find(|gap| matches!(gap, Gap::Copies(_)));
        let is_kept = self.granted().is_some_and(|grant| grant.volumes().next().is_some());
        let kept = if is_kept { &format!(". The old volume of {name} is kept") } else { "" };

        let loss = match doubt {
            _ if !self.planned.new_volumes => self
                .erases_data()
                .then(|| format!("pod {name} has no volume claim, so the move erases its data")),
            _ if self.replacement().is_some_and(|procedure| procedure.moves_data) => None,
            Some(gap) => Some(format!(
                "pod {name} starts empty{kept}. The others may have no copy, because {gap}. Check \
                 that first, or the database loses data"
            )),
            None => {
                Some(format!("pod {name} starts empty, and copies from the other members{kept}"))
            }
        };

        let restrictions = self.planned.restrictions.iter().filter(|it| match it {
            Restriction::NewVolume | Restriction::NoVolume => false,
            Restriction::LocalData => pod.has_claims(),
            _ => true,
        });
        let guess = self.replacement().filter(|procedure| procedure.by == VerifiedBy::Guess);
        let room =
            if self.planned.new_volumes { volumes::unknown_room(self.view, pod) } else { None };
        let doubts = guess.map(|_| "the procedure is untested").into_iter().chain(room);
        let others = restrictions.map(ToString::to_string).chain(doubts.map(str::to_owned));
        self.caution().into_iter().chain(loss).chain(others).collect()
    }

    fn erases_data(&self) -> bool {
        !self.member.pod.has_claims() && keeps_data(self.group)
    }

    /// The page of the operator's or the engine's manual that has the database's own steps.
    pub(super) fn manual(&self) -> Option<Str> {
        let known = self.view.snapshot().groups();
        known.manual_for_disks(&self.member.pod, &self.group.key, &self.group.definition)
    }

    fn target(&self) -> String {
        self.to().map_or("another node".to_owned(), |node| format!("node {node}"))
    }
}
