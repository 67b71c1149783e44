//! Pure: the display labels of fields, and the names that are derived from them.

use std::collections::BTreeMap;

use super::{
    Changes, Error, FIELD_LABEL_MAX_CHARS, FIELDS_PER_VIDEO_MAX, Fields, check_name, check_value,
};
use crate::id::BlobHash;
use crate::name::{fold_for_search, folded};

/// Labels by field name. A field without a label is shown by its name.
pub type FieldLabels = BTreeMap<String, String>;

/// The text that users see for the field `name`.
pub fn shown<'a>(labels: &'a FieldLabels, name: &'a str) -> &'a str {
    labels.get(name).map_or(name, String::as_str)
}

/// Returns a label with single spaces between its words.
///
/// # Errors
/// The label is blank or too long, or contains a control character.
pub fn parse(text: &str) -> Result<String, Error> {
    let label = single_spaced(text);
    let is_valid = (1..=FIELD_LABEL_MAX_CHARS).contains(&label.chars().count())
        && !label.chars().any(char::is_control);
    is_valid.then_some(label).ok_or(Error::Label)
}

/// Like [`super::parse`], but also accepts `LABEL=VALUE`.
///
/// # Errors
/// There is no `=`, or the label or value is invalid.
pub fn parse_pair(text: &str) -> Result<(String, String), Error> {
    let (label, value) = text.split_once('=').ok_or(Error::Syntax)?;
    let label = parse(label)?;
    check_value(&label, value)?;
    Ok((label, value.trim().to_owned()))
}

/// Turns `Focal Length (mm)` into `focal_length_mm`. The result isn't always a valid name.
pub fn slug(label: &str) -> String {
    let text = fold_for_search(label);
    let words = text.split(|c: char| !c.is_alphanumeric() && c != '-' && c != '_');
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    words.join("_")
}

/// The name of a new field. Users' scripts rely on it, so the result must never change.
pub fn name_for(label: &str) -> String {
    let name = slug(label).replace('ß', "ss");
    if check_name(&name).is_ok() {
        name
    } else {
        hashed_name(label)
    }
}

/// Resolves changes that refer to a video's fields by name or by label. Returns the changes of the
/// values and of the labels, both by name.
///
/// # Errors
/// A label is invalid, or a field gets two values.
pub fn resolve(labels: &FieldLabels, changes: &Changes) -> Result<(Changes, Changes), Error> {
    let mut values = Changes::new();
    let mut new_labels = Changes::new();

    for (text, value) in changes {
        let label = parse(text)?;
        let name = find_name(labels, &label);
        if value.as_deref().is_none_or(|value| value.trim().is_empty()) {
            values.entry(name).or_default();
            continue;
        }

        if label != name && !labels.contains_key(&name) {
            new_labels.insert(name.clone(), Some(label));
        }
        if values
            .insert(name.clone(), value.clone())
            .flatten()
            .is_some()
        {
            return Err(Error::Duplicate(name));
        }
    }
    Ok((values, new_labels))
}

/// Returns `labels` with `changes` applied, for a video that has `fields`.
///
/// # Errors
/// A name or label is invalid, or there are too many.
pub fn changed(
    labels: &FieldLabels,
    changes: &Changes,
    fields: &Fields,
) -> Result<FieldLabels, Error> {
    if changes.len() > 2 * FIELDS_PER_VIDEO_MAX {
        return Err(Error::Count);
    }

    let mut labels = labels.clone();
    for (name, label) in changes {
        check_name(name)?;
        match label.as_deref().filter(|label| !label.trim().is_empty()) {
            Some(label) => labels.insert(name.clone(), parse(label)?),
            None => labels.remove(name),
        };
    }
    labels.retain(|name, label| fields.contains_key(name) && *label != *name);
    Ok(labels)
}

/// The name of the field that `text` refers to, on a video that has `labels`.
fn find_name(labels: &FieldLabels, text: &str) -> String {
    if check_name(text).is_ok() {
        return text.to_owned();
    }

    let wanted = folded(text);
    if let Some((name, _)) = labels.iter().find(|(_, label)| folded(label) == wanted) {
        return name.clone();
    }

    // `Camera #` must not overwrite `Camera`.
    let name = name_for(text);
    if labels.contains_key(&name) {
        hashed_name(text)
    } else {
        name
    }
}

fn hashed_name(label: &str) -> String {
    let hash = BlobHash::of(folded(&single_spaced(label)).as_bytes()).short();
    format!("f_{hash:.10}")
}

fn single_spaced(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_label_has_a_valid_name() {
        assert_eq!(name_for("Shoot location"), "shoot_location");
        assert_eq!(name_for("Größe"), "grosse");
        assert_eq!(name_for("Сцена"), name_for(" СЦЕНА"));
        assert_ne!(name_for("Сцена 1"), name_for("备注 1"));
        for label in ["备注", "2nd unit", "#", &"a".repeat(80)] {
            assert_eq!(check_name(&name_for(label)), Ok(()), "{label}");
        }
    }

    #[test]
    fn a_similar_label_is_another_field() {
        let labels = FieldLabels::from([("camera".to_owned(), "Camera".to_owned())]);
        assert_eq!(find_name(&labels, "CAMERA"), "camera");
        assert_ne!(find_name(&labels, "Camera #"), "camera");
    }
}
