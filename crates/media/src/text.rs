//! Pure: decodes text files in any common encoding and normalises their line endings.
//!
//! Editors, spreadsheets and tools on Windows save UTF-16 and legacy code pages as well as UTF-8,
//! with or without a byte-order mark. All text files that Reelmesh reads are decoded here.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// Ctrl-Z, which ends a DOS text file, and NUL, with which old tools fill the last block.
const PADDING: [char; 2] = ['\u{1a}', '\0'];

/// Maximum length of a line in the formats that are read line by line.
const LINE_MAX_BYTES: usize = 256 << 10;

/// Amount of text from which a code page is detected, because detection is slow.
const SAMPLE_BYTES: usize = 512 << 10;

/// How to handle input that is not valid Unicode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Legacy {
    /// Reject it, because a wrong guess would change its meaning.
    Refused,
    /// Decode it as Windows-1252, a superset of Latin-1.
    Windows1252,
    /// Decode it with this encoding. Invalid bytes become `\u{fffd}`.
    As(&'static Encoding),
}

impl Legacy {
    /// Detects the code page of natural-language text. `language` is a lower-case BCP 47 tag, which
    /// helps if the text is short.
    pub fn detect(bytes: &[u8], language: Option<&str>) -> Self {
        if str::from_utf8(bytes).is_ok() {
            return Self::Refused;
        }

        let (mut valid, mut invalid) = (0, 0);
        for chunk in bytes.utf8_chunks() {
            valid += chunk.valid().chars().filter(|c| !c.is_ascii()).count();
            invalid += usize::from(!chunk.invalid().is_empty());
        }
        // A code page would garble all of a UTF-8 file that has only a few corrupt bytes.
        if valid > 4 * invalid {
            return Self::Refused;
        }
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        if bytes.len() <= SAMPLE_BYTES {
            detector.feed(bytes, true);
        } else {
            detector.feed(&sample(bytes), false);
        }
        let domain = language.and_then(country_domain).map(str::as_bytes);
        Self::As(detector.guess(domain, Utf8Detection::Deny))
    }
}

/// The first lines and XML tags that aren't ASCII. They can be far apart in a large file.
fn sample(bytes: &[u8]) -> Vec<u8> {
    bytes
        .split_inclusive(|byte| matches!(byte, b'\n' | b'\r' | b'>'))
        .filter(|part| !part.is_ascii())
        .flatten()
        .take(SAMPLE_BYTES)
        .copied()
        .collect()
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

/// Regional encodings that old applications and spreadsheets use without declaring them.
pub const LEGACY_ENCODINGS: [&Encoding; 8] = [
    encoding_rs::WINDOWS_1251,
    encoding_rs::WINDOWS_1250,
    encoding_rs::MACINTOSH,
    encoding_rs::GB18030,
    encoding_rs::BIG5,
    encoding_rs::SHIFT_JIS,
    encoding_rs::EUC_KR,
    // UTF-8 is listed for files that have only a few corrupt bytes.
    UTF_8,
];

/// Why a file cannot be decoded as text. The messages suggest a fix.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("line {0} is not UTF-8 text; save the file as UTF-8")]
    NotUtf8(usize),
    #[error("it contains invalid {0} text; save the file as UTF-8")]
    Damaged(&'static str),
    #[error("it declares the unsupported encoding {0:?}; save the file as UTF-8")]
    Unknown(String),
    #[error("it contains NUL bytes, so it is not a text file")]
    Binary,
    #[error("it has more than {0} bytes of text as UTF-8; split it")]
    TooLarge(usize),
    #[error("it has more than {0} lines")]
    TooManyLines(usize),
    #[error("line {0} has more than {LINE_MAX_BYTES} bytes")]
    LongLine(usize),
}

/// Decodes UTF-8, UTF-16 and UTF-32, with or without a byte-order mark. `legacy` decides how other
/// input is handled. Lines of the result end with `\n`, and padding at the end is removed.
///
/// # Errors
/// The bytes are not text, or are in another encoding.
pub fn decode(bytes: &[u8], legacy: Legacy) -> Result<Cow<'_, str>, Error> {
    if let Some(text) = detected(bytes) {
        return text;
    }
    match str::from_utf8(bytes) {
        Ok(text) => checked(Cow::Borrowed(text)),
        Err(_) if legacy == Legacy::Windows1252 => {
            checked(WINDOWS_1252.decode_without_bom_handling(bytes).0)
        }
        Err(error) => match legacy {
            Legacy::As(encoding) => checked(encoding.decode_without_bom_handling(bytes).0),
            _ => Err(not_utf8(bytes, error.valid_up_to())),
        },
    }
}

/// Decodes an XML document, whose declaration may name any encoding (XML 1.0, 4.3.3).
///
/// # Errors
/// The bytes are not text, or not in the encoding that the document declares.
pub fn decode_xml(bytes: &[u8]) -> Result<Cow<'_, str>, Error> {
    if let Some(text) = detected(bytes) {
        return text;
    }
    let Some(label) = declared(bytes) else {
        return decode(bytes, Legacy::Refused);
    };
    match Encoding::for_label(label) {
        // The declaration was readable as ASCII, so the document is not UTF-16, even if it declares
        // that.
        Some(encoding) if encoding == UTF_8 || encoding == UTF_16LE || encoding == UTF_16BE => {
            decode(bytes, Legacy::Refused)
        }
        Some(encoding) => unicode(encoding, bytes),
        None => Err(Error::Unknown(String::from_utf8_lossy(label).into_owned())),
    }
}

/// Limits the size of decoded text.
pub(crate) const fn check_size(text: &str, max_bytes: usize) -> Result<(), Error> {
    if text.len() > max_bytes {
        return Err(Error::TooLarge(max_bytes));
    }
    Ok(())
}

/// Limits the number and the length of lines.
pub(crate) fn check_lines(text: &str, lines_max: usize) -> Result<(), Error> {
    for (line, number) in text.lines().zip(1..) {
        if number > lines_max {
            return Err(Error::TooManyLines(lines_max));
        }
        if line.len() > LINE_MAX_BYTES {
            return Err(Error::LongLine(number));
        }
    }
    Ok(())
}

/// Decodes text whose first bytes show its encoding; `None` if they don't.
fn detected(bytes: &[u8]) -> Option<Result<Cow<'_, str>, Error>> {
    let damaged = Error::Damaged("UTF-32");
    // Without a byte-order mark, rely on the first character, which is ASCII in all supported
    // formats (XML 1.0, appendix F.1).
    Some(match bytes {
        [0xff, 0xfe, 0, 0, ..] => utf32(bytes, u32::from_le_bytes, damaged),
        [0, 0, 0xfe, 0xff, ..] => utf32(bytes, u32::from_be_bytes, damaged),
        [1..=0x7f, 0, 0, 0, ..] => utf32(bytes, u32::from_le_bytes, Error::Binary),
        [0, 0, 0, 1..=0x7f, ..] => utf32(bytes, u32::from_be_bytes, Error::Binary),
        [0xef, 0xbb, 0xbf, ..] => unicode(UTF_8, bytes),
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => unicode(UTF_16LE, whole_units(bytes, 2)),
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => unicode(UTF_16BE, whole_units(bytes, 2)),
        _ => return None,
    })
}

/// Removes padding that leaves an incomplete code unit of `size` bytes at the end.
fn whole_units(bytes: &[u8], size: usize) -> &[u8] {
    let (whole, rest) = bytes.split_at(bytes.len() - bytes.len() % size);
    let is_padding = rest.iter().all(|byte| PADDING.contains(&char::from(*byte)));
    if is_padding { whole } else { bytes }
}

/// Decodes UTF-32, which `encoding_rs` doesn't support. Returns `error` if the input is invalid.
fn utf32(bytes: &[u8], order: fn([u8; 4]) -> u32, error: Error) -> Result<Cow<'_, str>, Error> {
    let letters = whole_units(bytes, 4).chunks(4);
    let letters = letters.map(|unit| char::from_u32(order(unit.try_into().ok()?)));
    checked(letters.collect::<Option<String>>().ok_or(error)?.into())
}

fn unicode<'a>(encoding: &'static Encoding, bytes: &'a [u8]) -> Result<Cow<'a, str>, Error> {
    let text = encoding.decode_without_bom_handling_and_without_replacement(bytes);
    match text {
        Some(text) => checked(text),
        None if encoding == UTF_8 => {
            let valid = str::from_utf8(bytes).map_or_else(|error| error.valid_up_to(), str::len);
            Err(not_utf8(bytes, valid))
        }
        None => Err(Error::Damaged(encoding.name())),
    }
}

fn not_utf8(bytes: &[u8], valid: usize) -> Error {
    let before = String::from_utf8_lossy(&bytes[..valid]);
    Error::NotUtf8(with_one_line_end(before).matches('\n').count() + 1)
}

/// Removes byte-order marks and padding, normalises line endings, and rejects binary data that
/// happens to decode.
fn checked(text: Cow<'_, str>) -> Result<Cow<'_, str>, Error> {
    let text = match text {
        Cow::Borrowed(text) => Cow::Borrowed(content(text)),
        Cow::Owned(mut text) => {
            let start = text.len() - text.trim_start_matches('\u{feff}').len();
            text.truncate(start + content(&text).len());
            text.replace_range(..start, "");
            Cow::Owned(text)
        }
    };
    if text.contains('\0') {
        return Err(Error::Binary);
    }
    Ok(with_one_line_end(text))
}

/// The text between the byte-order marks, of which some applications write two, and the padding.
fn content(text: &str) -> &str {
    let text = text.trim_start_matches('\u{feff}');
    let end = text.trim_end_matches(|c: char| PADDING.contains(&c) || c.is_whitespace());
    let Some(start) = text[end.len()..].find(PADDING) else {
        return text;
    };
    let (content, padding) = text.split_at(end.len() + start);
    // NUL bytes that start in the middle of a line are not padding but an interrupted write.
    let is_complete = padding.starts_with(PADDING[0]) || content.ends_with(['\n', '\r', '>', '}']);
    if is_complete { content } else { text }
}

/// Replaces CRLF and CR with LF.
fn with_one_line_end(text: Cow<'_, str>) -> Cow<'_, str> {
    if !text.contains('\r') {
        return text;
    }

    let mut bytes = text.into_owned().into_bytes();
    let mut previous = 0;
    bytes.retain_mut(|byte| {
        let is_second_half = previous == b'\r' && *byte == b'\n';
        previous = *byte;
        if *byte == b'\r' {
            *byte = b'\n';
        }
        !is_second_half
    });
    Cow::Owned(String::from_utf8(bytes).expect("only ASCII characters have changed"))
}

/// The encoding in an XML declaration.
fn declared(bytes: &[u8]) -> Option<&[u8]> {
    /// Number of bytes to search, which is more than any XML declaration needs.
    const DECLARATION_MAX: usize = 200;

    let head = &bytes[..bytes.len().min(DECLARATION_MAX)];
    let end = head.windows(2).position(|two| two == b"?>")?;
    let head = head[..end].strip_prefix(b"<?xml")?;
    let name = b"encoding";
    let at = head.windows(name.len()).position(|part| part == name)?;
    let value = head[at + name.len()..].trim_ascii_start();
    let value = value.strip_prefix(b"=")?.trim_ascii_start();
    let (quote, value) = value.split_first()?;
    let end = value.iter().position(|byte| byte == quote)?;
    Some(&value[..end])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn utf16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn every_usual_encoding_gives_the_same_text() {
        let text = "Grüße, 漢字\nzwei\n";
        let mut forms = vec![text.as_bytes().to_vec()];
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            forms.push(utf16(text, order));
            forms.push(utf16(&format!("\u{feff}{text}"), order));
            forms.push(utf16(&text.replace('\n', "\r\n"), order));
        }
        forms.push(format!("\u{feff}{text}").into_bytes());
        forms.push(text.replace('\n', "\r").into_bytes());
        forms.push("Grüße, 漢字\r\nzwei\r".as_bytes().to_vec());
        for order in [u32::to_le_bytes, u32::to_be_bytes] {
            for text in [text.to_owned(), format!("\u{feff}{text}")] {
                forms.push(text.chars().map(u32::from).flat_map(order).collect());
            }
        }
        forms.push(format!("\u{feff}\u{feff}{text}").into_bytes());
        for padding in ["\u{1a}", "\u{1a}\r\n", "\0\0\0", "\u{1a}\u{1a}\0\0"] {
            forms.push(format!("{text}{padding}").into_bytes());
            forms.push(utf16(&format!("{text}{padding}"), u16::to_le_bytes));
        }
        forms.push([utf16(text, u16::to_le_bytes), vec![0x1a]].concat());
        for form in forms {
            assert_eq!(decode(&form, Legacy::Refused).as_deref(), Ok(text));
            assert_eq!(decode(&form, Legacy::Windows1252).as_deref(), Ok(text));
            assert_eq!(decode_xml(&form).as_deref(), Ok(text));
        }
    }

    #[test]
    fn a_code_page_is_read_only_where_that_is_allowed() {
        let latin = b"one\r\ntwo\rna\xefve \x80";
        assert_eq!(
            decode(latin, Legacy::Windows1252).unwrap(),
            "one\ntwo\nnaïve €"
        );
        assert_eq!(decode(latin, Legacy::Refused), Err(Error::NotUtf8(3)));
    }

    #[test]
    fn xml_is_read_in_the_encoding_that_it_declares() {
        let check = |head: &str, body: &[u8], expected: &str| {
            let document = [head.as_bytes(), body].concat();
            let text = decode_xml(&document).unwrap();
            assert_eq!(text.strip_prefix(head), Some(expected), "{head}");
        };
        let head = |name: &str| format!("<?xml version=\"1.0\" encoding=\"{name}\"?>");
        check(&head("windows-1251"), b"\xcc\xe8\xf0", "Мир");
        check(&head("ISO-8859-15"), b"\xa4", "€");
        check(&head("euc-kr"), b"\xc7\xd1", "한");
        check(&head("utf-16"), "ä".as_bytes(), "ä");
        check("<?xml version='1.0' encoding = 'latin1' ?>", b"\xe4", "ä");
        let unknown = head("klingon");
        let error = Error::Unknown("klingon".to_owned());
        assert_eq!(decode_xml(unknown.as_bytes()), Err(error));
        let wrong = [head("utf-8").as_bytes(), b"\n\xe4"].concat();
        assert_eq!(decode_xml(&wrong), Err(Error::NotUtf8(2)));
    }

    #[test]
    fn what_is_no_text_is_refused() {
        let check = |bytes: &[u8], error| {
            assert_eq!(decode(bytes, Legacy::Windows1252), Err(error), "{bytes:?}");
        };
        check(b"ab\0\0cd", Error::Binary);
        check(b"\xff\xfea", Error::Damaged("UTF-16LE"));
        check(b"\xff\xfe\0\0\0\xd8\0\0", Error::Damaged("UTF-32"));
        check(b"\0\0\0\x18ftypmp42", Error::Binary);
        check(b"\0\0\0\0\0\0\0\0", Error::Binary);
        check(b"name = \"cut o\0\0\0\0", Error::Binary);
        check(b"\xef\xbb\xbf\xff", Error::NotUtf8(1));
        assert_eq!(decode(b"", Legacy::Refused).as_deref(), Ok(""));
    }

    #[test]
    fn the_sample_skips_ascii_lines() {
        assert_eq!(sample(b"a\n\xe4b\nc\r<d>\xf6"), b"\xe4b\n\xf6");
    }

    #[test]
    fn limits_on_lines_are_exact() {
        assert_eq!(check_lines("a\n\n", 2), Ok(()));
        assert_eq!(check_lines("a\n\nb", 2), Err(Error::TooManyLines(2)));
        let line = "a".repeat(LINE_MAX_BYTES);
        assert_eq!(check_lines(&line, 2), Ok(()));
        assert_eq!(
            check_lines(&format!("\n{line}a"), 2),
            Err(Error::LongLine(2))
        );
    }

    proptest! {
        #[test]
        fn any_bytes_are_read_or_refused(bytes in proptest::collection::vec(any::<u8>(), 0..64)) {
            for text in [decode(&bytes, Legacy::Windows1252), decode_xml(&bytes)] {
                let is_raw = text.is_ok_and(|text| text.contains(['\0', '\r']));
                prop_assert!(!is_raw);
            }
        }
    }
}
