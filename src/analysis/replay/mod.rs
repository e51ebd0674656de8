//! The check that all advice passes before it is shown: its steps are replayed in a forecast, and
//! no database may stop on the way.

mod home;
mod members;
mod progress;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

pub(crate) use self::home::{Home, named_hosts};
pub(crate) use self::progress::Progress;
use crate::analysis::controllers::{Controllers, for_filters};
use crate::analysis::forecast::{Forecast, Obstacle};
use crate::api::{self, from_value, to_value};
use crate::framework::merged;
use crate::groups::GroupKey;
use crate::model::{PodKey, Str};
use crate::moves::{Members, Schedulers};
use crate::placement::{FailureDomains, GroupStanding, Health, Topology, TopologyMemo};
use crate::safety::{
    Blocker, Departure, Exposure, Restriction, groups_of, keeps_claims, may_give_up_pod,
    obeys_closing,
};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};
use crate::steps::{Action, Step};

/// If a scheduler rates several nodes equally, the replay assumes the worst of them. It compares at
/// most this many.
const TIES_TRIED_MAX: usize = 16;

/// A cache of whether a member may move, by its uid and whether it gets new volumes. The value
/// lists the risks of the move, and is None if the member must not move.
type Verdicts = BTreeMap<(Str, bool), Option<Vec<Restriction>>>;

/// Replays the steps of advice on one cluster, to find out whether they are safe.
pub(crate) struct Replay<'a> {
    pub view: &'a View<'a>,
    pub schedulers: Schedulers<'a>,
    pub domains: FailureDomains,
    pub controllers: Controllers<'a>,
    pub topology: TopologyMemo,
    verdicts: RefCell<Verdicts>,
}

impl<'a> Replay<'a> {
    pub(crate) fn new(
        view: &'a View<'a>,
        schedulers: Schedulers<'a>,
        pods: &'a [api::Pod],
        topology: &Topology,
    ) -> Self {
        Self {
            view,
            schedulers,
            domains: FailureDomains::of(view, topology),
            controllers: Controllers::new(view, pods),
            topology: TopologyMemo::new(topology.clone()),
            verdicts: RefCell::default(),
        }
    }

    /// Fails at the first step that would stop a database, lose data or be refused.
    pub(crate) fn check(&self, steps: &[Step]) -> Result<(), Blocker> {
        self.run(&Progress::default(), steps).map(drop)
    }

    /// Like [`Self::check`], but continues from the state after `earlier` steps. Returns the new
    /// state.
    pub(crate) fn run(&self, earlier: &Progress, steps: &[Step]) -> Result<Progress, Blocker> {
        let mut progress = earlier.clone();
        for step in steps {
            self.apply(&mut progress, &step.action)?;
        }
        Ok(progress)
    }

    /// Checks whether a pod may leave its node and, with `new_volumes`, also give up its data.
    /// `target` is the node that it is meant to go to, if known. Returns the risks that a person
    /// has to accept.
    pub(crate) fn may_move(
        &self,
        progress: &Progress,
        pod: &PodInfo,
        target: Option<NodeIndex>,
        new_volumes: bool,
    ) -> Result<Vec<Restriction>, Blocker> {
        let view = &progress.view(self.view);
        let departure = Departure { view, domains: &self.domains, pod, away: &progress.away };
        let restrictions = departure.voluntary(target, new_volumes).into_restrictions()?;
        if self.node_of(progress, pod).is_none() {
            return Ok(restrictions);
        }

        // A member that gets a new volume leaves its data behind on purpose.
        if !new_volumes && self.home(progress, pod).is_some() {
            return Err(Blocker::HostPath(pod.key.name.clone()));
        }
        let declared = self.controllers.declared(&pod.key);
        if declared.is_some_and(|pod| !pod.spec.resource_claims.is_empty()) {
            return Err(Blocker::Devices(pod.key.name.clone()));
        }
        let mut forecast = self.forecast_without(progress, pod);
        match forecast.has_its_turn(pod) {
            // The StatefulSet waits for a lower ordinal, but an earlier step has already given that
            // pod a node.
            Err(Obstacle::Behind(awaited)) if progress.has_placed(&awaited) => {}
            turn => turn.map_err(|obstacle| obstacle.blocker(pod))?,
        }
        let next = self.patched(pod, None);
        let next = next.as_ref().unwrap_or(pod);
        forecast.create(pod, next).map_err(|obstacle| obstacle.blocker(next))?;
        if new_volumes && declared.is_some_and(|pod| !obeys_closing(&pod.spec)) {
            return Err(Blocker::IgnoresCordons(pod.key.name.clone()));
        }
        Ok(restrictions)
    }

    /// Fails if the pod has a `hostPath`, and its replacement could start on another host. `patch`
    /// changes the spec of the replacement.
    pub(crate) fn stays_home(
        &self,
        progress: &Progress,
        pod: &PodInfo,
        patch: Option<&Value>,
    ) -> Result<(), Blocker> {
        let Some(home) = self.home(progress, pod) else { return Ok(()) };
        match self.patched(pod, patch).is_some_and(|next| home.keeps(self.view, &next)) {
            true => Ok(()),
            false => Err(Blocker::HostPath(pod.key.name.clone())),
        }
    }

    fn home(&self, progress: &Progress, pod: &PodInfo) -> Option<Home> {
        let has_left_it = progress.replaced.contains(&pod.uid);
        if has_left_it { None } else { Home::of(self.view, pod, self.node_of(progress, pod)) }
    }

    /// Returns the replacement of `pod`, and the cluster in which it is scheduled: after the steps
    /// in `progress`, and without `pod`. Returns None if the pod's object is not known.
    pub(crate) fn successor(
        &self,
        progress: &Progress,
        pod: &PodInfo,
        new_volumes: bool,
    ) -> Option<(PodInfo, View<'a>)> {
        Members::successor(self, progress.view_without(self.view, pod), pod, new_volumes)
    }

    pub(crate) fn feasible(&self, pod: &PodInfo, view: &View<'_>) -> Vec<NodeIndex> {
        self.schedulers.feasible(pod, view).to_vec()
    }

    pub(crate) fn exposure(&self, progress: &Progress, key: &GroupKey) -> Exposure {
        GroupStanding::of(&progress.view(self.view), &self.domains, key)
            .map(|group| Exposure::of(&group, &self.domains))
            .unwrap_or_default()
    }

    fn apply(&self, progress: &mut Progress, action: &Action) -> Result<(), Blocker> {
        match action {
            Action::Evict { namespace, pod, to } | Action::ReplaceVolume { namespace, pod, to } => {
                let key = PodKey::new(namespace.clone(), pod.clone());
                let new_volumes = matches!(action, Action::ReplaceVolume { .. });
                self.relocate(progress, &key, to.as_deref(), new_volumes)?;
            }
            Action::Patch { restarts, spec } => {
                for pod in restarts.iter().filter_map(|uid| self.view.snapshot().pod(uid)) {
                    self.restart(progress, pod, spec.as_ref())?;
                }
            }
            Action::Taint { nodes, remove, .. } => {
                for node in nodes.iter().filter_map(|name| self.view.nodes().find(name)) {
                    if *remove {
                        progress.closed.remove(node)
                    } else {
                        progress.closed.insert(node)
                    }
                }
            }
            Action::Wait { ready } => progress.away.retain(|uid| !ready.contains(uid)),
            Action::Exec | Action::Inspect | Action::Manual { .. } => {}
        }
        Ok(())
    }

    /// Replays the eviction of a pod, or the replacement of its volumes. If a target `to` is given,
    /// it is not checked for room, because the plan may free it by moving other databases.
    fn relocate(
        &self,
        progress: &mut Progress,
        key: &PodKey,
        to: Option<&str>,
        new_volumes: bool,
    ) -> Result<(), Blocker> {
        let declared = self.controllers.declared(key);
        let declared = declared.ok_or_else(|| Blocker::NotRecreated(key.name.clone()))?;
        // A pod that has ended no longer occupies its node, so treat it as a new, pending pod.
        let pod = match declared.is_terminal() {
            true => Arc::new(PodInfo::of_object(&declared.created_again())),
            false => Arc::new(PodInfo::of_object(declared)),
        };
        let target = to.and_then(|name| self.view.nodes().find(name));
        self.may_move(progress, &pod, target, new_volumes)?;
        if self.node_of(progress, &pod).is_none() && to.is_none() {
            return if new_volumes { Ok(()) } else { self.stays_home(progress, &pod, None) };
        }

        let no_node = || Blocker::NoNode(key.name.clone());
        let (successor, view) = self.successor(progress, &pod, new_volumes).ok_or_else(no_node)?;
        let blocker = |obstacle: Obstacle| obstacle.blocker(&successor);
        let mut forecast = self.forecast_without(progress, &pod);
        // A refused replacement blocks the step only for a pod that has a node. A pending pod has
        // nothing to lose, and an earlier patch may have fixed its replacement.
        let is_running = self.node_of(progress, &pod).is_some();
        let created = forecast.create(&pod, &successor);
        created.or_else(|obstacle| if is_running { Err(blocker(obstacle)) } else { Ok(()) })?;
        let node = match to {
            Some(name) => view.nodes().find(name),
            None => self.landing(progress, &forecast, &pod, &successor, &view),
        };
        let node = node.ok_or_else(no_node)?;
        if !new_volumes {
            if self.home(progress, &pod).is_some_and(|home| !home.is(node)) {
                return Err(Blocker::HostPath(key.name.clone()));
            }
            forecast.attach(&pod, node).map_err(blocker)?;
        }

        let running = PodInfo { ready: true, unready: false, starting: false, ..(*pod).clone() };
        forecast.place(Arc::new(running), node);
        (progress.overlay, progress.quotas) = forecast.into_changes();
        if new_volumes {
            let claims =
                self.schedulers.of(&successor).reserve(&successor, &view, node).unwrap_or_default();
            progress.overlay.claims.insert(pod.uid.clone(), claims);
            progress.replaced.insert(pod.uid.clone());
        }
        progress.away.insert(pod.uid.clone());
        Ok(())
    }

    /// Replays the restart of a pod in a rolling update. The controller ignores budgets, and waits
    /// until the new pod is ready.
    fn restart(
        &self,
        progress: &mut Progress,
        pod: &Arc<PodInfo>,
        patch: Option<&Value>,
    ) -> Result<(), Blocker> {
        let Some(node) = self.node_of(progress, pod) else { return Ok(()) };
        let view = progress.view(self.view);
        keeps_claims(&view, pod)?;
        self.stays_home(progress, pod, patch)?;
        if let Some(hazard) = view.snapshot().rollout_of(pod).and_then(|set| set.update().hazard())
        {
            return Err(Blocker::Update { pod: pod.key.name.clone(), hazard });
        }
        let is_harmless = Health::of(&view, pod, node).is_down() && pod.has_claims();
        if !is_harmless {
            let Self { domains, .. } = self;
            let departure = Departure { view: &view, domains, pod, away: &progress.away };
            let groups = groups_of(&view, domains, pod);
            departure.forced(&groups).into_restrictions()?;
            may_give_up_pod(&view, domains, pod, &groups)?;
        }

        let Some(mut successor) = self.patched(pod, patch) else { return Ok(()) };
        let mut forecast = self.forecast_without(progress, pod);
        forecast.create(pod, &successor).map_err(|obstacle| obstacle.blocker(&successor))?;

        let view = progress.view_without(self.view, pod);
        let is_replaced = progress.replaced.contains(&pod.uid);
        if is_replaced {
            successor.volumes = Arc::default();
        }
        // Assume that the restarted pod stays on its node, if it still fits there, in two cases: an
        // earlier step gave it a new volume there, or the change to its spec is not known.
        let stays = is_replaced || patch.is_none();
        let landing = if stays && self.schedulers.fits(&successor, &view, node) {
            Some(node)
        } else if is_replaced {
            None
        } else {
            self.landing(progress, &forecast, pod, &successor, &view)
        };
        let next = landing.ok_or_else(|| Blocker::NoNode(pod.key.name.clone()))?;
        if next != node {
            forecast.attach(pod, next).map_err(|obstacle| obstacle.blocker(pod))?;
        }
        forecast.place(pod.clone(), next);
        (progress.overlay, progress.quotas) = forecast.into_changes();
        Ok(())
    }

    fn patched(&self, pod: &PodInfo, patch: Option<&Value>) -> Option<PodInfo> {
        let mut declared = self.controllers.next_pod(&pod.key)?;
        if let Some(patch) = patch {
            declared.spec = from_value(&merged(&to_value(&declared.spec).ok()?, patch)).ok()?;
        }
        Some(for_filters(self.view, &declared))
    }

    /// Returns the node that the scheduler gives the pod's replacement, assuming the worst of
    /// equally rated nodes. Returns None if it fits nowhere, and also if it would preempt, because
    /// advice must not displace other pods.
    fn landing(
        &self,
        progress: &Progress,
        forecast: &Forecast<'_>,
        pod: &Arc<PodInfo>,
        successor: &PodInfo,
        view: &View<'_>,
    ) -> Option<NodeIndex> {
        let mut open: NodeSet = self.feasible(successor, view).into_iter().collect();
        open.difference_with(&progress.closed);

        let memberships = view.memberships(pod);
        let exposure = |node: &NodeIndex| {
            let mut after = progress.clone();
            after.place(pod, *node);
            memberships.iter().map(|membership| self.exposure(&after, &membership.key)).max()
        };
        let mut worst =
            |nodes: &[NodeIndex]| nodes.iter().copied().take(TIES_TRIED_MAX).max_by_key(exposure);
        let (landing, _) = forecast.land(pod, successor, view, &open, &mut worst).ok()?;
        landing.victims.is_empty().then_some(landing.node)
    }

    /// Returns a forecast of the cluster after the steps so far, with this pod removed from its
    /// node.
    fn forecast_without(&self, progress: &Progress, pod: &PodInfo) -> Forecast<'_> {
        let start = self.scheduling().forecast(&NodeSet::default(), 0);
        let mut forecast = start.after(progress.overlay.clone(), progress.quotas.clone());
        forecast.remove(&Arc::new(pod.clone()));
        forecast
    }

    fn node_of(&self, progress: &Progress, pod: &PodInfo) -> Option<NodeIndex> {
        progress.node_of(pod).or_else(|| self.view.snapshot().node_of(&pod.uid))
    }
}
