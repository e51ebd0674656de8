//! The flags of the ports, with the names that they have in kube-scheduler.

use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use crate::kubernetes::{CertificateFiles, Http, Https, Ports};

/// The port of the endpoints if no flag names one.
const HTTP_PORT: u16 = 10261;

#[derive(Debug, Default, clap::Args)]
#[command(next_help_heading = "Ports")]
pub(crate) struct PortFlags {
    /// The IP address of all ports, such as 0.0.0.0 for all of IPv4. By default 127.0.0.1, and in a
    /// pod all addresses.
    #[arg(long, value_name = "ADDRESS")]
    bind_address: Option<IpAddr>,
    /// The port of /livez, /readyz and /metrics over HTTP, without authentication. In a pod,
    /// /metrics needs a token unless you set this or --bind-address. 0 turns the port off, which
    /// --secure-port does by default [default: 10261].
    #[arg(long, value_name = "PORT", overrides_with = "http_port")]
    http_port: Option<u16>,
    /// The port of /livez, /readyz and /metrics over HTTPS. /metrics needs a token of the cluster,
    /// and the permission to get this path. By default there is none.
    #[arg(long, value_name = "PORT", overrides_with = "secure_port")]
    secure_port: Option<u16>,
    /// The certificate for HTTPS, in PEM format. If the file changes, it is read again. By default,
    /// Quorate creates a certificate that clients cannot verify.
    #[arg(long, value_name = "FILE", requires = "secure_port", requires = "tls_private_key_file")]
    tls_cert_file: Option<PathBuf>,
    /// The private key of the certificate, in PEM format.
    #[arg(long, value_name = "FILE", requires = "tls_cert_file")]
    tls_private_key_file: Option<PathBuf>,
}

impl PortFlags {
    /// The metrics name databases, so no default shows them to a stranger on the network.
    pub(crate) fn read(self, is_in_pod: bool) -> Ports {
        // The kubelet sends its probes to the address of the pod.
        let default_address = (!is_in_pod).then_some(Ipv4Addr::LOCALHOST.into());
        let address = self.bind_address.or(default_address);

        let files = self.tls_cert_file.zip(self.tls_private_key_file);
        let files = files.map(|(certificate, key)| CertificateFiles { certificate, key });
        let https = self.secure_port.filter(|port| *port != 0).map(|port| Https { port, files });

        let http = match self.http_port {
            Some(0) => None,
            Some(port) => Some(Http { port, needs_token: false }),
            None if https.is_some() => None,
            None => Some(Http { port: HTTP_PORT, needs_token: address.is_none() }),
        };
        Ports { address, http, https }
    }
}

/// The kubelet gives this variable to each container.
pub(crate) fn is_in_pod() -> bool {
    std::env::var_os("KUBERNETES_SERVICE_HOST").is_some_and(|host| !host.is_empty())
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Flags {
        #[command(flatten)]
        ports: PortFlags,
    }

    #[test]
    fn only_a_flag_opens_the_metrics_to_the_network() {
        let is_open = |flags: &str, is_in_pod: bool| {
            let arguments = ["quorate"].into_iter().chain(flags.split_whitespace());
            let ports = Flags::parse_from(arguments).ports.read(is_in_pod);
            let is_local = ports.address.is_some_and(|address| address.is_loopback());
            !is_local && ports.http.is_some_and(|http| !http.needs_token)
        };
        for is_in_pod in [false, true] {
            assert!(!is_open("", is_in_pod));
            assert!(!is_open("--secure-port=0", is_in_pod));
            assert!(!is_open("--secure-port=1 --bind-address=::", is_in_pod));
            assert!(is_open("--bind-address=0.0.0.0", is_in_pod));
            assert_eq!(is_open("--http-port=1", is_in_pod), is_in_pod);
        }
    }
}
