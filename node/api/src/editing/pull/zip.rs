//! Serves `/api/v1/pulls/zip`: a whole pull as one ZIP archive, with its pull list and checksums.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use api_types::editing::pull::{LIST_NAME, NewPull, UNVERIFIED_PATTERNS};
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use catalog::access::caller::Caller;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::archive::zip::Entry;
use media::checksum::mhl::{self, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use parking_lot::Mutex;
use protocol::id::VideoId;
use protocol::time::Timestamp;
use serde::Deserialize;

use super::events::Cut;
use super::names::CHECKSUM_FOLDER;
use super::progress::Download;
use super::{Snapshot, invalid};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::original;
use crate::library::zip_stream::{self, Contents};
use crate::server::extract::Form;
use crate::state::Api;

const ALGORITHM: Algorithm = Algorithm::Xxh64;

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PullZipForm {
    /// The body of `POST /api/v1/pulls`, as JSON.
    pull: String,
    /// Name of the archive, without the extension. By default, it is the timeline's title.
    #[serde(default)]
    name: Option<String>,
    /// Download the pull even if some of its events are missing.
    #[serde(default)]
    partial: bool,
}

/// Download a pull as a ZIP archive
///
/// Request the pull with `POST /api/v1/pulls` first, and wait until it has finished. The archive
/// also has the pull list and an ASC MHL history. An interrupted download starts over. The node
/// interrupts it if a file doesn't match its hash.
#[utoipa::path(post, path = "/api/v1/pulls/zip", tag = "clips", operation_id = "download_pull_zip",
    request_body(content = PullZipForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, content_type = "application/zip"),
        (status = 409, body = Problem, description = "The pull is unfinished, or incomplete without `partial`"),
        (status = 422, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Form(form): Form<PullZipForm>,
) -> Result<Response, Error> {
    let request: NewPull = serde_json::from_str(&form.pull)
        .map_err(|error| invalid(format!("`pull` is not valid: {error}.")))?;
    let cut = Cut::of(&api, &access, &request).await?;
    let snapshot = Snapshot::take(&api, &access, &request, &cut).await?;
    let pull = snapshot.report(&api, &request, &cut);

    let Some(list) = pull.list_csv else {
        let detail = "The pull has not finished, or its files have expired. Start it again.";
        return Err(Error::conflict("pull_not_ready", detail));
    };
    if !pull.missing.is_empty() && !form.partial {
        let detail = format!(
            "The pull lacks {} of its events. Fix them, or accept a partial pull.",
            pull.missing.len()
        );
        return Err(Error::conflict("pull_incomplete", detail));
    }

    let downloads = snapshot.progress.into_iter().flat_map(|it| it.downloads);
    let name = form.name.or(pull.title).filter(|it| !it.trim().is_empty());
    let name = name.unwrap_or_else(|| "Pull".to_owned());
    send(&api, caller, &name, downloads.collect(), Some(list)).await
}

/// Responds with `downloads` as a ZIP archive. With a pull list, it also has an ASC MHL history.
pub(crate) async fn send(
    api: &Api,
    caller: Caller,
    name: &str,
    downloads: Vec<Download>,
    list: Option<String>,
) -> Result<Response, Error> {
    let videos: BTreeSet<VideoId> = downloads.iter().map(|it| it.supply.video()).collect();
    original::record_downloads(api, caller, videos).await?;

    let node = api.catalog.node();
    let host = api.catalog.read(|it| Some(it.node(node)?.name.clone()));
    // The size of the archive is sent first. Every hash is as long as that of no bytes.
    let hashes = vec![Hasher::new(ALGORITHM).text(); downloads.len()];
    let archive = Archive {
        api: api.clone(),
        downloads,
        list,
        host: host.unwrap_or_default(),
        at: api.catalog.time_of_day(),
        hashes: Arc::new(Mutex::new(hashes)),
    };
    Ok(zip_stream::respond(name, archive).await)
}

struct Archive {
    api: Api,
    downloads: Vec<Download>,
    list: Option<String>,
    host: String,
    at: Timestamp,
    /// The hash of each download, once it has been sent.
    hashes: Arc<Mutex<Vec<String>>>,
}

enum Item {
    Download(usize),
    /// One of [`Archive::documents`].
    Document(usize),
}

impl Archive {
    /// The paths and texts of the files that follow the media.
    fn documents(&self) -> Vec<(String, String)> {
        let Some(list) = &self.list else {
            return Vec::new();
        };
        let hashes = self.hashes.lock();
        let files = self.downloads.iter().zip(&*hashes);
        let files: Vec<_> = files
            .map(|(download, hash)| NewMhlEntry {
                path: download.path.clone(),
                size_bytes: download.size_bytes,
                hashes: vec![(ALGORITHM, hash.clone())],
                previous_path: None,
            })
            .collect();

        let hashed_at = self.at.to_string();
        let checksums = NewChecksumFile {
            files: &files,
            known: &[],
            hashed_at: &hashed_at,
            host: &self.host,
            version: env!("CARGO_PKG_VERSION"),
        };
        let checksums = mhl::write_ignoring(&checksums, UNVERIFIED_PATTERNS);
        let time = hashed_at.split(['.', 'Z']).next().unwrap_or_default();
        let name = format!("0001_pull_{}Z.mhl", time.replace('T', "_").replace(':', ""));
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(checksums.as_bytes());
        let chain = mhl::chain(None, 1, &name, &c4.text()).expect("a new chain is valid");

        vec![
            (LIST_NAME.to_owned(), list.clone()),
            (format!("{CHECKSUM_FOLDER}/{name}"), checksums),
            (format!("{CHECKSUM_FOLDER}/ascmhl_chain.xml"), chain),
        ]
    }
}

impl Contents for Archive {
    type Item = Item;

    fn entries(&self) -> Box<dyn Iterator<Item = (Entry, Item)> + Send + '_> {
        let entry = |path: String, size_bytes: u64| Entry {
            path,
            size_bytes,
            modified_at: self.at,
        };
        let downloads = self.downloads.iter().enumerate();
        let downloads = downloads
            .map(move |(index, it)| (entry(it.path.clone(), it.size_bytes), Item::Download(index)));
        let documents = self.documents().into_iter().enumerate();
        let documents = documents.map(move |(index, (path, text))| {
            (entry(path, text.len() as u64), Item::Document(index))
        });
        Box::new(downloads.chain(documents))
    }

    fn open(
        &self,
        _: &Entry,
        item: Item,
    ) -> BoxFuture<'_, Result<BoxStream<'static, io::Result<Bytes>>, Error>> {
        Box::pin(async move {
            let index = match item {
                Item::Download(index) => index,
                Item::Document(index) => {
                    let (_, text) = self.documents().swap_remove(index);
                    return Ok(stream::iter([Ok(Bytes::from(text))]).boxed());
                }
            };

            let mut bytes = self.downloads[index].open(&self.api).await?;
            let hashes = Arc::clone(&self.hashes);
            let hashed = async_stream::try_stream! {
                let mut hasher = Hasher::new(ALGORITHM);
                while let Some(part) = bytes.try_next().await? {
                    hasher.update(&part);
                    yield part;
                }
                hashes.lock()[index] = hasher.text();
            };
            Ok(hashed.boxed())
        })
    }
}
