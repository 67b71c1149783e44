//! Runs malformed input through the container parsers.
//!
//! They must not panic, hang or allocate excessive memory.

use std::io::Cursor;

use proptest::prelude::*;

use protocol::media::probe::VideoTrack;
use protocol::media::timecode::{Counting, Timecode};
use protocol::media::{FrameRange, FrameRate};

use super::first_gop::FrameType;
use super::first_packets::FirstPackets;
use super::frame_header::Parser;
use super::image_metadata::CodecSetup;
use super::mp4::cut::{Cut, TrackCut};
use super::mp4::excerpt::{Bounds, Excerpt};
use super::mp4::layout::Layout;
use super::mp4::movie::{Kind, Movie};
use super::mp4::random_access::FrameIndex;
use super::mp4::samples::{MAX_FRAMES, Presentation};
use super::mp4::write::{Brand, FileLayout, Start};
use super::mp4::{annex_b, fourcc, timed_text};
use super::seek::{SeekIndex, Track, mxf, mxf_tables, ts};
use super::timing::Timing;

/// Parses a file as the probe does. Returns the number of frames, so that the work is not optimised
/// away.
fn parse_file(file: &[u8]) -> usize {
    let size = file.len() as u64;
    let layout = Layout::scan(&mut Cursor::new(file), size).expect("memory can be read");
    let Some(range) = layout.moov else {
        return 0;
    };
    let range = usize::try_from(range.start).expect("in memory")
        ..usize::try_from(range.end).expect("in memory");
    parse_index(&file[range])
}

fn parse_index(moov: &[u8]) -> usize {
    let Ok(movie) = Movie::parse(moov) else {
        return 0;
    };
    movie.report_skipped(&mut drop);
    let mut frame_count = 0;
    assert!(movie.data_end() < u64::MAX || !movie.tracks.is_empty());
    assert!(timed_text::tracks(&movie).count() <= movie.tracks.len());
    for track in &movie.tracks {
        std::hint::black_box(timed_text::file_time(track, movie.timescale, i64::MIN));
        assert!(track.samples.iter().take(10_000).count() <= track.samples.count());
        if let Some(timecode) = movie.timecode_of(track) {
            assert_eq!(timecode.kind, Kind::Timecode);
        }
        // The probe rejects files whose samples extend past the end before it gets here.
        let fits = track.samples.data_end() <= 1 << 20;
        if fits && let Ok(shown) = Presentation::of(track, movie.timescale) {
            assert!(shown.starts.len() <= MAX_FRAMES);
            let timing = Timing::of(&shown.starts, shown.end, track.timescale, None);
            assert_eq!(timing.is_some(), !shown.starts.is_empty());
            frame_count += shown.starts.len();
            if let Ok(access) = FrameIndex::of(track, movie.timescale) {
                assert!(access.longest_gop() <= track.samples.count());
                let end = shown.starts.len() as u64;
                let span = access.span(
                    FrameRange {
                        start: end / 2,
                        end,
                    },
                    1,
                );
                assert!(span.is_none_or(|span| span.samples.len() <= track.samples.count()));
            }
        }
    }
    cut(&movie);
    frame_count
}

/// Cuts ranges out of a movie, as subclip rendering does.
fn cut(movie: &Movie<'_>) {
    let Some(video) = movie.video() else { return };
    let fits = movie.data_end() <= 1 << 20;
    let Ok(shown) = Presentation::of(video, movie.timescale) else {
        return;
    };
    let count = shown.starts.len() as u64;
    if !fits || count == 0 {
        return;
    }
    let rate = FrameRate::new(25, 1).expect("not zero");
    let counting = Counting::new(rate, false).expect("a usual rate");
    for (start, end) in [(0, 1), (0, count), (count / 2, count), (count - 1, count)] {
        excerpts(movie, FrameRange { start, end });
        let Ok(cut) = Cut::of(movie, count, FrameRange { start, end }) else {
            continue;
        };
        let start = Start {
            reel: Some("A001"),
            timecode: Timecode::from_frame(start, counting),
            rate,
            frames: end - start,
        };
        let Ok(draft) = FileLayout::of(&cut, Brand::Mp4, Some(start)) else {
            continue;
        };
        // The output must parse like any other file.
        let layout = Layout::scan(&mut Cursor::new(&draft.head), draft.size_bytes());
        let Ok(Some(range)) = layout.map(|layout| layout.moov) else {
            continue;
        };
        let range = usize::try_from(range.start).expect("in memory")
            ..usize::try_from(range.end).expect("in memory");
        let written = Movie::parse(&draft.head[range]).expect("well formed");
        assert_eq!(written.tracks.len(), cut.tracks.len() + 1);
    }
}

/// Selects the samples of `frames`, as pulls and other copies do.
fn excerpts(movie: &Movie<'_>, frames: FrameRange) -> Option<()> {
    let video = movie.video()?;
    let index = FrameIndex::of(video, movie.timescale).ok()?;
    for bounds in [Bounds::Hidden, Bounds::WholeGops, Bounds::CleanStart] {
        let excerpt = Excerpt::of(&index, frames, bounds, &mut |_| Ok(FrameType::Open)).ok()?;
        let track = TrackCut::of_frames(video, &excerpt.samples, excerpt.start, 40).ok()?;
        FileLayout::of(&Cut::of_video(track), Brand::Mov, None).ok()?;
    }
    Some(())
}

/// Describes `bytes` as a file header and as a frame, as a copy into a MOV file does.
fn describe(bytes: &[u8]) {
    let setup = CodecSetup::of_mxf(bytes).or_else(|| CodecSetup::of_matroska(bytes));
    let setup = setup.unwrap_or_default();
    let mut video = VideoTrack::plain(FrameRate::new(25, 1).expect("not zero"), 0);
    for codec in ["dnxhd", "dv", "h264", "hevc", "mpeg2", "prores"] {
        codec.clone_into(&mut video.codec);
        std::hint::black_box(fourcc::of(&video, &setup, bytes));
        let mut sets = annex_b::ParameterSets::new(&video.codec);
        for unit in annex_b::nal_units(bytes) {
            sets.add(&bytes[unit]);
        }
        std::hint::black_box((
            sets.record(&video),
            annex_b::intra_code(&video, bytes),
            annex_b::missing_header(bytes),
        ));
    }
    assert!(annex_b::nal_units(bytes).all(|unit| !unit.is_empty() && unit.end <= bytes.len()));
}

pub(crate) fn boxed(kind: [u8; 4], content: &[&[u8]]) -> Vec<u8> {
    let content = content.concat();
    let size = u32::try_from(content.len() + 8).expect("small");
    [&size.to_be_bytes()[..], &kind, &content].concat()
}

pub(crate) fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_be_bytes()).collect()
}

/// A file with a timecode track and a video track of 20 frames in 4 chunks. The frames are
/// reordered by composition offsets and trimmed by an edit list.
pub(crate) fn small_file() -> Vec<u8> {
    let header = |timescale| words(&[0, 0, 0, timescale, 2000, 0, 0]);
    let tkhd = |id| {
        words(
            &[
                [7, 0, 0, id, 0, 2000].as_slice(),
                &[0; 4],
                &[0x1_0000, 0, 0, 0, 0x1_0000, 0, 0, 0, 0x4000_0000, 0, 0],
            ]
            .concat(),
        )
    };
    let trak = |id, handler: &[u8; 4], entry: &[u8], tables: &[Vec<u8>]| {
        let stsd = boxed(*b"stsd", &[&words(&[0, 1]), entry]);
        let tables = tables.concat();
        let stbl = boxed(*b"stbl", &[&stsd, &tables]);
        let hdlr = boxed(*b"hdlr", &[&words(&[0, 0]), handler, &[0; 13]]);
        let minf = boxed(*b"minf", &[&stbl]);
        let mdia = boxed(
            *b"mdia",
            &[&boxed(*b"mdhd", &[&header(1000)]), &hdlr, &minf],
        );
        let elst = boxed(
            *b"elst",
            &[&words(&[0, 2, 500, u32::MAX, 0x1_0000, 600, 80, 0x1_0000])],
        );
        let edts = boxed(*b"edts", &[&elst]);
        boxed(*b"trak", &[&boxed(*b"tkhd", &[&tkhd(id)]), &edts, &mdia])
    };
    let sizes: Vec<u32> = [0, 0, 20]
        .into_iter()
        .chain((0..20).map(|n| n + 1))
        .collect();
    let video = trak(
        1,
        b"vide",
        &boxed(*b"avc1", &[&[0; 24], &[1, 64, 0, 180], &[0; 50]]),
        &[
            boxed(*b"stts", &[&words(&[0, 1, 20, 40])]),
            boxed(*b"ctts", &[&words(&[0, 3, 10, 80, 5, 40, 5, 120])]),
            boxed(*b"stss", &[&words(&[0, 2, 1, 11])]),
            boxed(*b"stsz", &[&words(&sizes)]),
            boxed(*b"stsc", &[&words(&[0, 2, 1, 4, 1, 3, 6, 1])]),
            boxed(*b"stco", &[&words(&[0, 4, 32, 50, 80, 150])]),
        ],
    );
    let timecode = trak(
        2,
        b"tmcd",
        &boxed(*b"tmcd", &[&[0; 12], &words(&[0, 25, 1, 25 << 24])]),
        &[
            boxed(*b"stts", &[&words(&[0, 1, 1, 800])]),
            boxed(*b"stsz", &[&words(&[0, 4, 1])]),
            boxed(*b"stsc", &[&words(&[0, 1, 1, 1, 1])]),
            boxed(*b"co64", &[&words(&[0, 1, 0, 32])]),
        ],
    );
    let moov = boxed(
        *b"moov",
        &[&boxed(*b"mvhd", &[&header(1000)]), &video, &timecode],
    );
    [
        boxed(*b"ftyp", &[b"isom", &[0; 4]]),
        boxed(*b"mdat", &[&[9; 400]]),
        moov,
    ]
    .concat()
}

#[test]
fn the_whole_file_is_understood() {
    let file = small_file();
    let layout = Layout::scan(&mut Cursor::new(&file), file.len() as u64).expect("in memory");
    let moov = layout.moov.expect("there is one");
    let moov = &file[usize::try_from(moov.start).expect("small")..];
    let movie = Movie::parse(moov).expect("well formed");
    let video = movie.video().expect("the first track");
    assert_eq!((video.codec, video.coded), (*b"avc1", (320, 180)));
    assert_eq!(video.samples.count(), 20);
    let samples: Vec<_> = video.samples.iter().collect();
    assert_eq!(samples.len(), 20);
    // Chunks of 4, 4, 6 and 6 samples; sample n has n + 1 bytes.
    assert_eq!((samples[5].offset, samples[5].size), (50 + 5, 6));
    assert_eq!(
        (samples[19].offset, samples[19].time),
        (150 + 15 + 16 + 17 + 18 + 19, 760 + 120)
    );
    let syncs: Vec<_> = (0..20).filter(|n| samples[*n].sync).collect();
    assert_eq!(syncs, [0, 10]);
    assert_eq!(movie.data_end(), 150 + 15 + 16 + 17 + 18 + 19 + 20);
    let shown = Presentation::of(video, movie.timescale).expect("few pictures");
    // A 500 ms empty edit, then 600 ms starting at 80 ms: 15 frames of 40 ms.
    assert_eq!(shown.starts.first(), Some(&500));
    assert_eq!(shown.starts.len() as u64 + shown.hidden, 20);
    assert_eq!(movie.timecode_of(video).map(|track| track.id), Some(2));
    assert!(parse_file(&file) > 10);
    let count = shown.starts.len() as u64;
    let frames = FrameRange { start: 7, end: 9 };
    let cut = Cut::of(&movie, count, frames).expect("it can be cut");
    assert_eq!((cut.duration, cut.tracks.len()), (80, 1));
}

#[test]
fn truncation_at_any_offset_does_not_panic() {
    let file = small_file();
    for len in 0..file.len() {
        parse_file(&file[..len]);
    }
}

#[test]
fn a_byte_or_a_word_changed_anywhere_does_no_harm() {
    let file = small_file();
    // xorshift32, so that every run is the same.
    let mut state = 0x9e37_79b9_u32;
    let mut random = || {
        state ^= state << 13;
        state ^= state >> 17;
        state ^= state << 5;
        state
    };
    let mut at = || usize::try_from(random()).expect("32 bits");
    for _ in 0..3000 {
        let mut changed = file.clone();
        for _ in 0..=at() % 4 {
            let offset = 400 + at() % (file.len() - 404);
            let word = [0, 1, u32::MAX, 0x7fff_ffff, 0x8000_0000][at() % 5].to_be_bytes();
            match at() % 3 {
                0 => changed[offset] = word[at() % 4],
                1 => changed[offset] ^= 1 << (at() % 8),
                _ => changed[offset..offset + 4].copy_from_slice(&word),
            }
        }
        parse_file(&changed);
    }
}

#[test]
fn a_small_index_that_claims_a_lot_costs_little() {
    let claim = |tables: &[Vec<u8>]| {
        let stbl = boxed(*b"stbl", &[&tables.concat()]);
        let minf = boxed(*b"minf", &[&stbl]);
        let hdlr = boxed(*b"hdlr", &[&words(&[0, 0]), b"vide"]);
        let mdhd = boxed(*b"mdhd", &[&words(&[0, 0, 0, 1, 0, 0])]);
        let mdia = boxed(*b"mdia", &[&mdhd, &hdlr, &minf]);
        let tkhd = boxed(*b"tkhd", &[&[0; 84]]);
        let trak = boxed(*b"trak", &[&tkhd, &mdia]);
        let mvhd = boxed(*b"mvhd", &[&words(&[0, 0, 0, 1, 0, 0])]);
        [mvhd, trak].concat()
    };
    let most = u32::MAX;
    for tables in [
        // Four billion one-byte samples, all in one chunk.
        [
            boxed(*b"stts", &[&words(&[0, 1, most, 1])]),
            boxed(*b"stsz", &[&words(&[0, 1, most])]),
            boxed(*b"stsc", &[&words(&[0, 1, 1, most, 1])]),
            boxed(*b"stco", &[&words(&[0, 1, 0])]),
        ],
        // Tables that declare entries but contain none.
        [
            boxed(*b"stts", &[&words(&[0, most])]),
            boxed(*b"stsz", &[&words(&[0, 0, most])]),
            boxed(*b"stsc", &[&words(&[0, most])]),
            boxed(*b"co64", &[&words(&[0, most])]),
        ],
    ] {
        let moov = claim(&tables);
        let movie = Movie::parse(&moov).expect("well formed");
        let video = movie.video().expect("one track");
        let shown = Presentation::of(video, movie.timescale);
        assert!(shown.is_err() || shown.is_ok_and(|shown| shown.starts.is_empty()));
        assert!(movie.data_end() <= 1 << 32);
    }
}

/// An MPEG-2 I-frame that starts a closed GOP.
const KEYFRAME: [u8; 30] = [
    0, 0, 1, 0xb3, 8, 0, 64, 0x13, 0, 0, 1, 0xb8, 0, 8, 0, 0x40, 0, 0, 1, 0, 0, 8, 255, 0, 0, 1, 1,
    9, 9, 9,
];

/// Three frames of MPEG-2 with PID 1, each followed by a frame of AAC with PID 2.
pub(crate) fn transport_stream() -> Vec<u8> {
    let packet = |pid: u8, number: u8, ticks: u16, data: &[u8]| {
        let [high, low] = (ticks * u16::from(number) * 2 + 1).to_be_bytes();
        let header = [
            0x47,
            0x40,
            pid,
            0x10 | number,
            0,
            0,
            1,
            0xe0,
            0,
            0,
            0x80,
            0x80,
            5,
        ];
        let mut packet = [&header[..], &[0x21, 0, 1, high, low], data].concat();
        packet.resize(188, 9);
        packet
    };
    let adts = [0xff, 0xf1, 0x4c, 0x80, 21, 0x5f, 0xfc];
    let pair = |number| {
        [
            packet(1, number, 3600, &KEYFRAME),
            packet(2, number, 1920, &adts),
        ]
    };
    (0..3).flat_map(pair).flatten().collect()
}

/// A partition with an index table, three frames with their audio, and a random index pack.
pub(crate) fn mxf_file() -> Vec<u8> {
    let klv = |start: &[u8], end: &[u8], value: &[u8]| {
        [
            start,
            end,
            &[u8::try_from(value.len()).expect("small")],
            value,
        ]
        .concat()
    };
    let essence =
        |number: u8, value: &[u8]| klv(&super::mxf_op_atom::ESSENCE[0], &[0, 0, 0, number], value);
    let package = [essence(1, &KEYFRAME), essence(2, &[0; 4])].concat();
    let size = u32::try_from(package.len()).expect("small");
    let index = words(&[0x3f0b_0008, 1, 1, 0x3f05_0004, size]);
    [
        klv(&super::mxf::PARTITION, &[2, 4, 0], &[0; 88]),
        klv(&super::mxf_op_atom::INDEX, &[0], &index),
        package.repeat(3),
        klv(
            &super::mxf::PARTITION,
            &[0x11, 1, 0],
            &words(&[1, 0, 0, 33]),
        ),
    ]
    .concat()
}

/// Parses `file` as a transport stream, as MXF by its packets and by its tables, and as a seek
/// index. Returns the number of seek points that each finds.
fn parse_seekable(file: &[u8]) -> [usize; 4] {
    let (size, rate) = (file.len() as u64, FrameRate::new(1, 1).expect("not zero"));
    let mut stream = None;
    for (video_codec, audio_codec) in [
        ("h264", "ac3"),
        ("hevc", "mp2"),
        ("dv", "private-ts-lpcm"),
        ("mpeg2", "aac"),
    ] {
        let streams = ts::Streams {
            packet_bytes: 188,
            video_pid: 1,
            video_codec,
            audio: vec![(2, audio_codec, Some(0))],
        };
        stream = ts::window(&mut Cursor::new(file), 0..size, &streams).ok();
        for record in [None, Some(file)] {
            std::hint::black_box(Parser::new(video_codec, record).parse(file));
        }
    }
    std::hint::black_box((
        ts::payload(file, 192, 1).ok(),
        super::mxf::facts(file, &mut drop),
    ));
    let tracks = mxf::Tracks {
        rate,
        video_number: 1,
        video_codec: "mpeg2",
        is_intra: false,
        audio: vec![mxf::PcmTrack {
            number: 2,
            rate: 2,
            sample_bytes: 2,
        }],
    };
    let walked = mxf::window(&mut Cursor::new(file), 0..size, 0..3, &tracks, &mut drop).ok();
    let listed = mxf_tables::points(&mut Cursor::new(file), size, 3, &tracks).ok();
    let index = SeekIndex::decode(file).ok().inspect(|index| {
        std::hint::black_box(index.around(FrameRange { start: 1, end: 2 }, 2));
    });
    let with_audio = |window: super::seek::Window| {
        window
            .points(rate, 0)
            .ok()
            .filter(|_| window.audio[0].is_ok())
    };
    [
        stream.and_then(with_audio),
        walked.and_then(|(window, _)| with_audio(window)),
        listed.map(|(points, _)| points),
        index.map(|index| index.points),
    ]
    .map(|points| points.map_or(0, |points| points.len()))
}

#[test]
fn changed_or_truncated_seekable_files_do_no_harm() {
    let index = SeekIndex {
        audio: vec![Track::default()],
        points: vec![super::seek::Point::default()],
        ..SeekIndex::default()
    };
    for (file, points) in [
        (transport_stream(), [3, 0, 0, 0]),
        (mxf_file(), [0, 3, 3, 0]),
        (index.encode().expect("small"), [0, 0, 0, 1]),
    ] {
        assert_eq!(parse_seekable(&file), points);
        for at in 0..file.len() {
            parse_seekable(&file[..at]);
            for (byte, length) in [(0, 1), (1, 1), (0x88, 1), (0xff, 1), (0xff, 8)] {
                let mut changed = file.clone();
                changed[at..file.len().min(at + length)].fill(byte);
                parse_seekable(&changed);
            }
        }
    }
}

proptest! {
    #[test]
    fn any_bytes_are_a_file(bytes in prop::collection::vec(any::<u8>(), 0..600)) {
        parse_file(&bytes);
        parse_index(&bytes);
        parse_seekable(&bytes);
        let matroska = b"\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\xff\x16\x54\xae\x6b\xc0\xae\xbe\xe0";
        for start in [&b"\0\0\x01\x67"[..], b"\0\0\x01\x42", &super::mxf::PARTITION, matroska] {
            describe(&[start, &bytes[..]].concat());
        }
        let flv = b"FLV\x01\x05\0\0\0\x09\0\0\0\0\x08\0\0";
        for start in [&b"\0\0\x01\xba"[..], b"\0\0\x01\xbd\0", flv] {
            let file = [start, &bytes[..]].concat();
            FirstPackets::of_program_stream(&file[..]).expect("memory can be read");
            FirstPackets::of_flv(&file[..], &mut drop).expect("memory can be read");
        }
    }

    #[test]
    fn any_bytes_in_any_table_are_an_index(
        kind in prop::sample::select(vec![*b"stts", *b"ctts", *b"stss", *b"stsz", *b"stsc", *b"stco", *b"elst", *b"mdhd", *b"tkhd", *b"stsd"]),
        bytes in prop::collection::vec(any::<u8>(), 0..80),
    ) {
        let mut file = small_file();
        let at = file.windows(4).position(|window| window == kind).expect("in the file");
        for (slot, byte) in file[at + 8..].iter_mut().zip(bytes) {
            *slot = byte;
        }
        parse_file(&file);
    }
}
