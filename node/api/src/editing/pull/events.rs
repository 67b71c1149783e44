//! Turns a pull's timeline, confirmed events or subclips into one list of events.

use api_types::editing::pull::{MissingEvent, NewPull, PullEvent};
use api_types::editing::timeline_import::{ImportLine, ImportMatch};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use catalog::Catalog;
use media::interchange::read::CUTS_MAX;
use protocol::id::{SubclipId, VideoId};
use protocol::media::FrameRange;

use super::{invalid, originals};
use crate::access::permissions::Access;
use crate::editing::timeline_import;
use crate::error::Error;
use crate::state::Api;

/// What a pull was asked for.
#[derive(Debug, Default)]
pub(super) struct Cut {
    pub(super) title: Option<String>,
    /// In timeline order.
    pub(super) events: Vec<Event>,
    /// The events that have no video.
    pub(super) unmatched: Vec<MissingEvent>,
    /// Full sentences about the parts of the timeline that have no media, or other media than it names.
    pub(super) remarks: Vec<String>,
}

/// The frames of a video that one event shows.
#[derive(Debug, Clone)]
pub(super) struct Event {
    pub(super) number: String,
    pub(super) name: Option<String>,
    /// The file or reel name in the timeline. It is empty if the user chose the video itself, until
    /// [`originals::find`] fills in the video's name.
    pub(super) media: String,
    pub(super) video: VideoId,
    /// Empty if the video can't be decoded.
    pub(super) frames: FrameRange,
    /// The number of frames that it shows but the video doesn't have.
    pub(super) missing_frames: u64,
    /// The in and out points as the timeline writes them, if the video can't be decoded.
    pub(super) written: [Option<String>; 2],
}

/// Why a pull lacks an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    Unmatched,
    Incomplete,
    Archived,
    Unavailable,
    Forbidden,
    Failed,
}

impl Cut {
    pub(super) async fn of(api: &Api, access: &Access, request: &NewPull) -> Result<Self, Error> {
        let (events, subclips) = (&request.events, &request.subclips);
        if events.len().max(subclips.len()) > CUTS_MAX {
            let detail = format!("A pull can have at most {CUTS_MAX} events. Split it.");
            return Err(invalid(detail));
        }

        let mut cut = match (&request.timeline, events.is_empty(), subclips.is_empty()) {
            (Some(timeline), true, true) => Self::of_timeline(api, access, timeline).await?,
            (None, false, true) => Self::of_events(events),
            (None, true, false) => api
                .catalog
                .read(|catalog| Self::of_subclips(catalog, access, subclips))?,
            _ => {
                let detail = "Specify exactly one of `timeline`, `events` and `subclips`.";
                return Err(invalid(detail));
            }
        };
        if cut.events.is_empty() && cut.unmatched.is_empty() {
            return Err(invalid("The timeline has no events that show a video."));
        }

        api.catalog
            .read(|catalog| originals::find(catalog, access, &mut cut));
        Ok(cut)
    }

    async fn of_timeline(api: &Api, access: &Access, base64: &str) -> Result<Self, Error> {
        let bytes = BASE64.decode(base64);
        let bytes = bytes.map_err(|_| invalid("`timeline` is not valid Base64."))?;
        let import = timeline_import::events_to_pull(api, access, bytes.into()).await?;

        let mut cut = Self {
            title: import.title,
            remarks: import.warnings,
            ..Self::default()
        };
        for line in import.lines {
            cut.add_line(line);
        }
        if import.unreadable_events > 0 {
            cut.unmatched.push(unreadable_lines());
        }
        Ok(cut)
    }

    fn add_line(&mut self, line: ImportLine) {
        match (line.matched, line.candidates.first()) {
            (ImportMatch::Marker, _) => {}
            (ImportMatch::Sure, Some(found)) => self.events.push(Event {
                number: line.event,
                name: line.name,
                media: line.media,
                video: found.video_id,
                frames: FrameRange {
                    start: found.in_frame,
                    end: found.out_frame,
                },
                missing_frames: found.missing_frames,
                written: Default::default(),
            }),
            (matched, _) => {
                let mut reason = line.reason.unwrap_or_else(|| NO_MATCH.to_owned());
                if matched == ImportMatch::Doubtful {
                    reason.push_str(" Choose its video on the import page of the web UI.");
                }
                self.unmatched.push(MissingEvent {
                    start: Some(line.start),
                    end: Some(line.end),
                    ..Cause::Unmatched.of(&line.event, &line.media, reason)
                });
            }
        }
    }

    fn of_events(events: &[PullEvent]) -> Self {
        let mut cut = Self::default();
        for event in events {
            let media = event.media.clone().unwrap_or_default();
            match event.video_id {
                None if event.event.is_empty() => cut.unmatched.push(unreadable_lines()),
                None => {
                    let reason = event.reason.as_deref().unwrap_or(NO_MATCH);
                    cut.unmatched.push(MissingEvent {
                        start: event.start.clone(),
                        end: event.end.clone(),
                        ..Cause::Unmatched.of(&event.event, &media, reason)
                    });
                }
                Some(video) => cut.events.push(Event {
                    number: event.event.clone(),
                    name: event.name.clone(),
                    media,
                    video,
                    frames: FrameRange {
                        start: event.in_frame,
                        end: event.out_frame,
                    },
                    missing_frames: event.missing_frames,
                    written: Default::default(),
                }),
            }
        }
        cut
    }

    fn of_subclips(catalog: &Catalog, access: &Access, ids: &[SubclipId]) -> Result<Self, Error> {
        let event = |(id, position): (&SubclipId, u32)| {
            let found = catalog.subclip(*id).and_then(|subclip| {
                let video = catalog.video(subclip.video)?;
                access.0.sees(video.project).then_some((subclip, video))
            });
            let (subclip, video) = found.ok_or_else(|| Error::subclip_not_found(*id))?;
            Ok(Event {
                number: format!("{position:03}"),
                name: Some(subclip.name.clone()),
                media: String::new(),
                video: video.id,
                frames: subclip.frames,
                missing_frames: 0,
                written: Default::default(),
            })
        };

        let events: Result<_, Error> = ids.iter().zip(1..).map(event).collect();
        Ok(Self {
            events: events?,
            ..Self::default()
        })
    }
}

impl Event {
    pub(super) fn missing(&self, cause: Cause, reason: impl Into<String>) -> MissingEvent {
        cause.of(&self.number, &self.media, reason)
    }
}

impl Cause {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Unmatched => "unmatched",
            Self::Incomplete => "incomplete",
            Self::Archived => "archived",
            Self::Unavailable => "unavailable",
            Self::Forbidden => "forbidden",
            Self::Failed => "failed",
        }
    }

    fn of(self, event: &str, media: &str, reason: impl Into<String>) -> MissingEvent {
        MissingEvent {
            event: event.to_owned(),
            media: media.to_owned(),
            start: None,
            end: None,
            cause: self.as_str().to_owned(),
            reason: reason.into(),
        }
    }
}

const NO_MATCH: &str = "No video matches it, or none was chosen.";

fn unreadable_lines() -> MissingEvent {
    let reason = "Some event lines of the EDL can't be read. Export the timeline again.";
    Cause::Unmatched.of("", "", reason)
}
