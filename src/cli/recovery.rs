//! Reads a cluster for `quorate what-if lose`: what a loss stops, and what happens next.

use std::collections::BTreeMap;

use super::audit::ask_about;
use super::cluster::ScopeArgs;
use crate::analysis::audit::{AuditQuestion, IfLost, Loss, LostMember, audit, recovery};
use crate::analysis::extenders::forget_managed_resources;
use crate::snapshot::Snapshot;

pub(super) fn examine_loss(
    scope: &ScopeArgs,
    lost: &[Loss],
) -> anyhow::Result<(Option<IfLost>, Vec<LostMember>)> {
    let mut cluster = scope.read()?;
    forget_managed_resources(&mut cluster.objects);
    let after =
        Snapshot::from_objects(&cluster.objects, Some(super::preset_files::presets().catalogue()));

    ask_about(scope, cluster, BTreeMap::new(), |question| {
        let question = AuditQuestion { lost, ..*question };
        let quorate = scope.default_profile(question.view)?;
        Ok((audit(&question)?.if_lost, recovery(&question, &quorate, after)?))
    })
}
