//! Shows a share of bad databases, and tells a difference from the noise of seeds.

pub(super) fn share(bad: u64, safe: u64) -> Option<String> {
    let [bad, safe] = [bad, safe].map(|count| count as f64);
    // A single bad database must not be rounded away.
    let ppm = (1e6 * bad / (bad + safe)).max(1e3 * bad.min(1.0));
    (bad + safe > 0.0).then(|| super::percent(ppm))
}

/// Whether the mean is at most twice its standard error. A single seed shows no noise.
pub(super) fn is_noise(differences: &[f64]) -> bool {
    let seeds = differences.len() as f64;
    let mean = differences.iter().sum::<f64>() / seeds;
    let squares: f64 = differences.iter().map(|difference| (difference - mean).powi(2)).sum();
    mean.abs() <= 2.0 * (squares / (seeds - 1.0).max(1.0) / seeds).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_counts_only_if_the_seeds_agree_on_it() {
        assert!(is_noise(&[5.0, -2.0, 4.0, -1.0]) && is_noise(&[0.0]));
        assert!(!is_noise(&[1.0, 2.0, 1.0, 2.0]) && !is_noise(&[-1.0]));
    }
}
