//! Lays out and draws the slate: a title above labelled lines, with a thumbnail beside or below them.

use protocol::failure::Failure;
use protocol::preset::overlays;
use protocol::preset::template::{self, Values};

use super::canvas::{Canvas, Rect, Viewport, WHITE, Yuv, grey};
use super::logo::Logo;
use super::text::{Font, Raster};

const BACKGROUND: Yuv = grey(30);
const RULE: Yuv = grey(80);
const LABEL: Yuv = grey(150);

/// A slate whose text is rasterised.
#[derive(Debug)]
pub(super) struct Slate {
    /// Each text with its position and colour.
    texts: Vec<(Raster, usize, usize, Yuv)>,
    rule: Rect,
    thumbnail: Option<Rect>,
    logo: Option<(Logo, Rect)>,
}

impl Slate {
    pub(super) fn new(
        slate: &overlays::Slate,
        values: &Values,
        logo: Option<Logo>,
        view: &Viewport,
    ) -> Result<Self, Failure> {
        // The longest slate is 32 em high. The portrait layout needs 16 more for the thumbnail.
        let is_portrait = view.height > view.width;
        let em = (view.height / if is_portrait { 52 } else { 34 }).min(view.width / 32);
        let em = em.max(4);
        let (left, top) = (view.width / 16, 3 * em);
        let width = view.width - 2 * left;
        let expand = |text| template::expand(template::tokens(text), values);

        let logo = logo.map(|logo| {
            let x = (left + width).saturating_sub(logo.width);
            let rect = logo.at(x, (top + 3 * em).saturating_sub(logo.height));
            (logo, rect)
        });
        let beside_logo = logo.as_ref().map_or(0, |(logo, _)| logo.width + em);
        let title = Font::new(2 * em, true)?;
        let title = title.line(&expand(&slate.title), width.saturating_sub(beside_logo))?;
        let mut texts = vec![(title, left, top, WHITE)];
        let rule = Rect {
            x: left,
            y: top + 4 * em,
            width,
            height: em.div_ceil(16),
        };

        let is_beside = slate.thumbnail && !is_portrait;
        let table = if is_beside { width * 11 / 20 } else { width };
        let font = Font::new(em, false)?;
        let mut rows = Vec::new();
        for line in &slate.lines {
            let text = expand(&line.text);
            if !text.trim().is_empty() {
                rows.push((font.line(&line.label, table / 3)?, text));
            }
        }
        let labels = rows.iter().map(|(label, _)| label.width).max();
        let indent = labels.unwrap_or(0) + 3 * em / 2;
        let start = rule.y + 2 * em;
        let mut y = start - em / 4;
        // Long values, such as notes, wrap into the lines that the slate doesn't use.
        let mut spare = overlays::SLATE_LINES_MAX.saturating_sub(rows.len());
        for (label, text) in rows {
            texts.push((label, left, y, LABEL));
            let lines = font.paragraph(&text, table.saturating_sub(indent), spare + 1)?;
            spare -= lines.len().saturating_sub(1);
            let height = lines.len().max(1) * font.line_height();
            for (index, line) in lines.into_iter().enumerate() {
                texts.push((line, left + indent, y + index * font.line_height(), WHITE));
            }
            y += height + em * 3 / 8;
        }

        let (room, y) = if is_beside {
            (width * 2 / 5, start)
        } else {
            (width, y + em)
        };
        let below = view.height.saturating_sub(y + top);
        let height = (room * view.height / view.width).min(below);
        let shown = height * view.width / view.height;
        let thumbnail = Rect {
            x: if is_beside {
                left + width - shown
            } else {
                left
            },
            y,
            width: shown,
            height,
        };
        Ok(Self {
            texts,
            rule,
            thumbnail: slate.thumbnail.then_some(thumbnail),
            logo,
        })
    }

    /// Replaces the image on `canvas` with the slate. The image becomes the thumbnail.
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let thumbnail = self
            .thumbnail
            .map(|at| (at, canvas.thumbnail(at.width, at.height)));
        canvas.fill(canvas.viewport.whole(), BACKGROUND, u8::MAX);
        canvas.fill(self.rule, RULE, u8::MAX);
        for (text, x, y, colour) in &self.texts {
            text.draw(canvas, *x, *y, *colour);
        }
        if let Some((rect, pixels)) = thumbnail {
            let line = self.rule.height;
            let border = Rect {
                x: rect.x.saturating_sub(line),
                y: rect.y.saturating_sub(line),
                width: rect.width + 2 * line,
                height: rect.height + 2 * line,
            };
            canvas.fill(border, RULE, u8::MAX);
            canvas.paint(rect, |x, y| (pixels[y * rect.width + x], u8::MAX));
        }
        if let Some((logo, rect)) = &self.logo {
            logo.draw(canvas, *rect, 100);
        }
    }
}
