//! Pure: sanitises names so that every file system and Windows share accepts them.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::name::FILE_NAME_BYTES_MAX;

/// Longest extension of a delivered file, with its dot.
const ENDING_MAX: usize = 4;

/// Reserved device names, which Windows rejects with any extension.
const DEVICES: [&str; 4] = ["con", "prn", "aux", "nul"];

/// Sanitises a file name without its extension. It is left unchanged if possible, because NLEs
/// match it against the name of the original.
pub(super) fn stem(name: &str) -> String {
    let name = printable(name);
    cut(&name, FILE_NAME_BYTES_MAX - ENDING_MAX).to_owned()
}

/// Returns the sanitised stem of the file `name`.
pub(super) fn stem_of_file(name: &str) -> String {
    stem(name.rsplit_once('.').map_or(name, |(stem, _)| stem))
}

/// Sanitises a folder name.
fn folder(name: &str) -> String {
    let name = printable(name);
    let name = cut(&name, FILE_NAME_BYTES_MAX);
    // Windows strips trailing dots and spaces, and would then not find the folder.
    let kept = name.trim_end_matches(['.', ' ']);
    format!("{kept}{}", "_".repeat(name.len() - kept.len()))
}

/// The name of the subfolder `name` of `above`, which is empty or ends with `/`. An existing folder
/// is used as it is; any other name is sanitised.
pub(super) fn subfolder(above: &str, name: &str, exists: &dyn Fn(&str) -> bool) -> String {
    let sanitised = folder(name);
    let is_usable = !name.is_empty() && !name.starts_with('.') && !name.contains('/');
    if sanitised != name && is_usable && exists(&format!("{above}{name}")) {
        name.to_owned()
    } else {
        sanitised
    }
}

fn cut(name: &str, max: usize) -> &str {
    &name[..name.floor_char_boundary(max)]
}

fn printable(name: &str) -> String {
    let is_refused = |c: char| c.is_control() || "<>:\"/\\|?*".contains(c);
    let mut name: String = name
        .chars()
        .map(|c| if is_refused(c) { '_' } else { c })
        .collect();
    // A leading dot would hide the file, and `..` would escape the folder.
    if name.is_empty() || name.starts_with('.') {
        name.replace_range(..name.len().min(1), "_");
    }
    let base = name.find('.').unwrap_or(name.len());
    if is_device(name[..base].trim_end()) {
        name.insert(base, '_');
    }
    name
}

fn is_device(name: &str) -> bool {
    let name = name.to_lowercase();
    let port = name
        .strip_prefix("com")
        .or_else(|| name.strip_prefix("lpt"));
    let is_port = |number: &str| {
        let mut digits = number.chars();
        let is_digit = digits
            .next()
            .is_some_and(|c| c.is_ascii_digit() || "¹²³".contains(c));
        is_digit && digits.next().is_none()
    };
    DEVICES.contains(&&*name) || port.is_some_and(is_port)
}

#[cfg(test)]
mod tests {
    use media::archive::paths::distinct;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn names_stay_as_they_are_unless_a_system_refuses_them() {
        for (name, expected) in [
            ("A001C003_141222_R1AB", "A001C003_141222_R1AB"),
            ("Täke 1 (été).v2", "Täke 1 (été).v2"),
            ("common", "common"),
            ("../../etc/passwd", "_._.._etc_passwd"),
            ("..", "_."),
            ("", "_"),
            (".reelmesh", "_reelmesh"),
            ("10:42 \"late\"?\n", "10_42 _late___"),
            ("CON", "CON_"),
            ("com1.old", "com1_.old"),
            ("nul .a", "nul _.a"),
        ] {
            assert_eq!(stem(name), expected, "{name:?}");
        }
        assert_eq!(stem_of_file("a.b.mov"), "a.b");
        assert_eq!(stem_of_file(".mov"), "_");
        assert_eq!(folder("Day 1. "), "Day 1__");
        assert_ne!(distinct("a", "1"), distinct("a", "2"));
    }

    proptest! {
        #[test]
        fn every_name_is_one_that_fits(name in any::<String>(), id in any::<String>()) {
            for name in [stem(&name), folder(&name), distinct(&stem(&name), &id)] {
                prop_assert!(!name.is_empty() && !name.starts_with('.') && !name.contains('/'));
                prop_assert!(name.len() <= FILE_NAME_BYTES_MAX);
            }
            prop_assert!(stem(&name).len() + ".mov".len() <= FILE_NAME_BYTES_MAX);
        }
    }
}
