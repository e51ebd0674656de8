//! Names that a user may have meant, for errors about a name that does not exist.

use std::collections::BTreeSet;

use strsim::normalized_damerau_levenshtein as similarity;

use crate::model::any_of;

/// The number of names in an error.
const NAMES_SHOWN_MAX: usize = 5;
/// How much of a name has to be right.
const SIMILARITY_MIN: f64 = 0.7;

/// The end of the error: `: try shop/queue`. The names have the form NAMESPACE/NAME. Those that
/// contain the typed text come first, then the most similar one, then all of the same namespace.
pub(crate) fn suggestion(typed: &str, names: impl IntoIterator<Item = String>) -> String {
    let names: BTreeSet<String> = names.into_iter().collect();
    let mut found: Vec<&String> = names.iter().filter(|name| name.contains(typed)).collect();
    if found.is_empty() {
        let likeness = |name: &str| {
            let short = name.split_once('/').map_or(name, |(_, short)| short);
            similarity(typed, name).max(similarity(typed, short))
        };
        let similar = names.iter().map(|name| (likeness(name), name));
        let similar = similar.filter(|(likeness, _)| *likeness >= SIMILARITY_MIN);
        let nearest = similar.max_by(|(one, _), (other, _)| one.total_cmp(other));
        found.extend(nearest.map(|(_, name)| name));
    }
    if found.is_empty()
        && let Some((namespace, _)) = typed.split_once('/')
    {
        let is_there =
            |name: &&String| name.split_once('/').is_some_and(|(one, _)| one == namespace);
        found.extend(names.iter().filter(is_there));
    }
    match found.is_empty() {
        true => String::new(),
        false => format!(": try {}", any_of(found, NAMES_SHOWN_MAX)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_name_leads_to_the_right_one() {
        let names = ["bank/loans", "shop/orders", "shop/queue"].map(str::to_owned);
        for (typed, expected) in [
            ("shop/quue", ": try shop/queue"),
            ("ordres", ": try shop/orders"),
            ("shop", ": try shop/orders or shop/queue"),
            ("shop/mail", ": try shop/orders or shop/queue"),
            ("mail", ""),
        ] {
            assert_eq!(suggestion(typed, names.clone()), expected, "{typed}");
        }
    }
}
