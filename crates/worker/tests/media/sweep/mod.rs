//! The sweep: generated colour patches in every pixel format, and with every kind of colour tag.
//!
//! Each [`Case`] is rendered to a rendition, an edit proxy and a subclip, whose patches must match
//! ffmpeg's decode of the source. `make test` runs the cases that are marked `core`, and
//! `make long-test ONLY=sweep` runs all. `REELMESH_CASE=text` selects cases by name.

mod case;
mod check;
mod colour_tags;
mod pixel_formats;
mod refusals;

use self::case::Case;
use crate::formats::subprocess::{Check, check_all};

/// Checks the selected `cases` on all cores, and fails with a list of all errors.
fn run(cases: impl IntoIterator<Item = Case>) {
    let only = std::env::var("REELMESH_CASE").ok();
    let is_selected = |case: &Case| match &only {
        Some(text) => case.name.contains(text.as_str()),
        None => case.is_core || is_full_sweep(),
    };

    let checks = cases.into_iter().filter(is_selected).map(|case| {
        let name = case.name.clone();
        let check: Check = Box::new(move || check::check(&case));
        (name, check)
    });
    check_all(&checks.collect::<Vec<_>>());
}

fn is_full_sweep() -> bool {
    std::env::var_os("REELMESH_FULL_SWEEP").is_some()
}
