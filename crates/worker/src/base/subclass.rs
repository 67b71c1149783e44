//! The parts that all of our own GStreamer elements share: metadata and pads.

/// The template of a pad that always exists. Pads are named after their direction.
pub(crate) fn pad_template(name: &str, caps: &gst::Caps) -> gst::PadTemplate {
    let direction = match name {
        "sink" => gst::PadDirection::Sink,
        _ => gst::PadDirection::Src,
    };
    gst::PadTemplate::new(name, direction, gst::PadPresence::Always, caps)
        .expect("the name of a pad that always exists has no placeholder")
}

/// Implements `metadata` and `pad_templates` inside an `impl ElementImpl`. It is a macro, because
/// each element needs its own statics. `sink` and `src` are the caps of the element's pads.
macro_rules! describe_element {
    (
        name: $name:literal,
        class: $class:literal,
        description: $description:literal,
        $(sink: $sink:expr,)?
        $(src: $src:expr,)?
    ) => {
        fn metadata() -> Option<&'static gst::subclass::ElementMetadata> {
            static METADATA: std::sync::OnceLock<gst::subclass::ElementMetadata> =
                std::sync::OnceLock::new();
            Some(METADATA.get_or_init(|| {
                gst::subclass::ElementMetadata::new($name, $class, $description, "Reelmesh")
            }))
        }

        fn pad_templates() -> &'static [gst::PadTemplate] {
            static TEMPLATES: std::sync::OnceLock<Vec<gst::PadTemplate>> =
                std::sync::OnceLock::new();
            TEMPLATES.get_or_init(|| {
                vec![
                    $($crate::base::subclass::pad_template("sink", &$sink),)?
                    $($crate::base::subclass::pad_template("src", &$src),)?
                ]
            })
        }
    };
}

pub(crate) use describe_element;
