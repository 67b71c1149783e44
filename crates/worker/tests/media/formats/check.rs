//! Runs every render task on a video and compares the results with ffmpeg's decode, or with the
//! generated content.

use std::path::{Path, PathBuf};

use media::verify;
use protocol::media::manifest::{Manifest, Track};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Resolution};
use protocol::preset::Preset;
use protocol::subclip::{Clock, Mode};
use protocol::worker::{AudioTask, StillsTask, Task, Urgency};
use tempfile::TempDir;
use testkit_base::samples;

use super::compare::{
    COARSE_DIFFERENCE_MAX, DIFFERENCE_MAX, POSTER_DIFFERENCE_MAX, frequency, limited, same_audio,
    same_frames, same_tones, side,
};
use super::facts::{self, option};
use super::irregular::truth::Truth;
use super::reference::{self, Decoded, Streams};
use crate::acceptance::proxy;
use crate::pieces::{self, Plan, Renditions};
use crate::probe::probe;
use crate::subclips::cut;
use crate::subclips::offered;

/// The short side of a rendition or poster is not reduced below this, so that it has several pixels
/// for each cell of the comparison grid.
const SHORT_SIDE_MIN: u32 = 64;

/// Probes and renders `path`, and returns the errors found.
pub(super) fn check(path: &Path, expect: &str) -> Vec<String> {
    let found = match (probe(path), option(expect, "refused")) {
        (Ok(found), None) => found,
        (Err(failure), _) if crate::platform::is_refusal(&failure) => return Vec::new(),
        (Ok(_), Some(code)) => return vec![format!("taken, and not refused as {code}")],
        (Err(failure), Some(code)) if failure.code.name() == code => {
            let reason = option(expect, "because").unwrap_or_default();
            let is_given = failure.message.contains(&reason.replace('_', " "));
            return Vec::from_iter((!is_given).then(|| format!("refused: {}", failure.message)));
        }
        (Err(failure), _) => {
            return vec![format!("refused: {} {}", failure.code, failure.detail)];
        }
    };
    if let Err(what) = protocol::media::probe_check::check(&found) {
        return vec![what];
    }
    let mut complaints = facts::compare(&found, expect);
    let truth = Truth::of(path);
    if let Some(truth) = &truth {
        complaints.extend(truth.compare(found.video.frames, found.audio.len()));
    }
    let video = Rendered {
        truth: truth.as_ref(),
        path,
        found: &found,
        expect,
    };
    let renditions = video.renditions(if video.compares_copies() {
        Plan::Passthrough
    } else {
        Plan::Pieces
    });
    let pieces = renditions.iter().flat_map(|it| &it.manifests);
    if let Some(damage) = pieces.flat_map(|piece| &piece.damage).next()
        && option(expect, "damaged").is_none()
    {
        complaints.push(format!("called damaged at frame {}", damage.start));
    }
    // Users can request subclips and proxies before a piece fails, so only the string-out gets the
    // probe after all fallbacks.
    let final_probe = renditions.as_ref().map_or(&found, |it| &it.probe).clone();
    let published = Rendered {
        found: &final_probe,
        ..video
    };
    let mut parts = Vec::new();
    for (name, part) in [
        ("one pass", video.one_pass()),
        ("pieces", renditions.map(|it| Some(video.whole(it)))),
        ("sound", video.audio()),
        ("stills", video.stills()),
        ("proxy", video.edit_proxy()),
        ("encoded subclip", video.subclip(Mode::Encode)),
        ("smart subclip", video.subclip(Mode::Smart)),
        ("string-out", published.stringout()),
    ] {
        match part {
            Ok(part) => parts.extend(part.map(|part| (name, part))),
            Err(what) => complaints.push(format!("{name}: {what}")),
        }
    }
    match video.compare(parts) {
        Ok(differences) => complaints.extend(differences),
        Err(what) => complaints.push(format!("ffmpeg: {what}")),
    }
    complaints
}

/// A video and its probe result.
#[derive(Clone, Copy)]
struct Rendered<'a> {
    path: &'a Path,
    found: &'a Probe,
    expect: &'a str,
    truth: Option<&'a Truth>,
}

/// Results of one task that are still to be compared.
struct Part<'a> {
    files: Vec<Streams>,
    /// Called with the decoded source and the decoded `files`.
    compare: Box<Comparison<'a>>,
    _folder: TempDir,
}

type Comparison<'a> = dyn FnOnce(&Decoded, &[Decoded]) -> Result<(), String> + 'a;

impl<'a> Rendered<'a> {
    /// Compares all `parts` with the source.
    fn compare(self, parts: Vec<(&str, Part<'a>)>) -> Result<Vec<String>, String> {
        let images = option(self.expect, "pictures_of") != Some("none") && !self.found.video.hdr;
        let tracks = (0..self.found.audio.len()).filter(|number| self.is_compared(*number));
        let source = match self.truth {
            Some(truth) => truth.streams(),
            None => Streams::of_source(self.path, tracks.collect())?,
        };
        let results = parts.iter().flat_map(|(_, part)| &part.files);
        let files: Vec<Streams> = std::iter::once(&source).chain(results).cloned().collect();
        let mut decoded = reference::decode(&files, self.found.video.display)?;
        if !images {
            decoded[0].frames.clear();
        }
        let (source, results) = decoded
            .split_first_mut()
            .expect("the source is the first file");
        let mut results = &*results;
        let mut complaints = Vec::new();
        let frames = source.frames.len() as u64;
        if let Some(truth) = self.truth {
            truth.arrange(source);
        } else if images && frames != self.found.source_frames() {
            let found = self.found.source_frames();
            complaints.push(format!("frames by ffmpeg: {found} instead of {frames}"));
        } else if let Some(last) = source.frames.last().cloned() {
            let held = (0..self.found.video.held_frames).map(|_| last.clone());
            source.frames.extend(held);
        }
        for (name, part) in parts {
            let (own, others) = results.split_at(part.files.len());
            results = others;
            if let Err(what) = (part.compare)(source, own) {
                complaints.push(format!("{name}: {what}"));
            }
        }
        Ok(complaints)
    }

    /// The source frame of each rendered frame. The [`Truth`] is in the order of the output already.
    fn map(self, manifest: &Manifest) -> Option<&[u32]> {
        manifest
            .frame_map
            .as_deref()
            .filter(|_| self.truth.is_none())
    }

    /// Whether audio track `number` must match the source. Tracks with more than two channels are
    /// downmixed, so they are not compared.
    fn is_compared(self, number: usize) -> bool {
        let track = &self.found.audio[number];
        track.channels <= 2
            && worker::decode::elements::is_audio_decodable(&track.codec)
            && option(self.expect, "sound_of") != Some("none")
    }

    /// Generated content has been compressed twice, in the source and in the result. Its
    /// neighbouring frames differ by over 9,000 in every channel, so a wrong frame still fails.
    fn tolerance(self) -> u64 {
        match self.truth {
            Some(_) => COARSE_DIFFERENCE_MAX,
            None => DIFFERENCE_MAX,
        }
    }

    /// Whether the source's own frames must look like the rendered ones. ffmpeg ignores the crop,
    /// the alpha channel or the colour tags of some copies.
    fn compares_copies(self) -> bool {
        option(self.expect, "copies") == Some("compared")
    }

    /// Renders the whole video, with all checks and fallbacks.
    fn renditions(self, plan: Plan) -> Result<Renditions, String> {
        let Resolution { width, height } = self.found.video.display;
        let part = (height.max(width) / 640)
            .min(height.min(width) / SHORT_SIDE_MIN)
            .max(1);
        let size = samples::resolution((width / part).max(2), (height / part).max(2));
        pieces::render(self.path, self.found, size.even(), plan)
    }

    /// Renders the video in one pass, unless it can't be rendered in pieces anyway.
    fn one_pass(self) -> Result<Option<Part<'a>>, String> {
        if !self.found.video.random_access {
            return Ok(None);
        }
        Ok(Some(self.whole(self.renditions(Plan::Whole)?)))
    }

    /// Compares each rendition with the whole source.
    fn whole(self, made: Renditions) -> Part<'a> {
        let maps: Option<Vec<&[u32]>> = made.manifests.iter().map(|it| self.map(it)).collect();
        let map = maps.map(|maps| maps.concat());
        let streams = |file: PathBuf| {
            keep(&file);
            Streams::of_result(file, true, 0)
        };
        Part {
            files: made.files.into_iter().map(streams).collect(),
            compare: Box::new(move |source, results| {
                results.iter().try_for_each(|result| {
                    let (frames, shown) = (&source.frames, &result.frames);
                    counts(shown.len(), self.found.video.frames)?;
                    let source_frame = shows(map.as_deref());
                    same_frames(self.found, frames, shown, self.tolerance(), source_frame)
                })
            }),
            _folder: made.folder,
        }
    }

    /// Renders the audio, to compare each rendition that contains a single source track.
    fn audio(self) -> Result<Option<Part<'a>>, String> {
        if self.found.audio.is_empty() {
            return Ok(None);
        }
        let video = &self.found.video;
        let outputs = worker::jobs::audio::pipeline::outputs(self.found)
            .map_err(|error| error.to_string())?;
        let frames =
            worker::jobs::audio::pipeline::frames(video.frame_rate.frame_to_ns(video.frames));
        let task = Task::Audio(AudioTask {
            probe: self.found.clone(),
            outputs: outputs.clone(),
            kbps: 160,
            segment_ns: 1_000_000_000,
            cuts_ns: Vec::new(),
            frames: 0..frames,
            frames_in_all: frames,
            is_independent: false,
            urgency: Urgency::Background,
        });
        let (folder, manifest) = self.render(&task)?;
        let mut files = Vec::new();
        let mut positions = Vec::new();
        for (track, output) in manifest.tracks.iter().zip(&outputs) {
            if let &[position] = output.tracks.as_slice() {
                let file = joined(folder.path(), track);
                files.push(Streams::of_result(file, false, 1));
                positions.push(usize::from(position));
            }
        }
        // The last file of a generated video is its default rendition.
        let default = || Streams::of_result(joined(folder.path(), &manifest.tracks[0]), false, 1);
        files.extend(self.truth.map(|_| default()));
        Ok(Some(Part {
            files,
            compare: Box::new(move |source, results| {
                let heard: Vec<&[f32]> = results.iter().map(|file| &*file.audio[&0]).collect();
                for (position, heard) in positions.into_iter().zip(&heard) {
                    let track = &self.found.audio[position];
                    let is_limited = track.codec.contains("pcm") && track.sample_bits >= 32;
                    self.same_track(position, source, heard, is_limited)?;
                }
                if let Some((truth, heard)) = self.truth.zip(heard.last()) {
                    let compared = truth.compare_default_audio(self.found, heard);
                    compared.map_err(|what| format!("default rendition: {what}"))?;
                }
                let sides: String = heard.iter().map(|heard| side(heard)).collect();
                if let Some(expected) = option(self.expect, "sides")
                    && expected != sides
                {
                    return Err(format!("sides: {sides} instead of {expected}"));
                }
                same_tones(option(self.expect, "tones"), &frequencies(&heard))
            }),
            _folder: folder,
        }))
    }

    fn stills(self) -> Result<Option<Part<'a>>, String> {
        let Resolution { width, height } = self.found.video.display;
        let task = Task::Stills(StillsTask {
            probe: self.found.clone(),
            widths: vec![(width * SHORT_SIDE_MIN / height).min(width).max(320)],
        });
        let (folder, manifest) = self.render(&task)?;
        let poster = manifest.stills.first().ok_or("no poster")?;
        let file = folder.path().join(&poster.object.name);
        keep(&file);
        Ok(self.truth.map(|_| Part {
            files: vec![Streams::of_result(file, true, 0)],
            compare: Box::new(move |source, results| {
                let (frames, poster) = (&source.frames, &results[0].frames);
                let shows = |frame| {
                    same_frames(self.found, frames, poster, POSTER_DIFFERENCE_MAX, |_| frame)
                };
                let first = shows(0);
                (1..frames.len()).fold(first, |found, frame| {
                    found.or_else(|error| shows(frame).map_err(|_| error))
                })
            }),
            _folder: folder,
        }))
    }

    fn edit_proxy(self) -> Result<Option<Part<'a>>, String> {
        let (found, expect) = (self.found, self.expect);
        if option(expect, "proxy") == Some("none") {
            return Ok(None);
        }
        // Spread the test videos across the presets.
        let presets = Preset::built_in().into_iter();
        let presets = presets.filter(|preset| preset.size(&found.video).is_ok());
        let presets: Vec<Preset> = presets.collect();
        let chosen = expect.len() + found.video.codec.len() + found.container.len();
        let Some(preset) = presets.get(chosen % presets.len().max(1)).cloned() else {
            return Ok(None);
        };
        let (folder, file, made) = proxy(self.path, found, &preset)?;
        keep(&file);
        let start = |probe: &Probe| Clock::of(probe).map(|clock| clock.start().to_string());
        if start(found) != start(&made.facts) {
            return Err(format!("starts at {:?}", start(&made.facts)));
        }
        let tracks = (0..).zip(&found.audio);
        let tracks =
            tracks.filter(|(_, track)| worker::decode::elements::is_audio_decodable(&track.codec));
        let tracks: Vec<usize> = tracks.map(|(number, _)| number).collect();
        let streams = Streams::of_result(file, true, tracks.len());
        Ok(Some(Part {
            files: vec![streams.cropped().with_assumed_matrix()?],
            compare: Box::new(move |source, results| {
                let shown = &results[0].frames;
                counts(shown.len(), found.video.frames)?;
                let source_frame =
                    shows(made.frame_map.as_deref().filter(|_| self.truth.is_none()));
                let allowed = COARSE_DIFFERENCE_MAX;
                same_frames(found, &source.frames, shown, allowed, source_frame)
                    .map_err(|what| format!("{}: {what}", preset.name))?;
                let heard: Vec<&[f32]> = results[0].audio.values().map(Vec::as_slice).collect();
                for (number, heard) in tracks.into_iter().zip(&heard) {
                    self.same_track(number, source, heard, false)?;
                }
                let tones = option(expect, "proxy_tones").or_else(|| option(expect, "tones"));
                same_tones(tones, &frequencies(&heard))
            }),
            _folder: folder,
        }))
    }

    /// Renders a subclip from the middle of the video.
    fn subclip(self, mode: Mode) -> Result<Option<Part<'a>>, String> {
        let is_compared = mode == Mode::Encode || self.compares_copies();
        if !is_compared || offered(mode, self.found).is_err() {
            return Ok(None);
        }
        let frames = self.found.video.frames;
        // A smart subclip needs a whole GOP to copy.
        let length = if mode == Mode::Smart { 20 } else { 10 };
        let range = FrameRange {
            start: frames / 3,
            end: (frames / 3 + length).min(frames),
        };
        let (folder, file) = cut(self.path, self.found, range, mode)
            .map_err(|failure| format!("{} {}", failure.code, failure.detail))?;
        let mut part = self.excerpt(range, file.clone(), folder);
        // Copied frames keep their own timestamps, and may have no colour tags.
        if mode == Mode::Smart && self.found.video.variable_frame_rate {
            let copy = Streams::of_source(&file, Vec::new())?;
            part.files = vec![copy.at_rate(self.found.video.frame_rate)];
        }
        Ok(Some(part))
    }

    /// Only `make long-test` renders a piece of a string-out, to keep `make test` short.
    fn stringout(self) -> Result<Option<Part<'a>>, String> {
        if ["REELMESH_SEEDS", "REELMESH_FILMS"]
            .iter()
            .all(|name| std::env::var_os(name).is_none())
        {
            return Ok(None);
        }
        let video = &self.found.video;
        let (start, end) = (video.frames / 3, (video.frames / 3 + 10).min(video.frames));
        let task = crate::stringouts::piece(
            self.found,
            start..end,
            video.display.even(),
            video.frame_rate,
        );
        let (folder, manifest) = self.render(&Task::StringoutPiece(Box::new(task)))?;
        let file = crate::render::joined(folder.path(), &manifest.tracks[0]);
        Ok(Some(self.excerpt(FrameRange { start, end }, file, folder)))
    }

    /// Compares `file` with the frames `range` of the source.
    fn excerpt(self, range: FrameRange, file: PathBuf, folder: TempDir) -> Part<'a> {
        keep(&file);
        Part {
            files: vec![Streams::of_result(file, true, 0)],
            compare: Box::new(move |source, results| {
                let shown = &results[0].frames;
                counts(shown.len(), range.len())?;
                if self.found.video.variable_frame_rate && self.truth.is_none() {
                    return Ok(());
                }
                let start = usize::try_from(range.start).expect("small");
                let source_frame = |frame| start + frame;
                let images = &source.frames;
                same_frames(self.found, images, shown, self.tolerance(), source_frame)
            }),
            _folder: folder,
        }
    }

    fn render(self, task: &Task) -> Result<(TempDir, Manifest), String> {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let request = samples::request(self.path, "holiday.mov", folder.path(), task.clone());
        worker::render(&request, &mut |_| ())
            .map_err(|failure| format!("{} {}", failure.code, failure.detail))?;
        let manifest = verify::unit(folder.path(), task).map_err(|error| error.to_string())?;
        Ok((folder, manifest))
    }

    fn same_track(
        self,
        number: usize,
        source: &Decoded,
        heard: &[f32],
        is_limited: bool,
    ) -> Result<(), String> {
        let Some(expected) = source.audio.get(&number) else {
            return Ok(());
        };
        let limited = is_limited.then(|| limited(expected));
        let expected = limited.as_ref().unwrap_or(expected);
        same_audio(self.found, expected, heard).map_err(|what| format!("track {number}: {what}"))
    }
}

fn frequencies(tracks: &[&[f32]]) -> Vec<usize> {
    tracks.iter().map(|track| frequency(track)).collect()
}

fn counts(shown: usize, expected: u64) -> Result<(), String> {
    if shown as u64 == expected {
        return Ok(());
    }
    Err(format!("{shown} frames instead of {expected}"))
}

/// Returns a function that maps each frame of a rendered file to the source frame that it shows.
fn shows(map: Option<&[u32]>) -> impl Fn(usize) -> usize {
    move |frame| map.map_or(frame, |map| map[frame] as usize)
}

/// Copies a result into the folder `REELMESH_KEEP` for inspection.
fn keep(file: &Path) {
    if let Some(folder) = std::env::var_os("REELMESH_KEEP") {
        let name = file.file_name().expect("a file");
        std::fs::copy(file, Path::new(&folder).join(name)).expect("writable");
    }
}

/// Joins a track to one file, as a player does.
fn joined(folder: &Path, track: &Track) -> PathBuf {
    let path = crate::render::joined(folder, track);
    keep(&path);
    path
}
