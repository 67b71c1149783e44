//! Pure: cuts a video into segments, and into pieces that nodes render separately.

use protocol::media::{FrameRange, FrameRate, Ladder};

use super::narrow;

/// Segments per piece. Fewer would cost more seeks in the source and more restarts of rate control;
/// more would leave nodes idle at the end, and lose more work when a node fails.
const SEGMENTS_PER_PIECE: u64 = 2;
/// Number of single-segment pieces at the beginning of a video, so that playback can start early.
/// From format level 3 there are as many at the end, so that all cores are busy until then.
const SHORT_PIECES: u64 = 2;
/// Target number of pieces per rendering node, if the video is long enough: with fewer, some nodes
/// would be idle while others render their last piece.
const PIECES_PER_NODE: u64 = 4;
/// Maximum number of pieces per video; longer videos get longer pieces.
const PIECES_MAX: u64 = 1024;
/// Maximum number of segments in a piece that is made longer for GPUs or for a lazy video.
const SEGMENTS_PER_MERGED_PIECE: u64 = 8;

/// The lengths of a GOP and of a segment, in frames. A segment is a whole number of GOPs.
pub(super) fn gop_and_segment(ladder: &Ladder, rate: FrameRate) -> (u32, u32) {
    /// This limit is far above any realistic GOP length. It keeps the segment length, a multiple of
    /// the GOP, within 32 bits.
    const GOP_FRAMES_MAX: u64 = 1 << 20;
    const GOPS_MAX: u64 = 1 << 10;

    let gop = rate.frames_in_ms(ladder.gop_ms.into()).min(GOP_FRAMES_MAX);
    let target = rate.frames_in_ms(ladder.segment_ms.into());
    let gops = ((target + gop / 2) / gop).clamp(1, GOPS_MAX);
    (narrow(gop), narrow(gop * gops))
}

/// Returns the segment length in frames for a video that `nodes` nodes render together. Short
/// videos get shorter segments, because a piece cannot be smaller than a segment.
pub(super) fn shared_segment(frames: u64, gop: u32, segment: u32, nodes: u64) -> u32 {
    if nodes < 2 {
        return segment;
    }
    let gop = gop.max(1);
    let gops = frames.div_ceil(gop.into());
    let target = gops.div_ceil(nodes.saturating_mul(PIECES_PER_NODE));
    narrow(target.saturating_mul(gop.into())).clamp(gop, segment.max(gop))
}

/// Returns the number of segments per piece for a video with `segments` segments that `nodes` nodes
/// render together.
pub(super) fn shared_piece(segments: u64, nodes: u64) -> u64 {
    if nodes < 2 {
        return SEGMENTS_PER_PIECE;
    }
    (segments / nodes.saturating_mul(PIECES_PER_NODE)).clamp(1, SEGMENTS_PER_PIECE)
}

/// Cuts `frames` into pieces of whole segments; the last may be shorter. A remainder of fewer than
/// `shortest` frames is added to the piece before it.
pub(super) fn pieces(
    frames: u64,
    segment_frames: u32,
    segments_per_piece: u64,
    shortest: u64,
) -> Vec<FrameRange> {
    let segment = u64::from(segment_frames.max(1));
    let segments = segment_count(frames, segment, shortest);
    let per_piece = segments_per_piece
        .max(segments.div_ceil(PIECES_MAX))
        .clamp(1, segments.max(1));
    let short = if per_piece == SEGMENTS_PER_PIECE && segments > per_piece {
        SHORT_PIECES.min(segments)
    } else {
        0
    };
    let count = short + (segments - short).div_ceil(per_piece);
    let start = |number: u64| {
        let before = number.min(short) + number.saturating_sub(short).saturating_mul(per_piece);
        before.saturating_mul(segment)
    };
    (0..count)
        .map(|number| FrameRange {
            start: start(number),
            end: match number + 1 {
                next if next == count => frames,
                next => start(next),
            },
        })
        .collect()
}

/// The number of segments in `frames`. A remainder of fewer than `shortest` frames isn't one.
pub(super) fn segment_count(frames: u64, segment: u64, shortest: u64) -> u64 {
    let tail = frames % segment;
    match frames / segment {
        full if full > 0 && tail < shortest => full,
        full => full + u64::from(tail > 0),
    }
}

/// Makes each of the last segments a piece by itself, unless the video is a single piece.
pub(super) fn split_last_segments(
    pieces: &mut Vec<FrameRange>,
    segment_starts: impl DoubleEndedIterator<Item = u64>,
) {
    if pieces.len() < 2 {
        return;
    }
    for (_, start) in (0..SHORT_PIECES).zip(segment_starts.rev()) {
        let position = pieces.partition_point(|piece| piece.end <= start);
        if let Some(piece) = pieces.get_mut(position).filter(|piece| piece.start < start) {
            let end = std::mem::replace(&mut piece.end, start);
            pieces.insert(position + 1, FrameRange { start, end });
        }
    }
}

/// Makes the first GOP of a video a piece and a segment by itself: it renders in a fraction of the
/// time, so playback can start early.
pub(super) fn split_first_gop(mut pieces: Vec<FrameRange>, gop_frames: u32) -> Vec<FrameRange> {
    let gop = u64::from(gop_frames);
    if let [first, _, ..] = &mut pieces[..]
        && first.len() > gop
    {
        first.start = gop;
        pieces.insert(0, FrameRange { start: 0, end: gop });
    }
    pieces
}

/// Merges pieces in the middle of a video whose pieces spend much of their time starting: a GPU
/// starts its driver again for each one, and the piece of a lazy video has little to encode.
///
/// A merged piece is at most a third as long as the video before it, so playback still starts
/// early. It is also at most half of one slot's share of the rest (guided self-scheduling), so
/// fast and slow slots finish at about the same time.
pub(super) fn merge_middle(
    pieces: &[FrameRange],
    segment_frames: u32,
    slots: u64,
) -> Vec<FrameRange> {
    let frames = pieces.last().map_or(0, |piece| piece.end);
    let longest = |start: u64| {
        (u64::from(segment_frames) * SEGMENTS_PER_MERGED_PIECE)
            .min(start / 3)
            .min((frames - start) / (2 * slots.max(1)))
    };
    let mut merged: Vec<FrameRange> = Vec::new();
    for piece in pieces {
        match merged.last_mut() {
            Some(last) if piece.end - last.start <= longest(last.start) => last.end = piece.end,
            _ => merged.push(*piece),
        }
    }
    merged
}

/// Like `split_first_gop`, but for a copied source, which can only be cut at its own keyframes.
pub(super) fn add_early_cut(
    mut cuts: Vec<u64>,
    entries: &[u32],
    gop: u64,
    shortest: u64,
) -> Vec<u64> {
    if let [_, second, ..] = cuts[..] {
        let fits = |key: &u64| *key >= gop && key.saturating_add(shortest) <= second;
        if let Some(key) = entries.iter().copied().map(u64::from).find(fits) {
            cuts.insert(1, key);
        }
    }
    cuts
}

/// Like `pieces`, but for segments that begin at `cuts`.
pub(super) fn pieces_between(
    cuts: &[u64],
    frames: u64,
    segments_per_piece: u64,
) -> Vec<FrameRange> {
    let segments = cuts.len() as u64;
    // Reuse `pieces` by treating each segment as one frame, and then convert the result back to
    // real frames.
    pieces(segments, 1, segments_per_piece, 0)
        .into_iter()
        .map(|run| {
            let at = |segment: u64| {
                let cut = usize::try_from(segment).ok().and_then(|n| cuts.get(n));
                cut.copied().unwrap_or(frames)
            };
            FrameRange {
                start: at(run.start),
                end: at(run.end),
            }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::plan::tests::rate;

    #[test]
    fn segments_are_whole_gops_at_every_rate() {
        for (num, den, expected) in [
            (24000, 1001, (48, 144)),
            (25, 1, (50, 150)),
            (30000, 1001, (60, 180)),
            (60, 1, (120, 360)),
            (1, 10, (1, 1)),
        ] {
            let got = gop_and_segment(&Ladder::default(), rate(num, den));
            assert_eq!(got, expected, "{num}/{den}");
        }
        let (gop, segment) = gop_and_segment(&Ladder::default(), rate(u32::MAX, 1));
        assert_eq!(segment % gop, 0);
    }

    #[test]
    fn pieces_cover_all_frames_in_whole_segments() {
        for frames in [1, 149, 150, 151, 1800, 1_000_003] {
            for per_piece in [1, 2, 7, u64::MAX] {
                let pieces = pieces(frames, 150, per_piece, 13);
                assert_eq!(pieces.first().unwrap().start, 0);
                assert_eq!(pieces.last().unwrap().end, frames);
                assert!(pieces.len() <= 1024);
                assert!(pieces.iter().all(|p| p.start % 150 == 0 && !p.is_empty()));
                assert!(pieces.windows(2).all(|w| w[0].end == w[1].start));
            }
        }
        assert_eq!(pieces(1800, 150, u64::MAX, 13).len(), 1);
        let starts: Vec<u64> = pieces(1800, 150, 2, 13).iter().map(|p| p.start).collect();
        assert_eq!(starts, [0, 150, 300, 600, 900, 1200, 1500]);
    }

    #[test]
    fn the_first_piece_is_one_gop_where_there_are_several() {
        let ends = |frames| {
            let pieces = split_first_gop(pieces(frames, 150, 2, 13), 50);
            pieces.iter().map(|piece| piece.end).collect::<Vec<_>>()
        };
        assert_eq!(ends(1200), [50, 150, 300, 600, 900, 1200]);
        assert_eq!(ends(300), [300]);
        assert_eq!(ends(40), [40]);
        assert_eq!(split_first_gop(pieces(700, 50, 2, 13), 50)[0].end, 50);
    }

    #[test]
    fn pieces_for_gpus_are_long_only_in_the_middle() {
        let usual = split_first_gop(pieces(90_000, 150, 2, 13), 50);
        let merged = merge_middle(&usual, 150, 4);
        assert_eq!(merged[..6], usual[..6]);
        assert_eq!(merged[merged.len() - 8..], usual[usual.len() - 8..]);
        assert!(merged.windows(2).all(|pair| pair[0].end == pair[1].start));
        assert_eq!(merged.iter().map(|piece| piece.len()).max(), Some(1200));
        assert!(merged.len() < usual.len() / 2);
        assert_eq!(merge_middle(&usual, 150, 100), usual, "too few to share");
    }

    #[test]
    fn a_copy_gets_a_short_first_segment_at_an_early_keyframe() {
        let check = |cuts: &[u64], entries: &[u32]| add_early_cut(cuts.to_vec(), entries, 50, 13);
        assert_eq!(check(&[0, 150, 300], &[0, 25, 75, 150]), [0, 75, 150, 300]);
        assert_eq!(check(&[0, 150, 300], &[0, 140, 150]), [0, 150, 300]);
        assert_eq!(check(&[0], &[0, 75]), [0]);
    }

    #[test]
    fn a_short_tail_joins_the_previous_piece() {
        let ends = |frames| {
            let pieces = pieces(frames, 150, 2, 13);
            pieces.iter().map(|piece| piece.end).collect::<Vec<_>>()
        };
        assert_eq!(ends(600), [150, 300, 600]);
        assert_eq!(ends(612), [150, 300, 612]);
        assert_eq!(ends(613), [150, 300, 600, 613]);
        assert_eq!(ends(5), [5]);
        assert_eq!(ends(312), [312]);
    }

    #[test]
    fn a_short_video_has_pieces_for_all_nodes() {
        let count = |frames: u64, nodes| {
            let segment = shared_segment(frames, 60, 180, nodes);
            let per_piece = shared_piece(frames.div_ceil(segment.into()), nodes);
            (segment, pieces(frames, segment, per_piece, 15).len())
        };
        // One minute at 30 frames per second.
        assert_eq!(count(1800, 1), (180, 6), "one node");
        assert_eq!(count(1800, 2), (180, 10));
        assert_eq!(count(1800, 4), (120, 15));
        assert_eq!(count(1800, 50), (60, 30), "at least one GOP");
        // An hour is long enough without shorter segments.
        assert_eq!(count(108_000, 4), (180, 301));
        assert_eq!(count(1, u64::MAX), (60, 1));
    }

    #[test]
    fn pieces_of_a_copy_begin_where_its_segments_do() {
        let cuts: Vec<u64> = (0..7).map(|n| n * 190).collect();
        let starts: Vec<u64> = pieces_between(&cuts, 1300, 2)
            .iter()
            .map(|p| p.start)
            .collect();
        assert_eq!(starts, [0, 190, 380, 760, 1140]);
        let one = pieces_between(&[0], 100, 2);
        assert_eq!((one.len(), one[0].end), (1, 100));
    }
}
