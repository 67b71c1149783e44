//! Caches the LUTs of the built-in log curves, each computed on first use.

use std::sync::{LazyLock, OnceLock};

use catalog::Catalog;
use catalog::editing::colour_transform::ColourTransform;
use catalog::library::video::Video;
use media::colour_transforms::{self, curves};
use protocol::preset::Lut;

static LUTS: [OnceLock<Lut>; curves::ALL.len()] = [const { OnceLock::new() }; curves::ALL.len()];

static IDENTITY: LazyLock<Lut> = LazyLock::new(Lut::identity);

/// The LUT of the log curve with this name.
pub fn of_curve(name: &str) -> Option<&'static Lut> {
    let mut curves = curves::ALL.iter().zip(&LUTS);
    let (curve, lut) = curves.find(|(curve, _)| curve.name == name)?;
    Some(lut.get_or_init(|| colour_transforms::lut(curve)))
}

/// The LUT for a video: the one that a user selected, or else the one for the log curve in its
/// metadata. A graded video without either gets one that changes nothing.
pub fn of_video<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a Lut> {
    selected(catalog, video).or_else(|| video.grade_before_lut().map(|_| &*IDENTITY))
}

fn selected<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a Lut> {
    match catalog.colour_transform(video)?.0 {
        ColourTransform::Off => None,
        ColourTransform::Curve(name) => of_curve(&name),
        ColourTransform::Lut(lut) => catalog.lut(lut).map(AsRef::as_ref),
    }
}
