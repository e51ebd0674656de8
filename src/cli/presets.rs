//! `quorate presets`: lists the database operators that Quorate knows.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::slice;

use anyhow::{Context, bail};
use clap::Subcommand;
use serde::Serialize;
use serde_json::{Value, json};

use super::{Format, new_table, print, print_json, print_yaml, terminal};
use crate::groups::admission::{self, Stamp};
use crate::groups::{
    Catalogue, DeclaringResource, ENGINES, Preset, PresetPart, SchedulerField, VerifiedBy,
    permissions,
};
use crate::model::{LabelSelector, Str};
use crate::placement::ZONE;

#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct PresetsArgs {
    #[command(subcommand)]
    command: Option<PresetsCommand>,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

#[derive(Debug, Subcommand)]
enum PresetsCommand {
    /// Lists the engines that Quorate finds by their images, and which of them are tested against
    /// real processes.
    Engines {
        /// The format of the output.
        #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
        output: Format,
    },
    /// Prints the file of a preset.
    Show {
        /// The name of the preset.
        name: String,
    },
    /// Prints admission policies that set schedulerName for operators that cannot do it. They apply
    /// to namespaces with the label quorate.dev/schedule=enabled.
    Admission(AdmissionArgs),
    /// Prints a role that allows the scheduler to read the desired size of databases from their
    /// custom resources.
    Rbac {
        /// The presets. By default, all that read sizes.
        #[arg(value_name = "NAME")]
        names: Vec<String>,
    },
}

#[derive(Debug, clap::Args)]
struct AdmissionArgs {
    /// The presets. By default, all whose operators cannot set schedulerName.
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// The schedulerName to set.
    #[arg(long, value_name = "NAME", default_value = "quorate")]
    scheduler_name: String,
    /// Also add a topology spread constraint for these node labels, so that cluster autoscalers see
    /// where a pod must go [default of the flag: topology.kubernetes.io/zone].
    #[arg(long, value_name = "LABEL", num_args = 0..=1, require_equals = true,
        value_delimiter = ',', default_missing_value = ZONE)]
    with_spread: Vec<String>,
}

/// A preset in the list.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ListedPreset<'a> {
    name: &'a str,
    title: &'a str,
    verified: VerifiedBy,
    /// The version of the operator or chart that was checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    release: Option<&'a Str>,
    /// The rendered pod or StatefulSet with the labels, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    fixture: Option<&'a Str>,
    /// The labels in the source code of the operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<&'a Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<&'a Str>,
    parts: &'a [PresetPart],
    scheduler_field: &'a SchedulerField,
    default_placement: &'a str,
    custom_resource: Option<&'a DeclaringResource>,
}

pub(crate) fn run(args: &PresetsArgs) -> anyhow::Result<ExitCode> {
    let loaded = super::preset_files::presets();
    let presets = loaded.all()?;
    let listed = || presets.iter().map(ListedPreset::of).collect::<Vec<_>>();
    match (&args.command, args.output) {
        (Some(PresetsCommand::Show { name }), _) => {
            let text = loaded.file(name).with_context(|| unknown(name))?;
            print(text)?;
        }
        (Some(PresetsCommand::Engines { output: Format::Text }), _) => print(&engines())?,
        (Some(PresetsCommand::Engines { output }), _) => {
            let engines = ENGINES.iter().map(|one| {
                json!({
                    "name": one.name, "title": one.title, "images": one.images,
                    "tested": one.tested, "election": one.election,
                })
            });
            let engines: Vec<Value> = engines.collect();
            if *output == Format::Yaml { print_yaml(&engines)? } else { print_json(&engines)? }
        }
        (Some(PresetsCommand::Admission(args)), _) => print(&stamping(args, &presets)?)?,
        (Some(PresetsCommand::Rbac { names }), _) => print(&rbac(names, &presets)?)?,
        (None, Format::Json) => print_json(&listed())?,
        (None, Format::Yaml) => print_yaml(&listed())?,
        (None, Format::Text) => print(&format!("{}\n{}", list(&presets), engines()))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn unknown(name: &str) -> String {
    format!("{name:?} is not a preset; `quorate presets` lists them")
}

fn stamping(args: &AdmissionArgs, presets: &[Preset]) -> anyhow::Result<String> {
    let stamp = stamp(args)?;
    let mut chosen = named(&args.names, presets)?;
    if chosen.is_empty() {
        chosen.extend(presets.iter().filter(|preset| preset.scheduler.none));
    }
    documents(chosen.into_iter().flat_map(|preset| admission::manifests(preset, &stamp)))
}

fn rbac(names: &[String], presets: &[Preset]) -> anyhow::Result<String> {
    let mut kinds = BTreeSet::new();
    for preset in named(names, presets)? {
        let own = Catalogue::new(slice::from_ref(preset))?.declaring_kinds();
        if own.is_empty() {
            bail!("{} does not read a size from a custom resource", preset.name);
        }
        kinds.extend(own);
    }
    if names.is_empty() {
        kinds = Catalogue::new(presets)?.declaring_kinds();
        kinds.extend(crate::groups::ResourceKind::of_autoscalers());
    }
    documents(permissions::manifests(&kinds))
}

/// The presets with these names.
fn named<'a>(names: &[String], presets: &'a [Preset]) -> anyhow::Result<Vec<&'a Preset>> {
    let find = |name: &String| {
        let preset = presets.iter().find(|preset| *preset.name == **name);
        preset.with_context(|| unknown(name))
    };
    names.iter().map(find).collect()
}

/// YAML documents for `kubectl apply -f -`.
fn documents(manifests: impl IntoIterator<Item = Value>) -> anyhow::Result<String> {
    let written = manifests.into_iter().map(|manifest| serde_saphyr::to_string(&manifest));
    Ok(written.collect::<Result<Vec<_>, _>>()?.join("---\n"))
}

/// What to set in pods, if it is valid.
fn stamp(args: &AdmissionArgs) -> anyhow::Result<Stamp> {
    let name = &*args.scheduler_name;
    let valid = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '.');
    let ends = |c: Option<char>| c.is_some_and(|c| c.is_ascii_alphanumeric());
    let first = name.chars().next();
    let last = name.chars().next_back();
    if !name.chars().all(valid) || !ends(first) || !ends(last) || name.len() > 253 {
        bail!("--scheduler-name: {name:?} is not a valid name for a scheduler");
    }
    for key in &args.with_spread {
        let label = LabelSelector {
            match_labels: [(Str::from(&**key), Str::default())].into(),
            ..LabelSelector::default()
        };
        label.compile().context("--with-spread")?;
    }
    let spread = args.with_spread.iter().map(|key| Str::from(&**key)).collect();
    Ok(Stamp { scheduler_name: name.into(), spread })
}

fn list(presets: &[Preset]) -> String {
    let mut table = new_table(&["preset", "operator", "groups", "verified"], 0..0);
    for preset in presets {
        let parts: Vec<&str> = preset.parts.iter().map(|part| &*part.name).collect();
        table.add_row([
            &*preset.name,
            &preset.title,
            &parts.join(", "),
            verified(preset.verified.by),
        ]);
    }
    let fixed: Vec<&str> =
        presets.iter().filter(|one| one.scheduler.none).map(|one| &*one.name).collect();
    let admission = format!(
        "These operators cannot set schedulerName. For their pods, apply the output of `quorate \
         presets admission`: {}.",
        fixed.join(", ")
    );
    format!("{}\n\n{}", table.trim_fmt(), terminal::screen().wrap("", &admission))
}

fn engines() -> String {
    let answer = |is_so: bool| if is_so { "yes" } else { "no" };
    let mut table =
        new_table(&["engine", "databases", "tested", "can promote a stale member"], 0..0);
    for engine in ENGINES {
        let election = engine.election;
        let stale = format!("{}: {}", answer(election.can_promote_stale()), election.reason());
        table.add_row([engine.name, engine.title, answer(engine.tested), &stale]);
    }
    let note = "Engines are found by their images, in any chart. For those that are tested, the \
                verdicts are compared with real processes that are killed. Settings can change who \
                is promoted, as Galera, an arbiter and unclean elections do.";
    format!("{}\n\n{}", table.trim_fmt(), terminal::screen().wrap("", note))
}

fn verified(by: VerifiedBy) -> &'static str {
    match by {
        VerifiedBy::Recorded => "recorded",
        VerifiedBy::Schema => "schema",
        VerifiedBy::Source => "source",
        VerifiedBy::Guess => "guess",
    }
}

impl<'a> ListedPreset<'a> {
    fn of(preset: &'a Preset) -> Self {
        Self {
            name: &preset.name,
            title: &preset.title,
            verified: preset.verified.by,
            release: preset.verified.release.as_ref(),
            fixture: preset.verified.fixture.as_ref(),
            source: preset.verified.source.as_ref(),
            note: preset.verified.note.as_ref(),
            parts: &preset.parts,
            scheduler_field: &preset.scheduler,
            default_placement: &preset.default_placement,
            custom_resource: preset.custom_resource.as_ref(),
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Flags {
        #[command(flatten)]
        admission: AdmissionArgs,
    }

    const PRESETS: [(&str, &str); 2] = [("stamped", "{none: true}"), ("named", "{field: spec.x}")];

    fn presets() -> Vec<Preset> {
        let presets = PRESETS.map(|(name, scheduler)| {
            let text = format!(
                "name: {name}\ntitle: T\nparts:\n- {{name: db, cluster: app, rule: majority, \
                 why: w, \
                 match: {{matchLabels: {{app: {name}}}}}}}\nscheduler: {scheduler}\n\
                 defaultPlacement: none\nverified: {{by: source, release: v1, source: here}}\n"
            );
            Preset::parse(name, &text).unwrap()
        });
        presets.into()
    }

    fn admit(arguments: &[&str]) -> anyhow::Result<String> {
        let arguments = ["quorate"].iter().chain(arguments);
        stamping(&Flags::try_parse_from(arguments).unwrap().admission, &presets())
    }

    #[test]
    fn operators_that_can_set_the_name_are_included_only_by_name() {
        let names = |text: &str| text.matches("\n  name: quorate-").count();
        let all = admit(&[]).unwrap();
        assert_eq!((names(&all), all.contains("quorate-stamped-db")), (2, true));
        let named = admit(&["named", "--scheduler-name=db.x"]).unwrap();
        assert!(named.contains("quorate-named-db") && named.contains("'db.x'"), "{named}");
        assert!(!named.contains("DoNotSchedule"));
        for (flag, key) in [("--with-spread", ZONE), ("--with-spread=rack", "rack")] {
            let spread = admit(&[flag]).unwrap();
            let expected = format!("topologyKey: '{key}'");
            assert!(spread.replace("''", "'").contains(&expected), "{spread}");
        }
    }

    #[test]
    fn invalid_arguments_are_rejected() {
        let check = |arguments: &[&str], expected: &str| {
            assert_eq!(format!("{:#}", admit(arguments).unwrap_err()), expected);
        };
        check(&["nobody"], "\"nobody\" is not a preset; `quorate presets` lists them");
        let name = "--scheduler-name: \"it's\" is not a valid name for a scheduler";
        check(&["--scheduler-name=it's"], name);
        check(&["--with-spread=a b"], "--with-spread: \"a b\" is not a valid label key");
    }

    #[test]
    fn the_role_has_the_kinds_of_the_named_presets() {
        let presets = crate::groups::built_in().unwrap();
        let role = |names: &[&str]| {
            let names: Vec<String> = names.iter().map(|&name| name.to_owned()).collect();
            rbac(&names, &presets)
        };
        let one = role(&["cloudnative-pg"]).unwrap();
        assert!(one.contains("postgresql.cnpg.io") && !one.contains("pingcap"), "{one}");
        let all = role(&[]).unwrap();
        assert!(all.contains("postgresql.cnpg.io") && all.contains("pingcap"), "{all}");
        let refused = role(&["cloudnative-pg", "kubeadm-etcd"]).unwrap_err().to_string();
        assert_eq!(refused, "kubeadm-etcd does not read a size from a custom resource");
        assert!(role(&["nobody"]).is_err());
    }

    #[test]
    fn the_list_shows_how_each_preset_was_verified() {
        let listed = presets();
        let listed = serde_json::to_value(ListedPreset::of(&listed[1])).unwrap();
        let expected = serde_json::json!({"name": "named", "verified": "source", "source": "here"});
        for (field, value) in expected.as_object().unwrap() {
            assert_eq!(&listed[field], value, "{field}");
        }
        assert_eq!(listed["schedulerField"]["field"], "spec.x");
        assert_eq!(listed["parts"][0]["match"]["matchLabels"]["app"], "named");
        let text = list(&presets());
        assert!(text.contains("source\n") && text.ends_with("`: stamped.\n"), "{text}");
    }
}
