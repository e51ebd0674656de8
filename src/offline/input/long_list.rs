//! Decodes large dumps in parts, on all cores, so that their text is never in memory as a whole.

use std::fs::File;
use std::io::{self, Read};
use std::num::NonZero;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::thread;

use super::FILE_BYTES_MAX;
use super::sources::unpacked;
use crate::api::Objects;
use crate::api::decode::{ItemList, ListPart, Seam};

/// A part is small enough for the cache of a core.
const PART_BYTES: usize = 1 << 20;

/// The maximum size of an item. The API server accepts objects of up to 3 MiB.
const PART_BYTES_MAX: usize = 64 << 20;

/// A text that is split between the items of its list.
struct SplitList<'a> {
    source: Box<dyn Read + Send + 'a>,
    seam: Seam,
    /// The text after the last part.
    rest: Vec<u8>,
    /// The number of parts so far; none at the end.
    cut: Option<usize>,
}

/// The objects of a file with one large list. Returns nothing if the file has another form or an
/// error. Then the caller reads it as a whole, which reports the error.
pub(super) fn read(path: &Path) -> Option<Objects> {
    let about = path.metadata().ok()?;
    // Only a regular file can be read twice.
    if !about.is_file() || about.len() < PART_BYTES as u64 {
        return None;
    }
    let mut source = unpacked(File::open(path).ok()?).ok()?.take(FILE_BYTES_MAX);
    let mut start = Vec::new();
    source.by_ref().take(PART_BYTES as u64).read_to_end(&mut start).ok()?;
    let text = start.utf8_chunks().next()?.valid();
    let (list, items) = ItemList::begin(text)?;
    let seam = Seam::of(items)?;
    let rest = start.get(text.len() - items.len()..)?.to_vec();
    let parts = SplitList { source: Box::new(source), seam, rest, cut: Some(0) };
    decode_all(&list, &Mutex::new(parts))
}

fn decode_all(list: &ItemList, parts: &Mutex<SplitList<'_>>) -> Option<Objects> {
    let threads = thread::available_parallelism().map_or(1, NonZero::get);
    let decoded: Option<Vec<_>> = thread::scope(|scope| {
        let threads: Vec<_> =
            (0..threads).map(|_| scope.spawn(|| decode_some(list, parts))).collect();
        threads.into_iter().map(|thread| thread.join().ok()?).collect()
    });
    let mut decoded: Vec<(usize, ListPart)> = decoded?.into_iter().flatten().collect();
    decoded.sort_by_key(|(number, _)| *number);
    ListPart::join(decoded.into_iter().map(|(_, part)| part))
}

/// Decodes parts until there are no more. After an invalid part, all threads stop.
fn decode_some(list: &ItemList, parts: &Mutex<SplitList<'_>>) -> Option<Vec<(usize, ListPart)>> {
    let parts = || parts.lock().unwrap_or_else(PoisonError::into_inner);
    let mut decoded = Vec::new();
    let mut bytes = Vec::new();
    loop {
        let Some((number, is_last)) = parts().next(&mut bytes).ok()? else {
            return Some(decoded);
        };
        let text = str::from_utf8(&bytes).ok();
        let part =
            text.and_then(|text| if is_last { list.last_part(text) } else { list.part(text) });
        let Some(part) = part else {
            parts().cut = None;
            return None;
        };
        decoded.push((number, part));
    }
}

impl SplitList<'_> {
    /// Reads the next part into `bytes`. Returns its number, and whether it is the last one.
    fn next(&mut self, bytes: &mut Vec<u8>) -> io::Result<Option<(usize, bool)>> {
        let Some(number) = self.cut.take() else { return Ok(None) };
        bytes.clear();
        bytes.append(&mut self.rest);
        while bytes.len() < PART_BYTES_MAX {
            if self.source.by_ref().take(PART_BYTES as u64).read_to_end(bytes)? == 0 {
                return Ok(Some((number, true)));
            }
            if let Some(at) = self.seam.last_in(bytes) {
                self.rest.extend(bytes.drain(at..));
                self.cut = Some(number + 1);
                return Ok(Some((number, false)));
            }
        }
        Err(io::ErrorKind::FileTooLarge.into())
    }
}
