//! Released names for the sort and the collect of the standard library.

#![allow(deprecated, reason = "this module implements the deprecated items")]

use std::cmp::Ordering;

#[deprecated(note = "use `sort_by` and `sort_by_cached_key`")]
pub trait OrderBy<T> {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    fn order_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);
}

#[deprecated(note = "use `collect`")]
pub trait CollectSorted: Iterator + Sized {
    fn collect_sorted<C>(self) -> C
    where
        C: FromIterator<Self::Item> + Extend<Self::Item> + Default,
    {
        self.collect()
    }
}

impl<I: Iterator> CollectSorted for I {}

impl<T> OrderBy<T> for [T] {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        self.sort_by(compare);
    }

    fn order_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        self.sort_by_cached_key(key);
    }
}
