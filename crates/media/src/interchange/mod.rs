//! Pure: NLE interchange: subclip and marker lists, LUTs and relinking rules.
//!
//! Times are whole frames, which each format converts to its own units. User-entered names are
//! escaped for each format and kept in full where the format allows. Anything that a format cannot
//! represent is reported in warnings returned with the document.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod ale;
pub mod avid_markers;
pub mod cdl;
pub mod csv;
pub mod cube;
pub mod edl;
pub mod fcp7xml;
pub mod fcpxml;
pub mod location;
pub mod otio;
pub mod read;
pub mod reel;
pub mod relink;
pub mod resolve_markers;
pub mod table;

mod audio_tracks;
mod frame_format;
mod logging;
mod recording;
mod sequence;
mod stringout;
mod timeline_markers;
mod track;
pub(crate) mod xml;

#[cfg(test)]
mod tests;

use protocol::grade::Cdl;
use protocol::marker::Colour;
use protocol::media::timecode::Timecode;
use protocol::media::{FrameRange, Resolution};
use protocol::sequence::FrameNumber;
use protocol::sequence::name::Pattern;
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;

pub use frame_format::FrameFormat;
pub use location::Location;
pub use logging::Logging;
pub use recording::{AudioFile, Recording};
pub use reel::Reel;
pub use sequence::Sequence;
pub use stringout::Stringout;
pub use track::fps;
use track::{Event, Item, Track};

/// One video with its subclips and markers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// Name of the media file that the NLE links to.
    pub filename: String,
    pub kind: ItemKind,
    pub location: Location,
    pub reel: Reel,
    pub clock: Clock,
    pub timecode: TimecodeOrigin,
    /// Length of the whole video in frames.
    pub frames: u64,
    /// Set if the video is an image sequence.
    pub sequence: Option<Sequence>,
    pub frame_format: FrameFormat,
    /// Number of channels of each audio track, in file order.
    pub audio: Vec<u16>,
    pub sample_rate: u32,
    /// Separately recorded audio that is synced to the video.
    pub recording: Option<Recording>,
    /// The subclips, in the order in which they were listed.
    pub subclips: Vec<Subclip>,
    /// The markers, sorted by frame.
    pub markers: Vec<Marker>,
    pub approvals: Vec<Approval>,
    pub grade: Option<Cdl>,
    pub logging: Logging,
}

impl Source {
    /// Whether every format leaves it out, because it has nothing to export.
    pub fn is_empty(&self) -> bool {
        !self.is_marked() && self.logging.is_empty()
    }

    fn is_marked(&self) -> bool {
        !self.subclips.is_empty() || !self.markers.is_empty() || !self.approvals.is_empty()
    }
}

/// Where a file stores its start timecode. This determines which NLEs can read it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimecodeOrigin {
    /// The file has no timecode, so its frames count from zero.
    None,
    /// In a timecode track, which every NLE reads.
    Track,
    /// In other metadata, such as that of Sony cameras, which Final Cut ignores.
    Metadata,
}

/// A comment on one frame or a range of frames, exported as a marker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// The frames that the marker covers. The end is exclusive.
    pub frames: FrameRange,
    pub colour: Colour,
    /// The text of the comment, including its replies.
    pub text: String,
    pub author: String,
    pub resolved: bool,
}

/// A reviewer's approval of a whole video, or their request for changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    pub name: String,
    /// `false` means that changes were requested.
    pub is_approved: bool,
}

impl Approval {
    /// Represents the approval as a marker on the first frame, for formats that only have markers.
    pub fn marker(&self) -> Marker {
        let (text, colour) = if self.is_approved {
            (format!("Approved by {}", self.name), Colour::Green)
        } else {
            (format!("Needs changes, says {}", self.name), Colour::Red)
        };
        Marker {
            frames: FrameRange { start: 0, end: 1 },
            colour,
            text,
            author: String::new(),
            resolved: false,
        }
    }
}

/// A named range of a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subclip {
    pub name: String,
    /// The frames of the subclip. The end is exclusive.
    pub frames: FrameRange,
    /// Sort key among the subclips of all sources. Ties keep the order of their sources.
    pub position: usize,
}

/// Output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Ale(ale::VideoFormat),
    AvidMarkers,
    Csv,
    Edl,
    /// An option of [`Self::Edl`], with reel names of up to 32 characters.
    EdlLongReels,
    Fcp7xml,
    /// FCPXML for Final Cut Pro.
    Fcpxml,
    FcpxmlResolve,
    Otio,
    PremiereMarkers,
    ResolveMarkers,
}

/// A document in one of the formats.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    pub text: String,
    /// Warnings about content that the format could not represent, as full sentences.
    pub warnings: Vec<String>,
}

/// Why the subclips cannot be written in a format.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("there are no subclips or comments to export")]
    Empty,
    #[error(
        "{first:?} and {other:?} have different frame rates or drop-frame settings, which an EDL cannot mix"
    )]
    Mixed { first: String, other: String },
    #[error("an EDL supports at most 9999 events, but this export has {0}")]
    TooMany(usize),
    #[error("{filename:?} has {per_second} fps timecode, but NLEs only read EDLs up to 60 fps")]
    TooFast { filename: String, per_second: u32 },
    #[error(
        "a marker list can only cover one video, but this export has {0}; export them one at a time"
    )]
    SeveralVideos(usize),
}

impl Format {
    pub const ALL: [Self; 10] = [
        Self::Ale(ale::VideoFormat::DEFAULT),
        Self::AvidMarkers,
        Self::Csv,
        Self::Edl,
        Self::Fcp7xml,
        Self::Fcpxml,
        Self::FcpxmlResolve,
        Self::Otio,
        Self::PremiereMarkers,
        Self::ResolveMarkers,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ale(_) => "ale",
            Self::AvidMarkers => "avid-markers",
            Self::Csv => "csv",
            Self::Edl | Self::EdlLongReels => "edl",
            Self::Fcp7xml => "fcp7xml",
            Self::Fcpxml => "fcpxml",
            Self::FcpxmlResolve => "fcpxml-resolve",
            Self::Otio => "otio",
            Self::PremiereMarkers => "premiere-markers",
            Self::ResolveMarkers => "resolve-markers",
        }
    }

    /// Whether the format is for importing markers rather than clips.
    pub const fn is_marker_list(self) -> bool {
        matches!(
            self,
            Self::AvidMarkers | Self::PremiereMarkers | Self::ResolveMarkers
        )
    }

    /// File extension of this format.
    pub const fn ending(self) -> &'static str {
        match self {
            Self::Ale(_) => "ale",
            Self::AvidMarkers => "txt",
            Self::Csv => "csv",
            Self::Edl | Self::EdlLongReels | Self::ResolveMarkers => "edl",
            Self::Fcp7xml | Self::PremiereMarkers => "xml",
            Self::Fcpxml | Self::FcpxmlResolve => "fcpxml",
            Self::Otio => "otio",
        }
    }

    pub const fn content_type(self) -> &'static str {
        match self {
            Self::Csv => "text/csv; charset=utf-8; header=present",
            Self::Ale(_)
            | Self::AvidMarkers
            | Self::Edl
            | Self::EdlLongReels
            | Self::ResolveMarkers => "text/plain; charset=utf-8",
            Self::Fcp7xml | Self::Fcpxml | Self::FcpxmlResolve | Self::PremiereMarkers => {
                "application/xml"
            }
            Self::Otio => "application/json",
        }
    }
}

/// Writes the subclips and markers of `sources` as a document in `format`, named `title`.
///
/// # Errors
/// There are no subclips, markers or logging, or the format cannot represent them.
pub fn write(format: Format, title: &str, sources: &[Source]) -> Result<Document, Error> {
    let sources: Vec<Named<'_>> = named(sources, format);
    let track = Track::of(&sources).ok_or(Error::Empty)?;
    write_track(format, &one_line(title), &track)
}

fn write_track(format: Format, title: &str, track: &Track<'_>) -> Result<Document, Error> {
    let sources = track.sources;
    let mut warnings = Vec::new();
    let text = match format {
        Format::Ale(video_format) => ale::write(track, video_format, &mut warnings),
        Format::AvidMarkers => avid_markers::write(sources)?,
        Format::Csv => {
            let why = "CSV doesn't support separately recorded audio";
            recording::warn_left_out(sources, why, &mut warnings);
            csv::write(track)
        }
        Format::Edl => edl::write(title, track, reel::LENGTH, &mut warnings)?,
        Format::EdlLongReels => edl::write(title, track, reel::LONG_LENGTH, &mut warnings)?,
        Format::Fcp7xml => fcp7xml::write(title, track, &mut warnings),
        Format::Fcpxml => fcpxml::write(title, track, fcpxml::Reader::FinalCut, &mut warnings),
        Format::FcpxmlResolve => {
            fcpxml::write(title, track, fcpxml::Reader::Resolve, &mut warnings)
        }
        Format::Otio => otio::write(title, track, &mut warnings),
        Format::PremiereMarkers => fcp7xml::write_markers(title, sources)?,
        Format::ResolveMarkers => resolve_markers::write(title, sources, &mut warnings)?,
    };
    if format == Format::Fcpxml && sources.iter().any(|it| it.frame_files().is_some()) {
        let text = "Final Cut Pro can't link to image sequences. Export with edit proxies instead.";
        warnings.push(text.to_owned());
    }
    Ok(Document { text, warnings })
}

/// A source prepared for export: names are single lines, and each marker belongs to at most one
/// subclip.
#[derive(Debug)]
struct Named<'a> {
    source: &'a Source,
    /// The file name, without line breaks.
    filename: String,
    subclips: Vec<Subclip>,
    markers: Vec<Placed>,
    /// Empty in a marker list.
    logging: Logging,
}

/// A marker with its text on one line.
#[derive(Debug)]
struct Placed {
    marker: Marker,
    /// Index of the first subclip that contains its first frame; `None` if there is none.
    subclip: Option<usize>,
}

impl Named<'_> {
    fn clock(&self) -> &Clock {
        &self.source.clock
    }

    /// The pattern and the first number of the frames that the export links to, if it does.
    fn frame_files(&self) -> Option<(&Pattern, FrameNumber)> {
        let sequence = self.source.sequence.as_ref()?;
        Some((sequence.pattern.as_ref()?, sequence.first))
    }

    fn has_video(&self) -> bool {
        self.source.kind != ItemKind::Audio
    }

    fn is_video(&self) -> bool {
        self.source.kind == ItemKind::Video
    }

    /// The format of a timeline for this file. An audio file has none of its own, and gets HD.
    fn timeline_format(&self) -> FrameFormat {
        if self.has_video() {
            self.source.frame_format.clone()
        } else {
            FrameFormat::of_timeline(Resolution {
                width: 1920,
                height: 1080,
            })
        }
    }

    fn is_still(&self) -> bool {
        self.source.kind == ItemKind::Still
    }

    fn is_drop_frame(&self) -> bool {
        self.clock().start().counting().is_drop_frame()
    }

    fn channels(&self) -> u64 {
        self.source.audio.iter().map(|&n| u64::from(n)).sum()
    }

    /// The markers outside all subclips.
    fn loose_markers(&self) -> impl Iterator<Item = &Marker> {
        let loose = self
            .markers
            .iter()
            .filter(|placed| placed.subclip.is_none());
        loose.map(|placed| &placed.marker)
    }
}

/// Prepares the sources that have subclips, markers, approvals or logging. A source without subclips
/// is included whole.
fn named(sources: &[Source], format: Format) -> Vec<Named<'_>> {
    // An EDL can't mix frame rates, so a video that only has logging must not make a cut fail.
    let is_cut = matches!(format, Format::Edl | Format::EdlLongReels)
        && sources.iter().any(Source::is_marked);
    let includes_logged = !is_cut && !format.is_marker_list();
    sources
        .iter()
        .filter(|source| source.is_marked() || (includes_logged && !source.logging.is_empty()))
        .map(|source| {
            let filename = one_line(&source.filename);
            let mut subclips: Vec<Subclip> = source
                .subclips
                .iter()
                .map(|subclip| Subclip {
                    name: one_line(&subclip.name),
                    ..*subclip
                })
                .collect();
            if subclips.is_empty() {
                subclips.push(Subclip {
                    name: filename.clone(),
                    frames: FrameRange {
                        start: 0,
                        end: source.frames,
                    },
                    position: 0,
                });
            }
            let approvals = source.approvals.iter().map(Approval::marker);
            // Do not turn approvals into markers for CSV, which has separate rows for them.
            let approvals = approvals.filter(|_| format != Format::Csv);
            let markers = approvals.chain(source.markers.iter().cloned());
            let markers = markers.map(|marker| Placed {
                subclip: subclips.iter().position(|subclip| {
                    (subclip.frames.start..subclip.frames.end).contains(&marker.frames.start)
                }),
                marker: Marker {
                    text: one_line(&marker.text),
                    author: one_line(&marker.author),
                    ..marker
                },
            });
            Named {
                source,
                markers: markers.collect(),
                filename,
                subclips,
                logging: if format.is_marker_list() {
                    Logging::default()
                } else {
                    source.logging.on_one_line()
                },
            }
        })
        .collect()
}

/// Finds two sources that differ in frame rate or drop-frame mode; `None` if all fit on one
/// timeline.
fn mixed<'a>(sources: &'a [Named<'a>]) -> Option<(&'a Named<'a>, &'a Named<'a>)> {
    let first = sources.first()?;
    let counts = |named: &Named<'_>| (named.clock().rate(), named.is_drop_frame());
    let other = sources.iter().find(|other| counts(other) != counts(first));
    other.map(|other| (first, other))
}

/// Adds a warning if mixed frame rates prevent a timeline.
fn warn_mixed(track: &Track<'_>, warnings: &mut Vec<String>) {
    if let Some((first, other)) = track.conflict() {
        warnings.push(format!(
            "The clips were exported without a timeline, because {:?} and {:?} have different frame rates or drop-frame settings.",
            first.filename, other.filename
        ));
        let why = "Separately recorded audio can only be exported on a timeline";
        recording::warn_left_out(track.sources, why, warnings);
    }
}

/// Adds a warning that says where any markers outside all subclips were written.
fn warn_loose_markers(sources: &[Named<'_>], location: &str, warnings: &mut Vec<String>) {
    let count: usize = sources
        .iter()
        .map(|named| named.loose_markers().count())
        .sum();
    match count {
        0 => {}
        1 => warnings.push(format!(
            "1 comment is outside the subclips and was exported {location}."
        )),
        _ => warnings.push(format!(
            "{count} comments are outside the subclips and were exported {location}."
        )),
    }
}

/// The timecode mode: `DF` (drop-frame) or `NDF` (non-drop-frame).
fn counting(clock: &Clock) -> &'static str {
    if clock.start().counting().is_drop_frame() {
        "DF"
    } else {
        "NDF"
    }
}

/// The conventional start of a timeline: 01:00:00:00.
fn one_hour(clock: &Clock) -> Timecode {
    let counting = clock.start().counting();
    Timecode::from_fields(1, 0, 0, 0, counting).expect("the first frame of an hour always exists")
}

/// Replaces line breaks and other control characters in `text`.
fn one_line(text: &str) -> String {
    let is_break = |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}');
    text.replace(is_break, " ").trim().to_owned()
}
