//! The library: lists, fields, folders and documents.

mod documents;
mod fields;
mod folders;
mod list;
