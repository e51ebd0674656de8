//! The memory for the bodies that clients are still sending.
//!
//! A limit for each body is not enough, because anybody can open hundreds of connections. And if
//! the first clients could keep their share, slow ones would keep the API server out. So all bodies
//! share one budget, and the largest gives way when it is used up. A real review has a few
//! kilobytes, and arrives at once.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use http_body::Body;
use http_body_util::BodyExt;

/// The API server accepts objects of up to 3 MiB, but etcd stores only half of that.
const BODY_BYTES_MAX: usize = 2 << 20;
/// Even if each of the 900 connections has a body, that leaves 72 KiB for each.
const ALL_BYTES_MAX: usize = 64 << 20;

#[derive(Default)]
pub(super) struct Bodies(Mutex<Table>);

#[derive(Default)]
struct Table {
    open: BTreeMap<u64, Vec<u8>>,
    /// The sum of their capacities.
    bytes: usize,
    next_id: u64,
}

/// Frees a body, also if its connection ends or its time is over.
struct Open<'a> {
    bodies: &'a Bodies,
    id: u64,
}

impl Bodies {
    /// None if the body is broken or too large, or has given way to others.
    pub(super) async fn read(&self, mut body: impl Body<Data = Bytes> + Unpin) -> Option<Vec<u8>> {
        let open = Open { bodies: self, id: self.table().begin() };
        while let Some(frame) = body.frame().await {
            if let Some(data) = frame.ok()?.data_ref() {
                self.table().append(open.id, data)?;
            }
        }
        self.table().take(open.id)
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Table {
    fn begin(&mut self) -> u64 {
        self.next_id += 1;
        self.open.insert(self.next_id, Vec::new());
        self.next_id
    }

    fn append(&mut self, id: u64, data: &[u8]) -> Option<()> {
        let body = self.open.get_mut(&id).filter(|it| it.len() + data.len() <= BODY_BYTES_MAX)?;
        self.bytes -= body.capacity();
        body.extend_from_slice(data);
        self.bytes += body.capacity();
        while self.bytes > ALL_BYTES_MAX {
            // Of equal ones, the oldest goes.
            let (largest, _) = self.open.iter().rev().max_by_key(|(_, body)| body.capacity())?;
            self.take(*largest);
        }
        Some(())
    }

    fn take(&mut self, id: u64) -> Option<Vec<u8>> {
        let body = self.open.remove(&id)?;
        self.bytes -= body.capacity();
        Some(body)
    }
}

impl Drop for Open<'_> {
    fn drop(&mut self) {
        self.bodies.table().take(self.id);
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use futures::{FutureExt, StreamExt, stream};
    use http_body::Frame;
    use http_body_util::{Full, StreamBody};

    use super::*;

    fn whole(bodies: &Bodies, bytes: usize) -> Option<Vec<u8>> {
        bodies.read(Full::new(Bytes::from(vec![b' '; bytes]))).now_or_never().flatten()
    }

    #[test]
    fn slow_clients_stay_within_the_budget_and_keep_no_review_out() {
        let bodies = Bodies::default();
        let start = Bytes::from(vec![b' '; BODY_BYTES_MAX]);
        let mut slow = Vec::new();
        for _ in 0..100 {
            let frames = stream::iter([Ok::<_, Infallible>(Frame::data(start.clone()))]);
            let mut read = Box::pin(bodies.read(StreamBody::new(frames.chain(stream::pending()))));
            assert_eq!((&mut read).now_or_never(), None);
            slow.push(read);
        }
        let held = || bodies.table().open.values().map(Vec::capacity).sum::<usize>();
        assert_eq!(held(), ALL_BYTES_MAX);

        assert!(whole(&bodies, 5_000).is_some());
        assert!(whole(&bodies, BODY_BYTES_MAX).is_some());
        assert!(whole(&bodies, BODY_BYTES_MAX + 1).is_none());
        drop(slow);
        assert_eq!([held(), bodies.table().bytes], [0, 0]);
    }
}
