//! Pure: fits a video to its audio.

use super::probe::{AudioTrack, Probe, Web};

/// Audio that continues for longer than this after the last frame extends the video. Shorter tails
/// are ordinary: recorders don't stop all of their streams at the same instant.
const HOLD_ABOVE_NS: u64 = 500_000_000;
/// Leaving out more audio than this causes a warning. Shorter parts are usually codec padding.
const WARN_ABOVE_NS: u64 = 100_000_000;

const HELD_NOTICE: &str =
    "The audio is longer than the video, so the last frame is held until the audio ends.";

impl AudioTrack {
    /// The codec name of `ipcm` and `fpcm` tracks (ISO/IEC 23003-5).
    pub const ISO_PCM: &'static str = "iso_pcm";
    /// The codec name of 20-bit and 24-bit PCM on Blu-ray and in AVCHD.
    pub const BLURAY_PCM: &'static str = "bluray_pcm";
    /// The codec name of a stereo pair that is read from DV frames.
    pub const DV_PCM: &'static str = "pcm_dv";

    /// Marks the track as one that no worker decodes, by putting `reason` before its codec name.
    pub fn skip(&mut self, reason: &str) {
        self.codec = format!("{reason}-{}", self.codec);
    }
}

impl Probe {
    /// Adds a remark that is also a warning.
    pub fn warn(&mut self, text: String) {
        self.warnings.push(text.clone());
        self.notices.push(text);
    }

    /// Holds the last frame if the audio ends much later, and warns about audio that is left out.
    /// Both times are relative to the start of the first frame.
    pub fn fit_to_audio(&mut self, start_ns: i64, end_ns: i64) {
        if start_ns < 0 && start_ns.unsigned_abs() > WARN_ABOVE_NS {
            self.warn(format!(
                "The audio starts {} before the first frame. That part is left out.",
                seconds(start_ns.unsigned_abs())
            ));
        }
        let (rate, own) = (self.video.frame_rate, self.video.frames);
        let end_ns = u64::try_from(end_ns).unwrap_or(0);
        let tail_ns = end_ns.saturating_sub(rate.frame_to_ns(own));
        if tail_ns > HOLD_ABOVE_NS {
            // Timestamps are rounded to milliseconds, which must not add a frame.
            let end_ns = end_ns - 1_000_000;
            let nearest = rate.ns_to_frame(end_ns);
            let frames = nearest + u64::from(rate.frame_to_ns(nearest) < end_ns);
            self.set_held_frames(frames - own);
            self.notices.push(HELD_NOTICE.to_owned());
            if !self.web.entries.is_empty() {
                self.web = Web {
                    refused: Some("its audio is longer than its video".to_owned()),
                    ..Web::default()
                };
            }
        } else if tail_ns > WARN_ABOVE_NS {
            self.warn(format!(
                "The audio continues for {} after the last frame. That part is left out.",
                seconds(tail_ns)
            ));
        }
    }

    /// Number of frames before the held ones.
    pub fn frames_before_hold(&self) -> u64 {
        self.video.frames.saturating_sub(self.video.held_frames)
    }

    /// Changes the number of held frames, and with it the length of the video.
    pub fn set_held_frames(&mut self, held: u64) {
        let frames = self.frames_before_hold() + held;
        let video = &mut self.video;
        let (old_ns, new_ns) = (
            video.frame_rate.frame_to_ns(video.frames),
            video.frame_rate.frame_to_ns(frames),
        );
        video.duration_ns = (video.duration_ns + new_ns).saturating_sub(old_ns);
        video.frames = frames;
        video.held_frames = held;
    }
}

/// Formats a duration in tenths of a second, such as `1.5 s`.
fn seconds(ns: u64) -> String {
    let tenths = ns.saturating_add(50_000_000) / 100_000_000;
    format!("{}.{} s", tenths / 10, tenths % 10)
}
