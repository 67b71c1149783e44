//! Applies tone mapping to a frame: 10-bit 4:2:0 becomes 8-bit 4:2:0 with the same planes.

use super::tone_mapping::Lut3d;

/// The bytes of a plane, whose lines start `stride` bytes apart.
#[derive(Debug, Clone, Copy)]
pub struct Plane<Bytes> {
    pub bytes: Bytes,
    pub stride: usize,
}

impl<'a> Plane<&'a [u8]> {
    /// The bytes from the start of a line to the end of the plane.
    fn line(self, number: usize) -> Option<&'a [u8]> {
        self.bytes.get(number * self.stride..)
    }
}

/// The layout that the input and the output share.
#[derive(Debug, Clone, Copy)]
pub struct Layout {
    pub width: usize,
    pub height: usize,
    /// Whether the second plane has both chroma components, as in P010. The third is then unused.
    pub is_semi_planar: bool,
}

/// Converts one frame to SDR. Returns `None` if a plane is smaller than `layout` says.
pub fn convert(
    lut: &Lut3d,
    layout: Layout,
    [y_in, cb_in, cr_in]: [Plane<&[u8]>; 3],
    [y_out, cb_out, cr_out]: [Plane<&mut [u8]>; 3],
) -> Option<()> {
    let Layout {
        width,
        height,
        is_semi_planar,
    } = layout;

    let columns = width.div_ceil(2);
    for row in 0..height.div_ceil(2) {
        let line = (row * 2, (row * 2 + 1).min(height - 1));
        let y = (
            y_in.line(line.0)?.get(..width * 2)?,
            y_in.line(line.1)?.get(..width * 2)?,
        );
        let (upper, lower) = y_out.bytes.split_at_mut_checked(line.1 * y_out.stride)?;
        let (first, second) = if line.0 == line.1 {
            (lower.get_mut(..width)?, None)
        } else {
            let upper = upper.get_mut(line.0 * y_out.stride..)?;
            (upper.get_mut(..width)?, Some(lower.get_mut(..width)?))
        };
        let b_out = cb_out.bytes.get_mut(row * cb_out.stride..)?;
        if is_semi_planar {
            let chroma = cb_in.line(row)?.get(..columns * 4)?.chunks_exact(4);
            let out = b_out.get_mut(..columns * 2)?.as_chunks_mut::<2>().0;
            let out = out.iter_mut().map(|[b, r]| (b, r));
            block_row::<6>(
                lut,
                y,
                chroma.map(|it| it.split_at(2)),
                (first, second),
                out,
            );
        } else {
            let cb = cb_in.line(row)?.get(..columns * 2)?.chunks_exact(2);
            let cr = cr_in.line(row)?.get(..columns * 2)?.chunks_exact(2);
            let r_out = cr_out
                .bytes
                .get_mut(row * cr_out.stride..)?
                .get_mut(..columns)?;
            let out = b_out.get_mut(..columns)?.iter_mut().zip(r_out);
            block_row::<0>(lut, y, cb.zip(cr), (first, second), out);
        }
    }
    Some(())
}

/// Converts one line of chroma, and the two lines of luma that belong to it. Each input sample
/// has `PADDING` unused low bits.
fn block_row<'a, const PADDING: u32>(
    lut: &Lut3d,
    (upper, lower): (&[u8], &[u8]),
    colours: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    (first, second): (&mut [u8], Option<&mut [u8]>),
    chroma_out: impl Iterator<Item = (&'a mut u8, &'a mut u8)>,
) {
    let word = |bytes: &[u8]| match bytes {
        [low, high] => u16::from_le_bytes([*low, *high]) >> PADDING,
        _ => 0,
    };
    let mut unused = [0; 2];
    let mut second = second;
    let pairs = upper.chunks(4).zip(lower.chunks(4));
    let outs = chroma_out.zip(first.chunks_mut(2));
    for (index, (((upper, lower), (cb, cr)), ((b, r), first))) in
        pairs.zip(colours).zip(outs).enumerate()
    {
        let around = lut.around(word(cb), word(cr));
        let second = match &mut second {
            Some(line) => line.get_mut(index * 2..).unwrap_or_default(),
            None => unused.as_mut_slice(),
        };
        let mut sum = 0;
        let mut count = 0;
        for (pixels, out) in [(upper, first), (lower, second)] {
            for (pixel, out) in pixels.chunks_exact(2).zip(out) {
                let y = word(pixel);
                *out = around.luma(y);
                sum += y;
                count += 1;
            }
        }
        (*b, *r) = around.chroma(sum / count.max(1));
    }
}
