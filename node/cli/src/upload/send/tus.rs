//! Sends one file with tus, with the same keys, checks and events as an upload over QUIC.

use std::sync::Arc;

use api_types::upload::resume::{self, Resume, UploadState};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use node_base::card_manifest::ID_PREFIX;
use node_base::runtime::blocking;
use node_base::upload_client::{self, Begin, Event, Finished, Source};
use protocol::error_code::ErrorCode;
use protocol::id::BlobHash;
use protocol::upload::card::CardLocation;
use protocol::upload::{CHUNK_SIZE, Refused};
use reqwest::Method;

use crate::client::{Client, SIGN_IN_HINT};
use crate::{Error, Kind};

type Outcome<T> = Result<T, upload_client::Error>;

/// Sends the part of `source` that the node lacks, and waits until the video exists.
pub(super) async fn upload(
    client: &Client,
    source: &Arc<Source>,
    begin: Begin,
    on_event: impl Fn(Event) + Clone + Send + Sync + 'static,
) -> Outcome<Finished> {
    let mut state = open(client, source, begin.is_fresh, None).await?;
    // A key doesn't cover the middle of a file, so earlier data counts only if the whole hash matches.
    // Any request can complete an upload that has gaps, so each one must have that hash.
    let mut hash = None;
    if state.received_bytes > 0 {
        let (shared, on_event) = (Arc::clone(source), on_event.clone());
        let on_progress = move |done_bytes: u64| on_event(Event::Hashing { done_bytes });
        hash = Some(blocking(move || shared.whole_hash(&on_progress)).await?);
    }
    let is_other_file = state.blake3.is_some() && state.blake3 != hash;
    if is_other_file || (state.blake3.is_some() && source.location().is_some()) {
        state = open(client, source, is_other_file, hash).await?;
    }

    on_event(Event::Opened {
        upload: state.upload,
        video: state.video,
        resumed_bytes: state.offset_bytes,
        copies: state.copies,
    });
    let (opened_video, was_sent) = (state.video, state.blake3.is_none());
    let stored = loop {
        if let Some(stored) = state.blake3 {
            break stored;
        }
        let offset_bytes = state.offset_bytes;
        state = send_chunk(client, source, &state, &mut hash).await?;
        let stored_bytes = state.offset_bytes.saturating_sub(offset_bytes);
        report_stored(stored_bytes, state.copies, &on_event);
        if stored_bytes == 0 && state.blake3.is_none() {
            return Err(upload_client::Error::Protocol);
        }
    };

    if hash != Some(stored) {
        return Err(upload_client::Error::Protocol);
    }
    Ok(Finished {
        video: state.video,
        hash: stored,
        was_there: !was_sent || (state.video != opened_video && source.detects_duplicates()),
        was_sent,
        storage: state.storage,
    })
}

/// Creates the upload, or finds the earlier one.
async fn open(
    client: &Client,
    source: &Source,
    is_fresh: bool,
    hash: Option<BlobHash>,
) -> Outcome<UploadState> {
    let resume = Resume {
        key: BlobHash::from_bytes(*source.key().as_bytes()),
        first_chunk: source
            .first()
            .map(|it| BlobHash::from_bytes(*it.as_bytes())),
        is_fresh,
        blake3: hash,
    };
    let headers = vec![
        ("upload-length", source.size_bytes().to_string()),
        ("upload-metadata", metadata(source, &resume)),
    ];
    let response = client.tus(Method::POST, "/uploads", headers, None, source.secret);
    state_of(Box::pin(response).await)
}

/// Sends the rest of the chunk at the upload's offset. Sets `hash` before the last one.
async fn send_chunk(
    client: &Client,
    source: &Arc<Source>,
    state: &UploadState,
    hash: &mut Option<BlobHash>,
) -> Outcome<UploadState> {
    let (shared, offset_bytes, known) = (Arc::clone(source), state.offset_bytes, *hash);
    let (bytes, checksum, whole) = blocking(move || {
        let bytes = shared.rest_of_chunk(offset_bytes)?;
        let is_last = offset_bytes + bytes.len() as u64 >= shared.size_bytes();
        let whole = if is_last { Some(shared.root()?) } else { known };
        let checksum = BASE64_STANDARD.encode(BlobHash::of(&bytes).as_bytes());
        Ok::<_, upload_client::Error>((bytes, checksum, whole))
    })
    .await?;
    *hash = whole;

    let mut headers = vec![
        ("upload-offset", offset_bytes.to_string()),
        ("upload-checksum", format!("blake3 {checksum}")),
    ];
    headers.extend(whole.map(|hash| ("reelmesh-blake3", hash.to_string())));
    let path = format!("/uploads/{}", state.upload);
    let response = client.tus(Method::PATCH, &path, headers, Some(bytes), source.secret);
    state_of(Box::pin(response).await)
}

/// The offset can advance by many chunks, if an earlier upload over QUIC has sent them.
fn report_stored(mut stored_bytes: u64, copies: u8, on_event: &impl Fn(Event)) {
    while stored_bytes > 0 {
        let bytes = u32::try_from(stored_bytes).map_or(CHUNK_SIZE, |it| it.min(CHUNK_SIZE));
        on_event(Event::Stored { bytes, copies });
        stored_bytes -= u64::from(bytes);
    }
}

/// The value of `Upload-Metadata`.
fn metadata(source: &Source, resume: &Resume) -> String {
    let mut pairs = vec![
        ("filename", source.filename().to_owned()),
        (resume::METADATA_KEY, serde_json::json!(resume).to_string()),
    ];
    pairs.extend(source.project.map(|id| ("project", id.to_string())));
    pairs.extend(source.sequence().map(|id| ("sequence", id.to_string())));
    if let Some(intake) = &source.intake {
        pairs.push(("intake", serde_json::json!(intake).to_string()));
    }
    if let Some(location) = source.location() {
        pairs.push(("card", card_key(location)));
        pairs.push(("cardName", location.name.clone()));
        pairs.push(("cardPath", location.path.clone()));
        pairs.extend(location.files.map(|files| ("cardFiles", files.to_string())));
    }

    let encode = |(key, value): (&str, String)| format!("{key} {}", BASE64_STANDARD.encode(value));
    pairs.into_iter().map(encode).collect::<Vec<_>>().join(",")
}

fn card_key(location: &CardLocation) -> String {
    format!("{ID_PREFIX}{}", location.card)
}

fn state_of(response: Result<reqwest::header::HeaderMap, Error>) -> Outcome<UploadState> {
    let headers = response.map_err(|error| upload_error(&error))?;
    let json = headers.get(resume::STATE_HEADER);
    let json = json.and_then(|value| BASE64_STANDARD.decode(value).ok());
    let state = json.and_then(|json| serde_json::from_slice(&json).ok());
    state.ok_or(upload_client::Error::Protocol)
}

/// Converts the error of a request to the one that it would have been over QUIC.
fn upload_error(error: &Error) -> upload_client::Error {
    let known = ErrorCode::ALL.iter().find(|it| it.name() == error.code());
    let code = match (known, error.kind()) {
        _ if error.has_hint(SIGN_IN_HINT) => ErrorCode::Unauthorized,
        (Some(code), _) => *code,
        // The node has discarded an upload whose earlier data came from another file.
        (None, _) if error.code() == "gone" => ErrorCode::FileMismatch,
        // A reverse proxy responds with 502 while its node restarts.
        (None, Kind::Unreachable | Kind::Failed) => {
            return upload_client::Error::Broken(error.to_string());
        }
        (None, _) => ErrorCode::Refused,
    };
    let message = error.to_string();
    Refused { code, message }.into()
}
