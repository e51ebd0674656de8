//! Accepts connections to the endpoints. A client that is slow, or opens many connections, does not
//! keep others from being answered.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

use super::http::Endpoints;
use super::tasks::spawn;

/// How many connections are open at most. A new one replaces the oldest one.
const CONNECTIONS_MAX: usize = 64;
/// How long a client can take for the TLS handshake.
const HANDSHAKE_MAX: Duration = Duration::from_secs(10);
/// How long a connection waits for the next request. Prometheus usually asks every minute.
const IDLE_MAX: Duration = Duration::from_secs(120);
/// The memory for a request and its answer. A token has a few kilobytes.
const BUFFER_BYTES_MAX: usize = 64 * 1024;
/// The pause after an error such as too many open files.
const PAUSE: Duration = Duration::from_secs(1);

/// The open connections, oldest first.
#[derive(Default)]
struct Connections(VecDeque<AbortHandle>);

/// A connection with or without TLS.
trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Socket for T {}

impl Connections {
    fn add(&mut self, new: AbortHandle, open_max: usize) {
        self.0.retain(|connection| !connection.is_finished());
        if self.0.len() >= open_max
            && let Some(oldest) = self.0.pop_front()
        {
            oldest.abort();
        }
        self.0.push_back(new);
    }
}

/// Answers the requests of all connections, with TLS if there is an acceptor.
pub(super) async fn serve(listener: TcpListener, tls: Option<TlsAcceptor>, endpoints: Endpoints) {
    let answer = |stream| answer(stream, tls.clone(), endpoints.clone());
    accept(listener, CONNECTIONS_MAX, answer).await;
}

/// Starts a task for each connection. Beyond `open_max`, a new one replaces the oldest one.
pub(super) async fn accept<F: Future<Output = ()> + Send + 'static>(
    listener: TcpListener,
    open_max: usize,
    answer: impl Fn(TcpStream) -> F,
) {
    let mut connections = Connections::default();
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                connections.add(spawn(answer(stream)).abort_handle(), open_max);
            }
            // The client has already left.
            Err(error) if error.kind() == ErrorKind::ConnectionAborted => {}
            Err(error) => {
                tracing::error!(%error, "The endpoints cannot accept connections.");
                sleep(PAUSE).await;
            }
        }
    }
}

async fn answer(stream: TcpStream, tls: Option<TlsAcceptor>, endpoints: Endpoints) {
    let Some(tls) = tls else {
        return answer_requests(Box::new(stream), endpoints).await;
    };
    if let Ok(Ok(stream)) = timeout(HANDSHAKE_MAX, tls.accept(stream)).await {
        answer_requests(Box::new(stream), endpoints).await;
    }
}

async fn answer_requests(stream: Box<dyn Socket>, endpoints: Endpoints) {
    let service = service_fn(|request| endpoints.respond(request.into_parts().0));
    let answered = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_MAX)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    // An error means that the client sent no valid request, or left before the answer.
    _ = answered.await;
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{SocketAddr, TcpStream as Client};

    use super::*;
    use crate::kubernetes::clock::Clock;

    async fn start() -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let health = Default::default();
        spawn(serve(listener, None, Endpoints { health, clock: Clock::start(), readers: None }));
        address
    }

    fn ask(mut client: &Client, request: &str) -> String {
        let request = format!("{request} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        let mut answer = String::new();
        // A closed connection gives no answer.
        _ = client.write_all(request.as_bytes()).and_then(|()| client.read_to_string(&mut answer));
        answer
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn method_and_path_select_the_answer() {
        let address = start().await;
        let check = |request: &str, code: u16, body: &str| {
            let answer = ask(&Client::connect(address).unwrap(), request);
            assert!(answer.starts_with(&format!("HTTP/1.1 {code} ")), "{request}: {answer}");
            assert!(answer.ends_with(&format!("\r\n\r\n{body}")), "{request}: {answer}");
        };
        check("GET /livez", 200, "ok\n");
        check("GET /healthz?verbose", 200, "ok\n");
        check("HEAD /readyz", 503, "");
        check("HEAD /metrics", 200, "");
        check("POST /livez", 405, "");
        check("GET /", 404, "");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn silent_clients_lose_their_connections_to_new_ones() {
        let address = start().await;
        let silent: Vec<Client> =
            (0..CONNECTIONS_MAX).map(|_| Client::connect(address).unwrap()).collect();
        assert!(ask(&Client::connect(address).unwrap(), "GET /livez").ends_with("ok\n"));
        assert_eq!(ask(&silent[0], "GET /livez"), "");
        assert!(ask(&silent[1], "GET /livez").ends_with("ok\n"));
    }
}
