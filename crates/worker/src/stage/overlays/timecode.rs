//! Burns a plain timecode into the lower edge of a frame. It needs no font.

use super::canvas::{BLACK, Canvas, Rect, WHITE};

/// Draws `text`, which consists of digits and separators, in a black box.
pub(super) fn draw(canvas: &mut Canvas<'_>, text: &str) {
    let view = canvas.viewport;
    let (columns, rows) = ((COLUMNS + 1) * text.len() + 1, ROWS + 2);
    // A fifteenth of the height, or less if the text would not fit.
    let dot = (view.height / (15 * rows)).min(view.width / columns).max(1);
    let (width, height) = (columns * dot, rows * dot);
    let rect = Rect {
        x: view.width.saturating_sub(width) / 2,
        y: view.height.saturating_sub(height + view.height / 20),
        width,
        height,
    };

    // Each letter has an empty column before it, and an empty row above it.
    let is_lit = |column: usize, row: usize| {
        let letter = text.as_bytes().get(column / (COLUMNS + 1))?;
        let dots = *glyph(*letter).get(row.checked_sub(1)?)?;
        Some(dots >> (COLUMNS - column % (COLUMNS + 1)) & 1 == 1)
    };
    canvas.paint(rect, |x, y| match is_lit(x / dot, y / dot) {
        Some(true) => (WHITE, u8::MAX),
        _ => (BLACK, u8::MAX),
    });
}

const COLUMNS: usize = 5;
const ROWS: usize = 7;

/// Bitmaps of digits and separators, five by seven dots.
const fn glyph(byte: u8) -> [u8; ROWS] {
    match byte {
        b'0' => [0x0e, 0x11, 0x13, 0x15, 0x19, 0x11, 0x0e],
        b'1' => [0x04, 0x0c, 0x04, 0x04, 0x04, 0x04, 0x0e],
        b'2' => [0x0e, 0x11, 0x01, 0x02, 0x04, 0x08, 0x1f],
        b'3' => [0x1f, 0x02, 0x04, 0x02, 0x01, 0x11, 0x0e],
        b'4' => [0x02, 0x06, 0x0a, 0x12, 0x1f, 0x02, 0x02],
        b'5' => [0x1f, 0x10, 0x1e, 0x01, 0x01, 0x11, 0x0e],
        b'6' => [0x06, 0x08, 0x10, 0x1e, 0x11, 0x11, 0x0e],
        b'7' => [0x1f, 0x01, 0x02, 0x04, 0x08, 0x08, 0x08],
        b'8' => [0x0e, 0x11, 0x11, 0x0e, 0x11, 0x11, 0x0e],
        b'9' => [0x0e, 0x11, 0x11, 0x0f, 0x01, 0x02, 0x0c],
        b':' => [0x00, 0x0c, 0x0c, 0x00, 0x0c, 0x0c, 0x00],
        b';' => [0x00, 0x0c, 0x0c, 0x00, 0x0c, 0x04, 0x08],
        _ => [0; ROWS],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_glyphs_differ() {
        let glyphs: std::collections::BTreeSet<_> =
            b"0123456789:;".iter().map(|byte| glyph(*byte)).collect();
        assert_eq!(glyphs.len(), 12);
    }
}
