//! A change of roles: two members exchange their roles, and no pod moves.

use std::sync::Arc;
use std::time::Duration;

use super::Move;
use super::orders::{CREDENTIALS, in_pod, promote_instance};
use crate::api::{self, MovePhase, MoveStatus};
use crate::groups::{Control, GroupKey, Seat};
use crate::model::{PodKey, Str};
use crate::safety::Restriction;
use crate::snapshot::{PodInfo, View};
use crate::steps::{Action, Brief, Command, Step};

/// A client gives up sooner by itself, unless its node is gone.
const ORDER_MAX: Duration = Duration::from_secs(60);
/// A switchover takes seconds, and the old primary of PostgreSQL then restarts.
const SWITCHOVER_MAX: Duration = Duration::from_secs(5 * 60);
/// Both replicas of a swap copy all data of their new shards.
const SWAP_MAX: Duration = Duration::from_secs(60 * 60);

/// A member of a database that has answered.
#[derive(Clone, Debug)]
pub(crate) struct Seated {
    pub pod: Arc<PodInfo>,
    pub node: Str,
    pub seat: Seat,
}

/// If `other` is a primary, this is a switchover to `replica`. Otherwise, it is a swap: two
/// replicas of a Redis Cluster exchange their masters.
#[derive(Clone, Debug)]
pub(crate) struct RoleChange {
    pub group: GroupKey,
    pub replica: Seated,
    pub other: Seated,
}

impl Seated {
    pub(crate) fn name(&self) -> &Str {
        &self.pod.key.name
    }
}

#[cfg_attr(not(feature = "kubernetes"), expect(dead_code))]
impl RoleChange {
    fn is_switchover(&self) -> bool {
        self.other.seat.is_primary
    }

    /// The name in JSON and in a Move.
    pub(crate) fn kind(&self) -> &'static str {
        if self.is_switchover() { "switchover" } else { "swap" }
    }

    pub(crate) fn restrictions(&self) -> Vec<Restriction> {
        Vec::from_iter((!self.is_switchover()).then_some(Restriction::OtherMaster))
    }

    /// The orders of a swap follow each other at once. Otherwise, Redis would itself give the
    /// master without a replica another one.
    fn orders(&self) -> Vec<Command> {
        let Self { group, replica, other } = self;
        match replica.seat.control {
            Control::CloudNativePg => {
                let cluster = PodKey::new(group.namespace.clone(), group.cluster.clone());
                vec![promote_instance(&cluster, other.name(), replica.name())]
            }
            Control::Client { client, take_over } if self.is_switchover() => {
                vec![in_pod(&replica.pod, client, take_over(replica.name()))]
            }
            Control::Client { client, .. } => [(replica, other), (other, replica)]
                .map(|(one, like)| in_pod(&one.pod, client, like.seat.follow_its_master()))
                .into(),
        }
    }

    /// Whether each of the two has the role of the other, and the replicas have caught up.
    pub(crate) fn is_done(&self, view: &View<'_>) -> bool {
        let has_role_of = |one: &Seated, other: &Seated| {
            let now = view.snapshot().groups().seat(&one.pod.key);
            now.is_some_and(|now| {
                (now.shard, now.is_primary) == (other.seat.shard, other.seat.is_primary)
            })
        };
        has_role_of(&self.replica, &self.other) && has_role_of(&self.other, &self.replica)
    }

    /// What to do, as the text of a step.
    pub(crate) fn text(&self) -> String {
        let [replica, other] = [&self.replica, &self.other].map(Seated::name);
        match self.is_switchover() {
            true => format!("make {replica} the primary instead of {other}"),
            false => format!(
                "let the replicas {replica} and {other} exchange their masters. Take care: {}",
                Restriction::OtherMaster
            ),
        }
    }

    /// What is true at the end, to be read after `when`.
    pub(crate) fn until(&self) -> String {
        let [replica, other] = [&self.replica, &self.other].map(Seated::name);
        match self.is_switchover() {
            true => format!("{replica} is the primary, and {other} follows it"),
            false => format!("{replica} and {other} have copied the data of their new masters"),
        }
    }

    /// The orders, and the wait for their result, for which people get no command.
    pub(crate) fn steps(&self) -> Vec<Step> {
        let text = match self.replica.seat.control {
            Control::Client { .. } => format!("{}. {CREDENTIALS}", self.text()),
            Control::CloudNativePg => self.text(),
        };
        let mut order = Step::new(Action::Exec, text).with(self.orders()).within(ORDER_MAX);
        order.needs_person = self.restrictions().iter().map(|one| one.name()).collect();
        let limit = if self.is_switchover() { SWITCHOVER_MAX } else { SWAP_MAX };
        let wait = Step::manual(format!("wait until {}", self.until())).within(limit);
        vec![order.briefly(self.brief()), wait.briefly(Brief::Omitted)]
    }

    fn brief(&self) -> Brief {
        let Self { replica, other, .. } = self;
        let [here, there] = [replica, other].map(|it| format!("{} on {}", it.name(), it.node));
        let database = self.group.database();
        Brief::Move(match self.is_switchover() {
            true => format!("{database}: the primary changes from {there} to {here}"),
            false => {
                let risk = Restriction::OtherMaster;
                format!("{database}: {here} and {there} exchange their masters; {risk}")
            }
        })
    }

    /// The record of the change. To a release that knows no kinds, it is a move that makes room for
    /// a member without a node to leave, which that release can only cancel.
    pub(crate) fn object(&self, salt: &str) -> api::Move {
        let Seated { pod, node, .. } = &self.replica;
        let mut stays = Move::new(pod, Str::default(), node.clone());
        stays.restrictions = self.restrictions();
        let mut object = stays.object(self.group.cluster.clone(), salt);
        object.spec.kind = self.kind().into();
        object.spec.partner = self.other.name().clone();
        let message = format!("waiting until {}", self.until()).into();
        object.status = MoveStatus { phase: MovePhase::MakingRoom, message };
        object
    }
}
