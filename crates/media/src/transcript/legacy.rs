//! Pure: keeps the text of stored subtitle files, which are parsed again from their bytes.
//!
//! Up to format level 6, a file could be UTF-32, or UTF-16 without a byte-order mark, and its
//! language helped to detect its code page. [`crate::text::decode`] would read those differently.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};

use crate::hls::language;
use crate::text::SAMPLE_BYTES;

/// Converts a stored file to UTF-8.
pub(super) fn to_utf8<'a>(bytes: &'a [u8], language: Option<&str>) -> Cow<'a, [u8]> {
    // An odd byte after UTF-16 was padding.
    let even = &bytes[..bytes.len() - bytes.len() % 2];
    let text = match bytes {
        [0xff, 0xfe, 0, 0, ..] | [1..=0x7f, 0, 0, 0, ..] => utf32(bytes, u32::from_le_bytes),
        [0, 0, 0xfe, 0xff, ..] | [0, 0, 0, 1..=0x7f, ..] => utf32(bytes, u32::from_be_bytes),
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => UTF_16LE.decode(even).0,
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => UTF_16BE.decode(even).0,
        [0xef, 0xbb, 0xbf, ..] => return Cow::Borrowed(bytes),
        _ if str::from_utf8(bytes).is_ok() => return Cow::Borrowed(bytes),
        _ => code_page(bytes, language).decode(bytes).0,
    };
    Cow::Owned(text.into_owned().into_bytes())
}

fn utf32(bytes: &[u8], order: fn([u8; 4]) -> u32) -> Cow<'static, str> {
    let (units, _) = bytes.as_chunks::<4>();
    units
        .iter()
        .map(|unit| char::from_u32(order(*unit)).unwrap_or(char::REPLACEMENT_CHARACTER))
        .collect()
}

fn code_page(bytes: &[u8], language: Option<&str>) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    if bytes.len() <= SAMPLE_BYTES {
        detector.feed(bytes, true);
    } else {
        let parts = bytes.split_inclusive(|byte| matches!(byte, b'\n' | b'\r' | b'>'));
        let sample = parts.filter(|part| !part.is_ascii()).flatten().copied();
        let sample: Vec<u8> = sample.take(SAMPLE_BYTES).collect();
        detector.feed(&sample, false);
    }

    let language = language.and_then(language::tag);
    let domain = language.as_deref().and_then(country_domain);
    detector.guess(domain.map(str::as_bytes), Utf8Detection::Deny)
}

/// The top-level domain of a country that uses `language`, which is the detector's form of a hint.
fn country_domain(language: &str) -> Option<&str> {
    let (code, rest) = language.split_once('-').unwrap_or((language, ""));
    Some(match code {
        "zh" if rest.starts_with("hant") || ["tw", "hk"].contains(&rest) => "tw",
        "zh" => "cn",
        "ja" => "jp",
        "ko" => "kr",
        "vi" => "vn",
        "ar" | "fa" | "ur" => "sa",
        "he" => "il",
        "el" => "gr",
        "be" | "uk" => "ua",
        "sr" => "rs",
        "cs" | "sl" => "cz",
        "en" | "da" | "sv" | "nb" | "nn" | "et" => "uk",
        _ if code.len() == 2 && code.bytes().all(|byte| byte.is_ascii_lowercase()) => code,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use crate::transcript::{check_file, parse};

    const FILE: &str = "0:01 --> 0:02\r\nGrüße, 漢字\r\n";

    #[test]
    fn stored_utf16_and_utf32_keep_their_text() {
        let mut forms: Vec<Vec<u8>> = Vec::new();
        for text in [FILE.to_owned(), format!("\u{feff}{FILE}\u{1a}\0")] {
            for order in [u16::to_le_bytes, u16::to_be_bytes] {
                forms.push(text.encode_utf16().flat_map(order).chain([0x1a]).collect());
            }
            for order in [u32::to_le_bytes, u32::to_be_bytes] {
                forms.push(text.chars().map(u32::from).flat_map(order).collect());
            }
        }

        for bytes in forms {
            assert_eq!(parse(&bytes, None).unwrap()[0].text, "Grüße, 漢字");
            assert!(check_file(&bytes).is_err());
        }
    }

    #[test]
    fn the_language_decides_the_code_page_of_a_short_stored_file() {
        let bytes = b"0:01 --> 0:02\nPr\xeata\n";
        let text = |language| parse(bytes, Some(language)).unwrap().remove(0).text;
        assert_eq!([text("fr"), text("pl")], ["Prêta", "Pręta"]);
    }
}
