//! Composites frames with straight alpha over black, and makes premultiplied alpha straight.

use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFormatFlags, VideoFormatInfo, VideoFrameRef, VideoInfo};

/// Index of alpha among the components of a format.
const ALPHA: usize = 3;

/// How alpha changes the colours of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    /// Multiplies them by alpha, which shows the frame over black.
    Composite,
    /// Divides them by alpha.
    Unpremultiply,
}

/// The position and encoding of one component's samples in a frame.
#[derive(Debug, Clone, Copy)]
struct Component {
    plane: u32,
    /// Offset of the first sample, and the distances to the next sample and row, in bytes.
    offset: usize,
    step: usize,
    stride: usize,
    depth: u32,
    is_big_endian: bool,
    /// Horizontal and vertical subsampling, as powers of two.
    subsampling: (u32, u32),
}

impl Component {
    /// `None` if the format has no such component, or doesn't store it in whole bytes.
    fn of(format: VideoFormat, strides: &[i32], index: usize) -> Option<Self> {
        // avidemux labels uncompressed frames as padded even if they have alpha.
        let format = VideoFormatInfo::from_format(match format {
            VideoFormat::Bgrx => VideoFormat::Bgra,
            other => other,
        });
        let (plane, depth) = (*format.plane().get(index)?, *format.depth().get(index)?);
        let is_packed = format.flags().contains(VideoFormatFlags::COMPLEX) || format.has_palette();
        if is_packed || !(8..=16).contains(&depth) || format.shift()[index] != 0 {
            return None;
        }
        Some(Self {
            plane,
            offset: format.poffset()[index] as usize,
            step: format.pixel_stride()[index].try_into().ok()?,
            stride: (*strides.get(plane as usize)?).try_into().ok()?,
            depth,
            // `ARGB64` and `AYUV64` have the machine's byte order, and no flag.
            is_big_endian: format.name().ends_with("BE"),
            subsampling: (format.w_sub()[index], format.h_sub()[index]),
        })
    }

    const fn position(self, x: usize, y: usize) -> usize {
        y * self.stride + x * self.step + self.offset
    }

    fn read(self, plane: &[u8], at: usize) -> Option<u16> {
        if self.depth == 8 {
            return plane.get(at).copied().map(u16::from);
        }
        let bytes = *plane.get(at..)?.first_chunk()?;
        Some(if self.is_big_endian {
            u16::from_be_bytes(bytes)
        } else {
            u16::from_le_bytes(bytes)
        })
    }

    fn write(self, plane: &mut [u8], at: usize, value: u16) -> Option<()> {
        let [high, low] = value.to_be_bytes();
        match (self.depth, self.is_big_endian) {
            (8, _) => *plane.get_mut(at)? = low,
            (_, true) => *plane.get_mut(at..)?.first_chunk_mut()? = [high, low],
            (_, false) => *plane.get_mut(at..)?.first_chunk_mut()? = [low, high],
        }
        Some(())
    }
}

/// The alpha value of each pixel, row by row, and the value that means opaque.
fn alpha_values(buffer: &gst::BufferRef, info: &VideoInfo) -> Option<(Vec<u16>, u16)> {
    let frame = VideoFrameRef::from_buffer_ref_readable(buffer, info).ok()?;
    let alpha = Component::of(frame.format(), frame.plane_stride(), ALPHA)?;
    let plane = frame.plane_data(alpha.plane).ok()?;
    let (width, height) = (info.width() as usize, info.height() as usize);
    let mut values = Vec::with_capacity(width * height);
    for y in 0..height {
        values.extend((0..width).map(|x| alpha.read(plane, alpha.position(x, y)).unwrap_or(0)));
    }
    Some((values, u16::MAX >> (16 - alpha.depth)))
}

/// Whether the frame in `sample` has an alpha channel that is zero everywhere.
pub(crate) fn is_all_zero(sample: &gst::Sample) -> bool {
    let values = || {
        alpha_values(
            sample.buffer()?,
            &VideoInfo::from_caps(sample.caps()?).ok()?,
        )
    };
    values().is_some_and(|(values, _)| values.iter().all(|value| *value == 0))
}

/// Changes the colours of the frame in `buffer`. A frame without alpha stays as it is. Returns
/// `None` if the buffer is smaller than `info` says.
pub(super) fn apply(
    operation: Operation,
    buffer: &mut gst::Buffer,
    info: &VideoInfo,
    is_full_range: bool,
) -> Option<()> {
    let Some((alphas, opaque)) = alpha_values(buffer, info) else {
        return Some(());
    };
    let is_opaque = |row: &[u16]| row.iter().fold(opaque, |all, value| all & value) == opaque;
    if is_opaque(&alphas) {
        return Some(());
    }
    // The decoder may still use the frame as a reference.
    *buffer = buffer.copy_deep().ok()?;
    let mut frame = VideoFrameRef::from_buffer_ref_writable(buffer.make_mut(), info).ok()?;
    for index in 0..ALPHA {
        let component = Component::of(frame.format(), frame.plane_stride(), index)?;
        let black: u32 = match index {
            _ if info.is_rgb() => 0,
            0 if is_full_range => 0,
            0 => 16,
            _ => 128,
        };
        let (black, opaque) = (black << (component.depth - 8), u32::from(opaque));
        let plane = frame.plane_data_mut(component.plane).ok()?;
        let (columns, rows) = component.subsampling;
        let rows = alphas.chunks(info.width() as usize).step_by(1 << rows);
        for (y, row) in rows.enumerate().filter(|(_, row)| !is_opaque(row)) {
            for (x, alpha) in row.iter().step_by(1 << columns).enumerate() {
                let (at, alpha) = (component.position(x, y), u32::from(*alpha).min(opaque));
                let value = u32::from(component.read(plane, at)?);
                let mixed = match operation {
                    Operation::Composite => {
                        (value * alpha + black * (opaque - alpha) + opaque / 2) / opaque
                    }
                    Operation::Unpremultiply if alpha == 0 => value,
                    Operation::Unpremultiply => {
                        let distance = (value.abs_diff(black) * opaque + alpha / 2) / alpha;
                        if value < black {
                            black.saturating_sub(distance)
                        } else {
                            black
                                .saturating_add(distance)
                                .min((1 << component.depth) - 1)
                        }
                    }
                };
                component.write(plane, at, mixed.try_into().ok()?)?;
            }
        }
    }
    Some(())
}
