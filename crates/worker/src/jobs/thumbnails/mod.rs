//! Poster images and sprite sheets.

pub(crate) mod image;
mod padding;
pub mod poster;
pub mod sprites;
mod webp;
