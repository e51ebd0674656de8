//! Connects to the API server as kubectl does. All commands and the daemon load their settings and
//! send their requests through this module.

mod credential;
mod exec;
mod kubeconfig;
mod login;
mod oidc;
mod pool;
mod problem;
mod proxy;
mod retry;
mod tls;
mod transport;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderValue;
use http::header::USER_AGENT;
use kube::client::ConfigExt;
use kube::{Client, Config};
use tower::ServiceBuilder;
use tower::retry::RetryLayer;
use tower_http::decompression::DecompressionLayer;

use self::login::Login;
pub(super) use self::pool::{Pool, pool_for};
pub(super) use self::problem::{describe, last_cause};
use self::proxy::Dialer;
use self::retry::WhileBusy;
pub(super) use self::retry::ask_text;
pub(super) use self::tls::identity;
use self::transport::Transport;

const AGENT: &str = concat!("quorate/", env!("CARGO_PKG_VERSION"));

/// How long a command waits for an answer by default.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The flags that say how to reach the API server, with the meaning that they have in kubectl.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectOptions {
    pub(crate) kubeconfig: Option<PathBuf>,
    pub(crate) context: Option<String>,
    pub(crate) as_user: Option<String>,
    pub(crate) as_groups: Vec<String>,
    /// Zero for no timeout.
    pub(crate) request_timeout: Option<Duration>,
    /// Whether to use the ServiceAccount of the pod even if there is a `~/.kube/config`.
    pub(crate) ignores_home: bool,
}

/// The address of an API server and the login for it. All its clients share that login.
#[derive(Clone)]
pub(crate) struct Connection(Arc<Shared>);

struct Shared {
    config: Config,
    /// None for the ServiceAccount of a pod.
    context: Option<String>,
    dialer: Dialer,
    tls: rustls::ClientConfig,
    login: Login,
    timeout: Duration,
}

/// What a client is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Requests are compressed, have a timeout, and are repeated if the server is busy.
    Command,
    /// The caller has its own deadlines, and decides what to repeat.
    Control,
}

/// The clients of the daemon. Each has its own sockets, so that none waits for another one.
#[derive(Clone)]
pub(super) struct Clients {
    pub(super) reading: Client,
    pub(super) binding: Client,
    pub(super) reporting: Client,
    pub(super) electing: Client,
    pub(super) extending: Client,
}

/// No message contains a secret of the kubeconfig.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error("there is no kubeconfig at {}", .0.display())]
    NoKubeconfig(PathBuf),
    #[error("there is no --kubeconfig, and this is not a pod with a ServiceAccount")]
    NotInCluster(#[source] kube::config::InClusterError),
    #[error("failed to read the kubeconfig {path}: {problem}")]
    Kubeconfig { path: String, problem: String },
    #[error("failed to {action} {server}: {problem}")]
    Server { action: String, server: String, problem: String },
}

impl Connection {
    /// Finds the API server. Sends nothing, and runs no plugin.
    pub(crate) fn new(options: &ConnectOptions) -> Result<Self, ConnectError> {
        // An error means that a provider is already installed.
        _ = rustls::crypto::ring::default_provider().install_default();

        let kubeconfig::Loaded { mut config, context, proxy_url, files } =
            kubeconfig::load(options)?;
        config.headers.push((USER_AGENT, HeaderValue::from_static(AGENT)));
        let failed = |problem| ConnectError::Server {
            action: "connect to".to_owned(),
            server: server_name(&config, context.as_deref()),
            problem,
        };

        let tls = tls::client_config(&config).map_err(failed)?;
        let dialer =
            Dialer::new(&config.cluster_url, proxy_url.as_deref(), &tls).map_err(failed)?;
        let login = Login::new(&config, files).map_err(failed)?;
        let timeout = match options.request_timeout {
            Some(Duration::ZERO) => Duration::MAX,
            timeout => timeout.unwrap_or(REQUEST_TIMEOUT),
        };
        Ok(Self(Arc::new(Shared { config, context, dialer, tls, login, timeout })))
    }

    /// The daemon writes, so it never falls back to the current context of `~/.kube/config`. It
    /// reads that file only for a context that the user has named.
    pub(crate) fn of_daemon(
        kubeconfig: Option<PathBuf>,
        context: Option<String>,
    ) -> Result<Self, ConnectError> {
        let ignores_home = context.is_none();
        Self::new(&ConnectOptions { kubeconfig, context, ignores_home, ..Default::default() })
    }

    /// The address of the server without a password, and the context.
    pub(crate) fn server(&self) -> String {
        server_name(&self.0.config, self.0.context.as_deref())
    }

    /// The namespace of the context.
    pub(crate) fn namespace(&self) -> &str {
        &self.0.config.default_namespace
    }

    pub(super) fn timeout(&self) -> Duration {
        self.0.timeout
    }

    /// Logs in, unless the last login is still valid. There is no timeout, because a plugin may
    /// wait for the user.
    pub(super) async fn log_in(&self) -> Result<(), ConnectError> {
        let credential = self.0.login.credential().await;
        credential.map(drop).map_err(|problem| self.error("log in to", problem))
    }

    pub(super) fn client(&self, purpose: Purpose) -> Result<Client, ConnectError> {
        let config = &self.0.config;
        let is_command = purpose == Purpose::Command;
        let headers = config.extra_headers_layer();
        let headers = headers.map_err(|error| self.error("connect to", describe(&error)))?;
        let transport = Transport::new(self.clone(), is_command.then_some(self.0.timeout));

        let service = ServiceBuilder::new()
            .layer(config.base_uri_layer())
            .layer(DecompressionLayer::new().gzip(is_command && !config.disable_compression))
            .option_layer(is_command.then(|| RetryLayer::new(WhileBusy::new(self.0.timeout))))
            .layer(headers)
            .service(transport);
        Ok(Client::new(service, config.default_namespace.clone()))
    }

    /// An error that names the server and the context.
    pub(super) fn error(&self, action: &str, problem: String) -> ConnectError {
        ConnectError::Server { action: action.to_owned(), server: self.server(), problem }
    }

    /// The same for a request that has failed, with what to do next.
    pub(super) fn request_error(&self, action: &str, error: &kube::Error) -> ConnectError {
        self.error(action, format!("{}{}", describe(error), problem::next_step(error)))
    }
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.server())
    }
}

impl Clients {
    pub(super) async fn new(connection: Connection) -> Result<Self, ConnectError> {
        connection.log_in().await?;

        let client = || connection.client(Purpose::Control);
        Ok(Self {
            reading: client()?,
            binding: client()?,
            reporting: client()?,
            electing: client()?,
            extending: client()?,
        })
    }
}

fn server_name(config: &Config, context: Option<&str>) -> String {
    let url = proxy::without_user(config.cluster_url.to_string().trim_end_matches('/'));
    match context {
        Some(context) => format!("{url} (context {context})"),
        None => url,
    }
}
