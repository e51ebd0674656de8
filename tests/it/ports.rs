//! Outside a pod, the daemon listens only on loopback. 127.0.0.2 stands for any other address.

use std::net::TcpStream;
use std::time::Duration;

use crate::control_plane::{Process, QUORATE, borrow, free_port, programs, wait_for};

const SOON: Duration = Duration::from_secs(60);
const ADDRESSES: [&str; 2] = ["127.0.0.1", "127.0.0.2"];

#[test]
#[ignore = "needs Kubernetes"]
fn each_port_listens_on_loopback_unless_a_pod_or_a_flag_needs_more() {
    let plane = borrow();
    let check = |service_host: &str, flags: &[&str], expected: [bool; 2]| {
        let ports = [free_port(), free_port(), free_port()];
        let names = ["http", "secure", "extension"].iter().zip(ports);
        let mut command = programs::quorate();
        command.args(["run", "--webhook"]).args(flags);
        command.args(names.map(|(name, port)| format!("--{name}-port={port}")));
        command.env("KUBECONFIG", plane.kubeconfig(QUORATE));
        command.env("KUBERNETES_SERVICE_HOST", service_host);
        let _daemon = Process::start("quorate", command, plane.file(&format!("{}.log", ports[0])));

        for port in ports {
            let reached = || ADDRESSES.map(|address| TcpStream::connect((address, port)).is_ok());
            wait_for("an open port", SOON, || reached().contains(&true).then_some(()));
            assert_eq!(reached(), expected, "{service_host:?} {flags:?}");
        }
    };
    check("", &[], [true, false]);
    check("", &["--bind-address=0.0.0.0"], [true, true]);
    check("127.0.0.1", &[], [true, true]);
    check("127.0.0.1", &["--bind-address=127.0.0.2"], [false, true]);
}
