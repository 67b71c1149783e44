//! Pure: writes well-formed, indented XML 1.0.

use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesEnd, BytesStart, BytesText, Event};

/// An XML document being written.
pub(crate) struct Xml {
    writer: Writer<Vec<u8>>,
}

impl Xml {
    /// Begins a document of type `kind`.
    pub(crate) fn new(kind: &str) -> Self {
        let mut xml = Self::without_doctype();
        xml.put(Event::DocType(BytesText::new(kind)));
        xml
    }

    pub(crate) fn without_doctype() -> Self {
        let mut xml = Self::fragment();
        xml.put(Event::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)));
        xml
    }

    /// Begins a part of another document.
    pub(crate) fn fragment() -> Self {
        Self {
            writer: Writer::new_with_indent(Vec::new(), b' ', 2),
        }
    }

    /// An element whose content is written by `inside`.
    pub(crate) fn element(
        &mut self,
        name: &str,
        attributes: &[(&str, &str)],
        inside: impl FnOnce(&mut Self),
    ) {
        self.put(Event::Start(start(name, attributes)));
        inside(self);
        self.put(Event::End(BytesEnd::new(name)));
    }

    /// An empty element.
    pub(crate) fn empty(&mut self, name: &str, attributes: &[(&str, &str)]) {
        self.put(Event::Empty(start(name, attributes)));
    }

    /// An element with text content.
    pub(crate) fn text(&mut self, name: &str, text: impl std::fmt::Display) {
        self.text_with(name, &[], &text.to_string());
    }

    /// An element with attributes and text content.
    pub(crate) fn text_with(&mut self, name: &str, attributes: &[(&str, &str)], text: &str) {
        self.element(name, attributes, |xml| {
            xml.put(Event::Text(BytesText::new(&legal(text))));
        });
    }

    pub(crate) fn finish(self) -> String {
        let mut text =
            String::from_utf8(self.writer.into_inner()).expect("all that was put in is text");
        text.push('\n');
        text
    }

    fn put(&mut self, event: Event<'_>) {
        self.writer
            .write_event(event)
            .expect("a vector takes everything");
    }
}

fn start<'a>(name: &'a str, attributes: &[(&str, &str)]) -> BytesStart<'a> {
    let mut start = BytesStart::new(name);
    for (key, value) in attributes {
        start.push_attribute((*key, legal(value).as_str()));
    }
    start
}

/// Removes characters that XML 1.0 does not allow (section 2.2).
fn legal(text: &str) -> String {
    let bad = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    text.chars().filter(|&c| !bad(c)).collect()
}
