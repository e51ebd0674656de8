//! The TLS settings of a client. They accept the certificates that kubectl accepts.

use std::sync::Arc;

use kube::Config;
use kube::client::ConfigExt;
use kube::config::AuthInfo;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

use super::describe;

/// Also trusts a server whose certificate is itself one of the authorities.
#[derive(Debug)]
struct Verifier {
    authorities: Vec<Vec<u8>>,
    inner: Arc<WebPkiServerVerifier>,
}

/// The settings without a client certificate.
pub(super) fn client_config(config: &Config) -> Result<ClientConfig, String> {
    // With credentials, kube would run the plugin.
    let mut anonymous = config.clone();
    anonymous.auth_info = AuthInfo::default();
    if config.accept_invalid_certs {
        // The image has no authorities of the system, and none are needed.
        anonymous.root_cert = Some(Vec::new());
    }
    let mut tls = anonymous.rustls_client_config().map_err(|error| describe(&error))?;

    // In a pod, kube reads the file again when the authority is rotated.
    let is_fixed = !config.accept_invalid_certs && config.root_cert_file.is_none();
    if is_fixed && let Some(authorities) = config.root_cert.clone() {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(authorities.iter().map(|der| der.clone().into()));
        let inner = WebPkiServerVerifier::builder(roots.into())
            .build()
            .map_err(|_| "certificate-authority has no certificate in PEM format")?;
        tls.dangerous().set_certificate_verifier(Arc::new(Verifier { authorities, inner }));
    }
    Ok(tls)
}

/// A client certificate. Only the server parses it, so that X.509 version 1 works too.
pub(in crate::kubernetes) fn identity(
    certificate: &[u8],
    key: &[u8],
) -> Result<Arc<CertifiedKey>, String> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificate).collect();
    let chain = chain.ok().filter(|chain| !chain.is_empty());
    let chain = chain.ok_or("the client certificate is not in PEM format")?;

    let key = PrivateKeyDer::from_pem_slice(key)
        .map_err(|_| "the client key is not an unencrypted key in PEM format")?;
    let key = any_supported_type(&key).map_err(|_| {
        "the type of the client key is not supported: use RSA with at least 2048 bits, P-256, \
         P-384 or Ed25519, but not P-521"
    })?;
    Ok(Arc::new(CertifiedKey::new(chain, key)))
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.inner.verify_server_cert(certificate, intermediates, name, ocsp, now) {
            // An expired certificate has another error.
            Err(Error::InvalidCertificate(
                CertificateError::Other(_) | CertificateError::UnknownIssuer,
            )) if self.authorities.iter().any(|authority| **authority == **certificate) => {
                verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, date_time_ymd};

    use super::*;

    fn self_signed(last_year: i32) -> CertificateDer<'static> {
        let mut parameters = CertificateParams::new(["api.example".to_owned()]).unwrap();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.not_after = date_time_ymd(last_year, 1, 1);
        parameters.self_signed(&KeyPair::generate().unwrap()).unwrap().into()
    }

    fn accepts(
        authority: &CertificateDer<'static>,
        shown: &CertificateDer<'_>,
        name: &str,
    ) -> bool {
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone()).unwrap();
        let inner = WebPkiServerVerifier::builder(roots.into()).build().unwrap();
        let verifier = Verifier { authorities: vec![authority.to_vec()], inner };
        let name = name.try_into().unwrap();
        verifier.verify_server_cert(shown, &[], &name, &[], UnixTime::now()).is_ok()
    }

    #[test]
    fn a_server_can_be_its_own_authority_if_name_and_time_are_right() {
        let valid = self_signed(3000);
        let expired = self_signed(2000);
        assert!(accepts(&valid, &valid, "api.example"));
        assert!(!accepts(&valid, &valid, "other.example"));
        assert!(!accepts(&valid, &self_signed(3000), "api.example"));
        assert!(!accepts(&expired, &expired, "api.example"));
    }
}
