//! The table of all kinds that Quorate reads. Paths, changes, dumps, health and readiness are
//! generated from it, and a test compares it with the role of the daemon.

use std::fmt;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::admission::AdmissionRule;
use super::decode::from_json;
use super::validators::Validator;
use super::{
    Change, ClusterPlacementPolicy, CsiDriver, CsiNode, CsiStorageCapacity, CustomResource,
    DaemonSet, Deployment, Event, Job, Move, Namespace, Node, Object, ObjectMeta, PersistentVolume,
    PersistentVolumeClaim, PlacementPolicy, Pod, PodDisruptionBudget, PodGroup, PriorityClass,
    ReplicaSet, ReplicationController, Service, StatefulSet, StorageClass, VolumeAttachment,
};
use crate::model::{PodKey, Str};

/// Passes the table to a macro. The daemon watches `watched` kinds. Commands that read a cluster
/// also list the `listed` kinds. The `filed` kinds are read only from files, because in a cluster,
/// controllers have already created their pods. If they cannot, events show why.
///
/// The `@admission` kinds decide whether the API server accepts a new pod. The daemon watches them
/// for repair, and works without them. Several share a type, which each row names.
///
/// Pods are the last watched kind, so that their nodes are known when a cluster is read in this
/// order.
macro_rules! with_kinds {
    ($macro:ident) => {
        $macro! {
            watched {
                Node: nodes, "Node", "", "v1", "nodes", false;
                Namespace: namespaces, "Namespace", "", "v1", "namespaces", false;
                Service: services, "Service", "", "v1", "services", true;
                ReplicationController: replication_controllers,
                    "ReplicationController", "", "v1", "replicationcontrollers", true;
                ReplicaSet: replica_sets, "ReplicaSet", "apps", "v1", "replicasets", true;
                StatefulSet: stateful_sets, "StatefulSet", "apps", "v1", "statefulsets", true;
                PersistentVolumeClaim: persistent_volume_claims,
                    "PersistentVolumeClaim", "", "v1", "persistentvolumeclaims", true;
                PersistentVolume: persistent_volumes,
                    "PersistentVolume", "", "v1", "persistentvolumes", false;
                StorageClass: storage_classes,
                    "StorageClass", "storage.k8s.io", "v1", "storageclasses", false;
                CsiDriver: csi_drivers, "CSIDriver", "storage.k8s.io", "v1", "csidrivers", false;
                CsiNode: csi_nodes, "CSINode", "storage.k8s.io", "v1", "csinodes", false;
                CsiStorageCapacity: csi_storage_capacities,
                    "CSIStorageCapacity", "storage.k8s.io", "v1", "csistoragecapacities", true;
                VolumeAttachment: volume_attachments,
                    "VolumeAttachment", "storage.k8s.io", "v1", "volumeattachments", false;
                PlacementPolicy: placement_policies,
                    "PlacementPolicy", "quorate.dev", "v1alpha1", "placementpolicies", true;
                ClusterPlacementPolicy: cluster_placement_policies,
                    "ClusterPlacementPolicy", "quorate.dev", "v1alpha1",
                    "clusterplacementpolicies", false;
                PodDisruptionBudget: pod_disruption_budgets,
                    "PodDisruptionBudget", "policy", "v1", "poddisruptionbudgets", true;
                PodGroup: pod_groups,
                    "PodGroup", "scheduling.k8s.io", "v1beta1", "podgroups", true;
                Move: moves, "Move", "quorate.dev", "v1alpha1", "moves", true;
                Pod: pods, "Pod", "", "v1", "pods", true;
            }
            listed {
                PriorityClass: priority_classes,
                    "PriorityClass", "scheduling.k8s.io", "v1", "priorityclasses", false;
            }
            filed {
                Deployment: deployments, "Deployment", "apps", "v1", "deployments", true;
                DaemonSet: daemon_sets, "DaemonSet", "apps", "v1", "daemonsets", true;
                Job: jobs, "Job", "batch", "v1", "jobs", true;
                Event: events, "Event", "", "v1", "events", true;
            }
            @admission {
                ResourceQuota: AdmissionRule, "ResourceQuota", "", "v1", "resourcequotas", true;
                LimitRange: AdmissionRule, "LimitRange", "", "v1", "limitranges", true;
                ValidatingAdmissionPolicy: Validator,
                    "ValidatingAdmissionPolicy", "admissionregistration.k8s.io", "v1",
                    "validatingadmissionpolicies", false;
                ValidatingAdmissionPolicyBinding: Validator,
                    "ValidatingAdmissionPolicyBinding", "admissionregistration.k8s.io", "v1",
                    "validatingadmissionpolicybindings", false;
                ValidatingWebhookConfiguration: Validator,
                    "ValidatingWebhookConfiguration", "admissionregistration.k8s.io", "v1",
                    "validatingwebhookconfigurations", false;
            }
        }
    };
}
pub(crate) use with_kinds;

/// The group of Quorate's CustomResourceDefinitions, which are optional.
const OWN_GROUP: &str = "quorate.dev";

/// Who reads the objects of a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The daemon, which watches them.
    Watched,
    /// Repair, for which the daemon watches them.
    Admission,
    /// Commands that read a cluster, such as an audit.
    Listed,
    /// Commands that read files.
    Filed,
}

/// The names of a kind in the API.
#[derive(Debug)]
struct KindNames {
    name: &'static str,
    group: &'static str,
    version: &'static str,
    plural: &'static str,
    is_namespaced: bool,
    need: Need,
}

/// An object whose changes the scheduler receives.
pub trait Watched: Object + Clone + Sized {
    fn change(change: Change<Self>) -> ObjectChange;
}

macro_rules! define {
    (
        watched { $($watched:ident: $watched_list:ident, $($watched_row:expr),+;)+ }
        listed { $($listed:ident: $listed_list:ident, $($listed_row:expr),+;)+ }
        filed { $($filed:ident: $filed_list:ident, $($filed_row:expr),+;)+ }
        @admission { $($admission:ident: $admission_type:ident, $($admission_row:expr),+;)+ }
    ) => {
        /// A kind of object that Quorate reads.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $($watched,)+
            $($admission,)+
            $($listed,)+
            $($filed,)+
        }

        impl Kind {
            /// The kinds that the daemon always watches, and needs before it schedules.
            pub const WATCHED: &[Self] = &[$(Self::$watched),+];
            /// The kinds that the daemon also watches if repair is on.
            pub const ADMISSION: &[Self] = &[$(Self::$admission),+];
            /// The kinds that have a list of their own in [`Objects`](super::Objects).
            pub const WITH_LIST: &[Self] =
                &[$(Self::$watched,)+ $(Self::$listed,)+ $(Self::$filed,)+];
            /// All kinds.
            pub const ALL: &[Self] = &[
                $(Self::$watched,)+ $(Self::$admission,)+ $(Self::$listed,)+ $(Self::$filed,)+
            ];

            const fn row(self) -> KindNames {
                match self {
                    $(Self::$watched => row(($($watched_row),+), Need::Watched),)+
                    $(Self::$admission => row(($($admission_row),+), Need::Admission),)+
                    $(Self::$listed => row(($($listed_row),+), Need::Listed),)+
                    $(Self::$filed => row(($($filed_row),+), Need::Filed),)+
                }
            }
        }

        /// A change of an object of any watched kind.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        pub enum ObjectChange {
            $($watched(Change<$watched>),)+
            $($admission(Change<$admission_type>),)+
            /// A custom resource that may declare the size of a database.
            CustomResource(Change<CustomResource>),
        }

        impl ObjectChange {
            /// The kind; none for a custom resource.
            pub fn kind(&self) -> Option<Kind> {
                match self {
                    $(Self::$watched(_) => Some(Kind::$watched),)+
                    $(Self::$admission(_) => Some(Kind::$admission),)+
                    Self::CustomResource(_) => None,
                }
            }

            /// The name of the object.
            pub fn key(&self) -> PodKey {
                match self {
                    $(Self::$watched(change) => change.key(),)+
                    $(Self::$admission(change) => change.key(),)+
                    Self::CustomResource(change) => change.key(),
                }
            }

            /// The metadata of the object; none if it was deleted.
            pub fn meta(&self) -> Option<&ObjectMeta> {
                match self {
                    $(Self::$watched(change) => change.meta(),)+
                    $(Self::$admission(change) => change.meta(),)+
                    Self::CustomResource(change) => change.meta(),
                }
            }

            /// The uid of the object; empty if only the name is known.
            pub fn uid(&self) -> &Str {
                match self {
                    $(Self::$watched(change) => change.uid(),)+
                    $(Self::$admission(change) => change.uid(),)+
                    Self::CustomResource(change) => change.uid(),
                }
            }

            /// The deletion of an object. All kinds that are not watched are custom resources.
            pub fn deletion(kind: Option<Kind>, key: PodKey, uid: Str) -> Self {
                match kind {
                    $(Some(Kind::$watched) => Self::$watched(Change::Delete { key, uid }),)+
                    $(Some(Kind::$admission) => Self::$admission(Change::Delete { key, uid }),)+
                    _ => Self::CustomResource(Change::Delete { key, uid }),
                }
            }

            /// Decodes an object. All kinds that are not watched are custom resources.
            pub fn from_json(kind: Option<Kind>, text: &str) -> serde_json::Result<Self> {
                match kind {
                    $(Some(Kind::$watched) => upsert::<$watched>(text),)+
                    $(Some(Kind::$admission) => {
                        Ok(Self::$admission(Change::upsert($admission_type::read(text)?)))
                    })+
                    _ => upsert::<CustomResource>(text),
                }
            }
        }

        $(object!($watched, $($watched_row),+);)+
        $(object!($listed, $($listed_row),+);)+
        $(object!($filed, $($filed_row),+);)+

        $(impl Watched for $watched {
            fn change(change: Change<Self>) -> ObjectChange {
                ObjectChange::$watched(change)
            }
        })+
    };
}

macro_rules! object {
    (Pod, $($row:expr),+) => {
        object!(@with { fn limit_memory(&mut self, length: usize) { self.limit_size(length); } }
            Pod, $($row),+);
    };
    ($type:ident, $($row:expr),+) => {
        object!(@with {} $type, $($row),+);
    };
    (
        @with { $($more:item)* }
        $type:ident, $kind:expr, $group:expr, $version:expr, $plural:expr, $namespaced:expr
    ) => {
        impl Object for $type {
            const KIND: &'static str = $kind;
            const GROUP: &'static str = $group;
            const NAMESPACED: bool = $namespaced;

            fn meta(&self) -> &ObjectMeta {
                &self.metadata
            }

            fn meta_mut(&mut self) -> &mut ObjectMeta {
                &mut self.metadata
            }

            $($more)*
        }
    };
}

with_kinds!(define);
object!(AdmissionRule, "AdmissionRule", "", "", "", true);
object!(Validator, "Validator", "", "", "", false);

const fn row(
    (name, group, version, plural, is_namespaced): (
        &'static str,
        &'static str,
        &'static str,
        &'static str,
        bool,
    ),
    need: Need,
) -> KindNames {
    KindNames { name, group, version, plural, is_namespaced, need }
}

impl Watched for CustomResource {
    fn change(change: Change<Self>) -> ObjectChange {
        ObjectChange::CustomResource(change)
    }
}

fn upsert<T: Watched + DeserializeOwned>(text: &str) -> serde_json::Result<ObjectChange> {
    let mut object: T = from_json(text)?;
    object.limit_memory(text.len());
    Ok(T::change(Change::upsert(object)))
}

impl<T: Watched> From<Change<T>> for ObjectChange {
    fn from(change: Change<T>) -> Self {
        T::change(change)
    }
}

impl Kind {
    /// The name in manifests: `StatefulSet`.
    pub const fn name(self) -> &'static str {
        self.row().name
    }

    /// The API group; empty for the core group.
    pub const fn group(self) -> &'static str {
        self.row().group
    }

    /// The name in URLs and roles: `statefulsets`.
    pub const fn plural(self) -> &'static str {
        self.row().plural
    }

    pub const fn is_namespaced(self) -> bool {
        self.row().is_namespaced
    }

    /// The `apiVersion` in manifests: `apps/v1`.
    pub fn api_version(self) -> String {
        let KindNames { group, version, .. } = self.row();
        if group.is_empty() { version.to_owned() } else { format!("{group}/{version}") }
    }

    pub const fn need(self) -> Need {
        self.row().need
    }

    /// Whether a cluster may not have this kind. This is the case for the kinds of Quorate, and for
    /// those that a feature gate of Kubernetes enables.
    pub fn is_optional(self) -> bool {
        self.group() == OWN_GROUP || self.is_gated()
    }

    /// Whether this kind belongs to a feature that is off by default, in Kubernetes or in Quorate.
    /// A cluster may not have it, and the roles may not allow to read it.
    pub fn is_gated(self) -> bool {
        matches!(self, Self::PodGroup | Self::Move) || self.need() == Need::Admission
    }

    /// The path where the API server lists all objects of this kind.
    pub fn path(self) -> String {
        let KindNames { group, version, plural, .. } = self.row();
        match group {
            "" => format!("/api/{version}/{plural}"),
            group => format!("/apis/{group}/{version}/{plural}"),
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.plural())
    }
}

impl Serialize for Kind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.plural())
    }
}

impl<'de> Deserialize<'de> for Kind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let plural = Str::deserialize(deserializer)?;
        let kind = Self::ALL.iter().copied().find(|kind| kind.plural() == &*plural);
        kind.ok_or_else(|| de::Error::custom(format_args!("unknown kind {plural:?}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_found_under_its_path() {
        let check = |kind: Kind, expected: &str| assert_eq!(kind.path(), expected);
        check(Kind::Pod, "/api/v1/pods");
        check(Kind::StatefulSet, "/apis/apps/v1/statefulsets");
        check(Kind::PlacementPolicy, "/apis/quorate.dev/v1alpha1/placementpolicies");
    }

    #[test]
    fn plural_names_tell_kinds_apart() {
        for kind in Kind::ALL {
            let text = serde_json::to_string(kind).unwrap();
            assert_eq!(serde_json::from_str::<Kind>(&text).unwrap(), *kind);
        }
        assert!(serde_json::from_str::<Kind>("\"widgets\"").is_err());
    }
}
