//! Opens sockets to a server, directly or through an HTTP, HTTPS or SOCKS5 proxy.

use std::net::IpAddr;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use http::Uri;
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use tokio::net::TcpStream;
use tower::{BoxError, Service, ServiceExt};

/// As in client-go.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const KEEPALIVE: Duration = Duration::from_secs(30);
const SOCKS_PORT: u16 = 1080;

type Stream = MaybeHttpsStream<TokioIo<TcpStream>>;

#[derive(Clone)]
pub(in crate::kubernetes) struct Dialer {
    proxy: Option<Intercept>,
    /// For a proxy that speaks HTTPS.
    tls: ClientConfig,
}

impl Dialer {
    /// `proxy_url` of the kubeconfig takes precedence over the environment.
    pub(super) fn new(
        server: &Uri,
        proxy_url: Option<&str>,
        tls: &ClientConfig,
    ) -> Result<Self, String> {
        let variable = |name: &str| {
            let names = [name.to_owned(), name.to_lowercase()];
            names.into_iter().find_map(|name| std::env::var(name).ok().filter(|v| !v.is_empty()))
        };
        let url = proxy_url.map(str::to_owned).or_else(|| from_environment(server, &variable));
        let proxy = url.map(|url| parse(&url, server)).transpose()?;
        Ok(Self { proxy, tls: tls.clone() })
    }

    /// The address of the proxy, without its password.
    pub(super) fn proxy(&self) -> Option<String> {
        self.proxy.as_ref().map(|proxy| proxy.uri().to_string().trim_end_matches('/').to_owned())
    }

    async fn dial(self, server: Uri) -> Result<Stream, BoxError> {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        tcp.set_keepalive(Some(KEEPALIVE));
        tcp.set_nodelay(true);
        let Some(proxy) = self.proxy else {
            return Ok(MaybeHttpsStream::Http(tcp.oneshot(server).await?));
        };

        let address = proxy.uri().clone();
        if matches!(address.scheme_str(), Some("http" | "https")) {
            let mut tunnel = Tunnel::new(address, HttpsConnector::from((tcp, self.tls)));
            if let Some(authorization) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(authorization.clone());
            }
            return Ok(tunnel.oneshot(server).await?);
        }

        let host = address.host().unwrap_or_default();
        let port = address.port_u16().unwrap_or(SOCKS_PORT);
        let mut socks = SocksV5::new(format!("socks5://{host}:{port}").parse()?, tcp);
        if let Some((user, password)) = proxy.raw_auth() {
            socks = socks.with_auth(user.to_owned(), password.to_owned());
        }
        Ok(MaybeHttpsStream::Http(socks.oneshot(server).await?))
    }
}

impl Service<Uri> for Dialer {
    type Response = Stream;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Stream, BoxError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, server: Uri) -> Self::Future {
        Box::pin(self.clone().dial(server))
    }
}

/// The proxy for a server by the rules of Go: never for this machine, and not for the names,
/// addresses, networks and ports in NO_PROXY.
fn from_environment(server: &Uri, variable: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let is_plain = server.scheme_str() == Some("http");
    let url = variable(if is_plain { "HTTP_PROXY" } else { "HTTPS_PROXY" })?;

    let host = server.host()?.trim_matches(['[', ']']);
    if host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback()) {
        return None;
    }

    // The matcher knows neither ports, nor `*.example.com`, nor `*` for addresses.
    let port = format!(":{}", server.port_u16().unwrap_or(if is_plain { 80 } else { 443 }));
    let list = variable("NO_PROXY").unwrap_or_default();
    let mut exceptions = Vec::new();
    for entry in list.split(',').map(str::trim) {
        if entry == "*" {
            return None;
        }
        let entry = entry.strip_suffix(&port).unwrap_or(entry);
        exceptions.push(entry.trim_start_matches('*').trim_matches(['[', ']']));
    }
    let matcher = Matcher::builder().all("http://any.invalid").no(exceptions.join(",")).build();
    matcher.intercept(server).map(|_| url)
}

fn parse(url: &str, server: &Uri) -> Result<Intercept, String> {
    let is_supported = |proxy: &Intercept| {
        // With an unescaped `/` or `#`, a part of the password would be taken for the address.
        let address = proxy.uri().authority().map_or("", |address| address.as_str());
        matches!(proxy.uri().scheme_str(), Some("http" | "https" | "socks5" | "socks5h"))
            && without_user(url).contains(address)
    };
    Matcher::builder().all(url).build().intercept(server).filter(is_supported).ok_or_else(|| {
        format!("the proxy {} is not a valid http, https or socks5 URL", without_user(url))
    })
}

/// Cuts at the last `@`, because a password can contain any character.
pub(super) fn without_user(url: &str) -> String {
    let Some((before, address)) = url.rsplit_once('@') else { return url.to_owned() };
    match before.split_once("://") {
        Some((scheme, _)) if scheme.chars().all(|c| c.is_ascii_alphanumeric()) => {
            format!("{scheme}://{address}")
        }
        _ => address.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_is_compared_with_the_server() {
        let check = |server: &str, no_proxy: &str, expected: bool| {
            let variable = |name: &str| match name {
                "HTTPS_PROXY" => Some("proxy.example:3128".to_owned()),
                "NO_PROXY" => Some(no_proxy.to_owned()),
                _ => None,
            };
            let found = from_environment(&server.parse().unwrap(), &variable);
            assert_eq!(found.is_some(), expected, "{server} with {no_proxy}");
        };
        check("https://api.corp.example:6443", "", true);
        check("https://api.corp.example:6443", "proxy.example", true);
        check("https://api.corp.example:6443", "other, .corp.example", false);
        check("https://api.corp.example:6443", "*.corp.example", false);
        check("https://api.corp.example:6443", "api.corp.example:6443", false);
        check("https://api.corp.example:6443", "api.corp.example:443", true);
        check("https://192.0.2.1", "192.0.2.0/24", false);
        check("https://192.0.2.1", "*", false);
        check("https://[2001:db8::1]:6443", "[2001:db8::1]:6443", false);
        check("https://127.0.0.1:6443", "", false);
        check("http://api.corp.example", "", false);
    }

    #[test]
    fn an_invalid_proxy_is_named_without_its_password() {
        let server = "https://api.example".parse().unwrap();
        assert!(parse("me:secret@proxy.example:3128", &server).is_ok());
        for url in ["ftp://me:secret@proxy.example", "http://me:secret/x@proxy.example"] {
            let error = parse(url, &server).unwrap_err();
            assert!(error.contains("://proxy.example") && !error.contains("secret"), "{error}");
        }
    }
}
