//! Chooses between a frame of a card's shot and a file of the card at the same path.
//!
//! A card has both if frames were also uploaded as files, as in an outage. The later upload counts.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::upload::card::Card;
use node_base::listing::frames::split;
use protocol::id::VideoId;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::Frame;

use crate::library::sequence::frames::Frames;
use crate::state::Api;

/// The files and frames that a download of a card leaves out.
#[derive(Debug, Default)]
pub(crate) struct FrameChoice {
    /// The paths at which a shot has a later frame.
    pub(crate) superseded_files: BTreeSet<String>,
    /// The frames of each shot for which the card has a later file.
    pub(crate) superseded_frames: BTreeMap<VideoId, BTreeSet<FrameNumber>>,
}

impl FrameChoice {
    pub(crate) async fn of(
        api: &Api,
        catalog: &Catalog,
        permissions: &Permissions,
        card: &Card,
    ) -> Self {
        let mut choice = Self::default();
        let mut older: BTreeMap<VideoId, Vec<_>> = BTreeMap::new();
        for (path, file) in loose_frames(catalog, permissions, card) {
            if file.is_older {
                let files = older.entry(file.shot).or_default();
                files.push((path, file.number));
            } else {
                let frames = choice.superseded_frames.entry(file.shot).or_default();
                frames.insert(file.number);
            }
        }

        for (shot, mut files) in older {
            // An older file fills a gap in the shot. A download lists an unreadable shot as missing.
            if let Ok(frames) = Frames::of(api, shot).await {
                files.retain(|(_, number)| frames.list.get(*number).is_some_and(Frame::has_file));
            }
            let paths = files.into_iter().map(|(path, _)| path);
            choice.superseded_files.extend(paths);
        }
        choice
    }
}

/// A file of a card whose path matches the pattern of one of its shots.
struct LooseFrame {
    shot: VideoId,
    number: FrameNumber,
    /// Whether the file was reported before the shot.
    is_older: bool,
}

/// The loose frames of a card that the client can see, by their paths.
fn loose_frames(
    catalog: &Catalog,
    permissions: &Permissions,
    card: &Card,
) -> BTreeMap<String, LooseFrame> {
    let mut reported = BTreeMap::new();
    let mut shots: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for record in catalog.manifest(card.id) {
        let entry = &record.entry;
        reported.insert(entry.path.as_str(), record.reported_at);
        if let Some(video) = catalog.confirmed_sequence(entry)
            && permissions.sees(video.project)
            && let Some(pattern) = entry.pattern()
        {
            let in_folder = shots.entry(split(&entry.path).0).or_default();
            in_folder.push((pattern, video.id, record.reported_at));
        }
    }

    let empty = card
        .empty
        .iter()
        .map(|path| (path.as_str(), card.created_at));
    catalog
        .files_of_card(card.id)
        .filter(|(_, file)| permissions.sees(file.project))
        .map(|(path, file)| (path, file.created_at))
        .chain(empty)
        .filter_map(|(path, created_at)| {
            let (folder, name) = split(path);
            let frame = shots.get(folder)?.iter().find_map(|(pattern, shot, at)| {
                Some(LooseFrame {
                    shot: *shot,
                    number: pattern.number_of(name)?,
                    is_older: at >= reported.get(path).unwrap_or(&created_at),
                })
            })?;
            Some((path.to_owned(), frame))
        })
        .collect()
}
