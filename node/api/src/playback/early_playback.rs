//! Waits for the first playable segment of a video that is still being rendered.
//!
//! A request waits rather than fails, because a player that gets a 404 may give up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use catalog::render::generation::Generation;
use coordinator::raft::Handle;
use media::hls::names;
use node_storage::playlists;
use node_storage::renditions::as_served;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The state of this node's partial output of the first piece.
#[derive(Debug)]
pub(super) enum Preview {
    /// The playlists by name.
    Ready(BTreeMap<String, String>),
    /// The audio is not ready yet, or the piece has only just been published to the origin.
    Pending,
    /// This node is not rendering the piece.
    Absent,
}

/// Where a requested playlist comes from.
#[derive(Debug)]
pub(super) enum EarlyPlaylist {
    /// The generation has finished units, from which the playlist can be built.
    Published(Arc<Generation>),
    /// The playlist of this node's partial output.
    Preview(String),
    /// The playlist is expected, but has no segment yet.
    NotReady,
    Missing,
}

/// Polls the catalogue and `preview` until the playlist `name` has a segment, is not expected to
/// get one, or `hold` has passed.
pub(super) async fn wait<E, F>(
    handle: &Handle,
    mut generation: Arc<Generation>,
    name: &str,
    hold: Duration,
    preview: impl Fn(Arc<Generation>) -> F,
) -> Result<EarlyPlaylist, E>
where
    F: Future<Output = Result<Preview, E>>,
{
    let began = Instant::now();
    let is_planned = generation
        .renditions
        .iter()
        .any(|rung| names::media_playlist(&rung.name) == name);
    loop {
        if !playlists::playable(&generation).is_empty() {
            return Ok(EarlyPlaylist::Published(generation));
        }
        let is_expected = match preview(Arc::clone(&generation)).await? {
            Preview::Ready(mut texts) => match texts.remove(name) {
                Some(text) => return Ok(EarlyPlaylist::Preview(text)),
                None => is_planned,
            },
            Preview::Pending => true,
            Preview::Absent => false,
        };
        if !is_expected {
            return Ok(EarlyPlaylist::Missing);
        }
        if began.elapsed() >= hold {
            return Ok(EarlyPlaylist::NotReady);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        let current =
            handle.read(|catalog| Some(as_served(catalog, catalog.generation(generation.id)?)));
        let Some(current) = current else {
            return Ok(EarlyPlaylist::Missing);
        };
        generation = current;
    }
}
