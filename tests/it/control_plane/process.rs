//! A child process whose output can be read at any time, and that ends with the tests.

use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use super::wait_for;
use crate::child;

/// How long a killed process may take to end.
const EXIT_SECONDS_MAX: u64 = 60;

/// Signals for processes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Signal {
    /// Asks the process to end.
    Term,
    /// Ends the process at once (`kill -9`).
    Kill,
    /// Pauses the process.
    Stop,
    /// Lets a paused process go on.
    Continue,
}

/// A running program. When it is dropped, it is killed.
///
/// For each child, there is a shell that reads from a pipe and kills the child when the pipe
/// closes. This also works if the test process is killed, and for control planes that are used
/// until the end of the run, for which no destructor runs.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    guard: Child,
    log: PathBuf,
    exited: Option<ExitStatus>,
}

impl Process {
    /// Starts `command`. Standard output and standard error go to the file `log`.
    pub fn start(name: &str, mut command: Command, log: PathBuf) -> Self {
        use std::os::unix::process::CommandExt;
        let output = File::create(&log).unwrap_or_else(|e| panic!("{}: {e}", log.display()));
        // Children have their own process groups, so that Ctrl-C does not reach them. The shells
        // end them in the right order.
        let child = command
            .stdin(Stdio::null())
            .stdout(output.try_clone().unwrap())
            .stderr(output)
            .process_group(0)
            .spawn()
            .unwrap_or_else(|e| panic!("failed to start {name} ({command:?}): {e}"));
        let guard = child::command("sh")
            .args(["-c", "read -r _; kill -9 \"$1\"", "guard", &child.id().to_string()])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()
            .expect("failed to start sh");
        Self { name: name.to_owned(), child, guard, log, exited: None }
    }

    /// The process id.
    #[allow(dead_code, reason = "a measurement reads what the process used")]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// The complete lines that the process has written so far.
    pub fn lines(&self) -> Vec<String> {
        self.lines_after(&mut 0)
    }

    /// The complete lines after the first `read` bytes. Adds their length to `read`.
    pub fn lines_after(&self, read: &mut u64) -> Vec<String> {
        let mut log = File::open(&self.log).unwrap();
        log.seek(SeekFrom::Start(*read)).unwrap();
        let mut text = Vec::new();
        log.read_to_end(&mut text).unwrap();
        let complete = text.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        text.truncate(complete);
        *read += complete as u64;
        String::from_utf8_lossy(&text).lines().map(str::to_owned).collect()
    }

    /// Waits for a line that contains `text`, and returns it. Panics after the timeout, or if the
    /// process ends without such a line.
    pub fn wait_for_line(&mut self, text: &str, timeout: Duration) -> String {
        let what = format!("a line of {} that contains {text:?}", self.name);
        let found = wait_for(&what, timeout, || {
            // The exit status is checked before the output, so that the output is complete.
            let ended = self.exit_status();
            let line = self.lines().into_iter().find(|line| line.contains(text));
            match (line, ended) {
                (Some(line), _) => Some(Ok(line)),
                (None, Some(status)) => Some(Err(status)),
                (None, None) => None,
            }
        });
        found.unwrap_or_else(|status| panic!("{} {status}, without {what}", self.name))
    }

    /// Sends a signal. For `Signal::Stop`, also waits until the process has stopped.
    pub fn signal(&mut self, signal: Signal) {
        if self.exit_status().is_some() {
            return;
        }
        let name = match signal {
            Signal::Term => "TERM",
            Signal::Kill => "KILL",
            Signal::Stop => "STOP",
            Signal::Continue => "CONT",
        };
        let sent = child::command("sh")
            .args(["-c", "kill -s \"$1\" \"$2\"", "signal", name, &self.child.id().to_string()])
            .status()
            .expect("failed to start sh");
        assert!(sent.success(), "failed to send SIG{name} to {}", self.name);
        if signal == Signal::Stop {
            self.wait_until_stopped();
        }
    }

    /// Sends a signal that ends the process, and waits until it has ended.
    pub fn end(&mut self, signal: Signal) -> ExitStatus {
        self.signal(signal);
        self.wait_for_exit(Duration::from_secs(EXIT_SECONDS_MAX))
    }

    /// Waits until the process has ended.
    pub fn wait_for_exit(&mut self, timeout: Duration) -> ExitStatus {
        let start = Instant::now();
        while start.elapsed() < timeout {
            if let Some(status) = self.exit_status() {
                return status;
            }
            thread::sleep(Duration::from_millis(10));
        }
        panic!("{} has not ended after {timeout:?}:\n{}", self.name, self.last_lines())
    }

    /// How the process ended; `None` if it is running.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        if self.exited.is_none() {
            self.exited = self.child.try_wait().unwrap();
            if self.exited.is_some() {
                self.dismiss_guard();
            }
        }
        self.exited
    }

    fn last_lines(&self) -> String {
        let lines = self.lines();
        lines.get(lines.len().saturating_sub(20)..).unwrap_or_default().join("\n")
    }

    /// The threads of a process stop one by one. On Linux, this can be observed.
    fn wait_until_stopped(&self) {
        let threads = format!("/proc/{}/task", self.child.id());
        if !cfg!(target_os = "linux") {
            thread::sleep(Duration::from_millis(200));
            return;
        }
        wait_for(&format!("the pause of {}", self.name), Duration::from_secs(10), || {
            let mut threads = fs::read_dir(&threads).ok()?;
            let stopped = threads.all(|thread| {
                let stat = fs::read_to_string(thread.unwrap().path().join("stat"));
                // The state is the first letter after the name, which is in parentheses.
                stat.is_ok_and(|stat| stat.rsplit_once(") ").is_some_and(|s| s.1.starts_with('T')))
            });
            stopped.then_some(())
        });
    }

    /// Ends the shell first: after the child has ended, its process id can be reused.
    fn dismiss_guard(&mut self) {
        let _ = self.guard.kill();
        let _ = self.guard.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("--- {} ends with ---\n{}\n", self.log.display(), self.last_lines());
        }
        if self.exited.is_none() {
            self.dismiss_guard();
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::super::workspace::Workspace;
    use super::*;

    const SOON: Duration = Duration::from_secs(30);

    fn shell(workspace: &Workspace, script: &str) -> Process {
        let mut command = child::command("sh");
        command.args(["-c", script]);
        Process::start("sh", command, workspace.new_log("sh"))
    }

    #[test]
    fn lines_of_both_outputs_are_found() {
        let workspace = Workspace::create();
        let mut process = shell(&workspace, "echo one; echo two >&2; printf three; sleep 60");
        assert_eq!(process.wait_for_line("tw", SOON), "two");
        assert_eq!(process.lines(), ["one", "two"]);
        assert_eq!(process.end(Signal::Kill).signal(), Some(9));
    }

    #[test]
    #[should_panic(expected = "sh exit status: 3, without a line")]
    fn waiting_ends_with_the_process() {
        shell(&Workspace::create(), "exit 3").wait_for_line("never", SOON);
    }

    #[test]
    fn a_process_can_be_paused_and_ended() {
        let workspace = Workspace::create();
        let script = "trap 'echo bye; exit 7' TERM; echo up; while :; do sleep 0.05; done";
        let mut process = shell(&workspace, script);
        process.wait_for_line("up", SOON);
        process.signal(Signal::Stop);
        process.signal(Signal::Term);
        thread::sleep(Duration::from_millis(200));
        assert_eq!(process.exit_status(), None, "a paused process cannot end");
        process.signal(Signal::Continue);
        assert_eq!(process.wait_for_exit(SOON).code(), Some(7));
        assert_eq!(process.lines(), ["up", "bye"]);
    }

    #[test]
    fn a_child_ends_with_its_test_process() {
        let workspace = Workspace::create();
        let mut process = shell(&workspace, "sleep 60");
        // When the test process ends, the pipe to the shell closes.
        drop(process.guard.stdin.take());
        assert_eq!(process.wait_for_exit(SOON).signal(), Some(9));
    }
}
