//! Versions of Kubernetes and of objects. The latter can be compared as numbers.

/// The 37 of `v1.37.2-eks-1a2b3c`.
pub(crate) fn minor_release(version: &str) -> Option<u32> {
    version.strip_prefix("v1.")?.split('.').next()?.parse().ok()
}

/// Whether a resource version is newer than another one. If one is not a number, it counts as
/// newer, because reading a state twice is safe and missing one is not.
pub(crate) fn is_newer(version: &str, than: &str) -> bool {
    match (version.parse::<u64>(), than.parse::<u64>()) {
        (Ok(version), Ok(than)) => version > than,
        _ => version != than,
    }
}

/// Whether a resource version is older than another one. False if one is not a number.
pub(crate) fn is_older(version: &str, than: &str) -> bool {
    version != than && !is_newer(version, than)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers_and_others_count_as_newer() {
        let check = |version: &str, than: &str, newer: bool, older: bool| {
            assert_eq!((is_newer(version, than), is_older(version, than)), (newer, older));
        };
        check("10", "9", true, false);
        check("9", "10", false, true);
        check("9", "9", false, false);
        check("x", "9", true, false);
        check("9", "x", true, false);
        check("x", "x", false, false);
        check("", "", false, false);
    }
}
