//! The running cluster, which is listed for each decision, and watched during a wait.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};

use crate::analysis::plan::{Plan, PlanQuestion, Planned, plan};
use crate::api::Objects;
use crate::api::answer::Answer;
use crate::cli::cluster::ask::ask as ask_databases;
use crate::cli::planning::{PlanArgs, ask};
use crate::framework::Registry;
use crate::groups::{Catalogue, GroupKey, Preset};
use crate::kubernetes::{Changes, LeftOut, Listing, Reach, Session, list_objects};
use crate::model;
use crate::safety::Readiness;
use crate::snapshot::{Extenders, Snapshot};
use crate::waiting::in_words;

/// How soon a signal is noticed.
pub(super) const SHORT_PAUSE: Duration = Duration::from_millis(50);
/// The time between two looks during a wait.
const WAIT_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Live<'a> {
    pub session: Session,
    pub args: &'a PlanArgs,
    registry: &'a Registry,
    presets: Vec<Preset>,
    /// The databases of the first plan. Labels of pods can change during a move.
    selected: Option<BTreeSet<String>>,
    extenders: Extenders,
    start: Instant,
    /// The last answers of each database. Empty without `--ask`.
    answers: RefCell<Vec<Answer>>,
    /// What all looks so far have shown.
    pub readiness: RefCell<Readiness>,
    is_waiting: Cell<bool>,
    /// The cluster at the last look of this wait.
    watched: Cell<Option<(Listing, Changes)>>,
    /// How long the lists have taken since somebody has taken this value.
    pub listing_time: Cell<Duration>,
}

/// The time that a step may take.
#[derive(Clone, Copy)]
pub(super) struct TimeLimit {
    start: Instant,
    length: Duration,
}

impl TimeLimit {
    pub(super) fn from_now(length: Duration) -> Self {
        Self { start: Instant::now(), length }
    }

    /// Fails once the time is over.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let length = in_words(self.length.as_secs());
        ensure!(self.start.elapsed() < self.length, "not done after {length}");
        Ok(())
    }
}

impl<'a> Live<'a> {
    pub(super) fn connect(
        args: &'a PlanArgs,
        registry: &'a Registry,
        first: &PlanQuestion<'_>,
        answers: &[Answer],
    ) -> anyhow::Result<Self> {
        let session = Session::start(args.scope.cluster.connection()?)?;
        let selected = first.view.snapshot().selected.clone();
        let presets = first.presets.to_vec();
        Ok(Self {
            session,
            args,
            registry,
            presets,
            selected,
            extenders: first.view.snapshot().extenders.clone(),
            start: Instant::now(),
            answers: RefCell::new(answers.to_vec()),
            readiness: RefCell::default(),
            is_waiting: Cell::default(),
            watched: Cell::default(),
            listing_time: Cell::default(),
        })
    }

    pub(super) fn now(&self) -> model::Instant {
        model::Instant::default().plus(self.start.elapsed())
    }

    /// Answers a question about the cluster as it is now.
    pub(super) fn look<T>(
        &self,
        answer: impl FnOnce(&PlanQuestion<'_>, &Objects) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        self.stop_if_interrupted()?;
        let (mut listing, changes) = self.read()?;
        let listed = &mut listing.cluster;
        listed.objects.answers.clone_from(&self.answers.borrow());
        let mut now = self.snapshot(&listed.objects)?;
        let forbidden = listed.left_out.iter().filter(|kind| kind.is_forbidden());
        now.forbidden = forbidden.map(LeftOut::resource).collect();

        let objects = &listed.objects;
        for pod in &objects.pods {
            self.readiness.borrow_mut().observe(&pod.metadata.uid, pod.is_ready(), self.now());
        }
        let result =
            ask(self.args, self.registry, &self.presets, &now, &objects.pods, |question| {
                answer(question, objects)
            })?;
        self.watched.set(changes.map(|changes| (listing, changes)));
        self.stop_if_interrupted()?;
        Ok(result)
    }

    /// Repeats a check until it passes. Only its first look lists the cluster, and so sees all
    /// earlier writes.
    pub(super) fn wait(
        &self,
        limit: &TimeLimit,
        mut is_done: impl FnMut() -> anyhow::Result<bool>,
    ) -> anyhow::Result<()> {
        self.is_waiting.set(true);
        let result = (|| {
            while !is_done()? {
                limit.check()?;
                self.pause(WAIT_PAUSE)?;
            }
            Ok(())
        })();
        self.is_waiting.set(false);
        self.watched.take();
        result
    }

    /// Replaces the answers of one database, if it was asked before.
    pub(super) fn ask_again(&self, group: &GroupKey) -> anyhow::Result<()> {
        let is_own =
            |it: &Answer| (&it.namespace, &it.database) == (&group.namespace, &group.cluster);
        if !self.answers.borrow().iter().any(is_own) {
            return Ok(());
        }
        let new = self.look(|_, objects| {
            let mut cluster = Snapshot::from_objects(objects, None);
            cluster.set_presets(Some(Catalogue::new(&self.presets)?));
            cluster.selected = Some(BTreeSet::from([group.database()]));
            ask_databases(&cluster, None, &self.args.scope.invocation().connection())
        })?;
        let mut answers = self.answers.borrow_mut();
        answers.retain(|answer| !is_own(answer));
        answers.extend(new);
        Ok(())
    }

    /// A new plan, and what `choose` finds in it.
    pub(super) fn plan<T>(
        &self,
        choose: impl FnOnce(&Plan, &[Planned], &PlanQuestion<'_>) -> T,
    ) -> anyhow::Result<(Plan, T)> {
        self.look(|question, objects| {
            let mut copy = self.snapshot(objects)?;
            copy.forbidden.clone_from(&question.view.snapshot().forbidden);

            let (plan, moves) = plan(question, &mut copy, self.args.spread_primaries);
            let chosen = choose(&plan, &moves, question);
            Ok((plan, chosen))
        })
    }

    /// Sleeps. Fails at a signal.
    pub(super) fn pause(&self, duration: Duration) -> anyhow::Result<()> {
        let start = Instant::now();
        while start.elapsed() < duration {
            thread::sleep(SHORT_PAUSE);
            self.stop_if_interrupted()?;
        }
        Ok(())
    }

    pub(super) fn stop_if_interrupted(&self) -> anyhow::Result<()> {
        ensure!(!self.session.is_interrupted(), "interrupted");
        Ok(())
    }

    fn read(&self) -> anyhow::Result<(Listing, Option<Changes>)> {
        if let Some((mut listing, changes)) = self.watched.take()
            && changes.apply_to(&mut listing.cluster.objects)
        {
            return Ok((listing, Some(changes)));
        }
        let connection = self.args.scope.cluster.connection()?;
        let start = Instant::now();
        let listing = list_objects(connection, Reach::Whole, self.registry.presets());
        self.listing_time.set(self.listing_time.get() + start.elapsed());
        let listing = listing.context("failed to read the cluster")?;
        let changes = self.is_waiting.get().then(|| self.session.watch(&listing));
        Ok((listing, changes))
    }

    /// Does not repeat the warnings of the first plan.
    fn snapshot(&self, objects: &Objects) -> anyhow::Result<Snapshot> {
        let mut snapshot = Snapshot::from_objects(objects, Some(Catalogue::new(&self.presets)?));
        snapshot.selected.clone_from(&self.selected);
        snapshot.extenders.clone_from(&self.extenders);
        snapshot.admission.has_dry_run = true;
        Ok(snapshot)
    }
}
