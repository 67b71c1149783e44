//! Compares playlists with their exact expected text.

use protocol::id::BlobHash;
use protocol::media::manifest::{KeyframeRange, Object};
use testkit_base::samples;

use super::*;

fn object(name: &str, size_bytes: u64) -> Object {
    samples::object(name, size_bytes, BlobHash::from_bytes([7; 32]))
}

fn video(
    name: &str,
    resolution: (u32, u32),
    init: &str,
    first: u32,
    segments: &[(u64, u64)],
) -> Track {
    Track {
        name: name.to_owned(),
        kind: TrackKind::Video {
            resolution: samples::resolution(resolution.0, resolution.1),
            frame_rate: FrameRate::new(30000, 1001).unwrap(),
        },
        codec: "avc1.64001f".to_owned(),
        timescale: 30000,
        init: object(&format!("{name}/{init}"), 800),
        segments: segments
            .iter()
            .zip(first..)
            .map(|(&(frames, size_bytes), number)| Segment {
                object: object(&format!("{name}/{number:06}-x.m4s"), size_bytes),
                duration: frames * 1001,
                frames: u32::try_from(frames).unwrap(),
                keys: Vec::new(),
            })
            .collect(),
    }
}

fn audio(segments: &[(u64, u64)]) -> Track {
    Track {
        name: "audio".to_owned(),
        kind: TrackKind::Audio {
            channels: 2,
            sample_rate: 48000,
            language: Some("eng".to_owned()),
            label: None,
        },
        codec: "mp4a.40.2".to_owned(),
        timescale: 48000,
        init: object("audio/init-x.mp4", 700),
        segments: segments
            .iter()
            .zip(0..)
            .map(|(&(frames, size_bytes), number)| Segment {
                object: object(&format!("audio/{number:06}-x.m4s"), size_bytes),
                duration: frames * 1024,
                frames: u32::try_from(frames).unwrap(),
                keys: Vec::new(),
            })
            .collect(),
    }
}

/// Playlists that were complete from the start.
fn whole(target_s: u64) -> Lists {
    Lists {
        target_s,
        ending: Ending::Whole,
    }
}

fn master(
    videos: &[Rendition<'_>],
    audio: &[Rendition<'_>],
    target_s: u64,
) -> Result<String, Error> {
    multivariant(&Variants {
        videos,
        audio,
        texts: &[],
        captions: Captions::Known(&BTreeMap::new()),
        target_s,
        planned: &Planned::default(),
    })
}

#[test]
fn media_playlist_at_29_97_is_exact() {
    let track = video(
        "720p",
        (1280, 720),
        "init-x.mp4",
        0,
        &[(180, 10), (180, 10), (31, 10)],
    );
    let text = media(&Rendition::join(vec![&track]).unwrap(), whole(6));
    let expected = "\
#EXTM3U
#EXT-X-VERSION:7
#EXT-X-TARGETDURATION:6
#EXT-X-MEDIA-SEQUENCE:0
#EXT-X-PLAYLIST-TYPE:VOD
#EXT-X-INDEPENDENT-SEGMENTS
#EXT-X-MAP:URI=\"init-x.mp4\"
#EXTINF:6.006000,
000000-x.m4s
#EXTINF:6.006000,
000001-x.m4s
#EXTINF:1.034367,
000002-x.m4s
#EXT-X-ENDLIST
";
    assert_eq!(text, expected);
}

#[test]
fn rounding_does_not_add_up_over_a_day() {
    // 280 AAC frames last 5.973333… s.
    let track = audio(&vec![(280, 1); 14_464]);
    let text = media(&Rendition::join(vec![&track]).unwrap(), whole(6));
    let sum: u64 = text
        .lines()
        .filter_map(|line| line.strip_prefix("#EXTINF:")?.strip_suffix(','))
        .map(|secs| secs.replace('.', "").parse::<u64>().unwrap())
        .sum();
    assert_eq!(sum, micros(280 * 1024 * 14_464, 48000));
}

#[test]
fn a_new_init_segment_is_announced_without_a_break() {
    let one = video("720p", (1280, 720), "init-a.mp4", 0, &[(180, 10)]);
    let two = video("720p", (1280, 720), "init-a.mp4", 1, &[(180, 10)]);
    let three = video("720p", (1280, 720), "init-b.mp4", 2, &[(180, 10)]);
    let text = media(
        &Rendition::join(vec![&one, &two, &three]).unwrap(),
        whole(6),
    );
    assert_eq!(text.matches("#EXT-X-MAP").count(), 2);
    assert!(text.contains("000001-x.m4s\n#EXT-X-MAP:URI=\"init-b.mp4\"\n#EXTINF"));
    assert!(!text.contains("DISCONTINUITY"));
}

/// Pieces from x264, a GPU and x264 again. The GPU uses a higher level and bit rate.
fn mixed_pieces() -> [Track; 3] {
    let piece =
        |init, number, size_bytes| video("720p", (1280, 720), init, number, &[(180, size_bytes)]);
    let mut gpu = piece("init-gpu.mp4", 1, 3_003_000);
    gpu.codec = "avc1.640020".to_owned();
    [
        piece("init-x264.mp4", 0, 1000),
        gpu,
        piece("init-x264.mp4", 2, 1000),
    ]
}

#[test]
fn a_playlist_from_several_encoders_is_only_appended_to() {
    let pieces = mixed_pieces();
    let mut before = String::new();
    for count in 1..=pieces.len() {
        let rendition = Rendition::join(pieces[..count].iter().collect()).unwrap();
        let ending = Ending::Open {
            listed_ns: rendition.duration_ns(),
        };
        let text = media(
            &rendition,
            Lists {
                target_s: 6,
                ending,
            },
        );
        assert!(text.starts_with(&before), "{text}");
        before = text;
    }
    let files: Vec<&str> = before
        .lines()
        .filter(|line| line.contains(".m") || line.contains("DISCONTINUITY"))
        .collect();
    assert_eq!(
        files,
        [
            "#EXT-X-MAP:URI=\"init-x264.mp4\"",
            "000000-x.m4s",
            "#EXT-X-MAP:URI=\"init-gpu.mp4\"",
            "000001-x.m4s",
            "#EXT-X-MAP:URI=\"init-x264.mp4\"",
            "000002-x.m4s",
        ]
    );
}

#[test]
fn codecs_and_bandwidth_cover_the_pieces_of_every_encoder() {
    let pieces = mixed_pieces();
    let text = master(&[Rendition::join(pieces.iter().collect()).unwrap()], &[], 6).unwrap();
    assert!(text.contains(":BANDWIDTH=4000000,"), "{text}");
    assert!(
        text.contains("CODECS=\"avc1.64001f,avc1.640020\""),
        "{text}"
    );
}

#[test]
fn multivariant_playlist_is_measured_and_begins_in_the_middle() {
    let high = video(
        "1080p",
        (1920, 1080),
        "i",
        0,
        &[(180, 3_753_750), (180, 3_003_000)],
    );
    let mid = video(
        "720p",
        (1280, 720),
        "i",
        0,
        &[(180, 2_002_000), (180, 1_501_500)],
    );
    let low = video(
        "360p",
        (640, 360),
        "i",
        0,
        &[(180, 750_750), (180, 600_600)],
    );
    let audio = audio(&[(375, 128_000), (188, 64_171)]);
    let join = |track| Rendition::join(vec![track]).unwrap();
    let text = master(&[join(&high), join(&mid), join(&low)], &[join(&audio)], 6).unwrap();
    let expected = "\
#EXTM3U
#EXT-X-VERSION:7
#EXT-X-INDEPENDENT-SEGMENTS
#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"English\",LANGUAGE=\"en\",DEFAULT=YES,AUTOSELECT=YES,CHANNELS=\"2\",URI=\"audio/media.m3u8\"
#EXT-X-STREAM-INF:BANDWIDTH=2794668,AVERAGE-BANDWIDTH=2461335,CODECS=\"avc1.64001f,mp4a.40.2\",RESOLUTION=1280x720,FRAME-RATE=29.970,VIDEO-RANGE=SDR,CLOSED-CAPTIONS=NONE,AUDIO=\"audio\"
720p/media.m3u8
";
    assert!(text.starts_with(expected), "{text}");
    let uris: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
    assert_eq!(
        uris,
        ["720p/media.m3u8", "1080p/media.m3u8", "360p/media.m3u8"]
    );
}

#[test]
fn a_short_last_segment_does_not_set_the_peak() {
    let track = video("360p", (640, 360), "i", 0, &[(180, 600_600), (1, 30_000)]);
    let rendition = Rendition::join(vec![&track]).unwrap();
    // The last frame alone would be 7 Mbit/s; both segments together are 0.83 Mbit/s.
    assert_eq!(rendition.peak_bandwidth(6), 835_320);
}

#[test]
fn silence_has_no_audio_group() {
    let track = video("360p", (640, 360), "i", 0, &[(3, 600)]);
    let rendition = Rendition::join(vec![&track]).unwrap();
    let text = master(&[rendition], &[], 1).unwrap();
    assert!(!text.contains("AUDIO="));
    assert!(!text.contains("EXT-X-MEDIA:"));
    assert_eq!(master(&[], &[], 1), Err(Error::Empty));
}

#[test]
fn pieces_of_other_shapes_are_refused() {
    let one = video("720p", (1280, 720), "i", 0, &[(180, 10)]);
    let two = video("720p", (1280, 718), "i", 1, &[(180, 10)]);
    assert!(matches!(
        Rendition::join(vec![&one, &two]),
        Err(Error::Differ { .. })
    ));
    assert_eq!(Rendition::join(vec![]).unwrap_err(), Error::Empty);
}

#[test]
fn a_playlist_that_grows_has_no_end_and_keeps_its_target() {
    let track = video(
        "360p",
        (640, 360),
        "init-a.mp4",
        0,
        &[(50, 100), (50, 100), (50, 100)],
    );
    let rendition = Rendition::join(vec![&track]).unwrap();
    let open = |listed_ns| {
        let ending = Ending::Open { listed_ns };
        let target_s = 7;
        media(&rendition, Lists { target_s, ending })
    };
    let text = open(u64::MAX);
    assert!(text.contains("#EXT-X-TARGETDURATION:7\n"), "{text}");
    assert!(text.contains("#EXT-X-PLAYLIST-TYPE:EVENT\n"), "{text}");
    assert!(!text.contains("ENDLIST"), "{text}");
    assert_eq!(text.matches("#EXTINF").count(), 3);
    let one = rendition.duration_ns() / 3;
    // Audio after the end of the video is not listed yet.
    assert_eq!(open(one).matches("#EXTINF").count(), 1);
    assert_eq!(open(one + 1000).matches("#EXTINF").count(), 2);
}

/// Fragments of 2 s, each beginning with a keyframe.
fn with_keys(mut track: Track) -> Track {
    for segment in &mut track.segments {
        let count = u64::from(segment.frames).div_ceil(60);
        segment.keys = (0..count)
            .map(|number| KeyframeRange {
                offset: 24 + number * 1000,
                size_bytes: 500 + number,
                at: number * 60 * 1001,
            })
            .collect();
    }
    track
}

#[test]
fn the_iframe_playlist_lists_byte_ranges_of_keyframes() {
    let one = with_keys(video("720p", (1280, 720), "init-a.mp4", 0, &[(120, 9000)]));
    let two = with_keys(video("720p", (1280, 720), "init-b.mp4", 1, &[(75, 9000)]));
    let rendition = Rendition::join(vec![&one, &two]).unwrap();
    let expected = "\
#EXTM3U
#EXT-X-VERSION:7
#EXT-X-TARGETDURATION:2
#EXT-X-MEDIA-SEQUENCE:0
#EXT-X-PLAYLIST-TYPE:VOD
#EXT-X-INDEPENDENT-SEGMENTS
#EXT-X-I-FRAMES-ONLY
#EXT-X-MAP:URI=\"init-a.mp4\"
#EXTINF:2.002000,
#EXT-X-BYTERANGE:500@24
000000-x.m4s
#EXTINF:2.002000,
#EXT-X-BYTERANGE:501@1024
000000-x.m4s
#EXT-X-MAP:URI=\"init-b.mp4\"
#EXTINF:2.002000,
#EXT-X-BYTERANGE:500@24
000001-x.m4s
#EXTINF:0.500500,
#EXT-X-BYTERANGE:501@1024
000001-x.m4s
#EXT-X-ENDLIST
";
    assert_eq!(iframes(&rendition, whole(2)).unwrap(), expected);
    let text = master(&[rendition], &[], 2).unwrap();
    let line = "#EXT-X-I-FRAME-STREAM-INF:BANDWIDTH=3200,AVERAGE-BANDWIDTH=2462,CODECS=\"avc1.64001f\",RESOLUTION=1280x720,VIDEO-RANGE=SDR,URI=\"720p/iframes.m3u8\"\n";
    assert!(text.ends_with(line), "{text}");
}

#[test]
fn a_growing_iframe_playlist_ends_with_the_segments() {
    let track = with_keys(video(
        "720p",
        (1280, 720),
        "i",
        0,
        &[(120, 9000), (120, 9000)],
    ));
    let rendition = Rendition::join(vec![&track]).unwrap();
    let open = Lists {
        target_s: 6,
        ending: Ending::Open {
            listed_ns: 4_004_000_000,
        },
    };
    let text = iframes(&rendition, open).unwrap();
    assert_eq!(text.matches("#EXTINF").count(), 2, "{text}");
    assert!(
        text.contains("TYPE:EVENT\n") && !text.contains("ENDLIST"),
        "{text}"
    );
}

#[test]
fn a_segment_without_keyframe_index_prevents_the_iframe_playlist() {
    let known = with_keys(video("720p", (1280, 720), "i", 0, &[(120, 9000)]));
    let unknown = video("720p", (1280, 720), "i", 1, &[(120, 9000)]);
    let rendition = Rendition::join(vec![&known, &unknown]).unwrap();
    assert_eq!(iframes(&rendition, whole(6)), None);
    let text = master(&[rendition], &[], 6).unwrap();
    assert!(!text.contains("I-FRAME"), "{text}");
}

#[test]
fn audio_tracks_have_unique_names_and_the_first_is_the_default() {
    let rung = video("360p", (640, 360), "i", 0, &[(180, 600_600)]);
    let mut tracks = Vec::new();
    for (name, code) in [
        ("audio", "eng"),
        ("audio-2", "ger"),
        ("audio-3", "eng"),
        ("audio-4", "und"),
        ("audio-5", "eng"),
    ] {
        let mut track = audio(&[(281, 96_000)]);
        track.name = name.to_owned();
        let TrackKind::Audio {
            language, label, ..
        } = &mut track.kind
        else {
            unreachable!()
        };
        *language = Some(code.to_owned());
        // Quotes in a label must not end the attribute.
        if name == "audio-5" {
            *label = Some("Boom\",URI=\"x\"\n#EXT".to_owned());
        }
        tracks.push(track);
    }
    // Only the audio track with the highest bit rate counts towards the peak; the rates are not
    // added.
    tracks[1].segments[0].object.size_bytes = 192_000;
    let audio: Vec<_> = tracks
        .iter()
        .map(|track| Rendition::join(vec![track]).unwrap())
        .collect();
    let text = master(&[Rendition::join(vec![&rung]).unwrap()], &audio, 6).unwrap();
    for line in [
        "NAME=\"English\",LANGUAGE=\"en\",DEFAULT=YES,AUTOSELECT=YES,CHANNELS=\"2\",URI=\"audio/media.m3u8\"",
        "NAME=\"Deutsch\",LANGUAGE=\"de\",DEFAULT=NO,AUTOSELECT=YES,CHANNELS=\"2\",URI=\"audio-2/media.m3u8\"",
        "NAME=\"English (3)\",LANGUAGE=\"en\",DEFAULT=NO,AUTOSELECT=NO,CHANNELS=\"2\",URI=\"audio-3/media.m3u8\"",
        "NAME=\"Sound 4\",DEFAULT=NO,AUTOSELECT=NO,CHANNELS=\"2\",URI=\"audio-4/media.m3u8\"",
        "NAME=\"Boom,URI=x#EXT\",LANGUAGE=\"en\",DEFAULT=NO,AUTOSELECT=NO,CHANNELS=\"2\",URI=\"audio-5/media.m3u8\"",
    ] {
        assert!(text.contains(line), "{line}\nin\n{text}");
    }
    let peak = bit_rate(600_600, 180 * 1001, 30000) + bit_rate(192_000, 281 * 1024, 48000);
    assert!(
        text.contains(&format!("BANDWIDTH={peak},AVERAGE-BANDWIDTH={peak},")),
        "{text}"
    );
}

#[test]
fn a_black_opening_does_not_lower_the_declared_bandwidth() {
    let high = video("720p", (1280, 720), "i", 0, &[(60, 3_000)]);
    let low = video("360p", (640, 360), "i", 0, &[(60, 900_000)]);
    let audio = audio(&[(94, 400)]);
    let join = |track| Rendition::join(vec![track]).unwrap();
    let planned = Planned {
        videos: [("720p", 2_500_000), ("360p", 800_000)]
            .map(|(name, rate)| (name.to_owned(), rate))
            .into(),
        audio: 128_000,
        awaited: Vec::new(),
    };
    let variants = Variants {
        videos: &[join(&high), join(&low)],
        audio: &[join(&audio)],
        texts: &[],
        captions: Captions::Unknown,
        target_s: 6,
        planned: &planned,
    };
    let text = multivariant(&variants).unwrap();
    let rates = "BANDWIDTH=2628000,AVERAGE-BANDWIDTH=2628000,";
    assert!(text.contains(rates), "{text}");
    let measured = join(&low).average_bandwidth() + 128_000;
    assert!(measured > 3_000_000, "{measured}");
    assert!(text.contains(&format!(":BANDWIDTH={measured},")), "{text}");
    // Not all frames have been checked for captions.
    assert!(!text.contains("CAPTIONS"), "{text}");
}

#[test]
fn captions_in_a_rung_are_named_and_not_denied() {
    let tracks = [
        video("720p", (1280, 720), "i", 0, &[(60, 3_000)]),
        video("360p", (640, 360), "i", 0, &[(60, 900)]),
    ];
    let videos: Vec<_> = tracks
        .iter()
        .map(|track| Rendition::join(vec![track]).unwrap())
        .collect();
    let text = multivariant(&Variants {
        videos: &videos,
        audio: &[],
        texts: &[],
        captions: Captions::Known(&[("720p", ["CC1", "CC3"].into())].into()),
        target_s: 2,
        planned: &Planned::default(),
    })
    .unwrap();
    for line in [
        "#EXT-X-MEDIA:TYPE=CLOSED-CAPTIONS,GROUP-ID=\"captions\",NAME=\"Captions\",LANGUAGE=\"und\",DEFAULT=NO,AUTOSELECT=YES,INSTREAM-ID=\"CC1\"\n",
        "NAME=\"Captions (CC3)\",LANGUAGE=\"und\",DEFAULT=NO,AUTOSELECT=NO,INSTREAM-ID=\"CC3\"\n",
        "VIDEO-RANGE=SDR,CLOSED-CAPTIONS=\"captions\"\n720p/media.m3u8",
        "VIDEO-RANGE=SDR\n360p/media.m3u8",
    ] {
        assert!(text.contains(line), "{line}\nin\n{text}");
    }
}
