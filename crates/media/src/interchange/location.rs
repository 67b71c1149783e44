//! Pure: the paths and URLs at which an NLE finds the media files.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// Placeholder for the camera card's name in the media folder.
const CARD: &str = "{card}";

/// The location of a media file on the machine that runs the NLE.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    /// A file name or a relative path. The NLE searches next to the document or asks the user.
    Name(String),
    /// The full path, in that machine's notation.
    Path(String),
}

impl Location {
    /// Joins `folder` and `inside`, which is the file's path on its camera card or just its name.
    ///
    /// `{card}` in `folder` is replaced with the card's name. If there is no card, that path
    /// component is omitted.
    pub fn within(folder: &str, card: Option<&str>, inside: &str) -> Self {
        let separator = if folder.contains('\\') && !folder.contains('/') {
            '\\'
        } else {
            '/'
        };
        let parts = folder.split(separator);
        let kept = parts.filter(|part| card.is_some() || !part.contains(CARD));
        let folder = kept.collect::<Vec<_>>().join(&separator.to_string());
        let folder = folder.replace(CARD, card.unwrap_or_default());
        let folder = folder.trim_end_matches(separator);
        let inside = inside.replace('/', &separator.to_string());
        Self::Path(format!("{folder}{separator}{inside}"))
    }

    /// The unencoded path, for NLEs that do not decode URLs.
    pub fn plain(&self) -> &str {
        match self {
            Self::Name(text) | Self::Path(text) => text,
        }
    }

    /// A URL with `host` (`file://localhost/...`), or only the encoded name.
    pub(super) fn url(&self, host: &str) -> String {
        let path = match self {
            Self::Name(name) => return encoded(name),
            Self::Path(path) => path.replace('\\', "/"),
        };
        let whole = encoded(&path);
        match path.strip_prefix("//") {
            // A Windows UNC path already starts with its host name.
            Some(_) => format!("file:{whole}"),
            None if path.starts_with('/') => format!("file://{host}{whole}"),
            None => format!("file://{host}/{whole}"),
        }
    }
}

fn encoded(path: &str) -> String {
    const KEPT: AsciiSet = NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'.')
        .remove(b'/')
        .remove(b'_')
        .remove(b'~');
    utf8_percent_encode(path, &KEPT).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_lie_where_the_card_had_them() {
        let check = |folder: &str, card: Option<&str>, plain: &str, url: &str| {
            let location = Location::within(folder, card, "CLIP/C 1.MP4");
            assert_eq!(location.plain(), plain);
            assert_eq!(location.url("localhost"), url);
        };
        check(
            "/Volumes/SAN/A001/",
            Some("A001"),
            "/Volumes/SAN/A001/CLIP/C 1.MP4",
            "file://localhost/Volumes/SAN/A001/CLIP/C%201.MP4",
        );
        check(
            "/Volumes/SAN/{card}",
            Some("A002"),
            "/Volumes/SAN/A002/CLIP/C 1.MP4",
            "file://localhost/Volumes/SAN/A002/CLIP/C%201.MP4",
        );
        check(
            "/Volumes/{card}/in",
            None,
            "/Volumes/in/CLIP/C 1.MP4",
            "file://localhost/Volumes/in/CLIP/C%201.MP4",
        );
        check(
            r"D:\media",
            None,
            r"D:\media\CLIP\C 1.MP4",
            "file://localhost/D%3A/media/CLIP/C%201.MP4",
        );
        check(
            r"\\nas\media",
            None,
            r"\\nas\media\CLIP\C 1.MP4",
            "file://nas/media/CLIP/C%201.MP4",
        );
        check(
            "/",
            None,
            "/CLIP/C 1.MP4",
            "file://localhost/CLIP/C%201.MP4",
        );
        let name = Location::Name("a b.mov".to_owned());
        assert_eq!((name.plain(), &*name.url("")), ("a b.mov", "a%20b.mov"));
    }
}
