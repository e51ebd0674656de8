//! The rules of the API server for Move objects.

use std::collections::BTreeMap;

use crate::api::{Change, Move, Object};
use crate::model::PodKey;
use crate::scheduler::RepairOp;

/// All Moves, with versions of their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct MoveStore {
    moves: BTreeMap<PodKey, Move>,
    revision: u64,
}

impl MoveStore {
    /// Carries out a write. Returns the change that watchers see, or the code of the refusal.
    pub(crate) fn apply(&mut self, op: &RepairOp) -> Result<Change<Move>, u16> {
        self.revision += 1;

        let mut object = match op {
            RepairOp::CreateMove { object } if self.moves.contains_key(&object.key()) => {
                return Err(409);
            }
            RepairOp::CreateMove { object } => {
                let mut object = Move::clone(object);
                object.metadata.uid = format!("move-{}", self.revision).into();
                object
            }
            RepairOp::UpdateMove { key, resource_version, status } => {
                let stored = self.moves.get(key).ok_or(404_u16)?;
                if stored.metadata.resource_version != *resource_version {
                    return Err(409);
                }
                Move { status: status.clone(), ..stored.clone() }
            }
            RepairOp::DeleteMove { key } => {
                let uid = self.moves.remove(key).ok_or(404_u16)?.metadata.uid;
                return Ok(Change::Delete { key: key.clone(), uid });
            }
            _ => return Err(404),
        };

        object.metadata.resource_version = self.revision.to_string().into();
        self.moves.insert(object.key(), object.clone());
        Ok(Change::upsert(object))
    }
}
