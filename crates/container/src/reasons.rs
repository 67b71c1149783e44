//! Tests the reasons that the parsers give for damaged files, and that healthy files have none.

use std::fmt::{Debug, Display};
use std::io::{self, Cursor, Read, Seek, SeekFrom};

use protocol::media::{FrameRange, FrameRate};

use crate::dv::Dv;
use crate::fuzz::{boxed, mxf_file, small_file, transport_stream, words};
use crate::mp4::cut::Cut;
use crate::mp4::layout::Layout;
use crate::mp4::moov::Moov;
use crate::mp4::movie::Movie;
use crate::mp4::random_access::FrameIndex;
use crate::mp4::write::{Brand, FileLayout};
use crate::mxf_op_atom::{Atom, ESSENCE};
use crate::pcm_file::PcmFile;
use crate::pcm_file::tests::{chunk, format, wave};
use crate::programme::audio::Listing;
use crate::seek::{Window, mxf, mxf_tables, ts};
use crate::{Error, OnSkip, join, matroska, track_list};

#[track_caller]
fn check<T: Debug>(result: Result<T, impl Display>, expected: &str) {
    match result {
        Ok(value) => panic!("{value:?} instead of: {expected}"),
        Err(error) => assert_eq!(error.to_string(), expected),
    }
}

/// The reasons that `parse` passes to its callback.
fn skipped<T>(parse: impl FnOnce(OnSkip<'_>) -> T) -> Vec<String> {
    let mut reasons = Vec::new();
    parse(&mut |error| reasons.push(error.to_string()));
    reasons
}

fn size(bytes: &[u8]) -> u64 {
    bytes.len() as u64
}

/// `bytes` with `new` at the offset `at`.
fn changed(bytes: &[u8], at: usize, new: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    bytes[at..at + new.len()].copy_from_slice(new);
    bytes
}

/// The content of the `moov` box of [`small_file`], with `new` at `offset` from the type of the
/// first box `kind`.
fn moov_with(kind: &[u8], offset: usize, new: &[u8]) -> Vec<u8> {
    let file = small_file();
    let find = |kind: &[u8]| file.windows(4).position(|window| window == kind).unwrap();
    changed(&file, find(kind) + offset, new).split_off(find(b"moov") + 4)
}

#[test]
fn an_mp4_index_is_refused_with_the_name_of_its_box() {
    let required = |file: &[u8]| {
        Layout::scan(&mut Cursor::new(file), size(file))
            .unwrap()
            .required_moov()
    };
    check(
        required(&small_file()[..100]),
        "there is no complete `moov` box, and the `mdat` box at byte 16 lacks 324 bytes",
    );
    check(
        required(&small_file()[..424]),
        "there is no `moov` box, and the valid boxes end at byte 424",
    );
    check(
        Moov::read(&mut Cursor::new([]), &(0..1 << 30)),
        "the `moov` box has 1073741824 bytes, but the limit is 268435456",
    );

    check(
        Movie::parse(&moov_with(b"mvhd", 0, b"free")),
        "the `mvhd` box is missing",
    );
    check(
        Movie::parse(&boxed(*b"mvhd", &[&[0; 6]])),
        "the `mvhd` box is truncated",
    );
    check(
        Movie::parse(&boxed(*b"cmov", &[&boxed(*b"dcom", &[b"adec"])])),
        "the `moov` box can't be decompressed: the compression method `adec` is not supported",
    );
}

#[test]
fn skipped_mp4_tracks_and_tables_are_named() {
    let reasons =
        |moov: Vec<u8>| skipped(|on_skip| Movie::parse(&moov).unwrap().report_skipped(on_skip));

    assert_eq!(reasons(moov_with(b"mvhd", 0, b"mvhd")), [""; 0]);
    assert_eq!(
        reasons(moov_with(b"mdhd", 0, b"free")),
        ["`trak` box 1: the `mdhd` box is missing"]
    );
    assert_eq!(
        reasons(moov_with(b"stco", 8, &words(&[9]))),
        ["track 1: the `stco` table declares 9 entries, but has 4"]
    );
    assert_eq!(
        reasons(moov_with(b"stts", 0, b"free")),
        ["track 1: the `stts` table is missing or empty"]
    );
    assert_eq!(
        reasons(moov_with(b"elst", 8, &words(&[3]))),
        ["track 1: the `elst` box is truncated"]
    );
}

#[test]
fn an_mp4_track_that_cannot_be_indexed_or_cut_is_named() {
    let faster = moov_with(b"elst", 32, &words(&[0x2_0000]));
    let movie = Movie::parse(&faster).unwrap();
    check(
        FrameIndex::of(movie.video().unwrap(), movie.timescale),
        "track 1: the edit list repeats or reorders samples, or changes their speed",
    );

    let without_entry = moov_with(b"stsd", 0, b"free");
    let movie = Movie::parse(&without_entry).unwrap();
    let cut = Cut::of(&movie, 15, FrameRange { start: 7, end: 9 }).unwrap();
    let error = FileLayout::of(&cut, Brand::Mp4, None).unwrap_err();
    assert_eq!(error.to_string(), "its index is damaged");
    assert_eq!(error.detail(), "track 1: the `stsd` box is missing");
}

fn mxf_tracks() -> mxf::Tracks<'static> {
    mxf::Tracks {
        rate: FrameRate::new(1, 1).unwrap(),
        video_number: 1,
        video_codec: "mpeg2",
        is_intra: false,
        audio: Vec::new(),
    }
}

#[test]
fn damaged_mxf_essence_and_tables_are_located() {
    /// The offset of the second frame's key.
    const SECOND: usize = 210;
    let walk = |file: &[u8], on_skip: OnSkip<'_>| {
        mxf::window(
            &mut Cursor::new(file),
            0..size(file),
            0..3,
            &mxf_tracks(),
            on_skip,
        )
    };
    let points =
        |file: &[u8]| mxf_tables::points(&mut Cursor::new(file), size(file), 3, &mxf_tracks());
    let file = mxf_file();
    let without_key = changed(&file, SECOND, &[0; 16]);
    let without_header = changed(&file, SECOND + 17, &[9; 30]);

    assert_eq!(skipped(|on_skip| walk(&file, on_skip).unwrap()), [""; 0]);
    assert_eq!(
        skipped(|on_skip| walk(&without_key, on_skip).unwrap()),
        ["the 68 bytes at byte 210 are not a valid KLV packet or frame"]
    );
    check(
        walk(&file[..SECOND + 20], &mut drop),
        "the KLV packet at byte 210 lacks 27 bytes",
    );

    check(points(&file[..SECOND]), "the file has no random index pack");
    check(
        points(&without_header),
        "index entry 1: the video element at byte 210 doesn't start with a frame header",
    );

    assert_eq!(
        skipped(|on_skip| crate::mxf::facts(&file[..105], on_skip)),
        ["the first 105 bytes have no material package"]
    );
    assert_eq!(
        skipped(|on_skip| crate::mxf::facts(b"RIFF", on_skip)),
        [""; 0]
    );
}

#[test]
fn only_an_op_atom_file_is_blamed_for_its_essence() {
    let read = |file: &[u8]| Atom::read(&mut Cursor::new(file), size(file));
    let partition = changed(&mxf_file()[..105], 17 + 76, &[0x10]);
    let with_frame =
        |frame: [u8; 4]| [&partition[..], &ESSENCE[0], &[0x15, 0, 0, 0, 4], &frame].concat();

    assert!(read(&mxf_file()).unwrap().is_none());
    check(
        read(&partition),
        "the OP-Atom file has no essence before byte 105",
    );
    check(
        read(&with_frame([9; 4])),
        "the essence at byte 122 has an unknown codec",
    );
    check(
        read(&with_frame([0, 0, 1, 0xb3])),
        "the file has no usable index table segment",
    );
}

fn ts_window(file: &mut (impl Read + Seek), audio_codec: &str) -> Result<Window, Error> {
    let streams = ts::Streams {
        packet_bytes: 188,
        video_pid: 1,
        video_codec: "mpeg2",
        audio: vec![(2, audio_codec, None)],
    };
    ts::window(file, 0..6 * 188, &streams)
}

#[test]
fn damaged_transport_stream_packets_are_located() {
    let window = |at: usize, new: &[u8]| {
        ts_window(
            &mut Cursor::new(changed(&transport_stream(), at, new)),
            "aac",
        )
    };

    check(
        window(376, &[0]),
        "packet at byte 376: its sync byte or adaptation field is invalid",
    );
    check(
        window(379, &[0x15]),
        "packet at byte 376: the continuity counter jumps from 0 to 5",
    );
    check(
        window(379, &[0x91]),
        "packet at byte 376: a packet is flagged as damaged or scrambled",
    );
    check(
        window(382, &[9]),
        "packet at byte 376: a PES header is invalid",
    );

    let mut bad_audio = window(564 + 18, &[0]).unwrap();
    check(
        bad_audio.audio.remove(0),
        "audio PID 2: frame 1: its header is invalid or not supported",
    );
    let mut other_codec = ts_window(&mut Cursor::new(transport_stream()), "opus").unwrap();
    check(
        other_codec.audio.remove(0),
        "audio PID 2: the codec opus is not supported",
    );
}

#[test]
fn a_damaged_programme_table_is_reported_once() {
    let table = changed(&[0xff; 188], 0, &[0x47, 0x40, 0x20, 0x10, 0, 2, 0xb0, 13]);
    let reasons = |file: &[u8]| skipped(|on_skip| Listing::read(file, false, on_skip).unwrap());

    assert_eq!(reasons(&transport_stream()), [""; 0]);
    assert_eq!(
        reasons(&[transport_stream(), table.repeat(3)].concat()),
        ["programme map table at byte 1128: its checksum is wrong"]
    );
}

#[test]
fn an_io_error_is_kept() {
    struct Unplugged;

    impl Read for Unplugged {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            Err(io::ErrorKind::NotConnected.into())
        }
    }

    impl Seek for Unplugged {
        fn seek(&mut self, _: SeekFrom) -> io::Result<u64> {
            Ok(0)
        }
    }

    let errors = [
        ts_window(&mut Unplugged, "aac").unwrap_err(),
        matroska::frames(Unplugged, 100, &mut drop).unwrap_err(),
        Atom::read(&mut Unplugged, 100).unwrap_err(),
        Dv::read(&mut Unplugged, 100).unwrap_err(),
    ];
    for error in errors {
        assert!(matches!(error, Error::Io(error) if error.kind() == io::ErrorKind::NotConnected));
    }
}

#[test]
fn damaged_matroska_elements_are_located() {
    const TRACK_TYPE: usize = 22;
    const BLOCK_FLAGS: usize = 33;
    let file = [
        &b"\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\xff"[..],
        b"\x16\x54\xae\x6b\x88\xae\x86\xd7\x81\x01\x83\x81\x01",
        b"\x1f\x43\xb6\x75\xff\xa3\x85\x81\0\0\x80I",
    ]
    .concat();
    let frames =
        |file: &[u8], on_skip: OnSkip<'_>| matroska::frames(Cursor::new(file), size(file), on_skip);

    assert_eq!(
        skipped(|on_skip| frames(&file, on_skip).unwrap().unwrap()),
        [""; 0]
    );
    assert!(frames(b"RIFF", &mut drop).unwrap().is_none());
    assert!(
        frames(&changed(&file, TRACK_TYPE, &[2]), &mut drop)
            .unwrap()
            .is_none()
    );

    check(
        frames(&file[..33], &mut drop),
        "`SimpleBlock` at byte 28: it lacks 2 bytes",
    );
    check(
        frames(&changed(&file, BLOCK_FLAGS, &[0x82]), &mut drop),
        "`SimpleBlock` at byte 28: laced video is not supported",
    );
    check(
        frames(&changed(&file, BLOCK_FLAGS, &[0]), &mut drop),
        "the first video block is not a keyframe",
    );
    assert_eq!(
        skipped(|on_skip| frames(&[&file[..], &[0; 20]].concat(), on_skip)),
        ["the element header at byte 35 is invalid or truncated"]
    );
    check(
        track_list::matroska(&file[..20]),
        "the first 20 bytes have no complete `Tracks` element",
    );
}

#[test]
fn the_unusable_chunk_of_a_wav_or_aiff_file_is_named() {
    let read = |file: &[u8]| PcmFile::read(&mut Cursor::new(file), size(file), &mut drop);
    let with_format = |content: &[u8]| wave(b"RIFF", &[chunk(b"fmt ", content)]);
    let aiff = |common: &[u8]| [b"FORM\0\0\0\0AIFFCOMM\0\0\0\x12", common].concat();
    let common = [
        0, 2, 0, 0, 0, 5, 0, 16, 0x40, 0x0e, 0xac, 0x44, 0, 0, 0, 0, 0, 0,
    ];

    check(
        read(&with_format(&[1, 0])),
        "the `fmt ` chunk is missing or truncated",
    );
    check(
        read(&with_format(&format(1, 0, 16))),
        "the `fmt ` chunk declares 0 channels at 48000 Hz",
    );
    check(
        read(&with_format(&format(1, 2, 16))),
        "the `data` chunk is missing",
    );

    check(
        read(&aiff(&common[..9])),
        "the `COMM` chunk is missing or truncated",
    );
    check(
        read(&aiff(&changed(&common, 8, &[0, 0]))),
        "the `COMM` chunk has an invalid sample rate",
    );
    check(read(&aiff(&common)), "the `SSND` chunk is missing");
}

#[test]
fn ordinary_dv_is_not_an_error() {
    let read = |signal_type: u8| {
        let file = changed(&[0; 1000], 448, &[0x60, 0, 0, signal_type]);
        Dv::read(&mut Cursor::new(file), 1000)
    };

    assert!(read(0).unwrap().is_none());
    check(
        read(0x04),
        "the file has 1000 bytes, but one DV frame has 240000",
    );
    check(read(0x1e), "the DV signal type 0x1e is not supported");
}

#[test]
fn the_file_that_cannot_be_joined_is_named() {
    let take = |bytes: usize| {
        let chunks = [
            chunk(b"fmt ", &format(1, 1, 16)),
            chunk(b"data", &vec![1; bytes]),
        ];
        Cursor::new(wave(b"RIFF", &chunks))
    };
    check(
        join::wave::join(&mut [take(8), take(6)], &mut drop),
        "their lengths differ: file 2: it has 3 samples instead of 4",
    );

    let mut files = [small_file(), small_file()[..424].to_vec()].map(Cursor::new);
    check(
        join::mp4::join(&mut files, &mut drop),
        "one of them has no usable index: file 2: there is no `moov` box, and the valid boxes end at byte 424",
    );

    let mut files = [transport_stream(), transport_stream()].map(Cursor::new);
    check(
        join::ts::check(&mut files),
        "one does not start where the previous one ends: file 2: the continuity counter of PID 1 jumps",
    );

    check(
        join::op1a::join(&mut [Cursor::new(&mxf_file()[..105])]),
        "one of them is trimmed or edited: file 1: the first 105 bytes have no material package",
    );
}
