//! The library: lists, fields, folders and documents.

mod documents;
pub(crate) mod fields;
mod folders;
mod list;
mod project_folders;
