//! Errors, logs and recordings contain no secrets.

use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};

use crate::command::{Answer, quorate};
use crate::control_plane::{ADMIN, Process, Signal, borrow, node, pod, programs};
use crate::free_text::{SECRET, malformed, objects};

const SOON: Duration = Duration::from_secs(60);

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("secrets-{name}"))
}

/// A port that never answers, with its address.
fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

/// A kubeconfig whose credential plugin is a shell script with the secret in `$0` and `$KEY`.
fn kubeconfig(address: &str, script: &str) -> Value {
    json!({
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
        "clusters": [{"name": "c", "cluster": {"server": format!("http://{address}")}}],
        "users": [{"name": "c", "user": {"exec": {
            "apiVersion": "client.authentication.k8s.io/v1", "interactiveMode": "Never",
            "command": "sh", "args": ["-c", script, SECRET],
            "env": [{"name": "KEY", "value": SECRET}],
        }}}],
    })
}

/// Both a command that reads and the daemon report the failure, without the secret.
fn check(name: &str, kubeconfig: &Value, expected: &str) {
    let path = file(name);
    fs::write(&path, format!("{kubeconfig:#}")).unwrap();
    for arguments in [&["audit"][..], &["run", "--http-port=0", "--log-level=trace"]] {
        let mut command = programs::quorate();
        command.args(arguments).arg("--kubeconfig").arg(&path);
        command.env_remove("HTTPS_PROXY").env_remove("https_proxy");
        let mut process = Process::start("quorate", command, path.with_extension(arguments[0]));

        process.wait_for_line(expected, SOON);
        let log = process.lines().join("\n");
        assert!(!log.contains(SECRET), "{log}");
    }
}

#[test]
fn a_failed_login_names_only_the_plugin() {
    let (_server, address) = listen();
    let fails = kubeconfig(&address, "echo $KEY; echo $KEY >&2; exit 3");
    check("fails", &fails, "plugin sh failed (exit status: 3)");
    check("garbles", &kubeconfig(&address, "echo status: [$KEY"), "no valid credential");
}

#[test]
#[ignore = "needs the control plane"]
fn a_failed_renewal_names_only_the_plugin() {
    let plane = borrow();
    let admin = fs::read_to_string(plane.kubeconfig(ADMIN)).unwrap();
    let admin: Value = serde_saphyr::from_str(&admin).unwrap();
    let expired = json!({"status": {"token": "t", "expirationTimestamp": "2020-01-01T00:00:00Z"}});
    let credential = plane.file("credential.json");
    fs::write(&credential, expired.to_string()).unwrap();
    let mut config = kubeconfig("", &format!("cat '{}'", credential.display()));
    config["clusters"][0]["cluster"] = admin["clusters"][0]["cluster"].clone();
    let path = plane.file("renewal.json");
    fs::write(&path, config.to_string()).unwrap();

    let flag = format!("--kubeconfig={}", path.display());
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &flag]);
    daemon.wait_for_line("Unauthorized", SOON);
    fs::remove_file(credential).unwrap();

    daemon.wait_for_line("plugin sh failed", SOON);
    assert!(!daemon.lines().concat().contains(SECRET));
}

#[test]
fn a_proxy_is_named_without_its_password() {
    let (server, address) = listen();
    // A proxy that hangs up.
    std::thread::spawn(move || server.incoming().for_each(drop));
    let mut config = kubeconfig(&address, r#"echo '{"status": {"token": "t"}}'"#);
    for (scheme, shown) in [("http://", "http://"), ("ftp://", "ftp://"), ("", "http://")] {
        let proxy = format!("{scheme}me:{SECRET}@{address}");
        config["clusters"][0]["cluster"]["proxy-url"] = proxy.into();
        check("proxy", &config, &format!("proxy {shown}{address}"));
    }
}

#[test]
fn an_invalid_kubeconfig_is_not_quoted() {
    let config = json!({"users": [{"name": "c", "user": {"exec": {"env": SECRET}}}]});
    check("invalid", &config, "invalid at line");
}

/// The kubeconfig of an API server that lists these objects, which a real one may refuse to store.
/// A streaming list has the same objects, and then stays silent.
fn serving(name: &str, objects: Vec<Value>) -> PathBuf {
    let (server, address) = listen();
    std::thread::spawn(move || {
        let mut watches = Vec::new();
        for mut client in server.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok);
            let request = lines.take_while(|line| !line.is_empty()).collect::<String>();
            let is_asked = |it: &&Value| {
                let kind = it["kind"].as_str().unwrap_or("?").to_lowercase();
                request.contains(&format!("/{kind}s?"))
            };
            let items = Vec::from_iter(objects.iter().filter(is_asked));
            _ = write!(client, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n");
            if request.contains("watch=true") {
                let end = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {
                    "resourceVersion": "1", "annotations": {"k8s.io/initial-events-end": "true"},
                }});
                for (event, object) in
                    items.iter().map(|it| ("ADDED", *it)).chain([("BOOKMARK", &end)])
                {
                    _ = writeln!(client, r#"{{"type": "{event}", "object": {object}}}"#);
                }
                watches.push(client);
            } else {
                let metadata = json!({"resourceVersion": "1"});
                _ = write!(
                    client,
                    "{}",
                    json!({"kind": "List", "metadata": metadata, "items": items, "groups": []})
                );
            }
        }
    });
    let path = file(name);
    let config = kubeconfig(&address, r#"echo '{"status": {"token": "t"}}'"#);
    fs::write(&path, config.to_string()).unwrap();
    path
}

#[test]
fn a_live_dump_and_its_errors_have_no_free_text() {
    let dump = |objects| {
        let kubeconfig = serving("listed", objects);
        let answer =
            Answer::or_refusal(programs::quorate().arg("dump").env("KUBECONFIG", kubeconfig));
        assert!(!format!("{answer:?}").contains(SECRET), "{answer}");
        answer
    };
    dump(objects()).exits(0).says("cache-0");
    let pod = json!({"kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": SECRET}});
    dump(vec![pod]).exits(2).says("spec.containers: expected a list, found a string");
}

#[test]
fn the_log_and_the_recording_of_malformed_objects_have_no_free_text() {
    let mut all = Vec::from_iter(objects().iter().flat_map(malformed));
    all.extend(objects());
    let kubeconfig = serving("watched", all);
    let recording = file("watched.recording");
    let mut command = programs::quorate();
    command.args(["run", "--http-port=0", "--leader-elect=false", "--log-level=trace"]);
    command.arg("--kubeconfig").arg(kubeconfig).arg("--record").arg(&recording);
    let mut daemon = Process::start("quorate", command, file("watched.log"));

    daemon.wait_for_line("spec.containers[0].args: expected a list, found a string", SOON);
    daemon.wait_for_line("All kinds are listed", SOON);
    daemon.end(Signal::Term);

    let recorded = fs::read_to_string(recording).unwrap();
    assert!(recorded.contains("cache-0"));
    let log = daemon.lines();
    let mut lines = log.iter().map(String::as_str).chain(recorded.lines());
    assert_eq!(lines.find(|line| line.contains(SECRET)), None);
}

#[test]
#[ignore = "needs the control plane"]
fn a_recording_is_private_has_no_foreign_annotations_and_replays() {
    let plane = borrow();
    let cluster = plane.cluster();
    let recording = plane.file("private.recording");
    fs::write(&recording, "older").unwrap();
    fs::set_permissions(&recording, Permissions::from_mode(0o644)).unwrap();

    let metadata = json!({"name": "db", "labels": {"app": "db"}, "annotations": {"note": SECRET}});
    let spec = json!({"containers": [{"name": "main", "image": "none"}]});
    let set = json!({"metadata": metadata, "spec": {
        "selector": {"matchLabels": {"app": "db"}},
        "template": {"metadata": metadata, "spec": spec},
    }});
    cluster.post("/apis/apps/v1/namespaces/default/statefulsets", &set).unwrap();
    let volume = json!({"metadata": {"name": "share"}, "spec": {
        "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
        "csi": {"driver": "share", "volumeHandle": "a", "volumeAttributes": {"options": SECRET}},
    }});
    cluster.post("/api/v1/persistentvolumes", &volume).unwrap();
    cluster.create(&node("n1").build());

    let path = recording.to_str().unwrap();
    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    cluster.create_namespace("quorate-system");
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &admin, "--record", path]);
    // The size of the second one changes its binding.
    for (name, copies) in [("small", 1), ("large", 10_000)] {
        let mut pod = pod("default", name).scheduler("quorate").build();
        pod.metadata.annotations = Some([("note".to_owned(), SECRET.repeat(copies))].into());
        cluster.create(&pod);
        cluster.wait_until_bound("default", name, SOON);
    }
    daemon.end(Signal::Term);

    assert!(!fs::read_to_string(&recording).unwrap().contains(SECRET));
    assert_eq!(fs::metadata(&recording).unwrap().permissions().mode() & 0o777, 0o600);
    let replay = quorate(&["replay", path]);
    assert!(replay.status.success(), "{replay:?}");
}
