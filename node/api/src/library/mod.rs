//! Videos, and how they are found, organised and deleted.

pub(crate) mod bins_and_tags;
pub(crate) mod checksum_file;
pub(crate) mod cursor;
pub(crate) mod downloads;
mod field_changes;
pub(crate) mod field_import;
pub(crate) mod fields;
pub(crate) mod folder;
pub(crate) mod hidden_projects;
pub(crate) mod original;
pub(crate) mod probe;
pub(crate) mod project_folder;
pub(crate) mod rating;
pub(crate) mod safety;
pub(crate) mod saved_search;
pub(crate) mod sequence;
pub(crate) mod subclip_list;
pub(crate) mod thumbnail;
pub(crate) mod trash;
pub(crate) mod trash_comments;
pub(crate) mod trash_subclips;
pub(crate) mod video;
