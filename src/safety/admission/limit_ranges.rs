//! The defaults and the bounds of LimitRanges.

use super::{Admission, Doubt, Refusal};
use crate::api::ResourceList;
use crate::api::admission::{AdmissionRule, Limit};
use crate::api::creation::container_defaults;
use crate::model::Quantity;
use crate::snapshot::container_sizes::{Bounds, ContainerSize, SIZED, amount};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};

/// The entries of all LimitRanges for one subject, such as `Container`.
fn limits_for<'a>(
    rules: &'a [AdmissionRule],
    subject: &'a str,
) -> impl Iterator<Item = (&'a AdmissionRule, &'a Limit)> {
    let all = rules.iter().flat_map(|rule| rule.spec.limits.iter().map(move |limit| (rule, limit)));
    all.filter(move |(_, limit)| limit.subject == subject)
}

/// The containers of the next pod, after the defaults.
///
/// The old pod has the defaults of its own time, so a StatefulSet's template comes first. What only
/// the old pod has, and no LimitRange has given it, is from a webhook that will set it again.
pub(super) fn next_containers(
    view: &View<'_>,
    old: &PodInfo,
    new: &PodInfo,
) -> (Vec<ContainerSize>, Option<Doubt>) {
    let rules = view.snapshot().admission.of(&old.key.namespace);
    let defaults = SIZED.map(|resource| {
        let [request, limit] =
            container_defaults(rules, resource).map(|value| Some(amount(resource, value?)));
        Bounds { request, limit }
    });
    let is_copy = new.template.containers == old.template.containers;
    let rollout = view.snapshot().rollout_of(old);
    let rollout = rollout.filter(|rollout| is_copy && !rollout.holds_back(&old.key.name));
    let keeps_old = !old.template.has_defaults && !view.snapshot().may_change_template(old);

    let mut containers = new.template.containers.to_vec();
    let mut has_a_default = false;
    for container in containers.iter_mut().filter(|container| container.is_container()) {
        let mut written = rollout.into_iter().flat_map(|rollout| &rollout.containers);
        let written = written.find(|other| other.name == container.name);
        for (index, bounds) in container.bounds.iter_mut().enumerate() {
            let mut next = |side: fn(&Bounds) -> Option<i64>| {
                let [own, default] = [&*bounds, &defaults[index]].map(side);
                has_a_default |= own.is_some() && own == default;
                let kept = if keeps_old { own } else { None };
                match written.map(|written| side(&written.bounds[index])) {
                    None => own.or(default),
                    Some(None) => default.or(kept),
                    Some(stated) => stated.max(kept),
                }
            };
            *bounds = Bounds { request: next(|side| side.request), limit: next(|side| side.limit) };
        }
    }
    // Without a template, nothing shows which values were the old defaults.
    let is_open = old.template.has_defaults && is_copy && rollout.is_none() && !has_a_default;
    (containers, is_open.then_some(Doubt::Defaults))
}

pub(super) fn check(rules: &[AdmissionRule], containers: &[ContainerSize]) -> Admission {
    for (index, resource) in SIZED.into_iter().enumerate() {
        let whole = Bounds {
            request: ContainerSize::total(containers, |size| size.bounds[index].request),
            limit: ContainerSize::total(containers, |size| size.bounds[index].limit),
        };
        let each = containers.iter().filter(|container| container.is_container());
        let each = each.map(|container| ("Container", container.bounds[index]));
        for (subject, bounds) in each.chain([("Pod", whole)]) {
            check_bounds(rules, subject, resource, bounds)?;
        }
    }

    let ranges = limits_for(rules, "Container").chain(limits_for(rules, "Pod"));
    let mut resources = ranges.flat_map(|(_, range)| {
        [&range.min, &range.max, &range.default].into_iter().flat_map(ResourceList::keys)
    });
    Ok(resources.any(|name| !SIZED.contains(&&**name)).then_some(Doubt::Setting))
}

pub(super) fn check_claim(rules: &[AdmissionRule], claim: &ClaimInfo) -> Result<(), Refusal> {
    let size = claim.size.as_ref().map(Quantity::value);
    check_bounds(rules, "PersistentVolumeClaim", "storage", Bounds { request: size, limit: size })
}

fn check_bounds(
    rules: &[AdmissionRule],
    subject: &str,
    resource: &str,
    bounds: Bounds,
) -> Result<(), Refusal> {
    let refusal = limits_for(rules, subject).find_map(|(rule, range)| {
        let demand = unmet_demand(range, resource, bounds)?;
        Some(Refusal::by(rule, format!("{demand} for each {subject}")))
    });
    refusal.map_or(Ok(()), Err)
}

fn unmet_demand(
    range: &Limit,
    resource: &str,
    Bounds { request, limit }: Bounds,
) -> Option<String> {
    if let Some(min) = range.min.get(resource)
        && request < Some(amount(resource, min))
    {
        return Some(format!("demands a {resource} request of at least {}", min.canonical()));
    }
    if let Some(max) = range.max.get(resource)
        && (limit.is_none() || limit.max(request) > Some(amount(resource, max)))
    {
        return Some(format!("demands a {resource} limit of at most {}", max.canonical()));
    }
    if range.default.contains_key(resource) && limit < request {
        return Some(format!("has a default {resource} limit that is below the request"));
    }
    let ratio = range.max_limit_request_ratio.get(resource)?;
    let [request, limit] = [request, limit].map(|value| i128::from(value.unwrap_or(0)));
    (limit == 0 || 1000 * limit > i128::from(ratio.milli_value()) * request).then(|| {
        format!("demands a {resource} limit of at most {} times the request", ratio.canonical())
    })
}
