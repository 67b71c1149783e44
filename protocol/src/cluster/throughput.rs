//! Pure: the rendering speeds that a node has measured, by kind of work and source.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::probe::VideoTrack;

/// Where the video of a job is processed. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[repr(u8)]
pub enum Processor {
    Cpu = 0,
    /// A GPU runs as many of the stages as it can.
    Gpu = 1,
}

/// The jobs whose speed is measured. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Product {
    Piece = 0,
    Subclip = 1,
    Proxy = 2,
}

/// Sources that render at a similar speed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
pub struct SourceKind {
    pub codec: String,
    pub bit_depth: u8,
    pub is_hdr: bool,
    /// Whether it has more pixels than 2K.
    pub is_large: bool,
}

impl SourceKind {
    pub fn of(video: &VideoTrack) -> Self {
        let pixels = u64::from(video.display.width) * u64::from(video.display.height);
        Self {
            codec: video.codec.clone(),
            bit_depth: video.bit_depth,
            is_hdr: video.hdr,
            is_large: pixels > 2048 * 1152,
        }
    }
}

/// The recent speed of one slot.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Throughput {
    pub product: Product,
    pub source: SourceKind,
    pub processor: Processor,
    /// In the unit of the scheduler's estimate of a job's work, including the start of the worker.
    pub megapixels_per_s: u32,
}

/// Maximum number of speeds in a status report; the most recently measured ones are kept.
pub const THROUGHPUTS_MAX: usize = 24;
