//! The frames that a source lists, which its decoder must output.

use std::ops::Range;

use protocol::media::fallback::RenderPath;

use super::numbering::Numbering;

/// The input of the check of a decoder.
#[derive(Debug)]
pub(crate) struct FrameList {
    /// The pad that passes each coded frame.
    pub(crate) coded: gst::Pad,
    pub(crate) numbering: Numbering,
    pub(crate) expected: Expected,
    /// Whether the decoder also gets frames whose references are missing, and which aren't shown.
    pub(crate) has_lead_in: bool,
}

/// What a decoder must output.
#[derive(Debug, Clone)]
pub(crate) struct Expected {
    /// The source frames, in this order.
    pub(crate) frames: Range<u64>,
    pub(crate) path: RenderPath,
    /// Whether the frame rate is variable. Its conversion then fills gaps by itself.
    pub(crate) is_variable: bool,
    pub(crate) start: Start,
    /// Whether the data of some frames is known to be lost.
    pub(crate) is_damaged: bool,
    /// Whether no frames follow `frames`.
    pub(crate) is_to_end: bool,
}

/// Where decoding starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Start {
    /// At the start of the video.
    File,
    /// At a frame that the container lists as a keyframe.
    Seek,
}
