//! Transport streams whose programme tables change or are missing.

use std::fs;

use protocol::media::programme::Programme;

use super::outputs::{Source, warns};
use super::{MPEG2, X264};
use crate::first_or_all;
use crate::render::probe;

const MPEG4: &str = " -c:v mpeg4 -q:v 2 -g 30 -sc_threshold 1000000000";

#[test]
fn a_stream_without_a_seek_index_is_not_searched_again() {
    let found = probe(&Source::new("in.ts", MPEG4).path).expect("accepted");
    assert!(found.found.seeking.index.is_empty());
    assert_eq!(found.found.programme, Programme::Stable);
}

#[test]
fn a_change_of_pids_is_recorded() {
    let moved = Source::new("in.ts", &format!("{MPEG4} -mpegts_start_pid 512"));
    let moved = fs::read(&moved.path).expect("it was generated");
    let source = Source::new("in.ts", MPEG4).changed(|bytes| {
        let mut packets = (0..bytes.len()).step_by(188).skip(bytes.len() / 376);
        let table = packets.find(|at| bytes[*at..].starts_with(b"G\x40\0"));
        let table = table.expect("the tables are repeated");
        [&bytes[..table], &moved[table..]].concat()
    });
    let found = source.check(&(0..60).collect::<Vec<_>>());
    assert_eq!(found.found.programme, Programme::Rewritten);
}

#[test]
fn a_stream_without_tables_plays() {
    const PAT: [u8; 2] = [0x40, 0];
    const PMT: [u8; 2] = [0x50, 0];
    let cases = [
        (X264, "mp2", [PAT, PMT]),
        (MPEG2, "ac3", [PMT, PMT]),
        (X264, "aac", [PAT, PAT]),
    ];
    for (video, audio, missing) in first_or_all(1, cases) {
        let source = Source::new("in.ts", &format!(" {video} -c:a {audio}")).changed(|bytes| {
            let kept = bytes
                .chunks(188)
                .filter(|it| !missing.contains(&[it[1], it[2]]));
            kept.flatten().copied().collect()
        });
        let found = source.check(&(0..60).collect::<Vec<_>>());
        assert_eq!(found.audio[0].codec, audio);
        assert_eq!(warns(&found, "(PMT)"), missing.contains(&PMT), "{audio}");
    }
}

#[test]
fn a_stream_without_a_pcr_plays_in_sync() {
    const PCR_FLAG: u8 = 0x10;
    const PMT: [u8; 2] = [0x50, 0];
    // The file's table names the video PID for the PCR, and a guessed table names the null PID.
    let cases = [(X264, "aac", true), (MPEG2, "mp2", false)];
    for (video, audio, has_table) in first_or_all(1, cases) {
        let source = Source::new("in.ts", &format!(" {video} -c:a {audio}")).changed(|bytes| {
            let kept = bytes.chunks(188).filter(|it| has_table || it[1..3] != PMT);
            let without_pcr = kept.flat_map(|packet| {
                let mut packet = packet.to_vec();
                if packet[3] & 0x20 != 0 && packet[4] > 0 {
                    packet[5] &= !PCR_FLAG;
                }
                packet
            });
            without_pcr.collect()
        });
        let found = source.check(&(0..60).collect::<Vec<_>>());
        assert_eq!(found.found.programme, Programme::Rewritten);
        assert_eq!(found.audio[0].codec, audio);
    }
}
