//! Records the folders that frames, videos and WAV files come from, because shot names repeat.

use std::path::Path;

use protocol::http::cluster::ClusterLevel;
use protocol::http::library::sequence::{AddSourceFolder, SourceFolder};
use protocol::id::VideoId;
use protocol::sequence::{FrameNumber, NumberRange};
use protocol::upload::card;
use reqwest::Method;

use super::Args;
use super::sequence::find::folder_name;
use crate::Kind;
use crate::client::Client;
use crate::progress::Bars;

/// More ranges than this are sent as one.
const RANGES_SENT: usize = 256;

/// Whether the cluster stores source folders. Older nodes reject the requests.
pub(super) async fn is_supported(client: &Client) -> bool {
    let cluster = client.fetch::<ClusterLevel>("/cluster/level", &[]).await;
    cluster.is_ok_and(|it| it.level.matches_by_folder())
}

/// Describes the frames `numbers`, which are in ascending order, of the folder `dir`.
pub(super) fn of_frames(dir: &Path, numbers: &[FrameNumber]) -> SourceFolder {
    let mut runs: Vec<&[FrameNumber]> = numbers.chunk_by(|one, next| one + 1 == *next).collect();
    if runs.len() > RANGES_SENT {
        runs = vec![numbers];
    }
    let frames = runs.into_iter().map(|run| NumberRange {
        first: run[0],
        last: run[run.len() - 1],
    });
    SourceFolder {
        folder: folder_name(dir),
        frames: frames.collect(),
    }
}

/// Whether the file can be the audio of an image sequence.
pub(super) fn is_wav(path: &Path) -> bool {
    path.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case("wav"))
}

pub(super) fn is_video(path: &Path) -> bool {
    card::is_video(&path.file_name().unwrap_or_default().to_string_lossy())
}

/// Records the folder of the file at `path`, if the cluster stores folders.
pub(super) async fn add(client: &Client, bars: &Bars, args: &Args, path: &Path, video: VideoId) {
    if is_supported(client).await {
        record(client, bars, args, path, video).await;
    }
}

/// A failure is only a warning, because the file is stored.
pub(super) async fn record(client: &Client, bars: &Bars, args: &Args, path: &Path, video: VideoId) {
    let real = || folder_name(path.parent().unwrap_or(path));
    let folder = args.sequence.folder.clone().unwrap_or_else(real);
    let route = format!("/videos/{video}/source-folders");
    let body = AddSourceFolder { folder };
    if let Err(error) = client.change(Method::POST, &route, &body).await
        // Users who can upload but not edit would be warned about every video.
        && (error.kind() != Kind::Refused || is_wav(path))
    {
        bars.warn(&format!(
            "Warning: the folder of {} could not be recorded, so it is matched to shots by its name only: {error}",
            path.display()
        ));
    }
}
