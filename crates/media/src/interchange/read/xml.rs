//! Pure: parses imported XML within limits, and repairs it if necessary.
//!
//! `roxmltree` limits only the number of nodes. Its time is quadratic in the attributes of an
//! element and in the namespaces, so a linear scan checks those first.

use std::borrow::Cow;
use std::collections::BTreeSet;

use roxmltree::{Document, NodeId, ParsingOptions};

use super::Error;
use super::limit::{DECODED_MAX_BYTES, Limit, NAME_MAX_BYTES};
use crate::text;

/// Maximum number of elements, attributes and texts together. It allows one for every 12 bytes of
/// the largest file, for exports without indentation.
pub(super) const NODES_MAX: usize = 3_000_000;
const NODES: &str = "XML elements, attributes and texts";

/// Maximum number of attributes of one element.
const ATTRIBUTES_MAX: usize = 64;

/// Maximum nesting depth of elements.
pub(super) const LEVELS_MAX: usize = 256;

/// Maximum sum of all nodes' depths, which bounds searches among ancestors and descendants.
const TOTAL_LEVELS_MAX: usize = 64_000_000;

/// Maximum number of namespace declarations, and of different ones, and the length of each.
const DECLARATIONS_MAX: usize = 50_000;
const NAMESPACES_MAX: usize = 32;
const NAMESPACE_MAX_BYTES: usize = 256;

/// Maximum length of the name of an entity that is not repaired.
const ENTITY_MAX_BYTES: usize = 8;

/// The text of a document whose tags are within the limits.
#[derive(Debug)]
pub(crate) struct Checked {
    text: String,
    /// Includes the cost of copied texts.
    attributes: usize,
}

impl Checked {
    /// Also moves indentation into the tag before it, where it needs no node. That nearly halves
    /// the tree of an NLE's export, and errors keep their positions.
    pub(crate) fn new(source: &str) -> Result<Self, Error> {
        check_entities(source)?;

        let mut text = String::with_capacity(source.len());
        let mut tags = Tags::default();
        let mut is_cdata = false;
        // No tag contains `<`, so each starts a piece. Those in comments are counted too.
        let mut pieces = source.split('<');
        text.push_str(pieces.next().unwrap_or_default());
        for (index, piece) in pieces.enumerate() {
            // An element has at most two tags.
            Limit::check(index / 2, NODES_MAX, NODES)?;
            text.push('<');
            match tags.scan(piece)? {
                Some((tag, after)) if !is_cdata && after.trim_ascii().is_empty() => {
                    let (start, slash) = tag.split_at(tag.trim_end_matches('/').len());
                    text.extend([start, after, slash, ">"]);
                }
                _ => text.push_str(piece),
            }
            if piece.contains('&') || piece.starts_with("![CDATA[") {
                tags.add_copy(piece);
            }
            is_cdata = (is_cdata || piece.starts_with("![CDATA[")) && !piece.contains("]]>");
        }

        let attributes = tags.attributes + tags.copies;
        Limit::check(attributes, NODES_MAX, NODES)?;
        Ok(Self { text, attributes })
    }

    pub(crate) fn parse(&self) -> Result<Document<'_>, Error> {
        // `roxmltree` reserves a node for each `<`. Only text between elements needs more, and the
        // tree is then in memory twice while it grows.
        let room = NODES_MAX - self.attributes;
        let nodes_max = self.text.matches('<').count().clamp(room / 2, room);
        let options = ParsingOptions {
            // NLEs write a DOCTYPE declaration, although it contains no definitions.
            allow_dtd: true,
            nodes_limit: u32::try_from(nodes_max).expect("the limit is small"),
            ..ParsingOptions::default()
        };
        let document = Document::parse_with_options(&self.text, options);
        let document = document.map_err(|error| match error {
            roxmltree::Error::NodesLimitReached => Error::Limit(Limit {
                most: nodes_max + self.attributes,
                what: NODES,
            }),
            error => Error::Xml(error.to_string()),
        })?;

        check_depth(&document)?;
        Ok(document)
    }
}

/// Parses the XML in `bytes`, repairing it if necessary, and passes it to `read`. `decoded` is used
/// if the file was re-saved in a different encoding than it declares.
pub(super) fn with_xml<T>(
    bytes: &[u8],
    decoded: Cow<'_, str>,
    read: impl FnOnce(&Document<'_>) -> T,
) -> Result<T, Error> {
    // Each copy of the text is freed before the tree is built.
    let source = text::decode_xml(bytes).unwrap_or(decoded);
    text::check_size(&source, DECODED_MAX_BYTES)?;
    let mut checked = Checked::new(source.trim_start())?;
    drop(source);
    let original = match checked.parse() {
        Ok(document) => return Ok(read(&document)),
        Err(error @ Error::Xml(_)) => error,
        Err(error) => return Err(error),
    };

    checked = Checked::new(&repaired(checked.text)?)?;
    let document = checked.parse().map_err(|error| match error {
        Error::Xml(_) => original,
        error => error,
    })?;
    Ok(read(&document))
}

/// Counts the attributes and namespaces of a document.
#[derive(Debug, Default)]
struct Tags<'a> {
    attributes: usize,
    /// The memory for copied texts, in nodes.
    copies: usize,
    declarations: usize,
    namespaces: BTreeSet<(&'a str, &'a str)>,
}

impl<'a> Tags<'a> {
    /// Splits the text after a `<` at the `>` of its tag; `None` if it isn't an element's tag.
    fn scan(&mut self, piece: &'a str) -> Result<Option<(&'a str, &'a str)>, Limit> {
        if piece.starts_with(['!', '?']) {
            return Ok(None);
        }

        let mut rest = piece;
        let first = self.attributes;
        while let Some(at) = rest.find(['>', '"', '\'']) {
            let (before, after) = (&rest[..at], &rest[at + 1..]);
            let mark = char::from(rest.as_bytes()[at]);
            if mark == '>' {
                let tag = &piece[..piece.len() - after.len() - 1];
                // These end a comment or a processing instruction.
                return Ok((!tag.ends_with(['-', '?'])).then_some((tag, after)));
            }
            let Some((value, next)) = after.split_once(mark) else {
                break;
            };

            let name = before.trim_ascii_end().trim_end_matches('=');
            self.add(
                name.split_ascii_whitespace()
                    .next_back()
                    .unwrap_or_default(),
                value,
            )?;
            Limit::check(
                self.attributes - first,
                ATTRIBUTES_MAX,
                "attributes in one element",
            )?;
            rest = next;
        }
        Ok(None)
    }

    fn add(&mut self, name: &'a str, value: &'a str) -> Result<(), Limit> {
        if name == "id" || name.ends_with(":id") {
            Limit::check(value.len(), NAME_MAX_BYTES, "bytes in one ID")?;
        }
        if name.starts_with("xmlns") || name.ends_with(":xmlns") {
            self.declarations += 1;
            self.namespaces.insert((name, value));
            Limit::check(
                name.len() + value.len(),
                NAMESPACE_MAX_BYTES,
                "bytes in one namespace",
            )?;
            Limit::check(
                self.declarations,
                DECLARATIONS_MAX,
                "namespace declarations",
            )?;
            Limit::check(self.namespaces.len(), NAMESPACES_MAX, "namespaces")?;
        }

        if value.contains(['&', '\t', '\n']) {
            self.add_copy(value);
        }
        self.attributes += 1;
        Limit::check(self.attributes, NODES_MAX, NODES)
    }

    /// Counts a text that `roxmltree` has to copy, for example to replace its entities.
    const fn add_copy(&mut self, text: &str) {
        const NODE_BYTES: usize = 48;

        self.copies += 1 + text.len() / NODE_BYTES;
    }
}

/// Refuses references to custom entities, which let a short document expand to any size.
fn check_entities(text: &str) -> Result<(), Error> {
    const PREDEFINED: [&str; 6] = ["#", "amp;", "lt;", "gt;", "quot;", "apos;"];

    let is_custom = |rest: &str| !PREDEFINED.iter().any(|name| rest.starts_with(name));
    if text.contains("<!ENTITY") && text.split('&').skip(1).any(is_custom) {
        return Err(Error::Xml("custom entities are not supported".to_owned()));
    }
    Ok(())
}

fn check_depth(document: &Document<'_>) -> Result<(), Limit> {
    let mut open: Vec<NodeId> = Vec::new();
    let mut total = 0;
    for node in document.descendants() {
        let parent = node.parent().map(|parent| parent.id());
        while open.last().is_some_and(|last| Some(*last) != parent) {
            open.pop();
        }

        total += open.len();
        Limit::check(open.len(), LEVELS_MAX, "levels of nested elements")?;
        Limit::check(
            total,
            TOTAL_LEVELS_MAX,
            "levels of nesting in all elements together",
        )?;
        open.push(node.id());
    }
    Ok(())
}

/// Repairs XML from applications that do not escape names: removes illegal characters and escapes
/// bare `&`.
fn repaired(mut text: String) -> Result<String, text::Error> {
    text.retain(|c| c != '\u{b}' && (c.is_whitespace() || !c.is_control()));

    let mut repaired = String::with_capacity(text.len());
    let mut parts = text.split('&');
    repaired.push_str(parts.next().unwrap_or_default());
    for part in parts {
        let name = part.split_once(';').map_or("", |(name, _)| name);
        let is_name = |c: char| c.is_ascii_alphanumeric() || c == '#';
        let is_entity = (1..=ENTITY_MAX_BYTES).contains(&name.len()) && name.chars().all(is_name);
        repaired.push_str(if is_entity { "&" } else { "&amp;" });
        repaired.push_str(part);
        text::check_size(&repaired, DECODED_MAX_BYTES)?;
    }
    Ok(repaired)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_indentation_is_moved() {
        let check = |text, expected: &str| assert_eq!(Checked::new(text).unwrap().text, expected);
        check("<a>\n <b c='>'/>\n</a>", "<a\n ><b c='>'\n/></a>");
        for text in [
            "<a> b </a>",
            "<a><![CDATA[<b> <c>]]> </a>",
            "<!-- <a --> <b/>",
        ] {
            check(text, text);
        }
    }

    #[test]
    fn attributes_count_as_nodes() {
        let checked = Checked {
            text: "<a><b/><b/></a>".to_owned(),
            attributes: NODES_MAX - 2,
        };
        assert!(matches!(
            checked.parse(),
            Err(Error::Limit(Limit {
                most: NODES_MAX,
                ..
            }))
        ));
    }
}
