//! Sends a list of files as a ZIP archive, reading only as fast as the client takes it.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use api_types::editing::pull::UNVERIFIED_PATTERNS;
use api_types::library::download::MISSING_FILES_HEADER;
use axum::body::Body;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::access::caller::Caller;
use futures::stream::{Stream, TryStreamExt as _};
use media::archive::zip::{self, Entry};
use media::checksum::mhl::{self, Generation, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use node_base::runtime::blocking;
use protocol::name::{portable, portable_name};
use protocol::time::Timestamp;

use super::list::{Download, List, Supply};
use crate::error::Error;
use crate::library::original;
use crate::state::Api;

/// The central directory is sent in chunks of this size.
const DIRECTORY_CHUNK_BYTES: usize = 64 << 10;

const ALGORITHM: Algorithm = Algorithm::Xxh64;

#[derive(Debug)]
pub(crate) struct Archive {
    list: List,
    at: Timestamp,
    /// The host in its ASC MHL history, if it gets one.
    history_host: Option<String>,
}

impl Archive {
    /// Adds text files that name the missing and the outdated files.
    pub(crate) fn new(api: &Api, mut list: List) -> Self {
        if !list.missing.is_empty() {
            let mut text = "These files could not be included in the ZIP file.\n".to_owned();
            for file in &list.missing {
                text.extend(["\n", &file.name, "\n    ", &file.reason, "\n"]);
            }
            list.files.push(Download::text("MISSING FILES.txt", text));
        }

        let outdated = list.outdated_paths().join("\n");
        if !outdated.is_empty() {
            let text = format!(
                "These files are outdated. Unless new ones are already being rendered, create them again.\n\n{outdated}\n"
            );
            list.files.push(Download::text("OUTDATED FILES.txt", text));
        }

        Self {
            list,
            at: api.catalog.time_of_day(),
            history_host: None,
        }
    }

    /// Adds the ASC MHL history of a pull.
    pub(crate) fn with_history(mut self, api: &Api) -> Self {
        let node = api.catalog.node();
        let host = api.catalog.read(|it| Some(it.node(node)?.name.clone()));
        self.history_host = Some(host.unwrap_or_default());
        self
    }

    /// Records its originals in the audit log, and responds with it. `name` has no extension.
    pub(crate) async fn send(self, api: &Api, by: Caller, name: &str) -> Result<Response, Error> {
        let originals = self.list.files.iter().filter_map(Download::original_of);
        original::record_downloads(api, by, originals.collect::<BTreeSet<_>>()).await?;
        Ok(self.respond(api, name).await)
    }

    /// Like [`Self::send`], for a caller that records the download itself.
    pub(super) async fn respond(self, api: &Api, name: &str) -> Response {
        let archive = Arc::new(self);
        let measured = Arc::clone(&archive);
        let size_bytes = blocking(move || measured.size_bytes()).await;

        let disposition = original::attachment(&format!("{}.zip", portable_name(name)));
        let headers = [
            (header::CONTENT_TYPE, "application/zip".to_owned()),
            (header::CONTENT_DISPOSITION, disposition),
            (header::CONTENT_LENGTH, size_bytes.to_string()),
            (header::CACHE_CONTROL, "private, no-store".to_owned()),
        ];
        let missing = archive.list.missing.len();
        let body = Body::from_stream(archive.written(api.clone()));

        let mut response = (headers, body).into_response();
        if missing > 0 {
            let count = HeaderValue::from(missing);
            response.headers_mut().insert(MISSING_FILES_HEADER, count);
        }
        response
    }

    fn size_bytes(&self) -> u64 {
        // Every hash is as long as that of no bytes.
        let history = self.history(&mut std::iter::repeat(Hasher::new(ALGORITHM).text()));
        let files = self.list.expanded().chain(history.expanded());
        zip::size_bytes(files.map(|file| self.entry(&file)))
    }

    fn written(self: Arc<Self>, api: Api) -> impl Stream<Item = io::Result<Bytes>> {
        async_stream::try_stream! {
            let (mut checksums, mut hashes) = (Vec::new(), Vec::new());
            let mut history = List::default();

            // The history follows the files, because it has their hashes.
            for is_history in [false, true] {
                if is_history {
                    history = self.history(&mut std::mem::take(&mut hashes).into_iter());
                }
                let list = if is_history { &history } else { &self.list };
                for file in list.expanded() {
                    let entry = self.entry(&file);
                    yield Bytes::from(entry.header());

                    let opened = file.open(&api).await;
                    let mut bytes = opened.map_err(|error| io::Error::other(format!("{error:?}")))?;
                    let mut checksum = crc32fast::Hasher::new();
                    let mut hasher = self.history_host.is_some().then(|| Hasher::new(ALGORITHM));
                    while let Some(part) = bytes.try_next().await? {
                        checksum.update(&part);
                        if let Some(hasher) = &mut hasher {
                            hasher.update(&part);
                        }
                        yield part;
                    }

                    let checksum = checksum.finalize();
                    yield Bytes::from(entry.trailer(checksum));
                    checksums.push(checksum);
                    hashes.extend(hasher.as_ref().map(Hasher::text));
                }
            }

            let (mut directory, mut records) = (zip::Directory::default(), Vec::new());
            for (file, checksum) in self.list.expanded().chain(history.expanded()).zip(checksums) {
                records.extend(directory.record(&self.entry(&file), checksum));
                if records.len() >= DIRECTORY_CHUNK_BYTES {
                    yield Bytes::from(std::mem::take(&mut records));
                }
            }
            records.extend(directory.end());
            yield Bytes::from(records);
        }
    }

    fn entry(&self, file: &Download) -> Entry {
        let mut path = portable(&file.path);
        if matches!(file.supply, Supply::EmptyFolder) {
            path.push('/');
        }

        Entry {
            path,
            size_bytes: file.size_bytes,
            modified_at: file.modified_at.unwrap_or(self.at),
        }
    }

    /// The checksum file and the chain, given the hash of each file.
    fn history(&self, hashes: &mut dyn Iterator<Item = String>) -> List {
        let Some(host) = &self.history_host else {
            return List::default();
        };
        let files: Vec<_> = self
            .list
            .expanded()
            .zip(hashes)
            .filter(|(file, _)| !matches!(file.supply, Supply::Text(_)))
            .map(|(file, hash)| NewMhlEntry {
                path: file.path,
                size_bytes: file.size_bytes,
                hashes: vec![(ALGORITHM, hash)],
                previous_path: None,
            })
            .collect();

        let checksums = NewChecksumFile {
            files: &files,
            known: &[],
            hashed_at: &self.at.to_string(),
            host,
            version: env!("CARGO_PKG_VERSION"),
        };
        let first = Generation::new(&checksums, UNVERIFIED_PATTERNS, 1, "pull", None);
        List::from(vec![
            Download::text(&format!("{}/{}", mhl::FOLDER, first.name), first.text),
            Download::text(mhl::CHAIN, first.chain.expect("a new chain is valid")),
        ])
    }
}

/// Responds with the archive of `list`, and records its originals in the audit log.
pub(crate) async fn send(api: &Api, by: Caller, name: &str, list: List) -> Result<Response, Error> {
    Archive::new(api, list).send(api, by, name).await
}
