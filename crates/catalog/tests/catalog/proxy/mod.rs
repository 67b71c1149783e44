//! Edit proxies and review files.

mod colour_transform;
pub(crate) mod review_files;
mod rules;
