//! The metrics of the webhook and the eviction guard.

use prometheus::IntCounterVec;

use super::{Family, METRICS, Registered};

const REVIEWS: Family = Family {
    name: "quorate_admission_reviews_total",
    labels: &["review", "answer"],
    help: "New pods and evictions that the API server has asked about, by the answer.",
};

pub(super) fn register(all: &mut Registered) -> IntCounterVec {
    let reviews = all.counters(REVIEWS);
    for answer in ["assigned", "left", "unchecked"] {
        reviews.with_label_values(&["pod", answer]);
    }
    for answer in ["passed", "warned", "refused", "overdue", "unchecked"] {
        reviews.with_label_values(&["eviction", answer]);
    }
    reviews
}

pub(crate) fn admission_review(review: &str, answer: &str) {
    METRICS.admission_reviews.with_label_values(&[review, answer]).inc();
}
