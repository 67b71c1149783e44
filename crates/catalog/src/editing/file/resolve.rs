//! Pure: resolves what a user has chosen for a file to its specification.
//!
//! This is the only place that knows which inputs a file has.

use std::borrow::Cow;

use protocol::file::{Audio, CopyMode, LutSource, Output, Source, Spec};
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::probe::Colour;
use protocol::preset::Preset;
use protocol::preset::template::DATE;
use protocol::subclip::Quality;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::editing::colour_transform::ColourTransform;
use crate::editing::subclip::Subclip;
use crate::library::video::Video;
use crate::render::generation::Generation;
use crate::render::job::{Job, Kind};

/// The part of a [`Spec`] that a subclip, a proxy or a pull decides.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Choice {
    pub(crate) frames: FrameRange,
    pub(crate) output: Output,
    pub(crate) is_proxy: bool,
    pub(crate) counts_as_original: bool,
}

impl Choice {
    pub(crate) fn of_proxy(video: &Video, preset: &Preset) -> Self {
        Self {
            frames: all_frames(video),
            output: Output::of_preset(preset),
            is_proxy: true,
            counts_as_original: preset.counts_as_original(),
        }
    }

    pub(crate) fn of_pull(frames: FrameRange, preset: Option<&Preset>) -> Self {
        Self {
            frames,
            output: preset.map_or(Output::Copy(CopyMode::Gops), Output::of_preset),
            is_proxy: false,
            counts_as_original: true,
        }
    }

    pub(crate) fn of_subclip(catalog: &Catalog, video: &Video, subclip: &Subclip) -> Self {
        let output = match &subclip.quality {
            Some(Quality::Original) => Output::Copy(CopyMode::Original),
            Some(Quality::Preset(preset)) => Output::of_preset(&Preset {
                synced_audio: true,
                ..(**preset).clone()
            }),
            // Image files have no video stream that could be copied.
            None if video.sequence().is_some() => Output::H264,
            None => Output::of_mode(subclip.mode),
        };

        Self {
            frames: subclip.frames,
            output,
            is_proxy: false,
            counts_as_original: catalog.counts_as_original(subclip),
        }
    }

    /// A new generation for the file, without its specification.
    pub(crate) fn generation(&self, id: GenerationId, video: VideoId, at: Timestamp) -> Generation {
        let unit = if self.is_proxy {
            Unit::Proxy
        } else {
            Unit::Subclip
        };
        Generation {
            counts_as_original: self.counts_as_original,
            ..Generation::of_file(id, video, unit, self.frames, at)
        }
    }
}

impl Catalog {
    /// The specification of the file in generation `id`, or of the file that it has the pieces of.
    pub fn spec_of(&self, id: GenerationId) -> Option<Cow<'_, Spec>> {
        let generation = self.generation(self.file_of(id))?;
        match generation.file.as_deref() {
            Some(file) => Some(Cow::Borrowed(&file.spec)),
            None => self.unstored_spec(generation).map(Cow::Owned),
        }
    }

    pub fn spec_of_job(&self, job: &Job) -> Option<Cow<'_, Spec>> {
        self.spec_of(self.file_of_job(job)?)
    }

    /// Whether `job` would read what its file's specification says. Unlike a LUT or a grade, the
    /// media and the transcript are available only as they are now.
    pub fn has_inputs_of(&self, job: &Job) -> bool {
        let file = self.file_of_job(job).and_then(|id| self.generation(id));
        let file = file.and_then(|file| file.file.as_deref());
        let Some((spec, video)) = file.map(|file| &file.spec).zip(self.video(job.video)) else {
            return true;
        };

        // A worker without a replica has only the records that the job reads.
        let is_piece =
            matches!(job.kind, Kind::Unit { unit, .. } if matches!(unit, Unit::FilePiece(_)));
        spec.source == self.source(video, &spec.output)
            && (is_piece || spec.audio == self.audio(video, &spec.output))
            && (spec.transcript.is_none()
                || spec.transcript == self.burned_transcript(video, spec.preset()))
    }

    /// The specification that a file with `spec` would have now. Its date, and a reel that comes from
    /// its video's name, stay those of the request. A pull still gets the reel of today's EDL, because
    /// it resolves its files anew.
    pub(crate) fn spec_now(&self, spec: &Spec) -> Option<Spec> {
        let video = self.video(spec.video)?;
        let choice = Choice {
            frames: if spec.is_proxy {
                all_frames(video)
            } else {
                spec.frames
            },
            output: spec.output.clone(),
            is_proxy: spec.is_proxy,
            counts_as_original: spec.keeps_metadata,
        };

        let mut now = self.resolve(video, &choice, self.at());
        if let Some(date) = spec.values.get(DATE) {
            now.values.insert(DATE.to_owned(), date.clone());
        }
        if !spec.preset().is_some_and(|preset| preset.burn_in.name) {
            now.name.clone_from(&spec.name);
        }
        Some(now)
    }

    /// The specification of a file that is requested at `at`.
    pub(crate) fn resolve(&self, video: &Video, choice: &Choice, at: Timestamp) -> Spec {
        let preset = choice.output.preset();
        let source = self.source(video, &choice.output);
        let keeps_metadata =
            choice.counts_as_original && !choice.is_proxy && self.level.copies_metadata();
        let shows_name = preset.is_some_and(|preset| preset.burn_in.name)
            || (keeps_metadata && source.reel.is_none());
        let is_graded = preset.is_some_and(|it| it.colour_transform || it.lut.is_some());

        Spec {
            video: video.id,
            frames: choice.frames,
            output: choice.output.clone(),
            is_proxy: choice.is_proxy,
            keeps_metadata,
            source,
            audio: self.audio(video, &choice.output),
            name: shows_name.then(|| video.filename.clone()),
            lut: preset.and_then(|preset| self.baked_lut(video, preset)),
            grade: video.grade_before_lut().filter(|_| is_graded),
            values: preset
                .map(|preset| self.placeholder_values(video, preset, at))
                .unwrap_or_default(),
            transcript: self.burned_transcript(video, preset),
        }
    }

    fn source(&self, video: &Video, output: &Output) -> Source {
        let has_originals = *output == Output::Copy(CopyMode::Gops);
        let originals = self.sources(video).filter(|_| has_originals);
        let media = Source {
            files: self.sources(video).map(|file| file.id).collect(),
            originals: originals.filter_map(|file| file.blob).collect(),
            shown_by: video
                .published
                .or(video.building)
                .filter(|_| video.sequence().is_some()),
            ..Source::default()
        };
        let Some(probe) = video.probe.as_deref() else {
            return media;
        };

        Source {
            timecode: probe.timecode.as_ref().map(|start| start.text.clone()),
            reel: probe.reel.clone(),
            colour: Colour {
                full_range: probe.video.is_full_range(),
                ..probe.video.colour
            },
            gamma: probe.found.gamma,
            field_order: probe.video.field_order.clone(),
            render_path: probe.render_path(),
            ..media
        }
    }

    fn audio(&self, video: &Video, output: &Output) -> Audio {
        let pair = self.active_recording(video.id);
        let pair = pair.filter(|_| output.takes_synced_audio());
        let recording = pair.and_then(|pair| self.video(pair.recording));
        let files = recording.into_iter().flat_map(|it| self.sources(it));

        // A review file has only the default mix. Other files have all tracks.
        let is_mixed = output.preset().is_some_and(|it| it.codec.is_review());
        let heard = recording.map_or(video, AsRef::as_ref);
        Audio {
            recording: files.map(|file| file.id).collect(),
            start_ns: pair.map_or(0, |pair| pair.start_ns),
            tracks: if is_mixed {
                heard.audio_choice().default
            } else {
                Vec::new()
            },
        }
    }

    fn baked_lut(&self, video: &Video, preset: &Preset) -> Option<LutSource> {
        if preset.lut.is_some() || !preset.colour_transform {
            return preset.lut.map(LutSource::Uploaded);
        }

        match self.colour_transform(video)?.0 {
            ColourTransform::Off => None,
            ColourTransform::Curve(name) => Some(LutSource::Curve(name)),
            ColourTransform::Lut(lut) => Some(LutSource::Uploaded(lut)),
        }
    }

    fn burned_transcript(&self, video: &Video, preset: Option<&Preset>) -> Option<BlobHash> {
        let language = preset?.subtitles()?.language.as_deref();
        Some(self.default_transcript(video.id, language)?.revision)
    }
}

fn all_frames(video: &Video) -> FrameRange {
    let end = video.probe.as_ref().map_or(0, |probe| probe.video.frames);
    FrameRange { start: 0, end }
}
