//! Asks a node which card a folder belongs to.

use std::collections::{BTreeMap, BTreeSet};

use node_base::card_manifest::{CardMatch, id_of_key, is_recording};
use node_base::upload_client::Finished;
use protocol::http::upload::card::{Card, CardContents, CardFile, CardFiling};
use protocol::id::{BlobHash, ProjectId, VideoId};

use super::super::client::Client;
use super::super::{Error, Kind};
use super::folder::{Folder, Item};
use super::{cards, manifest};
use crate::progress::Bars;

/// Assigns the folder to its card, and reports the files that the card must have. With
/// `finds_stored`, also records which files the card already has.
pub(super) async fn identify(
    client: &Client,
    bars: &Bars,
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

    // The node leaves out the recordings that it found damaged, or couldn't compare.
    let matched: BTreeSet<&str> = found.stored_paths.iter().map(String::as_str).collect();
    let by_path: BTreeMap<&str, &CardFile> =
        known.iter().map(|file| (&*file.path, *file)).collect();
    let has_manifest = Box::pin(manifest::send(client, bars, folder, &found.key, &by_path)).await;
    warn_of_changed_recordings(folder, &stored);

    let mut reports = compare(folder, &by_path, &|path| {
        !has_manifest && matched.contains(path)
    });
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
        match client.post_json::<Card>("/cards", &filing).await {
            Ok(_) => {}
            // The card would keep a changed recording, and still seem safe.
            Err(error) if error.kind() == Kind::Unreachable && !has_manifest && hash.is_some() => {
                return Err(error);
            }
            // Older nodes reject the fields, and other errors will occur again in the upload itself.
            Err(_) => break,
        }
    }
    for path in &found.unreachable_paths {
        stored.remove(path.as_str());
    }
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

fn warn_of_changed_recordings(folder: &mut Folder, stored: &BTreeMap<&str, (VideoId, BlobHash)>) {
    for item in &folder.items {
        if let Some(path) = item.card_path().filter(|path| is_recording(path))
            && let Some((video, earlier)) = stored.get(path)
            && item.hash.is_some_and(|hash| hash != *earlier)
        {
            folder.warnings.push(format!(
                "Warning: {path} differs from the file that was uploaded earlier, so one of them may be damaged. The earlier one is kept as {video}, in the library or the trash."
            ));
        }
    }
}

/// A path, the video that is stored there, and the hash of the folder's file.
type Report = (String, Option<VideoId>, Option<BlobHash>);

/// Finds the files that the card wrongly takes for current or for outdated. A changed recording is
/// included only if it `needs_report`, because the manifest normally has its hash.
fn compare(
    folder: &Folder,
    known: &BTreeMap<&str, &CardFile>,
    needs_report: &dyn Fn(&str) -> bool,
) -> Vec<Report> {
    let items = folder.items.iter();
    let items = items.filter_map(|item| Some((item.location.as_ref()?, Some(item))));
    let empty = folder.empty.iter().map(|location| (location, None));
    let mut reports = Vec::new();
    for (location, item) in items.chain(empty) {
        let Some(file) = known.get(&*location.path) else {
            continue;
        };
        let hash = item.map_or_else(|| BlobHash::of(b""), Item::reported_hash);
        let is_same = Some(hash.to_string()) == file.blake3;
        let is_compared = match file.id {
            Some(_) => {
                file.blake3.is_some()
                    && (!is_recording(&file.path) || needs_report(&file.path) || is_same)
            }
            None => item.is_some(),
        };
        if !is_compared {
            continue;
        }
        if file.is_outdated || !is_same {
            reports.push((file.path.clone(), file.id, Some(hash)));
        }
    }
    // Older nodes may reject a report without a video, which must not prevent the others.
    reports.sort_by_key(|(_, video, _)| video.is_none());
    reports
}

/// The video that the card already has for this file, if the hashes of the whole files are equal.
pub(super) fn find_stored(item: &Item) -> Option<Finished> {
    let (video, hash) = item.stored?;
    (item.hash? == hash).then_some(Finished {
        video,
        hash,
        was_there: true,
        was_sent: false,
        storage: None,
    })
}
