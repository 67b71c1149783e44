//! Pure: parses audio recorder metadata: scene, take, tape, timecode and channel names.
//!
//! It is stored in the `bext` chunk (EBU Tech 3285), in the iXML document that most recorders add,
//! or in lines such as `sSCENE=12A` in the `bext` description.

use std::fmt::Write as _;

use protocol::media::FrameRate;
use protocol::media::probe::{Recording, SourceTimecode};
use protocol::media::timecode::{Counting, Timecode};

use super::recording::{self, unescaped};

/// The metadata that a recorder wrote about a take.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecorderMetadata {
    pub recording: Recording,
    /// Name of the tape, roll or card, and the chunk in which it was found.
    pub reel: Option<(String, &'static str)>,
    /// The recorder's timecode rate, and whether it is drop-frame.
    pub counting: Option<(FrameRate, bool)>,
    /// Channel names in file order.
    pub channels: Vec<Option<String>>,
}

/// Maximum length of the `NOTE` field in characters.
const NOTE_MAX: usize = 200;
/// Maximum length of any other field in characters.
const NAME_MAX: usize = 60;

impl RecorderMetadata {
    /// Parses the content of the `bext` and `iXML` chunks of a file with this `sample_rate` and
    /// number of `channels`. Either chunk can be empty.
    pub fn of(bext: &[u8], ixml: &[u8], sample_rate: u32, channels: u16) -> Self {
        let ixml = text(ixml);
        let (top, speed, tracks) = (
            without_sections(&ixml, &SECTIONS),
            element(&ixml, "SPEED").unwrap_or_default(),
            element(&ixml, "TRACK_LIST").unwrap_or_default(),
        );
        let description = text(bext.get(..256).unwrap_or(bext));
        let said = |key: &str| {
            let written = element(&top, key).and_then(|text| name(&unescaped(text), NOTE_MAX));
            written.or_else(|| name(line(&description, key)?, NOTE_MAX))
        };
        let short = |key: &str| said(key).and_then(|text| name(&text, NAME_MAX));
        let rate = element(speed, "TIMECODE_RATE").and_then(|rate| FrameRate::parse(rate.trim()));
        let flag = element(speed, "TIMECODE_FLAG").unwrap_or_default();
        let counting = rate.map(|rate| (rate, flag.trim().eq_ignore_ascii_case("DF")));
        let first_sample = time_reference(bext, sample_rate)
            .or_else(|| timestamp(speed, sample_rate))
            .filter(|first| *first > 0);
        Self {
            recording: Recording {
                at: date(bext),
                camera: recorder(bext),
                scene: short("SCENE"),
                take: short("TAKE"),
                circled: said("CIRCLED").is_some_and(|said| said.eq_ignore_ascii_case("TRUE")),
                note: said("NOTE"),
                first_sample,
                ..Recording::default()
            },
            reel: short("TAPE").map(|tape| {
                let source = if element(&top, "TAPE").is_some() {
                    "ixml"
                } else {
                    "bext"
                };
                (tape, source)
            }),
            counting: counting.or_else(|| line_counting(line(&description, "SPEED")?)),
            channels: channel_names(tracks, &description, channels),
        }
    }

    /// Timecode of the start of the recording at the video frame rate `rate`.
    pub fn timecode(&self, rate: FrameRate, sample_rate: u32) -> Option<SourceTimecode> {
        let first = u128::from(self.recording.first_sample?);
        // Add half a sample before rounding down, because the recorder rounded the frame's start to
        // a whole sample.
        let frame = (2 * first + 1) * u128::from(rate.num())
            / (2 * u128::from(sample_rate.max(1)) * u128::from(rate.den()));
        let drop_frame = self.counting.is_some_and(|(_, drop_frame)| drop_frame);
        let counting = Counting::new(rate, drop_frame).or_else(|| Counting::new(rate, false))?;
        let timecode = Timecode::from_frame(u64::try_from(frame).ok()?, counting);
        Some(SourceTimecode {
            text: timecode.to_string(),
            drop_frame: counting.is_drop_frame(),
            source: "bext".to_owned(),
        })
    }
}

/// The raw text of the `bext` description and of the iXML document.
pub fn texts(bext: &[u8], ixml: &[u8]) -> [String; 2] {
    [text(bext.get(..256).unwrap_or(bext)), text(ixml)]
}

/// Decodes zero-terminated text. The standards allow only ASCII or UTF-8, but many recorders write
/// Latin-1. These fields are too short to detect a code page.
fn text(bytes: &[u8]) -> String {
    let end = bytes.iter().position(|byte| *byte == 0);
    let bytes = &bytes[..end.unwrap_or(bytes.len())];
    match std::str::from_utf8(bytes) {
        Ok(text) => text.trim_start_matches('\u{feff}').to_owned(),
        Err(_) => bytes.iter().map(|byte| char::from(*byte)).collect(),
    }
}

/// Normalises `text` to one line of at most `most` characters; `None` if the result is empty.
fn name(text: &str, most: usize) -> Option<String> {
    let words: Vec<&str> = text
        .split(|c: char| c.is_whitespace() || c.is_control())
        .filter(|word| !word.is_empty())
        .collect();
    let text: String = words.join(" ").chars().take(most).collect();
    let text = text.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

/// Content of the first element called `name`.
fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{name}>"))?;
    rest.split_once(&format!("</{name}>"))
        .map(|(content, _)| content)
}

/// The iXML sections that reuse the names of top-level fields, such as `NOTE`.
const SECTIONS: [&str; 8] = [
    "SPEED",
    "TRACK_LIST",
    "SYNC_POINT_LIST",
    "HISTORY",
    "FILE_SET",
    "BEXT",
    "LOCATION",
    "USER",
];

fn without_sections(xml: &str, sections: &[&str]) -> String {
    let mut xml = xml.to_owned();
    for section in sections {
        let (start, end) = (format!("<{section}>"), format!("</{section}>"));
        if let Some(from) = xml.find(&start)
            && let Some(length) = xml[from..].find(&end)
        {
            xml.replace_range(from..from + length + end.len(), "");
        }
    }
    xml
}

/// Value of `key` in a description with lines such as `sSCENE=12A`. The lower-case prefix
/// identifies the manufacturer.
fn line<'a>(description: &'a str, key: &str) -> Option<&'a str> {
    description.lines().find_map(|line| {
        let (name, value) = line.split_once('=')?;
        let name = name.trim();
        let plain = name.strip_prefix(|c: char| c.is_ascii_lowercase());
        (plain.unwrap_or(name) == key).then_some(value)
    })
}

/// Parses a speed such as `023.976-ND` or `029.97-DF`.
fn line_counting(speed: &str) -> Option<(FrameRate, bool)> {
    let (rate, flag) = speed.trim().split_once('-')?;
    let rate = FrameRate::parse(rate.trim_start_matches('0'))?;
    Some((rate, flag.trim().eq_ignore_ascii_case("DF")))
}

/// Offsets of fields in the `bext` chunk.
const ORIGINATOR: usize = 256;
const DATE: usize = 320;
const TIME_REFERENCE: usize = 338;

/// The `bext` time reference in samples since midnight; `None` if it exceeds two days and so is not
/// a time of day.
fn time_reference(bext: &[u8], sample_rate: u32) -> Option<u64> {
    let bytes = bext.get(TIME_REFERENCE..TIME_REFERENCE + 8)?;
    let samples = u64::from_le_bytes(bytes.try_into().ok()?);
    (samples > 0 && is_of_day(samples, sample_rate)).then_some(samples)
}

/// Samples since midnight from iXML, which can count at a different sample rate than the file.
fn timestamp(speed: &str, sample_rate: u32) -> Option<u64> {
    let number = |name: &str| element(speed, name)?.trim().parse::<u64>().ok();
    let high = number("TIMESTAMP_SAMPLES_SINCE_MIDNIGHT_HI").unwrap_or(0);
    let low = number("TIMESTAMP_SAMPLES_SINCE_MIDNIGHT_LO")?;
    let rate = number("TIMESTAMP_SAMPLE_RATE").filter(|rate| *rate > 0);
    let samples = u128::from(high) << 32 | u128::from(low);
    let samples =
        samples * u128::from(sample_rate) / u128::from(rate.unwrap_or_else(|| sample_rate.into()));
    let samples = u64::try_from(samples).ok()?;
    is_of_day(samples, sample_rate).then_some(samples)
}

/// Copies a `bext` chunk for an excerpt of the file, setting its time reference to `first_sample`.
pub(crate) fn bext_at(bext: &[u8], first_sample: u64) -> Vec<u8> {
    /// Size of the fixed fields before the optional coding history.
    const LENGTH: usize = 602;
    let mut bext = bext.to_vec();
    bext.resize(bext.len().max(LENGTH), 0);
    bext[TIME_REFERENCE..TIME_REFERENCE + 8].copy_from_slice(&first_sample.to_le_bytes());
    bext
}

/// Copies an iXML document for an excerpt of the file, setting its time references to
/// `first_sample`.
pub(crate) fn ixml_at(ixml: &[u8], first_sample: u64) -> Vec<u8> {
    let (high, low) = (first_sample >> 32, first_sample & u64::from(u32::MAX));
    let fields = [
        ("TIMESTAMP_SAMPLES_SINCE_MIDNIGHT_HI", high),
        ("TIMESTAMP_SAMPLES_SINCE_MIDNIGHT_LO", low),
        ("BWF_TIME_REFERENCE_HIGH", high),
        ("BWF_TIME_REFERENCE_LOW", low),
    ];
    let Ok(text) = std::str::from_utf8(ixml) else {
        // Omit a document that is not UTF-8, because its time references cannot be updated. The
        // `bext` chunk still has the correct time.
        return Vec::new();
    };
    let mut text = text.to_owned();
    for (name, value) in fields {
        if let Some(from) = text.find(&format!("<{name}>"))
            && let Some(length) = text[from..].find("</")
        {
            text.replace_range(from..from + length, &format!("<{name}>{value}"));
        }
    }
    text.into_bytes()
}

/// Copies the iXML document of one file of a take, for a file that has all channels of the take.
pub(crate) fn ixml_with_channels(ixml: &[u8], names: &[String]) -> Vec<u8> {
    let own = without_sections(&text(ixml), &["TRACK_LIST", "FILE_SET"]);
    let start = own.rsplit_once("</BWFXML>");
    let start = start.map_or("<BWFXML>", |(start, _)| start);
    let count = names.len();
    let mut xml = format!("{start}<TRACK_LIST><TRACK_COUNT>{count}</TRACK_COUNT>");
    for (index, name) in (1..).zip(names) {
        let name = quick_xml::escape::minimal_escape(name);
        let _ = write!(
            xml,
            "<TRACK><CHANNEL_INDEX>{index}</CHANNEL_INDEX><INTERLEAVE_INDEX>{index}</INTERLEAVE_INDEX><NAME>{name}</NAME></TRACK>"
        );
    }
    (xml + "</TRACK_LIST></BWFXML>").into_bytes()
}

fn is_of_day(samples: u64, sample_rate: u32) -> bool {
    samples < 2 * 86_400 * u64::from(sample_rate)
}

fn date(bext: &[u8]) -> Option<String> {
    let (day, time) = bext.get(DATE..DATE + 18)?.split_at(10);
    let time = text(time).replace(['-', '.', '_', ' '], ":");
    recording::date(&format!("{} {time}", text(day)))
}

/// Name of the recorder. Known software that puts its own name in this field is ignored.
fn recorder(bext: &[u8]) -> Option<String> {
    let name = name(&text(bext.get(ORIGINATOR..ORIGINATOR + 32)?), NAME_MAX)?;
    // Sound Devices adds the serial number.
    let name = name.split(" S#").next().unwrap_or_default().trim();
    let programs = ["Lavf", "FFmpeg", "Pro Tools", "REAPER"];
    let is_program = programs.iter().any(|program| name.starts_with(program));
    (!name.is_empty() && !is_program).then(|| name.to_owned())
}

/// Channel names in file order.
fn channel_names(tracks: &str, description: &str, channels: u16) -> Vec<Option<String>> {
    let mut names = vec![None; channels.into()];
    let mut rest = tracks;
    let mut counted = 0;
    while let Some((_, after)) = rest.split_once("<TRACK>") {
        let (track, after) = after.split_once("</TRACK>").unwrap_or((after, ""));
        rest = after;
        counted += 1;
        let index = element(track, "INTERLEAVE_INDEX").and_then(|index| index.trim().parse().ok());
        let index: usize = index.unwrap_or(counted);
        let written = element(track, "NAME").and_then(|text| name(&unescaped(text), NAME_MAX));
        if let Some(slot) = index.checked_sub(1).and_then(|index| names.get_mut(index)) {
            *slot = written;
        }
    }
    if counted > 0 {
        return names;
    }
    // These lines are numbered by recorder input, and some inputs may not have been recorded.
    let lines = (1..=99).filter_map(|number| line(description, &format!("TRK{number}")));
    let lines: Vec<_> = lines.map(|line| name(line, NAME_MAX)).collect();
    if lines.len() == names.len() {
        lines
    } else {
        names
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// `bext` with a description, a recorder and a time reference.
    pub(crate) fn bext(description: &str, originator: &str, samples: u64) -> Vec<u8> {
        let mut bytes = vec![0; 602];
        bytes[..description.len()].copy_from_slice(description.as_bytes());
        bytes[ORIGINATOR..ORIGINATOR + originator.len()].copy_from_slice(originator.as_bytes());
        bytes[DATE..DATE + 18].copy_from_slice(b"2026-05-0112:34:56");
        bytes[TIME_REFERENCE..TIME_REFERENCE + 8].copy_from_slice(&samples.to_le_bytes());
        bytes
    }

    const IXML: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<BWFXML><IXML_VERSION>1.5</IXML_VERSION>
        <SPEED><NOTE>camera overcranked</NOTE><TIMECODE_RATE>30000/1001</TIMECODE_RATE>
        <TIMECODE_FLAG>DF</TIMECODE_FLAG></SPEED>
        <SCENE>12A</SCENE><TAKE>3</TAKE><TAPE>R&amp;D 7</TAPE><CIRCLED>TRUE</CIRCLED>
        <TRACK_LIST><TRACK_COUNT>2</TRACK_COUNT>
        <TRACK><CHANNEL_INDEX>4</CHANNEL_INDEX><INTERLEAVE_INDEX>2</INTERLEAVE_INDEX><NAME>Lav Ann</NAME></TRACK>
        <TRACK><CHANNEL_INDEX>1</CHANNEL_INDEX><INTERLEAVE_INDEX>1</INTERLEAVE_INDEX><NAME>Boom</NAME></TRACK>
        </TRACK_LIST></BWFXML>\0\0";

    #[test]
    fn the_document_of_a_recorder_is_read() {
        let bext = bext("", "Sound Dev: 633 S#AB123", 172_800_000);
        let metadata = RecorderMetadata::of(&bext, IXML.as_bytes(), 48_000, 3);
        let recording = &metadata.recording;
        assert_eq!(recording.scene.as_deref(), Some("12A"));
        assert_eq!(recording.take.as_deref(), Some("3"));
        assert_eq!((recording.circled, &recording.note), (true, &None));
        assert_eq!(recording.camera.as_deref(), Some("Sound Dev: 633"));
        assert_eq!(recording.at.as_deref(), Some("2026-05-01T12:34:56"));
        assert_eq!(metadata.reel, Some(("R&D 7".to_owned(), "ixml")));
        let names: Vec<_> = metadata.channels.iter().map(Option::as_deref).collect();
        assert_eq!(names, [Some("Boom"), Some("Lav Ann"), None]);
        let (rate, drop_frame) = metadata.counting.expect("a rate");
        assert!(drop_frame);
        let start = metadata.timecode(rate, 48_000).expect("a start");
        assert_eq!(start.text, "01:00:00;00");
    }

    #[test]
    fn recorders_without_a_document_describe_the_take_in_lines() {
        let lines = "sSPEED=023.976-ND\r\nsTAKE=07\r\nsSCENE=5\r\nsTAPE=\r\nsCIRCLED=FALSE\r\n\
                     sTRK1=Boom\r\nsTRK4=Lav\r\nsNOTE=plane, again\r\n";
        let metadata =
            RecorderMetadata::of(&bext(lines, "Lavf59.27.100", 172_972_800), b"", 48_000, 2);
        let recording = &metadata.recording;
        assert_eq!(recording.scene.as_deref(), Some("5"));
        assert_eq!(recording.take.as_deref(), Some("07"));
        assert_eq!(recording.note.as_deref(), Some("plane, again"));
        assert_eq!((&recording.camera, &metadata.reel), (&None, &None));
        assert_eq!(
            metadata.channels,
            [Some("Boom".to_owned()), Some("Lav".to_owned())]
        );
        let (rate, _) = metadata.counting.expect("a rate");
        assert_eq!((rate.num(), rate.den()), (24_000, 1001));
        let start = metadata.timecode(rate, 48_000).expect("a start");
        assert_eq!(
            (start.text.as_str(), start.drop_frame),
            ("01:00:00:00", false)
        );
    }

    #[test]
    fn every_frame_of_a_day_is_found_from_its_rounded_sample() {
        let rates = [(24_000, 1001), (24, 1), (25, 1), (30_000, 1001), (30, 1)];
        for (num, den) in rates {
            let rate = FrameRate::new(num, den).expect("not zero");
            for frame in (1..86_000_u64 * 24).step_by(997) {
                for sample_rate in [44_100_u64, 48_000, 96_000] {
                    let (num, den) = (u64::from(num), u64::from(den));
                    let first = (frame * den * sample_rate * 2 + num) / (num * 2);
                    let mut metadata = RecorderMetadata::default();
                    metadata.recording.first_sample = Some(first);
                    let sample_rate = u32::try_from(sample_rate).expect("small");
                    let found = metadata.timecode(rate, sample_rate).expect("a start");
                    let found = Timecode::parse(&found.text, rate).expect("a timecode");
                    assert_eq!(u64::from(found.frame()), frame, "{num}/{den} {sample_rate}");
                }
            }
        }
    }

    #[test]
    fn malformed_metadata_is_ignored() {
        for ixml in [
            "",
            "<SCENE>",
            "<BWFXML><SCENE></SCENE><TAKE> \u{7} </TAKE>",
            "</SPEED><SPEED>",
        ] {
            let metadata = RecorderMetadata::of(&[0xff; 300], ixml.as_bytes(), 48_000, 1);
            assert_eq!(
                (metadata.recording.scene, metadata.recording.take),
                (None, None)
            );
        }
        let late = RecorderMetadata::of(&bext("", "", u64::MAX), b"", 48_000, 1);
        assert_eq!(late.recording.first_sample, None);
    }
}
