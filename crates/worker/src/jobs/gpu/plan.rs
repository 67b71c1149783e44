//! Pure: decides which stages of a task run on a GPU.
//!
//! Posters are always decoded in software. They need a single keyframe, which takes less time than
//! opening a GPU.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::gpu::{Api, Decoder, Gpu, GpuEncoder, Stages};
use protocol::media::probe::{Alpha, Colour, VideoTrack};
use protocol::media::{Rendition, Resolution, VideoCodec};
use protocol::worker::{LadderTask, Task};

use super::elements::{NV12, Scaler};
use crate::decode::colour;
use crate::decode::elements::is_progressive;
use crate::encode::encoder::{GOP_FRAMES_MAX, supports_size};
use crate::jobs::file;
use crate::source::codec;
use crate::stage::needs_tone_mapping;

/// Smallest width and height that every hardware decoder accepts.
const DECODER_SIDE_MIN: u32 = 144;

/// The stages of `task` that would run on `gpu`.
pub fn stages(task: &Task, gpu: &Gpu) -> Stages {
    match task {
        Task::Ladder(task) => LadderPlan::new(task, &task.renditions, gpu).stages(),
        Task::File(task) => file::gpu::stages(task, gpu),
        _ => Stages::default(),
    }
}

/// Why the source of `task` is not decoded on `gpu`, and if no stage runs there, why it is not
/// encoded there either. There is always a reason if [`stages`] is empty.
pub fn unused_because(task: &Task, gpu: &Gpu) -> Option<String> {
    let is_unused = stages(task, gpu) == Stages::default();
    let unused = |reason: &str| is_unused.then(|| format!("The GPU is not used because {reason}."));
    let (probe, deinterlaces, encoding) = match task {
        Task::Ladder(task) if !task.renditions.is_empty() => {
            (&task.probe, true, no_ladder_encoder(task, gpu))
        }
        Task::File(task) => match file::gpu::unused_because(task, gpu) {
            Ok(encoding) => (&task.probe, false, encoding),
            Err(reason) => return unused(reason),
        },
        Task::StringoutPiece(_) => {
            return unused("the pieces of a string-out are all encoded with x264");
        }
        _ => return unused("this job encodes no video"),
    };
    if probe.is_audio() {
        return unused("the source has no video");
    }
    let decoding = decoder(&probe.video, gpu, deinterlaces).err()?;
    let decoding = format!("The video is decoded in software because {decoding}.");
    Some(if is_unused {
        format!("{decoding} It is encoded in software because {encoding}.")
    } else {
        decoding
    })
}

/// The reason to give if `gpu` encodes no rendition of `task`.
fn no_ladder_encoder(task: &LadderTask, gpu: &Gpu) -> &'static str {
    let reason = ladder_encoder(task, gpu).err();
    reason.unwrap_or("no rendition is H.264 at a frame size that the GPU supports")
}

/// The encoder of `gpu` for the renditions of `task`, or the reason why there is none.
fn ladder_encoder<'a>(task: &LadderTask, gpu: &'a Gpu) -> Result<&'a GpuEncoder, &'static str> {
    let encoder = available_encoder(gpu)?;
    if encoder.keyframes_on_request || fixed_interval(task).is_some() {
        Ok(encoder)
    } else {
        Err("the GPU's encoder needs a short, fixed keyframe interval")
    }
}

pub(crate) fn available_encoder(gpu: &Gpu) -> Result<&GpuEncoder, &'static str> {
    let encoder = gpu.encoder.as_ref().filter(|encoder| encoder.sessions > 0);
    encoder.ok_or("the GPU has no encoder available")
}

/// The decoder of `gpu` for `video`, or the reason why there is none. Interlaced video is decoded
/// only if the task `deinterlaces` it and the GPU can do that too.
pub(crate) fn decoder<'a>(
    video: &VideoTrack,
    gpu: &'a Gpu,
    deinterlaces: bool,
) -> Result<&'a Decoder, String> {
    let codec = codec::VideoCodec::named(&video.codec).map_or(&*video.codec, |codec| codec.name);
    let size = video.coded;
    let format = (codec, video.bit_depth, &video.chroma);
    let mut decoders = gpu.decoders.iter();
    let found = decoders.find(|it| (&*it.codec, it.bit_depth, &it.chroma) == format);
    let found = found.ok_or_else(|| {
        let source = source_name(codec, video.bit_depth, &video.chroma);
        format!("the GPU has no decoder for {source}")
    })?;
    if video.alpha != Alpha::None {
        return Err("it has an alpha channel".to_owned());
    }
    let max = found.size_max;
    if size.width > max.width || size.height > max.height {
        return Err(format!(
            "{size} is too large for the GPU, which decodes up to {max}"
        ));
    }
    if size.width.min(size.height) < DECODER_SIDE_MIN {
        return Err(format!("{size} is too small for a hardware decoder"));
    }
    if size != size.even() {
        return Err(format!("its frame size, {size}, is odd"));
    }
    let filters = &gpu.filters;
    let has_deinterlacer =
        filters.deinterlace.is_some() && filters.scale.is_some() && video.bit_depth == 8;
    let deinterlaces = deinterlaces && video.geometry.is_identity();
    if is_progressive(video) || (deinterlaces && has_deinterlacer) {
        Ok(found)
    } else {
        Err("it is interlaced".to_owned())
    }
}

/// Name of a source format for messages, such as `HEVC 10-bit 4:2:2`.
pub(super) fn source_name(codec: &str, bit_depth: u8, chroma: &str) -> String {
    let codec = match codec {
        "h264" => "H.264".to_owned(),
        "prores" => "ProRes".to_owned(),
        "dnxhd" => "DNxHD".to_owned(),
        other => other.to_uppercase(),
    };
    format!("{codec} {bit_depth}-bit {chroma}")
}

/// The scaler of `gpu` for frames from one of its decoders.
pub(crate) fn scaler<'a>(gpu: &'a Gpu, decoder: &Decoder) -> Option<&'a str> {
    let scale = gpu.filters.scale.as_deref()?;
    match decoder.bit_depth {
        8 => Some(scale),
        _ => gpu.filters.scale_10_bit.as_deref(),
    }
}

/// Whether the colours of `video` must be converted. Only the CPU does that, because drivers differ
/// and all pieces of a video must match.
pub(super) fn needs_colour_conversion(video: &VideoTrack) -> bool {
    let codes = colour::complete(video);
    needs_tone_mapping(video) || codes.full_range || !matches!(codes.matrix, 1 | 5 | 6)
}

/// The GPU's element for each stage of a ladder; `None` if the stage runs on the CPU or is not
/// needed.
#[derive(Debug)]
pub(crate) struct LadderPlan<'a> {
    pub(super) api: Api,
    pub(crate) decoder: Option<&'a Decoder>,
    pub(super) deinterlace: Option<&'a str>,
    /// Scales the decoder's frames to the top rendition.
    pub(super) scale_source: Option<&'a str>,
    pub(super) rotate: Option<&'a str>,
    /// Scales the top rendition to the lower ones.
    scale: Option<&'a str>,
    /// The encoder of each rendition of the ladder.
    pub(crate) encoders: Vec<Option<&'a GpuEncoder>>,
}

impl<'a> LadderPlan<'a> {
    /// Plans for the whole `ladder`, so that a task with only some of its renditions encodes them
    /// in the same way.
    pub(crate) fn new(task: &LadderTask, ladder: &[Rendition], gpu: &'a Gpu) -> Self {
        let (video, filters) = (&task.probe.video, &gpu.filters);
        let encoders = encoders(task, ladder, gpu);
        let encodes = encoders.iter().any(Option::is_some);
        let decoder = decoder(video, gpu, true)
            .ok()
            .filter(|_| !ladder.is_empty());
        let scale = filters.scale.as_deref().filter(|_| encodes);
        // Only the CPU crops and mirrors, and it does so before the frames are scaled.
        let scale_source = decoder
            .filter(|_| video.geometry.is_identity())
            .and_then(|decoder| scaler(gpu, decoder));
        // Frames that are downloaded anyway are rotated on the CPU.
        let rotates =
            video.rotation != 0 && scale_source.is_some() && !needs_colour_conversion(video);
        let deinterlaces = decoder.is_some() && !is_progressive(video);
        Self {
            api: gpu.api,
            decoder,
            deinterlace: filters.deinterlace.as_deref().filter(|_| deinterlaces),
            scale_source,
            rotate: filters.rotate.as_deref().filter(|_| rotates),
            scale,
            encoders,
        }
    }

    /// The scaler for the renditions' frames, which have `colour`.
    pub(crate) fn scaler(&self, colour: Colour) -> Option<Scaler<'a>> {
        Some(Scaler {
            api: self.api,
            element: self.scale.or(self.scale_source)?,
            format: NV12,
            colour,
        })
    }

    pub(crate) fn stages(&self) -> Stages {
        let sessions = self.encoders.iter().flatten().count();
        let encodes_below_top = self.encoders.iter().skip(1).any(Option::is_some);
        Stages {
            decode: self.decoder.is_some(),
            deinterlace: self.deinterlace.is_some(),
            rotate: self.rotate.is_some(),
            scale: self.scale_source.is_some() || (self.scale.is_some() && encodes_below_top),
            sessions: u16::try_from(sessions).unwrap_or(u16::MAX),
        }
    }
}

/// Gives the encoder's sessions to the largest H.264 renditions, which cost most in software.
fn encoders<'a>(
    task: &LadderTask,
    ladder: &[Rendition],
    gpu: &'a Gpu,
) -> Vec<Option<&'a GpuEncoder>> {
    let encoder = ladder_encoder(task, gpu)
        .ok()
        .filter(|_| !task.probe.is_audio());
    let mut free = encoder.map_or(0, |encoder| encoder.sessions);
    let assign = |rendition: &Rendition| {
        let is_supported =
            rendition.codec == VideoCodec::H264 && supports_size(rendition.resolution);
        if !is_supported {
            return None;
        }
        free = free.checked_sub(1)?;
        encoder
    };
    ladder.iter().map(assign).collect()
}

/// The distance between the keyframes of `task`, if it is constant from the first frame on.
pub(crate) fn fixed_interval(task: &LadderTask) -> Option<u32> {
    let (start, end) = (task.frames.start, task.frames.end);
    let interval = match task.keys.as_slice() {
        [] => Some(u64::from(task.gop_frames)).filter(|gop| start.is_multiple_of(*gop))?,
        [_] => task.frames.len(),
        [first, second, ..] => second.checked_sub(*first)?,
    };
    let step = usize::try_from(interval).ok().filter(|step| *step > 0)?;
    let is_even = task.keys.is_empty() || (start..end).step_by(step).eq(task.keys.iter().copied());
    let interval = u32::try_from(interval).ok()?;
    (is_even && interval <= GOP_FRAMES_MAX).then_some(interval)
}

/// The sizes through which frames are scaled, ending with `to`. No step is larger than 2:1, because
/// `cudascale` takes one bilinear sample per pixel and would alias.
pub(super) fn scaling_steps(from: Resolution, to: Resolution) -> Vec<Resolution> {
    let halve = |side: u32, min: u32| side.div_ceil(2).next_multiple_of(2).max(min).max(2);
    let mut steps = Vec::new();
    let mut size = from;
    while size.width.div_ceil(2) > to.width.max(1) || size.height.div_ceil(2) > to.height.max(1) {
        size = Resolution {
            width: halve(size.width, to.width),
            height: halve(size.height, to.height),
        };
        steps.push(size);
    }
    if steps.last() != Some(&to) {
        steps.push(to);
    }
    steps
}
