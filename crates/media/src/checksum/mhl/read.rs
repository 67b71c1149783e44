//! Pure: reads MHL checksum files of both versions, in every encoding that tools write.
//!
//! It streams the file, because a tree of 200,000 entries would take too much memory.

use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::{HashList, MhlEntry, NAMES, Notation};
use crate::checksum::Algorithm;
use crate::text;

/// Maximum size of a checksum file in bytes.
pub const BYTES_MAX: usize = 64 << 20;

/// Maximum number of entries in a checksum file.
const FILES_MAX: usize = 200_000;

/// Maximum number of ignore patterns. The files that further ones match are verified.
const PATTERNS_MAX: usize = 256;

/// Maximum length of a path or hash in bytes.
const TEXT_MAX: usize = 4096;

/// Maximum nesting depth of elements.
const DEPTH_MAX: usize = 32;

/// Maximum number of elements.
const ELEMENTS_MAX: usize = 4_000_000;

/// Maximum number of hashes in an entry.
const HASHES_MAX: usize = 32;

/// Number of unsupported algorithms of an entry that are kept for a warning.
const UNSUPPORTED_MAX: usize = 4;

/// Elements of a file entry that are not hashes. All others are treated as hashes, so that an
/// unknown algorithm is reported.
const NON_HASH_ELEMENTS: [&str; 9] = [
    "comment",
    "creationdate",
    "file",
    "hashdate",
    "lastmodificationdate",
    "metadata",
    "path",
    "previousPath",
    "size",
];

/// Why a checksum file cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("it is larger than {BYTES_MAX} bytes")]
    TooLarge,
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error("it is not well-formed XML: {0}")]
    Xml(String),
    #[error("it is not an MHL checksum file")]
    Foreign,
    #[error(
        "it lists more than {FILES_MAX} files, or has a path or hash longer than {TEXT_MAX} bytes"
    )]
    Limit,
    #[error("it has more than {0} {1}")]
    TooMany(usize, &'static str),
}

/// Parses a checksum file into its entries, including those without a supported hash.
///
/// # Errors
/// The input is too large, not XML, or not MHL.
pub fn parse(list: impl AsRef<[u8]>) -> Result<Vec<MhlEntry>, Error> {
    parse_list(list).map(|list| list.files)
}

/// Like [`parse`], but also returns the ignore patterns.
///
/// # Errors
/// The input is too large, not XML, or not MHL.
pub fn parse_list(list: impl AsRef<[u8]>) -> Result<HashList, Error> {
    let bytes = list.as_ref();
    if bytes.len() > BYTES_MAX {
        return Err(Error::TooLarge);
    }
    files(&text::decode_xml(bytes)?)
}

fn files(text: &str) -> Result<HashList, Error> {
    let mut reader = Reader::from_str(text);
    let config = reader.config_mut();
    config.expand_empty_elements = true;
    let mut parser = Parser::default();
    loop {
        let event = reader
            .read_event()
            .map_err(|error| Error::Xml(error.to_string()))?;
        match event {
            Event::Start(start) => parser.start(&start)?,
            Event::Text(text) => {
                let text = text
                    .decode()
                    .map_err(|error| Error::Xml(error.to_string()))?;
                parser.text(&text)?;
            }
            Event::CData(text) => {
                let text = text
                    .decode()
                    .map_err(|error| Error::Xml(error.to_string()))?;
                parser.text(&text)?;
            }
            // Predefined entities such as `&amp;` and character references; MHL files use no
            // others.
            Event::GeneralRef(name) => {
                let reference = format!("&{};", String::from_utf8_lossy(&name));
                let text = unescape(&reference).map_err(|error| Error::Xml(error.to_string()))?;
                parser.text(&text)?;
            }
            Event::End(_) => parser.end()?,
            Event::Eof if parser.seen_root && parser.open.is_empty() => return Ok(parser.list),
            // Custom entities and truncated documents are refused.
            Event::DocType(_) | Event::Eof => return Err(Error::Foreign),
            _ => {}
        }
    }
}

#[derive(Debug, Default)]
struct Parser {
    seen_root: bool,
    elements: usize,
    /// Local names of the open elements.
    open: Vec<String>,
    text: String,
    file: Option<MhlEntry>,
    /// Number of hashes in `file`, including unsupported ones.
    hashes: usize,
    /// Whether the current hash has `action="failed"`.
    is_failed: bool,
    list: HashList,
}

impl Parser {
    fn start(&mut self, start: &BytesStart<'_>) -> Result<(), Error> {
        let name = String::from_utf8_lossy(start.local_name().as_ref()).into_owned();
        if self.open.is_empty() {
            if name != "hashlist" {
                return Err(Error::Foreign);
            }
            self.seen_root = true;
        }
        self.elements += 1;
        check(self.elements, ELEMENTS_MAX, "elements")?;
        check(self.open.len() + 1, DEPTH_MAX, "levels of nested elements")?;
        check(start.len(), TEXT_MAX, "bytes in one tag")?;

        // Hashes of folders do not belong to a file.
        if name == "hash" && !self.is_inside("directoryhash") {
            self.file = Some(MhlEntry::default());
            self.hashes = 0;
        }
        self.is_failed = false;
        for attribute in start.attributes() {
            let attribute = attribute.map_err(|error| Error::Xml(error.to_string()))?;
            let value = attribute.value.as_ref();
            match attribute.key.local_name().as_ref() {
                b"size" if name == "path" => {
                    let size = str::from_utf8(value).ok().and_then(|v| v.parse().ok());
                    if let Some(file) = &mut self.file {
                        file.size_bytes = size;
                    }
                }
                b"action" => self.is_failed = value == b"failed",
                _ => {}
            }
        }
        self.text.clear();
        self.open.push(name);
        Ok(())
    }

    fn text(&mut self, text: &str) -> Result<(), Error> {
        let Some(name) = self.open.last() else {
            return Ok(());
        };
        if (self.file.is_none() && name != "pattern") || name == "hash" {
            return Ok(());
        }
        if self.text.len() + text.len() > TEXT_MAX {
            return Err(Error::Limit);
        }
        self.text.push_str(text);
        Ok(())
    }

    fn end(&mut self) -> Result<(), Error> {
        let Some(name) = self.open.pop() else {
            return Err(Error::Foreign);
        };
        let text = self.text.trim().to_owned();
        self.text.clear();
        let Some(file) = &mut self.file else {
            let is_pattern =
                name == "pattern" && self.open == ["hashlist", "processinfo", "ignore"];
            if is_pattern && self.list.ignore.len() < PATTERNS_MAX {
                self.list.ignore.push(text);
            }
            return Ok(());
        };
        if name == "hash" {
            if let Some(file) = self.file.take()
                && !file.path.is_empty()
            {
                if self.list.files.len() >= FILES_MAX {
                    return Err(Error::Limit);
                }
                self.list.files.push(file);
            }
            return Ok(());
        }
        // Ignore elements that are not direct children of `hash`, because metadata can contain
        // elements with any name.
        if self.open.last().is_none_or(|parent| parent != "hash") {
            return Ok(());
        }
        match name.as_str() {
            // The file's path is in the `path` element in MHL version 2, and in `file` in version
            // 1.
            "path" | "file" => {
                let path = text.replace('\\', "/");
                path.trim_start_matches("./").clone_into(&mut file.path);
            }
            "size" => file.size_bytes = text.parse().ok(),
            name if NON_HASH_ELEMENTS.contains(&name) => {}
            _ if self.is_failed => {}
            _ => {
                self.hashes += 1;
                match hash(&name, &text) {
                    Some(hash) => file.hashes.push(hash),
                    None if file.unsupported.len() < UNSUPPORTED_MAX => file.unsupported.push(name),
                    None => {}
                }
            }
        }
        check(self.hashes, HASHES_MAX, "hashes for one file")
    }

    fn is_inside(&self, name: &str) -> bool {
        self.open.iter().any(|open| open == name)
    }
}

const fn check(count: usize, most: usize, what: &'static str) -> Result<(), Error> {
    if count > most {
        return Err(Error::TooMany(most, what));
    }
    Ok(())
}

/// Converts a hash to its canonical notation; `None` if the algorithm is unsupported or the value
/// is malformed.
fn hash(name: &str, text: &str) -> Option<(Algorithm, String)> {
    let known = NAMES.iter().find(|(known, ..)| *known == name)?;
    let (_, algorithm, notation) = *known;
    let is_hexadecimal =
        text.len().is_multiple_of(2) && text.bytes().all(|b| b.is_ascii_hexdigit());
    let hash = match notation {
        Notation::Decimal => format!("{:08x}", text.parse::<u32>().ok()?),
        _ if algorithm == Algorithm::C4 => text.to_owned(),
        _ if !is_hexadecimal => return None,
        Notation::Usual => text.to_ascii_lowercase(),
        Notation::Reversed => {
            let text = text.to_ascii_lowercase();
            let bytes = (0..text.len()).step_by(2).rev();
            bytes.map(|at| &text[at..at + 2]).collect()
        }
    };
    (!hash.is_empty()).then_some((algorithm, hash))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checksum::Hasher;

    const ONE: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<hashlist version="1.1">
  <creatorinfo><name>Op</name><tool>Some Tool</tool></creatorinfo>
  <hash>
    <file>A001/Clip &amp; one.mov</file>
    <size>1234</size>
    <lastmodificationdate>2026-11-01T10:00:00Z</lastmodificationdate>
    <xxhash64be>44BC2CF5AD770999</xxhash64be>
    <md5>900150983cd24fb0d6963f7d28e17f72</md5>
    <hashdate>2026-11-01T10:00:01Z</hashdate>
  </hash>
  <hash><file>no-hash.mov</file><size>1</size></hash>
</hashlist>"#;

    const TWO: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<hashlist version="2.0" xmlns="urn:ASC:MHL:v2.0">
  <creatorinfo><creationdate>2026-11-01T10:00:00+00:00</creationdate></creatorinfo>
  <processinfo><process>in-place</process>
    <roothash><content><xxh64>aa</xxh64></content><structure><xxh64>bb</xxh64></structure></roothash>
  </processinfo>
  <hashes>
    <hash>
      <path size="5" lastmodificationdate="2026-11-01T10:00:00Z">Clips/A.mov</path>
      <c4 action="original">c459dsjfscH38cYeXXYogktxf4Cd9ibshE3BHUo6a58hBXmRQdZrAkZzsWcbWtDg5oQstpDuni4Hirj75GEmTc1sFT</c4>
      <xxh64 action="failed">1111111111111111</xxh64>
      <metadata><md5>dd</md5></metadata>
    </hash>
    <directoryhash><path>Clips</path><content><xxh64>cc</xxh64></content></directoryhash>
  </hashes>
</hashlist>"#;

    #[test]
    fn both_kinds_of_list_are_read() {
        let one = parse(ONE).unwrap();
        assert_eq!(one.len(), 2);
        assert_eq!(one[0].path, "A001/Clip & one.mov");
        assert_eq!(one[0].size_bytes, Some(1234));
        let best = (Algorithm::Xxh64, "44bc2cf5ad770999".to_owned());
        assert_eq!(one[0].best(), Some(&best));
        assert_eq!((one[1].size_bytes, one[1].best()), (Some(1), None));
        let two = parse(TWO).unwrap();
        assert_eq!(two.len(), 1);
        assert_eq!(
            (two[0].path.as_str(), two[0].size_bytes),
            ("Clips/A.mov", Some(5))
        );
        assert_eq!(two[0].hashes.len(), 1, "a failed hash is ignored");
        assert_eq!(two[0].best().unwrap().0, Algorithm::C4);
        assert!(two[0].unsupported.is_empty());
    }

    /// The reference tool of version 1 writes xxHash in three notations.
    #[test]
    fn every_notation_of_a_hash_is_the_same_hash() {
        let file = |hash: &str| {
            let list = format!("<hashlist><hash><file>a</file>{hash}</hash></hashlist>");
            parse(list).unwrap().remove(0)
        };
        let check = |hash: &str, algorithm: Algorithm| {
            let mut hasher = Hasher::new(algorithm);
            hasher.update(b"abc");
            let expected = (algorithm, hasher.text());
            assert_eq!(file(hash).best(), Some(&expected), "{hash}");
        };
        check(
            "<xxhash64be>44bc2cf5ad770999</xxhash64be>",
            Algorithm::Xxh64,
        );
        check("<xxhash64>990977ADF52CBC44</xxhash64>", Algorithm::Xxh64);
        check("<xxhash>852579327</xxhash>", Algorithm::Xxh32);
        check("<xxh32>32d153ff</xxh32>", Algorithm::Xxh32);
        check(
            "<xxhash>1</xxhash><md5>900150983cd24fb0d6963f7d28e17f72</md5>",
            Algorithm::Md5,
        );
        for unsupported in ["null", "crc64", "xxhash", "md5"] {
            let file = file(&format!("<{unsupported}>?</{unsupported}>"));
            assert_eq!(file.best(), None);
            assert_eq!(file.unsupported, [unsupported]);
        }
    }

    #[test]
    fn lists_in_other_encodings_are_read() {
        let list = |encoding: &str| {
            format!(
                "<?xml version=\"1.0\" encoding=\"{encoding}\"?>\r\n<hashlist><hash><file>Ä.mov</file></hash></hashlist>"
            )
        };
        let utf16 = list("utf-16");
        let utf16: Vec<u8> = utf16.encode_utf16().flat_map(u16::to_be_bytes).collect();
        let latin = list("ISO-8859-1");
        let latin: Vec<u8> = latin.chars().map(|c| u8::try_from(c).unwrap()).collect();
        for list in [utf16, latin, format!("\u{feff}{}", list("UTF-8")).into()] {
            assert_eq!(parse(&list).unwrap()[0].path, "Ä.mov");
        }
    }

    #[test]
    fn what_is_no_list_is_refused() {
        for text in [
            "",
            "nonsense",
            "<html/>",
            "<hashlist>",
            "<hashlist><hash></hashlist>",
            "<!DOCTYPE hashlist [<!ENTITY a 'b'>]><hashlist/>",
            "<hashlist><hash><file>&bomb;</file></hash></hashlist>",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
        let long = "x".repeat(TEXT_MAX + 1);
        let long = format!("<hashlist><hash><file>{long}</file></hash></hashlist>");
        assert_eq!(parse(&long), Err(Error::Limit));
        let deep = "<hashlist>".repeat(DEPTH_MAX + 1);
        assert!(matches!(parse(&deep), Err(Error::TooMany(DEPTH_MAX, _))));
        let hashes = format!("<hashlist><hash>{}", "<a/>".repeat(HASHES_MAX + 1));
        assert_eq!(
            parse(hashes),
            Err(Error::TooMany(HASHES_MAX, "hashes for one file"))
        );
        assert_eq!(parse("<hashlist/>"), Ok(Vec::new()));
    }
}
