//! Pure: plans the renditions of an image sequence, in short pieces that stay put as it grows.

use protocol::failure::Failure;
use protocol::id::{GenerationId, VideoId};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition, SHORTEST_SEGMENT_MS};
use protocol::time::Timestamp;

use super::pieces::segment_count;
use super::{narrow, units_in_order};
use crate::Catalog;
use crate::render::generation::{Generation, UnitState};

const GOP_MS: u64 = 1000;
/// An update decodes every frame of its piece, so frames of at least `LARGE_PIXELS` get a shorter
/// GOP. It must stay above [`SHORTEST_SEGMENT_MS`].
const LARGE_GOP_MS: u64 = 600;
const LARGE_PIXELS: u64 = 1920 * 1080;
/// A new plan has at most this many pieces. A sequence can grow to `GROWTH` times as many before
/// its pieces get longer, which renders all of it again.
const PIECES: u64 = 256;
const GROWTH: u64 = 4;
/// Maximum number of GOPs in a segment.
const SEGMENT_GOPS: u64 = 4;

impl Catalog {
    /// Plans a generation with all units pending. It keeps the pieces of `published` if it can.
    pub(crate) fn plan_sequence(
        &self,
        id: GenerationId,
        video: VideoId,
        at: Timestamp,
        probe: &Probe,
        published: Option<&Generation>,
    ) -> Result<Generation, Failure> {
        let mut planned = self.plan_inputs_for_one_node().plan(id, video, at, probe)?;
        let (rate, frames) = (probe.video.frame_rate, probe.video.frames);
        let step = planned.renditions.iter().map(Rendition::step).max();
        let size = probe.video.coded;
        let is_large = u64::from(size.width) * u64::from(size.height) >= LARGE_PIXELS;
        let gop = rate.frames_in_ms(if is_large { LARGE_GOP_MS } else { GOP_MS });
        let gop = gop.next_multiple_of(step.unwrap_or(1).into());
        let before = published.filter(|it| u64::from(it.gop_frames) == gop && it.pieces.len() > 1);
        let before = before.and_then(|it| it.pieces.first()).map(|it| it.len());
        let length = before
            .filter(|length| frames <= length * PIECES * GROWTH)
            .unwrap_or_else(|| piece_length(frames, gop));
        let segment = length.min(gop * SEGMENT_GOPS);
        let segments = segment_count(frames, segment, rate.frames_in_ms(SHORTEST_SEGMENT_MS));
        let count = segments.div_ceil(length / segment);
        let piece = |number: u64| FrameRange {
            start: number * length,
            end: match number + 1 {
                next if next == count => frames,
                next => next * length,
            },
        };
        planned.pieces = (0..count).map(piece).collect();
        (planned.gop_frames, planned.segment_frames) = (narrow(gop), narrow(segment));
        let units = units_in_order(&planned).into_iter();
        planned.units = units.map(|unit| (unit, UnitState::Pending)).collect();
        Ok(planned)
    }
}

fn piece_length(frames: u64, gop: u64) -> u64 {
    let mut length = gop;
    while length.saturating_mul(PIECES) < frames {
        length *= GROWTH;
    }
    length
}
