//! Pure: parses imported XML within limits.

use std::collections::BTreeSet;

use roxmltree::{Document, ParsingOptions};

use super::{Error, Limit};

/// Maximum number of elements, attributes, texts and escaped characters together.
pub(super) const NODES_MAX: usize = 3_000_000;

/// Maximum nesting depth of elements. Readers recurse, and search among ancestors.
pub(super) const LEVELS_MAX: usize = 256;

/// Maximum number of attributes of one element.
const ATTRIBUTES_MAX: usize = 256;

/// Maximum number of different namespace prefixes.
const PREFIXES_MAX: usize = 32;

pub(crate) fn parse(text: &str) -> Result<Document<'_>, Error> {
    check_entities(text)?;
    // A text with an escaped character is copied, which takes about as much memory as a node.
    let copies = text.matches('&').count();
    let nodes_max = NODES_MAX.saturating_sub(count_attributes(text)? + copies);

    let options = ParsingOptions {
        // NLEs write a DOCTYPE declaration.
        allow_dtd: true,
        nodes_limit: u32::try_from(nodes_max).expect("the limit is small"),
        ..ParsingOptions::default()
    };
    let document = Document::parse_with_options(text.trim_start(), options);
    let document = document.map_err(|error| match error {
        roxmltree::Error::NodesLimitReached => Error::Limit(Limit {
            most: NODES_MAX,
            what: "XML elements, attributes and texts",
        }),
        error => Error::Xml(error.to_string()),
    })?;

    for node in document.descendants() {
        let levels = node.ancestors().skip(1).count();
        Limit::check(levels, LEVELS_MAX, "levels of nested elements")?;
    }
    Ok(document)
}

/// Refuses references to custom entities. `roxmltree` limits how they nest, but not their total size.
fn check_entities(text: &str) -> Result<(), Error> {
    const PREDEFINED: [&str; 6] = ["#", "amp;", "lt;", "gt;", "quot;", "apos;"];

    let is_custom = |rest: &str| !PREDEFINED.iter().any(|name| rest.starts_with(name));
    if text.contains("<!ENTITY") && text.split('&').skip(1).any(is_custom) {
        return Err(Error::Xml("custom entities are not supported".to_owned()));
    }
    Ok(())
}

/// The node limit doesn't cover attributes and namespaces, and `roxmltree`'s time is quadratic in both.
fn count_attributes(text: &str) -> Result<usize, Limit> {
    let is_value = |rest: &&str| rest.trim_start().starts_with(['"', '\'']);
    let mut total = 0;
    for tag in text.split('<') {
        let attributes = tag.split('=').skip(1).filter(is_value).count();
        Limit::check(attributes, ATTRIBUTES_MAX, "attributes in one element")?;
        total += attributes;
    }

    let mut prefixes = BTreeSet::new();
    for rest in text.split("xmlns:").skip(1) {
        prefixes.insert(rest.split('=').next());
        Limit::check(prefixes.len(), PREFIXES_MAX, "namespaces")?;
    }
    Ok(total)
}
