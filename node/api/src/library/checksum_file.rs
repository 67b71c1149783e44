//! Serves `/api/v1/videos/{id}/original.mhl`: a checksum file for verifying a download.

use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use media::checksum::mhl::{self, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use node_base::runtime::{blocking, now};
use protocol::id::VideoId;
use protocol::name::fitted;
use serde::Deserialize;

use super::original;
use super::sequence::frames::Frames;
use super::sequence::is_sequence;
use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::server::immutable;
use crate::state::Api;

/// Query parameters.
#[derive(Debug, Deserialize)]
pub(crate) struct ChecksumQuery {
    /// Name of the algorithm as in ASC MHL.
    hash: Option<String>,
}

/// Get a checksum file for the original (ASC MHL 2.0)
///
/// The response can take a while, because the whole original is read to compute the hash. For an
/// image sequence, the file lists every frame.
#[utoipa::path(get, path = "/api/v1/videos/{id}/original.mhl", operation_id = "hash_list", tag = "videos",
    params(("id" = VideoId, Path), ("hash" = Option<String>, Query, description = "xxh128 (the default), xxh3, xxh64, md5, sha1 or c4")),
    responses((status = 200, content_type = "application/xml"), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<ChecksumQuery>,
) -> Result<Response, Error> {
    let name = query.hash.as_deref().unwrap_or("xxh128");
    let algorithm = mhl::standard(name).ok_or_else(|| {
        Error::bad_query(format!(
            "Checksum files don't support the algorithm {:?}. Use xxh128, xxh3, xxh64, md5, sha1 or c4.",
            name.chars().take(40).collect::<String>()
        ))
    })?;
    let (name, files) = if is_sequence(&api, id) {
        of_frames(&api, id, algorithm).await?
    } else {
        let found = original::find(&api, id).await?;
        let file = NewMhlEntry {
            path: found.filename.clone(),
            size_bytes: found.size_bytes,
            hashes: vec![(algorithm, found.digest(algorithm).await?)],
            previous_path: None,
        };
        (found.filename, vec![file])
    };
    let node = api.catalog.node();
    let host = api.catalog.read(|catalog| {
        let node = catalog.node(node);
        node.map_or_else(String::new, |node| node.name.clone())
    });
    let text = mhl::write(&NewChecksumFile {
        files: &files,
        known: &[],
        hashed_at: &now().to_string(),
        host: &host,
        version: env!("CARGO_PKG_VERSION"),
    });
    let name = fitted(&name, ".mhl");
    Ok(immutable::document("application/xml", &name, text))
}

/// Returns the name of an image sequence, and an entry for each of its files.
async fn of_frames(
    api: &Api,
    id: VideoId,
    algorithm: Algorithm,
) -> Result<(String, Vec<NewMhlEntry>), Error> {
    let frames = Frames::readable(api, id).await?;
    let mut files = Vec::new();
    for frame in &frames.list.frames {
        if !frame.has_file() {
            continue;
        }
        let bytes = frames.read(frame).await?;
        let hash = blocking(move || {
            let mut hasher = Hasher::new(algorithm);
            hasher.update(&bytes);
            hasher.text()
        });
        files.push(NewMhlEntry {
            path: frames.list.pattern.filename(frame.number),
            size_bytes: frame.size_bytes,
            hashes: vec![(algorithm, hash.await)],
            previous_path: None,
        });
    }
    if files.is_empty() {
        return Err(Error::original_not_found(id));
    }
    let name = api.catalog.read(|it| Some(it.video(id)?.plain_filename()));
    Ok((name.ok_or_else(|| Error::video_not_found(id))?, files))
}
