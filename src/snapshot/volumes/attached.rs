//! Counts the volumes of each CSI driver on each node. The counts are updated with every change.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::headroom::Headroom;
use super::{AttachmentInfo, ClaimInfo, NodeDrivers, PodInfo, VolumeInfo, VolumeSource};
use crate::model::{PodKey, Str};
use crate::snapshot::in_tree::{InTree, InTreePlugin};
use crate::snapshot::pod_volumes::PodVolume;

/// Identifies a volume by its CSI driver and handle, for counting against attach limits.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VolumeId {
    pub driver: Str,
    pub handle: Str,
    /// Whether this is an in-tree volume. Such a volume is counted only on nodes with CSI
    /// migration, which are the nodes that have a CSINode.
    pub in_tree: bool,
}

/// The CSI volumes on each node, as they are counted against attach limits.
#[derive(Debug, Default)]
pub(super) struct Attached {
    nodes: FxHashMap<Str, NodeAttached>,
    /// For each claim that placed pods use, how many pods on each node use it.
    users: FxHashMap<PodKey, Users>,
    attachments: FxHashMap<Str, Attachment>,
    /// The names of the VolumeAttachments of each volume.
    of_volume: FxHashMap<Str, BTreeSet<Str>>,
    pub(super) headroom: Headroom,
}

/// The volumes of one node, by driver.
#[derive(Debug, Default)]
pub struct NodeAttached(FxHashMap<Str, FxHashMap<Str, Holders>>);

/// How many pods and VolumeAttachments keep a volume on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Holders {
    pods: u32,
    attachments: u32,
}

#[derive(Debug, Default)]
struct Users {
    /// The CSI volume behind the claim, if it is counted against a driver's limit.
    volume: Option<VolumeId>,
    nodes: FxHashMap<Str, u32>,
    /// How many of the pods refer to the claim by name. The others use it as an ephemeral volume.
    named: u32,
}

#[derive(Debug)]
struct Attachment {
    info: AttachmentInfo,
    /// The CSI handle of the volume. None while the PersistentVolume is unknown, or if it is not a
    /// CSI volume.
    handle: Option<Str>,
}

impl VolumeId {
    pub(super) fn of_volume(volume: &VolumeInfo) -> Option<Self> {
        match &volume.source {
            VolumeSource::Csi { driver, handle } => {
                let known = !driver.is_empty() && !handle.is_empty();
                let driver = driver.clone();
                let handle = handle.clone();
                known.then_some(Self { driver, handle, in_tree: false })
            }
            VolumeSource::InTree(in_tree) => Self::of_in_tree(in_tree),
            VolumeSource::Other => None,
        }
    }

    pub fn of_in_tree(in_tree: &InTree) -> Option<Self> {
        let handle = in_tree.handle.clone().filter(|handle| !handle.is_empty())?;
        Some(Self { driver: in_tree.plugin.driver().into(), handle, in_tree: true })
    }

    /// Returns a made-up id for the volume that a provisioner will create for a claim. Returns None
    /// if the volumes of that provisioner are not counted against an attach limit.
    pub(super) fn of_unbound(claim: &ClaimInfo, provisioner: &Str) -> Option<Self> {
        // The NUL character keeps this made-up handle different from every real one.
        let handle = format!("\0{}", claim.key).into();
        let taken_over =
            InTreePlugin::ALL.into_iter().find(|plugin| plugin.name() == &**provisioner);
        match (taken_over, &**provisioner) {
            (Some(plugin), _) => {
                Some(Self { driver: plugin.driver().into(), handle, in_tree: true })
            }
            // Volumes without a provisioner, and those of these two migrated plugins, are not
            // counted.
            (None, "" | "kubernetes.io/azure-file" | "kubernetes.io/vsphere-volume") => None,
            (None, _) => Some(Self { driver: provisioner.clone(), handle, in_tree: false }),
        }
    }
}

impl Attached {
    /// The claims that pods on nodes use.
    pub(super) fn claims(&self) -> impl Iterator<Item = &PodKey> {
        self.users.keys()
    }

    pub(super) fn node(&self, name: &str) -> Option<&NodeAttached> {
        self.nodes.get(name)
    }

    pub(super) fn set_drivers(&mut self, node: &str, drivers: Option<Arc<NodeDrivers>>) {
        self.headroom.set(node, drivers, self.nodes.get(node));
    }

    /// Returns how many placed pods refer to the claim by name. Ephemeral volumes are not included.
    pub(super) fn users(&self, claim: &PodKey) -> u32 {
        self.users.get(claim).map_or(0, |users| users.named)
    }

    /// Adds a pod's volumes to the counts of its node, or subtracts them if `comes` is false.
    /// `resolve` returns the CSI volume behind a claim.
    pub(super) fn count(
        &mut self,
        pod: &PodInfo,
        node: &Str,
        comes: bool,
        resolve: impl Fn(&PodKey) -> Option<VolumeId>,
    ) {
        for volume in pod.volumes.iter() {
            match volume {
                PodVolume::Claim(name) => self.count_claim(pod, name, true, node, comes, &resolve),
                PodVolume::Ephemeral(name) => {
                    self.count_claim(pod, name, false, node, comes, &resolve);
                }
                PodVolume::Disk(disk) => {
                    if let Some(id) = disk.in_tree.as_ref().and_then(VolumeId::of_in_tree) {
                        self.hold(node, &id, |holders| change(&mut holders.pods, 1, comes));
                    }
                }
            }
        }
    }

    fn count_claim(
        &mut self,
        pod: &PodInfo,
        name: &Str,
        named: bool,
        node: &Str,
        comes: bool,
        resolve: &impl Fn(&PodKey) -> Option<VolumeId>,
    ) {
        let key = PodKey { namespace: pod.key.namespace.clone(), name: name.clone() };
        let users = self
            .users
            .entry(key.clone())
            .or_insert_with(|| Users { volume: resolve(&key), ..Users::default() });
        change(users.nodes.entry(node.clone()).or_default(), 1, comes);
        users.nodes.retain(|_, pods| *pods > 0);
        change(&mut users.named, u32::from(named), comes);
        let volume = users.volume.clone();
        if users.nodes.is_empty() {
            self.users.remove(&key);
        }
        if let Some(volume) = volume {
            self.hold(node, &volume, |holders| change(&mut holders.pods, 1, comes));
        }
    }

    /// Looks up the CSI volume behind a claim again. If it has changed, updates the counts of all
    /// nodes that use the claim.
    pub(super) fn resolve(
        &mut self,
        claim: &PodKey,
        resolve: impl Fn(&PodKey) -> Option<VolumeId>,
    ) {
        let Some(users) = self.users.get_mut(claim) else {
            return;
        };
        let new = resolve(claim);
        if users.volume == new {
            return;
        }
        let old = std::mem::replace(&mut users.volume, new.clone());
        let nodes: Vec<(Str, u32)> =
            users.nodes.iter().map(|(node, n)| (node.clone(), *n)).collect();
        for (node, pods) in nodes {
            if let Some(old) = &old {
                self.hold(&node, old, |holders| change(&mut holders.pods, pods, false));
            }
            if let Some(new) = &new {
                self.hold(&node, new, |holders| change(&mut holders.pods, pods, true));
            }
        }
    }

    pub(super) fn set_attachment(
        &mut self,
        name: &Str,
        info: Option<AttachmentInfo>,
        find: impl Fn(&str) -> Option<Arc<VolumeInfo>>,
    ) {
        self.remove_attachment(name);
        let Some(info) = info else { return };
        let handle = handle_of(find(&info.volume).as_deref());
        self.of_volume.entry(info.volume.clone()).or_default().insert(name.clone());
        let attachment = Attachment { info, handle };
        self.count_attachment(&attachment, true);
        self.attachments.insert(name.clone(), attachment);
    }

    pub(super) fn attachment(&self, name: &str) -> Option<&AttachmentInfo> {
        self.attachments.get(name).map(|attachment| &attachment.info)
    }

    pub(super) fn attachments(&self) -> impl Iterator<Item = &Str> {
        self.attachments.keys()
    }

    pub(super) fn remove_attachment(&mut self, name: &Str) -> Option<AttachmentInfo> {
        let attachment = self.attachments.remove(name)?;
        super::take_out(&mut self.of_volume, &attachment.info.volume, name);
        self.count_attachment(&attachment, false);
        Some(attachment.info)
    }

    /// Recounts the attachments of a volume after the volume was created, changed or deleted.
    pub(super) fn resolve_attachments(
        &mut self,
        volume: &str,
        find: impl Fn(&str) -> Option<Arc<VolumeInfo>>,
    ) {
        for name in self.of_volume.get(volume).cloned().unwrap_or_default() {
            let info = self.attachments.get(&name).map(|attachment| attachment.info.clone());
            self.set_attachment(&name, info, &find);
        }
    }

    fn count_attachment(&mut self, attachment: &Attachment, comes: bool) {
        let Some(handle) = attachment.handle.clone() else {
            return;
        };
        let driver = attachment.info.driver.clone();
        let id = VolumeId { driver, handle, in_tree: false };
        self.hold(&attachment.info.node, &id, |holders| {
            change(&mut holders.attachments, 1, comes);
        });
    }

    fn hold(&mut self, node: &Str, id: &VolumeId, change: impl FnOnce(&mut Holders)) {
        let on_node = self.nodes.entry(node.clone()).or_default();
        let of_driver = on_node.0.entry(id.driver.clone()).or_default();
        let holders = of_driver.entry(id.handle.clone()).or_default();
        change(holders);
        if *holders == Holders::default() {
            of_driver.remove(&id.handle);
        }
        if of_driver.is_empty() {
            on_node.0.remove(&id.driver);
        }

        self.headroom.update(node, Some(on_node));
        if on_node.0.is_empty() {
            self.nodes.remove(node);
        }
    }
}

impl NodeAttached {
    /// How many volumes of a driver the node has: those of its pods, and those that are attached.
    pub fn len(&self, driver: &str) -> usize {
        self.0.get(driver).map_or(0, FxHashMap::len)
    }

    /// How many pods of the node use the volume.
    pub fn pods(&self, id: &VolumeId) -> u32 {
        self.holders(id).pods
    }

    /// Whether a VolumeAttachment attaches the volume to this node, even if no pod uses it.
    pub fn is_attached(&self, id: &VolumeId) -> bool {
        self.holders(id).attachments > 0
    }

    fn holders(&self, id: &VolumeId) -> Holders {
        let of_driver = self.0.get(&id.driver);
        of_driver.and_then(|volumes| volumes.get(&id.handle)).copied().unwrap_or_default()
    }
}

/// Returns the handle of a CSI volume. Returns None for other volumes, including migrated in-tree
/// volumes, whose attachments are not counted.
fn handle_of(volume: Option<&VolumeInfo>) -> Option<Str> {
    match &volume?.source {
        VolumeSource::Csi { handle, .. } => Some(handle.clone()),
        VolumeSource::InTree(_) | VolumeSource::Other => None,
    }
}

fn change(count: &mut u32, by: u32, comes: bool) {
    *count = if comes { count.saturating_add(by) } else { count.saturating_sub(by) };
}
