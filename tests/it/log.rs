//! The daemon's log, when nobody reads it. No API server is needed.

use std::io::{BufRead, BufReader, Write, pipe};
use std::process::Child;
use std::thread;
use std::time::Duration;

use serde_json::json;

use crate::child;
use crate::command::{program, saved};
use crate::control_plane::{free_port, get, wait_for};

const SOON: Duration = Duration::from_secs(60);
/// More than any pipe holds.
const FILLER_BYTES: usize = 2 << 20;

struct Daemon(Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

#[test]
#[ignore = "needs more time"]
fn a_full_pipe_neither_stops_the_daemon_nor_its_end() {
    let server = format!("http://127.0.0.1:{}", free_port());
    let config = json!({"current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c"}}],
        "clusters": [{"name": "c", "cluster": {"server": server}}]});
    let config = saved(&config.to_string());

    for is_read_later in [false, true] {
        let (reader, writer) = pipe().unwrap();
        let mut filler = writer.try_clone().unwrap();
        thread::spawn(move || filler.write_all(&vec![b'\n'; FILLER_BYTES]));
        let port = free_port();
        let line = format!("run --kubeconfig {config} --http-port {port} --leader-elect=false");
        let mut daemon = Daemon(program(&line, &[]).stderr(writer).spawn().unwrap());

        wait_for("the daemon to answer", SOON, || get(port, "/livez").filter(|it| it.0 == 200));
        let mut lines = BufReader::new(reader).lines();
        if is_read_later {
            assert!(lines.any(|line| line.unwrap().contains(&server)));
        }
        child::command("kill").arg(daemon.0.id().to_string()).status().unwrap();
        let status = wait_for("the daemon to end", SOON, || daemon.0.try_wait().unwrap());
        assert_eq!(status.code(), Some(0));
    }
}
