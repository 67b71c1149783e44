//! Pure: syncs an audio recording to a video by timecode.

use protocol::media::probe::Probe;
use protocol::media::timecode::{Counting, Timecode};

use crate::sequence::settings::FROM_FRAME_NUMBER;

const SECOND_NS: i128 = 1_000_000_000;
const DAY_NS: i128 = 86_400 * SECOND_NS;
const HOUR_NS: i128 = 3600 * SECOND_NS;
/// Minimum overlap of the recording and the video, unless one of them is shorter than this.
const OVERLAP_MIN_NS: i128 = SECOND_NS;

/// The start of `recording` on the timeline of `video`. Returns `None` if they do not overlap, or
/// if either has no time-of-day timecode.
pub fn start(recording: &Probe, video: &Probe) -> Option<i64> {
    let (audio, footage) = (recorder_clock(recording)?, camera_clock(video)?);
    // The timecode may have wrapped at midnight.
    let apart = (audio - footage + DAY_NS / 2).rem_euclid(DAY_NS) - DAY_NS / 2;
    let start = apart * real_second(video)?.0 / real_second(video)?.1;
    let (audio_ns, video_ns) = (
        i128::from(recording.video.duration_ns),
        i128::from(video.video.duration_ns),
    );
    let together = video_ns.min(start + audio_ns) - start.max(0);
    let shortest = OVERLAP_MIN_NS.min(audio_ns).min(video_ns);
    (together > 0 && together >= shortest).then(|| i64::try_from(start).ok())?
}

/// The recorder's timecode at its first sample, in nanoseconds of timecode.
///
/// At 23.976 frames per second, a second of timecode has 24 frames and lasts slightly longer than a
/// real second. Both sides are therefore compared in timecode rather than real time.
fn recorder_clock(probe: &Probe) -> Option<i128> {
    let samples = i128::from(probe.found.recording.first_sample?);
    let rate = i128::from(probe.audio.first()?.sample_rate.max(1));
    let (num, den) = real_second(probe)?;
    Some(samples * SECOND_NS / rate * den / num)
}

/// The camera's timecode at its first frame, in nanoseconds of timecode.
fn camera_clock(probe: &Probe) -> Option<i128> {
    let rate = probe.video.frame_rate;
    let found = probe.timecode.as_ref();
    let found = found.filter(|it| it.source != FROM_FRAME_NUMBER)?;
    let timecode = Timecode::parse(&found.text, rate).ok()?;
    let (hours, minutes, seconds, frames) = timecode.fields();
    let whole = i128::from((hours * 60 + minutes) * 60 + seconds) * SECOND_NS;
    let clock = whole
        + i128::from(frames) * SECOND_NS / i128::from(timecode.counting().per_second().max(1));
    // Ignore a start of exactly 00:00:00:00 or 01:00:00:00. Cameras and NLEs use these when they
    // have no time-of-day timecode.
    (clock != 0 && clock != HOUR_NS).then_some(clock)
}

/// The real duration of one second of timecode, in seconds, as numerator and denominator.
fn real_second(probe: &Probe) -> Option<(i128, i128)> {
    let rate = probe.video.frame_rate;
    let drop_frame = probe
        .timecode
        .as_ref()
        .is_some_and(|timecode| timecode.drop_frame);
    if drop_frame {
        return Some((1, 1));
    }
    let per_second = Counting::new(rate, false)?.per_second();
    Some((
        i128::from(per_second) * i128::from(rate.den()),
        i128::from(rate.num()),
    ))
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;
    use protocol::media::probe::{AudioTrack, SourceTimecode, VideoTrack};

    use super::*;
    use crate::render::plan::tests::probe;

    const SECOND: i64 = 1_000_000_000;

    fn camera(timecode: &str, rate: (u32, u32), seconds: u64) -> Probe {
        let mut probe = probe();
        probe.video.frame_rate = FrameRate::new(rate.0, rate.1).unwrap();
        probe.video.duration_ns = seconds * SECOND.unsigned_abs();
        probe.timecode = Some(SourceTimecode {
            text: timecode.to_owned(),
            drop_frame: timecode.contains(';'),
            source: "tmcd".to_owned(),
        });
        probe
    }

    /// A recording with timecode at `rate`, starting `samples` after midnight.
    fn recorder(samples: u64, rate: (u32, u32), seconds: u64) -> Probe {
        let rate = FrameRate::new(rate.0, rate.1).unwrap();
        let mut probe = probe();
        probe.video = VideoTrack::plain(rate, seconds * SECOND.unsigned_abs());
        probe.found.recording.first_sample = Some(samples);
        probe.audio = vec![AudioTrack {
            codec: "pcm".to_owned(),
            channels: 2,
            sample_rate: 48_000,
            duration_ns: seconds * SECOND.unsigned_abs(),
            layout: "stereo".to_owned(),
            sample_bits: 24,
            ..AudioTrack::default()
        }];
        probe
    }

    #[test]
    fn a_recording_belongs_to_what_was_shot_beside_it() {
        let recording = recorder(36_000 * 48_000, (25, 1), 60);
        let check = |timecode, expected: Option<i64>| {
            let found = start(&recording, &camera(timecode, (25, 1), 20));
            assert_eq!(found, expected, "{timecode}");
        };
        check("10:00:10:00", Some(-10 * SECOND));
        check("09:59:50:05", Some(10 * SECOND - SECOND / 5));
        check("10:01:00:00", None);
        check("09:59:40:00", None);
        check("22:00:10:00", None);
    }

    /// At 23.976, ten hours of timecode last 36 seconds longer than real time, on both devices.
    #[test]
    fn ntsc_rates_are_compared_in_timecode() {
        let ntsc = (24_000, 1001);
        // 10:00:00:00 as a recorder counts it: 864 000 frames of 2002 samples.
        let recording = recorder(864_000 * 2002, ntsc, 60);
        let found = start(&recording, &camera("10:00:01:00", ntsc, 20));
        assert_eq!(found, Some(-1_001_000_000));
        let mut recording = recorder(36_000 * 48_000, (30_000, 1001), 60);
        recording.timecode = camera("10:00:00;00", (30_000, 1001), 60).timecode;
        let found = start(&recording, &camera("10:00:01;00", (30_000, 1001), 20));
        assert!(
            found.is_some_and(|found| (found + SECOND).abs() < SECOND / 20),
            "{found:?}"
        );
    }

    #[test]
    fn a_take_may_run_over_midnight() {
        let recording = recorder(86_390 * 48_000, (25, 1), 60);
        let found = start(&recording, &camera("00:00:05:00", (25, 1), 20));
        assert_eq!(found, Some(-15 * SECOND));
    }

    #[test]
    fn default_start_timecodes_do_not_match() {
        let recording = recorder(48_000, (25, 1), 60);
        assert_eq!(start(&recording, &camera("00:00:00:00", (25, 1), 20)), None);
        let recording = recorder(3600 * 48_000, (25, 1), 60);
        assert_eq!(start(&recording, &camera("01:00:00:00", (25, 1), 20)), None);
    }
}
