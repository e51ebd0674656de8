//! Opens the ports of the daemon, and serves the endpoints on them.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use kube::Client;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::certificate::{self, CertificateFiles};
use super::http::Endpoints;
use super::readers::Readers;
use super::tasks::Tasks;
use super::{DaemonError, instance, listener};

/// Where the daemon listens.
#[derive(Debug)]
pub(crate) struct Ports {
    /// The address of all ports, also that of the extensions; none for all addresses.
    pub address: Option<IpAddr>,
    pub http: Option<Http>,
    pub https: Option<Https>,
}

/// The endpoints without encryption.
#[derive(Debug)]
pub(crate) struct Http {
    pub port: u16,
    /// Whether the metrics need a token, as they always do over HTTPS.
    pub needs_token: bool,
}

/// The endpoints with encryption and authentication.
#[derive(Debug)]
pub(crate) struct Https {
    pub port: u16,
    /// The certificate; none to create one.
    pub files: Option<CertificateFiles>,
}

impl Ports {
    pub(super) async fn serve(
        &self,
        open: Endpoints,
        client: &Client,
        tasks: &Tasks,
    ) -> Result<(), DaemonError> {
        let readers = Some(Arc::new(Readers::new(client.clone(), open.clock)));
        let private = Endpoints { readers, ..open.clone() };
        if let Some(http) = &self.http {
            let endpoints = if http.needs_token { private.clone() } else { open };
            let listener = self.listen(http.port).await?;
            tasks.start("endpoints", listener::serve(listener, None, endpoints));
        }
        let Some(https) = &self.https else { return Ok(()) };

        let settings = match https.files.clone() {
            Some(files) => {
                let (settings, renewal) = certificate::from_files(files)?;
                tasks.start("certificate", renewal.run());
                settings
            }
            None => certificate::self_signed(&instance())?,
        };
        let acceptor = TlsAcceptor::from(Arc::new(settings));
        let listener = self.listen(https.port).await?;
        tasks.start("HTTPS endpoints", listener::serve(listener, Some(acceptor), private));
        Ok(())
    }

    pub(super) async fn listen(&self, port: u16) -> Result<TcpListener, DaemonError> {
        let bound = match self.address {
            Some(address) => TcpListener::bind((address, port)).await,
            None => bind_all(port).await,
        };
        bound.map_err(|source| {
            let address = self.address.map_or("all addresses".to_owned(), |one| one.to_string());
            DaemonError::Listen { port, address, source }
        })
    }
}

/// An IPv6 socket also accepts IPv4, but needs a machine with IPv6.
async fn bind_all(port: u16) -> io::Result<TcpListener> {
    match TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).await {
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await
        }
        bound => bound,
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn all_addresses_are_those_of_either_protocol() {
        let listener = bind_all(0).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.unwrap();
        // Skips IPv6 on a machine without it.
        if TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).await.is_ok() {
            TcpStream::connect((Ipv6Addr::LOCALHOST, port)).await.unwrap();
        }
    }
}
