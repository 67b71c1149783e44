//! Edit proxies, review files and pulls.

mod colour_transform;
mod files;
mod offline;
mod pulls;
pub(crate) mod review_files;
pub(crate) mod rules;
