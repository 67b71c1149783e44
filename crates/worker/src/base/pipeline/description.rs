//! Pure: describes a pipeline as elements, their properties and their links.
//!
//! A description needs no GStreamer, so the node can plan one too. It contains no file paths.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;
use std::sync::Arc;

use gst::glib;
use protocol::failure::Failure;

use super::value::{Caps, Value};

/// A pipeline, or a part of one. Each element is linked to the one before it, unless a [`branch`] or
/// an [`unlinked`] comes between them. [`chain!`] joins parts.
#[derive(Debug, Clone, Default)]
pub struct Pipeline {
    pub(super) steps: Vec<Step>,
}

#[derive(Debug, Clone)]
pub(super) enum Step {
    Element(Element),
    /// The next element is linked to the earlier element with this name, or to none.
    From(Option<String>),
    /// The previous element is linked to the earlier element with this name.
    To(String),
}

/// Joins parts to a [`Pipeline`]. A part is the name of a factory, an [`Element`], [`Caps`] for a
/// filter, another pipeline, or an `Option` of these.
macro_rules! chain {
    ($($part:expr),* $(,)?) => {
        $crate::base::pipeline::Pipeline::default()$(.then($part))*
    };
}

pub(crate) use chain;

/// The names by which the code that runs a pipeline finds its elements.
impl Pipeline {
    /// The `filesrc` or `appsrc`.
    pub const SOURCE: &'static str = "source";
    /// The demuxer; its pads are linked as they appear.
    pub const DEMUX: &'static str = "demux";
    /// The first element after the source and the demuxer: coded video arrives here.
    pub const ENTRY: &'static str = "entry";
    /// The element directly after the decoder.
    pub const DECODED: &'static str = "decoded";
    /// The element at which decoded frames are counted, retimed and trimmed to a range.
    pub const GATE: &'static str = "gate";

    /// The element that the audio track for sink `index` is linked to.
    pub fn entry(index: usize) -> String {
        format!("entry{index}")
    }

    /// The encoder of output `index`.
    pub fn encoder(index: usize) -> String {
        format!("encoder{index}")
    }

    /// The sink of output `index`.
    pub fn sink(index: usize) -> String {
        format!("sink{index}")
    }

    /// Appends `part`.
    pub fn push(&mut self, part: impl Into<Self>) {
        self.steps.extend(part.into().steps);
    }

    #[must_use]
    pub fn then(mut self, part: impl Into<Self>) -> Self {
        self.push(part);
        self
    }

    /// The elements, in the order of the description.
    pub fn elements(&self) -> impl DoubleEndedIterator<Item = &Element> {
        self.steps.iter().filter_map(|step| match step {
            Step::Element(element) => Some(element),
            Step::From(_) | Step::To(_) => None,
        })
    }
}

impl<Part: Into<Self>> FromIterator<Part> for Pipeline {
    fn from_iter<Parts: IntoIterator<Item = Part>>(parts: Parts) -> Self {
        parts.into_iter().fold(Self::default(), Self::then)
    }
}

impl From<Element> for Pipeline {
    fn from(element: Element) -> Self {
        Self {
            steps: vec![Step::Element(element)],
        }
    }
}

impl From<&Self> for Pipeline {
    fn from(part: &Self) -> Self {
        part.clone()
    }
}

impl From<&str> for Pipeline {
    fn from(factory: &str) -> Self {
        element(factory).into()
    }
}

impl From<Caps> for Pipeline {
    fn from(caps: Caps) -> Self {
        element("capsfilter").set("caps", caps).into()
    }
}

impl<Part: Into<Self>> From<Option<Part>> for Pipeline {
    fn from(part: Option<Part>) -> Self {
        part.map_or_else(Self::default, Into::into)
    }
}

/// For logs and tests, in the syntax of `gst-launch-1.0`.
impl fmt::Display for Pipeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut link = "";
        for step in &self.steps {
            match step {
                Step::Element(element) => write!(f, "{link}{element}")?,
                Step::From(Some(name)) => write!(f, " {name}.")?,
                Step::From(None) => {}
                Step::To(name) => write!(f, "{link}{name}.")?,
            }
            link = match step {
                Step::From(None) | Step::To(_) => " ",
                _ => " ! ",
            };
        }
        Ok(())
    }
}

type Setup = Arc<dyn Fn(&gst::Element) -> Result<(), Failure> + Send + Sync>;

/// An element with its properties.
#[derive(Clone)]
pub struct Element {
    pub factory: String,
    /// The type of one of our own elements, which have no registered factory.
    pub(super) own_type: Option<fn() -> glib::Type>,
    pub(super) properties: Vec<(String, Value)>,
    pub(super) setups: Vec<Setup>,
}

impl Element {
    /// Sets a property, and replaces its earlier value. An enum's value is its nickname.
    #[must_use]
    pub fn set(mut self, property: &str, value: impl Into<Value>) -> Self {
        self.properties.retain(|(name, _)| name != property);
        self.properties.push((property.to_owned(), value.into()));
        self
    }

    pub fn get(&self, property: &str) -> Option<&Value> {
        let found = self.properties.iter().find(|(name, _)| name == property);
        found.map(|(_, value)| value)
    }

    #[must_use]
    pub fn named(self, name: impl AsRef<str>) -> Self {
        self.set("name", name.as_ref())
    }

    /// Calls `setup` with the element once the whole pipeline is linked, for example to add a probe.
    #[must_use]
    pub fn on_build(
        mut self,
        setup: impl Fn(&gst::Element) -> Result<(), Failure> + Send + Sync + 'static,
    ) -> Self {
        self.setups.push(Arc::new(setup));
        self
    }

    /// Like [`Self::on_build`], for a function that can't fail.
    #[must_use]
    pub fn with_workaround(self, install: fn(&gst::Element)) -> Self {
        self.on_build(move |element| {
            install(element);
            Ok(())
        })
    }
}

impl fmt::Display for Element {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.factory)?;
        self.properties
            .iter()
            .try_for_each(|(name, value)| match value {
                Value::Caps(caps) => write!(f, " {name}=\"{caps}\""),
                _ => write!(f, " {name}={value}"),
            })
    }
}

impl fmt::Debug for Element {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// An element of GStreamer.
pub fn element(factory: &str) -> Element {
    Element {
        factory: factory.to_owned(),
        own_type: None,
        properties: Vec::new(),
        setups: Vec::new(),
    }
}

/// One of our own elements. `label` stands for it in logs.
pub fn own_element(label: &str, own_type: fn() -> glib::Type) -> Element {
    Element {
        own_type: Some(own_type),
        ..element(label)
    }
}

/// Continues from the earlier element `name`, which is usually a `tee`.
pub fn branch(name: impl Into<String>) -> Pipeline {
    Pipeline {
        steps: vec![Step::From(Some(name.into()))],
    }
}

/// Ends a branch at the earlier element `name`, such as a muxer.
pub fn link_to(name: impl Into<String>) -> Pipeline {
    Pipeline {
        steps: vec![Step::To(name.into())],
    }
}

/// Leaves the input of the next element unlinked.
pub fn unlinked() -> Pipeline {
    Pipeline {
        steps: vec![Step::From(None)],
    }
}

/// An element that only marks a position, for probes.
pub fn marker(name: impl AsRef<str>) -> Element {
    element("identity").named(name).set("silent", true)
}

/// A queue that is limited only by its number of buffers.
pub fn queue(buffers: u32) -> Element {
    element("queue")
        .set("max-size-buffers", buffers)
        .set("max-size-bytes", 0)
        .set("max-size-time", 0)
}

/// Overwrites the fields that `caps` have, without converting anything.
pub fn retag(caps: Caps) -> Element {
    element("capssetter").set("caps", caps)
}

/// The `appsrc` called [`Pipeline::SOURCE`]. It blocks while it has 8 MiB.
pub fn app_source() -> Element {
    element("appsrc")
        .named(Pipeline::SOURCE)
        .set("format", "time")
        .set("block", true)
        .set("max-bytes", 8 << 20)
}

/// The `appsink` of output `index`. It blocks while it has `buffers` buffers, or never if that is 0.
pub fn app_sink(index: usize, buffers: u32) -> Element {
    element("appsink")
        .named(Pipeline::sink(index))
        .set("sync", false)
        .set("async", false)
        .set("max-buffers", buffers)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::pipeline::raw_video;

    #[test]
    fn parts_are_joined_in_order() {
        let source = element("videotestsrc").set("pattern", "ball");
        let pipeline = chain![
            source.set("pattern", "snow"),
            None::<Element>,
            raw_video().with("framerate", (25, 1)),
            element("tee").named("split"),
            branch("split"),
            Some("fakesink"),
            unlinked(),
            "fakesrc",
        ];

        assert_eq!(
            pipeline.to_string(),
            "videotestsrc pattern=snow ! capsfilter caps=\"video/x-raw,framerate=25/1\" ! tee name=split split. ! fakesink fakesrc"
        );
    }
}
