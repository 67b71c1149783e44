//! The frame stage: everything that happens to a frame between the decoder and the encoder.
//!
//! A job states what it wants in a [`Request`]. Its [`Plan`] has the [`Settings`] of the element that
//! runs `pixels::stage`, and the colour tags of the result.

mod colours;
mod converter;
mod element;
mod geometry;
mod layout;
pub(crate) mod overlays;
mod plan;
mod settings;
#[cfg(test)]
mod tests;

pub(crate) use self::colours::{Colours, JPEG, OutputColour, needs_tone_mapping, rendition_colour};
pub(crate) use self::converter::{convert, copy};
pub(crate) use self::overlays::Overlays;
pub(crate) use self::plan::{Layout, NAME, Plan, Request, format_of, keeps_fields};
pub(crate) use self::settings::Settings;
