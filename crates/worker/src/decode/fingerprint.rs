//! Perceptual fingerprints that match frames across encoding and detect black frames.

use gst_video::prelude::*;

/// Brightness of each cell of an 8×8 grid, from 0 to 255.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Fingerprint([u8; GRID * GRID]);

const GRID: usize = 8;
/// Maximum mean difference per cell, out of 255, that encoding is expected to cause.
const MAX_MEAN_DIFFERENCE: u32 = 6;
/// Number of lines that are sampled in each cell, and of samples in each of these lines.
const SAMPLES: usize = 8;
const SAMPLES_PER_CELL: u32 = 64;
const CELLS: u32 = 64;
/// Maximum brightness of a cell that looks black. Pure black is 16 in limited range and 0 in full
/// range.
const BLACK_MAX: u8 = 24;
/// Minimum brightness of a cell that is clearly not black.
const VISIBLE_MIN: u8 = 56;

impl Fingerprint {
    /// Fingerprint of a frame with 8 to 16 bits per sample; `None` for formats that pack samples in
    /// another way.
    pub(crate) fn of(frame: &gst_video::VideoFrameRef<&gst::BufferRef>) -> Option<Self> {
        Self::of_component(frame, 0)
    }

    /// Fingerprints of the luma and both chroma components of the raw frame in a sample. It must be
    /// planar or have 8 bits, because GStreamer lists wrong chroma offsets for formats such as P010.
    pub(crate) fn of_components(sample: &gst::Sample) -> Option<[Self; 3]> {
        let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info);
        let frame = frame.ok()?;
        let of = |component| Self::of_component(&frame, component);
        Some([of(0)?, of(1)?, of(2)?])
    }

    fn of_component(
        frame: &gst_video::VideoFrameRef<&gst::BufferRef>,
        component: u32,
    ) -> Option<Self> {
        let (format, index) = (frame.format_info(), component as usize);
        let depth = *format.depth().get(index)?;
        let shift = *format.shift().get(index)?;
        let step = usize::try_from(*format.pixel_stride().get(index)?).ok()?;
        let offset = usize::try_from(*format.poffset().get(index)?).ok()?;
        let plane = *format.plane().get(index)?;
        let stride = frame.plane_stride().get(usize::try_from(plane).ok()?);
        let stride = usize::try_from(*stride?).ok()?;
        let width = frame.comp_width(component) as usize;
        let height = frame.comp_height(component) as usize;
        if step == 0 || !(8..=16).contains(&depth) || width == 0 || height == 0 {
            return None;
        }
        if depth > 8 && !format.flags().contains(gst_video::VideoFormatFlags::LE) {
            return None;
        }
        let data = frame.plane_data(plane).ok()?;
        let value = |x: usize, y: usize| -> Option<u32> {
            let at = y * stride + x * step + offset;
            if depth > 8 {
                let word = data.get(at..at + 2)?;
                let word = u32::from(u16::from_le_bytes([word[0], word[1]]));
                Some((word >> shift) >> (depth - 8))
            } else {
                data.get(at).map(|byte| u32::from(*byte) >> shift)
            }
        };
        let [columns, lines] = [width, height].map(Self::positions);
        Self::of_grid(|column, line| value(columns[column], lines[line]))
    }

    /// The pixels that are sampled along a side of `length` pixels.
    pub(crate) fn positions(length: usize) -> [usize; GRID * SAMPLES] {
        std::array::from_fn(|step| step * length / (GRID * SAMPLES))
    }

    /// Fingerprint of the 8-bit luma at the [`Self::positions`] of both sides, line by line.
    pub(crate) fn of_samples(samples: &[u8]) -> Option<Self> {
        Self::of_grid(|column, line| Some((*samples.get(line * GRID * SAMPLES + column)?).into()))
    }

    fn of_grid(value: impl Fn(usize, usize) -> Option<u32>) -> Option<Self> {
        let mut cells = [0; GRID * GRID];
        for (number, cell) in cells.iter_mut().enumerate() {
            let (left, top) = (number % GRID * SAMPLES, number / GRID * SAMPLES);
            let samples =
                (0..SAMPLES * SAMPLES).map(|at| value(left + at % SAMPLES, top + at / SAMPLES));
            let sum: u32 = samples.sum::<Option<_>>()?;
            *cell = u8::try_from(sum / SAMPLES_PER_CELL).unwrap_or(u8::MAX);
        }
        Some(Self(cells))
    }

    /// Fingerprint of the raw frame in a sample.
    pub(crate) fn of_sample(sample: &gst::Sample) -> Option<Self> {
        let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info);
        Self::of(&frame.ok()?)
    }

    /// Fingerprint of the raw frame in `buffer`, which passes `pad`.
    pub(crate) fn at_pad(pad: &gst::Pad, buffer: &gst::BufferRef) -> Option<Self> {
        let info = gst_video::VideoInfo::from_caps(pad.current_caps()?.as_ref()).ok()?;
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info);
        Self::of(&frame.ok()?)
    }

    pub(crate) fn cells(self) -> Vec<u8> {
        self.0.to_vec()
    }

    /// Whether the two fingerprints could be the same frame before and after encoding.
    pub(crate) fn is_similar_to(&self, other: &Self) -> bool {
        let pairs = self.0.iter().zip(&other.0);
        let sum: u32 = pairs
            .map(|(one, other)| u32::from(one.abs_diff(*other)))
            .sum();
        sum <= MAX_MEAN_DIFFERENCE * CELLS
    }

    /// Brightness of the brightest cell.
    pub(crate) fn brightest(&self) -> u8 {
        self.0.iter().copied().max().unwrap_or(0)
    }

    /// Whether `encoded` is black although this frame, its source, is not.
    pub(crate) fn is_black_in(&self, encoded: &Self) -> bool {
        self.brightest() >= VISIBLE_MIN && encoded.brightest() <= BLACK_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(format: gst_video::VideoFormat, fill: impl Fn(usize) -> u8) -> Option<Fingerprint> {
        let info = gst_video::VideoInfo::builder(format, 64, 48).build();
        let info = info.expect("a format");
        let bytes: Vec<u8> = (0..info.size()).map(fill).collect();
        let buffer = gst::Buffer::from_mut_slice(bytes);
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(&buffer, &info);
        Fingerprint::of(&frame.expect("readable"))
    }

    #[test]
    fn brightness_is_the_same_in_every_format() {
        use gst_video::VideoFormat as Format;
        gst::init().expect("GStreamer is installed");
        // 120 of 255 in 8 bits, and the same in 10 and 16 bits.
        let low = of(Format::I420, |_| 120).expect("planar");
        let packed = of(Format::Yuy2, |at| if at % 2 == 0 { 120 } else { 9 });
        assert_eq!(packed, Some(low));
        let words = (120_u16 << 2).to_le_bytes();
        let wide = of(Format::I42210le, |at| words[at % 2]);
        assert_eq!(wide, Some(low));
        let words = (120_u16 << 8).to_le_bytes();
        assert_eq!(of(Format::P01010le, |at| words[at % 2]), Some(low));
        assert_eq!(of(Format::V210, |_| 120), None);
    }

    #[test]
    fn only_visible_frames_can_turn_black() {
        gst::init().expect("GStreamer is installed");
        let grey = |level: u8| of(gst_video::VideoFormat::I420, |_| level).expect("planar");
        assert!(grey(120).is_black_in(&grey(16)));
        assert!(grey(120).is_black_in(&grey(0)));
        assert!(!grey(120).is_black_in(&grey(100)));
        assert!(!grey(16).is_black_in(&grey(16)), "it was black before");
        assert!(!grey(40).is_black_in(&grey(16)), "a fade is no proof");
    }
}
