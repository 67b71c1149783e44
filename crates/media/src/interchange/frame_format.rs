//! Pure: describes a source's frame size, field order and colour for each export format.

use protocol::media::Resolution;
use protocol::media::probe::{Colour, VideoTrack};

/// The frame format of a media file, after rotation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FrameFormat {
    /// The stored frame size.
    pub size: Resolution,
    /// The pixel aspect ratio, as width and height.
    pub pixel_aspect: (u32, u32),
    /// The frame size with square pixels.
    pub display: Resolution,
    /// `progressive`, `tff` or `bff`.
    pub field_order: String,
    pub colour: Colour,
}

/// Primaries, transfer and matrix codes of the colour spaces that Final Cut has names for.
const COLOUR_SPACES: [((u16, u16, u16), &str); 6] = [
    ((1, 1, 1), "Rec. 709"),
    ((5, 1, 6), "Rec. 601 (PAL)"),
    ((6, 1, 6), "Rec. 601 (NTSC)"),
    ((9, 1, 9), "Rec. 2020"),
    ((9, 16, 9), "Rec. 2020 PQ"),
    ((9, 18, 9), "Rec. 2020 HLG"),
];

/// Frame sizes for which Final Cut Pro 7 has a named pixel aspect ratio.
const PIXELS: [((u32, u32), &str); 6] = [
    ((720, 480), "NTSC-601"),
    ((720, 486), "NTSC-601"),
    ((720, 576), "PAL-601"),
    ((960, 720), "HD-(960x720)"),
    ((1280, 1080), "HD-(1280x1080)"),
    ((1440, 1080), "HD-(1440x1080)"),
];

impl FrameFormat {
    /// The frame format of `video`, or of its proxy if `size` is the proxy's stored size.
    pub fn of(video: &VideoTrack, size: Resolution) -> Self {
        let upright = |(width, height): (u32, u32)| {
            if video.rotation.is_multiple_of(180) {
                (width, height)
            } else {
                (height, width)
            }
        };
        let (width, height) = upright((size.width, size.height));
        Self {
            size: Resolution { width, height },
            pixel_aspect: upright(video.pixel_aspect),
            display: video.display,
            field_order: video.field_order.clone(),
            colour: video.colour,
        }
    }

    /// The format of a progressive timeline with square pixels.
    pub(super) fn of_timeline(size: Resolution) -> Self {
        Self {
            size,
            pixel_aspect: (1, 1),
            display: size,
            field_order: "progressive".to_owned(),
            colour: Colour::default(),
        }
    }

    pub(super) fn has_square_pixels(&self) -> bool {
        self.pixel_aspect.0 == self.pixel_aspect.1
    }

    /// `fieldOrder` of FCPXML.
    pub(super) fn field_order(&self) -> Option<&'static str> {
        match self.field_order.as_str() {
            "tff" => Some("upper first"),
            "bff" => Some("lower first"),
            _ => None,
        }
    }

    /// `fielddominance` of Final Cut Pro 7.
    pub(super) fn field_dominance(&self) -> &'static str {
        match self.field_order.as_str() {
            "tff" => "upper",
            "bff" => "lower",
            _ => "none",
        }
    }

    /// `colorSpace` of FCPXML; `None` if the file leaves any of the three codes unspecified.
    pub(super) fn colour_space(&self) -> Option<String> {
        let Colour {
            primaries,
            transfer,
            matrix,
            ..
        } = self.colour;
        // 2 is "unspecified" in ITU-T H.273.
        if [primaries, transfer, matrix]
            .iter()
            .any(|code| matches!(code, 0 | 2))
        {
            return None;
        }
        // BT.601 and BT.2020 have their own codes for the BT.709 transfer curve.
        let transfer = if matches!(transfer, 6 | 14 | 15) {
            1
        } else {
            transfer
        };
        let codes = (primaries, transfer, matrix);
        let name = COLOUR_SPACES.iter().find(|(known, _)| *known == codes);
        let name = name.map_or_else(String::new, |(_, name)| format!(" ({name})"));
        Some(format!("{primaries}-{transfer}-{matrix}{name}"))
    }

    /// The size and `pixelaspectratio` for Final Cut Pro 7. It supports only a few pixel aspect
    /// ratios, so others are described by the display size with square pixels.
    pub(super) fn pixels(&self) -> (Resolution, &'static str) {
        let size = (self.size.width, self.size.height);
        let known = PIXELS.iter().find(|(known, _)| *known == size);
        match known {
            _ if self.has_square_pixels() => (self.size, "square"),
            Some((_, name)) => (self.size, name),
            None => (self.display, "square"),
        }
    }

    /// Whether to set Final Cut Pro 7's `anamorphic` flag, which means a 16:9 image stored in a 4:3
    /// frame size.
    pub(super) fn is_anamorphic(&self) -> bool {
        self.size.width == 720 && self.display.width * 3 > self.display.height * 4 + 60
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame_format(
        size: (u32, u32),
        pixel_aspect: (u32, u32),
        display: (u32, u32),
    ) -> FrameFormat {
        let resolution = |(width, height)| Resolution { width, height };
        FrameFormat {
            size: resolution(size),
            pixel_aspect,
            display: resolution(display),
            field_order: "bff".to_owned(),
            colour: Colour::default(),
        }
    }

    #[test]
    fn pixels_have_the_names_of_final_cut_7() {
        let check = |format: FrameFormat, (width, height), name, is_anamorphic| {
            assert_eq!(format.pixels(), (Resolution { width, height }, name));
            assert_eq!(format.is_anamorphic(), is_anamorphic);
        };
        let square = frame_format((1920, 1080), (1, 1), (1920, 1080));
        check(square, (1920, 1080), "square", false);
        let hdv = frame_format((1440, 1080), (4, 3), (1920, 1080));
        check(hdv, (1440, 1080), "HD-(1440x1080)", false);
        let pal = frame_format((720, 576), (16, 15), (768, 576));
        check(pal, (720, 576), "PAL-601", false);
        let wide = frame_format((720, 576), (64, 45), (1024, 576));
        check(wide, (720, 576), "PAL-601", true);
        let scope = frame_format((2048, 1716), (2, 1), (4096, 1716));
        check(scope, (4096, 1716), "square", false);
    }

    #[test]
    fn colour_spaces_have_the_names_of_final_cut() {
        let check = |primaries, transfer, matrix, expected: Option<&str>| {
            let mut format = frame_format((1, 1), (1, 1), (1, 1));
            format.colour = Colour {
                primaries,
                transfer,
                matrix,
                full_range: false,
            };
            assert_eq!(format.colour_space().as_deref(), expected);
        };
        check(1, 1, 1, Some("1-1-1 (Rec. 709)"));
        check(5, 6, 6, Some("5-1-6 (Rec. 601 (PAL))"));
        check(9, 16, 9, Some("9-16-9 (Rec. 2020 PQ)"));
        check(12, 16, 9, Some("12-16-9"));
        check(0, 0, 1, None);
        check(1, 2, 1, None);
    }
}
