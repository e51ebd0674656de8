//! Measures the time to schedule a pod, for different kinds of pods and cluster sizes.

// A benchmark can panic.
#![allow(clippy::unwrap_used)]

use std::time::Duration;

use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use quorate::internal::config::resolve;
use quorate::internal::plugins::registry;
use quorate::internal::sim::core_bench::{CoreBench, Measured};
use quorate::internal::sim::shapes::PodShape;

/// The number of pods on nodes at the start, and the number of pods to schedule.
const PLACED: usize = 20_000;
const PODS: usize = 300;

fn core(criterion: &mut Criterion) {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let mut group = criterion.benchmark_group("core");
    group.sample_size(10).warm_up_time(Duration::from_millis(500));
    group.throughput(Throughput::Elements(PODS as u64));
    for shape in
        [PodShape::Basic, PodShape::Group, PodShape::Anti, PodShape::Spread, PodShape::Affinity]
    {
        for nodes in [100, 1000, 5000, 20_000] {
            let measured = Measured { shape, nodes, placed: PLACED, pods: PODS };
            let id = BenchmarkId::new(format!("{shape:?}"), nodes);
            group.bench_function(id, |bencher| {
                bencher.iter_custom(|runs| {
                    let run = |_| {
                        CoreBench::new(&measured, &configuration, &registry, 0).unwrap().run().took
                    };
                    (0..runs).map(run).sum()
                });
            });
        }
    }
    group.finish();
}

criterion_group!(benches, core);
criterion_main!(benches);
