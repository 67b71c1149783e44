//! Checks which GStreamer elements are installed, and names the missing ones in failures.

use std::collections::BTreeSet;

use protocol::failure::Failure;
use protocol::media::elements::{self, Requirement};

use super::pipeline::Pipeline;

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
pub(crate) fn require(description: &Pipeline) -> Result<(), Failure> {
    let is_listed = |name: &str| Requirement::all().any(|listed| listed.element == name);
    let mut names = description
        .elements()
        .map(|element| element.factory.as_str());
    let missing = names.rfind(|name| is_listed(name) && !has(name));
    missing.map_or(Ok(()), |element| Err(elements::missing(element)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::pipeline::chain;

    #[test]
    fn a_failure_names_the_missing_element() {
        gst::init().unwrap();
        let raw = "camera_raw_nev";

        assert_eq!(require(&chain![raw, "queue"]), Err(elements::missing(raw)));
        assert!(missing().iter().any(|name| name == raw));
        assert!(missing().iter().all(|name| name != elements::TEXT));
    }
}
