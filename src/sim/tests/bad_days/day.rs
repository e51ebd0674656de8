//! What happens on one day. Each kind of trouble is drawn by itself.

use std::ops::Range;
use std::time::Duration;

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

pub(crate) const MEMBERS: usize = 3;
pub(crate) const MEMBER_CPUS: usize = 2;
/// The taint of a pool that no member can use.
pub(crate) const POOL: &str = "spot";
/// The databases of a burst have 201 members.
const BURST: usize = 67;

pub(crate) struct Day {
    pub seed: u64,
    /// The name of each node starts with its zone.
    pub nodes: Vec<String>,
    /// The CPUs of each node.
    pub cpus: Vec<usize>,
    pub has_local_volumes: bool,
    pub databases: Vec<Database>,
    /// The nodes that have a taint with this key for a while.
    pub taints: Vec<(Range<Duration>, String, Vec<String>)>,
    /// Calls take between half of this time and all of it.
    pub slow: Option<(Trouble, Duration)>,
    pub failing: Option<Trouble>,
    /// When enough pods of kube-scheduler arrive to fill the cluster.
    pub flood: Option<Duration>,
    /// When each node of a tainted pool exists, and its name. Each joins for one job.
    pub pool: Vec<(Range<Duration>, String)>,
}

pub(crate) struct Database {
    pub created: Duration,
    pub starts_in_order: bool,
    /// A restore creates the pods first, and their StatefulSet after this time.
    pub adopted_after: Option<Duration>,
    pub has_source: bool,
    pub volume_times: [Duration; MEMBERS],
}

#[derive(Debug)]
pub(crate) struct Trouble {
    pub time: Range<Duration>,
    /// Whether it is a webhook for new pods, and not the whole API server.
    pub is_webhook: bool,
}

impl Day {
    pub(crate) fn draw(seed: u64) -> Self {
        let dice = &mut ChaCha8Rng::seed_from_u64(seed);
        let count = if dice.random_bool(0.1) { BURST } else { dice.random_range(1..=3) };
        let mut nodes = Vec::new();
        let mut cpus = Vec::new();
        for zone in ["a", "b", "c"] {
            let size = dice.random_range(1..=3);
            // Unequal zones tempt a scheduler that does not know the members.
            let places = count.div_ceil(size) * [1, 1, 2, 5][dice.random_range(0..4)];
            nodes.extend((1..=size).map(|number| format!("{zone}{number}")));
            cpus.extend((0..size).map(|_| places * MEMBER_CPUS + dice.random_range(0..3)));
        }

        let longest_volume = [3, 30, 300][dice.random_range(0..3)];
        let is_restore = dice.random_bool(0.3);
        let has_sources = dice.random_bool(0.2);
        let databases = (0..count).map(|number| {
            let has_source = has_sources && number < 3;
            let longest = if has_source { 7_200 } else { longest_volume };
            Database {
                created: seconds(dice, 20..25),
                starts_in_order: !is_restore && dice.random_bool(0.3),
                adopted_after: is_restore.then(|| seconds(dice, 1..60)),
                has_source,
                volume_times: [(); MEMBERS].map(|()| seconds(dice, 1..longest)),
            }
        });
        let databases = databases.collect();

        let taints = (0..[0, 0, 1, 2][dice.random_range(0..4)]).map(|_| {
            let key = match dice.random_bool(0.25) {
                true => "quorate.dev/closed".to_owned(),
                false => format!("example.com/{:x}", dice.random::<u32>()),
            };
            let start = seconds(dice, 0..40);
            let time = start..start + seconds(dice, 5..120);
            (time, key, nodes.iter().filter(|_| dice.random_bool(0.6)).cloned().collect())
        });
        let taints = taints.collect();

        let slow = dice.random_bool(0.35).then(|| {
            let start = seconds(dice, 0..25);
            let time = start..start + seconds(dice, 10..300);
            (Trouble { time, is_webhook: dice.random() }, seconds(dice, 1..10))
        });
        let failing = dice.random_bool(0.35).then(|| {
            let start = seconds(dice, 12..30);
            Trouble { time: start..start + Duration::from_secs(10), is_webhook: dice.random() }
        });
        let latest = [40, 90, 300, if has_sources { 2_000 } else { 60 }][dice.random_range(0..4)];
        let flood = dice.random_bool(0.7).then(|| seconds(dice, 22..latest));
        let has_local_volumes = dice.random();
        let pool = (0..6).map(|number| {
            let start = seconds(dice, 0..20 << number);
            let zone = ["a", "b", "c"][dice.random_range(0..3)];
            (start..start + seconds(dice, 60..600), format!("{zone}-{POOL}-{number}"))
        });
        let pool = pool.collect();
        Self { seed, nodes, cpus, has_local_volumes, databases, taints, slow, failing, flood, pool }
    }

    /// By then, each database has had the time for its volumes and for the longest wait.
    pub(crate) fn end(&self) -> Duration {
        let volumes = self.databases.iter().map(|it| it.volume_times.iter().sum::<Duration>());
        volumes.max().unwrap() + Duration::from_secs(25 * 60)
    }

    pub(crate) fn summary(&self) -> String {
        let Self { seed, databases, taints, slow, failing, flood, .. } = self;
        let volume = databases.iter().flat_map(|it| it.volume_times).max().unwrap();
        let taints: Vec<_> = taints.iter().map(|(time, key, _)| (key, time)).collect();
        format!(
            "seed {seed}, {} databases, restore {}, volumes {volume:.0?}, taints {taints:.0?}, \
             slow {slow:.0?}, failing {failing:.0?}, flood {flood:.0?}",
            databases.len(),
            databases[0].adopted_after.is_some(),
        )
    }
}

fn seconds(dice: &mut ChaCha8Rng, range: Range<u64>) -> Duration {
    Duration::from_millis(dice.random_range(range.start * 1000..=range.end * 1000))
}
