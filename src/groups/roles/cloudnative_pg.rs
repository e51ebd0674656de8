//! Asks the instances of CloudNativePG which one is the primary, and which have caught up with it.
//! The custom resource has the rule, so the answers change no requirement.

use super::patroni::{REPLICATION, caught_up};
use super::seat::Control;
use super::{Question, Role, Said, Seat, each};

pub(in crate::groups) const CLOUDNATIVE_PG: Question = Question {
    name: "cloudnative-pg",
    title: "psql",
    engine: "postgresql",
    script: &[REPLICATION],
    without_shell: &[],
    settles: None,
    read,
};

fn read(all: &[Said<'_>], _pending: &[&str]) -> Result<Vec<Role>, String> {
    let are_primaries = each(all, |said| said.field("primary")?.parse::<bool>().ok())?;
    let primaries = all.iter().zip(are_primaries).filter(|it| it.1).map(|(said, _)| said);
    let primary = match primaries.collect::<Vec<_>>().as_slice() {
        [only] => *only,
        // All instances of a replica cluster follow a primary elsewhere.
        [] if all.iter().all(|said| said.field("streams") == Some("true")) => return Ok(Vec::new()),
        [] => return Err("none of its pods is the primary".to_owned()),
        [one, other, ..] => {
            return Err(format!("{} and {} are both primaries", one.pod, other.pod));
        }
    };

    // Fail if a replica does not stream. The operator could promote it, however old its data is,
    // and it cannot confirm the synchronous writes that the rule may rely on.
    let is_cut_off = |said: &&Said<'_>| said.field("streams").is_some_and(|value| value != "true");
    if let Some(said) = all.iter().find(is_cut_off) {
        return Err(format!("{} does not stream from the primary {}", said.pod, primary.pod));
    }

    let replicas = caught_up(primary);
    let roles = all.iter().map(|said| {
        let is_primary = said.pod == primary.pod;
        let control = &Control::CloudNativePg;
        let seat = Seat { control, shard: 0, is_primary, may_lead: true, master_id: None };
        let seat = (is_primary || replicas.contains(&said.pod)).then_some(seat);
        Role { is_primary, seat, ..Role::default() }
    });
    Ok(roles.collect())
}
