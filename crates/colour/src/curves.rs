//! Decodes transfer curves to linear light, in which 0.18 is middle grey.
//!
//! Every curve rises monotonically, also outside the range from 0 to 1.

/// Decodes S-Log3. Source: Sony, "Technical Summary for S-Gamut3.Cine/S-Log3 and S-Gamut3/S-Log3",
/// section "S-Log3 to Scene Linear Reflection".
pub fn s_log3(value: f64) -> f64 {
    const CUT: f64 = 171.2102946929;
    let code = value * 1023.0;
    if code >= CUT {
        ten((code - 420.0) / 261.5) * (0.18 + 0.01) - 0.01
    } else {
        (code - 95.0) * 0.01125 / (CUT - 95.0)
    }
}

/// ARRI, "ALEXA Log C Curve – Usage in VFX", scene exposure at EI 800. Middle grey has the same
/// level at every exposure index.
pub fn log_c3(value: f64) -> f64 {
    if value > 5.367655 * 0.010591 + 0.092809 {
        (ten((value - 0.385537) / 0.24719) - 0.052272) / 5.555556
    } else {
        (value - 0.092809) / 5.367655
    }
}

/// Panasonic, "VARICAM V-Log/V-Gamut".
pub fn v_log(value: f64) -> f64 {
    if value >= 0.181 {
        ten((value - 0.598206) / 0.241514) - 0.00873
    } else {
        (value - 0.125) / 5.6
    }
}

/// ARRI, "`LogC4` Logarithmic Color Space Specification".
pub fn log_c4(value: f64) -> f64 {
    const GAIN: f64 = (262_144.0 - 16.0) / 117.45;
    let black = 95.0 / 1023.0;
    let power = f64::exp2(14.0 * (value.max(0.0) - black) / (1.0 - black) + 6.0);
    if value >= 0.0 {
        return (power - 64.0) / GAIN;
    }
    // Below 0, the curve continues along its tangent.
    let slope = power * 14.0 * std::f64::consts::LN_2 / (1.0 - black);
    (power - 64.0 + slope * value) / GAIN
}

/// RED, "White Paper on `REDWideGamutRGB` and `Log3G10`".
pub(crate) fn log3g10(value: f64) -> f64 {
    if value < 0.0 {
        value / 15.1927 - 0.01
    } else {
        (ten(value / 0.224282) - 1.0) / 155.975327 - 0.01
    }
}

/// Academy S-2016-001.
pub(crate) fn acescct(value: f64) -> f64 {
    if value > 0.155251141552511 {
        f64::exp2(value * 17.52 - 9.72)
    } else {
        (value - 0.0729055341958355) / 10.5402377416545
    }
}

/// Academy S-2014-003.
pub(crate) fn acescc(value: f64) -> f64 {
    let light = f64::exp2(value * 17.52 - 9.72);
    light.min((light - f64::exp2(-16.0)) * 2.0)
}

/// Kodak's Cineon conversion: black at code 95, white at 685, and a negative gamma of 0.6.
pub(crate) fn cineon(value: f64) -> f64 {
    let exposure = |code: f64| ten((code - 685.0) * 0.002 / 0.6);
    let black = exposure(95.0);
    (exposure(value * 1023.0) - black) / (1.0 - black)
}

/// IEC 61966-2-1.
pub(crate) fn srgb(value: f64) -> f64 {
    if value > 0.04045 {
        ((value + 0.055) / 1.055).powf(2.4)
    } else {
        value / 12.92
    }
}

/// ITU-R BT.1886 with a black level of 0, mirrored for negative values.
pub(crate) fn bt1886(value: f64) -> f64 {
    value.abs().powf(2.4).copysign(value)
}

pub fn ten(exponent: f64) -> f64 {
    10.0_f64.powf(exponent)
}
