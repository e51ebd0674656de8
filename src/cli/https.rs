//! The flags of the HTTPS endpoints, with the names that they have in kube-scheduler.

use std::path::PathBuf;

use crate::kubernetes::{CertificateFiles, Https};

#[derive(Debug, Default, clap::Args)]
#[command(next_help_heading = "HTTPS")]
pub(crate) struct HttpsFlags {
    /// The port of /livez, /readyz and /metrics over HTTPS. /metrics needs a token of the cluster,
    /// and the permission to get this path. By default there is none.
    #[arg(long, value_name = "PORT")]
    secure_port: Option<u16>,
    /// The certificate for HTTPS, in PEM format. If the file changes, it is read again. By default,
    /// Quorate creates a certificate that clients cannot verify.
    #[arg(long, value_name = "FILE", requires = "secure_port", requires = "tls_private_key_file")]
    tls_cert_file: Option<PathBuf>,
    /// The private key of the certificate, in PEM format.
    #[arg(long, value_name = "FILE", requires = "tls_cert_file")]
    tls_private_key_file: Option<PathBuf>,
}

impl HttpsFlags {
    /// The settings of the endpoints; none if they are off.
    pub(crate) fn read(self) -> Option<Https> {
        let port = self.secure_port.filter(|port| *port != 0)?;
        let files = self.tls_cert_file.zip(self.tls_private_key_file);
        let files = files.map(|(certificate, key)| CertificateFiles { certificate, key });
        Some(Https { port, files })
    }
}
