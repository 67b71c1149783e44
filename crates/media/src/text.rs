//! Pure: decodes the text files that Reelmesh reads, and normalises their line endings.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use quick_xml::events::Event;

/// Ctrl-Z, which ends a DOS text file, and NUL, with which old tools fill the last block.
const PADDING: [char; 2] = ['\u{1a}', '\0'];

/// Maximum length of a line in the formats that are read line by line.
const LINE_MAX_BYTES: usize = 256 << 10;

/// Amount of text from which a code page is detected, because detection is slow.
pub(crate) const SAMPLE_BYTES: usize = 512 << 10;

/// A decoded file.
#[derive(Debug)]
pub struct Decoded {
    /// Its lines end with `\n`.
    pub text: String,
    pub encoding: &'static Encoding,
}

impl Decoded {
    /// A sentence that names the code page, if one was guessed. A few names are often too little
    /// text for a correct guess.
    pub fn warning(&self) -> Option<String> {
        let name = self.encoding.name();
        (self.encoding.output_encoding() != UTF_8).then(|| format!(
            "The file isn't Unicode, and was read as {name}. If accented letters are wrong, save it as UTF-8."
        ))
    }
}

/// Why a file cannot be decoded as text. The messages suggest a fix.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("line {line} is not {encoding} text; save the file as UTF-8")]
    Invalid { line: usize, encoding: &'static str },
    #[error(
        "it contains NUL bytes, as in binary files, UTF-32, and UTF-16 without a byte-order mark; save text as UTF-8"
    )]
    Binary,
    #[error("it has more than {0} bytes of text as UTF-8; split it")]
    TooLarge(usize),
    #[error("it has more than {0} lines")]
    TooManyLines(usize),
    #[error("line {0} has more than {LINE_MAX_BYTES} bytes")]
    LongLine(usize),
}

/// Decodes a file in the encoding of its byte-order mark, or else in the likeliest one.
///
/// # Errors
/// The bytes are not text.
pub fn decode(bytes: &[u8]) -> Result<Decoded, Error> {
    // The detector would come to the same result, but only after trying every code page.
    if Encoding::for_bom(bytes).is_some() || str::from_utf8(bytes).is_ok() {
        return decode_as(bytes, UTF_8);
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    let end = Encoding::ascii_valid_up_to(bytes) + SAMPLE_BYTES;
    detector.feed(bytes.get(..end).unwrap_or(bytes), end >= bytes.len());
    decode_as(bytes, detector.guess(None, Utf8Detection::Deny))
}

/// Decodes secrets and settings, whose meaning a wrong guess would change.
///
/// # Errors
/// The bytes are neither UTF-8 nor UTF-16 with a byte-order mark.
pub fn decode_unicode(bytes: &[u8]) -> Result<String, Error> {
    Ok(decode_as(bytes, UTF_8)?.text)
}

/// Decodes a checksum file in the encoding that it declares (XML 1.0, appendix F.1). Its file names
/// must be exact, and the MHL tool writes UTF-16 without a byte-order mark.
///
/// # Errors
/// The bytes are not text in that encoding.
pub fn decode_xml(bytes: &[u8]) -> Result<String, Error> {
    let encoding = match (bytes, quick_xml::Reader::from_reader(bytes).read_event()) {
        ([b'<', 0, ..], _) => Some(UTF_16LE),
        ([0, b'<', ..], _) => Some(UTF_16BE),
        (_, Ok(Event::Decl(declaration))) => declaration
            .encoding()
            .and_then(|label| Encoding::for_label(&label.ok()?))
            .map(Encoding::output_encoding),
        _ => None,
    };
    Ok(decode_as(bytes, encoding.unwrap_or(UTF_8))?.text)
}

/// A byte-order mark overrides `encoding`.
fn decode_as(bytes: &[u8], encoding: &'static Encoding) -> Result<Decoded, Error> {
    let (raw, encoding, is_invalid) = encoding.decode(bytes);
    let text = content(&raw).replace("\r\n", "\n");
    // A large file must not be in memory three times.
    drop(raw);
    let text = text.replace('\r', "\n");

    if text.contains('\0') {
        return Err(Error::Binary);
    }
    if is_invalid {
        let valid = text.lines().take_while(|line| !line.contains('\u{fffd}'));
        return Err(Error::Invalid {
            line: valid.count() + 1,
            encoding: encoding.name(),
        });
    }
    Ok(Decoded { text, encoding })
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn utf16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    fn invalid(line: usize, encoding: &'static str) -> Error {
        Error::Invalid { line, encoding }
    }

    #[test]
    fn every_usual_encoding_gives_the_same_text() {
        let text = "Grüße, 漢字\nzwei\n";
        let mut forms = Vec::new();
        for saved in [
            text.to_owned(),
            text.replace('\n', "\r\n"),
            text.replace('\n', "\r"),
            format!("\u{feff}{text}"),
            format!("{text}\u{1a}\r\n"),
            format!("{text}\0\0\0"),
        ] {
            let marked = format!("\u{feff}{saved}");
            forms.push(utf16(&marked, u16::to_le_bytes));
            forms.push(utf16(&marked, u16::to_be_bytes));
            forms.extend([saved.into_bytes(), marked.into_bytes()]);
        }

        for form in forms {
            let decoded = decode(&form).unwrap();
            assert_eq!((decoded.text.as_str(), decoded.warning()), (text, None));
            assert_eq!(decode_unicode(&form).as_deref(), Ok(text));
            assert_eq!(decode_xml(&form).as_deref(), Ok(text));
        }
    }

    #[test]
    fn a_code_page_is_named_or_refused() {
        let latin = b"one\r\ntwo\rna\xefve caf\xe9 \x80";
        let decoded = decode(latin).unwrap();
        assert_eq!(decoded.text, "one\ntwo\nnaïve café €");
        assert!(decoded.warning().unwrap().contains("windows-1252"));
        assert_eq!(decode_unicode(latin), Err(invalid(3, "UTF-8")));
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

        let wrong = [head("utf-8").as_bytes(), b"\n\xe4"].concat();
        assert_eq!(decode_xml(&wrong), Err(invalid(2, "UTF-8")));
    }

    #[test]
    fn other_content_is_refused() {
        let check = |bytes: &[u8], error| assert_eq!(decode(bytes).unwrap_err(), error);
        check(b"\0\0\0\x18ftypmp42", Error::Binary);
        check(b"name = \"cut o\0\0\0\0", Error::Binary);
        check(&utf16("ä\n", u16::to_be_bytes), Error::Binary);
        check(b"\xff\xfe\0\0a\0\0\0", Error::Binary);
        check(b"\xff\xfea", invalid(1, "UTF-16LE"));
        check(b"\xef\xbb\xbf\xff", invalid(1, "UTF-8"));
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
            for text in [decode(&bytes).map(|decoded| decoded.text), decode_xml(&bytes)] {
                let is_raw = text.is_ok_and(|text| text.contains(['\0', '\r']));
                prop_assert!(!is_raw);
            }
        }
    }
}
