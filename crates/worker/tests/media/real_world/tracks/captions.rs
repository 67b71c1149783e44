//! Caption tracks in MOV and MXF files become subtitles.

use std::fs;
use std::path::{Path, PathBuf};

use super::{VIDEO, check_warning, cues, patch};
use crate::audio_files::made;

/// A pop-on caption that the fourth pair shows and the sixth erases.
const PAIRS: [[u8; 2]; 6] = [
    [0x94, 0x20],
    [0x94, 0x70],
    [0xc8, 0xe9],
    [0x94, 0x2f],
    [0x80, 0x80],
    [0x94, 0x2c],
];

fn pair(frame: usize) -> [u8; 2] {
    PAIRS.get(frame).copied().unwrap_or([0x80; 2])
}

/// A caption distribution packet with one triplet.
fn cdp(head: u8, [first, second]: [u8; 2]) -> Vec<u8> {
    vec![
        0x96, 0x69, 16, 0x3f, 0x43, 0, 0, 0x72, 0xe1, head, first, second, 0x74, 0, 0, 0,
    ]
}

fn boxed(kind: &str, content: &[u8]) -> Vec<u8> {
    let size = u32::try_from(8 + content.len()).expect("small");
    [&size.to_be_bytes()[..], kind.as_bytes(), content].concat()
}

/// A MOV file with a caption track, whose `samples` have equal sizes. ffmpeg muxes them as video.
fn mov(folder: &Path, codec: &str, rate: u32, samples: &[Vec<u8>]) -> PathBuf {
    let data = folder.join("samples");
    fs::write(&data, samples.concat()).expect("writable");
    let arguments = format!(
        "{VIDEO} -f rawvideo -pix_fmt rgba -s {}x1 -r {rate} -i {} -map 0 -map 1 -c:v:0 mpeg4 -c:v:1 copy",
        samples[0].len() / 4,
        data.display()
    );
    let path = made(folder, "a.mov", &arguments);

    let mut bytes = fs::read(&path).expect("generated");
    for (anchor, offset, text) in [("mhlr", 4, "clcp"), ("stsd", 16, codec)] {
        let at = bytes
            .windows(4)
            .rposition(|window| window == anchor.as_bytes());
        bytes[at.expect(anchor) + offset..][..4].copy_from_slice(text.as_bytes());
    }
    fs::write(&path, bytes).expect("writable");
    path
}

/// An MXF file with an ST 436 track that has one packet per frame. ffmpeg muxes it as audio.
fn mxf(folder: &Path, options: &str, ids: [u8; 2], payload: fn(usize) -> Vec<u8>) -> PathBuf {
    const FRAME_BYTES: usize = 2 * 1920;
    let mut bytes = Vec::new();
    for frame in 0..25 {
        let payload = payload(frame);
        let size = u8::try_from(payload.len()).expect("small");
        bytes.extend([
            0,
            1,
            0,
            9,
            1,
            4,
            0,
            size + 3,
            0,
            0,
            0,
            20,
            0,
            0,
            0,
            1,
            ids[0],
            ids[1],
            size,
        ]);
        bytes.extend(payload);
        bytes.resize((frame + 1) * FRAME_BYTES, 0);
    }
    let data = folder.join("elements");
    fs::write(&data, bytes).expect("writable");
    let arguments = format!("{VIDEO} -f s16le -ar 48000 -i {} {options}", data.display());
    let path = made(folder, "a.mxf", &arguments);

    // Change the track number, essence container, data definition and descriptor.
    patch(&path, &[0x16, 1, 3, 0], &[0x17, 1, 2, 0]);
    patch(&path, &[3, 1, 2, 6, 3, 0], &[3, 1, 2, 0x0e, 0, 0]);
    patch(&path, &[1, 3, 2, 2, 2, 0, 0, 0], &[1, 3, 2, 2, 3]);
    patch(&path, &[1, 1, 1, 0x47, 0], &[1, 1, 1, 0x5c]);
    path
}

#[track_caller]
fn check(path: &Path, label: &str, cue: &str) {
    let found = check_warning(path, "");
    assert_eq!(cues(path, &found), [cue]);
    assert_eq!(found.subtitles[0].label.as_deref(), Some(label));
}

#[test]
fn quicktime_captions_become_subtitles() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();

    // Apple stores the pairs of consecutive frames in one sample.
    let path = mov(folder, "c608", 1, &[boxed("cdat", PAIRS.as_flattened())]);
    check(&path, "Captions CC1", "0 100-167 Hi");

    let triplets = PAIRS.map(|[first, second]| vec![0xfc, first, second, 0]);
    check(
        &mov(folder, "c608", 25, &triplets),
        "Captions CC1",
        "0 120-200 Hi",
    );

    let packets = PAIRS.map(|pair| boxed("ccdp", &cdp(0xfd, pair)));
    check(
        &mov(folder, "c708", 25, &packets),
        "Captions CC3",
        "0 120-200 Hi",
    );
}

#[test]
fn st_436_captions_become_subtitles() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = mxf(folder.path(), "-bf 2", [0x61, 1], |frame| {
        cdp(0xfc, pair(frame))
    });
    check(&path, "Captions CC1", "0 120-200 Hi");

    let path = mxf(folder.path(), "", [0x61, 2], |frame| {
        [&[0x8c][..], &pair(frame)].concat()
    });
    check(&path, "Captions CC1", "0 120-200 Hi");
}

#[test]
fn other_ancillary_subtitles_are_named_but_camera_metadata_is_not() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (ids, warning) in [
        ([0x61, 1], "(CEA-708)"),
        ([0x43, 2], "(teletext)"),
        ([0x43, 5], ""),
    ] {
        let path = mxf(folder.path(), "", ids, |_| cdp(0xff, [2, 0x21]));
        assert!(check_warning(&path, warning).subtitles.is_empty());
    }
}
