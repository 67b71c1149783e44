//! Edit proxies, review files and pulls.

mod colour_transform;
mod offline;
mod pulls;
pub(crate) mod review_files;
mod rules;
