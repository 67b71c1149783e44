//! Pure: codes the alpha plane of a slice losslessly, as differences and runs (SMPTE RDD 36, 7.1.2).

use super::bits::{BitWriter, Bytes};
use super::picture::Plane;
use crate::slice::{MACROBLOCK, MACROBLOCKS_MAX, Position};
use crate::tables::short_alpha_bits;

/// The coded alpha plane of the slice at `position`.
pub(super) fn encode<'a>(plane: &Plane<'_>, position: Position, bytes: &'a mut Bytes) -> &'a [u8] {
    let depth = u32::from(plane.depth);
    let bits = depth.next_multiple_of(8);
    let width = position.macroblocks * MACROBLOCK;
    let mut spare = [[0; 2]; _];
    let mut values = [0; MACROBLOCKS_MAX * MACROBLOCK * MACROBLOCK];
    let values = &mut values[..width * MACROBLOCK];

    for (y, values) in values.chunks_exact_mut(width).enumerate() {
        let columns = (position.column * MACROBLOCK, width);
        let samples = plane.line(position.row * MACROBLOCK + y, columns, &mut spare);
        for (value, sample) in values.iter_mut().zip(samples) {
            let sample = u32::from(u16::from_le_bytes(*sample)).min((1 << depth) - 1);
            // Repeating the highest bits keeps opaque pixels opaque.
            *value = sample << (bits - depth) | sample >> (2 * depth - bits);
        }
    }

    let mut writer = BitWriter::new(bytes);
    let mut before = -1;
    for run in values.chunk_by(PartialEq::eq) {
        let value = run[0].cast_signed();
        put_difference(&mut writer, value - before, bits);
        before = value;

        // The last run is written too. libavcodec doesn't need it, but Apple's hardware does.
        match run.len() as u64 - 1 {
            0 => writer.put(1, 1),
            repeats @ 1..16 => writer.put(repeats, 5),
            repeats => writer.put(repeats, 16),
        }
    }
    writer.finish()
}

/// Writes a small difference as a magnitude and a sign, and any other modulo 2^`bits`.
fn put_difference(writer: &mut BitWriter<'_>, difference: i32, bits: u32) {
    let short_bits = short_alpha_bits(bits);
    let magnitude = u64::from(difference.unsigned_abs());

    if (1..=1 << short_bits).contains(&magnitude) {
        let code = (magnitude - 1) << 1 | u64::from(difference < 0);
        writer.put(code, short_bits + 2);
    } else {
        let code = 1 << bits | difference.cast_unsigned() & ((1 << bits) - 1);
        writer.put(code.into(), bits + 1);
    }
}
