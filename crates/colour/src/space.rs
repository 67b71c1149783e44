//! The transfer curve and the gamut of each colour space.

use protocol::sequence::colour::ColourSpace;

use crate::curves;
use crate::gamut::{self, Gamut};

/// Decodes a sample to linear light.
pub(crate) type Curve = fn(f64) -> f64;

/// The curve, or `None` for a linear space.
pub(crate) fn curve(space: ColourSpace) -> Option<Curve> {
    Some(match space {
        ColourSpace::LinearRec709
        | ColourSpace::LinearP3
        | ColourSpace::LinearRec2020
        | ColourSpace::Acescg
        | ColourSpace::Aces2065 => return None,
        ColourSpace::Srgb => curves::srgb,
        ColourSpace::Rec709 => curves::bt1886,
        ColourSpace::Acescct => curves::acescct,
        ColourSpace::Acescc => curves::acescc,
        ColourSpace::Cineon => curves::cineon,
        ColourSpace::Logc3 => curves::log_c3,
        ColourSpace::Logc4 => curves::log_c4,
        ColourSpace::Slog3 | ColourSpace::Slog3Cine => curves::s_log3,
        ColourSpace::Vlog => curves::v_log,
        ColourSpace::Log3g10 => curves::log3g10,
    })
}

pub(crate) const fn gamut(space: ColourSpace) -> Gamut {
    match space {
        ColourSpace::LinearRec709
        | ColourSpace::Srgb
        | ColourSpace::Rec709
        | ColourSpace::Cineon => Gamut::REC709,
        ColourSpace::LinearP3 => Gamut::bradford(gamut::P3),
        ColourSpace::LinearRec2020 => Gamut::bradford(gamut::BT2020),
        ColourSpace::Acescg | ColourSpace::Acescct | ColourSpace::Acescc => Gamut::AP1,
        ColourSpace::Aces2065 => Gamut::AP0,
        ColourSpace::Logc3 => Gamut::cat02(gamut::ARRI_WIDE_GAMUT3),
        ColourSpace::Logc4 => Gamut::cat02(gamut::ARRI_WIDE_GAMUT4),
        ColourSpace::Slog3 => Gamut::cat02(gamut::S_GAMUT3),
        ColourSpace::Slog3Cine => Gamut::cat02(gamut::S_GAMUT3_CINE),
        ColourSpace::Vlog => Gamut::bradford(gamut::V_GAMUT),
        ColourSpace::Log3g10 => Gamut::bradford(gamut::RED_WIDE_GAMUT),
    }
}
