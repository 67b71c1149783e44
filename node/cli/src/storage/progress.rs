//! Shows the progress of archiving and restoring: `reelmesh originals status`, and `--wait`.

use std::path::Path;
use std::time::{Duration, Instant};

use api_types::storage::originals::{
    ArchiveWait, FileTotal, OriginalsStatus, OriginalsStatusQuery,
};

use crate::client::Client;
use crate::progress::{Bars, Progress, print_notice};
use crate::{Error, Kind, Shared, table};

const PATH: &str = "/originals/status";
/// Limits of the time between two polls, which grows with the time waited.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));
/// How long to retry while no node can answer.
const RETRY_FOR: Duration = Duration::from_mins(15);

/// What `--wait` waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Goal {
    Archive,
    /// Like `Archive`, but the nodes keep their copies.
    Copy,
    Restore,
}

impl Goal {
    /// The files that have reached the goal, and those that are on their way.
    fn split(self, it: &OriginalsStatus) -> (FileTotal, FileTotal) {
        let sum = |totals: &[FileTotal]| FileTotal {
            files: totals.iter().map(|total| total.files).sum(),
            bytes: totals.iter().map(|total| total.bytes).sum(),
        };
        match self {
            Self::Archive => (
                sum(&[it.archived, it.always_on_nodes]),
                sum(&[it.queued, it.copying, it.waiting]),
            ),
            Self::Copy => (
                sum(&[it.copied, it.waiting, it.archived, it.restoring]),
                sum(&[it.queued, it.copying]),
            ),
            Self::Restore => (
                sum(&[it.copied, it.queued, it.copying, it.waiting]),
                it.restoring,
            ),
        }
    }

    /// The reasons for which files don't reach the goal until a user acts.
    fn obstacles(self, status: &OriginalsStatus) -> impl Iterator<Item = &ArchiveWait> {
        let waits = status.waiting_because.iter();
        waits.filter(move |wait| self == Self::Archive && !wait.is_temporary)
    }

    /// The result, once waiting longer is pointless. `expected` files should reach the goal.
    fn outcome(self, status: &OriginalsStatus, expected: u64) -> Option<Result<(), Error>> {
        let (done, pending) = self.split(status);
        let blocked: u64 = self.obstacles(status).map(|wait| wait.files).sum();
        if pending.files > blocked {
            return None;
        }
        let files = |count| table::count(count, "file");
        let message = if status.damaged_on_nodes.files > 0 {
            let damaged = files(status.damaged_on_nodes.files);
            format!("no node has an intact copy of {damaged}; upload the originals again")
        } else if status.damaged.files > 0 {
            let damaged = files(status.damaged.files);
            format!("the archive's copy of {damaged} is damaged or missing")
        } else if blocked > 0 {
            format!("the nodes keep their copies of {}", files(blocked))
        } else if done.files < expected {
            format!("the work on {} was cancelled", files(expected - done.files))
        } else {
            return Some(Ok(()));
        };
        let hints = self
            .obstacles(status)
            .map(|it| table::printable(&reason(it)));
        Some(Err(
            hints.fold(Error::new(Kind::Failed, message), Error::hint)
        ))
    }
}

/// Formats a total as `3 files (1.20 GB)`.
pub(super) fn total(total: FileTotal) -> String {
    let files = table::count(total.files, "file");
    format!("{files} ({})", table::bytes(total.bytes))
}

pub(super) fn reason(wait: &ArchiveWait) -> String {
    format!("{}: {}", table::count(wait.files, "file"), wait.reason)
}

pub(super) async fn show(
    shared: &Shared,
    client: &Client,
    query: &OriginalsStatusQuery,
) -> Result<(), Error> {
    let status: OriginalsStatus = client.post_json(PATH, query).await?;
    let states = [
        ("not archived", status.not_archived),
        ("in place", status.in_place),
        ("queued", status.queued),
        ("copying", status.copying),
        ("waiting", status.waiting),
        ("copied", status.copied),
        ("archived", status.archived),
        ("restoring", status.restoring),
        ("damaged", status.damaged),
    ];
    let states = states.into_iter().filter(|(_, found)| found.files > 0);
    let mut lines: Vec<_> = states.map(|(name, found)| (name, total(found))).collect();
    if lines.is_empty() {
        lines.push(("files", "none".to_owned()));
    }
    if status.transferred_bytes > 0 {
        lines.push(("transferred", table::bytes(status.transferred_bytes)));
    }
    let reasons = status.waiting_because.iter();
    lines.extend(reasons.map(|wait| ("reason", table::printable(&reason(wait)))));
    let problems = status.problems.iter();
    lines.extend(problems.map(|problem| ("problem", table::printable(problem))));
    table::details(shared, &status, &lines);
    Ok(())
}

/// The status that adds detail to text output. It is empty with `--json`, and if the request fails,
/// because the command's result doesn't depend on it.
pub(super) async fn optional_status(
    shared: &Shared,
    client: &Client,
    query: &OriginalsStatusQuery,
) -> OriginalsStatus {
    if shared.json {
        return OriginalsStatus::default();
    }
    let status = Box::pin(client.post_json::<OriginalsStatus>(PATH, query));
    status.await.unwrap_or_default()
}

/// Prints why the work can't continue, for a command that doesn't wait for it.
pub(super) async fn print_problems(shared: &Shared, client: &Client, query: &OriginalsStatusQuery) {
    for problem in optional_status(shared, client, query).await.problems {
        print_notice(&table::printable(&problem));
    }
}

/// Polls until the selected files have reached `goal`, or can't without a user.
pub(super) async fn wait(
    shared: &Shared,
    client: &Client,
    query: &OriginalsStatusQuery,
    goal: Goal,
) -> Result<(), Error> {
    let bars = Bars::new(shared);
    let bar = Progress::new(&bars, Path::new(""), "originals", 0);
    let result = Box::pin(follow(client, query, goal, &bars, &bar)).await;
    bar.clear();
    let status = result?;
    bars.event("done", serde_json::json!(status));
    let (done, _) = goal.split(&status);
    bars.say(match goal {
        Goal::Archive | Goal::Copy if done.files == 0 => "No originals were archived.",
        Goal::Restore if done.files == 0 => "No originals were restored.",
        Goal::Archive => "The originals are archived and verified.",
        Goal::Copy => "The originals are copied and verified.",
        Goal::Restore => "The originals are restored.",
    });
    Ok(())
}

async fn follow(
    client: &Client,
    query: &OriginalsStatusQuery,
    goal: Goal,
    bars: &Bars,
    bar: &Progress,
) -> Result<OriginalsStatus, Error> {
    let began = Instant::now();
    let mut status = poll(client, query, bars).await?;
    let (done, at_first) = goal.split(&status);
    let expected = done.files + at_first.files;
    let (mut shown, mut permille) = (OriginalsStatus::default(), 0);
    loop {
        for problem in status
            .problems
            .iter()
            .filter(|it| !shown.problems.contains(it))
        {
            bars.warn(&table::printable(problem));
        }
        if let Some(outcome) = goal.outcome(&status, expected) {
            return outcome.map(|()| status);
        }
        if status != shown {
            bars.event("progress", serde_json::json!(status));
        }
        let (_, pending) = goal.split(&status);
        let left = pending.bytes.saturating_sub(status.transferred_bytes);
        let progress = protocol::job::Progress {
            done: at_first.bytes.saturating_sub(left),
            total: at_first.bytes,
        };
        // A copied file counts as queued again until the rest of its batch is verified.
        permille = progress.permille().max(permille);
        bar.work(&format!("{} left", total(pending)), permille);
        let waits = status.waiting_because.iter().map(reason);
        let reasons: Vec<String> = waits.chain(status.problems.clone()).collect();
        bars.waiting("Originals", left, &reasons);
        tokio::time::sleep((began.elapsed() / 50).clamp(POLL_EVERY.0, POLL_EVERY.1)).await;
        shown = std::mem::replace(&mut status, poll(client, query, bars).await?);
    }
}

/// Retries while the nodes are unreachable or starting.
async fn poll(
    client: &Client,
    query: &OriginalsStatusQuery,
    bars: &Bars,
) -> Result<OriginalsStatus, Error> {
    let mut failed_at = None;
    loop {
        let error = match Box::pin(client.post_json(PATH, query)).await {
            Err(error) if matches!(error.kind(), Kind::Unreachable | Kind::Failed) => error,
            result => return result,
        };
        let since = *failed_at.get_or_insert_with(|| {
            bars.warn(&format!("Can't get the progress ({error}). Trying again."));
            Instant::now()
        });
        if since.elapsed() > RETRY_FOR {
            return Err(error.hint("the work continues; see `reelmesh originals status`"));
        }
        tokio::time::sleep(POLL_EVERY.1 / 4).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subtitle_file_that_stays_on_the_nodes_is_not_cancelled() {
        let one = FileTotal { files: 1, bytes: 9 };
        let mut status = OriginalsStatus {
            archived: one,
            copied: one,
            ..OriginalsStatus::default()
        };
        assert!(Goal::Archive.outcome(&status, 2).unwrap().is_err());

        status.always_on_nodes = one;
        assert!(Goal::Archive.outcome(&status, 2).unwrap().is_ok());
    }

    #[test]
    fn damage_on_the_nodes_is_not_blamed_on_the_archive() {
        let one = FileTotal { files: 1, bytes: 9 };
        let status = OriginalsStatus {
            damaged: one,
            damaged_on_nodes: one,
            ..OriginalsStatus::default()
        };

        let error = Goal::Archive.outcome(&status, 1).unwrap().unwrap_err();
        assert!(error.to_string().contains("no node has an intact copy"));
    }

    #[test]
    fn waiting_ends_when_only_a_user_can_continue() {
        let one = FileTotal { files: 1, bytes: 9 };
        let waiting = |is_temporary| OriginalsStatus {
            waiting: one,
            waiting_because: vec![ArchiveWait {
                files: 1,
                reason: String::new(),
                is_temporary,
            }],
            ..OriginalsStatus::default()
        };
        let succeeds =
            |goal: Goal, status: OriginalsStatus| goal.outcome(&status, 1).map(|it| it.is_ok());
        assert_eq!(succeeds(Goal::Archive, waiting(true)), None);
        assert_eq!(succeeds(Goal::Archive, waiting(false)), Some(false));
        assert_eq!(succeeds(Goal::Copy, waiting(false)), Some(true));
        let archived = OriginalsStatus {
            archived: one,
            ..OriginalsStatus::default()
        };
        assert_eq!(succeeds(Goal::Archive, archived.clone()), Some(true));
        assert_eq!(succeeds(Goal::Restore, archived), Some(false));
    }
}
