//! Describes spanned recordings: the parts of a video, and the video of a part.

use std::collections::BTreeMap;

use api_types::library::video::VideoPart;
use catalog::Catalog;
use catalog::archive::Tier;
use catalog::library::video::Video;
use protocol::id::{NodeId, VideoId};
use protocol::safety::{OriginalSafety, SafetyState};
use protocol::upload::card::Recording;

use crate::state::LiveStats;

/// The video that `file` is a part of, unless it is in the trash or in another project.
pub(crate) fn owner<'a>(catalog: &'a Catalog, file: &Video) -> Option<&'a Video> {
    let owners = file.span().owners.iter().rev();
    let mut owners = owners.filter_map(|id| catalog.video(*id));
    let owner = owners.find(|owner| owner.project == file.project)?;
    Some(owner)
}

pub(super) fn parts(catalog: &Catalog, video: &Video) -> Vec<VideoPart> {
    let parts = catalog.sources(video).skip(1).map(|file| VideoPart {
        id: file.id,
        filename: file.filename.clone(),
        size_bytes: file.size_bytes,
    });
    parts.collect()
}

/// The safety of the least protected file of a video.
pub(super) fn safety(
    catalog: &Catalog,
    video: &Video,
    figures: &LiveStats,
) -> Option<OriginalSafety> {
    let is_online = &|node: NodeId| figures.reachable.contains(&node);
    let danger = |safety: &OriginalSafety| match safety.state {
        SafetyState::Safe | SafetyState::External => u8::from(safety.is_single_copy),
        SafetyState::AtRisk => 2,
        SafetyState::Unreachable => 3,
        SafetyState::Lost => 4,
    };
    let mut worst = catalog.safety(video, is_online)?;
    for part in catalog.sources(video).skip(1) {
        if let Some(safety) = catalog.safety(part, is_online)
            && danger(&safety) > danger(&worst)
        {
            let detail = format!(
                "This concerns the part {:?}. {}",
                part.filename, safety.detail
            );
            worst = OriginalSafety { detail, ..safety };
        }
    }
    if worst.state == SafetyState::AtRisk || video.tier() == Tier::Restoring {
        let room = |node: NodeId| figures.room_bytes(node);
        let mut files = catalog.sources(video);
        if let Some(why) = files.find_map(|file| catalog.waiting_for_space(file, &room)) {
            worst.detail = format!("{} {why}", worst.detail);
        }
    }
    Some(worst)
}

/// Says that a video is waiting for its other files. A joined probe has a remark of its own.
pub(super) fn notice(video: &Video) -> Option<String> {
    let span = video.span();
    if video.is_joining() {
        Some("The files of this recording are being joined.".to_owned())
    } else if span.is_held {
        Some("Rendering is waiting for the other files of this recording.".to_owned())
    } else {
        None
    }
}

/// Merges the recordings of a card that were joined, but that their names and sizes don't group.
/// `file` returns the file with an index.
pub(super) fn regroup<'a>(
    mut recordings: Vec<Recording>,
    file: impl Fn(usize) -> Option<&'a Video>,
) -> Vec<Recording> {
    let first = |recording: &Recording| file(*recording.parts.first()?);
    let starts: BTreeMap<VideoId, usize> = recordings
        .iter()
        .enumerate()
        .filter_map(|(at, recording)| Some((first(recording)?.id, at)))
        .collect();
    for at in 0..recordings.len() {
        let Some(video) = first(&recordings[at]) else {
            continue;
        };
        for &from in video.span().parts.iter().filter_map(|id| starts.get(id)) {
            let later = std::mem::take(&mut recordings[from]);
            recordings[at].parts.extend(later.parts);
            recordings[at].sidecars.extend(later.sidecars);
        }
    }
    recordings.retain(|recording| !recording.parts.is_empty());
    recordings
}
