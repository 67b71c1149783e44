//! Adds the hashes of in-place frames to their lists, once a sequence has stopped changing.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use protocol::id::VideoId;
use protocol::sequence::list::{Frame, FrameList};
use tokio::time::Instant;
use tracing::debug;

use super::{Error, Lists, list};
use crate::in_place::hash::Hasher;
use crate::render_folder::Key;

/// Interval between two lists of a sequence that is being hashed.
const SAVE_EVERY: Duration = Duration::from_mins(1);
/// Pause when there is nothing to hash, and after a failure.
const IDLE: Duration = Duration::from_secs(5);

/// The sequences that have frames without a hash.
pub(super) type Queue = Arc<Mutex<BTreeSet<VideoId>>>;

/// Hashes the queued sequences in an endless loop.
pub(super) async fn run(hasher: Hasher, lists: Lists, queue: Queue) {
    loop {
        let next = queue.lock().pop_last();
        let Some(video) = next else {
            tokio::time::sleep(IDLE).await;
            continue;
        };
        if let Err(error) = hash(&hasher, &lists, video).await {
            debug!(%video, %error, "cannot record the hashes of frames");
            tokio::time::sleep(IDLE).await;
        }
    }
}

/// Hashes the frames of one sequence. Frames that can't be read or have changed are skipped.
pub(super) async fn hash(hasher: &Hasher, lists: &Lists, video: VideoId) -> Result<(), Error> {
    let found = lists.catalog.read(|all| {
        let sequence = all.video(video)?.sequence()?;
        let (folder, pattern) = (sequence.folder.clone(), sequence.pattern.clone());
        Some(Key { folder, pattern })
    });
    let Some(key) = found else {
        return Ok(());
    };
    let (_, list) = lists.load(video).await?;
    let (mut hashed, mut saved_at) = (Vec::new(), Instant::now());
    for frame in &list.frames {
        let Some(state) = list::state_of(frame).filter(|_| frame.hash.is_none()) else {
            continue;
        };
        if let Some(content) = hasher.read(&key.path(frame.number), state, None).await {
            let hash = Some(content.fingerprint.hash);
            hashed.push(Frame { hash, ..*frame });
        }
        if saved_at.elapsed() > SAVE_EVERY {
            save(lists, video, std::mem::take(&mut hashed)).await?;
            saved_at = Instant::now();
        }
    }
    save(lists, video, hashed).await
}

/// Adds the hashes to the newest list, for the frames that it still has unchanged.
async fn save(lists: &Lists, video: VideoId, mut hashed: Vec<Frame>) -> Result<(), Error> {
    let (blob, old) = lists.load(video).await?;
    hashed.retain(|it| old.get(it.number) == Some(&Frame { hash: None, ..*it }));
    if hashed.is_empty() {
        return Ok(());
    }
    let mut new = FrameList::clone(&old);
    new.merge(hashed);
    lists.save(video, blob, Some(&old), new).await
}
