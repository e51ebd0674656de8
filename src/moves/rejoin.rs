//! How a member of etcd joins again without its data. With its old id, it would have forgotten its
//! votes, so the others first replace that id. It must also start as part of an existing cluster,
//! or it writes the old id to its new volume and never runs.

use serde_json::{Value, json};

use super::orders::{CREDENTIALS, in_pod};
use crate::api::Container;
use crate::groups::ETCDCTL;
use crate::model::{PodKey, Str};
use crate::safety::{Blocker, may_change_template};
use crate::snapshot::{PodInfo, View};
use crate::steps::{Action, Command, Step, WAIT_MAX};

const STATE: &str = "ETCD_INITIAL_CLUSTER_STATE";
const EXISTING: &str = "existing";

/// What a new volume needs besides the deletion of the old claim.
#[derive(Clone, Debug)]
pub(crate) struct Rejoin {
    pub(super) before: Vec<Command>,
    /// Takes back the change of the StatefulSet, if there was one.
    pub(super) afterwards: Option<Step>,
}

impl Rejoin {
    /// `pod` is the pending member, and `other` one that works.
    pub(crate) fn of(view: &View<'_>, pod: &PodInfo, other: &PodInfo) -> Result<Self, Blocker> {
        let refusal = |reason| Blocker::NoProcedure { pod: pod.key.clone(), reason };
        let template = Template::of(view, pod).map_err(refusal)?;
        let groups = view.snapshot().groups();
        if !groups.has_answered(&other.key) {
            return Err(Blocker::NotAsked(pod.key.name.clone()));
        }
        let vacancy = groups.vacancy(&pod.key);
        let vacancy = vacancy.ok_or(refusal("the peer URLs do not have the names of the pods"))?;

        let etcdctl = |words: &[&str]| {
            in_pod(other, &ETCDCTL, words.iter().map(ToString::to_string).collect())
        };
        let mut before = template.iter().flat_map(|it| it.join(&pod.key)).collect::<Vec<_>>();
        before.extend(vacancy.old_id.map(|id| etcdctl(&["member", "remove", &format!("{id:x}")])));
        before.push(etcdctl(&["member", "add", &pod.key.name, "--peer-urls", &vacancy.peer_url]));
        Ok(Self { before, afterwards: template.map(|it| it.restore()) })
    }

    /// What the commands do, to be read after the name of the member.
    pub(super) fn text(&self) -> String {
        let state = self.afterwards.as_ref().map(|_| {
            format!("Its StatefulSet has {STATE}={EXISTING} until it is ready, and restarts it. ")
        });
        let state = state.unwrap_or_default();
        format!("with a new id and a new claim. The old volume is kept. {state}{CREDENTIALS}")
    }
}

/// A StatefulSet whose new pods would found a cluster.
struct Template<'a> {
    set: PodKey,
    container: &'a Str,
    /// The value of [`STATE`], if the container has this variable.
    state: Option<&'a Str>,
    /// None if it is `OnDelete`.
    rolling_update: Option<Value>,
}

impl<'a> Template<'a> {
    /// None if its pods join already. Fails with the reason if a variable would not make them.
    fn of(view: &View<'_>, pod: &'a PodInfo) -> Result<Option<Self>, &'static str> {
        let owner = pod.template.owner.as_ref().zip(view.snapshot().rollout_of(pod));
        let (owner, rollout) = owner.ok_or("no StatefulSet owns it")?;
        let container = pod.spec.containers.iter().find(|it| it.name == pod.main_container());
        let container = container.filter(|it| words(it).any(|(name, _)| name == "etcd"));
        let container = container.ok_or("the command of its container does not start etcd")?;
        if may_change_template(view, pod) {
            return Err(
                "its pod is older than the template of its StatefulSet, so delete it first",
            );
        }

        let word = |wanted| words(container).find(|(name, _)| *name == wanted).map(|it| it.1);
        let variable = |name| container.env.iter().find(|it| it.name == name).map(|it| &it.value);
        let file = "ETCD_CONFIG_FILE";
        if word("--config-file").or(word(file)).is_some() || variable(file).is_some() {
            return Err("etcd has a configuration file, and then ignores variables");
        }
        let state = variable(STATE);
        match (word("--initial-cluster-state").or(word(STATE)), state.map(Str::as_str)) {
            (Some(EXISTING), _) | (None, Some(EXISTING)) => return Ok(None),
            (Some(_), _) => return Err("its command sets the initial cluster state"),
            (None, Some("")) => return Err("its initial cluster state comes from another object"),
            (None, _) => {}
        }

        let strategy = rollout.strategy();
        if strategy["rollingUpdate"]["partition"].as_u64().is_some_and(|first| first > 0) {
            return Err("its StatefulSet has a partition");
        }
        Ok(Some(Self {
            set: PodKey::new(pod.key.namespace.clone(), owner.name.clone()),
            container: &container.name,
            state,
            rolling_update: Some(strategy).filter(|it| it["type"] != "OnDelete"),
        }))
    }

    /// A rolling update would restart a working member now, so the same patch holds it back. The
    /// pending pod is replaced at once, because it could get a new claim before its last eviction.
    fn join(&self, pod: &PodKey) -> [Command; 4] {
        let hold = json!({"type": "OnDelete", "rollingUpdate": null});
        let has_state = format!("jsonpath={{..env[?(@.name==\"{STATE}\")].value}}={EXISTING}");
        [
            self.patch(json!({"name": STATE, "value": EXISTING}), Some(&hold)),
            Command::evict(pod),
            Command::check(pod, "pod", "create"),
            Command::check(pod, "pod", &has_state),
        ]
    }

    /// The other members still have this template, so only the new one restarts.
    fn restore(&self) -> Step {
        let variable = match self.state {
            Some(value) => json!({"name": STATE, "value": value}),
            None => json!({"name": STATE, "$patch": "delete"}),
        };
        let restarted = self.kubectl("rollout status").flag("--timeout", WAIT_MAX);
        let text = format!("give StatefulSet {} its old settings again", self.set.name);
        Step::new(Action::Patch { restarts: Vec::new(), spec: None }, text)
            .with([self.patch(variable, self.rolling_update.as_ref())])
            .with(self.rolling_update.as_ref().map(|_| restarted))
    }

    fn patch(&self, variable: Value, strategy: Option<&Value>) -> Command {
        let containers = json!([{"name": self.container, "env": [variable]}]);
        let mut spec = json!({"template": {"spec": {"containers": containers}}});
        if let Some(strategy) = strategy {
            spec["updateStrategy"] = strategy.clone();
        }
        self.kubectl("patch").flag("--patch", json!({"spec": spec}))
    }

    fn kubectl(&self, verb: &'static str) -> Command {
        Command::kubectl(verb).namespace(&self.set.namespace).object("statefulset", &self.set.name)
    }
}

/// The programs, flags and variables in the command of a container, each with its value.
fn words(container: &Container) -> impl Iterator<Item = (&str, &str)> {
    let all = container.command.iter().chain(&container.args);
    all.map(|word| word.split_once('=').unwrap_or((word, "")))
}
