//! When a request is sent again.

use std::error::Error as StdError;
use std::io::{self, ErrorKind};
use std::time::Duration;

use http::{Method, Request, Response};
use kube::Client;
use kube::client::Body;
use kube::client::retry::RetryPolicy;
use tokio::time::{Instant, Sleep, sleep};
use tower::BoxError;
use tower::retry::Policy;

use super::problem::causes;

/// The pauses before the repetitions of a read. A load balancer drops all its connections at once.
const READ_PAUSES: [Duration; 3] =
    [Duration::ZERO, Duration::from_millis(200), Duration::from_secs(1)];

/// Repeats a request while the server says that it is busy. It stops shortly before the timeout, so
/// that the user gets the server's last answer instead of "no answer".
#[derive(Clone)]
pub(super) struct WhileBusy {
    policy: RetryPolicy,
    patience: Duration,
    since: Option<Instant>,
}

impl WhileBusy {
    pub(super) fn new(timeout: Duration) -> Self {
        Self { policy: RetryPolicy::server_retry(), patience: timeout / 10 * 9, since: None }
    }
}

impl<B> Policy<Request<Body>, Response<B>, BoxError> for WhileBusy {
    type Future = Sleep;

    fn retry(
        &mut self,
        request: &mut Request<Body>,
        result: &mut Result<Response<B>, BoxError>,
    ) -> Option<Sleep> {
        let pause = self.policy.retry(request, result)?;
        let since = *self.since.get_or_insert_with(Instant::now);
        (pause.deadline() - since <= self.patience).then_some(pause)
    }

    fn clone_request(&mut self, request: &Request<Body>) -> Option<Request<Body>> {
        Policy::<_, Response<B>, _>::clone_request(&mut self.policy, request)
    }
}

/// Returns the whole answer. A read whose connection drops is tried again. Nothing else is, because
/// the server may have acted on it: a second eviction could hit the member's next pod.
pub(in crate::kubernetes) async fn ask_text(
    client: &Client,
    request: Request<Vec<u8>>,
) -> kube::Result<String> {
    if request.method() == Method::GET {
        for pause in READ_PAUSES {
            match client.request_text(request.clone()).await {
                Err(error) if causes(&error).any(is_drop) => sleep(pause).await,
                answer => return answer,
            }
        }
    }
    client.request_text(request).await
}

fn is_drop(error: &(dyn StdError + 'static)) -> bool {
    use ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    if let Some(error) = error.downcast_ref::<hyper::Error>() {
        return error.is_incomplete_message() || error.is_canceled();
    }
    let kind = error.downcast_ref::<io::Error>().map(io::Error::kind);
    matches!(kind, Some(BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::{fs, thread};

    use serde_json::json;

    use super::*;
    use crate::kubernetes::connection::{ConnectOptions, Connection, Purpose};

    const WHOLE: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}";
    const CUT: &str = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{";
    const BUSY: &str = "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 1\r\n\
                        Content-Length: 0\r\nConnection: close\r\n\r\n";

    /// Asks a server that gives these answers, and then repeats the last one. Returns the result,
    /// and how many requests the server has seen.
    async fn ask(method: Method, answers: &'static [&str]) -> (Result<String, String>, usize) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let seen = Arc::new(AtomicUsize::new(0));
        let count = seen.clone();
        thread::spawn(move || {
            for mut client in listener.incoming().flatten() {
                BufReader::new(&client).lines().map_while(Result::ok).find(String::is_empty);
                let number = count.fetch_add(1, Ordering::SeqCst);
                _ = client.write_all(answers[number.min(answers.len() - 1)].as_bytes());
            }
        });

        let config = json!({"current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": format!("http://{address}")}}]});
        let path = std::env::temp_dir().join(format!("quorate-retry-{}", address.port()));
        fs::write(&path, config.to_string()).unwrap();
        let request_timeout = Some(Duration::from_secs(2));
        let options = ConnectOptions {
            kubeconfig: Some(path.clone()),
            request_timeout,
            ..Default::default()
        };
        let connection = Connection::new(&options).unwrap();
        fs::remove_file(path).unwrap();

        let client = connection.client(Purpose::Command).unwrap();
        let request = Request::builder().method(method).uri("/api").body(Vec::new()).unwrap();
        let result = ask_text(&client, request).await;
        let result = result.map_err(|error| connection.request_error("ask", &error).to_string());
        (result, seen.load(Ordering::SeqCst))
    }

    #[tokio::test]
    async fn a_dropped_read_is_tried_again_a_few_times() {
        assert_eq!(ask(Method::GET, &["", CUT, WHOLE]).await, (Ok("{}".to_owned()), 3));
        assert!(matches!(ask(Method::GET, &[CUT]).await, (Err(_), 4)));
    }

    #[tokio::test]
    async fn a_dropped_eviction_or_deletion_is_not() {
        for method in [Method::POST, Method::DELETE, Method::PATCH] {
            assert!(matches!(ask(method, &["", WHOLE]).await, (Err(_), 1)));
        }
    }

    #[tokio::test]
    async fn a_lasting_429_is_reported_before_the_timeout() {
        assert_eq!(ask(Method::GET, &[BUSY, WHOLE]).await, (Ok("{}".to_owned()), 2));
        let (result, requests) = ask(Method::GET, &[BUSY]).await;
        assert!(result.unwrap_err().contains("The server limits your requests"));
        assert!(requests <= 2, "{requests}");
    }
}
