//! Pure: what a preset adds to the image: text, subtitles, an aspect mask, a logo and a slate.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::template::{self, Token};
use crate::Record;
use crate::fields::{self, FIELD_NAME_MAX_CHARS};
use crate::id::BlobHash;

/// Maximum length of a template or a slate label in characters.
pub const TEMPLATE_MAX_CHARS: usize = 200;
/// Maximum number of lines on a slate.
pub const SLATE_LINES_MAX: usize = 12;
/// Maximum size of a logo's PNG file. It is stored in the catalogue with a single command.
pub const LOGO_MAX_BYTES: usize = 40 << 10;
/// Maximum width and height of a logo in pixels.
pub const LOGO_SIDE_MAX: u32 = 2048;

/// Everything that is drawn over the video or put before it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
// A `default` on the struct would put an object into the API description as the default of `text`,
// and `openapi-python-client` drops such a schema.
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Overlays {
    #[serde(default)]
    pub text: TextBurnIns,
    #[serde(default)]
    pub mask: Option<Mask>,
    #[serde(default)]
    pub logo: Option<Logo>,
    #[serde(default)]
    pub slate: Option<Slate>,
    #[since(4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subtitles: Option<SubtitleBurnIn>,
}

/// Burns in the video's default transcript as subtitles, if it has one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubtitleBurnIn {
    /// Uses only a transcript in this language, such as `en` or `pt-BR`.
    #[serde(default)]
    pub language: Option<String>,
}

/// A template such as `{shot} {frame}` for each position; empty for no text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TextBurnIns {
    pub top_left: String,
    pub top_centre: String,
    pub top_right: String,
    pub bottom_left: String,
    pub bottom_centre: String,
    pub bottom_right: String,
}

/// A position at the top or bottom edge of the frame.
// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OverlayPosition))]
pub enum Position {
    TopLeft,
    TopCentre,
    TopRight,
    BottomLeft,
    BottomCentre,
    BottomRight,
}

/// Darkens the image outside a centred area with the aspect ratio `width`:`height`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AspectMask))]
pub struct Mask {
    /// Numerator of the ratio, such as 239 for 2.39:1.
    pub width: u16,
    /// Denominator of the ratio, such as 100 for 2.39:1.
    pub height: u16,
    /// 1 to 100, which is black.
    pub opacity_percent: u8,
}

/// A logo. It is scaled to fit a sixth of the frame's width and a tenth of its height.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Logo {
    /// BLAKE3 hash of the PNG file. It can be left out of a request that has `logo_png`.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub image: Option<BlobHash>,
    pub position: Position,
    /// 1 to 100.
    pub opacity_percent: u8,
}

/// One frame of information before the video. The file's timecode starts one frame earlier.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Slate {
    /// A template.
    pub title: String,
    /// At most 12. Lines whose text turns out empty are left out.
    pub lines: Vec<SlateLine>,
    /// Whether to show the first frame of the video.
    pub thumbnail: bool,
}

/// A labelled line on a slate.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SlateLine {
    pub label: String,
    /// A template.
    pub text: String,
}

/// Why overlays cannot be used, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("each template and label must be one line of at most {TEMPLATE_MAX_CHARS} characters")]
    Line,
    #[error(
        "the template {0:?} has a brace that is not part of a placeholder such as {{frame}}; write {{{{ or }}}} for a literal brace"
    )]
    Template(String),
    #[error(
        "{{{0}}} is not a valid placeholder; use a name such as {{frame}} or {{shot}}, which starts with a letter and has at most {FIELD_NAME_MAX_CHARS} lower-case letters, digits, underscores or hyphens, without spaces or a format"
    )]
    Placeholder(String),
    #[error("a slate can have at most {SLATE_LINES_MAX} lines")]
    SlateLines,
    #[error("the mask's aspect ratio must be between 1:10 and 10:1")]
    Ratio,
    #[error("opacity must be between 1 and 100 percent")]
    Opacity,
    #[error("the subtitle language must be a language tag such as en or pt-BR")]
    Language,
    #[error("the logo has no image; upload a PNG file")]
    LogoMissing,
    #[error("the logo is not a complete PNG file")]
    LogoFormat,
    #[error(
        "the logo must be at most {} KiB and {LOGO_SIDE_MAX}x{LOGO_SIDE_MAX} pixels",
        LOGO_MAX_BYTES >> 10
    )]
    LogoSize,
}

impl Position {
    pub const ALL: [Self; 6] = [
        Self::TopLeft,
        Self::TopCentre,
        Self::TopRight,
        Self::BottomLeft,
        Self::BottomCentre,
        Self::BottomRight,
    ];

    pub const fn is_top(self) -> bool {
        matches!(self, Self::TopLeft | Self::TopCentre | Self::TopRight)
    }
}

impl TextBurnIns {
    /// The template at `position`.
    pub fn at(&self, position: Position) -> &str {
        match position {
            Position::TopLeft => &self.top_left,
            Position::TopCentre => &self.top_centre,
            Position::TopRight => &self.top_right,
            Position::BottomLeft => &self.bottom_left,
            Position::BottomCentre => &self.bottom_centre,
            Position::BottomRight => &self.bottom_right,
        }
    }

    pub const fn at_mut(&mut self, position: Position) -> &mut String {
        match position {
            Position::TopLeft => &mut self.top_left,
            Position::TopCentre => &mut self.top_centre,
            Position::TopRight => &mut self.top_right,
            Position::BottomLeft => &mut self.bottom_left,
            Position::BottomCentre => &mut self.bottom_centre,
            Position::BottomRight => &mut self.bottom_right,
        }
    }

    /// Whether the text differs from frame to frame.
    pub fn counts_frames(&self) -> bool {
        let templates = Position::ALL.into_iter().map(|position| self.at(position));
        templates.flat_map(template::tokens).any(Token::is_counter)
    }
}

impl Overlays {
    /// The overlays of the built-in preset `review`.
    pub(super) fn review() -> Self {
        let lines = [
            ("Project", "{project}"),
            ("Shot", "{shot}"),
            ("Version", "{version}"),
            ("Artist", "{artist}"),
            ("Date", "{date}"),
            ("Frames", "{first}–{last}"),
            ("Frame rate", "{fps} fps"),
            ("Timecode", "{timecode}"),
            ("Colour space", "{colour_space}"),
            ("Notes", "{notes}"),
        ];
        let line = |(label, text): (&str, &str)| SlateLine {
            label: label.to_owned(),
            text: text.to_owned(),
        };
        Self {
            text: TextBurnIns {
                top_left: "{project}".to_owned(),
                top_centre: "{shot}".to_owned(),
                top_right: "{date}".to_owned(),
                bottom_left: "{name}".to_owned(),
                bottom_centre: "{timecode}".to_owned(),
                bottom_right: "{frame}".to_owned(),
            },
            mask: None,
            logo: None,
            slate: Some(Slate {
                title: "{name}".to_owned(),
                lines: lines.map(line).into(),
                thumbnail: true,
            }),
            subtitles: None,
        }
    }

    /// The hash of the logo's PNG file, if there is a logo.
    pub fn logo_image(&self) -> Option<BlobHash> {
        self.logo?.image
    }

    fn templates(&self) -> impl Iterator<Item = &str> {
        let slate = self.slate.iter().flat_map(|slate| {
            let lines = slate.lines.iter().map(|line| line.text.as_str());
            lines.chain([slate.title.as_str()])
        });
        let text = Position::ALL.into_iter();
        text.map(|position| self.text.at(position)).chain(slate)
    }

    /// The names of all placeholders in the templates.
    pub fn placeholders(&self) -> BTreeSet<&str> {
        let tokens = self.templates().flat_map(template::tokens);
        tokens.filter_map(Token::placeholder).collect()
    }

    /// Checks that all settings are within their bounds.
    ///
    /// # Errors
    /// The first setting that is out of bounds.
    pub fn check(&self) -> Result<(), Error> {
        let lines = self.slate.as_ref().map_or(&[][..], |slate| &slate.lines);
        if lines.len() > SLATE_LINES_MAX {
            return Err(Error::SlateLines);
        }
        let labels = lines.iter().map(|line| line.label.as_str());
        let is_line = |text: &str| {
            text.chars().count() <= TEMPLATE_MAX_CHARS && !text.chars().any(char::is_control)
        };
        if !self.templates().chain(labels).all(is_line) {
            return Err(Error::Line);
        }
        let is_invalid = |text: &&str| template::tokens(text).any(|token| token == Token::Invalid);
        if let Some(invalid) = self.templates().find(is_invalid) {
            return Err(Error::Template(invalid.to_owned()));
        }
        // The built-in placeholders are valid field names too.
        let mut names = self.placeholders().into_iter();
        if let Some(name) = names.find(|name| fields::check_name(name).is_err()) {
            return Err(Error::Placeholder(name.to_owned()));
        }
        if let Some(Mask { width, height, .. }) = self.mask {
            let (short, long) = (width.min(height), width.max(height));
            if short == 0 || u32::from(long) > 10 * u32::from(short) {
                return Err(Error::Ratio);
            }
        }
        let opacities = [
            self.mask.map(|mask| mask.opacity_percent),
            self.logo.map(|logo| logo.opacity_percent),
        ];
        if opacities
            .iter()
            .flatten()
            .any(|percent| !(1..=100).contains(percent))
        {
            return Err(Error::Opacity);
        }
        let language = self
            .subtitles
            .as_ref()
            .and_then(|it| it.language.as_deref());
        if language.is_some_and(|tag| !is_language_tag(tag)) {
            return Err(Error::Language);
        }
        if self.logo.is_some_and(|logo| logo.image.is_none()) {
            return Err(Error::LogoMissing);
        }
        Ok(())
    }
}

/// Whether `tag` has the shape of a BCP 47 tag with an ISO 639 code.
fn is_language_tag(tag: &str) -> bool {
    let is_subtag = |part: &str| {
        (1..=8).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    let code_bytes = tag.find('-').unwrap_or(tag.len());
    tag.len() <= 35 && matches!(code_bytes, 2 | 3) && tag.split('-').all(is_subtag)
}

/// Checks the size, header and end of a logo's PNG file. Only the worker decodes it.
///
/// # Errors
/// The file is not a PNG file, is truncated, or is too large.
pub fn check_logo(png: &[u8]) -> Result<(), Error> {
    let header = png.strip_prefix(b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR");
    let header = header.and_then(<[u8]>::first_chunk::<8>);
    let sides = header.ok_or(Error::LogoFormat)?.as_chunks().0;
    let fits = |side: &[u8; 4]| (1..=LOGO_SIDE_MAX).contains(&u32::from_be_bytes(*side));
    if png.len() > LOGO_MAX_BYTES || !sides.iter().all(fits) {
        return Err(Error::LogoSize);
    }
    if !png.windows(8).any(|bytes| bytes == b"\0\0\0\0IEND") {
        return Err(Error::LogoFormat);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_field_is_optional_and_unknown_ones_are_refused() {
        let parse = |text: &str| serde_json::from_str::<Overlays>(text).ok();
        assert_eq!(parse("{}"), Some(Overlays::default()));
        assert_eq!(parse(r#"{"text":{}}"#), Some(Overlays::default()));
        assert_eq!(parse(r#"{"texts":{}}"#), None);
    }

    #[test]
    fn settings_are_limited() {
        let check = |change: &dyn Fn(&mut Overlays)| {
            let mut overlays = Overlays::review();
            change(&mut overlays);
            overlays.check()
        };
        assert_eq!(check(&|_| ()), Ok(()));
        let text = |text: &str| check(&|it| it.text.top_left = text.to_owned());
        assert_eq!(text(&"é".repeat(200)), Ok(()));
        assert_eq!(text(&"é".repeat(201)), Err(Error::Line));
        assert_eq!(text("a\nb"), Err(Error::Line));
        assert_eq!(text("{shot"), Err(Error::Template("{shot".to_owned())));
        let mask = |width, height, opacity_percent| {
            check(&|it| {
                it.mask = Some(Mask {
                    width,
                    height,
                    opacity_percent,
                });
            })
        };
        assert_eq!(mask(239, 100, 100), Ok(()));
        assert_eq!(mask(0, 0, 50), Err(Error::Ratio));
        assert_eq!(mask(239, 1, 50), Err(Error::Ratio));
        assert_eq!(mask(4, 3, 101), Err(Error::Opacity));
        for (tag, expected) in [("pt-BR", Ok(())), ("English", Err(Error::Language))] {
            let language = Some(tag.to_owned());
            let subtitles = Some(SubtitleBurnIn { language });
            assert_eq!(check(&|it| it.subtitles.clone_from(&subtitles)), expected);
        }
        let doubled = check(&|it| it.slate.as_mut().unwrap().lines.extend_from_within(..));
        assert_eq!(doubled, Err(Error::SlateLines));
    }

    #[test]
    fn a_placeholder_is_built_in_or_a_field_name() {
        let check = |name: &str| {
            let mut overlays = Overlays::review();
            overlays.slate.as_mut().unwrap().title = format!("{{{{Text}}}} {{{name}}}");
            overlays.check()
        };
        for name in template::FROM_PROBE
            .into_iter()
            .chain(["color_space", "vfx-id_2"])
        {
            assert_eq!(check(name), Ok(()), "{name}");
        }
        for name in ["Shot", " shot ", "frame:04d"] {
            assert_eq!(check(name), Err(Error::Placeholder(name.to_owned())));
        }
        let message = check("Shot").unwrap_err().to_string();
        assert!(message.starts_with("{Shot} is not a valid placeholder"));
    }

    #[test]
    fn a_logo_is_a_small_complete_png_file() {
        let png = |width: u32, padding: usize| {
            let start = b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR";
            let (sides, padding) = ([width, 1].map(u32::to_be_bytes), vec![1; padding]);
            [start, sides.as_flattened(), &padding, b"\0\0\0\0IEND"].concat()
        };
        assert_eq!(check_logo(&png(2048, 100)), Ok(()));
        assert_eq!(check_logo(&png(2049, 100)), Err(Error::LogoSize));
        assert_eq!(check_logo(&png(1, LOGO_MAX_BYTES)), Err(Error::LogoSize));
        assert_eq!(check_logo(&png(1, 100)[..60]), Err(Error::LogoFormat));
        assert_eq!(check_logo(b"<svg/>"), Err(Error::LogoFormat));
    }
}
