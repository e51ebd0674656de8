//! The checks that need a running cluster: whether the scheduler runs, and who depends on it.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::profiles::Server;
use super::{
    NAMES_SHOWN_MAX, autoscalers, definitions, extensions, holds, start_scheduler, trials,
};
use crate::analysis::audit::AuditQuestion;
use crate::analysis::controllers::next_scheduler;
use crate::api::{Move, Object, Pod};
use crate::config::SCHEDULER_NAME;
use crate::kubernetes::{
    Connection, Installation, InstalledObjects, Leader, ListError, SchedulerDeployment,
    SchedulerPod, inspect_installation,
};
use crate::model::{PodKey, Str, all_of};
use crate::report::AdvisedCheck;
use crate::steps::{Command, Step};

const SCHEDULER: &str = "scheduler";
const SELECTOR: &str = "app.kubernetes.io/name=quorate";
/// A leader has looked at a new pod within this time, even if it has just taken over.
const REACTION_MAX: SignedDuration = SignedDuration::from_secs(60);

pub(super) struct Installed<'a> {
    running: Installation,
    objects: InstalledObjects,
    /// The pods that name Quorate as their scheduler.
    users: Vec<&'a Pod>,
    /// The pods whose successors will name it, each with that name.
    next_users: Vec<(&'a Pod, &'a Str)>,
    pods: &'a [Pod],
}

impl<'a> Installed<'a> {
    pub(super) fn read(
        connection: &Connection,
        question: &AuditQuestion<'a>,
    ) -> Result<Self, ListError> {
        let pods = question.pods;
        let (running, objects) =
            inspect_installation(connection, &trials::largest_member(question), pods)?;
        let assigned = objects.admission.iter().flatten().map(|policy| &*policy.scheduler_name);
        let names: BTreeSet<&str> = assigned.chain([SCHEDULER_NAME]).collect();
        let users = pods
            .iter()
            .filter(|pod| !pod.is_terminal() && names.contains(&*pod.spec.scheduler_name))
            .collect();
        let snapshot = question.view.snapshot();
        let next = pods
            .iter()
            .filter(|pod| !pod.is_terminal())
            .map(|pod| (pod, next_scheduler(snapshot, pod)));
        let next_users = next.filter(|(_, name)| names.contains(name.as_str())).collect();
        Ok(Self { running, objects, users, next_users, pods })
    }

    pub(super) fn checks(&self) -> Vec<AdvisedCheck> {
        let deployments = self.objects.deployments.iter().flatten();
        let mut checks: Vec<_> = deployments.filter_map(|found| self.deployment(found)).collect();
        checks.extend(self.running.pods.iter().map(|pod| self.replica(pod)));

        if let Some(pod) = self.running.pods.first() {
            checks.extend([self.leader(pod), self.permissions()]);
        } else if !self.objects.may_list_pods {
            let text = "you may not list the pods of all namespaces";
            checks = vec![AdvisedCheck::unknown(SCHEDULER, text)];
        } else if checks.is_empty() {
            checks.extend(self.without_pods());
        }

        checks.insert(0, AdvisedCheck::good("API server", &*self.running.version));
        checks.extend(super::newer_release(&self.running.version));
        checks
            .extend(definitions::check(self.objects.definitions.as_deref(), self.objects.repairs));
        checks.extend(self.objects.trials.iter().map(trials::check));
        checks.extend(self.objects.holds.setup.iter().filter_map(holds::check_setup));
        checks.extend(self.objects.jobs.iter().map(trials::of_job));
        let expired_before = self.may_run().then(|| Timestamp::now() - REACTION_MAX);
        checks.extend(holds::check_leftovers(&self.objects.holds.existing, expired_before));
        checks
    }

    /// The programs that hold a Lease now.
    pub(super) fn servers(&self) -> impl Iterator<Item = Server> {
        let leases = self.objects.active_leases.iter().cloned();
        leases.map(|(lease, [profiles, unprotected])| Server {
            lease: Some(lease),
            profiles,
            unprotected,
        })
    }

    pub(super) fn autoscalers(&self, servers: &[Server]) -> Vec<AdvisedCheck> {
        let mut profiles: Vec<&str> =
            servers.iter().flat_map(|server| &server.profiles).map(Str::as_str).collect();
        if profiles.is_empty() {
            profiles.push(SCHEDULER_NAME);
        }
        let is_used = self
            .pods
            .iter()
            .any(|pod| !pod.is_terminal() && profiles.contains(&pod.spec.scheduler_name.as_str()));
        autoscalers::check(&self.objects.autoscalers, &profiles, is_used)
    }

    /// Moves that nobody continues, because repair was turned off while they ran.
    pub(super) fn orphaned(&self, moves: &[Move]) -> Option<AdvisedCheck> {
        // A scheduler outside of the cluster may repair.
        self.running.pods.first()?;
        if self.objects.repairs {
            return None;
        }
        let active =
            moves.iter().filter(|one| one.status.phase.is_active() && !one.is_of_command());
        let names: Vec<_> = active.map(Move::key).collect();
        let first = names.first()?;
        let text = format!(
            "repair is off, so these moves do not end: {}",
            all_of(&names, NAMES_SHOWN_MAX)
        );
        let delete =
            Command::kubectl("delete").namespace(&first.namespace).object("move", &first.name);
        Some(AdvisedCheck::problem(
            "moves",
            text,
            Step::patch("delete each one, which restarts no pod", delete),
        ))
    }

    pub(super) fn extensions(&self, question: &AuditQuestion<'_>) -> Vec<AdvisedCheck> {
        let registrations = self.objects.registrations.iter();
        registrations.map(|one| extensions::check(one, self.may_run(), question)).collect()
    }

    /// Leaves out the pods that a working leader has had no time for. If Quorate does not run, all
    /// its pending pods count, also those that it has tried before.
    pub(super) fn overdue(
        &self,
        mut unserved: BTreeMap<Str, Vec<PodKey>>,
    ) -> BTreeMap<Str, Vec<PodKey>> {
        if !self.may_run() {
            let waiting = self.users.iter().filter(|pod| {
                pod.spec.node_name.is_empty() && pod.spec.scheduling_gates.is_empty()
            });
            for pod in waiting {
                let pods = unserved.entry(pod.spec.scheduler_name.clone()).or_default();
                if !pods.contains(&pod.key()) {
                    pods.push(pod.key());
                }
            }
        }
        if self.active_leader().is_none() {
            return unserved;
        }

        let now = Timestamp::now();
        let is_recent = |time| now.duration_since(time) < REACTION_MAX;
        let new: BTreeSet<PodKey> = self
            .users
            .iter()
            .filter(|pod| pod.metadata.creation_timestamp.is_some_and(is_recent))
            .map(|pod| pod.key())
            .collect();
        unserved.retain(|_, pods| pods.iter().any(|pod| !new.contains(pod)));
        unserved
    }

    /// False if Quorate is known to have no leader, and no ready pod that could become one.
    fn may_run(&self) -> bool {
        (self.running.pods.iter().any(|pod| pod.is_ready) && !self.objects.only_shadows)
            || self.active_leader().is_some()
            || !self.objects.may_list_leases
    }

    fn active_leader(&self) -> Option<&Leader> {
        self.running.leader.as_ref().filter(|leader| leader.is_active)
    }

    /// What is wrong with a Deployment, apart from the state of its pods.
    fn deployment(&self, deployment: &SchedulerDeployment) -> Option<AdvisedCheck> {
        let SchedulerDeployment { namespace, name, replicas, failure } = deployment;
        let kubectl = |verb| Command::kubectl(verb).namespace(namespace);

        if *replicas == 0 {
            // The Lease of a replica that was killed stays valid for some seconds.
            let prefix = format!("{name}-");
            if self.active_leader().is_some_and(|leader| !leader.name.starts_with(&prefix)) {
                return None;
            }
            let text = format!("Deployment {namespace}/{name} is scaled to zero");
            let scale = kubectl("scale").object("deployment", name).flag("--replicas", 2);
            return Some(AdvisedCheck::problem(SCHEDULER, text, Step::patch("start it", scale)));
        }

        let problem = match failure {
            Some(failure) => format!("cannot create pods: {failure}"),
            None if self.running.pods.is_empty() && self.active_leader().is_none() => {
                "has no pods".to_owned()
            }
            None => return None,
        };
        let describe = kubectl("describe deployments,replicasets").flag("--selector", SELECTOR);
        let text = format!("Deployment {namespace}/{name} {problem}");
        Some(AdvisedCheck::problem(SCHEDULER, text, Step::inspect("read its events", describe)))
    }

    /// Quorate runs elsewhere, is gone, or was never installed.
    fn without_pods(&self) -> Vec<AdvisedCheck> {
        if let Some(Leader { name, .. }) = self.active_leader() {
            let outside = AdvisedCheck::good(SCHEDULER, "runs outside the cluster");
            return vec![outside, AdvisedCheck::good("leader", name)];
        }
        if !self.objects.may_list_leases {
            let text =
                "it has no pods, and you may not list Leases to see whether it runs elsewhere";
            return vec![AdvisedCheck::unknown(SCHEDULER, text)];
        }

        [self.abandoned_pods()].into_iter().chain(self.abandoned_admission()).collect()
    }

    fn abandoned_pods(&self) -> AdvisedCheck {
        let Some((_, name)) = self.next_users.first() else {
            let text = match self.objects.deployments {
                _ if !self.users.is_empty() => {
                    "it does not run, and no new pod will name it. If you have set a StatefulSet \
                     to OnDelete for that, restore its update strategy when all members are ready"
                }
                Some(_) => "not installed. Commands that only read work without it.",
                None => "it has no pods, and you may not list Deployments to see why",
            };
            return AdvisedCheck::unknown(SCHEDULER, text);
        };

        let pods = all_of(self.next_users.iter().map(|(pod, _)| pod.key()), NAMES_SHOWN_MAX);
        let text = format!(
            "it has no pods and holds no Lease, but these pods will name it, and may stay pending, \
             when they are created again: {pods}"
        );
        let list = Command::kubectl("get pods --all-namespaces")
            .flag("--field-selector", format!("spec.schedulerName={name}"));
        AdvisedCheck::problem(SCHEDULER, text, Step::inspect("list the pods", list))
            .then(start_scheduler())
    }

    fn abandoned_admission(&self) -> Option<AdvisedCheck> {
        let Some(policies) = &self.objects.admission else {
            return Some(AdvisedCheck::unknown("admission", "you may not list admission policies"));
        };
        if policies.is_empty() {
            return None;
        }

        let names = || policies.iter().map(|policy| &policy.name);
        let text = format!(
            "these admission policies send new pods to Quorate, which does not run: {}",
            all_of(names(), NAMES_SHOWN_MAX)
        );
        let delete = Command::kubectl("delete mutatingadmissionpolicies").operands(names());
        let step = Step::patch("install Quorate, or delete them, which restarts no pod", delete);
        Some(AdvisedCheck::problem("admission", text, step))
    }

    fn replica(&self, replica: &SchedulerPod) -> AdvisedCheck {
        let key = PodKey::new(&*replica.namespace, &*replica.name);
        let lacks_node = self.pods.iter().any(|pod| {
            pod.key() == key
                && pod.spec.node_name.is_empty()
                && pod.spec.preemption_policy.as_deref() == Some("Never")
        });
        let check = state_of(replica);
        if !lacks_node || replica.problem.is_none() {
            return check;
        }
        check.then(Step::manual(
            "Quorate preempts no pod for its replicas, because that could be a member. Make room \
             for their requests on a node, or lower the value resources.requests of the chart",
        ))
    }

    fn leader(&self, pod: &SchedulerPod) -> AdvisedCheck {
        let problem = match &self.running.leader {
            Some(leader) if leader.is_active => return AdvisedCheck::good("leader", &*leader.name),
            _ if self.objects.only_shadows => {
                return AdvisedCheck::good("leader", "none: in shadow mode, no pod is placed");
            }
            Some(leader) => {
                format!("{} has not renewed the Lease: no replica schedules", leader.name)
            }
            None if self.objects.may_list_leases => "no replica holds the Lease".to_owned(),
            None => return AdvisedCheck::unknown("leader", "you may not list Leases"),
        };
        AdvisedCheck::problem("leader", problem, read_log(pod))
    }

    fn permissions(&self) -> AdvisedCheck {
        let Some(missing) = &self.running.missing_permissions else {
            return AdvisedCheck::unknown("permissions", "you may not check them");
        };
        if missing.is_empty() {
            return AdvisedCheck::good("permissions", "the ServiceAccount has all that it needs");
        }

        let missing: Vec<&str> = missing.iter().map(String::as_str).collect();
        let text = format!("the ServiceAccount may not {}", missing.join(", "));
        let describe = Command::kubectl(
            "describe clusterroles,clusterrolebindings,roles,rolebindings --all-namespaces",
        )
        .flag("--selector", SELECTOR);
        AdvisedCheck::problem("permissions", text, Step::inspect("look at its roles", describe))
            .then(Step::manual("install the chart or the manifests of this version again"))
    }
}

fn state_of(pod: &SchedulerPod) -> AdvisedCheck {
    let name = format!("{}/{} ({})", pod.namespace, pod.name, pod.image);
    match &pod.problem {
        Some(problem) => {
            let describe =
                Command::kubectl("describe").namespace(&pod.namespace).operands(["pod", &pod.name]);
            let text = format!("{name} does not run: {problem}");
            AdvisedCheck::problem(SCHEDULER, text, Step::inspect("read its events", describe))
        }
        None if pod.is_ready => AdvisedCheck::good(SCHEDULER, format!("{name} is ready")),
        None => AdvisedCheck::problem(SCHEDULER, format!("{name} is not ready"), read_log(pod)),
    }
}

fn read_log(pod: &SchedulerPod) -> Step {
    let logs =
        Command::kubectl("logs --all-containers").namespace(&pod.namespace).operand(&pod.name);
    Step::inspect("read the log", logs)
}
