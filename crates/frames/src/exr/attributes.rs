//! Reads the metadata of an EXR part. Writers disagree about the case of attribute names.

use exr::meta::attribute::{AttributeValue, SampleType};
use exr::meta::header::Header;
use protocol::sequence::Format;
use protocol::sequence::colour::ColourSpace;

use super::layers::Layer;
use crate::metadata::{self, Metadata};

/// The metadata for `layer`. Some writers put attributes only into the first part.
pub(super) fn read(headers: &[Header], layer: &Layer, layers: &[Layer]) -> Metadata {
    let header = &headers[layer.part];
    let find = |name: &str| {
        let parts = [header, &headers[0]].into_iter();
        let mut all = parts.flat_map(Header::all_named_attributes);
        let found = all.find(|(key, _)| key.eq_ignore_ascii_case(name.as_bytes()));
        found.map(|(_, value)| value)
    };
    let fps = match find("framesPerSecond") {
        Some(AttributeValue::Rational((num, den))) => f64::from(num) / f64::from(den),
        Some(AttributeValue::F32(fps)) => fps.into(),
        Some(AttributeValue::F64(fps)) => fps,
        _ => 0.0,
    };
    let timecode = match find("timeCode") {
        Some(AttributeValue::TimeCode(it)) => {
            metadata::timecode([it.hours, it.minutes, it.seconds, it.frame], it.drop_frame)
        }
        _ => None,
    };
    let chromaticities = match find("chromaticities") {
        Some(AttributeValue::Chromaticities(it)) => {
            Some([it.red, it.green, it.blue, it.white].map(|point| [point.0, point.1]))
        }
        _ => None,
    };
    let names = ["colorInteropID", "oiio:ColorSpace"].map(|name| match find(name) {
        Some(AttributeValue::Text(text)) => Some(text.to_string()),
        _ => None,
    });
    let is_aces = matches!(find("acesImageContainerFlag"), Some(AttributeValue::I32(1)));
    let colour_space = colour::identify(names.iter().flatten().map(String::as_str), chromaticities);
    let colour_space = colour_space.or_else(|| is_aces.then_some(ColourSpace::Aces2065));
    let mut channels = layer.channels.into_iter().flatten();
    let is_half = channels.all(|at| header.channels.list[at].sample_type == SampleType::F16);
    let bit_depth = if is_half { 16 } else { 32 };
    Metadata {
        pixel_aspect: metadata::pixel_aspect(header.shared_attributes.pixel_aspect.into()),
        frame_rate: metadata::frame_rate(fps),
        timecode,
        colour_space,
        has_unknown_colour_space: colour_space.is_none()
            && (chromaticities.is_some() || names[0].is_some()),
        layers: layers.iter().map(|layer| layer.name.clone()).collect(),
        ..Metadata::new(Format::Exr, bit_depth, ColourSpace::LinearRec709)
    }
}
