//! Pure: the free-form fields of a video, such as its shot and artist.

pub mod label;

use std::collections::BTreeMap;

/// Maximum number of fields per video.
pub const FIELDS_PER_VIDEO_MAX: usize = 32;
/// Maximum length of a field's name in characters.
pub const FIELD_NAME_MAX_CHARS: usize = 40;
/// Maximum length of a field's label in characters.
pub const FIELD_LABEL_MAX_CHARS: usize = 80;
/// Maximum length of a field's value in characters.
pub const FIELD_VALUE_MAX_CHARS: usize = 400;

/// Values by field name.
pub type Fields = BTreeMap<String, String>;

/// New values by field name. `None` or a blank value removes the field.
pub type Changes = BTreeMap<String, Option<String>>;

/// Why a field is invalid, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a field must be written as NAME=VALUE, such as shot=sh010")]
    Syntax,
    #[error(
        "a field name must start with a letter, and have at most {FIELD_NAME_MAX_CHARS} lower-case letters (a-z), digits, underscores or hyphens"
    )]
    Name,
    #[error(
        "the value of the field {0} must be one line of at most {FIELD_VALUE_MAX_CHARS} characters"
    )]
    Value(String),
    #[error("a video can have at most {FIELDS_PER_VIDEO_MAX} fields")]
    Count,
    #[error("a field label must be one line of 1 to {FIELD_LABEL_MAX_CHARS} characters")]
    Label,
    #[error("the field {0} is listed twice")]
    Duplicate(String),
}

/// Checks the name of a field.
///
/// # Errors
/// The name is empty or too long, or contains a character that is not allowed.
pub fn check_name(name: &str) -> Result<(), Error> {
    let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-');
    let is_valid = name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.len() <= FIELD_NAME_MAX_CHARS
        && name.bytes().all(is_allowed);
    is_valid.then_some(()).ok_or(Error::Name)
}

/// Checks the name and value of a field.
///
/// # Errors
/// The name is invalid, or the value is too long or contains a control character.
pub fn check(name: &str, value: &str) -> Result<(), Error> {
    check_name(name)?;
    check_value(name, value)
}

fn check_value(name: &str, value: &str) -> Result<(), Error> {
    let value = value.trim();
    if value.chars().count() > FIELD_VALUE_MAX_CHARS || value.chars().any(char::is_control) {
        return Err(Error::Value(name.to_owned()));
    }
    Ok(())
}

/// Splits `NAME=VALUE` at the first `=`, and trims the value.
///
/// # Errors
/// There is no `=`, or the name or value is invalid.
pub fn parse(text: &str) -> Result<(String, String), Error> {
    let (name, value) = text.split_once('=').ok_or(Error::Syntax)?;
    check(name, value)?;
    Ok((name.to_owned(), value.trim().to_owned()))
}

/// Returns `fields` with `changes` applied. Values are trimmed.
///
/// # Errors
/// A name or value is invalid, or the result has too many fields.
pub fn changed(fields: &Fields, changes: &Changes) -> Result<Fields, Error> {
    // This is enough to remove all fields and add as many others.
    if changes.len() > 2 * FIELDS_PER_VIDEO_MAX {
        return Err(Error::Count);
    }
    let mut fields = fields.clone();
    for (name, value) in changes {
        let value = value.as_deref().unwrap_or_default().trim();
        check(name, value)?;
        if value.is_empty() {
            fields.remove(name);
        } else {
            fields.insert(name.clone(), value.to_owned());
        }
    }
    if fields.len() > FIELDS_PER_VIDEO_MAX {
        return Err(Error::Count);
    }
    Ok(fields)
}

/// Combines the fields of two videos; `None` if a field has two values, or there are too many.
pub fn merged(one: &Fields, other: &Fields) -> Option<Fields> {
    let mut all = other.clone();
    all.extend(one.clone());
    let is_complete = other
        .iter()
        .all(|(name, value)| all.get(name) == Some(value));
    (is_complete && all.len() <= FIELDS_PER_VIDEO_MAX).then_some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_split_at_the_first_equals_sign() {
        let field = ("notes".to_owned(), "=A1, \"Åsa\" <b>".to_owned());
        assert_eq!(parse("notes= =A1, \"Åsa\" <b> "), Ok(field));
        assert_eq!(parse("shot"), Err(Error::Syntax));
    }

    #[test]
    fn merging_never_drops_a_value() {
        let of = |texts: &[&str]| -> Fields { texts.iter().map(|it| parse(it).unwrap()).collect() };
        let all = merged(&of(&["a=1", "b=2"]), &of(&["b=2", "c=3"]));
        assert_eq!(all, Some(of(&["a=1", "b=2", "c=3"])));
        assert_eq!(merged(&of(&["a=1"]), &of(&["a=2"])), None);
    }

    #[test]
    fn names_and_values_are_limited() {
        assert_eq!(check(&"a".repeat(40), &"é".repeat(400)), Ok(()));
        assert_eq!(check("vfx_id-2", ""), Ok(()));
        for name in ["", "Shot", "2d", "a b", "a}", "é", &"a".repeat(41)] {
            assert_eq!(check(name, "x"), Err(Error::Name), "{name:?}");
        }
        for value in ["a\nb", "a\u{1b}[0m", &"é".repeat(401)] {
            assert_eq!(check("a", value), Err(Error::Value("a".to_owned())));
        }
    }
}
