//! Finds the files of a dump in folders and archives, and reads them within limits.

use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, File};
use std::io::{self, Cursor, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use flate2::read::MultiGzDecoder;
use regex::bytes::Regex;
use zip::ZipArchive;

use super::{FILE_BYTES_MAX, FOLDER_DEPTH_MAX, InputError};
use crate::api::decode::blank_logs;
use crate::model::{decode_documents, has_word, require_text, skimmed};

/// How much of a file shows what it is.
const START_BYTES: u64 = 8 << 10;

/// Smaller files are parsed without a search for `kind`, which also finds their mistakes.
const BULK_BYTES_MIN: u64 = 1 << 20;

/// Dumps compress by a factor of 10 to 100. Beyond the first bytes, input that expands more than
/// this is refused before it fills the memory.
const EXPANSION_MAX: u64 = 200;
const EXPANSION_FREE_BYTES: u64 = 256 << 20;

const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
const ZIP_MAGIC: &[u8] = b"PK\x03\x04";
const TAR_MAGIC: (usize, &[u8]) = (257, b"ustar");
const OTHER_COMPRESSIONS: [(&str, &[u8]); 4] = [
    ("xz", b"\xfd7zXZ\0"),
    ("zstd", b"\x28\xb5\x2f\xfd"),
    ("bzip2", b"BZh"),
    ("7-Zip", b"7z\xbc\xaf\x27\x1c"),
];

/// Gets the path and the content of each file in an archive.
pub(super) type Visit<'a> = dyn FnMut(PathBuf, &mut dyn Read) -> Result<(), InputError> + 'a;

/// A file whose first bytes are known. It is decompressed if necessary.
pub(super) struct Opened<'a> {
    start: Vec<u8>,
    rest: Box<dyn Read + 'a>,
}

/// Counts the compressed bytes.
struct Counted<R> {
    inner: R,
    bytes: Arc<AtomicU64>,
}

/// Fails if too many bytes come from too few.
struct Expanded<R> {
    inner: R,
    compressed: Arc<AtomicU64>,
    bytes: u64,
}

impl<'a> Opened<'a> {
    /// `-` is standard input.
    pub(super) fn file(path: &Path) -> Result<Self, InputError> {
        if path == Path::new("-") {
            return Self::new(path, io::stdin().lock());
        }

        let file = File::open(path).map_err(failed(path))?;
        if file.metadata().is_ok_and(|about| about.len() > FILE_BYTES_MAX) {
            return Err(too_large(path));
        }
        Self::new(path, file)
    }

    pub(super) fn new(path: &Path, source: impl Read + 'a) -> Result<Self, InputError> {
        let plain = Self::peek(Box::new(source)).map_err(failed(path))?;
        if !plain.start.starts_with(GZIP_MAGIC) {
            return Ok(plain);
        }
        Self::peek(Box::new(gunzip(plain.into_reader()))).map_err(failed(path))
    }

    fn peek(mut rest: Box<dyn Read + 'a>) -> io::Result<Self> {
        let mut start = Vec::new();
        rest.by_ref().take(START_BYTES).read_to_end(&mut start)?;
        Ok(Self { start, rest })
    }

    fn into_reader(self) -> impl Read + 'a {
        Cursor::new(self.start).chain(self.rest)
    }

    /// Whether the start has this word, in UTF-8 or UTF-16.
    pub(super) fn mentions(&self, word: &str) -> bool {
        has_word(&self.start, word)
    }

    pub(super) fn is_archive(&self) -> bool {
        let (offset, magic) = TAR_MAGIC;
        self.start.starts_with(ZIP_MAGIC)
            || (self.start.contains(&0)
                && self.start.get(offset..offset + magic.len()) == Some(magic))
    }

    pub(super) fn text(self, path: &Path) -> Result<String, InputError> {
        let not_text = |source| InputError::NotText { path: path.to_owned(), source };
        if let Some((name, _)) =
            OTHER_COMPRESSIONS.iter().find(|(_, magic)| self.start.starts_with(magic))
        {
            let problem = format!("it is an archive in the format of {name}: unpack it first");
            return Err(failed(path)(io::Error::other(problem)));
        }
        require_text(&self.start).map_err(not_text)?;

        let mut bytes = self.bytes(path, FILE_BYTES_MAX)?;
        if str::from_utf8(&bytes).is_err() {
            blank_logs(&mut bytes);
        }
        decode_documents(bytes).map_err(not_text)
    }

    pub(super) fn bytes(self, path: &Path, bytes_max: u64) -> Result<Vec<u8>, InputError> {
        let mut bytes = Vec::new();
        self.into_reader().take(bytes_max + 1).read_to_end(&mut bytes).map_err(failed(path))?;
        if bytes.len() as u64 > bytes_max { Err(too_large(path)) } else { Ok(bytes) }
    }

    /// Visits the files of a tar or zip archive. Nothing is written to the disk.
    pub(super) fn visit_members(
        self,
        path: &Path,
        visit: &mut Visit<'_>,
    ) -> Result<(), InputError> {
        let member = |name: &Path| path.join(name.strip_prefix("/").unwrap_or(name));
        if !self.start.starts_with(ZIP_MAGIC) {
            let mut archive = tar::Archive::new(self.into_reader());
            for entry in archive.entries().map_err(failed(path))? {
                let mut entry = entry.map_err(failed(path))?;
                if entry.header().entry_type().is_file() {
                    let name = member(&entry.path().map_err(failed(path))?);
                    visit(name, &mut entry)?;
                }
            }
            // The checksum of gzip follows the end of the archive.
            let end = io::copy(&mut archive.into_inner(), &mut io::sink());
            return end.map(drop).map_err(failed(path));
        }

        let invalid = |error| failed(path)(io::Error::other(error));
        let bytes = self.bytes(path, FILE_BYTES_MAX)?;
        let compressed = Arc::new(AtomicU64::new(bytes.len() as u64));
        let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(invalid)?;
        let mut bytes = 0;
        for index in 0..archive.len() {
            let entry = archive.by_index(index).map_err(invalid)?;
            if entry.is_file() {
                // Windows PowerShell separates folders with backslashes.
                let name = entry.name().map_err(invalid)?.replace('\\', "/");
                let mut content = Expanded { inner: entry, compressed: compressed.clone(), bytes };
                visit(member(Path::new(&name)), &mut content)?;
                bytes = content.bytes;
            }
        }
        Ok(())
    }
}

/// The content of a file, decompressed if necessary.
pub(super) fn unpacked(mut file: File) -> io::Result<Box<dyn Read + Send>> {
    let mut start = Vec::new();
    file.by_ref().take(GZIP_MAGIC.len() as u64).read_to_end(&mut start)?;
    let is_packed = start == GZIP_MAGIC;
    let whole = Cursor::new(start).chain(file);
    Ok(if is_packed { Box::new(gunzip(whole)) } else { Box::new(whole) })
}

fn gunzip<R: Read>(inner: R) -> Expanded<MultiGzDecoder<Counted<R>>> {
    let compressed = Arc::<AtomicU64>::default();
    let inner = MultiGzDecoder::new(Counted { inner, bytes: compressed.clone() });
    Expanded { inner, compressed, bytes: 0 }
}

/// Lists files sorted by name, so that the order of the objects does not depend on the file system.
/// Each folder is read once, and through a link only if no other path leads to it.
pub(super) fn list_files(top: &Path) -> Result<Vec<PathBuf>, InputError> {
    let mut files = Vec::new();
    let mut seen = BTreeSet::new();
    let mut open = VecDeque::from([(top.to_owned(), 0)]);
    while let Some((folder, depth)) = open.pop_front() {
        if !seen.insert(folder.canonicalize().map_err(failed(&folder))?) {
            continue;
        }
        if depth > FOLDER_DEPTH_MAX {
            return Err(InputError::TooDeep { path: folder });
        }
        let entries = fs::read_dir(&folder).map_err(failed(&folder))?;
        let entries: io::Result<BTreeSet<_>> = entries.map(|entry| Ok(entry?.path())).collect();
        let entries = entries.map_err(failed(&folder))?.into_iter();
        for path in entries.filter(|path| !path.file_name().is_some_and(is_hidden)) {
            if !path.is_dir() {
                files.push(path);
            } else if path.is_symlink() {
                open.push_back((path, depth + 1));
            } else {
                open.push_front((path, depth + 1));
            }
        }
    }
    files.sort();
    Ok(files)
}

/// Whether a file is large, and has no field `kind`. Parsing such data would take many times its
/// size, so this only reads through it.
pub(super) fn is_bulk(file: &Path) -> bool {
    static KIND: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r#"(?-u)(^|[^A-Za-z0-9_])kind["' ]{0,8}:"#).ok());

    let is_large = file.metadata().is_ok_and(|it| it.is_file() && it.len() > BULK_BYTES_MIN);
    let (true, Some(kind)) = (is_large, &*KIND) else { return false };
    // What is no text is left to the reader, which names the cause.
    let opened = Opened::file(file).ok().filter(|opened| require_text(&opened.start).is_ok());
    let found = opened.map(|it| search(skimmed(it.into_reader()), |part| kind.is_match(part)));
    matches!(found, Some(Ok(false)))
}

/// Whether a file has this word anywhere, in UTF-8 or UTF-16. It shows if a file matters that is no
/// text.
pub(super) fn file_has_word(file: &Path, word: &str) -> bool {
    let Ok(opened) = Opened::file(file) else { return false };
    search(opened.into_reader(), |part| has_word(part, word)).unwrap_or(false)
}

/// Whether a part of the content matches. Only one part is in memory.
fn search(mut content: impl Read, matches: impl Fn(&[u8]) -> bool) -> io::Result<bool> {
    // Enough for a word in UTF-16 that lies across two parts.
    const OVERLAP: usize = 32;

    let mut part = Vec::new();
    loop {
        part.drain(..part.len().saturating_sub(OVERLAP));
        if content.by_ref().take(BULK_BYTES_MIN).read_to_end(&mut part)? == 0 {
            return Ok(false);
        }
        if matches(&part) {
            return Ok(true);
        }
    }
}

/// Such names belong to version control, to macOS, or to mounted ConfigMaps.
pub(super) fn is_hidden(name: &std::ffi::OsStr) -> bool {
    name != "." && name.as_encoded_bytes().starts_with(b".")
}

fn failed(path: &Path) -> impl Fn(io::Error) -> InputError {
    move |source| InputError::Read { path: path.to_owned(), source }
}

fn too_large(path: &Path) -> InputError {
    InputError::TooLarge { path: path.to_owned(), bytes_max: FILE_BYTES_MAX }
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.inner.read(buffer)?;
        self.bytes.fetch_add(length as u64, Ordering::Relaxed);
        Ok(length)
    }
}

impl<R: Read> Read for Expanded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.inner.read(buffer)?;
        self.bytes += length as u64;

        let allowed = self.compressed.load(Ordering::Relaxed).saturating_mul(EXPANSION_MAX);
        if self.bytes > allowed.max(EXPANSION_FREE_BYTES) {
            return Err(io::Error::other(format!(
                "it expands to more than {EXPANSION_MAX} times its size: if it is a dump, unpack \
                 it first"
            )));
        }
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_that_expands_too_much_is_refused() {
        let read_on = |compressed: u64| {
            let compressed = Arc::new(AtomicU64::new(compressed));
            let mut input =
                Expanded { inner: io::repeat(b' '), compressed, bytes: EXPANSION_FREE_BYTES };
            input.read(&mut [0; 8]).is_ok()
        };
        assert!(read_on(EXPANSION_FREE_BYTES / 100));
        assert!(!read_on(EXPANSION_FREE_BYTES / 1000));
    }

    #[test]
    fn endless_input_is_refused() {
        let path = Path::new("endless");
        let zeros = Opened::new(path, io::repeat(0)).unwrap().text(path);
        assert!(matches!(zeros, Err(InputError::NotText { .. })));
        let letters = Opened::new(path, io::repeat(b'a')).unwrap().bytes(path, 1 << 16);
        assert!(matches!(letters, Err(InputError::TooLarge { .. })));
    }
}
