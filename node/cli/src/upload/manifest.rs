//! Compares a folder with its card by whole hashes, and sends the card's manifest.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;

use futures::StreamExt as _;
use node_base::runtime::blocking;
use protocol::http::upload::card::{CardFile, ExpectedFile, ExpectedFiles};
use protocol::id::BlobHash;
use reqwest::Method;

use super::FILES_AT_ONCE;
use super::folder::{Folder, Item};
use crate::client::Client;
use crate::progress::Bars;
use crate::table;

/// Sends the manifest, and sets the hash of each item for which the card has a `known` file. Returns
/// whether the node has recorded it all, which older clusters can't.
pub(super) async fn send(
    client: &Client,
    bars: &Bars,
    folder: &mut Folder,
    key: &str,
    known: &BTreeMap<&str, &CardFile>,
) -> bool {
    let is_stored = |path: &str| {
        let file = known.get(path);
        file.is_some_and(|file| file.blake3.is_some() || file.id.is_none())
    };
    let (mut stored, added): (Vec<ExpectedFile>, Vec<ExpectedFile>) = folder
        .listing
        .iter()
        .cloned()
        .partition(|file| file.size_bytes > 0 && is_stored(&file.path));

    // The new files go first, because hashing the others can take long.
    let mut request = ExpectedFiles {
        key: key.to_owned(),
        project: folder.manifest.project,
        files: added,
        empty_folders: folder.empty_folders.clone(),
    };
    let is_recorded = post(client, &request).await;
    if stored.is_empty() {
        return is_recorded;
    }

    let files = table::count(stored.len() as u64, "file");
    bars.detail(&format!("Comparing {files} with the card {}", folder.name));
    let mut work = Vec::new();
    for item in &mut folder.items {
        if item.card_path().is_some_and(is_stored) {
            work.push(set_hash(item));
        }
    }
    let running = futures::stream::iter(work).buffer_unordered(FILES_AT_ONCE);
    running.collect::<()>().await;

    let items = folder.items.iter();
    let hashes: BTreeMap<&str, BlobHash> = items
        .filter_map(|item| Some((item.card_path()?, item.reported_hash())))
        .collect();
    for file in &mut stored {
        file.blake3 = hashes.get(file.path.as_str()).copied();
    }
    request.files = stored;
    is_recorded && post(client, &request).await
}

async fn post(client: &Client, request: &ExpectedFiles) -> bool {
    let posted = client.change(Method::POST, "/cards/manifest", request);
    Box::pin(posted).await.is_ok()
}

async fn set_hash(item: &mut Item) {
    item.hash = hash_of(&item.path).await;
}

/// `None` if the file can't be read.
pub(super) async fn hash_of(path: &Path) -> Option<BlobHash> {
    let path = path.to_owned();
    blocking(move || {
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(File::open(path).ok()?).ok()?;
        Some(BlobHash::from(hasher.finalize()))
    })
    .await
}
