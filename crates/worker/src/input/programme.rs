//! Applies a transport stream's [`Rewrite`] and [`Clock`] to the bytes that tsdemux reads.

use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::Mutex;

use gst::prelude::*;
use protocol::failure::Failure;

use super::original::Original;
use super::sample_reader::unreadable;
use crate::audio::lock;
use crate::container::programme::Rewrite;
use crate::container::programme::clock::Clock;
use crate::container::programme::packets::SYNC_BYTES;
use crate::pipeline::{Pipeline, Running, internal};

/// How much of a file is read to find its programme tables.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Extent {
    /// Enough to decode the first frame.
    Start,
    /// The whole file, but not its clock, which the probe may have left as it is.
    Tables,
    Whole,
}

impl Running {
    /// Calls [`stabilise`] for the source, if the pipeline reads a transport stream.
    pub(crate) fn with_stable_programme(self, path: &str, extent: Extent) -> Result<Self, Failure> {
        let demuxer = self.element(Pipeline::DEMUX)?.factory();
        if demuxer.is_some_and(|factory| factory.name() == "tsdemux") {
            stabilise(&self.element(Pipeline::SOURCE)?, Path::new(path), extent)?;
        }
        Ok(self)
    }
}

/// Makes `source` output the transport stream at `path` with one programme that never changes.
/// Returns whether that takes a rewrite.
pub(crate) fn stabilise(
    source: &gst::Element,
    path: &Path,
    extent: Extent,
) -> Result<bool, Failure> {
    let limit_bytes = match extent {
        Extent::Start => 8 << 20,
        Extent::Tables | Extent::Whole => u64::MAX,
    };
    let mut file = Original::open(path).map_err(|error| unreadable(&error))?;
    let mut clock = Clock::default();
    let rewrite = Rewrite::plan((&mut file).take(limit_bytes), &mut clock);
    let rewrite = rewrite.map_err(|error| unreadable(&error))?;
    let clock = Some(clock).filter(|clock| matches!(extent, Extent::Whole) && clock.has_gaps());
    if rewrite.is_none() && clock.is_none() {
        return Ok(false);
    }
    let apply = move |offset, bytes: &mut [u8]| {
        if let Some(clock) = &clock {
            clock.slow_down(offset, bytes);
        }
        if let Some(rewrite) = &rewrite {
            rewrite.apply(offset, bytes);
        }
    };
    let pad = source.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the source has no pad"))?;
    let file = Mutex::new(file);
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::PULL | gst::PadProbeType::PUSH;
    pad.add_probe(mask, move |pad, info| {
        if let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data
            && let Err(error) = replace(buffer.make_mut(), &apply, &mut lock(&file))
            && let Some(source) = pad.parent_element()
        {
            gst::element_error!(source, gst::ResourceError::Read, ["{}", error]);
        }
        gst::PadProbeReturn::Ok
    });
    Ok(true)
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
