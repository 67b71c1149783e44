//! Reads the image metadata of a video track in an MP4 or MOV file.

use protocol::media::Resolution;
use protocol::media::isobmff::{Boxes, Reader, descend};
use protocol::media::probe::Crop;

use super::{Aperture, ColourTags, Feature, FieldOrder, ImageMetadata, dolby_vision};
use crate::mp4::movie::Track;

/// Graphics modes in `vmhd` (`QuickTime` File Format, "Graphics modes").
const PREMULTIPLIED_WHITE: u16 = 0x0102;
const PREMULTIPLIED_BLACK: u16 = 0x0103;

impl ImageMetadata {
    pub fn of_mp4(track: &Track<'_>) -> Self {
        let stored = Resolution {
            width: track.coded.0.into(),
            height: track.coded.1.into(),
        };
        let vmhd = descend(track.trak, &[*b"mdia", *b"minf", *b"vmhd"]);
        let mode = vmhd.and_then(|vmhd| Reader::new(vmhd.get(4..)?).u16());
        let clap = track.box_of_entry(*b"clap");
        let crop = match clap {
            Some(clap) => clean_aperture(clap, stored),
            None => track_aperture(track, stored),
        };
        let mut features = features(track);
        if clap.is_some() && crop.is_none() {
            features.push(Feature::InvalidCrop);
        }
        if mode == Some(PREMULTIPLIED_WHITE) {
            features.push(Feature::WhiteMatte);
        }
        let gama = track.box_of_entry(*b"gama");
        let pixel_aspect = track.pixel_aspect().or_else(|| track.matrix.stretch());
        Self {
            orientation: track.orientation,
            aperture: crop.map(|crop| Aperture { stored, crop }),
            pixel_aspect: pixel_aspect.or_else(|| track_pixel_aspect(track)),
            display: header_size(track),
            is_premultiplied: matches!(mode, Some(PREMULTIPLIED_WHITE | PREMULTIPLIED_BLACK)),
            features: features.into_iter().collect(),
            colour: Some(colour(track)),
            gamma: gama.and_then(|gama| Reader::new(gama).u32()),
            preferred_transfer: None,
            field_order: track.box_of_entry(*b"fiel").and_then(field_order),
        }
    }
}

fn field_order(fiel: &[u8]) -> Option<FieldOrder> {
    match *fiel {
        [1, ..] => Some(FieldOrder::Progressive),
        [2, detail, ..] => Some(FieldOrder::of_quicktime(detail.into())),
        _ => None,
    }
}

/// Merges the boxes of the sample entry. It can have a second `colr` box, with an ICC profile.
fn colour(track: &Track<'_>) -> ColourTags {
    let mut boxes: Vec<_> = track.entry_boxes().take(1).flatten().collect();
    boxes.sort_by_key(|(kind, _)| kind != b"colr");

    let tags: Vec<_> = boxes
        .into_iter()
        .filter_map(|(kind, content)| colour_box(kind, content))
        .collect();
    ColourTags {
        primaries: tags.iter().find_map(|tags| tags.primaries),
        transfer: tags.iter().find_map(|tags| tags.transfer),
        matrix: tags.iter().find_map(|tags| tags.matrix),
        full_range: tags.iter().filter_map(|tags| tags.full_range).max(),
    }
}

fn colour_box(kind: [u8; 4], content: &[u8]) -> Option<ColourTags> {
    match (&kind, content) {
        (b"colr", [b'n', b'c', b'l', form, rest @ ..]) => {
            let mut reader = Reader::new(rest);
            let codes = [reader.u16()?, reader.u16()?, reader.u16()?].map(u32::from);
            let flags = rest.get(6).filter(|_| *form == b'x');
            Some(ColourTags::new(codes, flags.map(|flags| flags & 0x80 != 0)))
        }
        // Version 1 of the VP8 and VP9 configuration.
        (b"vpcC", &[1, _, _, _, _, _, flags, primaries, transfer, matrix, ..]) => {
            let codes = [primaries, transfer, matrix].map(u32::from);
            Some(ColourTags::new(codes, Some(flags & 1 == 1)))
        }
        // Avid's range follows a tag and a version.
        (b"ACLR", _) => {
            let range = *content.get(11)?;
            matches!(range, 1 | 2).then(|| ColourTags::new([0; 3], Some(range == 2)))
        }
        _ => None,
    }
}

fn features(track: &Track<'_>) -> Vec<Feature> {
    let boxes = || track.entry_boxes().take(1).flatten();
    let has_code_points =
        boxes().any(|(kind, content)| &kind == b"colr" && content.starts_with(b"ncl"));
    let of_box = |(kind, content): ([u8; 4], &[u8])| match &kind {
        b"dvcC" | b"dvvC" | b"dvwC" => Some(dolby_vision(content)),
        b"sv3d" => Some(Feature::Spherical),
        b"vexu" if Boxes::new(content).find(*b"proj").is_some() => Some(Feature::Spherical),
        b"st3d" if content.get(4).is_some_and(|mode| *mode != 0) => Some(Feature::PackedStereo),
        b"lhvC" | b"mvcC" => Some(Feature::LayeredStereo),
        b"almo" => Some(Feature::UndecodedAlpha),
        b"colr" if !has_code_points => Some(Feature::IccProfile),
        _ => None,
    };
    let mut features: Vec<Feature> = boxes().filter_map(of_box).collect();
    let descriptions = || {
        let kinds = [*b"clap", *b"pasp", *b"colr"];
        let entries = track.entry_boxes();
        entries.map(move |boxes| kinds.map(|kind| boxes.clone().find(kind)))
    };
    let changes = descriptions()
        .zip(descriptions().skip(1))
        .any(|(a, b)| a != b);
    let others = [
        changes.then_some(Feature::ChangingDescription),
        track.spherical_xml().map(|_| Feature::Spherical),
        (!track.matrix.orientation().1).then_some(Feature::ArbitraryRotation),
    ];
    features.extend(others.into_iter().flatten());
    features
}

/// Converts a `clap` box (ISO/IEC 14496-12, 12.1.4) to whole pixels; `None` if it is invalid.
fn clean_aperture(clap: &[u8], stored: Resolution) -> Option<Crop> {
    let mut reader = Reader::new(clap);
    let mut fixed_point = || (i64::from(reader.i32()?) << 16).checked_div(reader.u32()?.into());
    let (width, height) = (fixed_point()?, fixed_point()?);
    let (left, right) = margins(stored.width, width, fixed_point()?)?;
    let (top, bottom) = margins(stored.height, height, fixed_point()?)?;
    Some(Crop {
        left,
        top,
        right,
        bottom,
    })
}

/// The pixels before and after a span of `length` whose centre is `offset` from that of `side`.
/// Both are in 16.16 fixed point.
fn margins(side: u32, length: i64, offset: i64) -> Option<(u32, u32)> {
    let visible = u32::try_from((length + 0x8000) >> 16).ok()?;
    let hidden = side.checked_sub(visible).filter(|_| visible > 0)?;
    let before = ((i64::from(side) << 16) - length) / 2 + offset;
    let before = u32::try_from((before + 0x8000).max(0) >> 16).ok()?;
    let before = before.min(hidden);
    Some((before, hidden - before))
}

/// One of the sizes in the `tapt` box, in 16.16 fixed point.
fn aperture_size(track: &Track<'_>, kind: [u8; 4]) -> Option<(i64, i64)> {
    let mut reader = Reader::new(descend(track.trak, &[*b"tapt", kind])?.get(4..)?);
    let size = (reader.i32()?.into(), reader.i32()?.into());
    (size.0 > 0 && size.1 > 0).then_some(size)
}

/// The centred crop that turns the production aperture into the clean aperture.
fn track_aperture(track: &Track<'_>, stored: Resolution) -> Option<Crop> {
    let clean = aperture_size(track, *b"clef")?;
    let whole = aperture_size(track, *b"prof")?;
    let of = |side: u32, clean, whole| margins(side, (i64::from(side) << 16) * clean / whole, 0);
    let (left, right) = of(stored.width, clean.0, whole.0)?;
    let (top, bottom) = of(stored.height, clean.1, whole.1)?;
    Some(Crop {
        left,
        top,
        right,
        bottom,
    })
}

/// The ratio of the production aperture to the encoded pixels, if they differ in width only.
fn track_pixel_aspect(track: &Track<'_>) -> Option<(u32, u32)> {
    let whole = aperture_size(track, *b"prof")?;
    let encoded = aperture_size(track, *b"enof")?;
    let ratio = (whole.0.try_into().ok()?, encoded.0.try_into().ok()?);
    (whole.1 == encoded.1 && whole.0 != encoded.0).then_some(ratio)
}

/// The width and height at the end of the track header.
fn header_size(track: &Track<'_>) -> Option<Resolution> {
    let tkhd = Boxes::new(track.trak).find(*b"tkhd")?;
    let mut reader = Reader::new(tkhd.last_chunk::<8>()?);
    Some(Resolution {
        width: reader.u32()? >> 16,
        height: reader.u32()? >> 16,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edges(clap: [i32; 8], width: u32, height: u32) -> Option<[u32; 4]> {
        let clap = clap.map(i32::to_be_bytes);
        let crop = clean_aperture(clap.as_flattened(), Resolution { width, height })?;
        Some([crop.left, crop.top, crop.right, crop.bottom])
    }

    #[test]
    fn clean_apertures_are_rounded_to_whole_pixels() {
        let ntsc = [704, 1, 480, 1, 0, 1, 0, 1];
        assert_eq!(edges(ntsc, 720, 486), Some([8, 3, 8, 3]));
        let pal = [41_472, 59, 576, 1, 0, 1, 0, 1];
        assert_eq!(edges(pal, 720, 576), Some([9, 0, 8, 0]));
        let off_centre = [1920, 1, 1080, 1, 0, 1, -8, 2];
        assert_eq!(edges(off_centre, 1920, 1088), Some([0, 0, 0, 8]));
    }

    #[test]
    fn invalid_clean_apertures_are_rejected() {
        assert_eq!(edges([704, 0, 480, 1, 0, 1, 0, 1], 720, 480), None);
        assert_eq!(edges([800, 1, 480, 1, 0, 1, 0, 1], 720, 480), None);
        assert_eq!(edges([-4, 1, 0, 1, 0, 1, 0, 1], 720, 480), None);
    }
}
