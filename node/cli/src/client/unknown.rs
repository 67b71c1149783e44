//! Parses responses of newer nodes, which can have fields and enum values that this version lacks.
//!
//! The types are shared with the node, which must stay strict, so the JSON is repaired instead: an
//! unknown field is dropped, and an unknown value is replaced with a known one, its *substitute*.
//! The CLI warns about each substitute, prints the node's value for a status and in JSON, and
//! never sends a substitute back.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::progress::print_notice;
use crate::{Error, Kind, table};

/// Preferred substitutes, so that an unknown state never counts as finished, safe or approved. An
/// enum without any of them gets its first value.
const CAUTIOUS: [&str; 10] = [
    "rendering",
    "waiting",
    "at_risk",
    "doubtful",
    "missed",
    "failed",
    "needs_changes",
    "away",
    "pending",
    "internal",
];

/// Maximum number of repairs of one response. A repair covers all items of a list.
const REPAIRS_MAX: usize = 256;

/// The owner of values that are not inside an object with an `id` or a `name`.
const ROOT: &str = "";

/// Like `serde_json::json!`, but with the node's values instead of their substitutes. Use it to
/// print responses.
macro_rules! json {
    ($($json:tt)+) => {
        $crate::client::unknown::restored(serde_json::json!($($json)+))
    };
}
pub(crate) use json;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Substitution {
    field: String,
    received: String,
    substitute: String,
}

#[derive(Debug, Default)]
struct Substitutions {
    distinct: BTreeSet<Substitution>,
    /// By the `id` or `name` of the object that owns the value, and by the JSON pointer from there.
    by_owner: BTreeMap<String, BTreeMap<String, Substitution>>,
}

thread_local! {
    // A command runs on one thread.
    static SUBSTITUTIONS: RefCell<Substitutions> = RefCell::default();
}

/// Parses a response, and repairs whatever this version doesn't know.
pub(crate) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, serde_json::Error> {
    SUBSTITUTIONS.with_borrow_mut(|all| all.by_owner.remove(ROOT));
    let mut body = Cow::Borrowed(body);
    let mut repairs = 0;
    loop {
        let parsed: Result<T, _> =
            serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_slice(&body));
        let error = match parsed {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };
        repairs += 1;
        match repair(&body, &error) {
            Some(repaired) if repairs <= REPAIRS_MAX => body = Cow::Owned(repaired),
            _ => return Err(error.into_inner()),
        }
    }
}

/// Returns `body` without the unknown field or value that `error` names; `None` for other errors.
fn repair(body: &[u8], error: &serde_path_to_error::Error<serde_json::Error>) -> Option<Vec<u8>> {
    // serde's message is "unknown variant `a`, expected `b` or `c`", or the same for a field.
    let message = error.inner().to_string();
    let message = message.strip_prefix("unknown ")?;
    let mut quoted = message.split('`').skip(1).step_by(2);
    let name = quoted.next()?;
    let known: Vec<&str> = quoted.collect();
    let candidates = CAUTIOUS.iter().chain(&known).copied();
    let mut candidates = candidates.filter(|value| known.contains(value));
    let substitute = candidates.next().filter(|_| message.starts_with("variant"));

    let path: Vec<String> = error.path().iter().map(ToString::to_string).collect();
    let mut document: Value = serde_json::from_slice(body).ok()?;
    let is_changed = Unknown { name, substitute }.replace(&mut document, &path, ROOT, "");
    is_changed.then(|| document.to_string().into_bytes())
}

/// An unknown enum value, or an unknown field if it has no substitute.
struct Unknown<'a> {
    name: &'a str,
    substitute: Option<&'a str>,
}

impl Unknown<'_> {
    /// Replaces every occurrence at `path` below `value`, in all items of the lists on the way.
    /// Below a flattened struct the path ends early, and the rest is searched. `owner` and `pointer`
    /// locate `value`. Returns whether anything has changed.
    fn replace(&self, value: &mut Value, path: &[String], owner: &str, pointer: &str) -> bool {
        let (next, rest) = (path.first(), path.get(1..).unwrap_or_default());
        let mut is_changed = false;
        match value {
            Value::String(text) => {
                if let Some(substitute) = self.substitute
                    && text.as_str() == self.name
                {
                    substitute.clone_into(text);
                    record(owner, pointer, self.name, substitute);
                    is_changed = true;
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter_mut().enumerate() {
                    is_changed |= self.replace(item, rest, owner, &format!("{pointer}/{index}"));
                }
            }
            Value::Object(fields) if path == [self.name] => {
                is_changed = fields.remove(self.name).is_some();
            }
            Value::Object(fields) => {
                // The names of nested objects, such as renditions, are not unique.
                let name = fields.get("name").filter(|_| owner == ROOT);
                let id = fields.get("id").or(name).filter(|id| !id.is_null());
                let id = id.map(ToString::to_string);
                let (owner, pointer) = id.as_deref().map_or((owner, pointer), |id| (id, ""));
                for (key, field) in fields {
                    if next.is_none_or(|next| next == key) {
                        is_changed |= self.replace(field, rest, owner, &format!("{pointer}/{key}"));
                    }
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
        is_changed
    }
}

/// Remembers a substitution, and warns about the first of its kind.
fn record(owner: &str, pointer: &str, received: &str, substitute: &str) {
    let is_key = |part: &&str| part.parse::<usize>().is_err();
    let field = pointer.rsplit('/').find(is_key).unwrap_or_default();
    let substitution = Substitution {
        field: field.to_owned(),
        received: received.to_owned(),
        substitute: substitute.to_owned(),
    };
    SUBSTITUTIONS.with_borrow_mut(|all| {
        if all.distinct.insert(substitution.clone()) {
            print_notice(&format!(
                "warning: the node sent {received:?} for {field:?}, which this version doesn't know and treats as {substitute:?}; upgrade the CLI"
            ));
        }
        let of_owner = all.by_owner.entry(owner.to_owned()).or_default();
        of_owner.insert(pointer.to_owned(), substitution);
    });
}

/// The value that the node sent for `field` of the object with this ID or name, if this version
/// doesn't know it.
pub(crate) fn value(id: impl Serialize, field: &str) -> Option<String> {
    let owner = serde_json::to_string(&id).ok()?;
    SUBSTITUTIONS.with_borrow(|all| {
        let substitution = all.by_owner.get(&owner)?.get(&format!("/{field}"))?;
        Some(table::printable(&substitution.received))
    })
}

/// Replaces the substitutes in `value` with the values that the node sent.
pub(crate) fn restored(mut value: Value) -> Value {
    SUBSTITUTIONS.with_borrow(|all| {
        if !all.by_owner.is_empty() {
            all.restore_owner(ROOT, &mut value);
            all.restore(&mut value);
        }
    });
    value
}

impl Substitutions {
    fn restore(&self, value: &mut Value) {
        // Some commands print parts of a video, with its id as `video`.
        for key in ["id", "name", "video"] {
            if let Some(owner) = value.get(key).map(ToString::to_string) {
                self.restore_owner(&owner, value);
            }
        }
        match value {
            Value::Array(items) => items.iter_mut().for_each(|item| self.restore(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.restore(field)),
            _ => {}
        }
    }

    fn restore_owner(&self, owner: &str, value: &mut Value) {
        for (pointer, substitution) in self.by_owner.get(owner).into_iter().flatten() {
            if let Some(Value::String(text)) = value.pointer_mut(pointer)
                && *text == substitution.substitute
            {
                text.clone_from(&substitution.received);
            }
        }
    }
}

/// Refuses a request that has a substitute, because it could overwrite the node's value.
pub(super) fn check_request(body: &[u8]) -> Result<(), Error> {
    let is_in_body = |one: &&Substitution| {
        let pair = format!("\"{}\":\"{}\"", one.field, one.substitute);
        body.windows(pair.len()).any(|part| part == pair.as_bytes())
    };
    let found = SUBSTITUTIONS.with_borrow(|all| all.distinct.iter().find(is_in_body).cloned());
    let Some(found) = found else { return Ok(()) };
    let message = format!(
        "this change could overwrite the value {:?}, which this version doesn't know",
        found.received
    );
    Err(Error::new(Kind::Failed, message).hint("upgrade the CLI to the node's version"))
}

#[cfg(test)]
mod tests {
    use api_types::Page;
    use api_types::library::video::VideoStatus;
    use protocol::preset::overlays::Overlays;
    use protocol::safety::SafetyState;
    use protocol::sequence::colour::View;
    use serde::{Deserialize, Serialize};

    use super::{check_request, parse, value};

    #[derive(Debug, Serialize, Deserialize)]
    struct Item {
        id: u32,
        filename: String,
        status: VideoStatus,
        view: Option<View>,
    }

    #[derive(Debug, Serialize, Deserialize)]
    struct Flattened {
        #[serde(flatten)]
        item: Item,
    }

    #[test]
    fn unknown_values_are_substituted_printed_as_sent_and_never_sent_back() {
        let items = serde_json::json!([
            { "id": 1, "filename": "archived", "status": "archived", "view": { "kind": "aces3" } },
            { "id": 2, "filename": "b.mov", "status": "rendering", "view": { "kind": "srgb" } },
            { "id": 3, "filename": "c.mov", "status": "archived", "view": null },
        ]);
        let body = serde_json::json!({ "items": items, "total": 3, "added": true }).to_string();
        let page: Page<Item> = parse(body.as_bytes()).unwrap();
        assert_eq!(page.items[0].status, VideoStatus::Rendering);
        assert_eq!(page.items[0].filename, "archived");
        assert_eq!(json!(page.items), items);
        assert_eq!(value(1, "status").as_deref(), Some("archived"));
        assert_eq!(value(2, "status"), None);

        assert!(check_request(br#"{"view":{"kind":"srgb"}}"#).is_err());
        assert!(check_request(br#"{"view":{"kind":"aces2"}}"#).is_ok());

        let one: Flattened = parse(items[2].to_string().as_bytes()).unwrap();
        assert_eq!(json!(one), items[2]);
    }

    #[test]
    fn an_unknown_state_is_never_safe() {
        let states: Vec<SafetyState> = parse(br#"["on_tape", "safe"]"#).unwrap();
        assert_eq!(states, [SafetyState::AtRisk, SafetyState::Safe]);
        assert_eq!(json!(states).to_string(), r#"["on_tape","safe"]"#);
    }

    #[test]
    fn unknown_fields_are_dropped_but_other_errors_remain() {
        let body = br#"[{ "watermark": { "text": "a" } }]"#;
        assert!(serde_json::from_slice::<Vec<Overlays>>(body).is_err());
        assert_eq!(parse::<Vec<Overlays>>(body).unwrap(), [Overlays::default()]);
        assert!(parse::<Item>(br#"{ "id": 1, "status": "archived" }"#).is_err());
        assert!(parse::<Item>(b"<html>").is_err());
    }
}
