//! Serves `/api/v1/videos/{id}/frames`: the files of an image sequence.

use std::sync::Arc;

use api_types::Page;
use api_types::library::sequence::FrameFile;
use api_types::problem::Problem;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::Response;
use bytes::Bytes;
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::Caller;
use node_base::runtime::blocking;
use node_storage::sequence::Reader;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::FrameNumber;
use protocol::sequence::list::{Frame, FrameList};
use serde::Deserialize;

use crate::access::audit_log;
use crate::error::{Error, sentence};
use crate::library::original::check_not_cold;
use crate::server::extract::{Id, Json, Query};
use crate::server::immutable::{self, Meta};
use crate::state::Api;

const PAGE_DEFAULT: usize = 1000;
const PAGE_MAX: usize = 10_000;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct FrameQuery {
    /// Page size, 1 to 10000; the default is 1000.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List the files of an image sequence, by frame number
#[utoipa::path(get, path = "/api/v1/videos/{id}/frames", tag = "videos", operation_id = "list_frames",
    params(("id" = VideoId, Path), FrameQuery),
    responses((status = 200, body = Page<FrameFile>), (status = 400, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem, description = "The video is not an image sequence")))]
pub(crate) async fn list(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<FrameQuery>,
) -> Result<Json<Page<FrameFile>>, Error> {
    let limit = query.limit.unwrap_or(PAGE_DEFAULT);
    if !(1..=PAGE_MAX).contains(&limit) {
        let detail = format!("`limit` must be between 1 and {PAGE_MAX}.");
        return Err(Error::bad_query(detail));
    }
    let after = query.cursor.map(|text| text.parse::<FrameNumber>());
    let after = after.transpose().map_err(|_| Error::bad_cursor())?;
    let list = Frames::of(&api, id).await?.list;
    let start = after.map_or(0, |after| list.up_to(after).len());
    let mut files = list.frames[start..].iter().filter(|it| it.has_file());
    let items: Vec<FrameFile> = files
        .by_ref()
        .take(limit)
        .map(|frame| FrameFile {
            number: frame.number,
            filename: list.pattern.filename(frame.number),
            size_bytes: frame.size_bytes,
            blake3: frame.hash.map(|hash| hash.to_string()),
        })
        .collect();
    let last = files.next().and_then(|_| items.last());
    Ok(Json(Page {
        next_cursor: last.map(|file| file.number.to_string()),
        total: list.files(),
        items,
    }))
}

/// Download one frame of an image sequence
///
/// The `ETag` is the BLAKE3 hash of the file.
#[utoipa::path(get, path = "/api/v1/videos/{id}/frames/{number}", tag = "videos", operation_id = "download_frame",
    params(("id" = VideoId, Path), ("number" = i64, Path, description = "The frame number, such as 1001"), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 206, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The video is not an image sequence"),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    path: Result<Path<(String, FrameNumber)>, PathRejection>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let Path((id, number)) = path.map_err(|error| Error::bad_id(error.body_text()))?;
    let id = id.parse::<VideoId>();
    let video = id.map_err(|error| Error::bad_id(format!("{error}.")))?;
    let response = send(&api, video, number, &headers).await?;
    // The frames that a user downloads in one go share an entry.
    if caller
        .by()
        .is_some_and(|by| !audit_log::has_download(&api, by.who, video))
    {
        audit_log::record(&api, caller, AuditCommand::Original { video }).await?;
    }
    Ok(response)
}

/// Responds with the file of a frame, or with the range that `headers` request.
pub(crate) async fn send(
    api: &Api,
    video: VideoId,
    number: FrameNumber,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let frames = Frames::readable(api, video).await?;
    api.transient.uses.add([video]);
    let filename = frames.list.pattern.filename(number);
    let frame = frames.list.get(number).filter(|it| it.has_file());
    let frame = frame.ok_or_else(|| Error::frame_not_found(&filename))?;
    let bytes = frames.read(frame).await?;
    let hash = if let Some(hash) = frame.hash {
        hash
    } else {
        let hashed = bytes.clone();
        blocking(move || BlobHash::of(&hashed)).await
    };
    let meta = Meta {
        size_bytes: bytes.len() as u64,
        // The content is untrusted, so never send a type that a browser would display.
        content_type: "application/octet-stream",
        cache_control: "private, no-cache",
        etag: &format!("\"{hash}\""),
    };
    let mut response = immutable::of_bytes(&bytes, headers, &meta);
    if response.status().is_success() {
        immutable::set_filename(&mut response, &filename);
    }
    Ok(response)
}

/// The files of a sequence at one moment.
#[derive(Debug, Clone)]
pub(crate) struct Frames {
    pub(crate) video: VideoId,
    pub(crate) list: Arc<FrameList>,
    reader: Reader,
}

impl Frames {
    pub(crate) async fn of(api: &Api, video: VideoId) -> Result<Self, Error> {
        super::find(api, video)?;
        let reader = Reader::new(api.originals.clone());
        let list = reader.list(video).await;
        let list = list.map_err(|error| Error::original_away(sentence(&error)))?;
        Ok(Self {
            video,
            list,
            reader,
        })
    }

    /// Like [`Self::of`], for a caller that reads the files. Fails if they are in a cold archive.
    pub(crate) async fn readable(api: &Api, video: VideoId) -> Result<Self, Error> {
        check_not_cold(api, video)?;
        Self::of(api, video).await
    }

    /// The frames that have a file.
    pub(crate) fn files(&self) -> impl Iterator<Item = &Frame> {
        self.list.frames.iter().filter(|it| it.has_file())
    }

    /// Reads and verifies a file.
    pub(crate) async fn read(&self, frame: &Frame) -> Result<Bytes, Error> {
        let read = self.reader.frame(self.video, &self.list, frame).await;
        read.map_err(|error| {
            let name = self.list.pattern.filename(frame.number);
            Error::original_away(format!("{name:?} can't be read: {error}."))
        })
    }
}
