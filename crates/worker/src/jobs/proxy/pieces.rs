//! Stores the video of a range, or the audio, as a piece of a file, and reads the pieces for the join.

use std::fs::File;

use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use serde::{Deserialize, Serialize};

use super::audio::Audio;
use super::pipeline::Plan;
use super::video::{EncodedVideo, VideoIndex};
use crate::base::pipeline::internal;
use crate::jobs::audio::file_tracks::ExportAudio;
use crate::jobs::audio::pcm::{FLOAT_BITS, PcmTrack};
use crate::jobs::audio::stereo_file::{AacIndex, StereoTrack};
use crate::jobs::file_pieces::{self, Pieces, VideoPiece, incompatible};
use crate::write::output::Output;

#[derive(Debug, Serialize, Deserialize)]
enum AudioIndex {
    /// The bit depth of each track, which depends on whether it would have clipped.
    Tracks(Vec<u16>),
    Stereo(AacIndex),
}

pub(super) fn write_video(
    task: &Plan,
    video: EncodedVideo,
    output: &Output,
) -> Result<Manifest, Failure> {
    Ok(Manifest {
        frames: Some(task.frames),
        piece: Some(file_pieces::write(&video.index, &[&video.file], output)?),
        seams: video.seams,
        ..Manifest::default()
    })
}

pub(super) fn write_audio(audio: &Audio, output: &Output) -> Result<Manifest, Failure> {
    let (index, files): (AudioIndex, Vec<&File>) = match audio {
        Audio::Tracks(audio) => {
            let bits = audio.samples().map(|track| track.plan.sample_bits);
            let files = audio.samples().map(|track| &track.file);
            (AudioIndex::Tracks(bits.collect()), files.collect())
        }
        Audio::Stereo(track) => (AudioIndex::Stereo(track.index.clone()), vec![&track.file]),
    };

    Ok(Manifest {
        piece: Some(file_pieces::write(&index, &files, output)?),
        ..Manifest::default()
    })
}

/// The video of all pieces, as if it had been encoded at once.
pub(super) fn read_video(task: &Plan, pieces: &Pieces) -> Result<EncodedVideo, Failure> {
    let mut all = pieces.video::<VideoIndex>()?.into_iter();
    let first = all.next().ok_or_else(|| internal("there is no piece"))?;
    let mut joined = first.index;
    // Workers of format level 6 don't keep the frame header that Avid's boxes are made from.
    if joined.compression != 0 && joined.avcc.is_none() {
        return Err(incompatible("their format"));
    }

    for VideoPiece { offset, index } in all {
        if index.avcc != joined.avcc {
            return Err(incompatible("their H.264 parameter sets"));
        }
        if (index.compression, index.colour) != (joined.compression, joined.colour) {
            return Err(incompatible("their format"));
        }

        joined.comparison.encoded += index.comparison.encoded;
        joined.comparison.decoded += index.comparison.decoded;
        joined.comparison.alike += index.comparison.alike;
        if let Some(sources) = &mut joined.sources {
            sources.extend(index.sources.unwrap_or_default());
        }
        for mut frame in index.frames {
            frame.offset += offset;
            joined.frames.push(frame);
        }
    }

    // Only the first piece counts the slate in its times.
    let rate = task.probe.video.frame_rate;
    for (number, frame) in (task.frames.start..).zip(&mut joined.frames) {
        frame.at_ns = rate.frame_to_ns(number);
    }
    Ok(EncodedVideo {
        file: pieces.video_file()?,
        index: joined,
        seams: Vec::new(),
    })
}

pub(super) fn read_audio(task: &Plan, pieces: &Pieces) -> Result<Audio, Failure> {
    let (index, mut files) = pieces.audio()?;
    let bits = match index {
        AudioIndex::Tracks(bits) => bits,
        AudioIndex::Stereo(index) => {
            let file = files.pop().ok_or_else(|| incompatible("their audio"))?;
            return Ok(Audio::Stereo(StereoTrack { file, index }));
        }
    };

    let own = task.audio.iter().map(|plan| (plan, &task.probe));
    let recorded = task.recording.iter().flat_map(|recording| {
        let plans = task.recorded.iter();
        plans.map(move |plan| (plan, &recording.probe))
    });

    let mut audio = ExportAudio::default();
    for ((plan, probe), (bits, file)) in own.chain(recorded).zip(bits.into_iter().zip(files)) {
        let float = (bits == FLOAT_BITS).then(|| plan.as_float());
        let (begin, end) = task.part().samples(plan.sample_rate);
        let track = PcmTrack::new(file, float.as_ref().unwrap_or(plan), end - begin);
        audio.push(&probe.audio[usize::from(plan.position)], track);
    }
    Ok(Audio::Tracks(audio))
}
