//! Whether the API server admits the pod that replaces another.
//!
//! That the old pod runs proves nothing. Rules apply only to new pods, so a quota that came later
//! shows when a member has been evicted and cannot return. A dry run is not enough either, because
//! the old pod still counts against the quota. So this repeats what the API server will do: it
//! fills in the defaults of LimitRanges, checks their bounds, and adds the pod to the quotas.

mod limit_ranges;
mod quotas;
#[cfg(test)]
mod tests;

pub(crate) use self::quotas::QuotaChanges;
use crate::api::admission::{AdmissionRule, ENFORCE};
use crate::model::Str;
use crate::snapshot::{PodInfo, View};

/// A refusal, or else what keeps an admission from being certain.
pub(crate) type Admission = Result<Option<Doubt>, Refusal>;

/// Why the API server would refuse a pod. It is displayed as a clause.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("its PriorityClass {0} no longer exists")]
    NoClass(Str),
    #[error("its namespace is being deleted")]
    NoNamespace,
    #[error("{kind} {name} {demand}")]
    Rule { kind: &'static str, name: Str, demand: String },
}

/// Why it may. It is displayed as a clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Doubt {
    #[error("a ResourceQuota or another rule may refuse the next pod, and they cannot be listed")]
    Unread,
    #[error("Pod Security may refuse the next pod")]
    PodSecurity,
    #[error("an admission policy or a webhook is newer than the pod, and may refuse the next one")]
    Validator,
    #[error("the next pod requests more than this one, for example by a default of a LimitRange")]
    Larger,
    #[error("the pod has too many containers to check them against quotas and LimitRanges")]
    Containers,
    #[error("the next pod may get other defaults from a LimitRange, and then be refused")]
    Defaults,
    #[error("a quota or a LimitRange has a setting that Quorate does not model")]
    Setting,
}

impl Refusal {
    fn by(rule: &AdmissionRule, demand: String) -> Self {
        Self::Rule { kind: rule.kind().name(), name: rule.metadata.name.clone(), demand }
    }

    /// What a user does about it.
    pub(crate) fn remedy(&self) -> String {
        match self {
            Self::NoClass(class) => format!("create PriorityClass {class}"),
            Self::NoNamespace => "wait until the namespace is gone".to_owned(),
            Self::Rule { kind, name, .. } => {
                format!("change {kind} {name} so that it allows the pod")
            }
        }
    }
}

impl QuotaChanges {
    /// Judges `new`, which follows the released pod `old`. Unless refused, it counts from then on.
    pub(crate) fn admit(&mut self, view: &View<'_>, old: &PodInfo, new: &PodInfo) -> Admission {
        let snapshot = view.snapshot();
        let class = &new.template.priority_class;
        let exists =
            |name: &str| snapshot.priority_classes.iter().any(|it| it.metadata.name == name);
        // Each cluster has this class. A list without it is not complete.
        if exists("system-node-critical") && !class.is_empty() && !exists(class) {
            return Err(Refusal::NoClass(class.clone()));
        }
        if snapshot.is_terminating(&old.key.namespace) {
            return Err(Refusal::NoNamespace);
        }
        // Without the defaults of LimitRanges, not even a refusal by a quota is certain.
        if are_rules_unread(view) {
            return Ok(Some(Doubt::Unread));
        }

        let rules = snapshot.admission.of(&old.key.namespace);
        let mut doubt = untried_rule(view, old);
        if !rules.is_empty() {
            if new.template.containers.is_empty() {
                return Ok(Some(Doubt::Containers));
            }
            let (containers, defaults) = limit_ranges::next_containers(view, old, new);
            // The caller has found a node for `new` as it is.
            let is_larger = containers.iter().zip(&*new.template.containers).any(|(next, now)| {
                next.bounds.iter().zip(&now.bounds).any(|(next, now)| next.request > now.request)
            });
            doubt = defaults.or(doubt).or(is_larger.then_some(Doubt::Larger));
            doubt = limit_ranges::check(rules, &containers)?.or(doubt);
            doubt = self.charge(view, new, &containers)?.or(doubt);
        }
        Ok(doubt)
    }
}

pub(crate) fn are_rules_unread(view: &View<'_>) -> bool {
    let snapshot = view.snapshot();
    snapshot.admission.are_unread()
        || snapshot.forbidden.iter().any(|kind| AdmissionRule::is_plural(kind))
}

/// The answer for a pod that leaves while all others stay.
pub(super) fn of_successor(view: &View<'_>, pod: &PodInfo) -> Admission {
    let mut changes = QuotaChanges::default();
    changes.release(view, pod);
    changes.admit(view, pod, pod)
}

/// Fails if the claims of a pod could not be created again after they have been deleted.
pub(super) fn of_new_claims(view: &View<'_>, pod: &PodInfo) -> Result<(), Refusal> {
    let rules = view.snapshot().admission.of(&pod.key.namespace);
    let claims = view.snapshot().next_claims(pod);
    claims.iter().try_for_each(|(_, new)| limit_ranges::check_claim(rules, new))?;
    quotas::check_claims(rules, &claims)
}

/// Quorate evaluates neither Pod Security nor policies and webhooks. Without a dry run, the proof
/// is that the same pod has passed them.
fn untried_rule(view: &View<'_>, pod: &PodInfo) -> Option<Doubt> {
    let rules = Some(&view.snapshot().admission).filter(|rules| !rules.has_dry_run)?;
    let labels = view.namespace_labels(&pod.key.namespace);
    let passed = if view.snapshot().may_change_template(pod) { None } else { pod.creation_time() };
    let times = rules.enforced_since(&pod.key.namespace).zip(passed);
    if labels.get(ENFORCE).is_some_and(|level| level != "privileged")
        && times.is_none_or(|(since, passed)| passed <= since)
    {
        return Some(Doubt::PodSecurity);
    }
    rules.has_new_validator(&labels, &pod.labels, passed).then_some(Doubt::Validator)
}
