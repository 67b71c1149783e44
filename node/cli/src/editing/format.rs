//! Tells the user the format of a rendered file, and what it loses of the original.
//!
//! Piped standard output can't change after a release, so formats go to standard error, except in
//! the tables and details on a terminal.

use std::path::Path;

use api_types::editing::format::OutputFormat;

use crate::progress::print_notice;
use crate::{Error, Kind, Shared, table};

/// Extensions of containers that players and NLEs don't distinguish.
const QUICKTIME_FAMILY: [&str; 3] = ["mov", "mp4", "m4v"];

/// The description for a table or a list of details; empty unless the output is a terminal.
pub(super) fn cell(format: Option<&OutputFormat>) -> String {
    let format = format.filter(|_| table::is_terminal());
    format.map_or_else(String::new, |format| table::printable(&format.description))
}

/// Prints the description that [`cell`] leaves out of piped output.
pub(super) fn print_if_piped(shared: &Shared, format: Option<&OutputFormat>) {
    if !table::is_terminal() {
        print(shared, format);
    }
}

/// Prints the description on standard error, unless the output is JSON.
pub(super) fn print(shared: &Shared, format: Option<&OutputFormat>) {
    print_labelled(shared, "Format", format);
}

/// Like [`print()`], for a file that is still to be rendered.
pub(super) fn print_expected(shared: &Shared, format: Option<&OutputFormat>) {
    print_labelled(shared, "Rendering as", format);
}

fn print_labelled(shared: &Shared, label: &str, format: Option<&OutputFormat>) {
    if let Some(format) = format.filter(|_| !shared.json) {
        let line = format!("{label}: {}", format.description);
        print_notice(&table::printable(&line));
    }
}

/// The `listed` warnings of a subclip, proxy or string-out, and that of its format, each once.
pub(super) fn warnings(listed: &[String], format: Option<&OutputFormat>) -> Vec<String> {
    let loss = format.and_then(|format| format.warning.as_ref());
    let unlisted = loss.filter(|loss| !listed.contains(loss));
    listed.iter().chain(unlisted).cloned().collect()
}

/// Warns if the extension of `file` doesn't fit the content, which the node calls `name`. Fails if
/// the content is a ZIP archive of frames, which no player opens.
pub(super) fn check_extension(file: &Path, name: &str) -> Result<(), Error> {
    let Some(warning) = extension_warning(file, name) else {
        return Ok(());
    };
    if Path::new(name).extension().is_some_and(|it| it == "zip") {
        let message = "the original frames of an image sequence are downloaded as a ZIP archive";
        return Err(Error::new(Kind::Usage, message)
            .hint("name a .zip file, or add --mode encode or --preset for a video file"));
    }

    print_notice(&table::printable(&warning));
    Ok(())
}

fn extension_warning(file: &Path, name: &str) -> Option<String> {
    let extension = |path: &Path| Some(path.extension()?.to_str()?.to_ascii_lowercase());
    let given = extension(file)?;
    let actual = extension(Path::new(name))?;
    let is_quicktime = |text: &str| QUICKTIME_FAMILY.contains(&text);
    if given == actual || (is_quicktime(&given) && is_quicktime(&actual)) {
        return None;
    }
    Some(format!(
        "Warning: {} is in {} format, although its name ends with .{given}. Rename it to {}.",
        file.display(),
        actual.to_ascii_uppercase(),
        file.with_extension(&actual).display()
    ))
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
    fn only_a_misleading_extension_gets_a_warning() {
        for file in ["a.mov", "a.MOV", "a.mp4", "a", "-"] {
            assert_eq!(extension_warning(Path::new(file), "b.mov"), None, "{file}");
        }
        assert!(check_extension(Path::new("a.mov"), "b.zip").is_err());
        assert_eq!(
            extension_warning(Path::new("a.mxf"), "b.mov").unwrap(),
            "Warning: a.mxf is in MOV format, although its name ends with .mxf. Rename it to a.mov."
        );
    }
}
