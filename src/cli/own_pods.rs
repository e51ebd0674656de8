//! The flags for Quorate's own pods: holds, placeholders and anchors.

use super::repair::name;
use crate::model::{
    CPU, EPHEMERAL_STORAGE, MEMORY, Quantity, Resources, Str, is_label_key, is_label_value,
};
use crate::scheduler::OwnPodTemplate;

#[derive(Debug, clap::Args)]
pub(super) struct OwnPodFlags {
    /// The image of holds, placeholders and anchors. By default the pause image of Kubernetes.
    #[arg(long = "own-pod-image", value_name = "IMAGE", value_parser = image)]
    image: Option<Str>,
    /// A label of these pods. Repeat the flag to add more.
    #[arg(long = "own-pod-label", value_name = "KEY=VALUE", value_parser = label)]
    labels: Vec<(Str, Str)>,
    /// A pull secret of these pods. Repeat the flag to add more.
    #[arg(long = "own-pod-pull-secret", value_name = "NAME", value_parser = name)]
    pull_secrets: Vec<Str>,
    /// The request and limit of these pods where they would have none, such as cpu=10m. Repeat the
    /// flag to add more.
    #[arg(long = "own-pod-request", value_name = "RESOURCE=AMOUNT", value_parser = request)]
    requests: Vec<(Str, Quantity)>,
}

impl OwnPodFlags {
    pub(super) fn template(self) -> OwnPodTemplate {
        OwnPodTemplate {
            image: self.image,
            labels: OwnPodTemplate::labels_with_name(self.labels),
            pull_secrets: self.pull_secrets,
            requests: Resources::from_amounts(self.requests.iter().map(|(name, it)| (name, it))),
        }
    }
}

fn image(text: &str) -> Result<Str, &'static str> {
    let is_valid = !text.is_empty() && !text.contains(char::is_whitespace);
    is_valid.then(|| text.into()).ok_or("expected the name of an image, without spaces")
}

fn label(text: &str) -> Result<(Str, Str), &'static str> {
    match text.split_once('=') {
        Some((key, _)) if key.starts_with("quorate.dev/") => {
            Err("Quorate sets the labels under quorate.dev/ itself")
        }
        Some((key, value)) if is_label_key(key) && is_label_value(value) => {
            Ok((key.into(), value.into()))
        }
        _ => Err("expected a label, such as team=platform"),
    }
}

fn request(text: &str) -> Result<(Str, Quantity), &'static str> {
    let Some((name @ (CPU | MEMORY | EPHEMERAL_STORAGE), amount)) = text.split_once('=') else {
        return Err("expected cpu, memory or ephemeral-storage with an amount, such as cpu=10m");
    };
    let amount = Quantity::parse(amount).ok().filter(|amount| amount.sign() >= 0);
    Ok((name.into(), amount.ok_or("expected an amount, such as 10m or 16Mi")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_and_requests_that_the_cluster_would_refuse_are_errors() {
        assert_eq!(label("example.com/team=db"), Ok(("example.com/team".into(), "db".into())));
        for text in ["team", "team=a b", "=db", "quorate.dev/hold=other"] {
            assert!(label(text).is_err(), "{text}");
        }
        assert_eq!(request("cpu=10m").unwrap().1.milli_value(), 10);
        for text in ["cpu", "cpu=", "cpu=-1", "memory=much", "pods=1"] {
            assert!(request(text).is_err(), "{text}");
        }
    }
}
