//! Pure: decides which stages of a file run on a GPU. The frame stage always runs on the CPU.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::file::{CopyMode, Output};
use protocol::gpu::{Api, Decoder, Gpu, GpuEncoder, Stages};
use protocol::media::Resolution;
use protocol::media::probe::Probe;
use protocol::preset::EditCodec;
use protocol::subclip::check_smart_render;
use protocol::worker::{FileTask, Step};

use super::plan::size;
use crate::base::pipeline::Pipeline;
use crate::decode::elements::{Error, is_progressive};
use crate::encode::encoder::supports_size;
use crate::jobs::gpu::{elements, plan};

/// The GPU's element for each stage; `None` if the stage runs on the CPU.
#[derive(Debug, Default)]
pub(super) struct GpuPlan<'a> {
    decoder: Option<(Api, &'a Decoder)>,
    scale: Option<&'a str>,
    pub(super) encoder: Option<&'a GpuEncoder>,
}

impl<'a> GpuPlan<'a> {
    pub(super) fn new(task: &FileTask, gpu: &'a Gpu) -> Self {
        if check_task(task).is_err() {
            return Self::default();
        }
        let video = &task.probe.video;
        let decoder = plan::decoder(video, gpu, false).ok();

        // The scaler outputs 4:2:0, so it would discard half the chroma of a 4:2:2 source.
        let scales = task.preset().is_some_and(|preset| {
            let keeps_chroma = video.chroma == "4:2:0" || preset.codec == EditCodec::H264Intra;
            let size = preset.size(video);
            keeps_chroma && size.is_ok_and(|size| size != video.coded && size == size.even())
        });
        let scaled = decoder.filter(|_| scales);

        Self {
            decoder: decoder.map(|decoder| (gpu.api, decoder)),
            scale: scaled.and_then(|decoder| plan::scaler(gpu, decoder)),
            encoder: encoder(task, gpu).ok(),
        }
    }

    /// Decodes to system memory, scaled to `size` if there is a scaler; `None` without a decoder.
    pub(super) fn decoder(
        &self,
        probe: &Probe,
        size: Resolution,
    ) -> Result<Option<Pipeline>, Error> {
        let describe =
            |(api, decoder)| elements::proxy_decoder(api, decoder, self.scale, probe, size);
        self.decoder.map(describe).transpose()
    }
}

/// The stages of `task` that would run on `gpu`.
pub(crate) fn stages(task: &FileTask, gpu: &Gpu) -> Stages {
    let plan = GpuPlan::new(task, gpu);
    Stages {
        decode: plan.decoder.is_some(),
        scale: plan.scale.is_some(),
        sessions: plan.encoder.is_some().into(),
        ..Stages::default()
    }
}

/// Why `gpu` doesn't encode `task`; empty if it does.
///
/// # Errors
/// Why no stage of such a task runs on a GPU.
pub(crate) fn unused_because(task: &FileTask, gpu: &Gpu) -> Result<&'static str, &'static str> {
    check_task(task).map(|()| encoder(task, gpu).err().unwrap_or_default())
}

fn check_task(task: &FileTask) -> Result<(), &'static str> {
    const NO_VIDEO: &str = "this job encodes no video";

    let video = &task.probe.video;
    Err(match &task.spec.output {
        _ if task.probe.is_audio() || matches!(task.step, Step::Audio | Step::Join) => NO_VIDEO,
        Output::Copy(CopyMode::Instant | CopyMode::Gops) => NO_VIDEO,
        Output::Preset(preset) if preset.codec.is_review() => "review files are encoded with x264",
        Output::Preset(preset) if !preset.codec.is_master() => return Ok(()),
        Output::Preset(_) | Output::Copy(CopyMode::Original) => {
            "master codecs need the precision of the software scaler"
        }
        Output::Copy(CopyMode::Smart) if check_smart_render(video).is_ok() => {
            "only x264 and x265 can match the frames that a smart subclip copies"
        }
        _ if video.hdr => "an HDR subclip has 10 bits, and the GPU encodes only 8",
        _ if task.step != Step::Whole => "all pieces of a subclip need the same encoder",
        Output::Copy(CopyMode::Smart) | Output::H264 => return Ok(()),
    })
}

/// The encoder of `gpu` for `task`, or the reason why there is none.
fn encoder<'a>(task: &FileTask, gpu: &'a Gpu) -> Result<&'a GpuEncoder, &'static str> {
    let (video, preset) = (&task.probe.video, task.preset());
    if preset.is_some_and(|preset| preset.codec != EditCodec::H264Intra) {
        return Err("the GPU encodes only H.264");
    }
    if task.step != Step::Whole {
        return Err("all pieces of a file need the same encoder");
    }
    if preset.is_some() && !is_progressive(video) {
        return Err("a proxy stays interlaced, and the GPU encodes only progressive video");
    }
    if !size(video, preset).is_ok_and(supports_size) {
        return Err("the GPU's encoder doesn't support the file's frame size");
    }
    plan::available_encoder(gpu)
}
