//! Pure: decides whether a proxy or an encoded subclip is rendered in pieces, and cuts it.

use protocol::id::GenerationId;
use protocol::media::probe::{Keyframes, Probe};
use protocol::media::{FrameRange, Ladder};
use protocol::preset::{EditCodec, Preset};

use super::pieces::{
    gop_and_segment, merge_middle, pieces, segment_count, shared_piece, split_last_segments,
};
use crate::Catalog;
use crate::library::video::Video;
use crate::render::scheduler::view::is_hardware;

/// A shorter file is one job, unless it has [`LONG_PIXELS`]. Its join would cost more than it saves.
const LONG_MS: u64 = 60_000;
/// The pixels in a minute of 1080p25.
const LONG_PIXELS: u64 = 1920 * 1080 * 25 * 60;

impl Catalog {
    /// The pieces of a file with `frames` of `video`; empty if it is one job. Without a `preset`, it
    /// is a subclip in `encode` mode.
    pub(crate) fn plan_file(
        &self,
        video: &Video,
        frames: FrameRange,
        preset: Option<&Preset>,
    ) -> Vec<FrameRange> {
        let Some(probe) = video.probe.as_deref() else {
            return Vec::new();
        };
        let pool_workers = self.possible_pool_workers(video.id);
        let machines = self.permanent_renderers().count() as u64 + pool_workers;

        let is_split = self.level.renders_files_in_pieces()
            && machines > 1
            && self.can_join()
            && probe.video.random_access
            && !probe.is_audio()
            && !probe.is_still()
            && is_long(probe, frames)
            && !self.has_gpu_encoder_for(probe, preset);
        if !is_split {
            return Vec::new();
        }
        cut(
            probe,
            frames,
            machines,
            self.permanent_slots() + pool_workers,
        )
    }

    /// The pieces of the ladder, if the proxy `file` is to share their decode. It is empty if the
    /// ladder has only one. GPUs decode cheaply, so a cluster that mostly uses them doesn't share.
    pub(crate) fn plan_file_like_ladder(
        &self,
        file: GenerationId,
        video: &Video,
        preset: Option<&Preset>,
    ) -> Option<Vec<FrameRange>> {
        let ladder = self.ladder_to_share(file)?;
        let pool_workers = self.possible_pool_workers(video.id);
        let uses_gpus = self.slots_with_gpus(pool_workers).is_some()
            || self.has_gpu_encoder_for(video.probe.as_deref()?, preset);

        let pieces = match ladder.pieces.as_slice() {
            [_] => &[],
            pieces => pieces,
        };
        (self.can_join() && !uses_gpus).then(|| pieces.to_vec())
    }

    fn can_join(&self) -> bool {
        self.permanent_members()
            .any(|node| !node.encoders.is_empty())
    }

    /// Whether a node could encode the file on its GPU. All pieces need the same H.264 parameter sets,
    /// so they are encoded with x264, and several nodes can be slower at that than one GPU.
    fn has_gpu_encoder_for(&self, probe: &Probe, preset: Option<&Preset>) -> bool {
        let suits_gpu = preset.map_or(!probe.video.hdr, |it| it.codec == EditCodec::H264Intra);
        let mut encoders = self.permanent_renderers().flat_map(|node| &node.encoders);
        suits_gpu && encoders.any(|name| is_hardware(name))
    }
}

fn is_long(probe: &Probe, frames: FrameRange) -> bool {
    let size = probe.video.coded;
    let pixels = u64::from(size.width) * u64::from(size.height);
    frames.len() >= probe.video.frame_rate.frames_in_ms(LONG_MS)
        || frames.len().saturating_mul(pixels) >= LONG_PIXELS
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
            for (start, machines) in [(0, 2), (7, 8), (100, 300)] {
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
        let is_long_at = |probe: &Probe, end| is_long(probe, FrameRange { start: 0, end });
        (probe.video.coded.width, probe.video.coded.height) = (640, 360);
        assert!(!is_long_at(&probe, 1799) && is_long_at(&probe, 1800));
        (probe.video.coded.width, probe.video.coded.height) = (3840, 2160);
        assert!(!is_long_at(&probe, 374) && is_long_at(&probe, 375));
    }
}
