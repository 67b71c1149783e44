//! Pure: the name and version of the shot that a sequence shows.

use super::{Pattern, SEPARATORS};

/// The version of a shot, such as `v002`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// Equal for all versions of one shot, layer and format.
    pub key: String,
    pub number: u32,
}

impl Pattern {
    /// The name of the shot, such as `sh010_comp_v002`. Bare numbers take the folder's name.
    pub fn shot<'a>(&'a self, folder: &'a str) -> &'a str {
        match self.prefix.trim_end_matches(SEPARATORS) {
            "" => folder
                .rsplit(['/', '\\'])
                .find(|it| !it.is_empty())
                .unwrap_or(""),
            name => name,
        }
    }

    /// How well a WAV file's name matches the shot; higher is better. `sh010_comp_v002` matches
    /// `sh010_comp_v002.wav`, `sh010_comp.wav` and `sh010.wav`, in that order.
    pub fn audio_match(&self, folder: &str, filename: &str) -> Option<usize> {
        let (filename, shot) = (filename.to_lowercase(), self.shot(folder).to_lowercase());
        let stem = filename.strip_suffix(".wav").filter(|it| !it.is_empty())?;
        let rest = shot.strip_prefix(stem)?;
        (rest.is_empty() || rest.starts_with(SEPARATORS)).then_some(stem.len())
    }

    /// The last version in the file name or, if it has none, in the folder.
    pub fn version(&self, folder: &str) -> Option<Version> {
        let folder = folder.trim_end_matches(['/', '\\']);
        let path = format!("{folder}/{}#{}", self.prefix, self.suffix);
        let (mut key, mut number, mut rest) = (String::new(), None, path.as_str());
        while let Some(start) = rest.find(|it: char| it.is_ascii_digit()) {
            key.push_str(&rest[..start]);
            let tail = rest[start..].trim_start_matches(|it: char| it.is_ascii_digit());
            let digits = &rest[start..rest.len() - tail.len()];
            let is_version = ends_with_version_mark(&key) && !tail.starts_with(char::is_alphabetic);
            match digits.parse() {
                Ok(found) if is_version => {
                    number = Some(found);
                    key.pop();
                    key.push_str("v*");
                }
                _ => key.push_str(digits),
            }
            rest = tail;
        }
        key.push_str(rest);
        number.map(|number| Version { key, number })
    }
}

/// Whether the text ends in a `v` that is not part of a word.
pub(super) fn ends_with_version_mark(text: &str) -> bool {
    text.strip_suffix(['v', 'V'])
        .is_some_and(|it| !it.ends_with(char::is_alphabetic))
}
