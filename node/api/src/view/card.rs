//! Converts camera cards and their files into response bodies.

use std::sync::Arc;

use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::library::video::Video;
use catalog::upload::card::Card;
use protocol::http as body;
use protocol::upload::card::File;

use super::video::status;

pub(crate) fn card(
    catalog: &Catalog,
    rights: &Permissions,
    card: &Card,
) -> body::upload::card::Card {
    let mut shown = body::upload::card::Card {
        id: card.id,
        name: card.name.clone(),
        created_at: card.created_at,
        videos: 0,
        other_files: card.empty.len() as u64,
        size_bytes: 0,
    };
    let files = catalog.files_of_card(card.id);
    for (_, file) in files.filter(|(_, file)| rights.sees(*file.project)) {
        if file.is_kept {
            shown.other_files += 1;
        } else {
            shown.videos += 1;
        }
        shown.size_bytes += file.size_bytes;
    }
    shown
}

/// The files of a card, grouped by the clip they belong to.
pub(crate) fn contents(
    catalog: &Catalog,
    rights: &Permissions,
    card: &Card,
) -> body::upload::card::CardContents {
    let empty = card.empty.iter().map(|path| (path.as_str(), None));
    let kept = catalog.files_of_card(card.id);
    let kept = kept.filter(|(_, video)| rights.sees(*video.project));
    let mut files: Vec<(&str, Option<&Arc<Video>>)> = empty
        .chain(kept.map(|(path, video)| (path, Some(video))))
        .collect();
    files.sort_by_key(|(path, _)| *path);
    let shapes: Vec<File<'_>> = (files.iter())
        .map(|&(path, video)| File {
            path,
            size_bytes: video.map_or(0, |video| video.size_bytes),
        })
        .collect();
    let shown = |indexes: Vec<usize>| {
        let shown = indexes.into_iter().map(|index| {
            let (path, video) = files[index];
            body::upload::card::CardFile {
                path: path.to_owned(),
                size_bytes: shapes[index].size_bytes,
                id: video.map(|video| video.id),
                status: video.map(|video| status(video.status)),
                blake3: video.and_then(|video| Some(video.blob?.to_string())),
            }
        });
        shown.collect()
    };
    let sorted = protocol::upload::card::sort(&shapes);
    body::upload::card::CardContents {
        card: self::card(catalog, rights, card),
        recordings: (sorted.recordings.into_iter())
            .map(|recording| body::upload::card::Recording {
                parts: shown(recording.parts),
                sidecars: shown(recording.sidecars),
            })
            .collect(),
        others: shown(sorted.others),
    }
}
