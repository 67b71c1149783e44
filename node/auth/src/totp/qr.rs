//! Draws a QR code as SVG, or as text for a terminal.

use std::fmt;

use qrcodegen::{DataTooLong, QrCode, QrCodeEcc};

/// Width of the quiet zone in modules, as ISO/IEC 18004 requires.
const MARGIN: i32 = 4;

pub struct Code(QrCode);

impl Code {
    pub fn new(text: &str) -> Result<Self, DataTooLong> {
        QrCode::encode_text(text, QrCodeEcc::Low).map(Self)
    }

    pub fn svg(&self) -> String {
        let size = self.size();
        let mut squares = Vec::new();
        for y in 0..size {
            let dark = (0..size).filter(|x| self.is_dark(*x, y));
            squares.extend(dark.map(|x| format!("M{x} {y}h1v1h-1z")));
        }

        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {size} {size}" width="240" height="240" shape-rendering="crispEdges" role="img" aria-label="QR code"><rect width="{size}" height="{size}" fill="white"/><path fill="black" d="{}"/></svg>"#,
            squares.concat()
        )
    }

    /// Two rows of modules on each line, for light text on a dark background.
    pub fn text(&self) -> String {
        let mut text = String::new();
        for y in (0..self.size()).step_by(2) {
            for x in 0..self.size() {
                text.push(match (self.is_dark(x, y), self.is_dark(x, y + 1)) {
                    (true, true) => ' ',
                    (true, false) => '▄',
                    (false, true) => '▀',
                    (false, false) => '█',
                });
            }
            text.push('\n');
        }
        text
    }

    fn size(&self) -> i32 {
        self.0.size() + 2 * MARGIN
    }

    fn is_dark(&self, x: i32, y: i32) -> bool {
        self.0.get_module(x - MARGIN, y - MARGIN)
    }
}

/// Redacted, so that no secret appears in a log.
impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Code").finish_non_exhaustive()
    }
}
