//! Times the frames of an AVI file by the positions of their chunks.
//!
//! AVI has no timestamps. Each chunk lasts one frame, and an empty chunk stands for a dropped
//! frame. avidemux gives the position of a chunk as its decoding time.

/// Gives each coded frame the time of its chunk. The n-th frame in presentation order is shown at
/// the n-th of these times.
#[derive(Debug)]
pub(crate) struct AviClock {
    chunk_ns: u64,
    next_ns: u64,
}

impl AviClock {
    /// Creates a clock for the track that avidemux outputs with `caps`.
    pub(crate) fn new(caps: &gst::CapsRef) -> Self {
        let chunk_ns = caps.structure(0).and_then(|structure| {
            let rate = structure.get::<gst::Fraction>("framerate").ok()?;
            let ns = (i64::from(rate.denom()) * 1_000_000_000).checked_div(rate.numer().into())?;
            u64::try_from(ns).ok()
        });
        Self {
            chunk_ns: chunk_ns.unwrap_or(0),
            next_ns: 0,
        }
    }

    /// The time of the frame in `buffer`. A packed B-frame shares its chunk, and gets the next one.
    pub(crate) fn time(&mut self, buffer: &gst::BufferRef) -> u64 {
        let own = buffer.dts_or_pts().map_or(0, gst::ClockTime::nseconds);
        let time = own.max(self.next_ns);
        self.next_ns = time.saturating_add(self.chunk_ns);
        time
    }
}
