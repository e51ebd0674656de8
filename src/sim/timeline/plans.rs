//! Turns the manifest of a plan into the objects and pods of one instance.

use std::path::Path;

use super::file::Plan;
use crate::api::creation::admit;
use crate::api::decode::{Format, Objects, decode};
use crate::api::{self, ObjectMeta, requests};
use crate::model::{Resources, Str, quoted};
use crate::offline::expand::missing_pods;
use crate::offline::input::read_text;
use crate::sim::error::SimulationError;
use crate::sim::experiment::invalid;

/// A plan with its decoded manifest.
pub(super) struct Offer {
    pub plan: Plan,
    /// What the plan requests at the size 1.
    requests: Resources,
    objects: Objects,
}

impl Offer {
    /// Reads the manifests of the plans in one section of a timeline.
    pub(crate) fn read_all(
        plans: &[Plan],
        file: &Path,
        section: &str,
        cluster: &Objects,
    ) -> Result<Vec<Self>, SimulationError> {
        let read = |(index, plan)| {
            Self::read(plan, file, &format!("{section}.plans[{index}].manifest"), cluster)
        };
        plans.iter().enumerate().map(read).collect()
    }

    fn read(
        plan: &Plan,
        file: &Path,
        field: &str,
        cluster: &Objects,
    ) -> Result<Self, SimulationError> {
        let path = file.with_file_name("").join(&plan.manifest);
        let mut text = read_text(&path)?;
        for (key, value) in &plan.values {
            text = text.replace(&format!("$({key})"), value);
        }

        let refuse = |expected: &str| {
            invalid(file, field, quoted(&plan.manifest.to_string_lossy()), expected)
        };
        let objects = decode(&text, Format::Yaml)
            .map_err(|error| refuse(&format!("valid objects with these values ({error})")))?;
        let mut offer = Self { plan: plan.clone(), requests: Resources::default(), objects };

        let workloads = offer.objects.stateful_sets.len() + offer.objects.deployments.len();
        let (_, pods) = offer.instance(&plan.name, 1, &[])?;
        if workloads == 0 || pods.len() != workloads {
            return Err(refuse("StatefulSets or Deployments, and no other pods").into());
        }
        pods.iter().for_each(|pod| offer.requests.add(&requests::requests(pod)));
        if offer.requests.milli_cpu <= 0 && offer.requests.memory <= 0 {
            return Err(refuse("a pod that requests CPU or memory").into());
        }
        if let Some(missing) = pods.iter().find_map(|pod| offer.missing_class(pod, cluster)) {
            return Err(refuse(&format!("{missing} in the cluster or in manifests")).into());
        }
        Ok(offer)
    }

    /// A StorageClass or a PriorityClass that the plan names and the cluster does not have.
    fn missing_class(&self, pod: &api::Pod, cluster: &Objects) -> Option<String> {
        let mut admitted = pod.clone();
        admit(&mut admitted, &cluster.priority_classes);
        let priority_class = &pod.spec.priority_class_name;
        if admitted.spec.priority.is_none() && !priority_class.is_empty() {
            return Some(format!("the PriorityClass {}", quoted(priority_class)));
        }

        let sets = self.objects.stateful_sets.iter();
        let claims = sets.flat_map(|set| &set.spec.volume_claim_templates);
        let mut names = claims.filter_map(|claim| claim.spec.storage_class_name.as_ref());
        let exists = |name: &Str| cluster.storage_classes.iter().any(|c| c.metadata.name == *name);
        let missing = names.find(|name| !name.is_empty() && !exists(name))?;
        Some(format!("the StorageClass {}", quoted(missing)))
    }

    /// What the plan requests at this size.
    pub(crate) fn requests_of(&self, replicas: u32) -> Resources {
        Resources {
            milli_cpu: self.requests.milli_cpu.saturating_mul(replicas.into()),
            memory: self.requests.memory.saturating_mul(replicas.into()),
            ..Resources::default()
        }
    }

    /// The objects and the pods of an instance in its own namespace.
    pub(crate) fn instance(
        &self,
        namespace: &Str,
        replicas: u32,
        classes: &[api::PriorityClass],
    ) -> Result<(Objects, Vec<api::Pod>), SimulationError> {
        let mut objects = self.objects.clone();
        objects.move_to_namespace(namespace)?;
        let labels = objects.namespaces.pop().unwrap_or_default().metadata.labels;
        let metadata = ObjectMeta { name: namespace.clone(), labels, ..ObjectMeta::default() };
        objects.namespaces = vec![api::Namespace { metadata }];

        let sets = objects.stateful_sets.iter_mut().map(|set| (&mut set.metadata, &mut set.spec));
        let deployments = objects.deployments.iter_mut();
        let deployments = deployments.map(|object| (&mut object.metadata, &mut object.spec));
        for (metadata, spec) in sets.chain(deployments) {
            metadata.uid = format!("workload/{namespace}/{}", metadata.name).into();
            spec.replicas = i32::try_from(replicas).ok();
        }

        let mut pods = missing_pods(&mut objects)?;
        pods.append(&mut objects.pods);
        pods.iter_mut().for_each(|pod| admit(pod, classes));
        // The StatefulSet controller creates each claim together with its pod.
        objects.persistent_volume_claims.clear();
        Ok((objects, pods))
    }
}
