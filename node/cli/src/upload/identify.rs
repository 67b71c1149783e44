//! Asks a node which card a folder belongs to.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::Path;

use node_base::card_manifest::{CardMatch, id_of_key, is_recording};
use node_base::runtime::blocking;
use node_base::upload_client::Finished;
use protocol::http::upload::card::{Card, CardContents, CardFile, CardFiling};
use protocol::id::{BlobHash, ProjectId, VideoId};

use super::super::client::Client;
use super::super::{Error, Kind};
use super::cards;
use super::folder::{Folder, Item};

/// Assigns the folder to its card, and counts the files that the card must have. With
/// `finds_stored`, also records which files the card already has.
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
        // The upload itself reports that it can't use the project.
        Err(error) if error.kind() == Kind::Refused || error.code() == "project_not_found" => {
            return Ok(());
        }
        // Older nodes lack this route. Any other error will occur again in the upload itself.
        Err(error) => {
            folder.warnings.push(format!(
                "The node cannot identify {} by its content ({error}), so it is identified by its name and its oldest file.",
                folder.name
            ));
            return Ok(());
        }
    };
    folder.card = found.id;
    let card = id_of_key(&found.key);
    for location in folder.locations() {
        location.card = card;
    }
    for item in &mut folder.items {
        item.card = Some(found.id);
    }
    let contents = match client.fetch(&format!("/cards/{}", found.id), &[]).await {
        Ok(contents) => Some::<CardContents>(contents),
        Err(error) if error.kind() == Kind::NotFound => None,
        Err(error) if error.kind() == Kind::Unreachable => return Err(error),
        // Without permission to read the card, its files can't be counted.
        Err(_) => return Ok(()),
    };
    let known: Vec<&CardFile> = contents.iter().flat_map(cards::files).collect();
    let paths: Vec<&str> = known.iter().map(|file| file.path.as_str()).collect();
    let files = folder.count_files(&paths);
    // A file whose original is lost must be sent again, which repairs it.
    let mut stored: BTreeMap<&str, (VideoId, BlobHash)> = known
        .iter()
        .filter(|file| !file.is_lost)
        .filter_map(|file| Some((&*file.path, (file.id?, file.blake3.as_ref()?.parse().ok()?))))
        .collect();
    let is_emptied = |path: &str| is_recording(path) && stored.contains_key(path);
    for location in folder.empty.iter().filter(|it| is_emptied(&it.path)) {
        folder.warnings.push(format!(
            "Warning: {} is now empty. The card keeps the recording that was uploaded earlier.",
            location.path
        ));
    }
    let mut reports = compare(folder, &known).await;
    if let Some((path, (video, _))) = stored.first_key_value()
        && reports.is_empty()
    {
        // Send the count now, because the upload may add no file that could carry it.
        reports.push(((*path).to_owned(), Some(*video), None));
    }
    for (path, video, hash) in reports {
        let filing = CardFiling {
            key: found.key.clone(),
            name: folder.name.clone(),
            path,
            video,
            project: project.filter(|_| video.is_none()),
            files: Some(files),
            blake3: hash.map(|hash| hash.to_string()),
        };
        // Older nodes reject the fields, and any other error will occur again in the upload itself.
        if client.post_json::<Card>("/cards", &filing).await.is_err() {
            break;
        }
    }
    for path in &found.unreachable_paths {
        stored.remove(path.as_str());
    }
    // The node leaves out the recordings that it found damaged, or couldn't compare.
    let matched: BTreeSet<&str> = found.stored_paths.iter().map(String::as_str).collect();
    stored.retain(|path, _| !is_recording(path) || matched.contains(path));
    if finds_stored && !found.stored_paths.is_empty() {
        for item in &mut folder.items {
            item.stored = item
                .location
                .as_ref()
                .and_then(|location| stored.get(&*location.path).copied());
        }
    }
    Ok(())
}

/// A path, the video that is stored there, and the hash of the folder's file.
type Report = (String, Option<VideoId>, Option<BlobHash>);

/// Finds the files that the card wrongly takes for current or for outdated. Cameras don't rewrite
/// recordings, so these are read only if they are marked as outdated.
async fn compare(folder: &Folder, known: &[&CardFile]) -> Vec<Report> {
    let known: BTreeMap<&str, &CardFile> = known.iter().map(|file| (&*file.path, *file)).collect();
    let items = folder.items.iter();
    let items = items.filter_map(|item| Some((item.location.as_ref()?, Some(&item.path))));
    let empty = folder.empty.iter().map(|location| (location, None));
    let mut reports = Vec::new();
    for (location, path) in items.chain(empty) {
        let Some(file) = known.get(&*location.path) else {
            continue;
        };
        let is_compared = match file.id {
            Some(_) => file.blake3.is_some() && (file.is_outdated || !is_recording(&file.path)),
            None => path.is_some(),
        };
        if !is_compared {
            continue;
        }
        let hash = match path {
            // An unreadable file may have changed, so it gets a hash that matches no content.
            Some(path) => hash_of(path)
                .await
                .unwrap_or_else(|| blake3::Hash::from([0; 32]).into()),
            None => BlobHash::of(b""),
        };
        if file.is_outdated || Some(hash.to_string()) != file.blake3 {
            reports.push((file.path.clone(), file.id, Some(hash)));
        }
    }
    // Older nodes may reject a report without a video, which must not prevent the others.
    reports.sort_by_key(|(_, video, _)| video.is_none());
    reports
}

/// `None` if the file can't be read.
pub(super) async fn hash_of(path: &Path) -> Option<BlobHash> {
    let path = path.to_owned();
    blocking(move || {
        let mut hasher = blake3::Hasher::new();
        std::io::copy(&mut File::open(path).ok()?, &mut hasher).ok()?;
        Some(BlobHash::from(hasher.finalize()))
    })
    .await
}

/// The video that the card already has for this file, if the hashes of the whole files are equal.
pub(super) async fn find_stored(item: &Item) -> Option<Finished> {
    let (video, hash) = item.stored?;
    (hash_of(&item.path).await? == hash).then_some(Finished {
        video,
        hash,
        was_there: true,
        was_sent: false,
        storage: None,
    })
}
