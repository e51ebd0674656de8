//! Reads lists in pages of limited size, however large the objects are.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use futures::AsyncReadExt;
use kube::Client;

use crate::kubernetes::wire;
use crate::watch::Request;

/// The largest page that is read. Normal pages have 2 to 10 MB.
const PAGE_BYTES_MAX: usize = 24 << 20;
/// If a page is larger, the number of objects is divided by this.
const FEWER: u32 = 8;

/// How many objects the next page of a kind should have at most. Without it, the API server would
/// encode hundreds of large objects in vain for each page.
#[derive(Clone, Debug)]
pub(super) struct PageLimit(Arc<AtomicU32>);

impl Default for PageLimit {
    fn default() -> Self {
        Self(Arc::new(AtomicU32::new(u32::MAX)))
    }
}

impl PageLimit {
    /// A page with this limit was read. If it was small, the next one may have twice the objects.
    fn note(&self, limit: u32, bytes: usize) {
        let next = if bytes < PAGE_BYTES_MAX / 4 { limit.saturating_mul(2) } else { limit };
        self.0.store(next, Ordering::Relaxed);
    }
}

/// Requests a page of a list. It may have fewer objects than the request allows; the others are in
/// the next page.
pub(super) async fn read_page(
    client: &Client,
    path: &str,
    fields: Option<&'static str>,
    request: &Request,
    usual: &PageLimit,
) -> Result<String, kube::Error> {
    let mut request = request.clone();
    let is_paged = matches!(request, Request::List { limit: Some(2..), .. });
    if let Request::List { limit: Some(limit), .. } = &mut request {
        *limit = usual.0.load(Ordering::Relaxed).min(*limit);
    }
    loop {
        let bytes_max = match &request {
            Request::List { limit: Some(2..), .. } => PAGE_BYTES_MAX,
            // A page with one object cannot be smaller.
            _ => usize::MAX - 1,
        };
        let written = wire::write_request(path, fields, &request)?;
        let page = client.request_stream(written).await?;
        let mut text = Vec::new();
        let read = page.take(bytes_max as u64 + 1).read_to_end(&mut text).await;
        read.map_err(|error| kube::Error::Service(error.into()))?;
        if text.len() <= bytes_max {
            if let (true, Request::List { limit: Some(limit), .. }) = (is_paged, &request) {
                usual.note(*limit, text.len());
            }
            return String::from_utf8(text).map_err(kube::Error::FromUtf8);
        }
        if let Request::List { limit: Some(limit), .. } = &mut request {
            *limit = (*limit / FEWER).max(1);
        }
    }
}
