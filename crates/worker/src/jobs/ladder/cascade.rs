//! Pure: the part of a pipeline that scales the top rendition's frames down, and encodes them.
//!
//! Each rendition is scaled from the one above it. That costs less than scaling each from the source,
//! and looks the same with a sharp filter. A GPU has a second cascade for its encoder, and frames
//! cross the bus at most once in each direction.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::media::probe::Colour;
use protocol::media::{FrameRate, Rendition, Resolution};

use crate::base::pipeline::{
    Pipeline, app_sink, branch, chain, element, marker, queue, raw_video, retag,
};
use crate::encode::encoder::{self, KeyframeInterval};
use crate::jobs::gpu::elements::Scaler;
use crate::jobs::thumbnails::sprites;
use crate::stage::{JPEG, Settings};

/// Four frames are enough for the encoders to run in parallel. x264 buffers its own look-ahead, and
/// the branches never join again, so they cannot deadlock.
pub(crate) const QUEUED_FRAMES: u32 = 4;

/// Where frames are. They are I420 in system memory, and NV12 on a GPU.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Memory {
    Gpu,
    System,
}

/// A `tee` with frames at the size of a rendition.
#[derive(Debug, Clone, Copy)]
struct Tap {
    tee: usize,
    memory: Memory,
    /// Position of the rendition in the ladder.
    step: usize,
}

/// A pipeline that grows as renditions are added, from the largest to the smallest.
#[derive(Debug)]
pub(crate) struct Cascade<'a> {
    pipeline: Pipeline,
    ladder: &'a [Rendition],
    colour: Colour,
    rate: FrameRate,
    scaler: Option<Scaler<'a>>,
    /// Every `tee` so far. The first has the top rendition's frames.
    taps: Vec<Tap>,
    /// The input of the last encoder.
    last: Tap,
}

impl<'a> Cascade<'a> {
    /// Starts with the elements that make the frames of the first rendition of `ladder`.
    pub(crate) fn new(
        (frames, memory): (Pipeline, Memory),
        ladder: &'a [Rendition],
        colour: Colour,
        rate: FrameRate,
        scaler: Option<Scaler<'a>>,
    ) -> Self {
        let top = Tap {
            tee: 0,
            memory,
            step: 0,
        };
        Self {
            pipeline: chain![frames, element("tee").named(tee(0))],
            ladder,
            colour,
            rate,
            scaler,
            taps: vec![top],
            last: top,
        }
    }

    /// Encodes rendition `step` of the ladder in software, to sink `index`.
    pub(crate) fn add_software(
        &mut self,
        index: usize,
        step: usize,
        keys: KeyframeInterval,
        threads: u16,
    ) {
        let rendition = &self.ladder[step];
        let encoder = encoder::software(index, rendition, keys.every(rendition.step()), threads);
        let tap = self.tap(Memory::System, step);
        self.add(index, tap, encoder);
    }

    /// Like [`Self::add_software`]. Without a scaler on the GPU, `encoder` uploads its own frames.
    pub(crate) fn add_hardware(&mut self, index: usize, step: usize, encoder: Pipeline) {
        if self.scaler.is_some() {
            let tap = self.tap(Memory::Gpu, step);
            self.add(index, tap, encoder);
        } else {
            let tap = self.tap(Memory::System, step);
            let convert = self.stage(step, VideoFormat::Nv12);
            self.add(index, tap, chain![convert, encoder]);
        }
    }

    /// Takes thumbnails of `size` for sink `index` from the last rendition, which is almost free.
    pub(crate) fn add_thumbnails(&mut self, index: usize, size: Resolution) {
        let from = self.last;
        let scaler = self.scaler.filter(|_| from.memory == Memory::Gpu);
        let settings = Settings::scale(self.colour, size, VideoFormat::I420).with_colour(JPEG);

        self.pipeline.push(chain![
            branch(tee(from.tee)),
            marker(sprites::FILTER),
            queue(QUEUED_FRAMES),
            scaler.map(|scaler| scaler.download(self.ladder[from.step].resolution)),
            settings.element(),
            app_sink(index, QUEUED_FRAMES),
        ]);
    }

    pub(crate) fn finish(self) -> Pipeline {
        self.pipeline
    }

    fn add(&mut self, index: usize, from: Tap, encoder: Pipeline) {
        let rendition = &self.ladder[from.step];
        let fewer_frames = (rendition.step() > 1).then(|| {
            let rate = raw_video().with("framerate", rendition.frame_rate(self.rate));
            chain![marker(thinner(index)), retag(rate)]
        });

        self.last = from;
        self.pipeline.push(chain![
            branch(tee(from.tee)),
            queue(QUEUED_FRAMES),
            fewer_frames,
            encoder,
            app_sink(index, 8),
        ]);
    }

    /// A `tee` with frames in `memory` at the size of rendition `step`.
    fn tap(&mut self, memory: Memory, step: usize) -> Tap {
        let smallest = self.taps.iter().rfind(|tap| tap.memory == memory).copied();
        let mut tap = smallest.unwrap_or_else(|| self.transfer(memory, step));

        while tap.step < step {
            let next = tap.step + 1;
            let [from, to] = [tap.step, next].map(|step| self.ladder[step].resolution);
            let scale = match self.scaler.filter(|_| memory == Memory::Gpu) {
                _ if from == to => {
                    tap.step = next;
                    continue;
                }
                Some(scaler) => scaler.scale(from, to),
                None => self.stage(next, VideoFormat::I420),
            };
            tap = self.extend(tap, scale, memory, next);
        }
        tap
    }

    /// Starts the cascade in `memory`, whose first rendition is `step`.
    fn transfer(&mut self, memory: Memory, step: usize) -> Tap {
        if memory == Memory::Gpu {
            let upload = self.scaler.map(|it| it.upload(self.ladder[0].resolution));
            let elements = chain![self.stage(0, VideoFormat::Nv12), upload];
            return self.extend(self.taps[0], elements, memory, 0);
        }

        // Scale on the GPU for as long as possible, so that the download is small.
        let from = self.tap(Memory::Gpu, step);
        let download = self
            .scaler
            .map(|it| it.download(self.ladder[step].resolution));
        let elements = chain![download, self.stage(step, VideoFormat::I420)];
        self.extend(from, elements, memory, step)
    }

    /// Adds `elements` to `from`, and returns the `tee` at their end.
    fn extend(&mut self, from: Tap, elements: Pipeline, memory: Memory, step: usize) -> Tap {
        let tap = Tap {
            tee: self.taps.len(),
            memory,
            step,
        };
        self.taps.push(tap);

        self.pipeline.push(chain![
            branch(tee(from.tee)),
            queue(QUEUED_FRAMES),
            elements,
            element("tee").named(tee(tap.tee)),
        ]);
        tap
    }

    /// Gives frames in system memory `format`, and the size of rendition `step`.
    fn stage(&self, step: usize, format: VideoFormat) -> Pipeline {
        let settings = Settings::scale(self.colour, self.ladder[step].resolution, format);
        settings.element().into()
    }
}

/// The element at which frames are dropped for a rendition with a reduced frame rate.
pub(super) fn thinner(index: usize) -> String {
    format!("thinner{index}")
}

fn tee(number: usize) -> String {
    format!("tee{number}")
}
