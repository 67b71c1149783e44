//! Pure: what a GPU can do, as found by its trial, and what a node reports about it.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::Resolution;
use crate::worker::Encoder;

/// One GPU and the stages that passed its trial. A chip is one `Gpu`, even if several GStreamer
/// plug-ins can drive it.
///
/// It passes only between a node and its workers. To keep a stage off the GPU, the node removes
/// that stage from the copy that it gives to a worker.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Gpu {
    /// Name of its device file, such as `nvidia0` or `renderD128`.
    pub id: String,
    /// Model or driver name, for messages.
    pub name: String,
    pub api: Api,
    /// The value of `CUDA_VISIBLE_DEVICES` that selects only this GPU, if CUDA sees several. Its
    /// workers must start with that value, and its elements have the names that it has there.
    pub cuda_device: Option<String>,
    /// Its H.264 encoder.
    pub encoder: Option<GpuEncoder>,
    pub decoders: Vec<Decoder>,
    pub filters: Filters,
    /// Why the GPU or one of its stages can't be used, and what to do, in full sentences.
    pub problems: Vec<String>,
}

impl Gpu {
    /// Whether any stage passed its trial.
    pub fn is_usable(&self) -> bool {
        self.encoder.is_some() || !self.decoders.is_empty()
    }
}

/// The interface through which GStreamer drives a GPU.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Api {
    Nvidia,
    Va,
}

#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct GpuEncoder {
    pub kind: Encoder,
    /// Name of its GStreamer element.
    pub element: String,
    /// Number of sessions that could be open at once. NVIDIA's limit applies to the whole machine.
    pub sessions: u16,
    /// Whether it answers a keyframe request with an IDR frame. If not, it can only encode with a
    /// fixed keyframe interval.
    pub keyframes_on_request: bool,
}

/// A kind of source that a GPU decodes.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Decoder {
    /// As in [`crate::media::probe::VideoTrack`], such as `hevc`, 10 and `4:2:0`.
    pub codec: String,
    pub bit_depth: u8,
    pub chroma: String,
    pub size_max: Resolution,
    /// Name of its GStreamer element.
    pub element: String,
}

/// The GStreamer elements that process raw frames on a GPU; `None` if a stage failed its trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Filters {
    pub scale: Option<String>,
    /// Scales 10-bit frames, and converts them to 8 bits.
    pub scale_10_bit: Option<String>,
    pub rotate: Option<String>,
    pub deinterlace: Option<String>,
}

/// The stages of a task that run on its GPU.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "stages are independent")]
pub struct Stages {
    pub decode: bool,
    pub deinterlace: bool,
    pub rotate: bool,
    pub scale: bool,
    /// Number of encoder sessions; 0 if the task encodes in software.
    pub sessions: u16,
}

/// The result of rendering one sample source on a GPU and in software.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Comparison {
    /// Description of the source, such as `HEVC 10-bit HDR`.
    pub source: String,
    /// The stages that ran on the GPU, such as `decode`.
    pub stages: Vec<String>,
    pub frames: u32,
    pub gpu_ms: u64,
    pub software_ms: u64,
    /// Why rendering failed or how the results differ; `None` if they match.
    pub problem: Option<String>,
}

/// The state of a GPU in a node's status report.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct GpuStatus {
    pub id: String,
    pub name: String,
    pub state: GpuState,
    /// Number of jobs that it can run at once, in addition to the node's slots; 0 unless it is
    /// available.
    pub slots: u16,
    /// Name of the encoder's element, if it is in use.
    pub encoder: Option<String>,
    /// The sources that it decodes, for display, such as `HEVC 10-bit`.
    pub decodes: Vec<String>,
    /// The other stages that it runs, for display, such as `scale`.
    pub filters: Vec<String>,
    pub problems: Vec<String>,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[repr(u8)]
pub enum GpuState {
    Available = 0,
    /// Another program is using it.
    Busy = 1,
    /// It failed repeatedly, and will be tested again later.
    Disabled = 2,
    /// No stage passed the trial.
    Unusable = 3,
}
