//! Serves `/api/v1/videos/{id}/original`: the unchanged original, with byte ranges.

use std::fmt::Write as _;
use std::io;
use std::ops::Range;

use api_types::problem::Problem;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use bytes::Bytes;
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Caller, Principal};
use catalog::archive::Tier;
use catalog::library::in_place::Loss;
use catalog::library::video::Video;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::checksum::Algorithm;
use node_storage::blob;
use protocol::id::{BlobHash, VideoId};
use protocol::safety::SafetyState;

use super::downloads;
use super::sequence::is_sequence;
use crate::access::audit_log;
use crate::error::Error;
use crate::server::extract::{Id, text};
use crate::server::immutable::{self, Answer, Meta};
use crate::state::Api;

/// Download the original
///
/// For a spanned recording, this is the first file. Download the others by the ids in the video's
/// `parts`, or all of them with `POST /archive`. For an image sequence, it is a ZIP archive of the
/// frames, without support for ranges.
#[utoipa::path(get, path = "/api/v1/videos/{id}/original", tag = "videos",
    params(("id" = VideoId, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 206, content_type = "application/octet-stream"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The original is only in a cold archive"),
        (status = 416, body = Problem)))]
pub(crate) async fn original(
    State(api): State<Api>,
    caller: Caller,

    Id(id): Id<VideoId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let response = send(&api, id, &headers).await?;
    if response.status().is_success() {
        record_download(&api, caller, id, &headers).await?;
    }
    Ok(response)
}

/// Records in the audit log that a request downloads the original of `video`, or frames of it.
pub(crate) async fn record_download(
    api: &Api,
    caller: Caller,
    video: VideoId,
    headers: &HeaderMap,
) -> Result<(), Error> {
    let by = caller.by();
    if by.is_some_and(|by| needs_entry(api, by.who, video, headers)) {
        audit_log::record(api, caller, AuditCommand::Original { video }).await?;
    }
    Ok(())
}

/// Records the originals in a ZIP archive as used, and in the audit log.
pub(crate) async fn record_downloads(
    api: &Api,
    caller: Caller,
    videos: impl IntoIterator<Item = VideoId>,
) -> Result<(), Error> {
    /// Number of entries that are proposed concurrently.
    const PARALLEL: usize = 32;

    let videos: Vec<VideoId> = videos.into_iter().collect();
    api.transient.uses.add(videos.iter().copied());
    if caller.by().is_none() {
        return Ok(());
    }
    stream::iter(videos)
        .map(|video| audit_log::record(api, caller, AuditCommand::Original { video }))
        .buffer_unordered(PARALLEL)
        .try_collect()
        .await
}

/// Whether a request starts a new download. A download gets one audit log entry, however many
/// ranges it fetches.
pub(crate) fn needs_entry(api: &Api, who: Principal, video: VideoId, headers: &HeaderMap) -> bool {
    let range = text(headers, &header::RANGE);
    // Clients request the first byte to learn a file's name and size.
    if range == Some("bytes=0-0") {
        return false;
    }
    range.is_none_or(|range| range.starts_with("bytes=0-"))
        || !audit_log::has_download(api, who, video)
}

/// Responds with the original, or with the range that `headers` request.
pub(crate) async fn send(api: &Api, id: VideoId, headers: &HeaderMap) -> Result<Response, Error> {
    api.transient.uses.add([id]);
    if is_sequence(api, id) {
        return Box::pin(downloads::zip_of_sequence(api, id)).await;
    }
    let found = find(api, id).await?;
    let etag = format!("\"{}\"", found.hash);
    let meta = Meta {
        size_bytes: found.size_bytes,
        // The content is untrusted, so never send a type that a browser would execute or display.
        content_type: "application/octet-stream",
        // Clients must revalidate: a rename changes the file name, and a deletion must take effect
        // at once.
        cache_control: "private, no-cache",
        etag: &etag,
    };
    let mut response = match immutable::answer(headers, &meta) {
        // Its headers replace the cached ones, so it must be marked as an attachment too.
        Answer::Ready(response) if response.status() == StatusCode::NOT_MODIFIED => response,
        Answer::Ready(response) => return Ok(response),
        Answer::Body(mut response, range) => {
            *response.body_mut() = Body::from_stream(found.bytes(range).await?);
            response
        }
    };
    if let Some(hash) = found.content_hash() {
        immutable::set_checksum(&mut response, hash);
    }
    let disposition =
        HeaderValue::from_str(&attachment(&found.filename)).expect("both names are visible ASCII");
    response
        .headers_mut()
        .insert(header::CONTENT_DISPOSITION, disposition);
    Ok(response)
}

/// An original on this node or another one.
#[derive(Debug)]
pub(crate) struct OpenOriginal {
    pub(crate) filename: String,
    pub(crate) hash: BlobHash,
    pub(crate) size_bytes: u64,
    original: blob::Original,
}

/// Finds the original of a video other than an image sequence, and checks that a node can supply it.
pub(crate) async fn find(api: &Api, id: VideoId) -> Result<OpenOriginal, Error> {
    let (filename, hash, size_bytes) = api.catalog.read(|catalog| {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        let hash = video.blob.ok_or_else(|| Error::original_not_found(id))?;
        if video.is_cold() {
            return Err(cold(video, video));
        }
        Ok::<_, Error>((video.filename.clone(), hash, video.size_bytes))
    })?;
    let original = api.originals.open(hash, size_bytes).await;
    Ok(OpenOriginal {
        original: original.map_err(|error| match error {
            blob::reading::Error::Away(_) => {
                unavailable(api, id).unwrap_or_else(|| Error::original(&filename, &error))
            }
            _ => Error::original(&filename, &error),
        })?,
        filename,
        hash,
        size_bytes,
    })
}

/// The error for a request that needs `file` of `video`, which is only in a cold archive. Reading it
/// would cost money or load a tape, so it is refused even during a restore.
pub(crate) fn cold(video: &Video, file: &Video) -> Error {
    let name = &video.filename;
    let detail = if file.tier() == Tier::Restoring {
        format!("The original of {name:?} is being restored from a cold archive. Try again later.")
    } else {
        format!(
            "The original of {name:?} is in a cold archive. A manager of its project must restore the original first."
        )
    };
    Error::conflict("original_archived", detail)
}

/// Fails if a file that the video is rendered from is only in a cold archive.
pub(crate) fn check_not_cold(api: &Api, id: VideoId) -> Result<(), Error> {
    let error = api.catalog.read(|catalog| {
        let video = catalog.video(id)?;
        Some(cold(video, catalog.cold_source(video)?))
    });
    error.map_or(Ok(()), Err)
}

/// The error for an original that is lost or was replaced, or whose nodes are all offline.
fn unavailable(api: &Api, id: VideoId) -> Option<Error> {
    let online = api.live.reachable();
    api.catalog.read(|catalog| {
        let video = catalog.video(id)?;
        if let Some(location) = video.in_place.as_deref() {
            let reason = match location.missing?.why {
                Loss::Gone => "is missing from",
                Loss::Replaced => "was replaced by another file on",
            };
            return Some(Error::original_away(format!(
                "{:?} can't be downloaded. It {reason} its external storage.",
                video.filename
            )));
        }
        let safety = catalog.safety(video, &|node| online.contains(&node))?;
        let detail = format!(
            "{:?} can't be downloaded. {}",
            video.filename, safety.detail
        );
        match safety.state {
            // Not 404: the video exists, and after a restore the original may still come back.
            SafetyState::Lost | SafetyState::Unreachable => Some(Error::original_away(detail)),
            SafetyState::Safe | SafetyState::AtRisk | SafetyState::External => None,
        }
    })
}

impl OpenOriginal {
    /// Streams `range`, reading only as fast as the client takes it. The stream ends with an error
    /// at data that cannot be verified.
    pub(crate) async fn bytes(
        &self,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let bytes = self.original.bytes(range).await;
        bytes.map_err(|error| Error::original(&self.filename, &error))
    }

    /// Streams the bytes of `ranges`, one range after another.
    pub(crate) async fn extents(
        &self,
        ranges: Vec<Range<u64>>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let bytes = self.original.extents(ranges).await;
        bytes.map_err(|error| Error::original(&self.filename, &error))
    }

    /// The hash of its bytes; `None` for in-place media that hasn't been read yet.
    pub(crate) fn content_hash(&self) -> Option<BlobHash> {
        (!self.original.is_unread()).then_some(self.hash)
    }

    /// Reads the whole original and returns its hash.
    pub(crate) async fn digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let hash = self.original.digest(algorithm).await;
        hash.map_err(|error| Error::original(&self.filename, &error))
    }
}

/// `Content-Disposition` (RFC 6266) with an ASCII name for old clients and the full name as in RFC
/// 8187.
pub(crate) fn attachment(filename: &str) -> String {
    // Names of string-outs, presets and the like can contain path separators.
    let is_reserved = |c: char| c.is_control() || c == '/' || c == '\\';
    let filename = protocol::name::shortened(&filename.replace(is_reserved, "_"));
    let plain: String = filename
        .chars()
        .map(|c| {
            if c == ' ' || (c.is_ascii_graphic() && !matches!(c, '"' | '%')) {
                c
            } else {
                '_'
            }
        })
        .collect();
    let mut text = format!("attachment; filename=\"{plain}\"; filename*=UTF-8''");
    for byte in filename.bytes() {
        // `attr-char` of RFC 8187, 3.2.1.
        if byte.is_ascii_alphanumeric() || b"!#$&+-.^_`|~".contains(&byte) {
            text.push(char::from(byte));
        } else {
            let _ = write!(text, "%{byte:02X}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_is_shortened_so_that_it_can_be_saved() {
        let header = attachment(&format!("{}.fcpxml", "a".repeat(251)));
        assert!(header.ends_with(&format!("''{}.fcpxml", "a".repeat(248))));
    }

    #[test]
    fn names_are_quoted_for_old_and_new_clients() {
        assert_eq!(
            attachment("a b.mov"),
            "attachment; filename=\"a b.mov\"; filename*=UTF-8''a%20b.mov"
        );
        assert_eq!(
            attachment("été\"\r\n/..%2e"),
            "attachment; filename=\"_t_____.._2e\"; filename*=UTF-8''%C3%A9t%C3%A9%22___..%252e"
        );
        assert!(attachment("Day 1/2.edl").ends_with("''Day%201_2.edl"));
    }
}
