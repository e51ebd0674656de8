//! Decodes large lists item by item, so that their text does not have to be in memory as a whole.
//!
//! This code reports no errors. If it returns nothing, the caller uses [`decode`](super::decode),
//! which reports the first error.

use serde::de::IgnoredAny;

use super::error::TextLocation;
use super::objects::Objects;
use super::{ItemKind, List, add_object, group_of};

/// The field with the items of a list.
const ITEMS: &str = "items";

/// A list without its items.
#[derive(Clone, Debug)]
pub(crate) struct ItemList {
    /// The text before the first item.
    before: String,
    /// The default group and kind of the items, if the list has them before its items.
    item_kind: Option<(String, String)>,
}

/// The text between two items.
///
/// In an indented text, it occurs nowhere else. In other texts it may, and then a part that ends
/// there does not consist of complete items, which [`ItemList::part`] notices.
#[derive(Clone, Debug)]
pub(crate) struct Seam(String);

/// Some items of a list.
#[derive(Debug, Default)]
pub(crate) struct ListPart {
    objects: Objects,
    /// The number of items, including those of unknown kinds.
    items: usize,
}

/// The objects of a text that consists of one list.
pub(super) fn only_list(text: &str) -> Option<Objects> {
    let (list, items) = ItemList::begin(text)?;
    Some(list.last_part(items)?.objects)
}

impl ItemList {
    /// A list with this beginning, and the text after its opening bracket.
    pub(crate) fn begin(text: &str) -> Option<(Self, &str)> {
        let (_, after) = text.split_once(&format!("{ITEMS:?}"))?;
        let after = after_space(after).strip_prefix(':')?;
        let after = after_space(after).strip_prefix('[')?;
        let before = text.get(..text.len() - after.len())?;
        // These two brackets close only the items of the document itself.
        let closed = format!("{before}]}}");
        let list: List<'_> = serde_json::from_str(&closed).ok()?;
        list.items.as_ref()?.as_ref()?;
        let kind = list.kind.as_deref().and_then(|kind| kind.strip_suffix("List"));
        let group = list.api_version.as_deref().map(group_of);
        let item_kind = group.zip(kind.filter(|kind| !kind.is_empty()));
        let item_kind = item_kind.map(|(group, kind)| (group.to_owned(), kind.to_owned()));
        Some((Self { before: before.to_owned(), item_kind }, after))
    }

    /// Decodes items with a comma after each one.
    pub(crate) fn part(&self, text: &str) -> Option<ListPart> {
        let (part, after) = self.read(text)?;
        after.is_none().then_some(part)
    }

    /// Decodes the last items, and the text after them.
    pub(crate) fn last_part(&self, text: &str) -> Option<ListPart> {
        let (mut part, after) = self.read(text)?;
        // Without its items, the document must still be a list.
        let rest = format!("{}{}", self.before, after?);
        let list: List<'_> = serde_json::from_str(&rest).ok()?;
        part.objects.is_page = list.is_page();
        list.is_one().then_some(part)
    }

    /// Decodes items until the end of the text, or until an item without a comma. Returns the rest.
    fn read<'a>(&self, text: &'a str) -> Option<(ListPart, Option<&'a str>)> {
        let item_kind = self.item_kind.as_ref();
        let item_kind = item_kind.map(|(group, kind)| ItemKind { group: Some(group), kind });
        let mut part = ListPart::default();
        let mut rest = after_space(text);
        loop {
            let place = TextLocation::of_document(1).item(ITEMS, part.items);
            let length = add_object(&mut part.objects, rest, place, item_kind).ok()?;
            // It may be an error, whose place only the caller knows.
            if part.objects.unused.is_some() {
                return None;
            }
            part.items += 1;
            let after = after_space(rest.get(length..)?);
            let Some(next) = after.strip_prefix(',') else {
                return Some((part, Some(after)));
            };
            rest = after_space(next);
            if rest.is_empty() {
                return Some((part, None));
            }
        }
    }
}

impl Seam {
    /// The text between the first two items.
    pub(crate) fn of(items: &str) -> Option<Self> {
        let mut values = serde_json::Deserializer::from_str(items).into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        let end = values.byte_offset();
        let next = after_space(items.get(end..)?).strip_prefix(',')?;
        let next = after_space(next).strip_prefix('{')?;
        let start = items.len() - next.len();
        let seam = items.get(end.checked_sub(1)?..start)?;
        if seam.contains('\n') {
            return Some(Self(seam.to_owned()));
        }
        let (second_field, _) = next.match_indices("\":").nth(1)?;
        Some(Self(items.get(end - 1..start + second_field)?.to_owned()))
    }

    /// The start of the last complete item.
    pub(crate) fn last_in(&self, text: &[u8]) -> Option<usize> {
        let seam = self.0.as_bytes();
        let next = self.0.find('{')?;
        text.windows(seam.len()).rposition(|window| window == seam).map(|at| at + next)
    }
}

impl ListPart {
    /// The objects of all parts; none if an object occurs twice.
    pub(crate) fn join(parts: impl IntoIterator<Item = Self>) -> Option<Objects> {
        let mut all = Self::default();
        for mut part in parts {
            part.objects.count_items_from(all.items);
            all.objects.extend(part.objects).ok()?;
            all.items += part.items;
        }
        Some(all.objects)
    }
}

/// The four whitespace characters of JSON.
fn after_space(text: &str) -> &str {
    text.trim_start_matches([' ', '\n', '\r', '\t'])
}
