//! Requests the HTTP endpoints of a daemon, without an HTTP client.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

/// If a local endpoint has not answered after this time, it never will.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// Ports are below the range for outgoing connections (from 32768 on Linux, higher elsewhere). In
/// that range, any client can take a port before its server has started, or while it restarts.
const FIRST_PORT: u32 = 20_000;
/// A prime number, so that processes with similar ids start with different ports.
const PORTS: u32 = 12_007;

/// A port that is not in use, and that no other test of this process has been given.
pub fn free_port() -> u16 {
    static PICKED: AtomicU32 = AtomicU32::new(0);
    let first = std::process::id().wrapping_mul(1_009);
    let next = |_| first.wrapping_add(PICKED.fetch_add(1, Ordering::Relaxed)) % PORTS;
    let mut ports = (0..PORTS).map(next).map(|at| u16::try_from(FIRST_PORT + at).unwrap());
    ports.find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok()).unwrap()
}

/// The status and the body of a GET; none without an answer.
pub fn get(port: u16, path: &str) -> Option<(u16, String)> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok()?;
    stream.set_read_timeout(Some(ANSWER_MAX)).ok()?;
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    let code = head.split(' ').nth(1)?.parse().ok()?;
    Some((code, body.to_owned()))
}
