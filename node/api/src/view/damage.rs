//! The warnings of videos and their outputs about lost or damaged frames.

use catalog::Catalog;
use catalog::editing::stringout::render::RenderedPiece;
use catalog::editing::stringout::timeline::Timeline;
use catalog::library::video::Video;
use catalog::render::generation::{Generation, UnitState};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;

use super::sequence::shown_generation;

pub(super) const ALL_FRAMES: FrameRange = FrameRange {
    start: 0,
    end: u64::MAX,
};
/// Maximum number of damaged ranges in a warning.
const LISTED_MAX: usize = 5;

/// The warning that locates the damage that the pieces of `generation` have found.
pub(super) fn of_video(video: &Video, generation: &Generation) -> Option<String> {
    let spans = within(generation.damage().collect(), ALL_FRAMES);
    describe(video.probe.as_deref()?, &spans)
}

/// The warnings of an output that shows `frames` of `video`, and was rendered as `files`.
///
/// The video's damage counts too, because copied frames aren't decoded, and an output without a
/// file plays the video's renditions.
pub(super) fn of_output(
    catalog: &Catalog,
    video: &Video,
    frames: FrameRange,
    files: &[&Generation],
) -> Vec<String> {
    let Some(probe) = video.probe.as_deref() else {
        return Vec::new();
    };

    let renders = files
        .iter()
        .copied()
        .chain(shown_generation(catalog, video));
    let found = renders
        .flat_map(Generation::damage)
        .chain(probe.found.damage);
    let damage = describe(probe, &within(found.collect(), frames));

    let mut units = files.iter().flat_map(|file| file.units.values());
    let held = units.any(has_bad_frames).then(|| {
        "Some frames of the image sequence can't be shown. The previous frame is held.".to_owned()
    });

    damage.into_iter().chain(held).collect()
}

/// The warnings of the items of `timeline`. `pieces` is empty until it is rendered.
pub(super) fn of_timeline(
    catalog: &Catalog,
    timeline: &Timeline,
    pieces: &[RenderedPiece],
) -> Vec<String> {
    let position = |frame: u64| pieces.partition_point(|piece| piece.record.start < frame);

    let mut warnings = Vec::new();
    for (number, item) in (1_u64..).zip(&timeline.items) {
        if let Some(source) = &item.source
            && source.kind != ItemKind::Audio
            && let Some(video) = catalog.video(source.video)
        {
            let own = &pieces[position(item.record.start)..position(item.record.end)];
            let files: Vec<&Generation> = own.iter().map(|piece| &*piece.generation).collect();
            for warning in of_output(catalog, video, source.conform.source, &files) {
                warnings.push(format!("Item {number} ({}): {warning}", source.name));
            }
        }
    }
    warnings
}

fn has_bad_frames(unit: &UnitState) -> bool {
    match unit {
        UnitState::Pending => false,
        UnitState::Rendered { totals, .. } | UnitState::Published { totals } => {
            totals.bad_frames > 0
        }
    }
}

/// The parts of `spans` within `frames`, in order and without overlaps. Each span is its first and
/// last frame.
fn within(mut spans: Vec<(u32, u32)>, frames: FrameRange) -> Vec<(u64, u64)> {
    spans.sort_unstable();

    let mut merged: Vec<(u64, u64)> = Vec::new();
    for (first, last) in spans {
        let first = u64::from(first).max(frames.start);
        let last = u64::from(last).min(frames.end.saturating_sub(1));
        match merged.last_mut() {
            _ if first > last => {}
            Some((_, previous)) if first <= *previous => *previous = last.max(*previous),
            _ => merged.push((first, last)),
        }
    }
    merged
}

fn describe(probe: &Probe, spans: &[(u64, u64)]) -> Option<String> {
    if spans.is_empty() {
        return None;
    }

    let rate = probe.video.frame_rate;
    let clock = Clock::of(probe).filter(|_| probe.timecode.is_some());
    let time = |frame: u64| protocol::time::clock(rate.frame_to_ns(frame) / 1_000_000);
    let timecodes = |first: u64, last: u64| match &clock {
        None => String::new(),
        Some(clock) if first == last => format!(" (timecode {})", clock.at(first)),
        Some(clock) => format!(" (timecode {} to {})", clock.at(first), clock.at(last)),
    };
    let mut spans: Vec<String> = spans
        .iter()
        .map(|&(first, last)| match (time(first), time(last)) {
            (from, to) if from == to => format!("at {from}{}", timecodes(first, last)),
            (from, to) => format!("between {from} and {to}{}", timecodes(first, last)),
        })
        .collect();
    spans.dedup();

    let more = if spans.len() > LISTED_MAX {
        " and later"
    } else {
        ""
    };
    spans.truncate(LISTED_MAX);
    let audio = if probe.audio.is_empty() {
        ""
    } else {
        ", and the audio can be silent"
    };

    let spans = spans.join(", ");
    Some(format!(
        "The original is damaged {spans}{more}. Frames there are repeated or incomplete{audio}."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_that_several_renders_found_is_listed_once() {
        let spans = vec![(30, 60), (0, 4), (8, 14), (12, 20), (50, 55)];
        let frames = FrameRange { start: 10, end: 50 };
        assert_eq!(within(spans, frames), [(10, 20), (30, 49)]);
    }
}
