//! Finds and merges kubeconfig files, and selects the context.

use std::env;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use kube::Config;
use kube::config::{Kubeconfig, KubeconfigError};

use super::{ConnectError, ConnectOptions};
use crate::model::any_of;

/// How many contexts an error lists.
const CONTEXTS_SHOWN_MAX: usize = 8;
/// Keeps kube from reading the proxy variables, and from failing on one that does not apply.
const UNUSED_PROXY: &str = "http://unused.invalid";

pub(super) struct Loaded {
    pub(super) config: Config,
    pub(super) context: Option<String>,
    /// The `proxy-url` of the cluster.
    pub(super) proxy_url: Option<String>,
    /// The files that were merged.
    pub(super) files: Vec<PathBuf>,
}

/// Uses `--kubeconfig`, or else the files in KUBECONFIG, or else `~/.kube/config`, or else the
/// ServiceAccount of the pod.
pub(super) fn load(options: &ConnectOptions) -> Result<Loaded, ConnectError> {
    let mut candidates = named_files(options);
    let is_named = !candidates.is_empty();
    if !is_named && !options.ignores_home {
        candidates.extend(env::home_dir().map(|home| home.join(".kube/config")));
    }

    let mut merged = Kubeconfig::default();
    let mut files = Vec::new();
    for path in &candidates {
        let Some(next) = read(path)? else { continue };
        merged = merged.merge(next).map_err(|error| invalid(std::slice::from_ref(path), &error))?;
        files.push(path.clone());
    }

    let mut loaded = match candidates.into_iter().next() {
        _ if !files.is_empty() => select(merged, options, files)?,
        Some(missing) if is_named || options.context.is_some() => {
            return Err(ConnectError::NoKubeconfig(missing));
        }
        // Outside a pod, the user can only add the missing file.
        Some(missing) => in_cluster().map_err(|_| ConnectError::NoKubeconfig(missing))?,
        None => in_cluster()?,
    };

    let user = &mut loaded.config.auth_info;
    if options.as_user.is_some() {
        user.impersonate.clone_from(&options.as_user);
    }
    if !options.as_groups.is_empty() {
        user.impersonate_groups = Some(options.as_groups.clone());
    }
    Ok(loaded)
}

fn named_files(options: &ConnectOptions) -> Vec<PathBuf> {
    if let Some(path) = &options.kubeconfig {
        return vec![path.clone()];
    }
    let list = env::var_os("KUBECONFIG").unwrap_or_default();
    env::split_paths(&list).filter(|path| !path.as_os_str().is_empty()).collect()
}

/// None if the file does not exist.
fn read(path: &Path) -> Result<Option<Kubeconfig>, ConnectError> {
    match Kubeconfig::read_from(path) {
        Ok(mut kubeconfig) => {
            // kubectl writes an empty name, which must not hide the context of a later file.
            kubeconfig.current_context.take_if(|name| name.is_empty());
            Ok(Some(kubeconfig))
        }
        Err(KubeconfigError::ReadConfig(error, _)) if error.kind() == ErrorKind::NotFound => {
            Ok(None)
        }
        Err(error) => Err(invalid(&[path.to_owned()], &error)),
    }
}

fn in_cluster() -> Result<Loaded, ConnectError> {
    let config = Config::incluster().map_err(ConnectError::NotInCluster)?;
    Ok(Loaded { config, context: None, proxy_url: None, files: Vec::new() })
}

fn select(
    mut kubeconfig: Kubeconfig,
    options: &ConnectOptions,
    files: Vec<PathBuf>,
) -> Result<Loaded, ConnectError> {
    let context = options.context.clone().or(kubeconfig.current_context.take());
    let found = kubeconfig.contexts.iter().find(|named| Some(&named.name) == context.as_ref());
    let Some(found) = found else {
        let problem = unknown_context(&kubeconfig, context.as_deref());
        return Err(ConnectError::Kubeconfig { path: joined(&files), problem });
    };

    let cluster_name = found.context.as_ref().map(|context| &context.cluster);
    let cluster = kubeconfig.clusters.iter_mut().find(|named| Some(&named.name) == cluster_name);
    let proxy_url = cluster
        .and_then(|named| named.cluster.as_mut()?.proxy_url.replace(UNUSED_PROXY.to_owned()))
        .filter(|url| !url.is_empty());

    kubeconfig.current_context.clone_from(&context);
    let mut config = Config::try_from(kubeconfig).map_err(|error| invalid(&files, &error))?;
    config.proxy_url = None;
    if let Some(told) = config.auth_info.exec.as_mut().and_then(|exec| exec.cluster.as_mut()) {
        told.proxy_url.clone_from(&proxy_url);
    }

    // kubectl accepts `host:port` as a server.
    if config.cluster_url.scheme().is_none()
        && let Ok(url) = format!("https://{}", config.cluster_url).parse()
    {
        config.cluster_url = url;
    }
    Ok(Loaded { config, context, proxy_url, files })
}

fn unknown_context(kubeconfig: &Kubeconfig, wanted: Option<&str>) -> String {
    let names = any_of(kubeconfig.contexts.iter().map(|named| &named.name), CONTEXTS_SHOWN_MAX);
    match wanted {
        _ if names.is_empty() => "it has no contexts".to_owned(),
        Some(wanted) => format!("it has no context {wanted:?}; use --context with {names}"),
        None => format!("it has no current context; use --context with {names}"),
    }
}

fn invalid(files: &[PathBuf], error: &KubeconfigError) -> ConnectError {
    // The parser quotes the lines around a syntax error, which can contain secrets.
    let problem = match error {
        KubeconfigError::Parse(cause) => match cause.location() {
            Some(place) => format!("invalid at line {}, column {}", place.line(), place.column()),
            None => "invalid".to_owned(),
        },
        KubeconfigError::ReadConfig(cause, _) => cause.to_string(),
        other => other.to_string(),
    };
    ConnectError::Kubeconfig { path: joined(files), problem }
}

fn joined(files: &[PathBuf]) -> String {
    files.iter().map(|file| file.display().to_string()).join(":")
}
