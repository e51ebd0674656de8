//! Drives a headless Chromium with the DevTools protocol, over two named pipes.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::{Value, json};

use crate::child;

/// The path of the browser, if none of these is on the PATH.
const SETTING: &str = "QUORATE_TEST_BROWSER";
const NAMES: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "chrome"];

/// Chromium does not start as root with its sandbox. It reads from file 3 and writes to file 4.
const START: &str = r#"
if [ "$(id -u)" = 0 ]; then set -- --no-sandbox "$@"; fi
exec "$BROWSER" "$@" 3<"$PIPES/in" 4>"$PIPES/out"
"#;

/// No answer takes so long, also on a busy machine.
const ANSWER_MAX: Duration = Duration::from_secs(60);

pub struct Browser {
    process: Child,
    requests: File,
    answers: Receiver<Value>,
    last_id: u64,
    /// The open page.
    session: Option<String>,
    /// The errors that the page has reported.
    pub errors: Vec<String>,
}

impl Browser {
    /// Starts a browser. The test fails if there is none.
    pub fn start(name: &str) -> Self {
        let program = find().unwrap_or_else(|| panic!("expected Chromium in PATH or {SETTING}"));
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("browser").join(name);
        _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir_all(&folder).unwrap();
        let pipes = [folder.join("in"), folder.join("out")];
        assert!(child::command("mkfifo").args(&pipes).status().unwrap().success());
        let process = child::command("sh")
            .args(["-c", START, "sh", "--headless", "--remote-debugging-pipe", "--disable-gpu"])
            .args(["--no-first-run", "--disable-background-networking", "--disable-sync"])
            .args(["--disable-component-update", "--disable-quic"])
            .arg(format!("--user-data-dir={}", folder.join("profile").display()))
            .env("BROWSER", program)
            .env("PIPES", &folder)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        // Each of these waits until the browser has opened the other end.
        let requests = File::options().write(true).open(&pipes[0]).unwrap();
        let answers = read(File::open(&pipes[1]).unwrap());
        let errors = Vec::new();
        Self { process, requests, answers, last_id: 0, session: None, errors }
    }

    /// Opens a file in a new page, and waits until its script has run.
    pub fn open(&mut self, file: &Path, fragment: &str, width: u32) {
        self.session = None;
        let target = self.call("Target.createTarget", json!({"url": "about:blank"}));
        let target = json!({"targetId": target["targetId"], "flatten": true});
        let attached = self.call("Target.attachToTarget", target);
        self.session = Some(attached["sessionId"].as_str().unwrap().to_owned());
        self.call("Runtime.enable", json!({}));
        self.call("Log.enable", json!({}));
        self.call("Page.enable", json!({}));
        let size = json!({
            "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false,
        });
        self.call("Emulation.setDeviceMetricsOverride", size);
        let url = format!("file://{}#{fragment}", file.display());
        self.call("Page.navigate", json!({ "url": url }));
        while self.next()["method"] != "Page.loadEventFired" {}
    }

    /// The value of a JavaScript expression.
    pub fn value(&mut self, expression: &str) -> Value {
        let question =
            json!({"expression": expression, "returnByValue": true, "awaitPromise": true});
        let answer = self.call("Runtime.evaluate", question);
        assert!(answer["exceptionDetails"].is_null(), "{expression}: {answer:#}");
        answer["result"]["value"].clone()
    }

    pub fn text(&mut self, expression: &str) -> String {
        self.value(expression).as_str().unwrap_or_else(|| panic!("{expression}")).to_owned()
    }

    /// Loads the page again, and counts its work from then on.
    pub fn reload_and_count(&mut self) {
        self.call("Performance.enable", json!({}));
        self.call("Profiler.enable", json!({}));
        self.call("Profiler.startPreciseCoverage", json!({"callCount": true, "detailed": true}));
        self.call("Page.reload", json!({}));
        while self.next()["method"] != "Page.loadEventFired" {}
    }

    /// How many functions and blocks of JavaScript have run since the last call.
    pub fn take_steps(&mut self) -> u64 {
        let coverage = self.call("Profiler.takePreciseCoverage", json!({}));
        let scripts = coverage["result"].as_array().unwrap().iter();
        let functions = scripts.flat_map(|script| script["functions"].as_array().unwrap());
        let blocks = functions.flat_map(|function| function["ranges"].as_array().unwrap());
        blocks.map(|block| block["count"].as_u64().unwrap()).sum()
    }

    /// How often the page has been laid out.
    pub fn layouts(&mut self) -> u64 {
        let answer = self.call("Performance.getMetrics", json!({}));
        let mut metrics = answer["metrics"].as_array().unwrap().iter();
        metrics.find(|one| one["name"] == "LayoutCount").unwrap()["value"].as_u64().unwrap()
    }

    /// Presses a key, such as `Tab`.
    pub fn press(&mut self, key: &str) {
        let (code, text) = match key {
            "Tab" => (9, ""),
            "Enter" => (13, "\r"),
            " " => (32, " "),
            other => panic!("{other}: no such key"),
        };
        for kind in ["keyDown", "keyUp"] {
            let text = if kind == "keyDown" { text } else { "" };
            let event =
                json!({"type": kind, "key": key, "windowsVirtualKeyCode": code, "text": text});
            self.call("Input.dispatchKeyEvent", event);
        }
    }

    fn call(&mut self, method: &str, params: Value) -> Value {
        self.last_id += 1;
        let id = self.last_id;
        let mut request = json!({"id": id, "method": method, "params": params});
        if let Some(session) = &self.session {
            request["sessionId"] = json!(session);
        }
        self.requests.write_all(format!("{request}\0").as_bytes()).unwrap();
        loop {
            let answer = self.next();
            if answer["id"] == id {
                assert!(answer["error"].is_null(), "{method}: {answer:#}");
                return answer["result"].clone();
            }
        }
    }

    /// The next message. Errors of the page are kept.
    fn next(&mut self) -> Value {
        let message = self.answers.recv_timeout(ANSWER_MAX).unwrap();
        let params = &message["params"];
        if message["method"] == "Runtime.exceptionThrown" || params["entry"]["level"] == "error" {
            self.errors.push(params.to_string());
        }
        message
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

fn find() -> Option<PathBuf> {
    if let Some(path) = std::env::var_os(SETTING) {
        return Some(path.into());
    }
    let folders = std::env::var_os("PATH")?;
    NAMES.iter().find_map(|name| {
        std::env::split_paths(&folders).map(|folder| folder.join(name)).find(|path| path.is_file())
    })
}

/// Reads messages, which end with a zero, in a thread: a browser that hangs must not stop the test.
fn read(answers: File) -> Receiver<Value> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        for message in BufReader::new(answers).split(0).map_while(Result::ok) {
            let message = serde_json::from_slice(&message).unwrap();
            if sender.send(message).is_err() {
                return;
            }
        }
    });
    receiver
}
