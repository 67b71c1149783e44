//! Pure: reads when a file was recorded, and with which camera and lens.

use std::borrow::Cow;

use protocol::media::probe::Recording;

use super::mp4::movie::Movie;
use super::{gps, mxf};

/// Maximum length of a name in characters.
const NAME_MAX: usize = 100;
/// Seconds from the MP4 epoch (1904) to the Unix epoch (1970).
pub(crate) const MOVIE_EPOCH: i64 = 2_082_844_800;
/// The earliest plausible recording year. An earlier date means that the camera's clock was not
/// set.
const FIRST_YEAR: i16 = 1996;

/// Reads the recording metadata of an MP4 or MOV file from its `QuickTime` metadata, its user data,
/// or the XML that Sony cameras write.
pub fn of(movie: &Movie<'_>, xml: &str) -> Recording {
    let first =
        |texts: [Option<String>; 3]| texts.into_iter().flatten().find_map(|text| name(&text));
    let key = |key: &str| movie.text_of(&format!("com.apple.quicktime.{key}"));
    let maker = first([
        key("make"),
        movie.user_text(*b"\xa9mak"),
        attribute(xml, "Device", "manufacturer"),
    ]);
    let model = first([
        key("model"),
        movie.user_text(*b"\xa9mod"),
        attribute(xml, "Device", "modelName"),
    ]);
    let lens = first([
        key("camera.lens_model"),
        None,
        attribute(xml, "Lens", "modelName"),
    ]);
    let said = [
        key("creationdate"),
        movie.user_text(*b"\xa9day"),
        attribute(xml, "CreationDate", "value"),
    ];
    let at = said.into_iter().flatten().find_map(|text| date(&text));
    let location = [key("location.ISO6709"), movie.user_text(*b"\xa9xyz")];
    let mut location = location.into_iter().flatten();
    let location = location.find_map(|text| gps::of_iso6709(&text));
    // Some recorders and cameras store the take number in the slate's shot field.
    let slate = |keys: &[&str]| {
        let written = |key: &&str| name(&movie.text_of(&format!("com.{key}"))?);
        keys.iter().find_map(written)
    };
    let good = slate(&["blackmagic-design.camera.goodTake", "apple.proapps.isGood"]);
    Recording {
        scene: slate(&["apple.proapps.scene", "apple.quicktime.scene"]),
        take: slate(&[
            "blackmagic-design.camera.take",
            "apple.proapps.take",
            "apple.proapps.shot",
            "apple.quicktime.take",
        ]),
        circled: good.is_some_and(|good| matches!(good.as_str(), "1" | "true")),
        note: slate(&["apple.proapps.logNote"]),
        first_sample: None,
        at: at.or_else(|| movie_date(movie.created()?)),
        camera: camera(maker, model),
        lens,
        place: location.or_else(|| gps::of_loci(movie.user_data(*b"loci")?)),
        log: log_curve(xml, |maker| {
            movie.text_of(&format!("com.{maker}.camera.ColorGammaSxS"))
        }),
    }
}

/// Reads the creation time in the header metadata of an MXF file, and the device or program that
/// wrote the file (SMPTE ST 377-1, A.3). The keys are those that `FFmpeg` shows for them.
pub(crate) fn of_mxf(head: &[u8]) -> (Option<String>, Vec<(&'static str, String)>) {
    const IDENTIFICATION: u8 = 0x30;
    const CREATION_DATE: u16 = 0x4405;
    const KEYS: [(u16, &str); 3] = [
        (0x3c01, "company_name"),
        (0x3c02, "product_name"),
        (0x3c04, "product_version"),
    ];

    let first = |kind: u8| {
        let mut packets = mxf::header_packets(head)?;
        let found = packets.find(|(key, _)| key.starts_with(&mxf::METADATA) && key[14] == kind);
        Some(mxf::Set::parse(kind, found?.1))
    };
    let created = first(mxf::MATERIAL_PACKAGE).and_then(|package| {
        let [high, low, month, day, hour, minute, second, _] = package.bytes(CREATION_DATE)?;
        let day = format!("{:04}-{month:02}-{day:02}", u16::from_be_bytes([high, low]));
        date(&format!("{day}T{hour:02}:{minute:02}:{second:02}Z"))
    });

    let identification = first(IDENTIFICATION);
    let keys = KEYS.into_iter().filter_map(|(tag, key)| {
        let units = identification.as_ref()?.property(tag)?.as_chunks().0;
        let units: Vec<u16> = units.iter().copied().map(u16::from_be_bytes).collect();
        let text = String::from_utf16_lossy(&units);
        Some((key, name(text.split('\0').next()?)?))
    });
    (created, keys.collect())
}

/// Whether Sony's XML says that the timecode is drop-frame; `None` if it has no timecode.
///
/// The value is SMPTE ST 12-1 timecode in hexadecimal, and starts with the frames and this flag.
pub fn is_drop_frame(xml: &str) -> Option<bool> {
    const DROP_FRAME: u32 = 0x4000_0000;

    let value = attribute(xml, "LtcChange", "value").filter(|value| value.len() == 8)?;
    Some(u32::from_str_radix(&value, 16).ok()? & DROP_FRAME != 0)
}

/// Detects the video's log curve. Sony and Panasonic store it in XML, and ARRI and DJI in
/// vendor-specific keys.
fn log_curve(xml: &str, gamma_of: impl Fn(&str) -> Option<String>) -> Option<String> {
    let of_sony = xml.split_once("\"CaptureGammaEquation\"");
    let of_sony = of_sony.and_then(|(_, rest)| rest.split_once("value=\"")?.1.split('"').next());
    let of_panasonic = xml.split_once("<CaptureGamma>");
    let of_panasonic = of_panasonic.and_then(|(_, rest)| rest.split('<').next());
    let in_xml = of_sony.or(of_panasonic).map(str::to_owned);
    let gamma = in_xml
        .or_else(|| gamma_of("arri"))
        .or_else(|| gamma_of("dji"))?;
    let curve = match gamma.trim().to_lowercase().as_str() {
        "s-log2" => "s-log2",
        "s-log3" => "s-log3",
        "s-log3-cine" => "s-log3-cine",
        "log-c" | "logc" | "log-c3" | "logc3" => "logc3",
        "log-c4" | "logc4" => "logc4",
        "v-log" => "v-log",
        "d-log" => "d-log",
        // The video is either not log-encoded, or uses a curve without a published definition.
        _ => return None,
    };
    Some(curve.to_owned())
}

/// Joins maker and model, unless the model already starts with the maker.
pub fn camera(maker: Option<String>, model: Option<String>) -> Option<String> {
    match (maker, model) {
        (Some(maker), Some(model)) if !model.to_lowercase().starts_with(&maker.to_lowercase()) => {
            name(&format!("{maker} {model}"))
        }
        (maker, model) => model.or(maker),
    }
}

fn name(text: &str) -> Option<String> {
    let text: String = text.trim().chars().take(NAME_MAX).collect();
    (!text.is_empty() && !text.contains(char::is_control)).then_some(text)
}

/// Normalises a date and time to RFC 3339, without an offset if the file has none. Also accepts
/// `2026:05:01 12:34:56` and offsets without a colon, which cameras write.
pub fn date(text: &str) -> Option<String> {
    let text = text.trim();
    let (day, rest) = text.split_at_checked(10)?;
    let (time, zone) = rest.get(1..)?.split_at_checked(8)?;
    let text = format!("{}T{time}", day.replace([':', '/'], "-"));
    let parsed: jiff::civil::DateTime = text.parse().ok()?;
    // Drop fractional seconds.
    let zone = zone.trim_start_matches(|c: char| c == '.' || c.is_ascii_digit());
    let offset = match zone.trim().as_bytes() {
        b"Z" | b"z" => "Z".to_owned(),
        [sign @ (b'+' | b'-'), digits @ ..] => {
            let digits: Vec<u8> = digits.iter().copied().filter(u8::is_ascii_digit).collect();
            let [a, b, c, d] = digits.as_slice() else {
                return None;
            };
            [*sign, *a, *b, b':', *c, *d]
                .map(char::from)
                .iter()
                .collect()
        }
        _ => String::new(),
    };
    (parsed.year() >= FIRST_YEAR).then(|| format!("{text}{offset}"))
}

/// Formats seconds since 1904 as a date and time in UTC.
fn movie_date(seconds: u64) -> Option<String> {
    let seconds = i64::try_from(seconds).ok()?.checked_sub(MOVIE_EPOCH)?;
    date(&jiff::Timestamp::from_second(seconds).ok()?.to_string())
}

/// Value of `attribute` in the first element called `element`.
fn attribute(xml: &str, element: &str, attribute: &str) -> Option<String> {
    let start = xml.find(&format!("<{element} "))?;
    let tag = xml.get(start..)?.split_once('>')?.0;
    let value = tag.split_once(&format!(" {attribute}=\""))?.1;
    let value = value.split_once('"')?.0;
    Some(unescaped(value).into_owned())
}

/// Replaces XML entities. Cameras and recorders also write a bare `&`, which is kept.
pub(crate) fn unescaped(text: &str) -> Cow<'_, str> {
    quick_xml::escape::unescape(text).unwrap_or(Cow::Borrowed(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_curves_are_found_where_each_maker_writes_them() {
        let sony = |gamma: &str| {
            format!(
                "<Group name=\"CameraUnitMetadataSet\">\n<Item name=\"CaptureGammaEquation\" value=\"{gamma}\"/>\n<Item name=\"CaptureColorPrimaries\" value=\"s-gamut3-cine\"/>"
            )
        };
        let none = |_: &str| None;
        let curve = log_curve(&sony("s-log3-cine"), none);
        assert_eq!(curve.as_deref(), Some("s-log3-cine"));
        assert_eq!(log_curve(&sony("rec709-xvycc"), none), None);
        let panasonic = "<Camera><CaptureGamma>V-Log</CaptureGamma></Camera>";
        assert_eq!(log_curve(panasonic, none).as_deref(), Some("v-log"));
        let of = |maker: &'static str, gamma: &'static str| {
            log_curve("", |key| (key == maker).then(|| gamma.to_owned()))
        };
        assert_eq!(of("arri", "LOG-C").as_deref(), Some("logc3"));
        assert_eq!(of("dji", "D-Log").as_deref(), Some("d-log"));
        assert_eq!(of("dji", "D-Log M"), None);
    }

    #[test]
    fn dates_of_cameras_become_rfc_3339() {
        let check = |text: &str, expected: Option<&str>| {
            assert_eq!(date(text).as_deref(), expected, "{text}");
        };
        let noon = Some("2026-05-01T12:34:56");
        check("2026-05-01T12:34:56", noon);
        check("2026:05:01 12:34:56", noon);
        check("2026/05/01 12:34:56.250", noon);
        check(
            "2026-05-01T12:34:56+0200",
            Some("2026-05-01T12:34:56+02:00"),
        );
        check(
            "2026-05-01T12:34:56-09:30",
            Some("2026-05-01T12:34:56-09:30"),
        );
        check("2026-05-01T12:34:56.000Z", Some("2026-05-01T12:34:56Z"));
        for bad in [
            "",
            "2026",
            "2026-13-01T00:00:00",
            "1904-01-01T00:00:00",
            "é".repeat(9).as_str(),
        ] {
            check(bad, None);
        }
        assert_eq!(movie_date(0), None);
        assert_eq!(
            movie_date(3_860_483_696).as_deref(),
            Some("2026-05-01T12:34:56Z")
        );
    }

    #[test]
    fn the_timecode_mode_is_a_bit_of_the_first_ltc_value() {
        for (value, expected) in [
            ("52023422", Some(true)),
            ("10261206", Some(false)),
            ("90A61206", Some(false)),
            ("01:00:00:00", None),
            ("", None),
        ] {
            let xml = format!(r#"<LtcChangeTable tcFps="30"><LtcChange value="{value}"/>"#);
            assert_eq!(is_drop_frame(&xml), expected, "{value}");
        }
    }

    #[test]
    fn a_camera_is_named_once() {
        let of = |maker: &str, model: &str| camera(name(maker), name(model));
        assert_eq!(of("Apple", "iPhone 15").as_deref(), Some("Apple iPhone 15"));
        assert_eq!(of("Canon", "Canon EOS R5").as_deref(), Some("Canon EOS R5"));
        assert_eq!(of("Sony", "").as_deref(), Some("Sony"));
        assert_eq!(of(" ", "\u{7}"), None);
    }

    #[test]
    fn sony_writes_an_xml_document() {
        let xml = r#"<NonRealTimeMeta><Device manufacturer="Sony" modelName="A&amp;B"/></NonRealTimeMeta>"#;
        assert_eq!(
            attribute(xml, "Device", "modelName").as_deref(),
            Some("A&B")
        );
        assert_eq!(attribute(xml, "Lens", "modelName"), None);
        assert_eq!(attribute("<Device ", "Device", "x"), None);
    }
}
