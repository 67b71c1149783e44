//! Pure: parses the `ipcm` and `fpcm` sample entries (ISO/IEC 23003-5), which qtdemux 1.22 doesn't
//! know.

use protocol::media::isobmff::{Boxes, Reader, descend};

use super::movie::Track;

/// Size of the fields before the boxes of an audio sample entry (14496-12, 12.2.3).
const FIXED_BYTES: usize = 28;

/// The sample format of a track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IsoPcm {
    pub channels: u16,
    pub sample_rate: u32,
    pub sample_bits: u16,
    is_float: bool,
    is_little_endian: bool,
}

impl IsoPcm {
    /// Returns `None` if `track` has another codec or an invalid format.
    pub fn of(track: &Track<'_>) -> Option<Self> {
        let is_float = match &track.codec {
            b"ipcm" => false,
            b"fpcm" => true,
            _ => return None,
        };
        let stsd = descend(track.trak, &[*b"mdia", *b"minf", *b"stbl", *b"stsd"])?;
        let (_, entry) = Boxes::new(stsd.get(8..)?).next()?;
        let mut reader = Reader::new(entry);
        reader.skip(16)?;
        let channels = reader.u16()?;
        // Skip the sample size, which some muxers leave at 16.
        reader.skip(6)?;
        let short_rate = u32::from(reader.u16()?);
        let find = |kind| Boxes::new(entry.get(FIXED_BYTES..)?).find(kind)?.get(4..);
        let &[flags, bits, ..] = find(*b"pcmC")? else {
            return None;
        };
        // The entry's own field can't hold more than 65535 Hz, and not every muxer adds `srat`.
        let is_high = track.timescale > u32::from(u16::MAX) && track.timescale != 90_000;
        let sample_rate = match find(*b"srat").and_then(|srat| Reader::new(srat).u32()) {
            Some(rate) => rate,
            None if short_rate == 0 || is_high && has_tick_per_sample(track) => track.timescale,
            None => short_rate,
        };
        let has_format = matches!((is_float, bits), (false, 16 | 24 | 32) | (true, 32 | 64));
        let is_valid = (1..=64).contains(&channels) && (1..=768_000).contains(&sample_rate);
        (has_format && is_valid).then_some(Self {
            channels,
            sample_rate,
            sample_bits: bits.into(),
            is_float,
            is_little_endian: flags & 1 == 1,
        })
    }

    /// The caps of the samples.
    pub fn caps(self) -> gst::Caps {
        let kind = if self.is_float { 'F' } else { 'S' };
        let order = if self.is_little_endian { "LE" } else { "BE" };
        gst::Caps::builder("audio/x-raw")
            .field("format", format!("{kind}{}{order}", self.sample_bits))
            .field("layout", "interleaved")
            .field("rate", self.sample_rate.cast_signed())
            .field("channels", i32::from(self.channels))
            .field_if("channel-mask", gst::Bitmask(0), self.channels > 2)
            .build()
    }
}

fn has_tick_per_sample(track: &Track<'_>) -> bool {
    let first = track.samples.iter().next();
    first.is_none_or(|sample| sample.duration == 1)
}
