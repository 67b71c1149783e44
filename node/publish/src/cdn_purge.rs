//! Runs the configured purge command to remove deleted generations from the CDN.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::process::Stdio;
use std::time::Duration;

use catalog::render::generation::Stage;
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use protocol::id::{GenerationId, VideoId};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

/// Polling interval when no catalogue change wakes the loop earlier.
const TICK: Duration = Duration::from_mins(1);

/// A purge command that runs longer is killed.
const PURGE_TIMEOUT: Duration = Duration::from_secs(30);

/// Maximum attempts for one purge. The backoff starts at `PURGE_PAUSE` and doubles each time.
const PURGE_TRIES: u32 = 4;
const PURGE_PAUSE: Duration = Duration::from_secs(2);

/// Maximum number of retired generations remembered as purged. Further purges wait until the
/// catalogue forgets some of them.
const PURGED_MAX: usize = 100_000;

/// Runs `command` once for every generation that is removed.
pub async fn run(catalog: Handle, command: Vec<String>, shutdown: CancellationToken) {
    let Some((program, arguments)) = command.split_first() else {
        shutdown.cancelled().await;
        return;
    };
    let task = Purger {
        program: program.clone(),
        arguments: arguments.to_vec(),
        handled: BTreeSet::new(),
    };
    leader_task::run(catalog, task, shutdown).await;
}

struct Purger {
    program: String,
    arguments: Vec<String>,
    handled: BTreeSet<GenerationId>,
}

impl LeaderTask for Purger {
    type Error = Infallible;
    const NAME: &'static str = "CDN purge";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: Duration::ZERO,
            within: TICK,
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        let retired: Vec<(VideoId, GenerationId)> = catalog.read(|state| {
            let retired = state.generations_in(Stage::Retired);
            retired
                .map(|generation| (generation.video, generation.id))
                .collect()
        });
        // Stop tracking generations that the catalogue has forgotten; they are never purged again.
        let known: BTreeSet<GenerationId> = retired.iter().map(|(_, id)| *id).collect();
        self.handled.retain(|id| known.contains(id));
        for (video, id) in retired {
            if self.handled.len() < PURGED_MAX && self.handled.insert(id) {
                purge_one(&self.program, &self.arguments, video, id).await;
            }
        }
        Ok(())
    }

    fn reset(&mut self) {
        // If this node leads again, purging twice is better than not at all.
        self.handled.clear();
    }
}

async fn purge_one(program: &str, arguments: &[String], video: VideoId, id: GenerationId) {
    let mut pause = PURGE_PAUSE;
    for attempt in 1..=PURGE_TRIES {
        let child = tokio::process::Command::new(program)
            .args(arguments)
            .env("REELMESH_VIDEO", video.to_string())
            .env("REELMESH_GENERATION", id.to_string())
            .env("REELMESH_PATH", format!("/hls/{video}/{id}/"))
            .env("REELMESH_TAG", format!("r-{id}"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .map(tokio::process::Child::wait_with_output);
        let ended = match child {
            Ok(output) => tokio::time::timeout(PURGE_TIMEOUT, output).await,
            Err(error) => Ok(Err(error)),
        };
        let trouble = match ended {
            Ok(Ok(output)) if output.status.success() => {
                info!(%video, generation = %id, "purged from the CDN");
                return;
            }
            Ok(Ok(output)) => {
                let said = String::from_utf8_lossy(&output.stderr);
                let said: String = said.chars().take(300).collect();
                format!("it exited with {}: {said}", output.status)
            }
            Ok(Err(error)) => format!("cannot run it: {error}"),
            Err(_) => "it timed out".to_owned(),
        };
        warn!(%video, generation = %id, attempt, trouble, "delivery.purge_command failed");
        if attempt < PURGE_TRIES {
            tokio::time::sleep(pause).await;
            pause *= 2;
        }
    }
}
