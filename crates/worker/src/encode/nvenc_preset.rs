//! Replaces NVENC's legacy preset, which new drivers reject, if this version of GStreamer has another.

use gst::glib;
use gst::prelude::*;
use protocol::failure::Failure;

/// NVENC's default among the presets P1 to P7.
const PRESET: &str = "p4";

#[expect(clippy::unnecessary_wraps, reason = "it is passed to `on_build`")]
pub(super) fn update(encoder: &gst::Element) -> Result<(), Failure> {
    let property = encoder.find_property("preset");
    let presets = property.and_then(|property| glib::EnumClass::with_type(property.value_type()));
    if let Some(preset) = presets.and_then(|presets| presets.to_value_by_nick(PRESET)) {
        encoder.set_property_from_value("preset", &preset);
    }
    Ok(())
}
