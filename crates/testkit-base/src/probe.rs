//! Builds probe results.

use protocol::media::probe::{Alpha, AudioTrack, Colour, Found, Geometry, Probe, VideoTrack, Web};
use protocol::media::{FrameRate, Resolution};

/// Builds a [`Probe`]. The default is progressive 8-bit H.264 at 25 fps in MP4, without audio.
///
/// Set less common fields on the result of [`Self::build`].
#[derive(Debug, Clone)]
#[must_use]
pub struct ProbeBuilder(Probe);

impl ProbeBuilder {
    pub fn new(width: u32, height: u32, frames: u64) -> Self {
        let size = Resolution { width, height };
        Self(Probe {
            container: "mp4".to_owned(),
            web: Web::default(),
            video: VideoTrack {
                codec: "h264".to_owned(),
                coded: size,
                display: size,
                pixel_aspect: (1, 1),
                rotation: 0,
                frame_rate: FrameRate::new(25, 1).expect("not zero"),
                variable_frame_rate: false,
                frames,
                duration_ns: duration_ns(frames, 25, 1),
                bit_depth: 8,
                chroma: "4:2:0".to_owned(),
                field_order: "progressive".to_owned(),
                colorimetry: "bt709".to_owned(),
                colour: Colour::default(),
                hdr: false,
                geometry: Geometry::default(),
                alpha: Alpha::default(),
                held_frames: 0,
                resolved_colour: None,
                field_order_source: None,
                is_plain_hevc: false,
                random_access: false,
            },
            audio: Vec::new(),
            timecode: None,
            reel: None,
            found: Found::default(),
            notices: Vec::new(),
            warnings: Vec::new(),
            subtitles: Vec::new(),
        })
    }

    pub fn container(mut self, container: &str) -> Self {
        container.clone_into(&mut self.0.container);
        self
    }

    /// Sets the frame rate to `num / den`, and the duration of the video track to match.
    pub fn frame_rate(mut self, num: u32, den: u32) -> Self {
        let video = &mut self.0.video;
        video.frame_rate = FrameRate::new(num, den).expect("not zero");
        video.duration_ns = duration_ns(video.frames, num, den);
        self
    }

    pub fn random_access(mut self, random_access: bool) -> Self {
        self.0.video.random_access = random_access;
        self
    }

    /// Adds an audio track.
    pub fn audio(mut self, track: AudioTrack) -> Self {
        self.0.audio.push(track);
        self
    }

    pub fn build(self) -> Probe {
        self.0
    }
}

/// A stereo track at 48 kHz, without a language or a label.
pub fn stereo_track(codec: &str, duration_ns: u64) -> AudioTrack {
    AudioTrack {
        codec: codec.to_owned(),
        channels: 2,
        sample_rate: 48_000,
        duration_ns,
        layout: "stereo".to_owned(),
        ..AudioTrack::default()
    }
}

/// Duration of `frames` at `num / den` fps, rounded to the nearest nanosecond.
fn duration_ns(frames: u64, num: u32, den: u32) -> u64 {
    let scaled = u128::from(frames) * u128::from(den) * 1_000_000_000;
    let num = u128::from(num);
    u64::try_from((scaled + num / 2) / num).expect("the duration fits in 64 bits")
}
