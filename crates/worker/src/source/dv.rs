//! Opens the DV tracks that a demuxer alone misreads.
//!
//! dvdemux takes the DIF channels of DV at 50 and 100 Mbit/s for whole frames, and mixes the two
//! pairs of 12-bit audio. avidemux exposes no audio for a type 1 file.

use std::fmt::Write as _;

use container::dv::Dv;
use container::dv::audio::AudioFrame;
use gst::prelude::*;
use protocol::failure::Failure;

use super::original::{Original, set_location};
use super::sample_reader::unreadable;
use super::{Input, wait_until_complete};
use crate::base::parser_log::{OrFallBack as _, VIDEO_FROM_START};
use crate::base::pipeline::{Pipeline, Running, Selection, internal};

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
    let (source, cycle_bytes) = (Pipeline::SOURCE, dv.cycle_bytes);
    let demuxers = demuxers(positions.len());
    let text = format!(
        "filesrc name={source} blocksize={cycle_bytes} ! {demuxers}{}",
        description.text
    );
    let running = Running::build(&Pipeline { text })?;
    set_location(&running.element(source)?, path)?;
    for (index, position) in positions.iter().enumerate() {
        let pad = running.element(&format!("dv{index}"))?.static_pad("sink");
        let found = pad.zip(dv.audio.get(usize::from(*position)));
        let (pad, offset) = found.ok_or_else(|| internal("a DV file has no such audio track"))?;
        let channel = *offset as usize..(offset + dv.channel_bytes) as usize;
        pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
            if let Some(cycle) = info.buffer_mut()
                && cycle.size() >= channel.end
                && let Ok(part) = cycle.copy_region(gst::BufferCopyFlags::MEMORY, channel.clone())
            {
                *cycle = part;
                return gst::PadProbeReturn::Ok;
            }
            gst::PadProbeReturn::Handled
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
    let text = format!(
        "capssetter name={} join=false replace=true caps=video/x-dv,systemstream=true ! {}{}",
        Pipeline::ENTRY,
        demuxers(positions.len()),
        description.text
    );
    let codec = input.probe.video.codec.clone();
    let running = input.demux(&Pipeline { text }, Selection::Video { codec }, Vec::new())?;

    for (index, position) in positions.iter().enumerate() {
        let sink_pad = |name: &str| {
            let pad = running.element(name)?.static_pad("sink");
            pad.ok_or_else(|| internal("an element has no sink pad"))
        };
        select_pair(&sink_pad(&format!("dv{index}"))?, *position > 0);
        correct_durations(&sink_pad(&Pipeline::entry(index))?);
    }
    Ok(running)
}

/// A tee, and a dvdemux for each of `count` audio entries.
fn demuxers(count: usize) -> String {
    let mut text = "tee name=dif ".to_owned();
    for index in 0..count {
        let entry = Pipeline::entry(index);
        let _ = write!(
            text,
            "dif. ! dvdemux name=dv{index} dv{index}.audio ! {entry}. "
        );
    }
    text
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
    pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        if let Some(buffer) = info.buffer_mut()
            && let Some(frame) = selected(buffer)
        {
            *buffer = frame;
            return gst::PadProbeReturn::Ok;
        }
        gst::PadProbeReturn::Handled
    });
}

/// Gives the buffers at `entry` the duration of their samples. dvdemux derives it from its count of
/// frames, which is wrong after a gap.
fn correct_durations(entry: &gst::Pad) {
    entry.add_probe(gst::PadProbeType::BUFFER, |pad, info| {
        let caps = pad.current_caps();
        let format = caps.and_then(|caps| gst_audio::AudioInfo::from_caps(&caps).ok());
        if let Some((buffer, format)) = info.buffer_mut().zip(format) {
            let bytes = gst::format::Bytes::from_usize(buffer.size());
            let duration = format.convert::<Option<gst::ClockTime>>(bytes).flatten();
            buffer.make_mut().set_duration(duration);
        }
        gst::PadProbeReturn::Ok
    });
}
