//! PrioritySort: sorts the queue by priority, and pods of equal priority by how long they have
//! waited.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use crate::config::{Base, Point};
use crate::framework::{Instance, QueueSortPlugin, Registration, decode_args};
use crate::model::Instant;
use crate::snapshot::PodInfo;

pub(crate) const NAME: &str = "PrioritySort";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "sorts the queue by priority, then by the time when a pod was added",
    points: &[Point::QueueSort],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance { queue_sort: Some(Arc::new(PrioritySort)), ..Instance::default() })
    },
};

#[derive(Debug)]
pub(crate) struct PrioritySort;

impl QueueSortPlugin for PrioritySort {
    fn key(&self, pod: &PodInfo, since: Instant) -> (i64, u64) {
        (-i64::from(pod.template.priority), since.0)
    }
}
