//! Pure: decides whether the source video is published without re-encoding, and where it is cut.
//!
//! A copy can only be cut at keyframes of the source. The lower renditions are encoded anyway, so
//! they are cut at the same frames, and players can switch between all renditions.

use protocol::format_level::FormatLevel;
use protocol::media::probe::Probe;
use protocol::media::{KeepTop, Ladder, Rendition, SHORTEST_SEGMENT_MS};

use crate::legacy::texts;

/// The source is copied only if its bit rate is at most this multiple of the ladder rung's. Players
/// with a slower connection use the lower renditions.
const KBPS_MULTIPLE: u32 = 4;

/// Returns the first frame of each segment if the top rendition can be a copy of the source.
///
/// # Errors
///
/// The reason why it must be encoded, worded to follow "because". The text is empty if no copy
/// would be expected.
pub(crate) fn cuts(
    ladder: &Ladder,
    probe: &Probe,
    renditions: &[Rendition],
    level: FormatLevel,
) -> Result<Vec<u64>, String> {
    let video = &probe.video;
    if ladder.keep_top == KeepTop::Never || video.codec != "h264" {
        return Err(String::new());
    }
    if let Some(refused) = &probe.web.refused {
        return Err(refused.clone());
    }
    let [top, _, ..] = renditions else {
        return Err(texts::NO_SMALLER_RENDITION.at(level, &[]));
    };
    if top.resolution != video.coded || top.resolution != video.display {
        return Err(texts::OTHER_RESOLUTION.at(level, &[&video.coded, &top.resolution]));
    }
    if !video.random_access || video.variable_frame_rate || video.hdr {
        return Err(texts::NOT_SEEKABLE.at(level, &[]));
    }
    let most = top.video_kbps.saturating_mul(KBPS_MULTIPLE);
    if probe.web.kbps > most {
        return Err(texts::BIT_RATE_TOO_HIGH.at(level, &[&probe.web.kbps, &most]));
    }
    segments(ladder, probe, level)
}

/// Chooses segments of about the target length, starting only at the source's entry points.
fn segments(ladder: &Ladder, probe: &Probe, level: FormatLevel) -> Result<Vec<u64>, String> {
    let rate = probe.video.frame_rate;
    let target = rate.frames_in_ms(ladder.segment_ms.into());
    // Never shorter than a GOP: the encoder needs a full GOP between two keyframes.
    let gop = rate.frames_in_ms(ladder.gop_ms.into());
    let (least, most) = (gop.max(target / 3), target + target / 3);
    let shortest = rate.frames_in_ms(SHORTEST_SEGMENT_MS);
    let frames = probe.video.frames;
    let entries = &probe.web.entries;
    if entries.first() != Some(&0) {
        return Err(texts::NO_FIRST_KEYFRAME.at(level, &[]));
    }
    let mut cuts = vec![0];
    let mut from = 0;
    while frames - from > most {
        let later = entries.partition_point(|entry| u64::from(*entry) <= from);
        let later = entries.iter().skip(later).map(|entry| u64::from(*entry));
        let next = later
            .clone()
            .take_while(|entry| *entry <= from + most)
            .filter(|entry| *entry >= from + least && entry + shortest <= frames)
            .min_by_key(|entry| entry.abs_diff(from + target));
        let Some(next) = next else {
            let next = later.clone().find(|entry| *entry >= from + least);
            let ms = rate.frame_to_ns(next.unwrap_or(frames) - from) / 1_000_000;
            let (s, tenths) = (ms / 1000, ms / 100 % 10);
            return Err(texts::KEYFRAMES_TOO_FAR_APART.at(level, &[&s, &tenths]));
        };
        cuts.push(next);
        from = next;
    }
    Ok(cuts)
}

/// Returns the frames, from the first of `cuts` up to `end`, at which every rendition has a
/// keyframe. These are the cuts, plus those of the source's entry points (`entries`) that are at
/// least `apart` frames from each other. No other keyframes are allowed, so that keyframes line up
/// across renditions.
pub(crate) fn keys(entries: &[u32], cuts: &[u64], end: u64, apart: u64) -> Vec<u64> {
    let mut keys = Vec::new();
    let ends = cuts.iter().skip(1).copied().chain([end]);
    for (&start, end) in cuts.iter().zip(ends) {
        keys.push(start);
        let mut last = start;
        let first = entries.partition_point(|entry| u64::from(*entry) <= start);
        for entry in entries.iter().skip(first).map(|entry| u64::from(*entry)) {
            if entry + apart > end {
                break;
            }
            if entry >= last + apart {
                keys.push(entry);
                last = entry;
            }
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use protocol::media::{Resolution, VideoCodec};

    use super::*;
    use crate::render::plan::tests::probe;

    fn top(kbps: u32) -> Vec<Rendition> {
        let rendition = |name: &str, width, height| Rendition {
            name: name.to_owned(),
            resolution: Resolution { width, height },
            video_kbps: kbps,
            skipped: 0,
            codec: VideoCodec::H264,
        };
        vec![rendition("1080p", 1920, 1080), rendition("720p", 1280, 720)]
    }

    /// The cuts of a 30-second source at 30 frames per second.
    fn kept(entries: &[u32]) -> Result<Vec<u64>, String> {
        let mut probe = probe();
        probe.video.frames = 900;
        probe.web.entries = entries.to_vec();
        probe.web.kbps = 14_000;
        cuts(&ladder(), &probe, &top(5000), FormatLevel::SIXTH)
    }

    fn ladder() -> Ladder {
        Ladder {
            keep_top: KeepTop::Auto,
            ..Ladder::default()
        }
    }

    #[test]
    fn segments_begin_at_source_keyframes() {
        let every = |frames: u32| (0..900 / frames).map(|n| n * frames).collect::<Vec<_>>();
        assert_eq!(kept(&every(30)).unwrap(), [0, 180, 360, 540, 720]);
        assert_eq!(kept(&every(50)).unwrap(), [0, 200, 400, 600, 800]);
        // Keyframes at scene cuts: choose those closest to six seconds.
        let uneven = [
            0, 60, 77, 137, 197, 230, 290, 350, 410, 470, 530, 590, 650, 710, 770, 830,
        ];
        assert_eq!(kept(&uneven).unwrap(), [0, 197, 350, 530, 710]);
        // No short segment at the end.
        let late: Vec<u32> = every(30).into_iter().chain([895]).collect();
        assert_eq!(kept(&late).unwrap().last(), Some(&720));
    }

    #[test]
    fn keyframes_are_those_of_the_source_at_a_minimum_distance() {
        let entries = [0, 60, 77, 137, 197, 230, 290, 350];
        let found = keys(&entries, &[0, 197], 370, 28);
        assert_eq!(found, [0, 60, 137, 197, 230, 290]);
        assert_eq!(keys(&entries, &[197], 370, 200), [197]);
        assert_eq!(keys(&[0, 10, 20], &[0], 30, 10), [0, 10, 20]);
        assert_eq!(keys(&[], &[5], 30, 10), [5]);
    }

    #[test]
    fn the_reason_for_encoding_is_reported() {
        let refused = |entries: &[u32]| kept(entries).unwrap_err();
        assert_eq!(
            refused(&[0, 300, 600]),
            "its key pictures lie up to 10.0 s apart"
        );
        assert_eq!(
            refused(&[0, 180]),
            "its key pictures lie up to 24.0 s apart"
        );
        assert!(refused(&[30, 180]).contains("first picture"));
        let with = |change: fn(&mut Probe, &mut Ladder)| {
            let (mut probe, mut ladder) = (probe(), ladder());
            probe.web.entries = (0..60).map(|n| n * 30).collect();
            probe.web.kbps = 14_000;
            assert!(cuts(&ladder, &probe, &top(5000), FormatLevel::SIXTH).is_ok());
            change(&mut probe, &mut ladder);
            cuts(&ladder, &probe, &top(5000), FormatLevel::SIXTH).unwrap_err()
        };
        assert_eq!(with(|_, ladder| ladder.keep_top = KeepTop::Never), "");
        assert_eq!(with(|probe, _| probe.video.codec = "hevc".to_owned()), "");
        let sentence = with(|probe, _| probe.web.kbps = 20_001);
        assert_eq!(sentence, "it has 20001 kbit/s, more than 20000");
        let sentence = with(|probe, _| probe.video.coded.width = 1440);
        assert!(sentence.contains("1440x1080"), "{sentence}");
        let sentence = with(|probe, _| probe.web.refused = Some("so".to_owned()));
        assert_eq!(sentence, "so");
        assert!(!with(|probe, _| probe.video.random_access = false).is_empty());
    }
}
