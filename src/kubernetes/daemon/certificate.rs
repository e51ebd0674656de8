//! The certificate of the HTTPS endpoints. It comes from files, which are read again when they
//! change, or is created at the start.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rustls::ServerConfig;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// How often the files are read.
const READ_EVERY: Duration = Duration::from_secs(5);

/// The files with the certificate and its private key, in PEM format.
#[derive(Clone, Debug)]
pub(crate) struct CertificateFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    #[error("--tls-cert-file {}: expected a certificate in PEM format", path.display())]
    Certificate { path: PathBuf, source: pem::Error },
    #[error("--tls-private-key-file {}: expected a private key in PEM format", path.display())]
    Key { path: PathBuf, source: pem::Error },
    #[error(
        "--tls-private-key-file {}: expected the key of the certificate in {}",
        files.key.display(), files.certificate.display()
    )]
    Pair { files: CertificateFiles, source: rustls::Error },
    #[error("failed to create a certificate")]
    Create(#[from] rcgen::Error),
    #[error("failed to use the new certificate")]
    Created(#[from] rustls::Error),
}

/// The certificate for new connections.
#[derive(Debug)]
struct Current(watch::Receiver<Arc<CertifiedKey>>);

/// The content of the files.
#[derive(PartialEq)]
struct Content {
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

/// Replaces the certificate when its files change.
pub(super) struct Renewal {
    files: CertificateFiles,
    content: Content,
    current: watch::Sender<Arc<CertifiedKey>>,
}

/// The settings of a server with the certificate from the files, and its renewal.
pub(super) fn from_files(
    files: CertificateFiles,
) -> Result<(ServerConfig, Renewal), CertificateError> {
    let content = files.read()?;
    let (current, receiver) = watch::channel(Arc::new(files.certify(&content)?));
    Ok((settings(receiver), Renewal { files, content, current }))
}

/// The settings of a server with a new certificate for this host. No authority has signed it, so
/// clients cannot verify it.
pub(super) fn self_signed(host: &str) -> Result<ServerConfig, CertificateError> {
    let names = [host.to_owned(), "localhost".to_owned()];
    let new = rcgen::generate_simple_self_signed(names)?;
    let key = PrivateKeyDer::Pkcs8(new.signing_key.serialize_der().into());
    let certified = CertifiedKey::from_der(vec![new.cert.into()], key, &default_provider())?;
    let (_, receiver) = watch::channel(Arc::new(certified));
    Ok(settings(receiver))
}

fn settings(current: watch::Receiver<Arc<CertifiedKey>>) -> ServerConfig {
    let resolver = Arc::new(Current(current));
    let mut settings = ServerConfig::builder().with_no_client_auth().with_cert_resolver(resolver);
    settings.alpn_protocols = vec![b"http/1.1".to_vec()];
    settings
}

impl ResolvesServerCert for Current {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.0.borrow().clone())
    }
}

impl CertificateFiles {
    fn read(&self) -> Result<Content, CertificateError> {
        let chain = CertificateDer::pem_file_iter(&self.certificate);
        let chain = chain.and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let chain = chain.and_then(|chain| match chain.is_empty() {
            true => Err(pem::Error::NoItemsFound),
            false => Ok(chain),
        });
        let chain = chain.map_err(|source| {
            let path = self.certificate.clone();
            CertificateError::Certificate { path, source }
        })?;
        let key = PrivateKeyDer::from_pem_file(&self.key);
        let key = key.map_err(|source| CertificateError::Key { path: self.key.clone(), source })?;
        Ok(Content { chain, key })
    }

    /// Fails if the key is not that of the certificate.
    fn certify(&self, content: &Content) -> Result<CertifiedKey, CertificateError> {
        let Content { chain, key } = content;
        CertifiedKey::from_der(chain.clone(), key.clone_key(), &default_provider())
            .map_err(|source| CertificateError::Pair { files: self.clone(), source })
    }
}

impl Renewal {
    /// Reads the files again and again. As long as they are broken, the last certificate stays.
    pub(super) async fn run(mut self) {
        let mut complaint = String::new();
        loop {
            sleep(READ_EVERY).await;
            let files = self.files.clone();
            let Ok(read) = spawn_blocking(move || files.read()).await else { continue };
            let renewed = read.and_then(|content| self.renew(content));
            let error = renewed.err().map(|error| error.to_string()).unwrap_or_default();
            if error != complaint && !error.is_empty() {
                tracing::warn!(error, "The old certificate of the endpoints stays in use.");
            }
            complaint = error;
        }
    }

    fn renew(&mut self, content: Content) -> Result<(), CertificateError> {
        if content == self.content {
            return Ok(());
        }
        let certified = self.files.certify(&content)?;
        self.content = content;
        self.current.send_replace(Arc::new(certified));
        tracing::info!("The endpoints have a new certificate.");
        Ok(())
    }
}
