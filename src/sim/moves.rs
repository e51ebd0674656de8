//! The rules of the API server for Move objects.

use std::collections::BTreeMap;

use crate::api::{Change, Move, Object};
use crate::model::PodKey;
use crate::scheduler::Op;

/// All Moves, with versions of their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct MoveStore {
    moves: BTreeMap<PodKey, Move>,
    revision: u64,
}

impl MoveStore {
    /// Carries out a write. Returns the change that watchers see, or the code of the refusal.
    pub(crate) fn apply(&mut self, op: &Op) -> Result<Change<Move>, u16> {
        self.revision += 1;

        let mut change = rule_on_move(op, |key| self.moves.get(key), self.revision)?;
        match &mut change {
            Change::Upsert(object) => {
                object.metadata.resource_version = self.revision.to_string().into();
                self.moves.insert(object.key(), Move::clone(object));
            }
            Change::Delete { key, .. } => _ = self.moves.remove(key),
        }
        Ok(change)
    }
}

/// The change that a write makes, or the code of the refusal. A new Move has `serial` in its uid.
pub(crate) fn rule_on_move<'a>(
    op: &Op,
    stored: impl Fn(&PodKey) -> Option<&'a Move>,
    serial: u64,
) -> Result<Change<Move>, u16> {
    match op {
        Op::CreateMove { object } if stored(&object.key()).is_some() => Err(409),
        Op::CreateMove { object } => {
            let mut object = Move::clone(object);
            object.metadata.uid = format!("move-{serial}").into();
            Ok(Change::upsert(object))
        }
        Op::UpdateMove { key, resource_version, status } => {
            let old = stored(key).ok_or(404_u16)?;
            if old.metadata.resource_version != *resource_version {
                return Err(409);
            }
            Ok(Change::upsert(Move { status: status.clone(), ..old.clone() }))
        }
        Op::DeleteMove { key } => {
            let uid = stored(key).ok_or(404_u16)?.metadata.uid.clone();
            Ok(Change::Delete { key: key.clone(), uid })
        }
        _ => Err(404),
    }
}
