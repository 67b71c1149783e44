//! Decodes a source at its constant frame rate, and checks that no frame is lost.
//!
//! A job describes its pipeline as a [`VideoDecoder`], the [`gate`] and its own elements, and runs
//! that for a range of frames with [`range::Decoding`].

pub(crate) mod attempt;
pub(crate) mod audio;
pub(crate) mod coded_samples;
pub(crate) mod colour;
pub(crate) mod conform;
mod constant_rate;
pub(crate) mod decoder_check;
pub(crate) mod decoder_errors;
mod decoder_pool;
pub(crate) mod decoders;
mod deinterlace;
pub mod elements;
pub(crate) mod evidence;
pub(crate) mod fingerprint;
mod frame_order;
pub(crate) mod frame_range;
pub(crate) mod gpu;
pub(crate) mod pixel_format;
pub(crate) mod prores;
pub(crate) mod range;
pub(crate) mod shared_frames;
mod skip_deblocking;
mod uncoded_frames;

pub(crate) use self::deinterlace::{Deinterlace, deinterlace};
pub(crate) use self::elements::{VideoDecoder, for_codec, gate};
pub(crate) use self::range::open;
