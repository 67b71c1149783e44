//! Opens raw DV at 50 and 100 Mbit/s, whose DIF channels dvdemux takes for whole frames.

use std::fmt::Write as _;

use gst::prelude::*;
use protocol::failure::Failure;

use super::original::{Original, set_location};
use super::sample_reader::unreadable;
use super::{Input, wait_until_complete};
use crate::container::dv::Dv;
use crate::pipeline::{Pipeline, Running, internal};

/// The tracks of `input`; `None` if it is no such file.
pub(super) fn tracks(input: Input<'_>) -> Result<Option<Dv>, Failure> {
    if input.probe.container != "dv" {
        return Ok(None);
    }
    let dv = Original::open(input.path).and_then(|mut file| {
        let size_bytes = file.size_bytes();
        Dv::read(&mut file, size_bytes)
    });
    dv.map_err(|error| unreadable(&error))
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
    let mut text = format!("filesrc name={source} blocksize={cycle_bytes} ! tee name=dif ");
    for index in 0..positions.len() {
        let entry = Pipeline::entry(index);
        let _ = write!(
            text,
            "dif. ! dvdemux name=dv{index} dv{index}.audio ! {entry}. "
        );
    }
    text.push_str(&description.text);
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
