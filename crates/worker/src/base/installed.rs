//! Checks which GStreamer elements are installed, and names the missing ones in failures.

use std::collections::BTreeSet;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::elements::{self, Requirement};

pub(crate) fn has(element: &str) -> bool {
    gst::ElementFactory::find(element).is_some()
}

/// The elements of [`elements`] that this machine lacks, in alphabetical order.
pub(crate) fn missing() -> Vec<String> {
    let mut names: BTreeSet<&str> = Requirement::all()
        .map(|requirement| requirement.element)
        .filter(|element| !has(element))
        .collect();
    if has(elements::SVG) {
        names.remove(elements::TEXT);
    }

    names.into_iter().map(str::to_owned).collect()
}

/// Fails if `description` has an element of [`elements`] that this machine lacks. If several are
/// missing, the failure names the last, which is the decoder.
pub(crate) fn require(description: &str) -> Result<(), Failure> {
    let is_listed = |word: &str| Requirement::all().any(|listed| listed.element == word);
    let missing = description
        .split(' ')
        .rfind(|word| is_listed(word) && !has(word));
    missing.map_or(Ok(()), |element| Err(elements::missing(element)))
}

/// Creates the elements of `description`.
pub(crate) fn launch(description: &str) -> Result<gst::Element, Failure> {
    let mut context = gst::ParseContext::new();
    let parsed = gst::parse::launch_full(description, Some(&mut context), gst::ParseFlags::empty());

    // GStreamer 1.22 also lists an element with an unknown property.
    let missing = context.missing_elements();
    parsed.map_err(|error| match missing.iter().find(|name| !has(name)) {
        Some(element) => elements::missing(element),
        None => Failure::new(
            FailureClass::Internal,
            FailureCode::PipelineInvalid,
            "The video could not be processed. This is a bug in Reelmesh.",
            error.to_string(),
        ),
    })
}

#[cfg(test)]
mod tests {
    use protocol::media::audio_roles::DECODABLE_CODECS;
    use protocol::media::elements::{Needs, Purpose};

    use super::*;
    use crate::decode::elements::{audio_decoder, source};
    use crate::source::codec::CODECS;

    /// Checks that the scheduler knows every element of `description` for a job with `needs`.
    fn check(description: &str, needs: &Needs) {
        let names = description
            .split('!')
            .filter_map(|part| part.split_whitespace().next());
        for name in names.filter(|name| !name.starts_with("reelmesh") && !name.contains('/')) {
            let unmet = Requirement::unmet(&[name.to_owned()]);
            assert!(needs.first_of(&unmet).is_some(), "{name}: {needs:?}");
        }
    }

    #[test]
    fn the_table_has_the_elements_of_every_format() {
        gst::init().unwrap();
        let video = |name: &str, has_alpha| Needs {
            video_codec: name.to_owned(),
            has_alpha,
            ..Needs::default()
        };
        for codec in CODECS {
            check(&codec.elements(2), &video(codec.name, false));
            check(&codec.elements_with_alpha(2), &video(codec.name, true));
        }

        for codec in DECODABLE_CODECS {
            let mut needs = Needs::default();
            needs.audio_codecs.insert(codec.to_owned());
            check(audio_decoder(codec).unwrap(), &needs);
        }

        for requirement in Requirement::all() {
            if let Purpose::Container(names) = requirement.purpose {
                for name in names {
                    assert!(
                        source(name).unwrap().contains(requirement.element),
                        "{name}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_failure_names_the_missing_element() {
        gst::init().unwrap();
        let failure = launch("identity ! nosuchdec threads=1 ! fakesink").unwrap_err();
        assert_eq!(failure, elements::missing("nosuchdec"));

        let raw = "camera_raw_nev";
        assert_eq!(
            require(&format!("{raw} ! queue")),
            Err(elements::missing(raw))
        );
        assert!(missing().iter().any(|name| name == raw));
        assert!(missing().iter().all(|name| name != elements::TEXT));
    }
}
