//! The audio of a file that isn't copied by sample tables: PCM tracks, or the AAC mix of a review file.

use container::mp4::cut::{Chunk, Cut, Span, TrackCut};
use container::mp4::mov_tracks;
use container::mp4::movie::Movie;
use protocol::failure::Failure;
use protocol::file::CopyMode;
use protocol::file::Output as FileKind;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::worker::FileTask;
use serde::{Deserialize, Serialize};

use super::steps::Steps;
use super::{Job, mxf_pcm};
use crate::base::pipeline::internal;
use crate::decode::elements::Error;
use crate::jobs::audio::file_tracks::{ExportAudio, Part, sample_at};
use crate::jobs::audio::pcm::{
    FLOAT_BITS, PcmTrack, PcmTrackPlan, mixed_track_plans, pcm_track_plans,
};
use crate::jobs::audio::pipeline::{CHANNELS, SAMPLE_RATE};
use crate::jobs::audio::stereo_file::{AacIndex, StereoTrack};
use crate::source::Input;
use crate::source::original::Original;
use crate::write::file::index_of;
use crate::write::output::Output;
use crate::write::pieces::{self, Pieces, incompatible};

pub(super) enum Audio {
    /// PCM tracks that start with the first frame after the slate. There may be none.
    Tracks(ExportAudio),
    /// A mix that already has silence for the slate.
    Stereo(StereoTrack),
}

/// Describes the samples of an audio piece.
#[derive(Serialize, Deserialize)]
enum AudioIndex {
    /// The bit depth of each track, which depends on whether it would have clipped.
    Tracks(Vec<u16>),
    Stereo(AacIndex),
}

/// The range of the audio.
pub(super) const fn part(task: &FileTask) -> Part {
    Part {
        frames: task.spec.frames,
        rate: task.probe.video.frame_rate,
    }
}

/// One for each track, and one for each second of a review file's mix.
pub(super) fn work(task: &FileTask) -> u64 {
    let recorded = task.recording.as_ref().map_or(0, |it| it.probe.audio.len());
    let ns = task
        .probe
        .video
        .frame_rate
        .frame_to_ns(task.spec.frames.len());
    (task.probe.audio.len() + recorded) as u64
        + u64::from(is_mixed(task)) * (ns / 1_000_000_000 + 1)
}

/// The tracks of `probe` that a file gets, or that go into its mix.
pub(super) fn track_plans(probe: &Probe, is_mixed: bool) -> Result<Vec<PcmTrackPlan>, Error> {
    if is_mixed {
        mixed_track_plans(probe)
    } else {
        pcm_track_plans(probe)
    }
}

/// Decodes the source's own tracks if `has_own`, and then the synced ones.
pub(super) fn decode(
    job: Job<'_>,
    has_own: bool,
    scratch: &Output,
    steps: &mut Steps<'_>,
) -> Result<Audio, Failure> {
    let (task, part) = (job.task, part(job.task));
    let (mut own, synced) = plans(task, has_own)?;
    let mut audio = ExportAudio::default();
    if task.preset().is_none() && mxf_pcm::copy(job.source(), &own, part, &mut audio, scratch)? {
        own.clear();
    }

    // Other files reduce 32-bit samples to 24 bits unless that clips them.
    let is_exact = matches!(task.spec.output, FileKind::Copy(mode) if mode != CopyMode::Smart);
    for plan in &mut own {
        if is_exact && task.probe.audio[usize::from(plan.position)].sample_bits >= FLOAT_BITS {
            *plan = plan.as_float();
        }
    }

    steps.run(work(task), |progress| {
        let mut done = 0;
        let mut tick = || {
            done += 1;
            progress(done, work(task));
        };
        for (plan, input, start_ns) in inputs(task, job.input, &own, &synced) {
            crate::init_gstreamer()?;
            audio.add(plan, input, start_ns, part, scratch)?;
            tick();
        }
        if !is_mixed(task) || audio.samples().next().is_none() {
            return Ok(Audio::Tracks(audio));
        }

        let silence = sample_at(task.slate_frames(), part.rate, SAMPLE_RATE);
        let (_, length) = part.samples(SAMPLE_RATE);
        let recording = task.recording.as_ref().filter(|_| own.is_empty());
        let probe = recording.map_or(&task.probe, |recording| &recording.probe);
        StereoTrack::encode(probe, &audio, silence, length, scratch, &mut tick).map(Audio::Stereo)
    })
}

impl Audio {
    /// The number of channels of each track.
    pub(super) fn channels(&self) -> Vec<u16> {
        match self {
            Self::Tracks(audio) => audio.samples().map(|track| track.plan.channels).collect(),
            Self::Stereo(_) => vec![CHANNELS],
        }
    }

    /// The content of a `moov` box that describes the tracks.
    pub(super) fn index(&self) -> Result<Vec<u8>, Failure> {
        match self {
            Self::Tracks(audio) => Ok(mov_tracks::index(None, &audio.described())),
            Self::Stereo(track) => index_of(SAMPLE_RATE, &track.media()),
        }
    }

    /// Adds the tracks to `cut`, and their files to `files`. `movie` is parsed from [`Self::index`].
    pub(super) fn append_to<'a>(
        &self,
        cut: &mut Cut<'a>,
        files: &mut Vec<Original>,
        movie: &'a Movie<'a>,
        task: &FileTask,
        scratch: &Output,
    ) -> Result<(), Failure> {
        let mut add_file = |file: &std::fs::File| {
            let file = file
                .try_clone()
                .map_err(|error| internal(&error.to_string()))?;
            files.push(file.into());
            Ok::<_, Failure>(files.len() - 1)
        };

        let mut tracks = Vec::new();
        match self {
            Self::Stereo(track) => {
                tracks.push((track.chunks(add_file(&track.file)?), StereoTrack::PRIMING));
            }
            Self::Tracks(audio) => {
                for track in audio.samples() {
                    let mut chunks = track.chunks(add_file(&track.file)?);
                    let silence =
                        sample_at(task.slate_frames(), part(task).rate, track.plan.sample_rate);
                    prepend_silence(&mut chunks, silence, scratch, &mut add_file)?;
                    tracks.push((chunks, 0));
                }
            }
        }

        for (track, (chunks, media_time)) in movie.tracks.iter().zip(tracks) {
            cut.tracks.push(TrackCut {
                track,
                chunks,
                delay: 0,
                media_time,
                shown: cut.duration,
                shift: 0,
                parameter_sets: None,
            });
        }
        Ok(())
    }

    pub(super) fn write_piece(&self, job: Job<'_>) -> Result<Manifest, Failure> {
        let (index, files) = match self {
            Self::Tracks(audio) => {
                let bits = audio.samples().map(|track| track.plan.sample_bits);
                let files = audio.samples().map(|track| &track.file);
                (AudioIndex::Tracks(bits.collect()), files.collect())
            }
            Self::Stereo(track) => (AudioIndex::Stereo(track.index.clone()), vec![&track.file]),
        };

        let samples = pieces::copy_samples(&files, job.output)?;
        pieces::manifest(&job.task.spec, &index, samples, job.output)
    }

    pub(super) fn read_piece(task: &FileTask, pieces: &Pieces) -> Result<Self, Failure> {
        let (index, mut files) = pieces.audio()?;
        let bits = match index {
            AudioIndex::Tracks(bits) => bits,
            AudioIndex::Stereo(index) => {
                let file = files.pop().ok_or_else(|| incompatible("their audio"))?;
                return Ok(Self::Stereo(StereoTrack { file, index }));
            }
        };

        let (own, synced) = plans(task, true)?;
        if [bits.len(), files.len()] != [own.len() + synced.len(); 2] {
            return Err(incompatible("their audio"));
        }

        let mut audio = ExportAudio::default();
        let samples = bits.into_iter().zip(files);
        for ((plan, input, _), (bits, file)) in inputs(task, "", &own, &synced).zip(samples) {
            let float = (bits == FLOAT_BITS).then(|| plan.as_float());
            let (begin, end) = part(task).samples(plan.sample_rate);
            let track = PcmTrack::new(file, float.as_ref().unwrap_or(plan), end - begin);
            audio.push(&input.probe.audio[usize::from(plan.position)], track);
        }
        Ok(Self::Tracks(audio))
    }
}

fn is_mixed(task: &FileTask) -> bool {
    task.preset().is_some_and(|preset| preset.codec.is_review())
}

/// The plans for the source's own tracks if `has_own`, and for the synced ones.
fn plans(task: &FileTask, has_own: bool) -> Result<(Vec<PcmTrackPlan>, Vec<PcmTrackPlan>), Error> {
    let plans = |probe: Option<&Probe>| {
        probe.map_or_else(
            || Ok(Vec::new()),
            |probe| track_plans(probe, is_mixed(task)),
        )
    };
    let synced = plans(task.recording.as_ref().map(|recording| &recording.probe))?;

    // Synced audio replaces the camera's in a mix, because both would echo.
    let has_own = has_own && (!is_mixed(task) || synced.is_empty());
    Ok((plans(has_own.then_some(&task.probe))?, synced))
}

/// Each plan with its file, and the time at which that starts in the video.
fn inputs<'a>(
    task: &'a FileTask,
    path: &'a str,
    own: &'a [PcmTrackPlan],
    synced: &'a [PcmTrackPlan],
) -> impl Iterator<Item = (&'a PcmTrackPlan, Input<'a>, i64)> {
    let own = own
        .iter()
        .map(move |plan| (plan, Input::new(path, &task.probe), 0));
    let synced = task.recording.iter().flat_map(move |recording| {
        let input = Input::new(&recording.input, &recording.probe);
        synced
            .iter()
            .map(move |plan| (plan, input, recording.start_ns))
    });
    own.chain(synced)
}

/// Starts the PCM track of `chunks` with `count` samples of silence.
fn prepend_silence(
    chunks: &mut Vec<Chunk>,
    count: u64,
    scratch: &Output,
    add_file: &mut dyn FnMut(&std::fs::File) -> Result<usize, Failure>,
) -> Result<(), Failure> {
    let first = chunks.first().and_then(|chunk| chunk.spans.first());
    let (Some(&first), Ok(samples @ 1..)) = (first, u32::try_from(count)) else {
        return Ok(());
    };

    let zeros = vec![0; samples as usize * first.size as usize];
    let file = add_file(&scratch.open(&scratch.write("silence", "pcm", &zeros)?)?)?;
    for chunk in chunks.iter_mut() {
        chunk.start += count;
    }

    let span = Span {
        file,
        count: samples,
        ..first
    };
    let silence = Chunk {
        start: 0,
        duration: count,
        spans: vec![span],
    };
    chunks.insert(0, silence);
    Ok(())
}
