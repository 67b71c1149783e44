//! Asks a node which card a folder belongs to.

use std::collections::BTreeMap;
use std::fs::File;

use node_base::card_manifest::CardMatch;
use node_base::card_manifest::id_of_key;
use node_base::runtime::blocking;
use node_base::upload_client::Finished;
use protocol::http::upload::card::CardContents;
use protocol::id::{BlobHash, ProjectId};

use super::super::client::Client;
use super::super::{Error, Kind};
use super::folder::{Folder, Item};

/// Assigns the folder to its card. With `finds_stored`, also records which files the card already
/// has.
pub(super) async fn identify(
    client: &Client,
    folder: &mut Folder,
    project: Option<ProjectId>,
    finds_stored: bool,
) -> Result<(), Error> {
    folder.manifest.project = project;
    let found: CardMatch = match client.post_json("/cards/match", &folder.manifest).await {
        Ok(found) => found,
        Err(error) if error.kind() == Kind::Unreachable => return Err(error),
        // Older nodes lack this route. Any other error will occur again in the upload itself.
        Err(error) => {
            folder.remarks.push(format!(
                "The node cannot identify {} by its content ({error}), so it is identified by its name and its oldest file.",
                folder.name
            ));
            return Ok(());
        }
    };
    folder.card = found.id;
    let card = id_of_key(&found.key);
    let places = (folder.items.iter_mut()).filter_map(|item| item.place.as_mut());
    for place in places.chain(&mut folder.empty) {
        place.card = card;
    }
    for item in &mut folder.items {
        item.card = Some(found.id);
    }
    if !finds_stored || found.stored_paths.is_empty() {
        return Ok(());
    }
    let contents: CardContents = client.fetch(&format!("/cards/{}", found.id), &[]).await?;
    let stored: BTreeMap<_, _> = (contents.recordings.into_iter())
        .flat_map(|recording| recording.parts.into_iter().chain(recording.sidecars))
        .chain(contents.others)
        .filter_map(|file| Some((file.path, (file.id?, file.blake3?.parse().ok()?))))
        .collect();
    for item in &mut folder.items {
        item.stored = (item.place.as_ref()).and_then(|place| stored.get(&place.path).copied());
    }
    Ok(())
}

/// The video that the card already has for this file, if the hashes of the whole files are equal.
pub(super) async fn find_stored(item: &Item) -> Option<Finished> {
    let (video, hash) = item.stored?;
    let path = item.path.clone();
    let found = blocking(move || {
        let mut hasher = blake3::Hasher::new();
        std::io::copy(&mut File::open(path).ok()?, &mut hasher).ok()?;
        Some(BlobHash::from(hasher.finalize()))
    });
    (found.await? == hash).then_some(Finished {
        video,
        hash,
        was_there: true,
        was_sent: false,
    })
}
