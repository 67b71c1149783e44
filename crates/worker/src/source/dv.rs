//! Opens the DV tracks that a demuxer alone misreads.
//!
//! dvdemux takes the DIF channels of DV at 50 and 100 Mbit/s for whole frames, and mixes the two
//! pairs of 12-bit audio. avidemux exposes no audio for a type 1 file.

use container::dv::Dv;
use container::dv::audio::AudioFrame;
use protocol::failure::Failure;

use super::demux::Selection;
use super::original::Original;
use super::sample_reader::unreadable;
use super::span::source::file;
use super::{Input, wait_until_complete};
use crate::base::parser_log::{OrFallBack as _, VIDEO_FROM_START};
use crate::base::pipeline::{
    Pipeline, Running, audio_info, branch, caps, chain, element, filter_buffers, internal, link_to,
    on_buffer, retag,
};

/// The tracks of `input`; `None` if it is no such file.
pub(super) fn tracks(input: Input<'_>) -> Result<Option<Dv>, Failure> {
    if input.probe.container != "dv" {
        return Ok(None);
    }
    let dv = Original::open(input.path).and_then(|mut file| {
        let size_bytes = file.size_bytes();
        Dv::read(&mut file, size_bytes).or_fall_back_if_readable(VIDEO_FROM_START)
    });
    dv.map(Option::flatten).map_err(|error| unreadable(&error))
}

/// Builds `description` with the audio tracks at `positions` as its inputs. Each track has its own
/// dvdemux, which gets only the track's DIF channel.
pub(super) fn open_audio(
    description: &Pipeline,
    path: &str,
    dv: &Dv,
    positions: &[u16],
) -> Result<Running, Failure> {
    wait_until_complete(path.as_ref())?;
    let source = file(path.as_ref()).set("blocksize", dv.cycle_bytes);
    let running = Running::build(&chain![source, demuxers(description, positions.len())])?;

    for (index, position) in positions.iter().enumerate() {
        let offset = dv.audio.get(usize::from(*position));
        let offset = offset.ok_or_else(|| internal("a DV file has no such audio track"))?;
        let channel = *offset as usize..(offset + dv.channel_bytes) as usize;
        filter_buffers(&running.pad(&demuxer(index), "sink")?, move |_, cycle| {
            cycle.size() >= channel.end
                && cycle
                    .copy_region(gst::BufferCopyFlags::MEMORY, channel.clone())
                    .map(|part| *cycle = part)
                    .is_ok()
        });
    }
    Ok(running)
}

/// Builds `description` with the stereo pairs at `positions` of DV at 25 Mbit/s as its inputs. Each
/// pair has its own dvdemux, which gets the video frames with only that pair.
pub(super) fn open_pairs(
    input: Input<'_>,
    description: &Pipeline,
    positions: &[u16],
) -> Result<Running, Failure> {
    let entry = retag(caps("video/x-dv").with("systemstream", true))
        .named(Pipeline::ENTRY)
        .set("join", false)
        .set("replace", true);
    let description = chain![entry, demuxers(description, positions.len())];
    let codec = input.probe.video.codec.clone();
    let running = input.demux(&description, Selection::Video { codec }, Vec::new())?;

    for (index, position) in positions.iter().enumerate() {
        select_pair(&running.pad(&demuxer(index), "sink")?, *position > 0);
        correct_durations(&running.pad(&Pipeline::entry(index), "sink")?);
    }
    Ok(running)
}

/// A tee, and a dvdemux for each of the `count` audio entries of `description`.
fn demuxers(description: &Pipeline, count: usize) -> Pipeline {
    let mut pipeline = chain![element("tee").named("dif"), description];
    for index in 0..count {
        pipeline.push(chain![
            branch("dif"),
            element("dvdemux").named(demuxer(index)),
            caps("audio/x-raw"),
            link_to(Pipeline::entry(index)),
        ]);
    }
    pipeline
}

fn demuxer(index: usize) -> String {
    format!("dv{index}")
}

/// Leaves one pair in the frames that arrive at `pad`. Frames without audio are discarded, because
/// dvdemux would repeat the previous samples.
fn select_pair(pad: &gst::Pad, is_second: bool) {
    let selected = move |buffer: &gst::Buffer| {
        let bytes = buffer.map_readable().ok()?;
        let frame = AudioFrame::parse(&bytes)?.with_only_pair(is_second);
        let mut frame = gst::Buffer::from_mut_slice(frame);
        frame
            .make_mut()
            .set_pts(buffer.pts().or_else(|| buffer.dts()));
        Some(frame)
    };
    filter_buffers(pad, move |_, buffer| {
        selected(buffer).map(|frame| *buffer = frame).is_some()
    });
}

/// Gives the buffers at `entry` the duration of their samples. dvdemux derives it from its count of
/// frames, which is wrong after a gap.
fn correct_durations(entry: &gst::Pad) {
    on_buffer(entry, |pad, buffer| {
        if let Some(format) = audio_info(pad) {
            let bytes = gst::format::Bytes::from_usize(buffer.size());
            let duration = format.convert::<Option<gst::ClockTime>>(bytes).flatten();
            buffer.make_mut().set_duration(duration);
        }
    });
}
