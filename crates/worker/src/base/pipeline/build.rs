//! Creates and links the elements of a description.

use gst::glib;
use gst::prelude::*;
use protocol::failure::{Failure, FailureCode};
use protocol::media::elements;

use super::description::Step;
use super::{Caps, Element, Pipeline, Value, internal};
use crate::base::installed;

impl Pipeline {
    /// Adds the elements to `bin`, and returns them in the order of the description.
    pub(crate) fn build_in(&self, bin: &gst::Pipeline) -> Result<Vec<gst::Element>, Failure> {
        let named = |name: &String| {
            let element = bin.by_name(name);
            element.ok_or_else(|| invalid(&format!("there is no element {name:?}")))
        };

        let mut created = Vec::new();
        let mut previous: Option<gst::Element> = None;
        for step in &self.steps {
            let next = match step {
                Step::Element(description) => {
                    let element = description.make()?;
                    bin.add(&element).map_err(|error| invalid(&error))?;
                    created.push(element.clone());
                    element
                }
                Step::To(name) => named(name)?,
                Step::From(name) => {
                    previous = name.as_ref().map(named).transpose()?;
                    continue;
                }
            };
            if let Some(previous) = &previous {
                link(previous, &next)?;
            }
            previous = matches!(step, Step::Element(_)).then_some(next);
        }

        for (description, element) in self.elements().zip(&created) {
            description
                .setups
                .iter()
                .try_for_each(|setup| setup(element))?;
        }
        Ok(created)
    }
}

/// Links two elements. A demuxer is linked later, by the first of its pads that fits.
pub(super) fn link(from: &gst::Element, to: &gst::Element) -> Result<(), Failure> {
    // By default, each link queries the caps of the whole chain, which costs a short job more than
    // its frames. They are negotiated when data flows anyway.
    if let Some((source, sink)) = from.static_pad("src").zip(to.static_pad("sink")) {
        let checks = gst::PadLinkCheck::HIERARCHY | gst::PadLinkCheck::TEMPLATE_CAPS;
        let linked = source.link_full(&sink, checks);
        return linked
            .map(drop)
            .map_err(|error| invalid(&format!("{} and {}: {error}", from.name(), to.name())));
    }

    let is_dynamic =
        |template: &gst::PadTemplate| template.presence() == gst::PadPresence::Sometimes;
    if !from.pad_template_list().iter().any(is_dynamic) {
        return from.link(to).map_err(|error| invalid(&error));
    }

    let to = to.downgrade();
    from.connect_pad_added(move |_, pad| {
        if let Some(sink) = to.upgrade().and_then(|to| to.static_pad("sink")) {
            // Other tracks stay unlinked.
            let _linked = pad.link(&sink);
        }
    });
    Ok(())
}

impl Element {
    /// Creates the element with its properties, without calling [`Self::on_build`]'s functions.
    pub(crate) fn make(&self) -> Result<gst::Element, Failure> {
        let element = match self.own_type {
            Some(own_type) => glib::Object::with_type(own_type()).downcast().ok(),
            None if installed::has(&self.factory) => {
                gst::ElementFactory::make(&self.factory).build().ok()
            }
            None => return Err(elements::missing(&self.factory)),
        };
        let element: gst::Element =
            element.ok_or_else(|| invalid(&format!("{self} can't be created")))?;

        for (name, value) in &self.properties {
            let value = element
                .find_property(name)
                .and_then(|spec| value.for_property(&spec));
            let value = value.ok_or_else(|| invalid(&format!("{name} is not valid in {self}")))?;
            element.set_property_from_value(name, &value);
        }
        Ok(element)
    }
}

impl Value {
    /// Converts the value to the type of a property. A number is limited to the property's range.
    fn for_property(&self, spec: &glib::ParamSpec) -> Option<glib::Value> {
        let signed = spec.downcast_ref::<glib::ParamSpecInt>();
        let unsigned = spec.downcast_ref::<glib::ParamSpecUInt>();
        let text = match (self, signed, unsigned) {
            (Self::Caps(caps), ..) => return Some(caps.build().to_value()),
            // Deserialising would remove quotes, and take `NULL` for no text.
            (Self::Text(text), ..) if spec.value_type() == glib::Type::STRING => {
                return Some(text.to_value());
            }
            (Self::Int(number), Some(range), _) => (*number)
                .clamp(range.minimum().into(), range.maximum().into())
                .to_string(),
            (Self::Int(number), _, Some(range)) => (*number)
                .clamp(range.minimum().into(), range.maximum().into())
                .to_string(),
            _ => self.to_string(),
        };
        glib::Value::deserialize_with_pspec(&text, spec).ok()
    }

    fn for_field(&self) -> glib::SendValue {
        let int = |number: i128| i32::try_from(number).unwrap_or(i32::MAX);
        match self {
            Self::Bool(flag) => flag.to_send_value(),
            Self::Int(number) => int(*number).to_send_value(),
            Self::Text(text) => text.to_send_value(),
            Self::Fraction(num, den) => {
                gst::Fraction::new(int((*num).into()), int((*den).into())).to_send_value()
            }
            Self::List(items) => {
                gst::List::from_values(items.iter().map(Self::for_field)).to_send_value()
            }
            Self::Caps(caps) => caps.build().to_send_value(),
        }
    }
}

impl Caps {
    pub(crate) fn build(&self) -> gst::Caps {
        let mut built = gst::Caps::new_empty();
        for caps in std::iter::successors(Some(self), |caps| caps.alternative.as_deref()) {
            let mut structure = gst::Structure::new_empty(caps.media_type);
            for (name, value) in &caps.fields {
                structure.set_value(*name, value.for_field());
            }

            let features = caps.memory.map(|memory| gst::CapsFeatures::new([memory]));
            built.make_mut().append_structure_full(structure, features);
        }
        built
    }
}

fn invalid(detail: &impl ToString) -> Failure {
    Failure {
        code: FailureCode::PipelineInvalid,
        ..internal(&detail.to_string())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::base::pipeline::{
        Running, app_sink, branch, caps, chain, element, link_to, queue, raw_video, unlinked,
    };

    fn build(description: &Pipeline) -> Result<Running, Failure> {
        gst::init().unwrap();
        Running::build(description)
    }

    #[test]
    fn caps_equal_those_that_gstreamer_parses() {
        gst::init().unwrap();
        let described = raw_video()
            .in_memory("memory:CUDAMemory")
            .with("format", ["NV12", "I420"])
            .with("width", 64)
            .with("framerate", (25, 1))
            .or(caps("image/jpeg").with("parsed", true));
        let parsed: gst::Caps = described.to_string().parse().unwrap();

        assert_eq!(parsed.size(), 2);
        assert!(described.build().is_strictly_equal(&parsed));
    }

    #[test]
    fn branches_split_and_join() {
        let description = chain![
            element("funnel").named("join"),
            app_sink(0, 0).set("wait-on-eos", false),
            unlinked(),
            element("videotestsrc").set("num-buffers", 2),
            element("tee").named("split"),
            queue(2),
            link_to("join"),
            branch("split"),
            queue(2),
            link_to("join"),
        ];
        let running = build(&description).unwrap();
        running.play().unwrap();

        let next = || running.next_sample(0, Duration::from_secs(30)).unwrap();
        assert_eq!(std::iter::from_fn(next).count(), 4);
    }

    #[test]
    fn a_number_is_limited_to_the_range_of_its_property() {
        gst::init().unwrap();
        let source = element("fakesrc").set("num-buffers", u64::MAX).make();
        assert_eq!(source.unwrap().property::<i32>("num-buffers"), i32::MAX);
    }

    #[test]
    fn text_reaches_a_property_unchanged() {
        gst::init().unwrap();
        for text in ["NULL", "\"quoted\"", "a ! b\\"] {
            let sink = element("filesink").set("location", text).make();
            assert_eq!(sink.unwrap().property::<String>("location"), text);
        }
    }

    #[test]
    fn a_wrong_description_is_a_failure() {
        let missing = build(&chain!["identity", "nosuchdec", "fakesink"]);
        assert_eq!(missing.unwrap_err(), elements::missing("nosuchdec"));

        for wrong in [
            chain![element("fakesrc").set("no-such-property", 1)],
            chain![element("videotestsrc").set("pattern", "no-such-pattern")],
            chain!["audiotestsrc", "videoconvert"],
            chain![branch("no-such-tee"), "fakesink"],
        ] {
            assert_eq!(
                build(&wrong).unwrap_err().code,
                FailureCode::PipelineInvalid
            );
        }
    }
}
