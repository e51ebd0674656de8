//! The Move object of a command. While it is active, neither the daemon nor another command moves
//! a member of the same database.

use anyhow::Context;

use super::live::Live;
use crate::api::{Move, MoveStatus, Object};
use crate::cli::cluster::warn;
use crate::kubernetes::WriteError;
use crate::model::{PodKey, Str};
use crate::scheduler::Op;

pub(super) struct StoredMove<'a> {
    live: &'a Live<'a>,
    key: PodKey,
}

impl<'a> StoredMove<'a> {
    /// None if the cluster has no Moves, or if the user may not create one and repair cannot act
    /// on the member.
    pub(super) fn create(live: &'a Live<'a>, object: &Move) -> anyhow::Result<Option<Self>> {
        let (ended, is_repairable) = live.look(|question, objects| {
            let ended = objects.moves.iter().filter(|old| {
                old.is_of_command() && old.pod() == object.pod() && !old.status.phase.is_active()
            });
            let member = question.view.snapshot().pod(&object.spec.pod_uid);
            let is_repairable = member.is_some_and(|pod| question.schedulers.is_quorate(pod));
            Ok((ended.map(Move::key).collect::<Vec<_>>(), is_repairable))
        })?;
        // Without repair, nobody else deletes them.
        for key in ended {
            _ = live.session.call(&Op::DeleteMove { key });
        }

        match live.session.call(&Op::CreateMove { object: object.clone().into() }) {
            Ok(_) => Ok(Some(Self { live, key: object.key() })),
            Err(WriteError::Refused { code: 404, .. }) => Ok(None),
            Err(WriteError::Refused { code: 403, .. }) if !is_repairable => Ok(None),
            Err(error) => Err(error).context("failed to store the Move that keeps repair away"),
        }
    }

    /// A move goes on if this fails, because others keep away from it in any active phase.
    pub(super) fn update(&self, status: &MoveStatus) {
        let key = self.key.clone();
        let op = Op::UpdateMove { key, resource_version: Str::default(), status: status.clone() };
        match self.live.session.call(&op) {
            Ok(_) | Err(WriteError::Refused { code: 404, .. }) => {}
            Err(error) => warn(format_args!("failed to update the Move {}: {error}", self.key)),
        }
    }
}
