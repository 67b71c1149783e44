//! Pure: finds the facts in a list that contradict a video, although its name or reel matches.

use protocol::fields::Fields;
use protocol::media::FrameRate;
use protocol::media::timecode::Timecode;
use protocol::stringout::ItemKind;
use protocol::upload::card::is_camera_folder_name;

use super::names::{is_sibling, key_of_reel, stem};
use super::range::converted;
use super::{Candidate, Cut, Place, Point, Range};

/// The facts that distinguish a video from others with the same name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Origin {
    pub video_id: String,
    pub kind: ItemKind,
    /// The cards and folders that contain the file, or that it was uploaded from.
    pub folders: Vec<String>,
    /// The video's fields, which can name its episode.
    pub fields: Fields,
    /// Recording date, such as `2026-12-20`.
    pub recorded_on: Option<String>,
    /// Whether the file was removed from external storage, or replaced.
    pub is_missing: bool,
    /// Length of the first file, if the video is a spanned recording.
    pub first_file_frames: Option<u64>,
    /// Set if the candidate is a later file of the spanned recording `video_id`.
    pub part: Option<PartStart>,
}

/// Where a file starts in the video of its spanned recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PartStart {
    pub frame: u64,
    pub is_exact: bool,
}

/// A property for which a list and a video have different values.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the {property} is {list} in the timeline but {video} in the library")]
pub struct Conflict {
    property: &'static str,
    list: String,
    video: String,
}

impl Conflict {
    /// The first property of `cut` that contradicts `video`. A property counts only if both have
    /// it.
    pub(super) fn between(cut: &Cut, video: &Candidate) -> Option<Self> {
        let kind_of_place = match cut.episode {
            Some(_) => "episode or folder",
            None => "folder",
        };
        let checks: [(&str, Check); 5] = [
            ("video id", id),
            ("reel", reel),
            ("card", card),
            (kind_of_place, place),
            ("recording date", date),
        ];
        let timing: [(&str, Check); 3] = [
            ("frame rate", rate),
            ("start timecode", start),
            ("duration", duration),
        ];
        // An NLE gives stills and audio files the timing of its own timeline.
        let has_timing = !video.is_still_of(cut) && !cut.is_audio_file();
        let timing = timing.into_iter().filter(|_| has_timing);
        checks
            .into_iter()
            .chain(timing)
            .find_map(|(property, check)| {
                let (list, video) = check(cut, video)?;
                Some(Self {
                    property,
                    list,
                    video,
                })
            })
    }
}

/// Returns the values of the list and of the video if they differ.
type Check = fn(&Cut, &Candidate) -> Option<(String, String)>;

/// How many of the event's folders and its episode the video has too.
pub(super) fn common_folders(cut: &Cut, video: &Candidate) -> usize {
    let own = video.origin.folders.iter();
    let own = own.filter(|own| !is_camera_folder_name(&key_of_reel(own)));
    cut.place().shared(&Place::new(own, &video.origin.fields))
}

fn contains<'a>(names: impl IntoIterator<Item = &'a String>, name: &str) -> bool {
    let key = key_of_reel(name);
    names.into_iter().any(|name| key_of_reel(name) == key)
}

fn locations(video: &Candidate) -> impl Iterator<Item = &String> {
    video.card.iter().chain(&video.origin.folders)
}

fn quoted(list: &str, video: &str) -> (String, String) {
    (format!("{list:?}"), format!("{video:?}"))
}

fn id(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let (id, own) = (cut.video_id.as_ref()?, &video.origin.video_id);
    (id != own).then(|| (id.clone(), own.clone()))
}

/// Whether `name` could be the reel or card of the video. NLEs also use its file name or a folder,
/// and shorten or extend them: `A001` for `A001R1AB`.
fn is_own(name: &str, video: &Candidate) -> bool {
    let key = key_of_reel(name);
    // Compare whole numbers, so that `Tape 1` is not a short form of `Tape 12`.
    let starts = |long: &str, short: &str| {
        let is_digit = |c: char| c.is_ascii_digit();
        let rest = long.strip_prefix(short);
        rest.is_some_and(|rest| {
            short.len() >= 7 || !(short.ends_with(is_digit) && rest.starts_with(is_digit))
        })
    };
    let mut names = video.reel.names();
    names.extend(video.reel.released_names(&video.origin.video_id));
    names.push(stem(&video.filename));
    names.extend(video.card.clone());
    let mut names = names.iter().map(|own| key_of_reel(own));
    names.any(|own| starts(&own, &key) || starts(&key, &own)) || contains(locations(video), name)
}

fn reel(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let reel = cut.reel.as_ref()?;
    let mut names = cut.short_reel.iter().chain([reel]);
    if names.any(|name| is_own(name, video)) {
        return None;
    }
    // A file without a reel name gets one in the NLE, which can be anything. It is a contradiction
    // only if it looks like the name of another card.
    let card = || locations(video).find(|own| is_sibling(own, reel));
    let own = video.reel.of_file();
    Some(quoted(reel, own.or_else(|| card().map(String::as_str))?))
}

fn card(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let (card, own) = (cut.card.as_ref()?, video.card.as_ref()?);
    (!is_own(card, video)).then(|| quoted(card, own))
}

fn place(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let (listed, own) = (
        cut.place(),
        Place::new(locations(video), &video.origin.fields),
    );
    let (list, library) = listed.conflict(&own)?;
    Some(quoted(list, library))
}

fn date(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let (date, own) = (cut.date.as_ref()?, video.origin.recorded_on.as_ref()?);
    let (readings, day) = (readings(date), *readings(own).first()?);
    (!readings.is_empty() && !readings.contains(&day)).then(|| (date.clone(), own.clone()))
}

/// Every year, month and day that a date could mean, with the last two digits of the year.
/// Spreadsheets rewrite dates in the order of their locale.
fn readings(date: &str) -> Vec<[u32; 3]> {
    let parts = date.split(|c: char| !c.is_ascii_digit());
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    let parts = match parts.as_slice() {
        [all, ..] if all.len() == 8 => [&all[..4], &all[4..6], &all[6..]],
        // Don't read the time in `4 March 2026 10:15` as part of the date.
        [a, b, c, ..] if !date.contains(|c: char| c.is_alphabetic() && !"TZAPM".contains(c)) => {
            [*a, *b, *c]
        }
        _ => return Vec::new(),
    };
    let [Ok(a), Ok(b), Ok(c)] = parts.map(str::parse::<u32>) else {
        return Vec::new();
    };
    let readings = [[a % 100, b, c], [c % 100, b, a], [c % 100, a, b]].into_iter();
    let is_valid = |[_, month, day]: &[u32; 3]| (1..=12).contains(month) && (1..=31).contains(day);
    readings.filter(is_valid).collect()
}

fn rate(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let nominal = |rate: FrameRate| rate.num().saturating_add(rate.den() / 2) / rate.den();
    let own = nominal(video.clock.rate());
    let other = match &cut.range {
        // Timecodes are converted to the video's rate, but frame numbers can't be.
        Range::Points(points) => {
            let has_frames = matches!(points.start, Some(Point::Frame(_)));
            points.per_second.filter(|rate| has_frames && *rate != own)
        }
        // Some NLEs give the field rate of interlaced video.
        Range::Frames { .. } => {
            let rate = cut.media_rate.map(nominal);
            rate.filter(|rate| *rate != own && rate / 2 != own && *rate != own / 2)
        }
    };
    Some((format!("{} fps", other?), format!("{own} fps")))
}

/// Converts a time of the list's media to frames of the video.
fn in_video(frames: u64, cut: &Cut, video: &Candidate) -> Option<u64> {
    let Range::Frames { rate, .. } = &cut.range else {
        return None;
    };
    // Zero means that the NLE doesn't know the value.
    Some(converted(frames, *rate, video.clock.rate())).filter(|frames| *frames > 0)
}

fn start(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let Range::Frames { media_start, .. } = &cut.range else {
        return None;
    };
    let start = in_video(cut.media_timecode.or(*media_start)?, cut, video)?;
    let own = video.clock.start();
    let frame = u64::from(own.frame());
    // NLEs disagree by 0.1% if one of them takes 29.97 fps for 30 fps.
    let tolerance = u64::from(own.counting().per_second()) + frame / 900;
    (frame > 0 && start.abs_diff(frame) > tolerance).then(|| {
        let start = Timecode::from_frame(start, own.counting());
        (start.to_string(), own.to_string())
    })
}

fn duration(cut: &Cut, video: &Candidate) -> Option<(String, String)> {
    let frames = in_video(cut.media_frames?, cut, video)?;
    // Some NLEs give the duration of the audio, which can be slightly longer.
    let tolerance = u64::from(video.clock.start().counting().per_second()) + video.frames / 900;
    let mut lengths = video
        .origin
        .first_file_frames
        .into_iter()
        .chain([video.frames]);
    lengths
        .all(|own| frames.abs_diff(own) > tolerance)
        .then(|| {
            (
                format!("{frames} frames"),
                format!("{} frames", video.frames),
            )
        })
}
