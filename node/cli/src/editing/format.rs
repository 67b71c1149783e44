//! Tells the user the format of a rendered file, and what it loses of the original.

use std::path::Path;

use api_types::editing::format::OutputFormat;

use crate::{Error, Kind, table};

/// The description for a table or a list of details.
pub(super) fn cell(format: Option<&OutputFormat>) -> String {
    format.map_or_else(String::new, |format| table::printable(&format.description))
}

/// The `listed` warnings of a subclip, proxy or string-out, and that of its format, each once.
pub(super) fn warnings(listed: &[String], format: Option<&OutputFormat>) -> Vec<String> {
    let loss = format.and_then(|format| format.warning.as_ref());
    let unlisted = loss.filter(|loss| !listed.contains(loss));
    listed.iter().chain(unlisted).cloned().collect()
}

/// Fails if `file` is named as a video, but the node's file `name` is a ZIP archive of frames, which
/// no player opens.
pub(super) fn check_zip(file: &Path, name: &str) -> Result<(), Error> {
    let is_zip = |path: &Path| path.extension().map(|it| it.eq_ignore_ascii_case("zip"));
    if is_zip(Path::new(name)) == Some(true) && is_zip(file) == Some(false) {
        let message = "the original frames of an image sequence are downloaded as a ZIP archive";
        return Err(Error::new(Kind::Usage, message)
            .hint("name a .zip file, or add --mode encode or --preset for a video file"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_of_a_format_is_listed_once() {
        let format = OutputFormat {
            warning: Some("Loss.".to_owned()),
            ..OutputFormat::default()
        };
        let both = ["Damage.".to_owned(), "Loss.".to_owned()];
        assert_eq!(warnings(&both, Some(&format)), both);
        assert_eq!(warnings(&both[..1], Some(&format)), both);
        assert_eq!(warnings(&both[..1], None), ["Damage."]);
    }

    #[test]
    fn a_zip_archive_is_not_saved_as_a_video() {
        for file in ["a.zip", "a.ZIP", "a", "-"] {
            assert!(check_zip(Path::new(file), "b.zip").is_ok(), "{file}");
        }
        assert!(check_zip(Path::new("a.mp4"), "b.mov").is_ok());
        assert!(check_zip(Path::new("a.mov"), "b.zip").is_err());
    }
}
