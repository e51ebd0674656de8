//! The example plugins of the releases compile, filter and score.

use quorate::framework::{Prepared, Registration};
use quorate::snapshot::{NodeInfo, PodInfo, Snapshot};
use quorate::testing::{node, pod};

#[allow(deprecated, reason = "it uses the old interface")]
mod first {
    include!("1a58461/custom_plugin.rs.in");

    #[test]
    fn the_example_works() {
        main().unwrap();
        let plugin =
            Registration::of_node_plugin::<ServiceWindow>("", &[Point::Filter, Point::Score], 1);
        super::check(plugin, "serviced-lately");
    }
}

mod second {
    include!("81d88c8/custom_plugin.rs.in");

    #[test]
    fn the_example_works() {
        main().unwrap();
        super::check(REGISTRATION, "serviced-recently");
    }
}

/// The releases from 1ead4f7 to 0d72ada3 have the same example.
#[allow(dead_code, reason = "its `main` is the whole program; its own test runs")]
mod third {
    include!("e0ed4b8/custom_plugin.rs.in");
}

/// The plugin refuses a node that is due for service, and prefers one with this label.
fn check(plugin: Registration, label: &str) {
    let mut snapshot = Snapshot::default();
    snapshot.set_node(NodeInfo::new(&node("due").labels(&[("service", "due")]).build()));
    snapshot.set_node(NodeInfo::new(&node("fresh").labels(&[(label, "yes")]).build()));
    let view = snapshot.view();
    let pod = PodInfo::new(&pod("db-0").build());

    let registry = quorate::plugins::registry().with(plugin);
    let configuration = quorate::config::resolve(&Default::default(), &registry.catalog()).unwrap();
    let framework =
        quorate::framework::Framework::new(&configuration.profiles[0], &registry).unwrap();
    let refused = framework.filter(&pod, &view).unwrap().diagnosis.message();
    assert!(refused.contains("1 node(s) are due for service"), "{refused}");

    let instance = (plugin.build)(&serde_json::Value::Null).unwrap().set.unwrap();
    let nodes = ["due", "fresh"].map(|name| view.nodes().find(name).unwrap());
    let Prepared::Ready(stage) = instance.prepare_score(&pod, &view, &nodes) else {
        panic!("no score")
    };
    let mut scores = [0; 2];
    stage.score(&mut scores);
    stage.normalize(&mut scores);
    assert_eq!(scores, [0, 100]);
}
