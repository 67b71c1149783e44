//! Purges videos, comments and subclips from the trash when they expire, and never earlier. Held
//! uploads don't expire.

use std::convert::Infallible;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::library::trash::TrashCommand;
use catalog::{Catalog, Command};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use protocol::id::VideoId;
use protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

/// Time between two checks.
const EVERY: Duration = Duration::from_mins(1);

pub async fn run(catalog: Handle, shutdown: CancellationToken) {
    leader_task::run(catalog, Emptier, shutdown).await;
}

struct Emptier;

impl LeaderTask for Emptier {
    type Error = Infallible;
    const NAME: &'static str = "trash";
    const WAITS_FIRST: bool = true;
    const IS_INTERRUPTIBLE: bool = false;

    fn next(&self, _: &Handle) -> Next {
        Next::After(EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        if !catalog.is_clock_confirmed() {
            return Ok(());
        }
        let now = catalog.now();
        for item in catalog.read(|catalog| expired(catalog, now)) {
            let delete = Command::Trash(item);
            match catalog.propose(Caller::Node, delete).await {
                Ok(_) => info!(?item, "permanently deleted from the trash"),
                // The item was restored in the meantime, or its project is locked.
                Err(raft::Error::Rejected(_)) => {}
                Err(error) => warn!(?item, %error, "cannot delete an item from the trash"),
            }
        }
        Ok(())
    }
}

/// Returns the commands that delete expired videos, comments and subclips.
fn expired(catalog: &Catalog, now: Timestamp) -> Vec<TrashCommand> {
    let is_over = |kept_until, video| kept_until <= now && !is_locked(catalog, video, now);
    let videos = catalog
        .trash()
        .filter(|one| one.held.is_none() && is_over(one.kept_until, one.video.id));
    let threads = catalog
        .trashed_threads()
        .filter(|one| is_over(one.kept_until, one.marker.video));
    let threads = threads.map(|one| TrashCommand::DeleteThread(one.marker.video, one.marker.id));
    let clips = catalog
        .trashed_clips()
        .filter(|one| is_over(one.kept_until, one.clip.video))
        .map(|one| TrashCommand::DeleteClip(one.clip.video, one.clip.id));
    threads
        .chain(clips)
        .chain(videos.map(|one| TrashCommand::Delete {
            video: one.video.id,
        }))
        .collect()
}

fn is_locked(catalog: &Catalog, video: VideoId, now: Timestamp) -> bool {
    let until = catalog
        .original(video)
        .and_then(|video| catalog.locked_until(video));
    until.is_some_and(|until| now < until)
}

#[cfg(test)]
mod tests {
    use catalog::upload::offline::{HELD_UNTIL, Item};
    use protocol::id::{BlobHash, NodeId};
    use protocol::time::Span;

    use super::*;
    use crate::blob::fixture;

    #[tokio::test]
    async fn videos_stay_until_their_expiry() {
        let catalog = Handle::in_memory(NodeId(1));
        for number in 1..=3 {
            let blob = BlobHash::of(&[number]);
            let (video, commands) = fixture::upload(number.into(), blob, 60, NodeId(1));
            for command in commands {
                fixture::propose(&catalog, command).await;
            }
            let put = TrashCommand::Put { video };
            fixture::propose(&catalog, Command::Trash(put)).await;
        }
        let end = Timestamp::default() + protocol::cluster::settings::TRASH_KEPT_FOR;
        let at = |now| catalog.read(|catalog| expired(catalog, now).len());
        assert_eq!((at(end - Span::from_millis(1)), at(end)), (0, 3));
    }

    #[tokio::test]
    async fn a_held_upload_never_expires() {
        let catalog = Handle::in_memory(NodeId(1));
        let node = Box::new(testkit::world::node(1));
        let mut file = testkit::world::offline_file(1);
        file.token = Some(BlobHash::of(b"revoked"));
        let import = Item::File(file).commands(NodeId(1), true, false);
        for command in [Command::AnnounceNode { node }].into_iter().chain(import) {
            fixture::propose(&catalog, command).await;
        }
        catalog.read(|catalog| {
            assert_eq!(catalog.held_uploads().count(), 1);
            assert_eq!(expired(catalog, HELD_UNTIL), []);
        });
    }
}
