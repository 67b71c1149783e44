//! Identifies a colour space from the attributes in a frame's header.

use protocol::sequence::colour::ColourSpace;

use crate::space;

/// Allows for rounded chromaticities. The ACES white point is 0.009 away from D65.
const TOLERANCE: f64 = 0.002;

/// The colour space that a header declares, or `None` if it declares none that is supported.
///
/// `names` are the values of `colorInteropID` and `oiio:ColorSpace`, and the first known one wins.
/// Otherwise `chromaticities`, the x and y of red, green, blue and white, identify a linear space.
/// Names that depend on an OCIO config, such as `scene_linear`, are ignored.
pub fn identify<'a>(
    names: impl IntoIterator<Item = &'a str>,
    chromaticities: Option<[[f32; 2]; 4]>,
) -> Option<ColourSpace> {
    let named = names.into_iter().find_map(|name| {
        // An interop ID can have a namespace, as in `ocio:acescct_ap1_scene`.
        let name = name.rsplit(':').next()?.trim();
        // Users mean Rec.709 by "linear", but applications write it for any linear space.
        let is_vague = name.eq_ignore_ascii_case("linear");
        name.parse().ok().filter(|_| !is_vague)
    });
    named.or_else(|| with_chromaticities(chromaticities?))
}

fn with_chromaticities(given: [[f32; 2]; 4]) -> Option<ColourSpace> {
    let mut linear = ColourSpace::ALL
        .into_iter()
        .filter(|space| space.is_linear());
    linear.find(|space| {
        let gamut = space::gamut(*space);
        let known = gamut.primaries.iter().flatten().chain(&gamut.white);
        known
            .zip(given.as_flattened())
            .all(|(known, given)| (known - f64::from(*given)).abs() < TOLERANCE)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const AP1: [[f32; 2]; 4] = [
        [0.713, 0.293],
        [0.165, 0.83],
        [0.128, 0.044],
        [0.3217, 0.3377],
    ];

    #[test]
    fn the_first_known_name_wins_over_chromaticities() {
        let names = ["unknown", "ocio:acescct_ap1_scene", "sRGB"];
        assert_eq!(identify(names, Some(AP1)), Some(ColourSpace::Acescct));
        assert_eq!(
            identify(["lin_ap0_scene"], None),
            Some(ColourSpace::Aces2065)
        );
    }

    #[test]
    fn vague_names_leave_the_choice_to_chromaticities() {
        for name in ["Linear", "scene_linear", "data", ""] {
            assert_eq!(identify([name], None), None);
            assert_eq!(identify([name], Some(AP1)), Some(ColourSpace::Acescg));
        }
    }

    #[test]
    fn other_chromaticities_are_unknown() {
        let p3 = |white| Some([[0.68, 0.32], [0.265, 0.69], [0.15, 0.06], white]);
        assert_eq!(
            identify([], p3([0.3127, 0.329])),
            Some(ColourSpace::LinearP3)
        );
        assert_eq!(identify([], p3([0.314, 0.351])), None);
        assert_eq!(identify([], p3([f32::NAN; 2])), None);
    }
}
