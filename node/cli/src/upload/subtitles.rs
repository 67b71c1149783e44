//! Checks uploaded subtitle files, and reports the videos that they are attached to.

use std::path::Path;

use api_types::library::video::Video;
use protocol::id::VideoId;
use protocol::transcript::name::is_subtitle_file;
use protocol::transcript::{SUBTITLE_FILE_MAX_BYTES, TranscriptId};
use serde_json::json;

use crate::client::Client;
use crate::editing::timeline_import::read_file;
use crate::library::ls;
use crate::progress::Bars;
use crate::{Error, Kind, table, transcripts};

/// Number of search results among which the video of a subtitle file is looked for.
const CANDIDATES_MAX: usize = 50;

pub(super) fn is_subtitles(path: &Path) -> bool {
    is_subtitle_file(&path.file_name().unwrap_or_default().to_string_lossy())
}

/// Fails if the node couldn't read the subtitle file at `path`.
pub(super) fn check(path: &Path) -> Result<(), Error> {
    let is_too_large = path
        .metadata()
        .is_ok_and(|it| it.len() > SUBTITLE_FILE_MAX_BYTES);
    let reason = if is_too_large {
        format!("it is larger than {} MiB", SUBTITLE_FILE_MAX_BYTES >> 20)
    } else if let Err(error) = media::transcript::parse(&read_file(path)?, None) {
        error.to_string()
    } else {
        return Ok(());
    };
    let message = format!("{} is not a valid subtitle file: {reason}", path.display());
    Err(Error::new(Kind::Refused, message))
}

/// Says what became of each subtitle file among `uploaded`. The upload has succeeded even if that
/// can't be found out.
pub(super) async fn report(client: &Client, bars: &Bars, uploaded: &[(&Path, VideoId)]) {
    let files: Vec<_> = uploaded.iter().filter(|it| is_subtitles(it.0)).collect();
    if files.is_empty() {
        return;
    }
    let unattached = transcripts::unattached(client).await.unwrap_or_default();
    for &(path, file) in files {
        // A card is uploaded completely, even with a file that is invalid.
        if let Err(error) = check(path) {
            bars.warn(&format!("Warning: {error}"));
            continue;
        }
        let reason = unattached.iter().find(|it| it.id == file);
        let reason = reason.map(|it| it.reason.as_str());
        let video = match reason {
            Some(_) => None,
            None => Box::pin(find_video(client, path, file)).await,
        };
        let result = match (&video, reason) {
            (Some(video), _) => format!("was attached to {}", video.filename),
            (None, Some(reason)) => {
                let hint = transcripts::unattached_hint(file);
                format!("was uploaded, but is not attached. {reason} {hint}")
            }
            (None, None) => format!("was uploaded as file {file}"),
        };
        let text = table::printable(&format!("{} {result}", path.display()));
        let fields = json!({
            "path": path.to_string_lossy(), "file": file, "video": video.as_ref().map(|it| it.id),
            "reason": reason,
        });
        bars.report(&text, "subtitles", fields);
        if let Some(video) = &video {
            let warnings = transcripts::warnings(client, video.id, TranscriptId::File(file));
            for warning in Box::pin(warnings).await {
                let text = format!("Warning: {}: {warning}", path.display());
                bars.warn(&table::printable(&text));
            }
        }
    }
}

/// The video that has `file` as a transcript. Its name starts like that of the file.
async fn find_video(client: &Client, path: &Path, file: VideoId) -> Option<Video> {
    let filter = [("q", path.file_prefix()?.to_str()?.to_owned())];
    for video in ls::find(client, &filter, CANDIDATES_MAX).await.ok()? {
        let all = transcripts::of_video(client, video.id).await.ok()?;
        if all.iter().any(|it| it.id == TranscriptId::File(file)) {
            return Some(video);
        }
    }
    None
}
