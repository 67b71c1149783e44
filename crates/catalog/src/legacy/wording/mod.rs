//! Pure: turns the frozen phrases in rejections and records into text for users.
//!
//! `apply` must produce the same bytes in every version, so released phrases can't be reworded
//! where they are built. They are looked up in `table` when they are displayed; never store the
//! result in `apply`. A new rejection needs no phrase, because it is a `rejection::Reason`.
//!
//! In a stored phrase, `{x:?}` matches one quoted string, and `{x}` matches any text. Only the last
//! `{x}` of a phrase can safely hold an unquoted name, because earlier ones end where the next
//! literal first occurs. Values are copied into the sentence unchanged, except for `{field}` and
//! `{clause}`, which hold phrases of our own and are looked up in turn.

mod table;

use std::borrow::Cow;

use crate::Rejection;

/// The names of placeholders, with their values.
type Values<'a> = Vec<(&'a str, &'a str)>;

/// Rewords a text that `apply` stored: the message or detail of a job failure, the reason why a
/// source was re-encoded, or an error in a preset or LUT. Any other text is returned unchanged.
pub fn reword(stored: &str) -> Cow<'_, str> {
    look_up(table::TEXTS, stored, &[]).map_or(Cow::Borrowed(stored), Cow::Owned)
}

/// Describes a rejection like any other error: in lower case, without a final full stop.
pub(crate) fn describe(rejection: &Rejection) -> String {
    match rejection {
        Rejection::NotFound { what } => {
            look_up(table::NOT_FOUND, what, &[]).unwrap_or_else(|| format!("there is no {what}"))
        }
        Rejection::Exists { what } => {
            look_up(table::EXISTS, what, &[]).unwrap_or_else(|| format!("{what} already exists"))
        }
        Rejection::Stale { given, current } => format!(
            "stale result: the job is at epoch {current}, but the result is from epoch {given}"
        ),
        Rejection::WrongState { what, state } => wrong_state(what, state),
        Rejection::Limit { what, given, limit } => out_of_range(what, *given, *limit),
        Rejection::Coded(reason) => reason.to_string(),
        Rejection::Answered => "this request repeats one that was already answered".to_owned(),
        Rejection::KeyReused => {
            "this Idempotency-Key was already used for another request; use a new key for each request"
                .to_owned()
        }
        Rejection::Denied(why) => {
            look_up(table::DENIED, why, &[]).unwrap_or_else(|| why.clone())
        }
    }
}

fn wrong_state(what: &str, state: &str) -> String {
    let found = table::WRONG_STATE.iter().find_map(|row| {
        let mut values = capture(row.0, what)?;
        values.extend(capture(row.1, state)?);
        Some(fill(row.2, &values))
    });
    found.unwrap_or_else(|| format!("this is not possible because {what} is {state}"))
}

fn out_of_range(what: &str, given: u64, limit: u64) -> String {
    let subject = field(what);
    // Settings also have lower bounds, which use the same variant.
    if given < limit {
        return format!("{subject} is {given}, but the minimum is {limit}");
    }
    let numbers = [
        ("given", given.to_string()),
        ("limit", limit.to_string()),
        ("limit_size", size(limit)),
        ("excess_size", size(given - limit)),
    ];
    let numbers = numbers
        .each_ref()
        .map(|(name, text)| (*name, text.as_str()));
    look_up(table::LIMITS, what, &numbers)
        .unwrap_or_else(|| format!("{subject} would be {given}, but the limit is {limit}"))
}

/// Fills in the sentence of the first row that matches `stored`.
fn look_up(rows: &[(&str, &str)], stored: &str, extra: &[(&str, &str)]) -> Option<String> {
    rows.iter().find_map(|(phrase, sentence)| {
        let mut values = capture(phrase, stored)?;
        values.extend_from_slice(extra);
        Some(fill(sentence, &values))
    })
}

/// The name by which users know a field or quantity.
fn field(stored: &str) -> &str {
    let row = table::FIELDS.iter().find(|row| row.0 == stored);
    row.map_or(stored, |row| row.1)
}

/// Splits `text` into the literal before its first placeholder, that placeholder, and the rest.
fn split(text: &str) -> Option<(&str, &str, &str)> {
    let (literal, rest) = text.split_once('{')?;
    let (placeholder, rest) = rest.split_once('}')?;
    Some((literal, placeholder, rest))
}

/// Returns the values of the placeholders if all of `text` matches `phrase`.
fn capture<'a>(mut phrase: &'a str, mut text: &'a str) -> Option<Values<'a>> {
    let mut values = Vec::new();
    while let Some((literal, placeholder, rest)) = split(phrase) {
        text = text.strip_prefix(literal)?;
        let (name, length) = match (placeholder.strip_suffix(":?"), split(rest)) {
            (Some(name), _) => (name, quoted_length(text)?),
            (None, Some((next, ..))) => (placeholder, text.find(next)?),
            (None, None) => (placeholder, text.strip_suffix(rest)?.len()),
        };
        let (value, after) = text.split_at(length);
        values.push((name, value));
        (phrase, text) = (rest, after);
    }
    (text == phrase).then_some(values)
}

/// The length in bytes of the string that `{:?}` wrote at the start of `text`, with its quotes.
fn quoted_length(text: &str) -> Option<usize> {
    let mut bytes = text.strip_prefix('"')?.bytes().enumerate();
    loop {
        match bytes.next()? {
            (at, b'"') => return Some(at + 2),
            (_, b'\\') => {
                bytes.next();
            }
            _ => {}
        }
    }
}

/// Replaces the placeholders in one pass, so that braces in a value have no effect.
fn fill(mut sentence: &str, values: &[(&str, &str)]) -> String {
    let mut text = String::new();
    while let Some((literal, name, rest)) = split(sentence) {
        let value = values.iter().find(|value| value.0 == name);
        let value = value.map_or("", |value| value.1);
        text.push_str(literal);
        match name {
            "field" => text.push_str(field(value)),
            "clause" => text.push_str(&reword(value)),
            _ => text.push_str(value),
        }
        sentence = rest;
    }
    text + sentence
}

/// Formats a size in decimal units, rounded down to one decimal place.
pub fn size(bytes: u64) -> String {
    let units = [("TB", 12), ("GB", 9), ("MB", 6), ("kB", 3)];
    for (unit, digits) in units {
        let tenths = bytes / 10_u64.pow(digits - 1);
        match (tenths / 10, tenths % 10) {
            (0, _) => {}
            (whole, 0) => return format!("{whole} {unit}"),
            (whole, tenth) => return format!("{whole}.{tenth} {unit}"),
        }
    }
    let unit = if bytes == 1 { "byte" } else { "bytes" };
    format!("{bytes} {unit}")
}

#[cfg(test)]
mod tests;
