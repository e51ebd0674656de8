//! Connections to the API server. Reads, bindings, reports and the lease each have their own
//! client, so that none has to wait for the connections of another one.

use std::path::{Path, PathBuf};

use http::HeaderValue;
use http::header::USER_AGENT;
use hyper_util::client::legacy::Builder;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kube::client::{ClientBuilder, ConfigExt};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use tower::util::MapErrLayer;
use tower::{BoxError, ServiceBuilder};

use super::permit::GuardedBody;
use super::redaction::{Redaction, without_content};

/// The user agent of all requests.
const AGENT: &str = concat!("quorate/", env!("CARGO_PKG_VERSION"));

/// The clients. None of them repeats requests.
#[derive(Clone)]
pub(super) struct Clients {
    pub(super) reading: Client,
    pub(super) binding: Client,
    pub(super) reporting: Client,
    pub(super) electing: Client,
}

#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    #[error("failed to read the kubeconfig {}", path.display())]
    Kubeconfig { path: PathBuf, source: kube::config::KubeconfigError },
    #[error("there is no --kubeconfig, and this is not a pod with a ServiceAccount")]
    NotInCluster(#[source] kube::config::InClusterError),
    #[error("failed to set up the connection to the API server")]
    Client(#[source] kube::Error),
}

impl Clients {
    /// Finds the API server and the credentials. Sends nothing.
    pub(super) async fn new(kubeconfig: Option<&Path>) -> Result<Self, ConnectError> {
        let mut config = read_config(kubeconfig).await?;
        config.default_retry = false;
        let agent = HeaderValue::from_static(AGENT);
        config.headers.push((USER_AGENT, agent));
        let reading = reading(config.clone())?;
        let failed = |error| ConnectError::Client(Redaction::new(&config).of_setup(error));
        let writing = || writing(&config).map_err(failed);
        Ok(Self { reading, binding: writing()?, reporting: writing()?, electing: writing()? })
    }
}

/// The default client of kube, with errors that contain no secrets.
pub(super) fn reading(config: Config) -> Result<Client, ConnectError> {
    let redaction = Redaction::new(&config);
    let builder = ClientBuilder::try_from(config)
        .map_err(|error| ConnectError::Client(redaction.of_setup(error)))?;
    Ok(builder.with_layer(&MapErrLayer::new(move |error| redaction.of_request(error))).build())
}

/// A client of kube with two changes: the body of a write needs a permit, and there are no
/// timeouts, because all writes have a deadline.
fn writing(config: &Config) -> Result<Client, kube::Error> {
    let mut connector = HttpConnector::new();
    connector.enforce_http(false);
    connector.set_connect_timeout(config.connect_timeout);
    let connector = config.rustls_https_connector_with_connector(connector)?;
    let client = Builder::new(TokioExecutor::new()).build(connector);
    let redaction = Redaction::new(config);
    let service = ServiceBuilder::new()
        .map_err(move |error| redaction.of_request(error))
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_request(GuardedBody::guard)
        .map_err(BoxError::from)
        .service(client);
    Ok(Client::new(service, config.default_namespace.clone()))
}

/// The given file, the file in KUBECONFIG, or the ServiceAccount of this pod.
async fn read_config(kubeconfig: Option<&Path>) -> Result<Config, ConnectError> {
    let (path, read) = match kubeconfig {
        Some(path) => (path.to_owned(), Kubeconfig::read_from(path).map(Some)),
        None => ("KUBECONFIG".into(), Kubeconfig::from_env()),
    };
    let failed = |source| ConnectError::Kubeconfig { path, source: without_content(source) };
    let Some(kubeconfig) = (match read {
        Ok(kubeconfig) => kubeconfig,
        Err(source) => return Err(failed(source)),
    }) else {
        return Config::incluster().map_err(ConnectError::NotInCluster);
    };
    let options = KubeConfigOptions::default();
    let config = Config::from_custom_kubeconfig(kubeconfig, &options).await;
    config.map_err(failed)
}
