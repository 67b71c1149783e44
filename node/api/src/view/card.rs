//! Lists the files and shots of a camera card.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types as body;
use api_types::upload::card::CardShot;
use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::library::video::Video;
use catalog::upload::card::Card;
use protocol::format_level::FormatLevel;
use protocol::id::CardId;
use protocol::upload::card::{File, Rules};

use super::card_gaps::{Gaps, missing_files};
use crate::upload::card_frames::FrameChoice;

/// The files of a card, grouped by the clip they belong to.
pub(crate) fn contents(
    catalog: &Catalog,
    permissions: &Permissions,
    card: &Card,
    status: body::upload::card::Card,
    warnings: Vec<String>,
    choice: &FrameChoice,
) -> body::upload::card::CardContents {
    let empty = card.empty.iter().map(|path| (path.as_str(), None));
    let stored: Vec<_> = catalog.files_of_card(card.id).collect();
    let kept = stored
        .iter()
        .copied()
        .filter(|(_, video)| permissions.sees(video.project));
    let mut files: Vec<(&str, Option<&Arc<Video>>)> = empty
        .chain(kept.map(|(path, video)| (path, Some(video))))
        .collect();
    files.sort_by_key(|(path, _)| *path);
    let shapes: Vec<File<'_>> = files
        .iter()
        .map(|&(path, video)| File {
            path: path_for_grouping(path, video.is_some_and(|video| video.is_media())),
            size_bytes: video.map_or(0, |video| video.size_bytes),
        })
        .collect();
    let gaps = Gaps::of(catalog, card, &stored);
    let shown = |indexes: Vec<usize>| {
        let shown = indexes.into_iter().map(|index| {
            let (path, video) = files[index];
            let hashed = video.filter(|video| !video.is_unread());
            body::upload::card::CardFile {
                path: path.to_owned(),
                size_bytes: shapes[index].size_bytes,
                id: video.map(|video| video.id),
                status: video.map(|video| super::video::status(video.status)),
                project: video.map(|video| video.project),
                blake3: hashed.and_then(|video| Some(video.blob?.to_string())),
                is_lost: video.is_some_and(|video| catalog.lacks_original(video)),
                is_outdated: gaps.outdated.contains(path),
                is_superseded: choice.superseded_files.contains(path),
            }
        });
        shown.collect()
    };
    let all_files = (catalog.count_paths(card.id) as u64).max(gaps.expected.unwrap_or(0).into());
    let all_shots = catalog.shots_of_card(card.id).count() as u64;
    let mut shots = shots(catalog, permissions, card.id);
    for shot in &mut shots {
        let frames = choice.superseded_frames.get(&shot.video);
        shot.superseded_frames = frames.cloned().unwrap_or_default();
    }
    let sorted = protocol::upload::card::sort(&shapes);
    let recordings =
        super::span::regroup(sorted.recordings, |index| files[index].1.map(Arc::as_ref));
    body::upload::card::CardContents {
        card: status,
        recordings: recordings
            .into_iter()
            .map(|recording| body::upload::card::Recording {
                parts: shown(recording.parts),
                sidecars: shown(recording.sidecars),
            })
            .collect(),
        others: shown(sorted.others),
        missing_files: all_files.saturating_sub(files.len() as u64) + all_shots,
        empty_folders: catalog.empty_folders(card.id).map(str::to_owned).collect(),
        warnings,
        shots,
        missing: missing_files(catalog, permissions, card),
    }
}

/// The stored image sequences of a card that the client can see.
pub(crate) fn shots(catalog: &Catalog, permissions: &Permissions, card: CardId) -> Vec<CardShot> {
    let shots = catalog.manifest(card).filter_map(|record| {
        let video = catalog.confirmed_sequence(&record.entry)?;
        permissions.sees(video.project).then(|| CardShot {
            path: record.entry.path.clone(),
            video: video.id,
            size_bytes: video.media_bytes(),
            superseded_frames: BTreeSet::new(),
        })
    });
    shots.collect()
}

/// Removes the extension of a file that was stored before format level 3 began to import its kind,
/// so that it is still listed as a sidecar or other file, and not as a recording.
fn path_for_grouping(path: &str, is_media: bool) -> &str {
    let imports = |rules: Rules| rules.is_video(path) || rules.is_audio(path);
    let is_new_kind = imports(Rules::Level3) && !imports(Rules::at(FormatLevel::SECOND));
    let dot = path.rfind('.').filter(|_| !is_media && is_new_kind);
    dot.map_or(path, |dot| &path[..=dot])
}
