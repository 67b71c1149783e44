//! Reads `cluster.toml`, and reports errors in it without leaking credentials.

use std::path::Path;

use media::text;

use super::{Config, Error, origin, shared};

/// Substrings of keys whose value may be a credential. They are matched without `_` and `-`, so
/// that misspelt keys match too.
const CREDENTIAL_KEYS: [&str; 10] = [
    "accesskey",
    "accountkey",
    "apikey",
    "connectionstring",
    "credential",
    "keyid",
    "passw",
    "privatekey",
    "secret",
    "token=",
];

/// Which parts a configuration file has. A [`Config`] doesn't show that, because it has defaults
/// for the others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Outline {
    /// The file has no keys, or there is no file.
    #[default]
    Empty,
    /// The file has no `[[node]]` section, so it describes one node with the default values.
    WithoutNodes,
    WithNodes,
}

impl Outline {
    fn of(file: &toml::Table) -> Self {
        if !file.values().any(has_key) {
            Self::Empty
        } else if file.contains_key("node") {
            Self::WithNodes
        } else {
            Self::WithoutNodes
        }
    }
}

/// Whether `value` is more than section headings.
fn has_key(value: &toml::Value) -> bool {
    match value {
        toml::Value::Table(section) => section.values().any(has_key),
        toml::Value::Array(items) => items.is_empty() || items.iter().any(has_key),
        _ => true,
    }
}

/// Parses the file at `path`, without validating the values.
pub(super) fn read(path: &Path) -> Result<Config, Error> {
    #[expect(
        clippy::disallowed_methods,
        reason = "only this function reads the file"
    )]
    let bytes = std::fs::read(path).map_err(|source| Error::Read {
        path: path.to_owned(),
        source,
    })?;
    let text = text::decode_unicode(&bytes).map_err(|source| Error::Text {
        path: path.to_owned(),
        source,
    })?;
    // Check for credentials first: later errors would show the line. Invalid TOML fails below.
    let table: toml::Table = toml::from_str(&text).unwrap_or_default();
    origin::refuse_secrets(&table)?;

    let config = toml::from_str(&text).map_err(|source| explained(path, &text, source))?;
    Ok(Config {
        outline: Outline::of(&table),
        omitted: omitted(&table),
        ..config
    })
}

fn omitted(file: &toml::Table) -> Vec<String> {
    let value = |key: &str| {
        let (section, name) = key.split_once('.')?;
        file.get(section)?.get(name)
    };
    let keys = shared::KEYS.into_iter().filter(|key| value(key).is_none());
    keys.map(str::to_owned).collect()
}

/// Builds an error that quotes the invalid line, unless that line may contain a credential.
fn explained(path: &Path, text: &str, source: toml::de::Error) -> Error {
    let path = path.to_owned();
    let start = source.span().map_or(0, |span| span.start.min(text.len()));
    let before = text.get(..start).unwrap_or_default();
    let line = before.matches('\n').count();
    let value = value(text, line);
    if !may_contain_credential(&value) {
        return Error::Parse {
            path,
            source: Box::new(source),
        };
    }
    // Replace messages that may quote the value, since it could be a credential.
    let message = match source.message() {
        message if message.starts_with("unknown field") => message,
        message if message.contains(['"', '`']) => "the value is not valid",
        message => message,
    };
    Error::ParseSecret {
        path,
        line: line + 1,
        message: message.to_owned(),
    }
}

/// Returns the whole `key = value` entry up to the line with index `line`. A value can span several
/// lines.
fn value(text: &str, line: usize) -> String {
    let lines: Vec<&str> = text.lines().take(line + 1).collect();
    let is_start = |line: &&str| line.contains('=') || line.trim_start().starts_with('[');
    let first = lines.iter().rposition(is_start).unwrap_or_default();
    lines[first..].join("\n")
}

fn may_contain_credential(text: &str) -> bool {
    let plain = text
        .chars()
        .filter(|c| !matches!(c, '_' | '-' | ' ' | '\t' | '"' | '\''));
    let plain = plain.collect::<String>().to_ascii_lowercase();
    // `require_token` looks like a credential but is an ordinary setting.
    let plain = plain.replace("requiretoken=", "");
    CREDENTIAL_KEYS.iter().any(|part| plain.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(bytes: impl AsRef<[u8]>) -> Result<Config, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        read(file.path()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_line_with_a_credential_is_not_repeated() {
        for (text, line) in [
            ("[origin]\nsecret_access_key = wJalr/XUt\n", 2),
            ("[origin]\nsecret_acess_key = \"wJalr/XUt\"\n", 2),
            ("[origin]\n\"Secret-Access-Key\" = \"wJalr/XUt\"\n", 2),
            ("origin = { account_key = wJalr/XUt }\n", 1),
            ("[origin]\npassword = \"\"\"\nwJalr/XUt\n\\q\"\"\"\n", 4),
            ("[http]\napi_token = wJalr/XUt\n", 2),
            (
                "[limits]\nsecret = 1\nupload_size = 1\nsecret = \"wJalr/XUt\"\n",
                4,
            ),
        ] {
            let error = load(text).unwrap_err();
            assert!(!error.contains("wJalr"), "{error}");
            assert!(error.contains(&format!("line {line} ")), "{error}");
        }
        for shown in ["public_url = reels.example", "require_token = tru"] {
            let error = load(format!("[http]\n{shown}\n")).unwrap_err();
            assert!(error.contains(shown), "{error}");
        }
    }

    #[test]
    fn comments_and_headings_are_not_keys() {
        for (text, outline) in [
            ("", Outline::Empty),
            ("# private = true\n[auth]\n[[node]]\n", Outline::Empty),
            ("[cluster]\ncopies = 2\n", Outline::WithoutNodes),
            ("[render]\nraw = []\n", Outline::WithoutNodes),
            ("[[node]]\nname = \"a\"\n", Outline::WithNodes),
        ] {
            assert_eq!(load(text).unwrap().outline, outline, "{text}");
        }
    }

    #[test]
    fn the_file_is_read_in_every_unicode_encoding() {
        let text = "[[node]]\nname = \"schnittplatz-ä\"\n";
        let utf16 = |text: &str| -> Vec<u8> {
            let units = text.encode_utf16();
            units.flat_map(u16::to_le_bytes).collect()
        };
        let expected = Config {
            outline: Outline::WithNodes,
            omitted: shared::KEYS.map(str::to_owned).into(),
            ..toml::from_str(text).unwrap()
        };
        for bytes in [
            text.into(),
            text.replace('\n', "\r").into(),
            format!("\u{feff}{text}").into(),
            utf16(&format!("\u{feff}{text}")),
        ] {
            assert_eq!(load(bytes), Ok(expected.clone()));
        }
        let error = load(b"[[node]]\nname = \"schnittplatz-\xe4\"\n").unwrap_err();
        assert!(
            error.contains("line 2 is not UTF-8 text; save the file as UTF-8"),
            "{error}"
        );
    }
}
