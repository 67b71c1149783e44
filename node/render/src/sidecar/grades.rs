//! Reads the grade of each video from its `.cdl` or `.cc` file.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::upload::sidecar::{GradeTask, Grading, Problem, SidecarCommand};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{LeaderTask, Next};
use media::interchange::read::Place;
use media::interchange::read::grades::Grades;
use node_base::runtime::blocking;
use node_storage::blob::Fetcher;
use protocol::id::VideoId;
use tokio::time::Instant;
use tracing::warn;

/// Minimum interval between polls of the catalogue.
const PAUSE: Duration = Duration::from_millis(200);
/// Delay before a file that couldn't be read is tried again.
const RETRY: Duration = Duration::from_secs(30);
/// A grade takes less than a kilobyte.
const FILE_MAX_BYTES: u64 = 4 << 20;

/// The leader task that reads grade files.
#[derive(Debug)]
pub struct Reader {
    originals: Fetcher,
    /// When each video with an unreadable file is tried again.
    failed: BTreeMap<VideoId, Instant>,
}

impl Reader {
    pub const fn new(originals: Fetcher) -> Self {
        Self {
            originals,
            failed: BTreeMap::new(),
        }
    }

    async fn grade(&self, catalog: &Handle, task: GradeTask) -> anyhow::Result<()> {
        let GradeTask {
            video,
            revision,
            file,
            stem,
        } = task;
        let mut report = Grading {
            video,
            revision,
            found: None,
            problem: None,
        };

        match file {
            None => {}
            Some(file) if file.size_bytes > FILE_MAX_BYTES => {
                report.problem = Some(Problem::new(file.id, "the file is too large"));
            }
            Some(file) => {
                let bytes =
                    Box::pin(super::read(&self.originals, file.blob, file.size_bytes)).await?;
                let select = move || {
                    Grades::parse(&bytes, None)
                        .and_then(|grades| grades.select(None, &stem, &Place::default()))
                        .map_err(|error| error.to_string())
                };
                match blocking(select).await {
                    Ok(grade) => report.found = Some((file.id, grade)),
                    Err(clause) => report.problem = Some(Problem::new(file.id, &clause)),
                }
            }
        }

        let command = SidecarCommand::Graded(Box::new(report));
        catalog.propose(Caller::Node, command.into()).await?;
        Ok(())
    }
}

impl LeaderTask for Reader {
    type Error = Infallible;
    const NAME: &'static str = "grade files";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: PAUSE,
            within: RETRY,
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        self.failed.retain(|_, due| Instant::now() < *due);

        let tasks: Vec<GradeTask> = catalog.read(|all| all.due_grades().collect());
        for task in tasks {
            let video = task.video;
            if !self.failed.contains_key(&video)
                && let Err(error) = self.grade(catalog, task).await
            {
                warn!(%video, error = %format!("{error:#}"), "cannot read a grade file yet");
                self.failed.insert(video, Instant::now() + RETRY);
            }
        }
        Ok(())
    }
}
