//! Pure: where the media files lie for the edit software, as paths and URLs.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// Stands for the name of the card in the folder of the media.
const CARD: &str = "{card}";

/// The place of a media file on the machine of the edit software.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    /// Not known: the file is named alone, and the software looks beside the document or asks.
    Name(String),
    /// The whole path, as the system of that machine writes it.
    Path(String),
}

impl Location {
    /// The place of a file with the path `inside` on its card, or with this name, in `folder`.
    ///
    /// `{card}` in `folder` stands for the name of the card; without a card its part of the path is
    /// left out.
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

    /// The path as it is, for programs that do not decode URLs.
    pub(super) fn plain(&self) -> &str {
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
            // A share of Windows begins with the name of its server.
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
