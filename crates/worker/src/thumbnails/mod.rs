//! Poster images and sprite sheets.

pub mod poster;
pub mod sprites;
