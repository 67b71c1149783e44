//! Pure: videos, and how they are found, organised and deleted.

pub mod annotation;
pub mod bins;
mod document;
pub mod fields;
pub mod folder;
pub mod in_place;
mod inputs;
pub mod query;
pub mod relink;
mod replace;
mod reprobe;
pub mod saved_search;
pub mod tags;
pub mod trash;
pub mod video;
