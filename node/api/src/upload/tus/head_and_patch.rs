//! `HEAD` and `PATCH`: return the offset of an upload, and receive more of its data.

use std::fmt::Write as _;
use std::sync::Arc;

use api_types::upload::resume::{STATE_HEADER, UploadState};
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use futures::{Stream, StreamExt};
use http_body_util::BodyStream;
use media::checksum::{Algorithm, Hasher};
use node_base::runtime::{now, spawn};
use node_ingest::upload::active_upload::ActiveUpload;
use node_ingest::upload::session::Stage;
use node_ingest::upload::shape::Shape;
use node_ingest::upload::writer::{self, Append, Check};
use node_ingest::upload::{self, Handle, Opened};
use parking_lot::Mutex;
use protocol::id::{BlobHash, UploadId, VideoId};

use super::headers::{
    self, COPIES, Checksum, DUPLICATE, STORAGE, TICKET, UPLOAD_CONCAT, UPLOAD_DEFER_LENGTH,
    UPLOAD_EXPIRES, UPLOAD_LENGTH, UPLOAD_METADATA, UPLOAD_OFFSET, VIDEO_ID,
};
use super::problem::Error;
use super::ticket;
use crate::access::permissions::Access;

/// Returns the offset. A client that requests it is about to resume, so any earlier request that is
/// still hanging is cancelled.
pub(super) async fn head(handle: &Handle, base: &str, upload: UploadId) -> Result<Response, Error> {
    if let Ok(live) = handle.find(upload)
        && let Shape::Joined { parts } = live.meta().shape
    {
        return Ok(head_of_joined(handle, base, &live, &parts));
    }
    if let Some(response) = head_of_completed(handle, upload) {
        return Ok(response);
    }
    let mut opened = handle.take_over(upload).await?;
    let live = &opened.live;
    // All data has arrived, but the last request was cut off before the upload was completed. A
    // client that sees the full length here sends no further request.
    if opened.finished.is_none() && live.session().missing() == 0 {
        match handle.finish(live, None).await {
            Ok(hash) => opened.finished = Some(hash),
            // Some data was corrupted on disk. The offset tells the client where to resend from.
            Err(upload::Error::Incomplete { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let mut response = StatusCode::OK.into_response();
    let answer = response.headers_mut();
    let meta = opened.live.meta();
    let offset = match opened.finished {
        Some(_) => meta.size_bytes,
        None => opened.live.session().offset(),
    };
    answer.insert(UPLOAD_OFFSET, HeaderValue::from(offset));
    match meta.length() {
        Some(length) => drop(answer.insert(UPLOAD_LENGTH, HeaderValue::from(length))),
        None => drop(answer.insert(UPLOAD_DEFER_LENGTH, HeaderValue::from_static("1"))),
    }
    if meta.shape.is_part() {
        answer.insert(UPLOAD_CONCAT, HeaderValue::from_static("partial"));
    } else if opened.finished.is_some() {
        video(handle, upload, opened.live.video(), answer);
    }
    add_metadata_header(meta.metadata, answer);
    add_upload_headers(handle, &opened, answer);
    Ok(response)
}

/// The `HEAD` response for an upload that was completed on another node.
fn head_of_completed(handle: &Handle, upload: UploadId) -> Option<Response> {
    if let Ok(live) = handle.find(upload)
        && live.meta().stage != Stage::Receiving
    {
        return None;
    }
    let (id, size_bytes) = handle.catalogue().read(|catalogue| {
        if catalogue.upload(upload).is_some() {
            return None;
        }
        let video = catalogue.video_of_upload(upload)?;
        video.blob.map(|_| (video.id, video.size_bytes))
    })?;
    let mut response = StatusCode::OK.into_response();
    let answer = response.headers_mut();
    answer.insert(UPLOAD_OFFSET, HeaderValue::from(size_bytes));
    answer.insert(UPLOAD_LENGTH, HeaderValue::from(size_bytes));
    video(handle, upload, id, answer);
    Some(response)
}

/// The `HEAD` response for a final upload. As the specification requires, it has no offset until
/// the parts are concatenated.
fn head_of_joined(
    handle: &Handle,
    base: &str,
    live: &Arc<ActiveUpload>,
    parts: &[UploadId],
) -> Response {
    let mut response = StatusCode::OK.into_response();
    let answer = response.headers_mut();
    let meta = live.meta();
    let mut concat = "final;".to_owned();
    for (at, part) in parts.iter().enumerate() {
        let space = if at == 0 { "" } else { " " };
        let _ = write!(concat, "{space}{base}/{part}");
    }
    if let Ok(concat) = HeaderValue::try_from(concat) {
        answer.insert(UPLOAD_CONCAT, concat);
    }
    answer.insert(UPLOAD_LENGTH, HeaderValue::from(meta.size_bytes));
    if matches!(meta.stage, Stage::Finished(_)) {
        answer.insert(UPLOAD_OFFSET, HeaderValue::from(meta.size_bytes));
        video(handle, live.upload(), live.video(), answer);
    } else {
        // The request that started the concatenation may have been cancelled.
        handle.join_in_background(live);
    }
    add_metadata_header(meta.metadata, answer);
    response
}

fn add_metadata_header(metadata: Option<String>, answer: &mut HeaderMap) {
    if let Some(metadata) = metadata
        && let Ok(metadata) = HeaderValue::try_from(metadata)
    {
        answer.insert(UPLOAD_METADATA, metadata);
    }
}

pub(super) async fn patch(
    handle: &Handle,
    upload: UploadId,
    request: Request,
) -> Result<Response, Error> {
    if !headers::is_chunk(request.headers()) {
        return Err(Error::ContentType);
    }
    let offset = headers::offset(request.headers())?;
    let piece = DataHeaders::read(request.headers(), offset)?;
    let length = headers::length(request.headers())?;
    if let Ok(live) = handle.find(upload)
        && matches!(live.meta().shape, Shape::Joined { .. })
    {
        return Err(Error::Final);
    }
    let opened = match length {
        Some(length) => {
            // The video is created only now, in the project that the first request named.
            let raw = handle
                .find(upload)
                .ok()
                .and_then(|live| live.meta().metadata);
            let metadata = headers::Metadata::stored(raw.as_deref())?;
            let caller = super::create::caller(handle, &metadata, &request, Access::project)?;
            handle
                .measure(caller, upload, length, metadata.location())
                .await?
        }
        None => handle.take_over(upload).await?,
    };
    let mut response = StatusCode::NO_CONTENT.into_response();
    receive(handle, &opened, piece, request, response.headers_mut()).await?;
    add_upload_headers(handle, &opened, response.headers_mut());
    Ok(response)
}

/// Receives one chunk out of order, such as the chunk with the video's index. When the client sends
/// it again in order, the node compares the two.
pub(super) async fn put_chunk(
    handle: &Handle,
    upload: UploadId,
    chunk: u32,
    request: Request,
) -> Result<Response, Error> {
    if !headers::is_chunk(request.headers()) {
        return Err(Error::ContentType);
    }
    let live = handle.find(upload)?;
    if live.length().is_none() {
        let problem = "the upload's length is not known yet".to_owned();
        return Err(upload::Error::Invalid(problem).into());
    }
    let opened = handle.take_over(upload).await?;
    let mut response = StatusCode::NO_CONTENT.into_response();
    if let Some(ticket) = opened.ticket.clone() {
        let body = pieces(request.into_body(), Trailers::default());
        writer::put(&live, &ticket, chunk, None, body).await?;
    }
    add_upload_headers(handle, &opened, response.headers_mut());
    Ok(response)
}

/// The headers of a request with upload data.
#[derive(Debug)]
pub(super) struct DataHeaders {
    offset: u64,
    length: Option<u64>,
    checksum: Option<Checksum>,
    has_checksum_in_trailer: bool,
}

impl DataHeaders {
    pub(super) fn read(headers: &HeaderMap, offset: u64) -> Result<Self, headers::Error> {
        Ok(Self {
            offset,
            length: headers::content_length(headers),
            checksum: headers::checksum(headers)?,
            has_checksum_in_trailer: headers::has_checksum_trailer(headers),
        })
    }
}

/// Writes the body to the upload; the request with the last byte also completes it.
pub(super) async fn receive(
    handle: &Handle,
    opened: &Opened,
    piece: DataHeaders,
    request: Request<Body>,
    answer: &mut HeaderMap,
) -> Result<(), Error> {
    let live = &opened.live;
    let offset = piece.offset;
    let Some(ticket) = opened.ticket.clone() else {
        let expected = live.meta().size_bytes;
        if offset != expected {
            let given = offset;
            return Err(upload::Error::Offset { expected, given }.into());
        }
        answer.insert(UPLOAD_OFFSET, HeaderValue::from(expected));
        if !live.is_private() {
            video(handle, live.upload(), live.video(), answer);
        }
        return Ok(());
    };
    if let (Some(length), Some(size_bytes)) = (piece.length, live.length())
        && offset.saturating_add(length) > size_bytes
    {
        return Err(upload::Error::TooMuch { size_bytes }.into());
    }
    let expected = file_hash(request.headers())?;
    let trailers = Trailers::default();
    let append = Append {
        offset,
        room: handle.room(live)?,
        check: check(piece, &trailers),
    };
    let body = pieces(request.into_body(), trailers);
    let shared = Arc::clone(live);
    // Write in a separate task: this handler is dropped when the connection closes, but the data
    // received so far must still become durable.
    let task = spawn(async move { writer::append_with(&shared, &ticket, append, body).await });
    let reached = task
        .await
        .unwrap_or(Err(upload::Error::ShuttingDown))
        .map_err(Error::Upload)?;
    if live.session().missing() == 0 {
        match handle.finish_or_discard(live, expected).await {
            // After a commit, this is sent as 410, which makes tus clients start again.
            Err(upload::Error::FileMismatch) => Err(upload::Error::NotFound(live.upload())),
            finished => finished,
        }?;
        handle.wait_for_copies(live.video()).await;
        video(handle, live.upload(), live.video(), answer);
    }
    answer.insert(UPLOAD_OFFSET, HeaderValue::from(reached));
    Ok(())
}

/// The hash that the complete file must have, if the client has sent one.
fn file_hash(headers: &HeaderMap) -> Result<Option<BlobHash>, upload::Error> {
    let Some(value) = headers.get(headers::BLAKE3) else {
        return Ok(None);
    };
    let hash = value.to_str().unwrap_or_default().parse::<BlobHash>();
    let problem = "the header Reelmesh-Blake3 must be 64 hexadecimal digits";
    hash.map(Some)
        .map_err(|_| upload::Error::Invalid(problem.to_owned()))
}

/// Trailers of a request, once they have arrived.
type Trailers = Arc<Mutex<Option<HeaderMap>>>;

/// Streams the body, and stores its trailers in `trailers`.
fn pieces(body: Body, trailers: Trailers) -> impl Stream<Item = Result<Bytes, axum::Error>> {
    BodyStream::new(body).filter_map(move |frame| {
        let piece = match frame.map(hyper::body::Frame::into_data) {
            Ok(Ok(bytes)) => Some(Ok(bytes)),
            Ok(Err(frame)) => {
                if let Ok(behind) = frame.into_trailers() {
                    *trailers.lock() = Some(behind);
                }
                None
            }
            Err(error) => Some(Err(error)),
        };
        std::future::ready(piece)
    })
}

fn check(piece: DataHeaders, trailers: &Trailers) -> Option<Box<dyn Check>> {
    if let Some(Checksum { algorithm, hash }) = piece.checksum {
        let hashers = vec![(algorithm, Hasher::new(algorithm))];
        let expected = ExpectedChecksum::Known(Checksum { algorithm, hash });
        return Some(Box::new(ChecksumVerifier { expected, hashers }));
    }
    if !piece.has_checksum_in_trailer {
        return None;
    }
    // The algorithm is only known from the trailer, so all of them are computed.
    let all = headers::CHECKSUMS.iter();
    let hashers = all.map(|&(_, algorithm)| (algorithm, Hasher::new(algorithm)));
    let expected = ExpectedChecksum::Behind(Arc::clone(trailers));
    Some(Box::new(ChecksumVerifier {
        expected,
        hashers: hashers.collect(),
    }))
}

#[derive(Debug)]
struct ChecksumVerifier {
    expected: ExpectedChecksum,
    hashers: Vec<(Algorithm, Hasher)>,
}

#[derive(Debug)]
enum ExpectedChecksum {
    Known(Checksum),
    Behind(Trailers),
}

impl Check for ChecksumVerifier {
    fn update(&mut self, bytes: &[u8]) {
        for (_, hasher) in &mut self.hashers {
            hasher.update(bytes);
        }
    }

    fn finish(&mut self) -> Result<(), upload::Error> {
        let expected = match &self.expected {
            ExpectedChecksum::Known(checksum) => checksum.clone(),
            ExpectedChecksum::Behind(trailers) => {
                let behind = trailers.lock().take();
                let read = headers::checksum(&behind.unwrap_or_default());
                let read = read.map_err(|error| upload::Error::Invalid(error.to_string()))?;
                read.ok_or_else(|| {
                    upload::Error::Invalid("the Upload-Checksum trailer is missing".to_owned())
                })?
            }
        };
        let found = self
            .hashers
            .iter()
            .find(|(algorithm, _)| *algorithm == expected.algorithm);
        match found {
            Some((_, hasher)) if hasher.finish() == expected.hash => Ok(()),
            _ => Err(upload::Error::ChecksumMismatch),
        }
    }
}

/// Adds the headers of a complete upload: its video, and where that is stored.
pub(super) fn video(handle: &Handle, upload: UploadId, video: VideoId, answer: &mut HeaderMap) {
    let id = HeaderValue::try_from(handle.listed_video(video).to_string());
    answer.insert(VIDEO_ID, id.expect("an id is plain text"));
    if handle.is_duplicate(upload, video) {
        answer.insert(DUPLICATE, HeaderValue::from_static("?1"));
    }
    if let Some(storage) = handle.storage(video) {
        let storage = HeaderValue::try_from(storage.header());
        answer.insert(STORAGE, storage.expect("the header is plain text"));
    }
}

/// Adds the headers with the expiry, the number of copies and the upload ticket.
pub(super) fn add_upload_headers(handle: &Handle, opened: &Opened, answer: &mut HeaderMap) {
    if opened.finished.is_none() && !opened.live.is_private() {
        let copies = handle.expected_copies(&opened.live);
        answer.insert(COPIES, HeaderValue::from(u16::from(copies)));
        let owner = opened.live.meta().owner;
        let ticket = owner.and_then(|owner| {
            let upload = opened.live.upload();
            handle
                .catalogue()
                .read(|state| ticket::issue(state, &owner, upload, now()))
        });
        if let Some(Ok(ticket)) = ticket.map(HeaderValue::try_from) {
            answer.insert(TICKET, ticket);
        }
    }
    expires(opened, answer);
    add_state_header(handle, &opened.live, answer);
}

/// Adds the state of an upload that has a resume key.
fn add_state_header(handle: &Handle, live: &Arc<ActiveUpload>, answer: &mut HeaderMap) {
    let meta = live.meta();
    if meta.key.is_none() {
        return;
    }

    let (offset_bytes, received_bytes, blake3) = match meta.stage {
        Stage::Finished(hash) => (meta.size_bytes, meta.size_bytes, Some(hash)),
        Stage::Receiving | Stage::Adopting(_) => {
            let session = live.session();
            (session.offset(), session.received_bytes(), None)
        }
    };
    let state = UploadState {
        upload: live.upload(),
        video: live.video(),
        offset_bytes,
        received_bytes,
        copies: handle.expected_copies(live),
        blake3,
        storage: blake3.and_then(|_| handle.storage(live.video())),
    };

    let json = serde_json::to_vec(&state).expect("the state is always JSON");
    let value = HeaderValue::try_from(BASE64_STANDARD.encode(json));
    answer.insert(STATE_HEADER, value.expect("base64 is plain text"));
}

fn expires(opened: &Opened, answer: &mut HeaderMap) {
    if opened.finished.is_none()
        && let Some(date) = headers::http_date(opened.expires_at)
        && let Ok(date) = HeaderValue::try_from(date)
    {
        answer.insert(UPLOAD_EXPIRES, date);
    }
}
