//! Pure: decides whether an encoded file is rendered in pieces, and cuts it.
//!
//! The scheduler puts the plan into a command, so the figures can change without a format level.

use std::collections::BTreeSet;

use protocol::file::{Output, Spec};
use protocol::id::GenerationId;
use protocol::media::probe::{Keyframes, Probe};
use protocol::media::{FrameRange, Ladder};
use protocol::preset::EditCodec;

use super::pieces::{
    gop_and_segment, merge_middle, pieces, segment_count, shared_piece, split_last_segments,
};
use crate::cluster::node::Node;
use crate::library::video::Video;
use crate::render::file_pieces::SplitFile;
use crate::render::scheduler::view::is_hardware;
use crate::{Catalog, legacy};

/// The figures that decide whether a file is split, and whether it shares a ladder's decode.
pub(crate) struct Tuning {
    pub(crate) machines_min: u64,
    /// A shorter file is one job, unless it has `long_pixels`. Its join would cost more than it saves.
    pub(crate) long_ms: u64,
    pub(crate) long_pixels: u64,
    /// A proxy of a lower priority can make the ladder take this much longer.
    pub(crate) delay_max_percent: u64,
    // The costs of a pixel, in percent of that of encoding a pixel of a rendition.
    pub(crate) proxy_percent: u64,
    pub(crate) decoding_percent: u64,
    pub(crate) slow_decoding_percent: u64,
}

const TUNING: Tuning = Tuning {
    // One node gains no speed, but keeps the finished pieces when it restarts.
    machines_min: 1,
    long_ms: 60_000,
    long_pixels: 1920 * 1080 * 25 * 60,
    delay_max_percent: 20,
    proxy_percent: 100,
    decoding_percent: 30,
    slow_decoding_percent: 100,
};

type IsOnline<'a> = &'a dyn Fn(&Node) -> bool;

impl Catalog {
    pub(crate) fn tuning(&self) -> &'static Tuning {
        if self.level.stores_specs() {
            &TUNING
        } else {
            &legacy::files::TUNING
        }
    }

    /// The pieces of the queued `file`; `None` if it is one job, or has been split. The nodes
    /// at `far_sites` have reported that they reach the origin through another site.
    pub(crate) fn plan_split(
        &self,
        file: GenerationId,
        is_online: IsOnline<'_>,
        far_sites: &BTreeSet<&str>,
    ) -> Option<SplitFile> {
        let (generation, _) = self.splittable(file)?;
        let (video, spec) = (self.video(generation.video)?, self.spec_of(file)?);
        let is_copy = matches!(spec.output, Output::Copy(_));
        if is_copy || !self.can_join() || (spec.is_proxy && self.is_on_location(video, far_sites)) {
            return None;
        }

        let frames = *generation.pieces.first()?;
        let pieces = self
            .plan_file_like_ladder(file, video, &spec, is_online)
            .unwrap_or_else(|| self.plan_file(video, frames, &spec, is_online));
        let plan = SplitFile { file, pieces };
        // Earlier format levels take the ladder's pieces unchecked.
        let is_valid = plan.covers(frames) || !self.level.stores_specs();
        (plan.pieces.len() > 1 && is_valid).then_some(plan)
    }

    /// The pieces of a file with `frames` of `video`; empty if it is one job.
    pub(crate) fn plan_file(
        &self,
        video: &Video,
        frames: FrameRange,
        spec: &Spec,
        is_online: IsOnline<'_>,
    ) -> Vec<FrameRange> {
        let probe = video.probe.as_deref().filter(|probe| {
            probe.video.random_access
                && !probe.is_audio()
                && !probe.is_still()
                && is_long(probe, frames, self.tuning())
                && !(suits_gpu(probe, spec) && self.has_gpu_encoder(is_online))
        });
        let Some(probe) = probe else {
            return Vec::new();
        };

        let pool_workers = self.possible_pool_workers(video.id);
        let machines = self.permanent_renderers().count() as u64 + pool_workers;
        if machines < self.tuning().machines_min {
            return Vec::new();
        }
        let slots = self.permanent_slots() + pool_workers;
        cut(probe, frames, machines, slots)
    }

    /// The pieces of the ladder, if the proxy `file` is to share their decode. GPUs decode cheaply, so
    /// a cluster that mostly uses them doesn't share.
    fn plan_file_like_ladder(
        &self,
        file: GenerationId,
        video: &Video,
        spec: &Spec,
        is_online: IsOnline<'_>,
    ) -> Option<Vec<FrameRange>> {
        let ladder = self.ladder_to_share(file)?;
        let pool_workers = self.possible_pool_workers(video.id);
        let prefers_gpus = self.slots_with_gpus(pool_workers).is_some()
            || suits_gpu(video.probe.as_deref()?, spec);

        let uses_gpus = prefers_gpus && self.has_gpu_encoder(is_online);
        (!uses_gpus).then(|| ladder.pieces.clone())
    }

    fn can_join(&self) -> bool {
        self.permanent_members()
            .any(|node| !node.encoders.is_empty())
    }

    fn has_gpu_encoder(&self, is_online: IsOnline<'_>) -> bool {
        let has_one = |node: &Node| node.encoders.iter().any(|name| is_hardware(name));
        self.permanent_renderers()
            .any(|node| has_one(node) && is_online(node))
    }

    /// Whether `video` is at a site with one rendering node, across a link from the origin. Pieces
    /// would be no faster there, and the file would come back over the link after its join.
    fn is_on_location(&self, video: &Video, far_sites: &BTreeSet<&str>) -> bool {
        self.home_site(video).is_some_and(|home| {
            let origin_sites = self.origin_sites();
            let is_declared_far = !origin_sites.is_empty() && !origin_sites.contains(&home);
            let renderers = self.permanent_members().filter(|it| it.slots > 0);

            (is_declared_far || far_sites.contains(home))
                && renderers.filter(|node| node.site == home).count() == 1
                && self.pools().all(|pool| pool.site != home)
        })
    }
}

/// Whether a GPU could encode the file. All pieces need the same H.264 parameter sets, so they are
/// encoded with x264, and several nodes can be slower at that than one GPU.
fn suits_gpu(probe: &Probe, spec: &Spec) -> bool {
    let preset = spec.preset();
    preset.map_or(!probe.video.hdr, |it| it.codec == EditCodec::H264Intra)
}

fn is_long(probe: &Probe, frames: FrameRange, tuning: &Tuning) -> bool {
    let size = probe.video.coded;
    let pixels = u64::from(size.width) * u64::from(size.height);
    frames.len() >= probe.video.frame_rate.frames_in_ms(tuning.long_ms)
        || frames.len().saturating_mul(pixels) >= tuning.long_pixels
}

/// Cuts `frames` like a ladder with the default segments, and moves the cuts to keyframes.
fn cut(probe: &Probe, frames: FrameRange, machines: u64, slots: u64) -> Vec<FrameRange> {
    let (gop, segment_frames) = gop_and_segment(&Ladder::default(), probe.video.frame_rate);
    let (segment, shortest) = (u64::from(segment_frames), u64::from(gop));
    let segments = segment_count(frames.len(), segment, shortest);

    let per_piece = shared_piece(segments, machines);
    let mut relative = pieces(frames.len(), segment_frames, per_piece, shortest);
    split_last_segments(&mut relative, (0..segments).map(|number| number * segment));

    let mut starts = vec![frames.start];
    for piece in merge_middle(&relative, segment_frames, slots)
        .iter()
        .skip(1)
    {
        let mut start = frames.start + piece.start;
        // At a variable frame rate, the keyframes have the source's own frame numbers.
        if !probe.video.variable_frame_rate {
            start = nearest_keyframe(&probe.found.keyframes, start, segment / 2);
        }
        if starts.last().is_some_and(|last| *last < start) && start < frames.end {
            starts.push(start);
        }
    }
    if starts.len() < 2 {
        return Vec::new();
    }

    let ends = starts.iter().skip(1).chain([&frames.end]);
    let range = |(&start, &end): (&u64, &u64)| FrameRange { start, end };
    starts.iter().zip(ends).map(range).collect()
}

/// The keyframe at which a piece should start instead of `frame`, so that it decodes no frame of the
/// piece before it. A long video lists only some keyframes, and those can be too far away.
fn nearest_keyframe(keyframes: &Keyframes, frame: u64, tolerance: u64) -> u64 {
    if keyframes.longest_gap <= 1 {
        return frame;
    }

    let listed = keyframes.frames.iter().copied().map(u64::from);
    let nearest = listed.min_by_key(|keyframe| keyframe.abs_diff(frame));
    let reach = tolerance.max(keyframes.longest_gap);
    nearest
        .filter(|keyframe| keyframe.abs_diff(frame) <= reach)
        .unwrap_or(frame)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::plan::tests::probe;

    /// A source with 30 frames per second.
    fn source(seconds: u32, gop: usize) -> Probe {
        let mut probe = probe();
        let frames = seconds * 30;
        probe.video.frames = frames.into();
        probe.found.keyframes = Keyframes::of((0..frames).step_by(gop).collect(), frames.into());
        probe
    }

    #[test]
    fn pieces_cover_the_range_and_start_at_keyframes() {
        for (seconds, gop) in [(61, 1), (90, 12), (600, 250), (3600, 600), (36_000, 30)] {
            let probe = source(seconds, gop);
            for (start, machines) in [(0, 1), (0, 2), (7, 8), (100, 300)] {
                let end = probe.video.frames - start;
                let pieces = cut(&probe, FrameRange { start, end }, machines, machines);

                assert!((2..=1030).contains(&pieces.len()), "{seconds} s");
                assert_eq!(
                    (pieces[0].start, pieces[pieces.len() - 1].end),
                    (start, end)
                );
                assert!(pieces.iter().all(|piece| !piece.is_empty()));
                assert!(pieces.windows(2).all(|pair| pair[0].end == pair[1].start));
                let is_keyframe = |piece: &FrameRange| piece.start.is_multiple_of(gop as u64);
                assert!(seconds > 3600 || pieces[1..].iter().all(is_keyframe));
            }
        }
    }

    #[test]
    fn a_file_is_long_by_its_duration_or_its_pixels() {
        let mut probe = source(3600, 30);
        let is_long_at = |probe: &Probe, end| is_long(probe, FrameRange { start: 0, end }, &TUNING);
        (probe.video.coded.width, probe.video.coded.height) = (640, 360);
        assert!(!is_long_at(&probe, 1799) && is_long_at(&probe, 1800));
        (probe.video.coded.width, probe.video.coded.height) = (3840, 2160);
        assert!(!is_long_at(&probe, 374) && is_long_at(&probe, 375));
    }
}
