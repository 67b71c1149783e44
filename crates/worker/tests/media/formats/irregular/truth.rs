//! The correct result for a generated video, as it is passed to the process that checks it.

use std::ops::Range;
use std::path::{Path, PathBuf};

use protocol::media::probe::Probe;
use serde_json::json;

use super::super::compare::{same_audio, side};
use super::super::reference::{Decoded, SAMPLE_RATE, Streams};
use super::roles::Roles;
use super::{Recipe, content};

/// A series of PPM images. With the usual extension, ffmpeg would read only the first.
const FRAMES_FILE: &str = "truth.frames";
const FILE: &str = "truth.json";

/// What every output of a video must show and play.
#[derive(Debug)]
pub(crate) struct Truth {
    frames_file: PathBuf,
    /// The generated frame that each output frame shows.
    shown: Vec<usize>,
    /// The video may end here, before a gap or a short excess of audio.
    frames_min: usize,
    /// The generated samples that play from the first frame on.
    samples: Range<usize>,
    /// The audio track that has them; `None` if they are in the left one of two mono tracks.
    track: Option<usize>,
}

/// Writes the correct result into `folder`, and returns the expected probe result.
pub(super) fn write(recipe: &Recipe, decodable: &[usize], folder: &Path) -> String {
    // GStreamer 1.22 has no such format.
    if recipe.is(&["ffv1 -pix_fmt yuva444p"]) {
        return "refused=unsupported_codec because=pixel_format_is_not_supported".to_owned();
    }
    let (width, height) = recipe.display();
    let header = format!("P6\n{width} {height}\n255\n").into_bytes();
    let frame = |number| [header.clone(), content::displayed(recipe, number)].concat();
    let frames: Vec<_> = (0..recipe.frames).map(frame).collect();
    std::fs::write(folder.join(FRAMES_FILE), frames.concat()).expect("writable");

    let (num, den) = recipe.rate;
    let (first, last) = (decodable[0], decodable[decodable.len() - 1]);
    let audio_ms = recipe.audio.map_or(0, |_| recipe.audio_ms);
    let frame_at = |ms: usize| (ms * num).div_ceil(1000 * den);
    let mut end_min = last + 1;
    if audio_ms >= end_min * 1000 * den / num + 1000 {
        end_min = frame_at(audio_ms - 50);
    } else if recipe.cut.1 > 0 {
        end_min = (first..=end_min)
            .find(|it| !decodable.contains(it))
            .expect("an end");
    }
    // Audio codecs pad their last packet.
    let end_max = (last + 1).max(frame_at(audio_ms + 100));
    let held = |frame: usize| decodable[decodable.partition_point(|it| *it <= frame) - 1];
    let mut shown: Vec<usize> = (first..end_max).map(held).collect();
    if recipe.cut.1 > 0 && !recipe.is_in(&["mov", "mp4"]) {
        // Without an index, the frames after missing B-frames at the end are shown early.
        shown.dedup();
        shown.resize(end_max - first, last);
    }
    let truth = json!([
        shown,
        end_min - first,
        first * den * SAMPLE_RATE / num..audio_ms * SAMPLE_RATE / 1000,
        recipe.roles.map_or(Some(0), Roles::track),
    ]);
    std::fs::write(folder.join(FILE), truth.to_string()).expect("writable");
    let mut expect = format!("size={width}x{height}");
    if !recipe.has_alpha && recipe.crop == [0; 4] && recipe.change.is_none() {
        expect += " copies=compared";
    }
    expect
}

impl Truth {
    /// The correct result for the video at `path`, if it is a generated one.
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let text = std::fs::read(path.with_file_name(FILE)).ok()?;
        let (shown, frames_min, samples, track) =
            serde_json::from_slice(&text).expect("our own file");
        Some(Self {
            frames_file: path.with_file_name(FRAMES_FILE),
            shown,
            frames_min,
            samples,
            track,
        })
    }

    pub(crate) fn streams(&self) -> Streams {
        Streams::of_result(self.frames_file.clone(), true, 0)
    }

    /// Turns the decoded [`Self::streams`] into the frames and the audio of the output.
    pub(crate) fn arrange(&self, source: &mut Decoded) {
        let frames = self.shown.iter().map(|it| source.frames[*it].clone());
        source.frames = frames.collect();
        let audio = |track| (track, content::audio(self.samples.clone()));
        source.audio.extend(self.track.map(audio));
    }

    /// Checks that the default audio rendition plays the generated audio and nothing else.
    pub(crate) fn compare_default_audio(&self, found: &Probe, heard: &[f32]) -> Result<(), String> {
        let mut expected = content::audio(self.samples.clone());
        if self.track.is_none() {
            for right in expected.iter_mut().skip(1).step_by(2) {
                *right = 0.0;
            }
            if matches!(side(heard), 'b' | 'r') {
                return Err("the left track is audible on the right".to_owned());
            }
        }
        same_audio(found, &expected, heard)
    }

    /// Lists what is wrong with a video of this many frames and audio tracks.
    pub(crate) fn compare(&self, frames: u64, audio_tracks: usize) -> Vec<String> {
        let allowed = self.frames_min as u64..=self.shown.len() as u64;
        let length =
            (!allowed.contains(&frames)).then(|| format!("{frames} frames, not {allowed:?}"));
        let is_lost = audio_tracks == 0 && !self.samples.is_empty();
        length
            .into_iter()
            .chain(is_lost.then(|| "no audio track".to_owned()))
            .collect()
    }
}
