//! Starts the tasks that the daemon needs, and reports when one panics.

use futures::FutureExt;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinHandle;

/// Starts tasks, and reports those that panic.
#[derive(Clone, Debug)]
pub(super) struct Tasks {
    died: UnboundedSender<&'static str>,
}

impl Tasks {
    /// The receiver gets the name of each task that panics.
    pub(super) fn new() -> (Self, UnboundedReceiver<&'static str>) {
        let (died, receiver) = unbounded_channel();
        (Self { died }, receiver)
    }

    pub(super) fn start(
        &self,
        name: &'static str,
        work: impl Future<Output = ()> + Send + 'static,
    ) {
        let task = spawn(work);
        let died = self.died.clone();
        spawn(async move {
            if task.await.is_err_and(|error| error.is_panic()) {
                // There is no receiver if the daemon is ending.
                _ = died.send(name);
            }
        });
    }
}

/// Starts a task. With the box, all tasks have one type, so tokio's code for them is compiled once.
pub(super) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    tokio::spawn(work.boxed())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_task_that_panics_is_reported() {
        let (tasks, mut died) = Tasks::new();
        tasks.start("good", async {});
        tasks.start("bad", async { panic!("on purpose") });
        assert_eq!(died.recv().await, Some("bad"));
        drop(tasks);
        assert_eq!(died.recv().await, None);
    }
}
