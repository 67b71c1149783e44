//! Pure: reel names, which NLEs use to relink the media of an EDL.

use protocol::id::BlobHash;

/// The reel of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reel {
    /// The reel name stored in the file.
    OfFile(String),
    /// The file has no reel name, but an EDL needs one. The generated name does not depend on the
    /// other videos in the list, so that lists can be combined.
    None {
        /// Name of the original.
        filename: String,
        /// Distinguishes the file from others with the same name; empty if there are none.
        namesake: String,
    },
}

/// Maximum length of a reel name in an edit decision list (CMX 3600).
const LENGTH: usize = 8;

/// Names that mean black, colour bars or an unknown source.
const RESERVED: [&str; 5] = ["AX", "BARS", "BL", "BLACK", "BLK"];

/// A reel in an edit decision list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Short {
    /// The short name, 1 to 8 characters long.
    pub(super) name: String,
    /// The full name, if it differs.
    pub(super) full: Option<String>,
}

impl Reel {
    /// The reel name stored in the file, if any.
    pub(super) fn of_file(&self) -> Option<&str> {
        match self {
            Self::OfFile(name) => Some(name),
            Self::None { .. } => None,
        }
    }

    /// All names that a list could use for this reel.
    pub fn names(&self) -> Vec<String> {
        let short = self.short().name;
        self.of_file()
            .map(str::to_owned)
            .into_iter()
            .chain([short])
            .collect()
    }

    /// The name for CSV: the file's full reel name if it has one, otherwise the EDL name.
    pub(super) fn in_table(&self) -> String {
        match self {
            Self::OfFile(name) => super::one_line(name),
            Self::None { .. } => self.short().name,
        }
    }

    /// The name for edit decision lists.
    pub(super) fn short(&self) -> Short {
        let (full, key) = match self {
            Self::OfFile(name) => (super::one_line(name), String::new()),
            Self::None { filename, namesake } => {
                let name = super::one_line(filename);
                let stem = name.rsplit_once('.').map_or(&*name, |(stem, _)| stem);
                (stem.to_owned(), namesake.clone())
            }
        };
        let name = match self {
            Self::OfFile(_) => full.clone(),
            Self::None { .. } => full.to_ascii_uppercase(),
        };
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
        let fits = (1..=LENGTH).contains(&name.len())
            && name.bytes().all(is_plain)
            && key.is_empty()
            && !RESERVED.contains(&name.to_ascii_uppercase().as_str());
        let name = if fits { name } else { hashed(&full, &key) };
        Short {
            full: (!full.is_empty() && !full.eq_ignore_ascii_case(&name)).then_some(full),
            name,
        }
    }
}

/// Three characters of the name followed by five of its hash, so that names with the same prefix
/// differ.
fn hashed(full: &str, key: &str) -> String {
    /// Crockford's Base32, which omits letters that look like digits.
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

    let letters = full.chars().filter(char::is_ascii_alphanumeric).take(3);
    let mut name: String = letters.map(|c| c.to_ascii_uppercase()).collect();
    let hash = BlobHash::of(format!("{full}/{key}").as_bytes());
    let digits = hash.as_bytes().iter().take(LENGTH - name.len());
    name.extend(digits.map(|byte| char::from(DIGITS[usize::from(byte % 32)])));
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(reel: &Reel, name: &str, full: Option<&str>) {
        let short = reel.short();
        assert_eq!(short.name, name, "{reel:?}");
        assert_eq!(short.full.as_deref(), full, "{reel:?}");
    }

    fn none(filename: &str, namesake: &str) -> Reel {
        Reel::None {
            filename: filename.to_owned(),
            namesake: namesake.to_owned(),
        }
    }

    #[test]
    fn the_reel_of_the_file_is_kept() {
        let of_file = |name: &str| Reel::OfFile(name.to_owned());
        check(&of_file("B012R7XY"), "B012R7XY", None);
        check(&of_file("Tape-1"), "Tape-1", None);
        let long = of_file("A001C003_240101_R1AB").short();
        assert_eq!((long.name.len(), &long.name[..3]), (8, "A00"));
        assert_eq!(long.full.as_deref(), Some("A001C003_240101_R1AB"));
        // Short names contain no spaces, because a space ends the reel field in an EDL.
        assert!(!of_file("Tape 1").short().name.contains(' '));
        assert_ne!(of_file("Tape 1").short(), of_file("Tape.1").short());
    }

    #[test]
    fn files_without_a_reel_get_one_that_depends_on_them_alone() {
        check(&none("C0001.MP4", ""), "C0001", None);
        check(&none("early.mov", ""), "EARLY", None);
        let name = |filename: &str, namesake: &str| none(filename, namesake).short().name;
        let names = [
            name("INTERVIEW_anna.mov", ""),
            name("INTERVIEW_ben.mov", ""),
            name("INTERVIEW.mov", ""),
            name("C0001.MP4", "one card"),
            name("C0001.MP4", "another card"),
            name("BL.mov", ""),
            name("漢字.mov", ""),
            name("字漢.mov", ""),
            name("", ""),
        ];
        for (at, name) in names.iter().enumerate() {
            assert_eq!(name.len(), 8, "{name}");
            assert!(name.bytes().all(|byte| byte.is_ascii_alphanumeric()));
            assert!(!names[..at].contains(name), "{names:?}");
        }
        assert_eq!(
            none("INTERVIEW_anna.mov", "").short().full.as_deref(),
            Some("INTERVIEW_anna")
        );
    }
}
