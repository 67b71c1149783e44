//! Pure: describes a job's source and output in the terms that decide its footprint.

use protocol::file::{self, CopyMode, Spec};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::{check_smart_render, is_newly_copied};

use crate::Catalog;
use crate::editing::stringout::render::Content;
use crate::render::generation::{Generation, UnitState};
use crate::render::job::{Class, Job};
use crate::render::scheduler::estimate::frames_of;

/// The frames that a job reads.
#[derive(Debug, Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) probe: &'a Probe,
    pub(super) frames: u64,
    /// The size of the whole original.
    pub(super) size_bytes: u64,
    /// The size of one second of the synced recording, as PCM.
    pub(super) recording_bytes_per_s: u64,
}

/// What a job writes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Output<'a> {
    /// Little or nothing, such as subtitles.
    Small,
    Stills,
    Renditions {
        renditions: &'a [Rendition],
        /// Whether the first can be a copy of the source.
        keeps_top: bool,
        /// Whether a viewer is waiting for them.
        is_requested: bool,
    },
    /// Audio with this bit rate, including any temporary files.
    Audio {
        kbps: u64,
    },
    /// All audio tracks as PCM.
    Pcm,
    /// A file with a preset, or without audio a piece of one.
    Encoded {
        codec: EditCodec,
        size: Resolution,
        /// Frames that repeat an earlier one can be left out until the file is written.
        distinct_frames: u64,
        has_audio: bool,
    },
    /// A subclip that is encoded as H.264, or without audio a piece of one.
    H264 {
        has_audio: bool,
    },
    /// A subclip whose frames are copied, except those before the first keyframe if it `is_smart`.
    Copy {
        is_smart: bool,
    },
    /// A copy that refers to the original's frames.
    Pull,
    Join {
        pieces_bytes: u64,
        /// Whether the join takes the audio from the source.
        reads_audio: bool,
    },
    Transcript {
        model_bytes: u64,
    },
}

impl<'a> Source<'a> {
    pub(super) const fn new(probe: &'a Probe, frames: u64, size_bytes: u64) -> Self {
        Self {
            probe,
            frames,
            size_bytes,
            recording_bytes_per_s: 0,
        }
    }
}

/// The bit rate of a string-out's stereo audio as PCM.
const STEREO_PCM_KBPS: u64 = 1_536;

impl<'a> Output<'a> {
    /// `None` if a record is gone.
    pub(super) fn of_job(
        catalog: &'a Catalog,
        job: &Job,
        generation: &'a Generation,
        unit: Unit,
    ) -> Option<(Self, Source<'a>)> {
        let (video, probe) = (catalog.video(job.video)?, catalog.probe_of(generation)?);
        let size_bytes = match video.sequence() {
            Some(_) => video.media_bytes(),
            None => catalog.size_of_sources(video),
        };
        let recordings = catalog.recording_files_of(job);
        let recordings = recordings.filter_map(|file| file.probe.as_deref());
        let mut source = Source {
            recording_bytes_per_s: recordings.map(super::disk::pcm_bytes_per_s).sum(),
            ..Source::new(probe, frames_of(generation, unit), size_bytes)
        };

        if let Some(recipe) = generation.stringout.as_deref() {
            let ns = recipe.content.format().rate.frame_to_ns(source.frames);
            source.frames = probe.video.frame_rate.ns_to_frame(ns);
            let output = match recipe.content {
                Content::Audio(_) => Self::Audio {
                    kbps: STEREO_PCM_KBPS + u64::from(generation.audio_kbps),
                },
                Content::Piece(_) => Self::Renditions {
                    renditions: &generation.renditions,
                    keeps_top: false,
                    is_requested: false,
                },
            };
            return Some((output, source));
        }

        let spec = catalog.spec_of(generation.id);
        let preset = spec.as_deref().and_then(Spec::preset);
        let output = match unit {
            Unit::Piece(_) => Self::Renditions {
                renditions: generation.up_front(),
                keeps_top: generation.keeps_top() || job.is_on_demand(),
                is_requested: job.class() == Class::Requested,
            },
            Unit::Speech(_) => Self::Transcript {
                model_bytes: catalog.speech_model().map_or(0, |model| model.size_bytes),
            },
            Unit::Proxy | Unit::Subclip | Unit::FilePiece(_) => {
                match (pieces_bytes(catalog, generation), preset) {
                    (Some(pieces_bytes), _) => Self::Join {
                        pieces_bytes,
                        reads_audio: preset.is_none(),
                    },
                    (None, Some(preset)) => Self::encoded(preset, unit, source),
                    (None, None) if unit == Unit::Subclip => {
                        let is_one_file = catalog.sources(video).nth(1).is_none();
                        Self::of_subclip(spec.as_deref()?, source, is_one_file)
                    }
                    (None, None) => Self::H264 { has_audio: false },
                }
            }
            _ => Self::of_unit(generation, unit, probe),
        };
        Some((output, source))
    }

    /// The output of a unit that isn't a file or a transcript.
    pub(super) fn of_unit(generation: &'a Generation, unit: Unit, probe: &Probe) -> Self {
        match unit {
            Unit::Piece(_) => Self::Renditions {
                renditions: generation.up_front(),
                keeps_top: generation.keeps_top(),
                is_requested: false,
            },
            // There is one rendition for each audio track, and one for the mix of all tracks.
            Unit::Audio(_) => Self::Audio {
                kbps: u64::from(generation.audio_kbps) * (probe.audio.len() as u64 + 1),
            },
            Unit::FileAudio => Self::Pcm,
            Unit::Stills => Self::Stills,
            _ => Self::Small,
        }
    }

    pub(super) fn encoded(preset: &Preset, unit: Unit, source: Source<'_>) -> Self {
        let video = &source.probe.video;
        let skips_repeats = unit == Unit::Proxy && !preset.encodes_repeats(video);
        Self::Encoded {
            codec: preset.codec,
            size: preset.size(video).unwrap_or(video.display),
            distinct_frames: if skips_repeats {
                source.probe.source_frames()
            } else {
                source.frames
            },
            has_audio: !matches!(unit, Unit::FilePiece(_)),
        }
    }

    /// The source's frames and audio with the master codec that keeps their quality.
    pub(super) fn master(source: Source<'_>) -> Self {
        let preset = Preset::master(EditCodec::master_for(&source.probe.video));
        Self::encoded(&preset, Unit::Subclip, source)
    }

    /// The likely output of a subclip or a pull without a preset. Only the file can tell for sure.
    fn of_subclip(spec: &Spec, source: Source<'_>, is_one_file: bool) -> Self {
        let probe = source.probe;
        let mode = match spec.output {
            _ if probe.is_audio() => return Self::Pcm,
            file::Output::Copy(mode) => mode,
            file::Output::H264 | file::Output::Preset(_) => return Self::H264 { has_audio: true },
        };

        let starts_gop = starts_gop(probe, spec.frames);
        let copy = Self::Copy {
            is_smart: !starts_gop,
        };
        let can_copy = starts_gop || check_smart_render(&probe.video).is_ok();
        match mode {
            CopyMode::Gops if is_one_file => Self::Pull,
            CopyMode::Gops | CopyMode::Instant => Self::Copy { is_smart: false },
            CopyMode::Original if can_copy => copy,
            CopyMode::Original => Self::master(source),
            CopyMode::Smart if can_copy && !is_newly_copied(probe) => copy,
            CopyMode::Smart => Self::H264 { has_audio: true },
        }
    }

    /// The most threads that the worker can keep busy.
    pub(super) fn threads_max(self, source: Source<'_>) -> u64 {
        /// A decoder gets no faster with more threads, and neither does a speech engine.
        const DECODER_THREADS: u64 = 16;
        /// A ladder has several threads anyway. Starting more only pays off after this many frames.
        const FRAMES_PER_LADDER_THREAD: u64 = 120;

        match self {
            // The frames of a sequence decode independently, and slowly.
            Self::Renditions { .. } if source.probe.sequence().is_some() => source.frames,
            Self::Renditions {
                is_requested: false,
                ..
            } => (source.frames / FRAMES_PER_LADDER_THREAD).min(DECODER_THREADS),
            // Each thread is an encoder, and encoding is most of the work.
            Self::Encoded { codec, .. } if codec.is_master() => source.frames,
            Self::Encoded { .. } => source.frames.min(2 * DECODER_THREADS),
            Self::Renditions { .. }
            | Self::H264 { .. }
            | Self::Copy { is_smart: true }
            | Self::Transcript { .. } => DECODER_THREADS,
            _ => 1,
        }
    }
}

/// The size of the pieces of `file`; `None` unless it has pieces, and all are finished.
fn pieces_bytes(catalog: &Catalog, file: &Generation) -> Option<u64> {
    let units = catalog.pieces_of(file.id)?.units.values();
    units
        .map(|unit| match unit {
            UnitState::Published { totals } => Some(totals.size_bytes),
            UnitState::Pending | UnitState::Rendered { .. } => None,
        })
        .try_fold(0_u64, |sum, size| Some(sum.saturating_add(size?)))
}

fn starts_gop(probe: &Probe, frames: FrameRange) -> bool {
    let keyframes = &probe.found.keyframes;
    let mut listed = keyframes.frames.iter();
    keyframes.longest_gap <= 1 || listed.any(|frame| u64::from(*frame) == frames.start)
}
