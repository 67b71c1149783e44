//! Writes the file of a proxy: the index, the timecode, then video and audio interleaved.

use std::fmt::Display;
use std::fs::File;

use container::mp4::cut::{Chunk, Cut, Span, TrackCut};
use container::mp4::mov_tracks::{self, Coding};
use container::mp4::movie::Movie;
use container::mp4::write::{Brand, FileLayout, Start};
use protocol::failure::Failure;
use protocol::media::FrameRate;
use protocol::media::isobmff::Boxes;

use super::audio::Audio;
use super::pipeline::Plan;
use super::video::{EncodedFrame, EncodedVideo, VideoIndex};
use crate::base::pipeline::internal;
use crate::jobs::audio::file_tracks::sample_at;
use crate::jobs::audio::pcm::PcmTrack;
use crate::jobs::audio::pipeline::SAMPLE_RATE;
use crate::jobs::audio::stereo_file::StereoTrack;
use crate::jobs::subclip::copy;
use crate::write::cmaf;
use crate::write::output::{Output, Stream};

/// The samples of a track.
struct Samples {
    chunks: Vec<Chunk>,
    /// The time at which playback starts, in ticks of the track.
    media_time: u64,
}

fn failed(error: impl Display) -> Failure {
    internal(&error.to_string())
}

/// Writes the file, which the caller names, and reports the bytes written and their total. `map` gives
/// the encoded frame for each output frame; neither counts the slate.
pub(super) fn write(
    task: &Plan,
    encoded: &EncodedVideo,
    map: Option<&[u32]>,
    audio: &Audio,
    scratch: &Output,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Stream, Failure> {
    let rate = task.probe.video.frame_rate;
    let has_slate = task.slate_frames() > 0;
    let (slate, video) = encoded.index.frames.split_at(usize::from(has_slate));
    let shown: Vec<&EncodedFrame> = match map {
        Some(map) => {
            let mapped = map.iter().filter_map(|index| video.get(*index as usize));
            slate.iter().chain(mapped).collect()
        }
        None => encoded.index.frames.iter().collect(),
    };
    let is_review = task.preset.codec.is_review();
    let mut files = vec![encoded.file.try_clone().map_err(failed)?];
    let mut tracks = vec![video_samples(&shown, is_review, rate)];
    match audio {
        Audio::Tracks(audio) => {
            for track in audio.samples() {
                let rate = track.plan.sample_rate;
                let silence = sample_at(has_slate.into(), task.probe.video.frame_rate, rate);
                tracks.push(pcm_samples(track, silence, scratch, &mut files)?);
            }
        }
        Audio::Stereo(track) => {
            tracks.push(Samples {
                chunks: track.chunks(files.len()),
                media_time: StereoTrack::PRIMING,
            });
            files.push(track.file.try_clone().map_err(failed)?);
        }
    }
    let indexes = indexes(task, &encoded.index, audio)?;
    let movies = indexes.iter().map(|index| Movie::parse(index));
    let movies = movies.collect::<Result<Vec<_>, _>>().map_err(failed)?;
    let frames = shown.len() as u64;
    let duration = frames * u64::from(rate.den());
    let described = movies.iter().flat_map(|movie| &movie.tracks);
    let tracks = described.zip(tracks).map(|(track, samples)| TrackCut {
        track,
        chunks: samples.chunks,
        delay: 0,
        media_time: samples.media_time,
        shown: duration,
        shift: 0,
        parameter_sets: None,
    });
    let cut = Cut {
        timescale: rate.num(),
        duration,
        tracks: tracks.collect(),
        begins_with_key: true,
        ..Cut::default()
    };
    let start = task.start_timecode();
    // The timecode track stores the nominal frame rate in one byte.
    let start = start.filter(|start| u8::try_from(start.counting().per_second()).is_ok());
    let start = start.map(|timecode| Start {
        timecode,
        rate,
        frames,
        reel: task.probe.reel.as_deref(),
    });
    let brand = if is_review { Brand::Mp4 } else { Brand::Mov };
    let layout = FileLayout::of(&cut, brand, start).map_err(failed)?;
    let mut writer = output.stream()?;
    copy::write(&layout, &files, &mut writer, progress)?;
    Ok(writer)
}

/// The contents of `moov` boxes without samples, which together describe all tracks in order.
fn indexes(task: &Plan, encoded: &VideoIndex, audio: &Audio) -> Result<Vec<Vec<u8>>, Failure> {
    let timescale = task.probe.video.frame_rate.num();
    if let (false, Audio::Tracks(audio)) = (task.preset.codec.is_review(), audio) {
        let mut source = task.probe.clone();
        source.found.gamma = task.colour.gamma;
        let video = mov_tracks::VideoDescription {
            coding: Coding::Edit(task.preset.codec),
            size: task.size,
            timescale,
            source: &source,
            colour: task.colour.tags,
            record: encoded.avcc.as_deref(),
        };
        return Ok(vec![mov_tracks::index(Some(&video), &audio.described())]);
    }
    let colour = task.colour.tags;
    let video = cmaf::Media::Video {
        resolution: task.size,
        coding: cmaf::Coding::Avc(encoded.avcc.as_deref().unwrap_or_default()),
        colour: cmaf::Colour {
            primaries: colour.primaries,
            transfer: colour.transfer,
            matrix: colour.matrix,
        },
    };
    let mut tracks = vec![(timescale, video)];
    if let Audio::Stereo(track) = audio {
        tracks.push((SAMPLE_RATE, track.media()));
    }
    let index = |(timescale, media): &(u32, cmaf::Media<'_>)| {
        let segment = cmaf::init_segment(*timescale, media).map_err(failed)?;
        let moov = Boxes::new(&segment).find(*b"moov").map(<[u8]>::to_vec);
        moov.ok_or_else(|| internal("an init segment has no index"))
    };
    tracks.iter().map(index).collect()
}

/// Groups frames, which are in display order, into half-second chunks in decoding order.
fn video_samples(shown: &[&EncodedFrame], is_reordered: bool, rate: FrameRate) -> Samples {
    let ticks = u64::from(rate.den());
    let mut order: Vec<(u64, &EncodedFrame)> = (0..).zip(shown.iter().copied()).collect();
    if is_reordered {
        order.sort_unstable_by_key(|(_, frame)| frame.offset);
    }
    // Delay all frames, so that none is shown before it is decoded.
    let early = (0_u64..)
        .zip(&order)
        .map(|(at, (shown, _))| at.saturating_sub(*shown));
    let delay = early.max().unwrap_or(0);
    let span = |(at, (shown, frame)): (u64, &(u64, &EncodedFrame))| Span {
        file: 0,
        offset: frame.offset,
        count: 1,
        size: frame.size,
        duration: rate.den(),
        composition: ((shown + delay - at) * ticks).cast_signed(),
        sync: frame.is_keyframe,
    };
    let per_chunk = (rate.num() / rate.den() / 2).max(1) as usize;
    let chunks = order.chunks(per_chunk).enumerate().map(|(number, frames)| {
        let first = (number * per_chunk) as u64;
        Chunk {
            start: first * ticks,
            duration: frames.len() as u64 * ticks,
            spans: (first..).zip(frames).map(span).collect(),
        }
    });
    Samples {
        chunks: chunks.collect(),
        media_time: delay * ticks,
    }
}

/// The samples of `track` after `silence` samples of silence. Their files are added to `files`.
fn pcm_samples(
    track: &PcmTrack,
    silence: u64,
    scratch: &Output,
    files: &mut Vec<File>,
) -> Result<Samples, Failure> {
    let mut chunks = track.chunks(files.len());
    files.push(track.file.try_clone().map_err(failed)?);
    let first = chunks.first().and_then(|chunk| chunk.spans.first());
    if let Some(first) = first.filter(|_| silence > 0) {
        let span = Span {
            file: files.len(),
            count: u32::try_from(silence).map_err(failed)?,
            ..*first
        };
        let zeros = vec![0; span.count as usize * span.size as usize];
        let name = format!("silence{}", span.file);
        files.push(scratch.open(&scratch.write(&name, "pcm", &zeros)?)?);
        for chunk in &mut chunks {
            chunk.start += silence;
        }
        let slate = Chunk {
            start: 0,
            duration: silence,
            spans: vec![span],
        };
        chunks.insert(0, slate);
    }
    Ok(Samples {
        chunks,
        media_time: 0,
    })
}
