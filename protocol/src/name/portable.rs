//! Pure: file names and paths that are valid on every operating system.
//!
//! The catalogue names the files in archives with these functions, so a change to their results
//! needs a new format level.

use super::{composed, fitted};

/// Names that Windows reserves for devices, with any extension.
const DEVICES: [&str; 4] = ["con", "prn", "aux", "nul"];
/// Device names that Windows reserves when a digit follows, such as `COM1`.
const NUMBERED_DEVICES: [&str; 2] = ["com", "lpt"];

/// Sanitises `name` for use as a file name.
pub fn portable_name(name: &str) -> String {
    portable(&name.replace('/', "_"))
}

/// Sanitises `path`: replaces characters and names that Windows, macOS or Linux reject, and drops
/// `..` components.
pub fn portable(path: &str) -> String {
    let parts = path.split('/').map(portable_part);
    let parts: Vec<String> = parts.filter(|part| !part.is_empty()).collect();
    if parts.is_empty() {
        "unnamed".to_owned()
    } else {
        parts.join("/")
    }
}

fn portable_part(part: &str) -> String {
    let letter = |c: char| {
        if c.is_control() || r#"\:*?"<>|"#.contains(c) {
            '_'
        } else {
            c
        }
    };
    let part: String = composed(part).chars().map(letter).collect();
    let part = part.trim().trim_end_matches(['.', ' ']);
    let stem = part.split('.').next().unwrap_or_default().trim_end();
    let lower = stem.to_ascii_lowercase();
    let numbered = lower.strip_suffix(|last: char| last.is_ascii_digit());
    let is_device =
        DEVICES.contains(&&*lower) || numbered.is_some_and(|name| NUMBERED_DEVICES.contains(&name));
    let part = if is_device {
        format!("_{part}")
    } else {
        part.to_owned()
    };
    let (stem, extension) = split(&part);
    fitted(stem, extension)
}

/// Returns `path` for number 1, and otherwise adds the number to its file name: `a/b-2.mov`.
pub fn numbered(path: &str, number: u64) -> String {
    if number == 1 {
        return path.to_owned();
    }
    let (folder, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    let (stem, extension) = split(name);
    format!("{folder}{}", fitted(stem, &format!("-{number}{extension}")))
}

/// Splits a name into its stem and its extension, including the dot. A long suffix or a leading dot
/// doesn't count as an extension.
fn split(name: &str) -> (&str, &str) {
    const EXTENSION_BYTES_MAX: usize = 16;
    match name.rfind('.') {
        Some(dot) if dot > 0 && name.len() - dot <= EXTENSION_BYTES_MAX => name.split_at(dot),
        _ => (name, ""),
    }
}
