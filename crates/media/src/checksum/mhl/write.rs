//! Pure: writes schema-valid ASC MHL 2.0 checksum files and chain files.

use std::collections::BTreeMap;

use protocol::name::{composed, fitted};

use super::{MhlEntry, STANDARD, name};
use crate::checksum::{Algorithm, Hasher};
use crate::interchange::xml::Xml;

/// The contents of a new checksum file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewChecksumFile<'a> {
    pub files: &'a [NewMhlEntry],
    /// Entries from earlier checksum files for the same folder, oldest first.
    pub known: &'a [MhlEntry],
    /// Time of hashing, in RFC 3339 format.
    pub hashed_at: &'a str,
    /// Name of the host that computed the hashes.
    pub host: &'a str,
    pub version: &'a str,
}

/// One file entry of a new checksum file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewMhlEntry {
    /// Relative to the folder that the checksum file covers, separated by `/`.
    pub path: String,
    pub size_bytes: u64,
    /// The file's hashes. If earlier checksum files use other algorithms, include a hash with one
    /// of those too, because a new algorithm alone cannot show whether the file has changed.
    pub hashes: Vec<(Algorithm, String)>,
    /// Its earlier path, if it was renamed. Tools look up its hashes under that path, so no other
    /// file can have it.
    pub previous_path: Option<String>,
}

/// Hashes of the same file in earlier checksum files, oldest first.
type Known<'a> = Vec<&'a (Algorithm, String)>;

/// Formats an ASC MHL 2.0 checksum file.
pub fn write(list: &NewChecksumFile<'_>) -> String {
    write_ignoring(list, &[])
}

/// The next generation of a folder's history. Both files belong in its folder `ascmhl`.
#[derive(Debug)]
pub struct Generation {
    pub name: String,
    pub text: String,
    /// The new `ascmhl_chain.xml`; `None` if the existing one can't be read.
    pub chain: Option<String>,
}

impl Generation {
    /// `ignored` has the gitignore patterns of files that a verification skips. They replace the
    /// default patterns of ASC MHL tools.
    pub fn new(
        list: &NewChecksumFile<'_>,
        ignored: &[&str],
        number: u32,
        title: &str,
        known_chain: Option<&str>,
    ) -> Self {
        let time = list.hashed_at.split(['.', 'Z', '+']).next();
        let time = time.unwrap_or_default().replace('T', "_").replace(':', "");
        let name = fitted(&format!("{number:04}_{title}"), &format!("_{time}Z.mhl"));

        let text = write_ignoring(list, ignored);
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(text.as_bytes());
        let chain = chain(known_chain, number, &name, &c4.text());
        Self { name, text, chain }
    }
}

fn write_ignoring(list: &NewChecksumFile<'_>, patterns: &[&str]) -> String {
    let mut xml = Xml::without_doctype();
    let root = [("version", "2.0"), ("xmlns", "urn:ASC:MHL:v2.0")];
    xml.element("hashlist", &root, |xml| {
        xml.element("creatorinfo", &[], |xml| {
            xml.text("creationdate", list.hashed_at);
            xml.text("hostname", list.host);
            xml.text_with("tool", &[("version", list.version)], "Reelmesh");
        });
        xml.element("processinfo", &[], |xml| {
            xml.text("process", "transfer");
            if !patterns.is_empty() {
                xml.element("ignore", &[], |xml| {
                    for pattern in patterns {
                        xml.text("pattern", pattern);
                    }
                });
            }
        });
        // The schema does not allow an empty `hashes` element.
        if !list.files.is_empty() {
            xml.element("hashes", &[], |xml| files(xml, list));
        }
    });
    xml.finish()
}

fn files(xml: &mut Xml, list: &NewChecksumFile<'_>) {
    let mut known: BTreeMap<_, Known<'_>> = BTreeMap::new();
    for file in list.known {
        let hashes = known.entry(composed(&file.path)).or_default();
        hashes.extend(&file.hashes);
    }

    for file in list.files {
        let known = known.get(&composed(&file.path));
        let standard = file
            .hashes
            .iter()
            .filter(|(algorithm, _)| STANDARD.contains(algorithm));
        xml.element("hash", &[], |xml| {
            xml.text_with(
                "path",
                &[("size", &file.size_bytes.to_string())],
                &file.path,
            );
            for hash in standard {
                let action = action(hash, &file.hashes, known.map_or(&[], Vec::as_slice));
                let name = name(hash.0).expect("all standard algorithms have a name");
                xml.text_with(
                    name,
                    &[("action", action), ("hashdate", list.hashed_at)],
                    &hash.1,
                );
            }
            if let Some(path) = &file.previous_path {
                xml.text("previousPath", path);
            }
        });
    }
}

/// The `action` attribute of a hash: `original` if there is no earlier hash to compare with,
/// otherwise `verified` or `failed`. A hash from a new algorithm inherits the result of the file's
/// other hashes.
fn action(
    hash: &(Algorithm, String),
    all: &[(Algorithm, String)],
    known: &[&(Algorithm, String)],
) -> &'static str {
    let is_same = |hash: &(Algorithm, String)| {
        let before = known.iter().find(|(algorithm, _)| *algorithm == hash.0);
        before.map(|before| before.1 == hash.1)
    };
    let result = is_same(hash).or_else(|| all.iter().filter_map(is_same).min());
    match result {
        None => "original",
        Some(true) => "verified",
        Some(false) => "failed",
    }
}

/// Appends checksum file `list`, with sequence number `number` and C4 id `c4`, to the chain file
/// `known` (ASC MHL 2.0, `ascmhl_chain.xml`). Returns `None` if `known` is not a chain file.
pub fn chain(known: Option<&str>, number: u32, list: &str, c4: &str) -> Option<String> {
    const BEGIN: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
    const EMPTY: &str =
        "<ascmhldirectory xmlns=\"urn:ASC:MHL:DIRECTORY:v2.0\">\n</ascmhldirectory>\n";
    const END: &str = "</ascmhldirectory>";

    let mut entry = Xml::fragment();
    entry.element("hashlist", &[("sequencenr", &number.to_string())], |xml| {
        xml.text("path", list);
        xml.text("c4", c4);
    });
    let entry = entry.finish();

    // Drop the old XML declaration, which may name the file's previous encoding.
    let known = known.unwrap_or(EMPTY).trim_start();
    let known = known.strip_prefix("<?xml").map_or(Some(known), |rest| {
        rest.split_once("?>").map(|(_, rest)| rest.trim_start())
    })?;
    let at = known.rfind(END)?;
    Some(format!("{BEGIN}{}{entry}{}", &known[..at], &known[at..]))
}

#[cfg(test)]
mod tests {
    use super::super::parse;
    use super::*;

    fn hash(algorithm: Algorithm, text: &str) -> (Algorithm, String) {
        (algorithm, text.to_owned())
    }

    fn list<'a>(files: &'a [NewMhlEntry], known: &'a [MhlEntry]) -> NewChecksumFile<'a> {
        NewChecksumFile {
            files,
            known,
            hashed_at: "2026-11-25T00:00:00Z",
            host: "edge-1",
            version: "0.1.0",
        }
    }

    #[test]
    fn what_is_written_is_read_again() {
        let hashes = vec![
            hash(Algorithm::Xxh128, "99aa06d3014798d86001c324468d497f"),
            hash(Algorithm::Md5, "900150983cd24fb0d6963f7d28e17f72"),
        ];
        let file = NewMhlEntry {
            path: "Täke <1> & \"2\".mov".to_owned(),
            size_bytes: 77,
            hashes: hashes.clone(),
            previous_path: None,
        };
        let text = write(&list(&[file], &[]));
        assert!(text.contains("urn:ASC:MHL:v2.0") && text.contains("<tool version=\"0.1.0\">"));
        let read = parse(&text).unwrap();
        assert_eq!(read[0].path, "Täke <1> & \"2\".mov");
        assert_eq!(read[0].hashes, hashes);
        assert_eq!(read[0].size_bytes, Some(77));
        assert!(!write(&list(&[], &[])).contains("<hashes"));
    }

    /// The schema defines these three actions.
    #[test]
    fn a_hash_is_original_verified_or_failed() {
        const MD5: Algorithm = Algorithm::Md5;
        const XXH: Algorithm = Algorithm::Xxh128;
        let check = |known: &[(Algorithm, &str)], new: &[(Algorithm, &str)], expected: &[&str]| {
            let hashes = |all: &[(Algorithm, &str)]| {
                all.iter()
                    .map(|(algorithm, text)| hash(*algorithm, text))
                    .collect::<Vec<_>>()
            };
            let known = known.iter().map(|one| MhlEntry {
                path: "Cafe\u{301}.mov".to_owned(),
                hashes: hashes(&[*one]),
                ..MhlEntry::default()
            });
            let file = NewMhlEntry {
                path: "Café.mov".to_owned(),
                size_bytes: 1,
                hashes: hashes(new),
                previous_path: None,
            };
            let text = write(&list(&[file], &known.collect::<Vec<_>>()));
            let actions = text.split("action=\"").skip(1);
            let actions: Vec<&str> = actions.filter_map(|rest| rest.split('"').next()).collect();
            assert_eq!(actions, expected, "{text}");
        };
        check(&[], &[(XXH, "aa")], &["original"]);
        check(&[(XXH, "aa")], &[(XXH, "aa")], &["verified"]);
        check(&[(XXH, "bb")], &[(XXH, "aa")], &["failed"]);
        // The new hash is compared with the oldest known one, not the most recent.
        check(&[(XXH, "bb"), (XXH, "aa")], &[(XXH, "aa")], &["failed"]);
        check(
            &[(MD5, "cc")],
            &[(MD5, "cc"), (XXH, "aa")],
            &["verified", "verified"],
        );
        check(
            &[(MD5, "dd")],
            &[(MD5, "cc"), (XXH, "aa")],
            &["failed", "failed"],
        );
        check(&[(Algorithm::Blake3, "ee")], &[(XXH, "aa")], &["original"]);
    }

    #[test]
    fn a_chain_grows_by_a_list() {
        let first = chain(None, 1, "0001_A001.mhl", "c4one").unwrap();
        let second = chain(Some(&first), 2, "0002_A001.mhl", "c4two").unwrap();
        let offset = |text: &str| second.find(text).unwrap();
        assert!(offset("sequencenr=\"1\"") < offset("c4one"));
        assert!(offset("c4one") < offset("sequencenr=\"2\""));
        assert!(second.trim_end().ends_with("</ascmhldirectory>"));
        let other = first.replace("UTF-8", "UTF-16");
        let other = chain(Some(&other), 2, "0002_A001.mhl", "c4two");
        assert_eq!(other, Some(second), "it is written in UTF-8");
        assert_eq!(chain(Some("nonsense"), 2, "a", "b"), None);
    }
}
