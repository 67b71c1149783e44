//! Changes the bytes that a demuxer reads, so that it finds one programme with all its tracks.

use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use container::first_packets::FirstPackets;
use container::programme::clock::Clock;
use container::programme::packets::SYNC_BYTES;
use container::programme::{Plan, Rewrite};
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use super::original::Original;
use super::sample_reader::unreadable;
use super::{preamble, wait_until_complete};
use crate::base::parser_log;
use crate::base::pipeline::{Pipeline, Running};

/// How much of a file is read to find its programme tables.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Extent {
    /// Enough to decode the first frame.
    Start,
    /// The whole file, but not its clock, which the probe may have left as it is.
    Tables,
    Whole,
}

/// Makes the demuxer of `running` expose every track of the file at `path` from the start, and never change them.
/// Returns whether the source has to output anything else than the file for that.
pub(crate) fn stabilise(running: &Running, path: &Path, extent: Extent) -> Result<bool, Failure> {
    let limit_bytes = match extent {
        Extent::Start => 8 << 20,
        Extent::Tables | Extent::Whole => u64::MAX,
    };
    let pad = running.pad(Pipeline::SOURCE, "src")?;
    let demuxer = &running.element(Pipeline::DEMUX)?;
    let open = || Original::open(path).map_err(|error| unreadable(&error));
    let name = demuxer.factory().map(|factory| factory.name());
    let packets = match (name.as_deref(), extent) {
        (Some("tsdemux"), _) => {
            let mut clock = Clock::default();
            let repairs_clock = matches!(extent, Extent::Whole);
            let plan = Plan::read(
                open()?.take(limit_bytes),
                &mut clock,
                repairs_clock,
                &mut parser_log::skipped,
            );
            let plan = plan.map_err(|error| unreadable(&error))?;
            let clock = Some(clock).filter(|it| repairs_clock && it.has_gaps());
            let is_rewritten = plan.rewrite.is_some() || clock.is_some();
            if is_rewritten {
                rewrite_packets(&pad, open()?, plan.rewrite, clock);
            }
            let Some(tables) = plan.preamble else {
                return Ok(is_rewritten);
            };
            wait_until_complete(path)?;
            preamble::insert(&pad, demuxer, tables);
            return Ok(true);
        }
        // Probes from before format level 3 don't list late tracks.
        (Some("mpegpsdemux"), Extent::Start | Extent::Whole) => {
            FirstPackets::of_program_stream(open()?.take(limit_bytes))
        }
        (Some("flvdemux"), Extent::Start | Extent::Whole) => {
            FirstPackets::of_flv(open()?.take(limit_bytes), &mut parser_log::skipped)
        }
        _ => return Ok(false),
    };
    let packets = packets.map_err(|error| unreadable(&error))?;
    if packets.has_late_track {
        wait_until_complete(path)?;
        preamble::insert(&pad, demuxer, packets.preamble);
    }
    Ok(packets.has_late_track)
}

/// Applies `rewrite` and `clock` to the bytes of `file` that leave `pad`.
fn rewrite_packets(pad: &gst::Pad, file: Original, rewrite: Option<Rewrite>, clock: Option<Clock>) {
    let apply = move |offset, bytes: &mut [u8]| {
        if let Some(clock) = &clock {
            clock.slow_down(offset, bytes);
        }
        if let Some(rewrite) = &rewrite {
            rewrite.apply(offset, bytes);
        }
    };
    let file = Mutex::new(file);
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::PULL | gst::PadProbeType::PUSH;
    pad.add_probe(mask, move |pad, info| {
        if let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data
            && let Err(error) = replace(buffer.make_mut(), &apply, &mut file.lock())
            && let Some(source) = pad.parent_element()
        {
            gst::element_error!(source, gst::ResourceError::Read, ["{}", error]);
        }
        gst::PadProbeReturn::Ok
    });
}

/// Rewrites `buffer`. The bytes around it are read too, because it can start and end within packets.
fn replace(
    buffer: &mut gst::BufferRef,
    apply: &impl Fn(u64, &mut [u8]),
    file: &mut Original,
) -> io::Result<()> {
    let start = buffer.offset().saturating_sub(SYNC_BYTES);
    let before = buffer.offset() - start;
    let size = buffer.size();
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(start))?;
    file.take(before + size as u64 + SYNC_BYTES)
        .read_to_end(&mut bytes)?;
    apply(start, &mut bytes);
    let before = usize::try_from(before).map_err(io::Error::other)?;
    let own = bytes.get(before..before + size);
    let own = own.ok_or(io::ErrorKind::UnexpectedEof)?;
    let copied = buffer.copy_from_slice(0, own);
    copied.map_err(|_| io::Error::other("the buffer is not writable"))
}
