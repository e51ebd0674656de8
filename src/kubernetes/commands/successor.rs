//! Asks the API server, with a dry run, whether it admits the pod that would replace another. Only
//! it knows Pod Security, admission policies and webhooks.

use http::Method;
use serde_json::{Value, json};

use super::session::{Session, WriteError};
use crate::api::creation::REVISION;
use crate::kubernetes::requests::{self, JSON};
use crate::kubernetes::untyped::items;
use crate::model::PodKey;
use crate::steps::url_segment;

/// The API server sets these fields of a spec, and may refuse them in a new pod.
const SET_LATER: [&str; 4] = ["nodeName", "priority", "overhead", "ephemeralContainers"];
/// The labels that a StatefulSet adds to those of its template.
const SET_LABELS: [&str; 3] =
    [REVISION, "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"];

impl Session {
    /// Fails with the API server's reason. `template_of` names the StatefulSet whose template the
    /// next pod has. `knows_quotas` is whether the caller has checked these itself.
    pub(crate) fn try_successor(
        &self,
        pod: &PodKey,
        template_of: Option<&str>,
        knows_quotas: bool,
    ) -> Result<(), WriteError> {
        let namespace = url_segment(&pod.namespace);
        let pods = format!("/api/v1/namespaces/{namespace}/pods");
        let sets = format!("/apis/apps/v1/namespaces/{namespace}/statefulsets");
        let read =
            |list: &str, name| self.send(requests::read(&format!("{list}/{}", url_segment(name))));
        let set = template_of.map(|name| read(&sets, name)).transpose()?;
        let next = successor(&read(&pods, &pod.name)?, set.as_ref());

        // The old pod still counts against the quota, which is the last rule to be checked. Only
        // the text tells this refusal from others.
        let exceeded = format!("pods \"{}\" is forbidden: exceeded quota: ", pod.name);
        match self.send(requests::write(Method::POST, &format!("{pods}?dryRun=All"), JSON, &next)) {
            // The name is checked only after the pod has been admitted.
            Ok(_) | Err(WriteError::Refused { code: 409, .. }) => Ok(()),
            Err(WriteError::Refused { message, .. })
                if knows_quotas && message.starts_with(&exceeded) =>
            {
                Ok(())
            }
            Err(error) => Err(error),
        }
    }
}

/// Without a StatefulSet, the old pod is the best picture of the next one.
fn successor(old: &Value, set: Option<&Value>) -> Value {
    let template = set.map_or(old, |set| &set["spec"]["template"]);
    let fields = |object: &Value| object.as_object().cloned().unwrap_or_default();
    let mut spec = fields(&template["spec"]);
    spec.retain(|field, _| !SET_LATER.contains(&&**field));

    let claims = set.into_iter().flat_map(|set| items(&set["spec"]["volumeClaimTemplates"]));
    let claims: Vec<&Value> = claims.map(|claim| &claim["metadata"]["name"]).collect();
    let is_claim = |volume: &&Value| claims.contains(&&volume["name"]);
    let others = items(&template["spec"]["volumes"]).filter(|volume| !is_claim(volume));
    let volumes = items(&old["spec"]["volumes"]).filter(is_claim).chain(others);
    spec.insert("volumes".to_owned(), volumes.cloned().collect());

    // Of the labels that the old pod has got later, only those of its controller return.
    let mut labels = fields(&old["metadata"]["labels"]);
    labels.retain(|key, _| SET_LABELS.contains(&&**key));
    labels.extend(fields(&template["metadata"]["labels"]));
    // To block the deletion of an owner can take a right that only its controller has.
    let owners = items(&old["metadata"]["ownerReferences"]).map(|owner| {
        Value::from_iter(
            fields(owner).into_iter().filter(|(field, _)| field != "blockOwnerDeletion"),
        )
    });
    let metadata = json!({
        "name": old["metadata"]["name"], "labels": labels,
        "annotations": template["metadata"]["annotations"],
        "ownerReferences": Value::from_iter(owners),
    });
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
}
