//! Asks a node which card a folder belongs to.

use std::collections::{BTreeMap, BTreeSet};

use api_types::upload::card::{Card, CardContents, CardFile, CardFiling};
use futures::StreamExt as _;
use ingest_plan::UNREADABLE;
use node_base::card_manifest::{
    CardManifest, CardMatch, ManifestFile, file_count, id_of_key, is_recording,
};
use node_base::runtime::blocking;
use protocol::id::{BlobHash, VideoId};
use protocol::upload::card::CardLocation;

use crate::client::Client;
use crate::progress::Bars;
use crate::upload::choices::Choices;
use crate::upload::folder::Folder;
use crate::upload::listing::Listed;
use crate::upload::plan::hash_of;
use crate::upload::{FILES_AT_ONCE, cards};
use crate::{Error, Kind, table};

/// Assigns the folder to its card, reports the files that the card must have, and records which of
/// them it already has.
pub(in crate::upload) async fn identify(
    client: &Client,
    bars: &Bars,
    choices: &Choices<'_>,
    listed: &Listed,
    folder: &mut Folder,
) -> Result<(), Error> {
    let project = choices.project;
    let manifest = CardManifest {
        name: folder.name.clone(),
        project,
        files: samples(listed, folder).await,
    };
    let found: CardMatch = match client.post_json("/cards/match", &manifest).await {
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
    folder.card = Some(found.id);
    let card = id_of_key(&found.key);
    for location in locations(folder) {
        location.card = card;
    }
    for item in &mut folder.items {
        item.card = item.location.is_some().then_some(found.id);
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
    let files = count_files(folder, &paths);
    // A file whose original is lost must be sent again, which repairs it.
    let mut stored: BTreeMap<&str, (VideoId, BlobHash)> = known
        .iter()
        .filter(|file| !file.is_lost)
        .filter_map(|file| Some((&*file.path, (file.id?, file.blake3.as_ref()?.parse().ok()?))))
        .collect();
    let is_emptied = |path: &str| is_recording(path) && stored.contains_key(path);
    for location in folder.empty.iter().filter(|it| is_emptied(&it.path)) {
        folder.warnings.push(format!(
            "Warning: {} is now empty. The recording that was uploaded earlier is kept.",
            location.path
        ));
    }

    // The node leaves out the recordings that it found damaged, or couldn't compare.
    let matched: BTreeSet<&str> = found.stored_paths.iter().map(String::as_str).collect();
    let by_path: BTreeMap<&str, &CardFile> =
        known.iter().map(|file| (&*file.path, *file)).collect();
    Box::pin(add_hashes(bars, folder, &by_path)).await;
    warn_of_changed_recordings(folder, &stored);

    let mut reports = compare(folder, &by_path, &matched);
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
            Err(error) if error.kind() == Kind::Unreachable && hash.is_some() => {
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

    // The node would otherwise store each file of a known card as a duplicate video.
    if !found.stored_paths.is_empty() {
        for item in &mut folder.items {
            let known = item.card_path().and_then(|path| stored.get(path).copied());
            let same = known.filter(|(_, hash)| item.hash == Some(*hash));
            item.stored = same.map(|(video, _)| video);
        }
    }
    Ok(())
}

async fn samples(listed: &Listed, folder: &Folder) -> Vec<ManifestFile> {
    let items = folder.items.iter();
    let mut files: Vec<(String, u64)> = items
        .filter_map(|item| Some((item.card_path()?.to_owned(), item.size_bytes?)))
        .collect();
    // Other files don't identify a card that has recordings, so they needn't be read.
    if files.iter().any(|(path, _)| is_recording(path)) {
        files.retain(|(path, _)| is_recording(path));
    }

    let root = listed.root.clone();
    blocking(move || {
        // A file that cannot be read is reported when its upload fails.
        files
            .iter()
            .filter_map(|(path, size_bytes)| ManifestFile::read(&root, path, *size_bytes).ok())
            .collect::<Vec<_>>()
    })
    .await
}

/// The locations of a folder's files, including the empty ones.
fn locations(folder: &mut Folder) -> impl Iterator<Item = &mut CardLocation> {
    let items = folder.items.iter_mut();
    items
        .filter_map(|item| item.location.as_mut())
        .chain(&mut folder.empty)
}

/// Sets and returns the number of files that the card must have, if it already has files at the
/// paths `stored`.
pub(in crate::upload) fn count_files(folder: &mut Folder, stored: &[&str]) -> u32 {
    let skipped = folder.skipped.values();
    let skipped = skipped.filter(|skipped| skipped.may_hold_data).count();
    // The card lacks the frames, so it must never be reported as safe to erase.
    let missing = skipped + folder.shot_count;

    let paths = locations(folder).map(|location| location.path.as_str());
    let files = file_count(paths.chain(stored.iter().copied()), missing);
    for location in locations(folder) {
        location.files = Some(files);
    }
    files
}

/// Sets the hash of each item for which the card has a `known` file.
async fn add_hashes(bars: &Bars, folder: &mut Folder, known: &BTreeMap<&str, &CardFile>) {
    let is_stored = |path: &str| {
        let file = known.get(path);
        file.is_some_and(|file| file.blake3.is_some() || file.id.is_none())
    };
    let mut work = Vec::new();
    for item in &mut folder.items {
        if item.card_path().is_some_and(is_stored) {
            work.push(async move {
                item.hash = hash_of(&item.path).await;
            });
        }
    }

    if !work.is_empty() {
        let files = table::count(work.len() as u64, "file");
        bars.detail(&format!("Comparing {files} with the library"));
    }
    let running = futures::stream::iter(work).buffer_unordered(FILES_AT_ONCE);
    running.collect::<()>().await;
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
/// included only if the node has `matched` it by its sample.
fn compare(
    folder: &Folder,
    known: &BTreeMap<&str, &CardFile>,
    matched: &BTreeSet<&str>,
) -> Vec<Report> {
    let items = folder.items.iter();
    let items = items.filter_map(|item| Some((item.location.as_ref()?, Some(item))));
    let empty = folder.empty.iter().map(|location| (location, None));
    let mut reports = Vec::new();
    for (location, item) in items.chain(empty) {
        let Some(file) = known.get(&*location.path) else {
            continue;
        };
        let hash = item.map_or_else(|| BlobHash::of(b""), |item| item.hash.unwrap_or(UNREADABLE));
        let is_same = Some(hash.to_string()) == file.blake3;
        let is_compared = match file.id {
            Some(_) => {
                file.blake3.is_some()
                    && (!is_recording(&file.path)
                        || matched.contains(file.path.as_str())
                        || is_same)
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
