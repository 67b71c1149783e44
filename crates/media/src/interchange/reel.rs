//! Pure: reel names, which NLEs use to relink the media of an EDL.

use protocol::id::BlobHash;

use super::one_line;

/// The reel of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reel {
    /// The reel name stored in the file.
    OfFile(String),
    /// The file has no reel name.
    None {
        /// Name of the original.
        filename: String,
        /// The id of the video if others have the same name; otherwise empty.
        namesake: String,
    },
}

/// Maximum length of a reel name in an edit decision list (CMX 3600).
pub(super) const LENGTH: usize = 8;

/// Maximum length in the variant that Media Composer calls `File_32`.
pub(super) const LONG_LENGTH: usize = 32;

/// Maximum length of a reel that is made from a file name.
const COPY_BYTES_MAX: usize = 128;

/// The reel of a source that has none: the auxiliary input.
const NO_REEL: &str = "AX";

/// Starts the placeholder for a reel name that doesn't fit into an EDL. It must not resemble the
/// reel names that cameras write.
const PLACEHOLDER: &str = "RM_";

/// Names that mean black, colour bars or an unknown source.
const RESERVED: [&str; 5] = ["AX", "BARS", "BL", "BLACK", "BLK"];

/// A reel in an edit decision list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Short {
    /// The name in the event's reel column.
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

    /// The id of the video, if the file name and reel are not enough to identify it.
    pub(super) fn video_id(&self) -> Option<&str> {
        match self {
            Self::None { namesake, .. } if !namesake.is_empty() => Some(namesake),
            _ => None,
        }
    }

    /// All names that a list could use for this reel, including those that earlier versions
    /// generated.
    pub fn names(&self) -> Vec<String> {
        let mut names = self.released_names(self.video_id().unwrap_or_default());
        names.extend(self.of_file().map(str::to_owned));
        names.extend(Some(self.short(LENGTH).name).filter(|name| name != NO_REEL));
        names
    }

    /// The names that earlier versions exported for the video with the id `video`. They included
    /// the id in the hash only while another video had the same name.
    pub(super) fn released_names(&self, video: &str) -> Vec<String> {
        let (full, keys) = match self {
            Self::OfFile(name) => (one_line(name), vec![""]),
            Self::None { filename, .. } => {
                let name = one_line(filename);
                let stem = name.rsplit_once('.').map_or(&*name, |(stem, _)| stem);
                let mut keys = vec!["", video];
                keys.dedup();
                (stem.to_owned(), keys)
            }
        };
        let letters = full.chars().filter(char::is_ascii_alphanumeric).take(3);
        let prefix: String = letters.map(|c| c.to_ascii_uppercase()).collect();
        let names = keys.into_iter().map(|key| hashed(&prefix, &full, key));
        names.collect()
    }

    /// Whether only an EDL with long reel names keeps this one.
    pub fn is_long(&self) -> bool {
        self.short(LENGTH) != self.short(LONG_LENGTH)
    }

    /// The name for CSV: the file's full reel name, or an empty string.
    pub(super) fn in_table(&self) -> String {
        self.of_file().map(one_line).unwrap_or_default()
    }

    /// The name for edit decision lists. It doesn't depend on the other videos in the list, so that
    /// lists can be combined.
    pub(super) fn short(&self, length_max: usize) -> Short {
        let full = match self {
            Self::OfFile(name) => one_line(name),
            Self::None { filename, .. } => {
                let name = camera_clip(filename).unwrap_or_else(|| NO_REEL.to_owned());
                return Short { name, full: None };
            }
        };
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
        let fits = (1..=length_max).contains(&full.len())
            && full.bytes().all(is_plain)
            && !RESERVED.contains(&full.to_ascii_uppercase().as_str());
        let (name, full) = match full {
            _ if fits => (full, None),
            _ if full.is_empty() => (NO_REEL.to_owned(), None),
            _ => (hashed(PLACEHOLDER, &full, ""), Some(full)),
        };
        Short { name, full }
    }
}

/// The reel to write into a copy of the original `filename`, which has none. It is the one in an EDL,
/// or the name without its extension where that has `AX`, which doesn't tell files apart.
pub fn for_copy(filename: &str) -> String {
    let stem = filename.rsplit_once('.').map_or(filename, |(stem, _)| stem);
    let stem = &stem[..stem.floor_char_boundary(COPY_BYTES_MAX)];
    camera_clip(filename).unwrap_or_else(|| one_line(stem))
}

/// The roll and clip number at the start of a camera's file name: `A001C004` for both
/// `A001C004_251224_R1AB.mov` and `A001_C004_1224AB.R3D`.
fn camera_clip(filename: &str) -> Option<String> {
    let (roll, rest) = filename.split_at_checked(4)?;
    let (clip, rest) = rest.strip_prefix('_').unwrap_or(rest).split_at_checked(4)?;
    let is_numbered = |part: &str| matches!(part.as_bytes(), [b'A'..=b'Z', digits @ ..] if digits.iter().all(u8::is_ascii_digit));
    let is_clip = is_numbered(roll) && is_numbered(clip) && clip.starts_with('C');
    (is_clip && rest.starts_with(['_', '.'])).then(|| format!("{roll}{clip}"))
}

/// Crockford's Base32, which omits letters that look like digits.
const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// If the normalised reel `key` can be a [`hashed`] name, returns the start of the name that was
/// hashed. That is empty for a placeholder.
pub(super) fn hashed_prefix(key: &str, can_be_truncated: bool) -> Option<&str> {
    let is_hash = |text: &str| {
        let digits = LENGTH - PLACEHOLDER.len();
        (text.len() == digits || (can_be_truncated && text.len() < digits))
            && text
                .bytes()
                .all(|byte| DIGITS.contains(&byte.to_ascii_uppercase()))
    };
    if key.strip_prefix("rm").is_some_and(is_hash) {
        return Some("");
    }

    let (prefix, rest) = key.split_at_checked(PLACEHOLDER.len())?;
    is_hash(rest).then_some(prefix)
}

/// Fills `prefix` up to [`LENGTH`] characters with a hash of `full` and `key`.
fn hashed(prefix: &str, full: &str, key: &str) -> String {
    let hash = BlobHash::of(format!("{full}/{key}").as_bytes());
    let digits = hash.as_bytes().iter().take(LENGTH - prefix.len());
    let digits = digits.map(|byte| char::from(DIGITS[usize::from(byte % 32)]));
    prefix.chars().chain(digits).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hashed_name_leads_back_to_the_start_of_the_name() {
        let released = hashed("INT", "Interview", "").to_lowercase();
        let placeholder = hashed(PLACEHOLDER, "Interview", "")
            .to_lowercase()
            .replace('_', "");

        assert_eq!(hashed_prefix(&released, false), Some("int"));
        assert_eq!(hashed_prefix(&released[..7], true), Some("int"));
        assert_eq!(hashed_prefix(&placeholder, true), Some(""));
        assert_eq!(hashed_prefix("a001", false), None);
    }

    fn check(reel: &Reel, name: &str, full: Option<&str>) {
        let short = reel.short(LENGTH);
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
    fn a_copy_gets_the_reel_of_the_edl_or_its_name() {
        for filename in ["A001C004_251224_R1AB.mov", "A001_C004_1224AB.mxf"] {
            check(&none(filename, ""), &for_copy(filename), None);
        }
        assert_eq!(for_copy("IMG_0001.MOV"), "IMG_0001");
    }

    #[test]
    fn the_reel_of_the_file_is_kept() {
        let of_file = |name: &str| Reel::OfFile(name.to_owned());
        check(&of_file("B012R7XY"), "B012R7XY", None);
        check(&of_file("Tape-1"), "Tape-1", None);
        let long = of_file("A001C003_240101_R1AB").short(LENGTH);
        assert_eq!((long.name.len(), &long.name[..3]), (8, "RM_"));
        assert_eq!(long.full.as_deref(), Some("A001C003_240101_R1AB"));
        // Short names contain no spaces, because a space ends the reel field in an EDL.
        assert!(!of_file("Tape 1").short(LENGTH).name.contains(' '));
        assert_ne!(
            of_file("Tape 1").short(LENGTH),
            of_file("Tape.1").short(LENGTH)
        );
    }

    #[test]
    fn a_missing_reel_is_not_invented() {
        check(&none("A001C004_251224_R1AB.mov", ""), "A001C004", None);
        check(&none("B012_C004_1224AB.R3D", "id"), "B012C004", None);
        for name in [
            "C0001.MP4",
            "SC12A_TK01 wide.mov",
            "A001C0045.mov",
            "漢字.mov",
            "",
        ] {
            for namesake in ["", "id"] {
                check(&none(name, namesake), "AX", None);
                assert_eq!(none(name, namesake).in_table(), "");
            }
        }
    }
}
