//! On-demand segments cover the video, start at keyframes and cross no boundary of the parent.

use catalog::Catalog;
use catalog::render::generation::Generation;
use catalog::render::on_demand::{Stream, keyframes, segments};
use protocol::format_level::FormatLevel;
use protocol::id::GenerationId;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use testkit::world::{at_ms, probe, video_id};

use super::TOP;

fn planned(frames: u64, entries: &[u32]) -> (Generation, Probe) {
    let mut probe = probe(1920, 1080, frames, true);
    probe.video.random_access = true;
    probe.web.entries = entries.to_vec();
    let id = GenerationId::derived(at_ms(0), 1, 0);
    let plan = Catalog::at_level(FormatLevel::THIRD).plan(id, video_id(1), at_ms(0), &probe);
    (plan.expect("it has frames"), probe)
}

fn ends(frames: u64, entries: &[u32], stream: Stream) -> Vec<u64> {
    let (parent, probe) = planned(frames, entries);
    let segments = segments(&parent, &probe, stream);
    segments.iter().map(|segment| segment.end).collect()
}

#[test]
fn a_short_tail_joins_the_last_segment() {
    assert_eq!(ends(162, &[], TOP), [50, 100, 162]);
    assert_eq!(ends(163, &[], TOP), [50, 100, 150, 163]);
    assert_eq!(ends(1, &[], TOP), [1]);
    assert_eq!(ends(312, &[], Stream::Audio), [150, 312]);
    assert_eq!(ends(313, &[], Stream::Audio), [150, 300, 313]);
    assert!(ends(313, &[], Stream::Video(3)).is_empty());
    let (parent, probe) = planned(162, &[]);
    let (start, end) = (100, 162);
    assert_eq!(
        keyframes(&parent, &probe, FrameRange { start, end }),
        [100, 150]
    );
}

#[test]
fn a_copy_is_cut_at_the_keyframes_of_its_source() {
    let entries: Vec<u32> = (0..10).map(|number| number * 30).collect();
    assert_eq!(ends(300, &entries, TOP), [60, 120, 150, 210, 270, 300]);
    assert_eq!(ends(300, &entries, Stream::Audio), [60, 150, 300]);
}

#[test]
fn segments_agree_with_the_pieces_for_every_length() {
    for frames in 1..1000 {
        for interval in [0, 1, 7, 29, 50, 83, 150] {
            let last = u32::try_from(frames).unwrap();
            let entries: Vec<u32> = match interval {
                0 => Vec::new(),
                _ => (0..last).step_by(interval).collect(),
            };
            let (parent, probe) = planned(frames, &entries);
            for (stream, pieces) in [(TOP, &parent.pieces), (Stream::Audio, &parent.audio)] {
                let all = segments(&parent, &probe, stream);
                assert_eq!((all[0].start, all[all.len() - 1].end), (0, frames));
                assert!(all.windows(2).all(|pair| pair[0].end == pair[1].start));
                let starts = pieces.iter().map(|piece| piece.start);
                for start in starts.chain(parent.cuts.iter().copied()) {
                    assert!(
                        all.iter().any(|it| it.start == start),
                        "{frames} {interval}"
                    );
                }
                let keys = |range: &FrameRange| keyframes(&parent, &probe, *range);
                assert!(all.iter().all(|it| keys(it).first() == Some(&it.start)));
                assert!(all.iter().flat_map(keys).eq(pieces.iter().flat_map(keys)));
            }
        }
    }
}
