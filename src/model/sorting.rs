//! Sorting that compiles fast.
//!
//! The compiler generates the sort of the standard library again for each call of `sort_by`, and
//! for each `collect` into a `BTreeMap`. The methods here have the same results with far less code.
//! Where sorting takes much of the run time, use the standard library directly.

use std::cmp::Ordering;

/// Stable sorts that share one copy of the algorithm.
pub trait OrderBy<T> {
    /// Like [`slice::sort_by`].
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Like [`slice::sort_by_cached_key`]: computes each key once.
    fn order_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);
}

/// Fills sorted maps and sets.
pub trait CollectSorted: Iterator + Sized {
    /// Like [`Iterator::collect`], but inserts the items one by one.
    fn collect_sorted<C>(self) -> C
    where
        C: FromIterator<Self::Item> + Extend<Self::Item> + Default,
    {
        let mut collection = C::default();
        collection.extend(self);
        collection
    }
}

impl<I: Iterator> CollectSorted for I {}

impl<T> OrderBy<T> for [T] {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        let order = sorted_indices(self.len(), &|one, other| compare(&self[one], &self[other]));
        permute(order, &mut |one, other| self.swap(one, other));
    }

    fn order_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        let keys: Vec<K> = self.iter().map(key).collect();
        let order = sorted_indices(keys.len(), &|one, other| keys[one].cmp(&keys[other]));
        permute(order, &mut |one, other| self.swap(one, other));
    }
}

fn sorted_indices(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    if len < 2 {
        // Nothing moves, so nothing is allocated.
        return Vec::new();
    }
    let mut indices: Vec<usize> = (0..len).collect();
    indices.sort_by(|one, other| compare(*one, *other));
    indices
}

/// Moves the item at `sources[index]` to `index`, one cycle of the permutation after the other.
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut index = start;
        loop {
            let source = std::mem::replace(&mut sources[index], index);
            if source == start {
                break;
            }
            swap(index, source);
            index = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// There are few keys, so that many items have the same one.
        #[test]
        fn the_results_are_those_of_the_standard_library(items in vec((0..8, 0..1000), 0..100)) {
            let mut expected: Vec<(i32, i32)> = items.clone();
            expected.sort_by_key(|item| item.0);

            let mut compared = items.clone();
            compared.order_by(|one, other| one.0.cmp(&other.0));
            prop_assert_eq!(&compared, &expected);

            let mut keyed = items.clone();
            keyed.order_by_key(|item| item.0);
            prop_assert_eq!(&keyed, &expected);

            let map: BTreeMap<_, _> = items.iter().copied().collect_sorted();
            prop_assert_eq!(map, BTreeMap::from_iter(items));
        }
    }
}
