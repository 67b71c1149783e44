//! Draws a line of text with Pango, which shapes every script and falls back to other fonts.
//!
//! No element for that is on every system, so this uses `rsvgoverlay` or else `textrender`.

use gst::glib::markup_escape_text;
use protocol::failure::Failure;
use protocol::media::elements::{SVG, TEXT};

use crate::base::installed;
use crate::base::pipeline::{
    Caps, Pipeline, Running, app_sink, app_source, caps, chain, element, internal, raw_video,
};

/// Cairo draws nothing into a wider image.
const CAIRO_WIDTH_MAX: usize = 32_767;

/// The font of a line, and the box that clips it. All lengths are in pixels.
#[derive(Debug, Clone, Copy)]
pub(super) struct Line {
    /// The em size.
    pub(super) size: usize,
    pub(super) is_bold: bool,
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) baseline: usize,
}

impl Line {
    /// Returns the coverage of each pixel of the box, row by row.
    pub(super) fn draw(self, text: &str) -> Result<Vec<u8>, Failure> {
        if installed::has(SVG) {
            self.draw_svg(text)
        } else {
            self.draw_markup(text)
        }
    }

    fn draw_svg(self, text: &str) -> Result<Vec<u8>, Failure> {
        let Self {
            size,
            is_bold,
            width,
            height,
            baseline,
        } = self;
        let weight = if is_bold { "bold" } else { "normal" };
        let svg = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\">\
             <text xml:space=\"preserve\" y=\"{baseline}\" font-family=\"DejaVu Sans\" font-size=\"{size}\" \
             font-weight=\"{weight}\" fill=\"#fff\">{}</text></svg>",
            markup_escape_text(text),
        );

        let frames = raw_video()
            .with("format", "BGRA")
            .with("width", width as u64)
            .with("height", height as u64)
            .with("framerate", (1, 1));
        let running = build(frames, element(SVG).set("data", svg).into())?;

        let pixels = process(&running, vec![0; 4 * width * height])?;
        Ok(pixels.chunks_exact(4).map(|bgra| bgra[3]).collect())
    }

    fn draw_markup(self, text: &str) -> Result<Vec<u8>, Failure> {
        // textrender's baseline depends on the fonts that the text uses. A large black "I" on white
        // therefore marks the origin. It also makes the line left-to-right, as in SVG.
        let size = self.size;
        let markup = format!(
            "<span font=\"{}px\" background=\"#fff\" foreground=\"#000\">I</span>{}",
            2 * size,
            markup_escape_text(text),
        );
        let weight = if self.is_bold { " Bold" } else { "" };
        let rows = 5 * size;
        let drawer = element(TEXT)
            .set("font-desc", format!("DejaVu Sans{weight} {size}px"))
            .set("halignment", "left")
            .set("valignment", "top")
            .set("line-alignment", "left")
            .set("xpad", 0)
            .set("ypad", 0);
        let frames = raw_video()
            .with("format", "ARGB")
            .with("height", rows as u64);

        let markup_caps = caps("text/x-raw").with("format", "pango-markup");
        let running = build(markup_caps, chain![drawer, frames])?;
        let pixels = process(&running, markup.into_bytes())?;
        let columns = pixels.len() / (4 * rows);
        if columns > CAIRO_WIDTH_MAX && !text.is_empty() {
            // The end of such a text is far outside the box.
            return self.draw_markup(&text[..text.floor_char_boundary(text.len() * 3 / 4)]);
        }

        // The text is white, over a black outline and shadow.
        let coverage = |x: usize, y: usize| {
            if x >= columns || y >= rows {
                return 0;
            }
            let argb = &pixels[4 * (y * columns + x)..];
            let brightness = argb[1].max(argb[2]).max(argb[3]);
            u8::try_from(u16::from(argb[0]) * u16::from(brightness) / 255).unwrap_or(u8::MAX)
        };

        let marker_top = (0..rows).find(|y| coverage(0, *y) > 200).unwrap_or(0);
        let left = (0..columns)
            .take_while(|x| coverage(*x, marker_top) > 0)
            .count();
        let is_white = |y: usize| (0..left).all(|x| coverage(x, y) > 200);
        let baseline = (marker_top + 1..rows).find(|y| is_white(*y) && !is_white(*y - 1));
        let baseline =
            baseline.ok_or_else(|| internal("text was not drawn; is DejaVu Sans installed?"))?;
        let top = baseline.saturating_sub(self.baseline);

        let pixel = |index: usize| coverage(left + index % self.width, top + index / self.width);
        Ok((0..self.width * self.height).map(pixel).collect())
    }
}

/// Builds `elements` between a source with `caps` and a sink.
fn build(caps: Caps, elements: Pipeline) -> Result<Running, Failure> {
    let sink = app_sink(0, 0).set("wait-on-eos", false);
    Running::build(&chain![app_source().set("caps", caps), elements, sink])
}

/// Passes one buffer through `running`.
fn process(running: &Running, input: Vec<u8>) -> Result<Vec<u8>, Failure> {
    let source = running.app_source()?;
    running.play()?;
    source
        .push_buffer(gst::Buffer::from_mut_slice(input))
        .and_then(|_| source.end_of_stream())
        .map_err(|error| internal(&format!("text cannot be drawn: {error}")))?;
    running.run(|| true)?;

    let sample = running.sink(0)?.try_pull_sample(gst::ClockTime::ZERO);
    let buffer = sample.as_ref().and_then(|sample| sample.buffer());
    let pixels = buffer.and_then(|buffer| buffer.map_readable().ok());
    let pixels = pixels.ok_or_else(|| internal("text was not drawn"))?;
    Ok(pixels.to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_scripts_and_very_long_text_do_not_move_the_baseline() {
        gst::init().unwrap();
        let line = Line {
            size: 20,
            is_bold: false,
            width: 14,
            height: 30,
            baseline: 22,
        };

        for rest in ["", "لقطة", "镜头", "क", "W".repeat(1700).as_str()] {
            let coverage = line.draw(&format!("H {rest}")).unwrap();
            let last_ink = coverage.iter().rposition(|ink| *ink > 128).unwrap();
            assert_eq!(last_ink / line.width, 21, "{rest}");
        }
    }
}
