//! Decodes a file of a dump. What does not concern databases is skipped and reported. An invalid
//! pod, node or policy is still an error, because the result would be wrong without it.

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use serde_json::value::RawValue;

use super::error::{DecodeError, TextLocation};
use super::own_kinds::{has_own_object, is_own_version};
use super::pieces::{self, Piece};
use super::{EXPORT, ItemKind, List, Objects, add_export, add_object, group_of, items, object};
use crate::api::admission::AdmissionRule;
use crate::api::{Kind, Need};

/// Rancher's support bundles have this in place of an empty list.
const NULL_AS_TEXT: &str = "\"null\"";

/// The content of one file. Its objects can have copies until [`Objects::merge_copies`] is called.
#[derive(Debug, Default)]
pub(crate) struct DumpFile {
    pub(crate) objects: Objects,
    /// Why documents and objects were skipped.
    pub(crate) skipped: Vec<DecodeError>,
    pub(crate) warnings: Vec<String>,
    /// Why the first of the skipped documents does not parse.
    pub(crate) malformed: Option<DecodeError>,
    /// The first document that is no object and no list of objects.
    pub(crate) foreign: Option<TextLocation>,
}

struct Decoder {
    file: DumpFile,
    /// The kind of objects that name none.
    implied: Option<Kind>,
}

/// The fields that show what a document is. Other files can use these names for anything.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Shape<'a> {
    api_version: Value,
    kind: Value,
    metadata: Value,
    #[serde(borrow)]
    items: Option<&'a RawValue>,
    /// A preset has these, and no kind.
    parts: Option<IgnoredAny>,
}

/// `implied` is the kind that the name of the file shows. Support bundles leave it out of objects.
pub(crate) fn decode_dump(text: &str, implied: Option<Kind>) -> Result<DumpFile, DecodeError> {
    // Most dumps are a single list, for which there is a faster way.
    if let Some(objects) = items::only_list(text) {
        return Ok(DumpFile { objects, ..DumpFile::default() });
    }

    pieces::require_one_encoding(text)?;
    let file = DumpFile { objects: Objects::with_copies(), ..DumpFile::default() };
    let mut decoder = Decoder { file, implied };
    let mut documents = 0;
    for piece in pieces::split(text) {
        documents += usize::from(!matches!(piece, Piece::Message(_)));
        decoder.add_piece(piece, TextLocation::of_document(documents))?;
    }
    Ok(decoder.file)
}

/// Decodes one document of a manifest. Any flaw in it is an error.
pub(crate) fn decode_document(value: &Value, place: TextLocation) -> Result<DumpFile, DecodeError> {
    let file = DumpFile { objects: Objects::with_copies(), ..DumpFile::default() };
    let mut decoder = Decoder { file, implied: None };
    decoder.add_document(&value.to_string(), place)?;
    decoder.file.skipped.pop().map_or(Ok(decoder.file), Err)
}

impl DumpFile {
    /// Stands for a file of custom resources that has this error.
    pub(crate) fn unparsed(text: &str, error: DecodeError) -> Self {
        let mut file = Self { skipped: vec![error], ..Self::default() };
        file.objects.gaps.add_unparsed(text);
        file
    }

    /// For a file that the user has named. It may be a preset or an Infrastructure with a typing
    /// error, and the verdict would be too good without it.
    pub(crate) fn require_whole(&self) -> Result<(), DecodeError> {
        let foreign = self.foreign.clone().map(|place| DecodeError::KindMissing { place });
        let lost =
            if self.objects.is_empty() { self.skipped.first().cloned().or(foreign) } else { None };
        self.malformed.clone().or(self.objects.unused.clone()).or(lost).map_or(Ok(()), Err)
    }
}

impl Shape<'_> {
    /// Whether it is written for Quorate.
    fn is_own(&self) -> bool {
        self.api_version.as_str().map_or(self.parts.is_some(), is_own_version)
    }
}

impl Decoder {
    fn add_piece(&mut self, piece: Piece<'_>, place: TextLocation) -> Result<(), DecodeError> {
        match piece {
            Piece::Json(json) => self.add_document(json, place),
            Piece::Yaml(document) => match document.to_json(&place) {
                Ok(json) => self.add_document(&String::from_utf8_lossy(&json), place),
                Err(error) => self.skip_unless_needed(document.text(), error),
            },
            Piece::Message(line) => {
                self.file.warnings.push(line.to_string());
                Ok(())
            }
            Piece::Broken { text, lines_before, error } => {
                self.skip_unless_needed(text, DecodeError::json(place, &error).after(lines_before))
            }
        }
    }

    fn skip_unless_needed(&mut self, text: &str, error: DecodeError) -> Result<(), DecodeError> {
        if self.implied.is_some() || names_needed_kind(text) {
            return Err(error);
        }
        if self.file.malformed.is_none() && super::is_malformed(text) {
            self.file.malformed = Some(error.clone());
        }
        self.file.objects.gaps.add_unparsed(text);
        self.skip(text, error);
        Ok(())
    }

    fn skip(&mut self, text: &str, error: DecodeError) {
        if has_own_object(text) {
            self.file.objects.unused.get_or_insert_with(|| error.clone());
        }
        self.file.skipped.push(error);
    }

    fn add_document(&mut self, json: &str, place: TextLocation) -> Result<(), DecodeError> {
        if json == "null" {
            return Ok(());
        }
        if json.starts_with('[') {
            return self.add_array(json, &place);
        }
        let shape: Shape<'_> = match object(json, &place) {
            Ok(shape) => shape,
            Err(error) => return self.skip_unless_needed(json, error),
        };

        if shape.items.is_some_and(|items| items.get() == NULL_AS_TEXT) {
            return Ok(());
        }
        let kind = shape.kind.as_str();
        if kind.is_some_and(|kind| kind.ends_with("List")) {
            let list: List<'_> = object(json, &place)?;
            if list.is_one() {
                return self.add_list(list, &place);
            }
        }
        if !shape.kind.is_null() || shape.metadata["name"].is_string() {
            return self.add_item(json, place, self.implied_kind());
        }

        match shape.items.map(RawValue::get) {
            Some(items) if self.implied.is_some() => self.add_array(items, &place),
            // kubectl writes the kind of a list after its items.
            Some(items) if names_needed_kind(items) || shape.api_version == "v1" => {
                let problem = "kind is missing, so the list seems to be cut off".to_owned();
                Err(DecodeError::Field { place, object: None, path: String::new(), problem })
            }
            _ if is_export(json) => add_export(&mut self.file.objects, json, place),
            _ if shape.metadata.is_object() && shape.api_version.is_string() => {
                Err(DecodeError::KindMissing { place })
            }
            Some(_) => Ok(()),
            None => {
                if shape.is_own() {
                    let error = DecodeError::KindMissing { place: place.clone() };
                    self.file.objects.unused.get_or_insert(error);
                }
                self.file.foreign.get_or_insert(place);
                Ok(())
            }
        }
    }

    /// An array as `jq .items` prints it. Other arrays have no objects.
    fn add_array(&mut self, json: &str, place: &TextLocation) -> Result<(), DecodeError> {
        let items: Vec<&RawValue> = serde_json::from_str(json).unwrap_or_default();
        if !items.is_empty() && !items.iter().any(|item| item.get().starts_with('{')) {
            self.file
                .skipped
                .push(DecodeError::NotAnObject { place: place.clone(), found: "a list" });
        }
        for (index, item) in items.into_iter().enumerate() {
            let Ok(shape) = object::<Shape<'_>>(item.get(), place) else { continue };
            let place = place.item("items", index);
            if (shape.items.is_some() && shape.kind.is_string()) || shape.is_own() {
                self.add_document(item.get(), place)?;
            } else if shape.metadata.is_object()
                && (shape.kind.is_string() || self.implied.is_some())
            {
                self.add_item(item.get(), place, self.implied_kind())?;
            }
        }
        Ok(())
    }

    fn add_list(&mut self, list: List<'_>, place: &TextLocation) -> Result<(), DecodeError> {
        self.file.objects.is_page |= list.is_page();

        let group = list.api_version.as_deref().map(group_of);
        let kind = list.kind.as_deref().and_then(|kind| kind.strip_suffix("List"));
        let kind = kind.filter(|kind| !kind.is_empty()).map(|kind| ItemKind { group, kind });
        let kind = kind.or(self.implied_kind());
        for (index, item) in list.items.iter().flatten().flatten().enumerate() {
            self.add_item(item.get(), place.item("items", index), kind)?;
        }
        Ok(())
    }

    fn add_item(
        &mut self,
        json: &str,
        place: TextLocation,
        item_kind: Option<ItemKind<'_>>,
    ) -> Result<(), DecodeError> {
        let Err(error) = add_object(&mut self.file.objects, json, place.clone(), item_kind) else {
            return Ok(());
        };
        let with_nulls = json.replace(&format!(":{NULL_AS_TEXT}"), ":null");
        if with_nulls != json
            && add_object(&mut self.file.objects, &with_nulls, place, item_kind).is_ok()
        {
            return Ok(());
        }

        let shape: Shape<'_> = serde_json::from_str(json).unwrap_or_default();
        let kind = shape.kind.as_str().or(item_kind.map(|implied| implied.kind));
        match error {
            DecodeError::NotAnObject { .. } => self.skip(json, error),
            _ if kind.is_some_and(|kind| !is_needed(kind)) => self.skip(json, error),
            _ => return Err(error),
        }
        Ok(())
    }

    fn implied_kind(&self) -> Option<ItemKind<'static>> {
        self.implied.map(|kind| ItemKind { group: Some(kind.group()), kind: kind.name() })
    }
}

/// Whether objects of a kind, or of a list, can change what is said about a database.
fn is_needed(kind: &str) -> bool {
    let kind = kind.strip_suffix("List").unwrap_or(kind);
    kind.is_empty()
        || AdmissionRule::is_kind(kind)
        || Kind::WITH_LIST.iter().any(|own| own.name() == kind && own.need() != Need::Filed)
}

/// Looks for `kind: NAME` in a text that cannot be parsed. Operators have namesakes, such as the
/// Node of Longhorn, which the `apiVersion` right before the kind shows.
fn names_needed_kind(text: &str) -> bool {
    let value = |after| -> &str {
        let is_padding = |c: char| matches!(c, '"' | '\'' | ' ');
        let value = str::trim_start_matches(after, is_padding).strip_prefix(':');
        value.unwrap_or_default().trim_start_matches(is_padding)
    };
    let is_foreign = |before| {
        let version = str::rsplit_once(before, "apiVersion").map_or("", |(_, rest)| value(rest));
        let mut words =
            version.split(['"', '\'', ',', ' ', '\r', '\n']).filter(|it| !it.is_empty());
        let group = words.next().and_then(|it| it.split_once('/')).map(|(group, _)| group);
        let is_known = |group| Kind::WITH_LIST.iter().any(|kind| kind.group() == group);
        words.next().is_none() && group.is_some_and(|group| !is_known(group) && group.contains('.'))
    };
    text.split("kind").zip(text.split("kind").skip(1)).any(|(before, after)| {
        let name = value(after).split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
        !name.is_empty() && is_needed(name) && !is_foreign(before)
    })
}

/// Whether a document is an export of kube-scheduler-simulator. Reports also have `nodes`.
fn is_export(json: &str) -> bool {
    let document: Value = serde_json::from_str(json).unwrap_or_default();
    EXPORT.iter().any(|(name, ..)| document[name][0]["metadata"].is_object())
}
