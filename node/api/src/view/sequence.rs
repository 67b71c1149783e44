//! Describes image sequences: their frames, settings and warnings.

use std::sync::Arc;

use api_types::library::sequence as body;
use catalog::Catalog;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use catalog::sequence::Sequence;
use catalog::sequence::pack::PackState;
use protocol::id::NodeId;
use protocol::sequence::FrameNumber;

/// The frame number at `index`; `None` if the video has no frame numbers.
pub(crate) fn frame_number(video: Option<&Arc<Video>>, index: u64) -> Option<FrameNumber> {
    video?.frame_number(index)
}

pub(crate) fn sequence(catalog: &Catalog, video: &Video) -> Option<body::Sequence> {
    let sequence = video.sequence()?;
    Some(body::Sequence {
        pattern: sequence.pattern.to_string(),
        folder: sequence.folder.clone(),
        format: sequence.pattern.format()?,
        frames: video.frame_numbers(),
        files: sequence.files(),
        missing_frames: missing_frames(sequence),
        bad_frames: bad_frames(catalog, video),
        is_updating: catalog.is_updating(video),
        settings: sequence.settings.clone(),
        applied: sequence.applied(),
    })
}

/// The generation whose frames are described.
pub(crate) fn shown_generation<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a Generation> {
    let generation = catalog.generation(video.published.or(video.building)?);
    generation.map(AsRef::as_ref)
}

pub(super) fn bad_frames(catalog: &Catalog, video: &Video) -> u64 {
    shown_generation(catalog, video).map_or(0, Generation::bad_frames)
}

/// Counts the missing files without reading the frame list.
pub(super) fn missing_frames(sequence: &Sequence) -> u64 {
    match (sequence.expected_set(), &sequence.contents) {
        (None, None) => 0,
        (Some(expected), None) => expected.count(),
        (Some(expected), Some(present)) => expected.count_missing(present.numbers, present.files),
        (None, Some(present)) => {
            let step = u64::from(present.step.max(1));
            present
                .numbers
                .frame_count()
                .div_ceil(step)
                .saturating_sub(present.files)
        }
    }
}

pub(super) fn warnings(catalog: &Catalog, video: &Video) -> Vec<String> {
    let Some(sequence) = video.sequence() else {
        return Vec::new();
    };
    let held = |count: u64, one: &str, many: &str| match count {
        0 => None,
        1 => Some(format!("1 frame {one}. The previous frame is held.")),
        _ => Some(format!(
            "{count} frames {many}. The previous frame is held."
        )),
    };
    let has_frames = sequence.contents.is_some();
    let missing = held(missing_frames(sequence), "is missing", "are missing");
    let bad = held(
        bad_frames(catalog, video),
        "can't be shown",
        "can't be shown",
    );
    // Only the last upload: a later one is usually the retry.
    let refused = match catalog.packs_of(video.id).next_back().and_then(Video::pack) {
        Some(pack) if let PackState::Refused { reason } = &pack.state => Some(format!(
            "The last upload added no frames: {}.",
            reason.trim_end_matches('.')
        )),
        _ => None,
    };
    let replaced = catalog.has_newer_sequence(video).then(|| {
        "New frames go to a newer video with the same folder and pattern. To continue this video instead, move the newer one to the trash.".to_owned()
    });
    let previous = catalog.pending_version(video);
    let pending = previous.and_then(|id| catalog.video(id)).map(|previous| {
        format!("A review link would show this as the next version of {}, so a manager has to stack the versions.", previous.filename)
    });
    // Scans have a real frame rate, on which their timecode depends. Renders rarely record one.
    let is_assumed = sequence.pattern.format() == Some(protocol::sequence::Format::Dpx)
        && sequence.applied().is_some_and(|applied| {
            applied.frame_rate_source == protocol::sequence::Source::Assumed
        });
    let rate = is_assumed.then(|| {
        "The frames have no frame rate, so they play at 24 fps. Set it in the settings of the sequence or its project.".to_owned()
    });
    let all = [
        rate,
        missing.filter(|_| has_frames),
        bad,
        refused,
        replaced,
        pending,
    ];
    all.into_iter().flatten().collect()
}

/// The nodes that have the original, which for a sequence means all of its packs.
pub(super) fn holders(catalog: &Catalog, video: &Video) -> Vec<NodeId> {
    if video.sequence().is_none() {
        return video.intact_copies().collect();
    }
    let is_listed = |file: &&Video| file.is_pack_in(&PackState::Listed);
    let mut packs = catalog.packs_of(video.id).filter(is_listed);
    let first = packs.next().into_iter();
    let mut nodes: Vec<NodeId> = first.flat_map(Video::intact_copies).collect();
    for pack in packs {
        nodes.retain(|node| pack.intact_copies().any(|holder| holder == *node));
    }
    nodes
}
