//! The health of a node: the last success and the current error of each background task and ability.
//!
//! A task calls [`report`] after each round of work. An *ability*, such as writing to the data
//! folder, is tested regularly, and its result goes to [`report_ability`]. The node's status report
//! includes the [`problems`], from which every node raises alerts.
//!
//! Like metrics, the state belongs to the process, so that no task needs a handle to report.

mod describe;
mod history;

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use describe::describe;
pub use describe::{message_of, remedy_for};
use history::History;
use parking_lot::Mutex;
use protocol::cluster::node_status::{NodeProblem, ProblemKind};
use tokio::time::Instant;
use tracing::{info, warn};

/// By name.
static TASKS: Mutex<BTreeMap<String, History>> = Mutex::new(BTreeMap::new());
/// The abilities whose last test failed, by kind and name.
static ABILITIES: Mutex<BTreeMap<(ProblemKind, String), String>> = Mutex::new(BTreeMap::new());

/// The state of one task, for metrics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Task {
    pub name: String,
    pub succeeded_at: Option<SystemTime>,
    pub is_failing: bool,
}

/// Records the result of one round of the background task `name`.
///
/// A task that works through a list must continue after an item's error, and report its first error
/// at the end. The error should name the path, if there is one.
pub fn report<T>(name: &str, result: Result<T, impl Into<anyhow::Error>>) {
    record(name, result.map(drop).map_err(Into::into));
}

/// Like [`report`], for a task whose errors are mostly those of single videos or other nodes, which
/// users see elsewhere. Only errors that need a repair on this machine count.
pub fn report_local<T>(name: &str, result: Result<T, impl Into<anyhow::Error>>) {
    match result.map(drop).map_err(Into::into) {
        Err(error) if !describe(&error).needs_repair => {}
        result => record(name, result),
    }
}

/// Like [`report`], where only a failure is at hand. Without a success, the problem ends once the
/// error is no longer repeated.
pub fn report_error(name: &str, error: impl Into<anyhow::Error>) {
    record(name, Err(error.into()));
}

/// Combines [`report_local`] and [`report_error`].
pub fn report_local_error(name: &str, error: impl Into<anyhow::Error>) {
    report_local(name, Err::<(), _>(error));
}

fn record(name: &str, result: anyhow::Result<()>) {
    let now = Instant::now();
    let mut tasks = TASKS.lock();
    let history = tasks.entry(name.to_owned()).or_default();
    let was_failing = history.problem(now).is_some();

    match result {
        Ok(()) => history.succeed(SystemTime::now()),
        Err(error) => history.fail(describe(&error), now),
    }

    // Many tasks log their errors only at the debug level, because most of them pass.
    match history.problem(now) {
        Some(problem) if !was_failing => warn!(task = name, problem, "a task keeps failing"),
        None if was_failing => info!(task = name, "a task works again"),
        _ => {}
    }
}

/// Runs `round` now and after each `pause`, and reports its results as the task `name`. Never
/// returns.
pub async fn repeat<F, E>(name: &str, pause: Duration, mut round: impl FnMut() -> F)
where
    F: Future<Output = Result<(), E>>,
    E: Into<anyhow::Error>,
{
    loop {
        report(name, round().await);
        tokio::time::sleep(pause).await;
    }
}

/// Records the result of the test of an ability. `problem` says what is wrong and how to repair it.
/// It is shown at once, and until a later test passes.
pub fn report_ability(kind: ProblemKind, name: &str, problem: Option<String>) {
    let key = (kind, name.to_owned());
    let mut abilities = ABILITIES.lock();

    match problem {
        Some(problem) if abilities.get(&key) == Some(&problem) => {}
        Some(problem) => {
            warn!(problem, "this node needs an administrator");
            abilities.insert(key, problem);
        }
        None => {
            if let Some(problem) = abilities.remove(&key) {
                info!(problem, "a problem of this node has ended");
            }
        }
    }
}

/// Forgets the failures of tasks that no repair on this machine would end.
///
/// Call it during an outage of the majority or the origin. Most tasks fail then, and the outage has
/// an alert of its own.
pub fn excuse_outage() {
    TASKS.lock().values_mut().for_each(History::excuse);
}

/// The current problems, with those of abilities first.
pub fn problems() -> Vec<NodeProblem> {
    let now = Instant::now();
    let problem = |kind, name: &str, text: &str| NodeProblem {
        kind,
        name: name.to_owned(),
        text: text.to_owned(),
    };

    let mut problems: Vec<NodeProblem> = ABILITIES
        .lock()
        .iter()
        .map(|((kind, name), text)| problem(*kind, name, text))
        .collect();
    for (name, history) in &*TASKS.lock() {
        let text = history.problem(now);
        problems.extend(text.map(|text| problem(ProblemKind::Task, name, text)));
    }
    problems
}

/// The tasks that have reported a result.
pub fn tasks() -> Vec<Task> {
    let now = Instant::now();

    TASKS
        .lock()
        .iter()
        .map(|(name, history)| Task {
            name: name.clone(),
            succeeded_at: history.succeeded_at(),
            is_failing: history.problem(now).is_some(),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use std::future::ready;
    use std::io;

    use super::*;

    fn problem_of(name: &str) -> Option<String> {
        let found = problems().into_iter().find(|problem| problem.name == name);
        found.map(|problem| problem.text)
    }

    #[tokio::test(start_paused = true)]
    async fn a_repeated_task_reports_without_code_of_its_own() {
        let mut rounds = 0;
        let task = repeat("repeated", Duration::from_secs(40), move || {
            rounds += 1;
            ready(match rounds {
                2 | 3 => Err(io::Error::other("the disk is gone")),
                _ => Ok(()),
            })
        });
        tokio::spawn(task);

        let mut seen = Vec::new();
        tokio::time::sleep(Duration::from_secs(1)).await;
        for _ in 0..4 {
            seen.push(problem_of("repeated"));
            tokio::time::sleep(Duration::from_secs(40)).await;
        }

        assert_eq!(seen, [None, None, Some("the disk is gone".into()), None]);
        let task = tasks().into_iter().find(|task| task.name == "repeated");
        assert!(task.unwrap().succeeded_at.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn the_problem_of_an_ability_stays_until_a_test_passes() {
        report_ability(ProblemKind::DataFolder, "folder", Some("broken".into()));
        tokio::time::sleep(Duration::from_hours(24)).await;
        assert_eq!(problem_of("folder").as_deref(), Some("broken"));

        report_ability(ProblemKind::DataFolder, "folder", None);
        assert_eq!(problem_of("folder"), None);
    }
}
