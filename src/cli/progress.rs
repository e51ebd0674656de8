//! Shows on a terminal that a command is still working. Standard error has one such line at most.

use std::io::{IsTerminal, stderr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Quicker commands show no spinner.
const SPINNER_AFTER: Duration = Duration::from_secs(1);
const TICK: Duration = Duration::from_millis(100);

static SPINNER: Mutex<Option<ProgressBar>> = Mutex::new(None);

/// Names the work that starts now, such as "Reading the cluster". It shows until the next phase, a
/// bar or the result replaces it.
pub(super) fn phase(work: &'static str) {
    if !stderr().is_terminal() {
        return;
    }

    let mut current = spinner();
    let spinner = current.get_or_insert_with(|| {
        thread::spawn(|| {
            thread::sleep(SPINNER_AFTER);
            if let Some(spinner) = &*spinner() {
                spinner.set_draw_target(ProgressDrawTarget::stderr());
                spinner.enable_steady_tick(TICK);
            }
        });
        ProgressBar::hidden().with_style(style("{spinner} {msg}, {elapsed}"))
    });
    spinner.set_message(work);
}

/// Removes the spinner.
pub(super) fn end() {
    if let Some(spinner) = spinner().take() {
        spinner.finish_and_clear();
    }
}

/// Hides the spinner while a line is written to standard error.
pub(super) fn suspend(write: impl FnOnce()) {
    match &*spinner() {
        Some(spinner) => spinner.suspend(write),
        None => write(),
    }
}

/// A bar for work of a known length. It replaces the spinner.
pub(super) fn bar(length: u64, template: &str) -> ProgressBar {
    end();
    if !stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::new(length).with_style(style(template));
    bar.enable_steady_tick(TICK);
    bar
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

fn spinner() -> MutexGuard<'static, Option<ProgressBar>> {
    SPINNER.lock().unwrap_or_else(PoisonError::into_inner)
}
