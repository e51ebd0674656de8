//! The folder and the ports of a control plane.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Once;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{process, thread};

use super::free_port;
use super::programs::target;

/// The local ports of a control plane.
#[derive(Clone, Copy, Debug)]
pub struct Ports {
    pub etcd: u16,
    pub etcd_peer: u16,
    pub apiserver: u16,
}

impl Ports {
    /// Finds ports that are not in use.
    pub fn pick() -> Self {
        Self { etcd: free_port(), etcd_peer: free_port(), apiserver: free_port() }
    }
}

/// A folder in `target/control-plane/run`. It is deleted when dropped, unless the test panics.
#[derive(Debug)]
pub struct Workspace {
    path: PathBuf,
    logs: AtomicU32,
    /// The lock exists as long as the process. Folders without a lock are leftovers.
    _lock: File,
}

impl Workspace {
    /// Creates a folder. The first call in a process deletes the leftovers of dead processes.
    pub fn create() -> Self {
        static CREATED: AtomicU32 = AtomicU32::new(0);
        static SWEEP: Once = Once::new();
        let run = target().join("control-plane/run");
        fs::create_dir_all(&run).unwrap();
        // This lock protects folders that exist but are not locked yet.
        let door = File::create(target().join("control-plane/run.lock")).unwrap();
        door.lock().unwrap();
        SWEEP.call_once(|| sweep(&run));
        let number = CREATED.fetch_add(1, Ordering::Relaxed);
        let path = run.join(format!("{}-{number}", process::id()));
        fs::create_dir(&path).unwrap();
        let lock = File::create(path.join("lock")).unwrap();
        lock.lock().unwrap();
        Self { path, logs: AtomicU32::new(0), _lock: lock }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A path for a log file that no other process of this control plane uses.
    pub fn new_log(&self, name: &str) -> PathBuf {
        let number = self.logs.fetch_add(1, Ordering::Relaxed);
        self.path.join(format!("{name}-{number}.log"))
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("the files of the control plane stay in {}", self.path.display());
        } else {
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

fn sweep(run: &Path) {
    for entry in fs::read_dir(run).unwrap() {
        let path = entry.unwrap().path();
        let abandoned = match File::open(path.join("lock")) {
            Ok(lock) => lock.try_lock().is_ok(),
            Err(_) => true,
        };
        if abandoned {
            // A process that is being killed may still write. The next cleanup deletes the rest.
            let _ = fs::remove_dir_all(&path);
        }
    }
}
