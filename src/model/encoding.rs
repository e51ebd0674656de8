//! Decodes text files as editors and shells write them: UTF-8, or UTF-16 with a byte order mark, as
//! in Windows PowerShell.

use std::io::{self, BufRead, Cursor, Read};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use encoding_rs_io::DecodeReaderBytesBuilder;

/// The byte order mark. Each of several appended files can start with one.
pub(crate) const MARK: char = '\u{feff}';

/// How much of a file shows whether it is text.
const START_BYTES: usize = 8 << 10;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    #[error("not text, or UTF-16 without a byte order mark: save it as UTF-8")]
    Nul,
    #[error("not UTF-8 text (byte {offset})")]
    Utf8 { offset: usize },
    #[error("not UTF-16 text, although it starts with that byte order mark")]
    Utf16,
}

/// The text of a file, without byte order marks. UTF-8 is not copied.
fn decode_text(bytes: Vec<u8>) -> Result<String, NotText> {
    let mut text = decode_documents(bytes)?;
    // Most texts need no slow pass.
    if text.contains(MARK) {
        text.retain(|c| c != MARK);
    }
    Ok(text)
}

/// The same, but the marks of appended files stay, because in YAML each starts a document.
pub(crate) fn decode_documents(bytes: Vec<u8>) -> Result<String, NotText> {
    require_text(&bytes)?;
    let mut text = match Encoding::for_bom(&bytes) {
        Some((encoding, _)) if encoding != UTF_8 => encoding
            .decode_without_bom_handling_and_without_replacement(&bytes)
            .ok_or(NotText::Utf16)?
            .into_owned(),
        _ => String::from_utf8(bytes)
            .map_err(|error| NotText::Utf8 { offset: error.utf8_error().valid_up_to() })?,
    };

    text.drain(..text.len() - text.trim_start_matches(MARK).len());
    // Some editors end each line with a carriage return alone.
    Ok(if text.contains('\n') || !text.contains('\r') { text } else { text.replace('\r', "\n") })
}

/// Reads and decodes a file. It stops at the limit, so that endless input is an error.
pub(crate) fn read_limited(source: impl Read, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    source.take(bytes_max + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max {
        return Err(io::Error::other(format!("larger than {bytes_max} bytes")));
    }
    decode_text(bytes).map_err(io::Error::other)
}

/// For a file that Quorate has written, which can be larger than the memory. Only a copy that was
/// saved with a mark is decoded as a whole, up to the limit. The caller checks the bytes of others.
pub(crate) fn read_streamed<'a>(
    mut source: impl BufRead + 'a,
    bytes_max: u64,
) -> io::Result<Box<dyn BufRead + 'a>> {
    let first_line = source.fill_buf()?.split(|byte| *byte == b'\n').next().unwrap_or_default();
    require_text(first_line).map_err(io::Error::other)?;
    Ok(match Encoding::for_bom(first_line) {
        Some(_) => Box::new(Cursor::new(read_limited(source, bytes_max)?)),
        None => Box::new(source),
    })
}

/// Refuses a file by its start. UTF-16 without a mark would pass as UTF-8 with NUL characters.
pub(crate) fn require_text(bytes: &[u8]) -> Result<(), NotText> {
    let (start, ..) = UTF_8.decode(bytes.get(..START_BYTES).unwrap_or(bytes));
    if start.contains('\0') { Err(NotText::Nul) } else { Ok(()) }
}

/// A file as UTF-8, only to see what it is: bad bytes are no error.
pub(crate) fn skimmed(source: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).build(source)
}

/// Whether the bytes have this word in any encoding. It shows if a file matters that is refused.
pub(crate) fn has_word(bytes: &[u8], word: &str) -> bool {
    [UTF_8, UTF_16LE, UTF_16BE].iter().any(|encoding| encoding.decode(bytes).0.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In UTF-8, and in UTF-16 of both orders.
    fn encoded(text: &str) -> [Vec<u8>; 3] {
        let wide = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect();
        [text.into(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
    }

    #[test]
    fn a_text_has_no_marks_whatever_its_encoding() {
        let check = |text: &str, expected: &str| {
            for bytes in encoded(text) {
                assert_eq!(decode_text(bytes).as_deref(), Ok(expected));
            }
        };
        check("\u{feff}a: é😀", "a: é😀");
        check("\u{feff}a\r\n\u{feff}{}\u{feff}{}", "a\r\n{}{}");
        check("\u{feff}a\rb\r", "a\nb\n");
    }

    #[test]
    fn bad_bytes_are_not_replaced() {
        let check = |bytes: &[u8], expected| assert_eq!(decode_text(bytes.into()), Err(expected));
        check(b"caf\xe9", NotText::Utf8 { offset: 3 });
        check(b"\xef\xbb\xbfcaf\xe9", NotText::Utf8 { offset: 6 });
        check(b"\xff\xfea\0b", NotText::Utf16);
        check(b"\xff\xfe\0\xd8a\0", NotText::Utf16);
        check(b"\xe9\0a\0", NotText::Nul);
        check(b"\0a\0b", NotText::Nul);
    }
}
