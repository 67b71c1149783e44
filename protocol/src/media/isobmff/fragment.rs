//! Pure: parses the init segments and fragments of CMAF tracks (ISO/IEC 14496-12, 8.8).
//!
//! Reelmesh writes these tracks itself, so a missing, repeated or truncated box is an error.

use super::{Boxes, Reader, handler, timescale};

/// Why data is not a valid CMAF track.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a box is truncated")]
    Truncated,
    #[error("there is no {0} box")]
    Missing(&'static str),
    #[error("there is more than one {0} box")]
    Repeated(&'static str),
    #[error("a fragment claims {0} samples")]
    TooManySamples(u64),
    #[error("the samples have {samples} bytes, but the data box has {data}")]
    Data { samples: u64, data: u64 },
    #[error("the samples begin at byte {found} of the fragment instead of {expected}")]
    Offset { found: i64, expected: i64 },
    #[error("the timescale is zero")]
    Timescale,
}

/// Maximum samples per fragment: an hour of audio, or of video at 48 frames per second.
const SAMPLES_MAX: u64 = 200_000;

/// The track description of an init segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Init {
    /// Ticks per second.
    pub timescale: u32,
    /// `vide` or `soun`.
    pub handler: [u8; 4],
    /// Display size in whole pixels; zero for audio.
    pub width: u32,
    pub height: u32,
    pub defaults: Defaults,
}

/// Default sample properties.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Defaults {
    pub duration: u32,
    pub size: u32,
    pub flags: u32,
}

/// One `moof` box: its samples in decoding order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fragment {
    /// Decode time of the first sample, in ticks.
    pub start: u64,
    pub samples: Vec<Sample>,
    /// Distance from the start of the `moof` to the first sample.
    pub data_offset: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sample {
    pub duration: u32,
    pub size: u32,
    /// Whether decoding can start here.
    pub sync: bool,
    /// Presentation minus decode time, in ticks.
    pub offset: i64,
}

impl Init {
    /// Reads `ftyp` and `moov`.
    pub fn parse(bytes: &[u8]) -> Result<Self, Error> {
        only(bytes, "ftyp")?;
        let moov = only(bytes, "moov")?;
        let trak = only(moov, "trak")?;
        let mdia = only(trak, "mdia")?;

        let timescale = timescale(only(mdia, "mdhd")?).ok_or(Error::Truncated)?;
        if timescale == 0 {
            return Err(Error::Timescale);
        }
        let handler = handler(only(mdia, "hdlr")?).ok_or(Error::Truncated)?;

        // Width and height are the last fields, as 16.16 fixed-point numbers (8.3.2).
        let sides = only(trak, "tkhd")?.last_chunk::<8>();
        let [w1, w0, _, _, h1, h0, _, _] = *sides.ok_or(Error::Truncated)?;

        let mvex = only(moov, "mvex")?;
        let defaults = Defaults::parse(only(mvex, "trex")?).ok_or(Error::Truncated)?;
        Ok(Self {
            timescale,
            handler,
            width: u32::from(u16::from_be_bytes([w1, w0])),
            height: u32::from(u16::from_be_bytes([h1, h0])),
            defaults,
        })
    }
}

impl Defaults {
    /// Parses a `trex` box (8.8.3).
    fn parse(trex: &[u8]) -> Option<Self> {
        let mut fields = Reader::new(trex);
        // Skip version and flags, track id and sample description index.
        fields.skip(12)?;
        Some(Self {
            duration: fields.u32()?,
            size: fields.u32()?,
            flags: fields.u32()?,
        })
    }

    /// Applies the overrides in a fragment's `tfhd` box (8.8.7) to the track's defaults.
    fn with_fragment(self, tfhd: &[u8]) -> Option<Self> {
        let mut fields = Reader::new(tfhd);
        let (_, flags) = fields.version_flags()?;
        fields.skip(4)?;
        fields.skip(if flags & 0x1 != 0 { 8 } else { 0 })?;
        fields.skip(if flags & 0x2 != 0 { 4 } else { 0 })?;
        Some(Self {
            duration: fields.u32_if(flags & 0x8 != 0, self.duration)?,
            size: fields.u32_if(flags & 0x10 != 0, self.size)?,
            flags: fields.u32_if(flags & 0x20 != 0, self.flags)?,
        })
    }
}

impl Fragment {
    /// Parses the content of a `moof` box.
    pub fn parse(moof: &[u8], track: Defaults) -> Result<Self, Error> {
        let traf = only(moof, "traf")?;
        let tfhd = only(traf, "tfhd")?;
        let defaults = track.with_fragment(tfhd).ok_or(Error::Truncated)?;
        let start = decode_time(only(traf, "tfdt")?).ok_or(Error::Truncated)?;
        let (data_offset, samples) = run(only(traf, "trun")?, defaults)?;
        Ok(Self {
            start,
            samples,
            data_offset,
        })
    }

    pub fn duration(&self) -> u64 {
        self.samples.iter().map(|s| u64::from(s.duration)).sum()
    }

    pub fn size_bytes(&self) -> u64 {
        self.samples.iter().map(|s| u64::from(s.size)).sum()
    }

    /// Presentation time of each sample in ticks, in decoding order.
    pub fn presentation(&self) -> impl Iterator<Item = i128> {
        self.samples.iter().scan(i128::from(self.start), |at, s| {
            let shown = *at + i128::from(s.offset);
            *at += i128::from(s.duration);
            Some(shown)
        })
    }
}

fn decode_time(tfdt: &[u8]) -> Option<u64> {
    let mut fields = Reader::new(tfdt);
    match fields.version_flags()? {
        (1, _) => fields.u64(),
        _ => fields.u32().map(u64::from),
    }
}

/// Parses a `trun` box (8.8.8).
fn run(trun: &[u8], defaults: Defaults) -> Result<(i64, Vec<Sample>), Error> {
    let mut fields = Reader::new(trun);
    let header = fields.version_flags().zip(fields.u32());
    let ((version, flags), count) = header.ok_or(Error::Truncated)?;
    if u64::from(count) > SAMPLES_MAX {
        return Err(Error::TooManySamples(u64::from(count)));
    }
    let data_offset = fields.u32_if(flags & 0x1 != 0, 0).ok_or(Error::Truncated)?;
    let first_flags = fields.u32_if(flags & 0x4 != 0, defaults.flags);
    let first_flags = first_flags.ok_or(Error::Truncated)?;
    let samples = (0..count)
        .map(|index| {
            let duration = fields.u32_if(flags & 0x100 != 0, defaults.duration)?;
            let size = fields.u32_if(flags & 0x200 != 0, defaults.size)?;
            let inherited = if index == 0 {
                first_flags
            } else {
                defaults.flags
            };
            let sample_flags = fields.u32_if(flags & 0x400 != 0, inherited)?;
            let offset = fields.u32_if(flags & 0x800 != 0, 0)?;
            Some(Sample {
                duration,
                size,
                // The bit is `sample_is_non_sync_sample` (8.8.3.1), so it is clear for a keyframe.
                sync: sample_flags & 0x0001_0000 == 0,
                offset: if version == 0 {
                    i64::from(offset)
                } else {
                    i64::from(offset.cast_signed())
                },
            })
        })
        .collect::<Option<_>>()
        .ok_or(Error::Truncated)?;
    Ok((i64::from(data_offset.cast_signed()), samples))
}

/// The content of the only box of type `kind` in `bytes`, which must consist of complete boxes.
fn only<'a>(bytes: &'a [u8], kind: &'static str) -> Result<&'a [u8], Error> {
    let mut boxes = Boxes::new(bytes);
    let mut found = None;
    for (other, content) in boxes.by_ref() {
        if other.as_slice() == kind.as_bytes() && found.replace(content).is_some() {
            return Err(Error::Repeated(kind));
        }
    }
    if !boxes.rest().is_empty() {
        return Err(Error::Truncated);
    }
    found.ok_or(Error::Missing(kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn boxed(kind: [u8; 4], body: &[u8]) -> Vec<u8> {
        let size = u32::try_from(body.len() + 8).expect("small");
        [&size.to_be_bytes(), &kind, body].concat()
    }

    fn words(words: &[u32]) -> Vec<u8> {
        words.iter().flat_map(|word| word.to_be_bytes()).collect()
    }

    fn moof_body(trun: &[u32]) -> Vec<u8> {
        let tfhd = boxed(*b"tfhd", &words(&[0x0002_0000, 1]));
        let tfdt = boxed(*b"tfdt", &words(&[0x0100_0000, 0, 3000]));
        let trun = boxed(*b"trun", &words(trun));
        boxed(*b"traf", &[tfhd, tfdt, trun].concat())
    }

    #[test]
    fn a_fragment_with_reordered_frames_is_read() {
        let trun = [
            0x0100_0f01, // version 1; offset, durations, sizes, flags, composition
            3,
            100, // samples, data offset
            1000,
            50,
            0x0200_0000,
            0, // an IDR, shown at once
            1000,
            20,
            0x0101_0000,
            1000, // shown third
            1000,
            10,
            0x0101_0000,
            (-1000_i32).cast_unsigned(), // shown second
        ];
        let fragment =
            Fragment::parse(&moof_body(&trun), Defaults::default()).expect("well formed");
        assert_eq!(fragment.start, 3000);
        assert_eq!(fragment.duration(), 3000);
        assert_eq!(fragment.size_bytes(), 80);
        assert_eq!(fragment.data_offset, 100);
        let shown: Vec<i128> = fragment.presentation().collect();
        assert_eq!(shown, [3000, 5000, 4000]);
        let sync: Vec<bool> = fragment.samples.iter().map(|s| s.sync).collect();
        assert_eq!(sync, [true, false, false]);
    }

    #[test]
    fn defaults_fill_what_a_run_leaves_out() {
        let track = Defaults {
            duration: 1024,
            size: 7,
            flags: 0,
        };
        let fragment = Fragment::parse(&moof_body(&[0x1, 2, 64]), track).expect("well formed");
        assert_eq!(fragment.duration(), 2048);
        assert_eq!(fragment.size_bytes(), 14);
    }

    #[test]
    fn hostile_bytes_are_errors() {
        let whole = moof_body(&[0x0000_0100, 2, 1000, 1000]);
        for len in 0..whole.len() {
            assert!(Fragment::parse(&whole[..len], Defaults::default()).is_err());
        }
        let bomb = moof_body(&[0, u32::MAX]);
        assert_eq!(
            Fragment::parse(&bomb, Defaults::default()),
            Err(Error::TooManySamples(u64::from(u32::MAX)))
        );
        let twice = [whole.clone(), whole].concat();
        assert_eq!(
            Fragment::parse(&twice, Defaults::default()),
            Err(Error::Repeated("traf"))
        );
    }
}
