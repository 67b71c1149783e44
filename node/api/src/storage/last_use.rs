//! Collects the videos that were played or downloaded, and records their use in batches.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::archive::FILES_AT_ONCE;
use catalog::archive::policy::PolicyCommand;
use parking_lot::Mutex;
use protocol::id::VideoId;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use crate::state::Api;

const WRITE_EVERY: Duration = Duration::from_secs(10);
/// Bounds the memory while the catalogue can't be changed: a few megabytes.
const UNWRITTEN_MAX: usize = 200_000;

/// The videos whose use has yet to be written.
#[derive(Debug, Clone, Default)]
pub(crate) struct Uses(Arc<Mutex<BTreeSet<VideoId>>>);

impl Uses {
    pub(crate) fn add(&self, videos: impl IntoIterator<Item = VideoId>) {
        let mut unwritten = self.0.lock();
        let room = UNWRITTEN_MAX.saturating_sub(unwritten.len());
        unwritten.extend(videos.into_iter().take(room));
    }

    fn take(&self) -> BTreeSet<VideoId> {
        std::mem::take(&mut *self.0.lock())
    }
}

/// Counts handing out the playback URLs of `videos` as their use if there is a CDN, because the
/// nodes may never see the playback itself.
pub(crate) fn opened(api: &Api, videos: impl IntoIterator<Item = VideoId>) {
    let has_cdn = api
        .catalog
        .read(|catalog| !catalog.settings().delivery_base_url.is_empty());
    if has_cdn {
        api.transient.uses.add(videos);
    }
}

pub(crate) async fn run(api: Api, shutdown: CancellationToken) {
    let forever = async {
        loop {
            tokio::time::sleep(WRITE_EVERY).await;
            write(&api).await;
        }
    };
    shutdown.run_until_cancelled(forever).await;
}

pub(crate) async fn write(api: &Api) {
    let all: Vec<VideoId> = api.transient.uses.take().into_iter().collect();
    for batch in all.chunks(FILES_AT_ONCE) {
        let (mut due, now) = (batch.to_vec(), api.catalog.now());
        api.catalog
            .read(|catalog| due.retain(|id| catalog.needs_use_recorded(*id, now)));
        if due.is_empty() {
            continue;
        }
        let command = Command::Policy(PolicyCommand::Used(due.clone()));
        if let Err(error) = api.catalog.propose(Caller::Node, command).await {
            debug!(%error, "cannot record the use of videos yet");
            api.transient.uses.add(due);
        }
    }
}
