//! Reaches a real API server as kubectl does: through proxies, with plugins, and with few rights.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Output;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};

use crate::control_plane::{ADMIN, ControlPlane, borrow, node, pod, programs};

const SOON: Duration = Duration::from_secs(60);
const ZONE: &str = "topology.kubernetes.io/zone";
const SECRET: &str = "invented-password";

const TENANT: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: tenant, namespace: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'system:aggregate-to-view'}
subjects: [{kind: User, name: tenant}]
";

/// An etcd with its members on these nodes.
fn fill(plane: &ControlPlane, nodes: [&str; 3]) {
    let cluster = plane.cluster();
    cluster.create_namespace("shop");
    for name in ["a1", "a2", "b1", "c1"] {
        cluster.create(&node(name).label(ZONE, &name[..1]).build());
    }
    for (ordinal, node) in nodes.iter().enumerate() {
        let env = json!([{"name": "ROOT_PASSWORD", "value": SECRET}]);
        let containers = json!([{"name": "etcd", "image": "etcd", "env": env, "args": [SECRET]}]);
        let mut member = pod("shop", &format!("ledger-{ordinal}"))
            .label("app.kubernetes.io/name", "etcd")
            .label("app.kubernetes.io/component", "etcd")
            .label("app.kubernetes.io/instance", "ledger")
            .spec("nodeName", json!(node))
            .spec("containers", containers)
            .build();
        member.metadata.annotations = Some([("note".to_owned(), SECRET.to_owned())].into());
        cluster.create(&member);
    }
}

/// The kubeconfig of the administrator with a change.
fn kubeconfig(plane: &ControlPlane, change: impl FnOnce(&mut Value)) -> PathBuf {
    let mut config = serde_json::from_slice(&fs::read(plane.kubeconfig(ADMIN)).unwrap()).unwrap();
    change(&mut config);
    let path = plane.file("changed.kubeconfig");
    fs::write(&path, config.to_string()).unwrap();
    path
}

fn run(kubeconfig: impl AsRef<std::ffi::OsStr>, arguments: &str) -> (Option<i32>, String, String) {
    let mut command = programs::quorate();
    command.args(arguments.split(' ')).env("KUBECONFIG", kubeconfig);
    let Output { status, stdout, stderr } = command.output().unwrap();
    (status.code(), String::from_utf8(stdout).unwrap(), String::from_utf8(stderr).unwrap())
}

/// A proxy that leads every CONNECT to one local port. Returns its port and the requests.
fn proxy(target: u16) -> (u16, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let (seen, requests) = mpsc::channel();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok);
            _ = seen.send(lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join("\n"));
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();

            let server = TcpStream::connect(("127.0.0.1", target)).unwrap();
            let back = [server.try_clone().unwrap(), client.try_clone().unwrap()];
            for [from, to] in [[client, server], back] {
                thread::spawn(move || io::copy(&mut &from, &mut &to));
            }
        }
    });
    (port, requests)
}

#[test]
#[ignore = "needs the control plane"]
fn reads_and_writes_share_a_proxy_and_a_login_that_is_renewed_after_401() {
    let plane = borrow();
    fill(&plane, ["a1", "a2", "b1"]);
    let (port, requests) = proxy(plane.apiserver_address().0);
    let [token, logins] = ["token", "logins"].map(|name| plane.file(name));
    let script = format!(
        r#"printf x >> '{0}'; printf '{{"status": {{"token": "%s"}}}}' "$(cat '{1}')"
        echo token-of-admin > '{1}'"#,
        logins.display(),
        token.display()
    );
    let path = kubeconfig(&plane, |config| {
        // Only the proxy knows where the server is.
        let cluster = &mut config["clusters"][0]["cluster"];
        cluster["server"] = json!("https://api.invalid");
        cluster["tls-server-name"] = json!("127.0.0.1");
        cluster["proxy-url"] = json!(format!("http://me:pass@127.0.0.1:{port}"));
        config["users"][0]["user"] = json!({"exec": {"command": "sh", "args": ["-c", script]}});
    });

    fs::write(&token, "token-of-admin").unwrap();
    fs::write(&logins, "").unwrap();
    let (code, _, errors) = run(format!("/no/such/file:{}", path.display()), "why");
    assert_eq!(code, Some(0), "{errors}");
    assert_eq!(fs::read_to_string(&logins).unwrap(), "x");
    let request = requests.recv().unwrap();
    assert!(request.starts_with("CONNECT api.invalid:443") && request.contains("bWU6cGFzcw=="));

    fs::write(&token, "revoked").unwrap();
    fs::write(&logins, "").unwrap();
    let flag = format!("--kubeconfig={}", path.display());
    plane.cluster().create_namespace("quorate-system");
    let _daemon = plane.start_quorate(&["run", "--http-port=0", &flag]);
    plane.cluster().create(&pod("shop", "new").scheduler("quorate").build());
    plane.cluster().wait_until_bound("shop", "new", SOON);
    assert_eq!(fs::read_to_string(&logins).unwrap(), "xx");
}

#[test]
#[ignore = "needs the control plane"]
fn an_error_names_the_server_the_context_and_the_next_step() {
    let plane = borrow();
    let path = kubeconfig(&plane, |config| config["users"][0]["user"]["token"] = json!("wrong"));
    let (code, _, error) = run(&path, "audit");
    let port = plane.apiserver_address().0;
    assert_eq!(code, Some(2));
    assert!(error.contains(&format!("127.0.0.1:{port} (context test): Unauthorized")), "{error}");
    assert!(error.contains("log in again") && !error.contains("Status"), "{error}");

    let (_, _, error) = run(&path, "audit --context tset");
    assert!(error.contains("no context \"tset\"; use --context with test"), "{error}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_tenant_gets_the_answer_for_hosts_and_one_line_on_what_is_missing() {
    let plane = borrow();
    fill(&plane, ["a1", "a1", "a1"]);
    plane.cluster().apply(TENANT);
    let admin = plane.kubeconfig(ADMIN);

    let (code, text, errors) = crate::control_plane::wait_for("the role", SOON, || {
        Some(run(&admin, "audit -n shop --as tenant")).filter(|(code, ..)| *code != Some(2))
    });
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("✗ shop/ledger") && text.contains("host a1"), "{text}");
    assert_eq!(errors.matches("may not list").count(), 1, "{errors}");
    assert!(errors.contains("may not list nodes") && errors.contains("no zones"), "{errors}");

    let (code, _, errors) = run(&admin, "plan -n shop --as tenant");
    assert!(code == Some(2) && errors.contains("needs the right to list nodes"), "{errors}");
}

#[test]
#[ignore = "needs the control plane"]
fn each_command_answers_the_same_on_a_dump_which_has_no_secret() {
    let plane = borrow();
    let cluster = plane.cluster();
    fill(&plane, ["a1", "a2", "b1"]);
    cluster.apply(TENANT);
    cluster.apply(include_str!("../../deploy/crds/placementpolicies.yaml"));
    cluster.wait_until_served("/apis/quorate.dev/v1alpha1/placementpolicies");
    cluster.apply(include_str!("../data/dumped.yaml"));
    cluster.wait_until_served("/apis/postgresql.cnpg.io/v1/clusters");
    let orders = json!({
        "apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "orders"},
        "spec": {"instances": 3, "minSyncReplicas": 1, "password": SECRET},
    });
    cluster.post("/apis/postgresql.cnpg.io/v1/namespaces/shop/clusters", &orders).unwrap();

    let admin = plane.kubeconfig(ADMIN);
    let everything = ["audit", "why", "plan", "what-if lose zone=a", "what-if drain a1 b1"];
    for (user, commands) in [("", &everything[..]), (" -n shop --as tenant", &["audit"])] {
        let (code, dump, errors) = run(&admin, &format!("dump{user}"));
        assert_eq!(code, Some(0), "{errors}");
        assert!(!dump.contains(SECRET));
        assert_eq!(
            dump.contains("minSyncReplicas") && dump.contains("desiredSize"),
            user.is_empty()
        );
        let path = plane.file("dump.json");
        fs::write(&path, dump).unwrap();

        for command in commands {
            let (code, live, warnings) = run(&admin, &format!("{command} -o json{user}"));
            let scope = if user.is_empty() { "" } else { " -n shop" };
            let line = format!("{command} -o json{scope} --snapshot {}", path.display());
            assert_ne!(code, Some(2), "{warnings}");
            let dumped = run(&admin, &line);
            // Only commands for a running cluster say who asks.
            let live = live.replace(" --as tenant", "");
            assert_eq!((dumped.0, dumped.1), (code, live), "{command}");
        }
    }
}
