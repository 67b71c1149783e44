//! Tests which files are linked, and which are waited for.

use super::*;

const FRAME: u64 = 3600;

fn file<'a>(path: &'a str, content: Content<'a>) -> File<'a> {
    File {
        path,
        size_bytes: 1000,
        content,
    }
}

fn content(format: u64, timestamps: Option<(u64, u64)>) -> Content<'static> {
    Content::Video(Edges {
        ends: Ends { format, timestamps },
        frame_ticks: FRAME,
    })
}

fn video(path: &str) -> File<'_> {
    file(path, content(1, None))
}

/// The files of each recording in the order in which a worker reads them.
fn groups(files: &[File<'_>]) -> Vec<Vec<usize>> {
    let flat = |parts: Vec<Part>| {
        let parts = parts.into_iter();
        parts
            .flat_map(|part| std::iter::once(part.video).chain(part.audio))
            .collect()
    };
    recordings(files, true).into_iter().map(flat).collect()
}

#[test]
fn chapters_are_linked_by_their_names() {
    for pair in [
        ["DCIM/GX010123.MP4", "DCIM/GX020123.MP4"],
        ["GOPR0123.MP4", "GP010123.MP4"],
        [
            "BPAV/CLPR/709_0001_01/709_0001_01.MP4",
            "BPAV/CLPR/709_0001_02/709_0001_02.MP4",
        ],
        [
            "CLIPS001/AA0001/AA000101.MXF",
            "CLIPS001/AA0001/AA000102.MXF",
        ],
        [
            "CLIPS001/A001C001_200101AB_CANON01.MXF",
            "CLIPS001/A001C001_200101AB_CANON02.MXF",
        ],
    ] {
        assert_eq!(groups(&pair.map(video)), [[0, 1]], "{pair:?}");
        let other_format = [video(pair[0]), file(pair[1], content(2, None))];
        assert_eq!(groups(&other_format), [[0], [1]], "{pair:?}");
    }
}

#[test]
fn separate_takes_are_not_linked() {
    for pair in [
        ["GX010123.MP4", "GX010124.MP4"],
        ["GX010123.MP4", "GX030123.MP4"],
        ["A/GX010123.MP4", "B/GX020123.MP4"],
        ["A001/A001_01.MXF", "A001/A001_02.MXF"],
        ["CLIPS001/AA0001.MXF", "CLIPS001/AA0002.MXF"],
        ["XDROOT/Clip/C0001.MXF", "XDROOT/Clip/C0002.MXF"],
        ["00000.MTS", "00001.MTS"],
        ["é.mp4", "GXé0123.MP4"],
    ] {
        let groups = groups(&pair.map(video));
        assert!(groups.iter().all(|group| group.len() == 1), "{pair:?}");
    }
}

#[test]
fn avchd_files_are_linked_if_their_timestamps_run_on() {
    let is_linked = |first: (u64, u64), start: u64| {
        let files = [
            file("STREAM/00007.MTS", content(1, Some(first))),
            file("STREAM/00008.MTS", content(1, Some((start, start + FRAME)))),
        ];
        groups(&files).len() == 1
    };
    let long = (25 * FRAME, 500 * FRAME);
    assert!(is_linked(long, 501 * FRAME));
    assert!(is_linked(long, 498 * FRAME), "reordered frames");
    assert!(is_linked((WRAP - 90 * FRAME, WRAP - FRAME), 0), "wrapped");
    assert!(!is_linked(long, 25 * FRAME), "a new take");
    assert!(!is_linked(long, 525 * FRAME), "a pause");
    assert!(!is_linked((25 * FRAME, 30 * FRAME), 25 * FRAME), "short");
}

#[test]
fn only_a_tiny_undecodable_avchd_file_is_linked() {
    let mut files = [video("00000.MTS"), file("00001.MTS", Content::Undecodable)];
    assert_eq!(groups(&files), [[0, 1]]);
    files[1].size_bytes = TAIL_MAX_BYTES + 1;
    assert_eq!(groups(&files), [[0], [1]]);
}

#[test]
fn p2_clips_are_linked_by_metadata_and_followed_by_their_audio() {
    let metadata = |clip, links: &[(u64, u64)]| ClipMetadata {
        clip: Some(clip),
        links: links.to_vec(),
        audio_files: 1,
    };
    let (first, second) = (metadata(1, &[(1, 2)]), metadata(2, &[]));
    let mut files = [
        video("CONTENTS/VIDEO/0001AB.MXF"),
        video("CONTENTS/VIDEO/0002CD.MXF"),
        file("CONTENTS/AUDIO/0001AB00.MXF", Content::Stored),
        file("CONTENTS/AUDIO/0002CD00.MXF", Content::Stored),
        file("CONTENTS/CLIP/0001AB.XML", Content::Metadata(&first)),
        file("CONTENTS/CLIP/0002CD.XML", Content::Metadata(&second)),
    ];
    assert_eq!(groups(&files), [[0, 2, 1, 3]]);
    let circle = metadata(2, &[(2, 1)]);
    files[5].content = Content::Metadata(&circle);
    assert_eq!(groups(&files), [[0, 2, 1, 3]]);
    files[3].content = Content::Pending;
    assert_eq!(groups(&files), [vec![0, 2], vec![1]]);
}

#[test]
fn xdcam_clips_are_linked_by_their_take() {
    let clip = |clip| ClipMetadata {
        clip: Some(clip),
        ..ClipMetadata::default()
    };
    let (first, second) = (clip(1), clip(2));
    let take = ClipMetadata {
        links: vec![(1, 2)],
        ..ClipMetadata::default()
    };
    let files = [
        video("XDROOT/Clip/C0001.MXF"),
        video("XDROOT/Clip/C0002.MXF"),
        file("XDROOT/Clip/C0001M01.XML", Content::Metadata(&first)),
        file("XDROOT/Clip/C0002M01.XML", Content::Metadata(&second)),
        file("XDROOT/Take/T0001.SMI", Content::Metadata(&take)),
    ];
    assert_eq!(groups(&files), [[0, 1]]);
    assert_eq!(groups(&files[..4]), [[0], [1]]);
}

#[test]
fn a_file_waits_only_for_a_likely_neighbour() {
    let waits = |files: &[File<'_>], is_complete| recordings(files, is_complete)[0][0].is_waiting;
    let pending = |path| file(path, Content::Pending);
    assert!(!waits(&[video("GX010001.MP4")], false));
    assert!(waits(&[video("GX020001.MP4")], false));
    assert!(!waits(&[video("GX020001.MP4")], true));
    assert!(waits(
        &[video("GX010001.MP4"), pending("GX020001.MP4")],
        true
    ));
    let mut streams = [video("00000.MTS"), pending("00001.MTS")];
    assert!(!waits(&streams, false));
    streams[0].size_bytes = FULL_BYTES;
    assert!(waits(&streams, false));
}

#[test]
fn all_files_of_a_recording_share_a_folder() {
    for (path, folder) in [
        ("GX010007.MP4", ""),
        ("/day/T01_Tr1.WAV", "/day"),
        ("a/CONTENTS/VIDEO/0001AB.MXF", "a/CONTENTS"),
        ("a/CONTENTS/AUDIO/0001AB00.MXF", "a/CONTENTS"),
        ("é/XDROOT/Clip/C0001M01.XML", "é/XDROOT"),
        ("é/XDROOT/Take/T0001/T0001.SMI", "é/XDROOT"),
        ("CLPR/709_0001_02/709_0001_02.MP4", "CLPR"),
    ] {
        assert_eq!(recording_folder(path), folder, "{path}");
    }
}
