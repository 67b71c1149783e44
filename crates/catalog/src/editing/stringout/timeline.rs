//! Pure: resolves a string-out or a subclip into the frames that it shows now.
//!
//! Playback, rendering, exports and review links all read a [`Timeline`]. A gap has no source in
//! it, so none of them can reveal one.

use std::collections::BTreeSet;

use bincode::Encode;
use protocol::Record;
use protocol::id::{BlobHash, ProjectId, StringoutId, SubclipId, VideoId};
use protocol::media::audio_roles::{AudioChoice, AudioSource};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::stringout::{Conform, Format, ItemKind};

use super::edit::{DURATION_MAX_HOURS, FPS_MAX, is_supported};
use super::{Item, Stringout};
use crate::Catalog;
use crate::library::video::Video;
use crate::render::plan::fit;

/// The format of a string-out that has never had a video.
pub const DEFAULT_FORMAT: Format = Format {
    size: Resolution {
        width: 1920,
        height: 1080,
    },
    rate: FrameRate::new(25, 1).expect("neither number is zero"),
};

/// The object that a timeline is resolved from. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum TimelineId {
    Stringout(StringoutId) = 0,
    /// A subclip on a review link that exposes only its frames.
    Subclip(SubclipId) = 1,
    /// A whole video with its LUT and grade, which guests download as an MP4.
    #[since(7)]
    Video(VideoId) = 2,
}

impl TimelineId {
    /// The ID under which guests get the timeline, as if it were a video.
    pub const fn for_guests(self) -> VideoId {
        VideoId::from_uuid(match self {
            Self::Stringout(id) => *id.as_uuid(),
            Self::Subclip(id) => *id.as_uuid(),
            Self::Video(id) => *id.as_uuid(),
        })
    }
}

/// Items and gaps in order, each starting where the previous one ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Timeline {
    pub id: TimelineId,
    pub name: String,
    pub project: ProjectId,
    pub format: Format,
    pub items: Vec<TimelineItem>,
}

/// An item or a gap.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimelineItem {
    pub id: u32,
    /// Its frames on the timeline.
    pub record: FrameRange,
    /// `None` for a gap.
    pub source: Option<ItemSource>,
}

/// The frames that an item shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ItemSource {
    pub video: VideoId,
    /// The item's own name, or else the video's.
    pub name: String,
    pub kind: ItemKind,
    pub conform: Conform,
    pub follows_newest: bool,
    /// `None` for the default audio, which also replaces a track that the file no longer has.
    pub audio: Option<AudioSource>,
}

impl Timeline {
    /// The duration in frames.
    pub fn frames(&self) -> u64 {
        self.items.last().map_or(0, |item| item.record.end)
    }

    pub(super) fn duration_ns(&self) -> u64 {
        self.format.rate.frame_to_ns(self.frames())
    }

    pub(super) fn is_too_long(&self) -> bool {
        self.duration_ns() > DURATION_MAX_HOURS * 3600 * 1_000_000_000
    }

    /// The sources of the items that aren't gaps.
    pub fn sources(&self) -> impl Iterator<Item = &ItemSource> {
        self.items.iter().filter_map(|item| item.source.as_ref())
    }

    /// A hash that changes whenever a frame of the timeline shows another source frame, or an item
    /// gets another audio track.
    pub fn revision(&self) -> BlobHash {
        let cuts = self.items.iter().map(|item| {
            let source = item.source.as_ref();
            (item.record, source.map(|it| (it.video, it.conform)))
        });
        let mut revision = hash(&(self.format, cuts.collect::<Vec<_>>()));

        // Timelines with the default audio keep their released revisions.
        for item in &self.items {
            if let Some(audio) = item.source.as_ref().and_then(|source| source.audio) {
                revision = hash(&(revision, item.record, audio.track, audio.channel));
            }
        }
        revision
    }

    /// The source frames that `frames` show, up to the next cut. `None` if they start in a gap or
    /// after the end.
    pub fn to_source(&self, frames: FrameRange) -> Option<(VideoId, FrameRange)> {
        let item = self.items.iter().find(|it| frames.start < it.record.end)?;
        let source = item.source.as_ref()?;
        let offsets = FrameRange {
            start: frames.start - item.record.start,
            end: frames.end.clamp(frames.start + 1, item.record.end) - item.record.start,
        };
        Some((source.video, source.conform.source_frames(offsets)))
    }

    /// Where the timeline first shows any of these frames of `video`.
    pub fn locate(&self, video: VideoId, frames: FrameRange) -> Option<FrameRange> {
        self.items.iter().find_map(|item| {
            let source = item.source.as_ref().filter(|it| it.video == video)?;
            let offsets = source.conform.offsets(frames)?;
            // A comment on one frame stays on one frame, even if the timeline repeats it.
            let length = if frames.len() == 1 { 1 } else { offsets.len() };
            let start = item.record.start + offsets.start;
            Some(FrameRange {
                start,
                end: start + length,
            })
        })
    }
}

impl Catalog {
    /// The string-outs outside the trash that show frames of any of these videos.
    pub fn stringouts_showing(
        &self,
        videos: &BTreeSet<VideoId>,
    ) -> impl Iterator<Item = &Stringout> {
        let project_of = |id: &VideoId| Some(self.video(*id)?.project);
        let projects: BTreeSet<_> = videos.iter().filter_map(project_of).collect();
        self.stringouts()
            .filter(move |it| projects.contains(&it.project) && it.trashed.is_none())
            .filter(|it| {
                self.timeline_of(it)
                    .sources()
                    .any(|it| videos.contains(&it.video))
            })
    }

    /// Returns `None` if the string-out, subclip or video doesn't exist or is in the trash.
    pub fn timeline(&self, id: TimelineId) -> Option<Timeline> {
        let (video, name, frames) = match id {
            TimelineId::Stringout(id) => return Some(self.timeline_of(self.stringout(id)?)),
            TimelineId::Subclip(id) => {
                let subclip = self.subclip(id)?;
                let video = self.video(subclip.video)?;
                (video, subclip.name.clone(), subclip.frames)
            }
            TimelineId::Video(id) => {
                let video = self.video(id)?;
                let end = video.probe.as_deref()?.video.frames;
                (video, video.stem(), FrameRange { start: 0, end })
            }
        };
        let probe = video.probe.as_deref()?;
        let format = default_format(probe);
        let conform = Conform {
            source: frames,
            source_rate: probe.video.frame_rate,
            rate: format.rate,
        };
        let item = TimelineItem {
            id: 1,
            record: FrameRange {
                start: 0,
                end: conform.frames(),
            },
            source: Some(ItemSource {
                video: video.id,
                name: name.clone(),
                kind: kind_of(probe),
                conform,
                follows_newest: false,
                audio: None,
            }),
        };
        Some(Timeline {
            id,
            name,
            project: video.project,
            format,
            items: vec![item],
        })
    }

    pub fn timeline_of(&self, stringout: &Stringout) -> Timeline {
        let format = stringout.format();
        let mut end = 0_u64;
        let items = stringout.items.iter().map(|item| {
            let shown = self.resolve_item(stringout.project, item);
            let (source, source_rate) =
                shown.map_or((item.frames, item.rate), |(_, frames, rate)| (frames, rate));
            let conform = Conform {
                source,
                source_rate,
                rate: format.rate,
            };
            let start = end;
            end = start.saturating_add(conform.frames());
            TimelineItem {
                id: item.id,
                record: FrameRange { start, end },
                source: shown.map(|(video, ..)| ItemSource {
                    video: video.id,
                    name: match item.name.as_str() {
                        "" => video.filename.clone(),
                        name => name.to_owned(),
                    },
                    kind: item.kind,
                    conform: match item.kind {
                        ItemKind::Still => Conform::held(conform.frames(), format.rate),
                        ItemKind::Video | ItemKind::Audio => conform,
                    },
                    follows_newest: item.follows_newest,
                    audio: item.audio.filter(|audio| {
                        self.audio_file_of(video.id)
                            .and_then(|file| file.probe.as_deref())
                            .is_some_and(|probe| AudioChoice::only(*audio).check(probe).is_ok())
                    }),
                }),
            }
        });
        Timeline {
            id: TimelineId::Stringout(stringout.id),
            name: stringout.name.clone(),
            project: stringout.project,
            format,
            items: items.collect(),
        }
    }

    /// The file whose audio an item of `video` plays: its synced recording, or else the video.
    pub fn audio_file_of(&self, video: VideoId) -> Option<&Video> {
        let synced = self.active_recording(video);
        let file = self.video(synced.map_or(video, |pair| pair.recording))?;
        Some(file.as_ref())
    }

    /// The kind of item that `video` becomes, with its probe result; `None` if it can't be added.
    pub fn as_item<'a>(&self, video: &'a Video) -> Option<(ItemKind, &'a Probe)> {
        let probe = video.probe.as_deref().filter(|_| video.is_media())?;
        let kind = kind_of(probe);
        (kind == ItemKind::Video || self.level.has_still_and_audio_items()).then_some((kind, probe))
    }

    /// The video that an item shows, with its frames and their rate; `None` for a gap.
    pub(super) fn resolve_item(
        &self,
        project: ProjectId,
        item: &Item,
    ) -> Option<(&Video, FrameRange, FrameRate)> {
        let usable = |id: VideoId| {
            let video = self.video(id).filter(|video| video.project == project)?;
            Some((video.as_ref(), &footage_probe(video, item.kind)?.video))
        };
        let (video, track) = if item.follows_newest {
            self.versions(item.video).into_iter().rev().find_map(usable)
        } else {
            usable(item.video)
        }?;
        if item.kind == ItemKind::Still {
            return Some((video, item.frames, item.rate));
        }
        // Another version can have another frame rate, so the points keep their time.
        let same_time = |frame| track.frame_rate.ns_to_frame(item.rate.frame_to_ns(frame));
        let (start, end) = if item.is_whole {
            (0, track.frames)
        } else {
            (same_time(item.frames.start), same_time(item.frames.end))
        };
        let end = end.max(start.saturating_add(1)).min(track.frames);
        (start < end).then_some((video, FrameRange { start, end }, track.frame_rate))
    }
}

impl Stringout {
    pub(super) fn format(&self) -> Format {
        Format {
            size: self.size.unwrap_or(DEFAULT_FORMAT.size),
            rate: self.rate.unwrap_or(DEFAULT_FORMAT.rate),
        }
    }
}

/// The probe result of a file that an item of this `kind` can show.
pub fn footage_probe(video: &Video, kind: ItemKind) -> Option<&Probe> {
    let probe = video.probe.as_deref();
    probe.filter(|probe| video.is_media() && kind_of(probe) == kind)
}

/// The kind of media in a file.
pub fn kind_of(probe: &Probe) -> ItemKind {
    if probe.is_still() {
        ItemKind::Still
    } else if probe.is_audio() {
        ItemKind::Audio
    } else {
        ItemKind::Video
    }
}

/// The source's own format, scaled down to HD. An unusual frame rate is rounded.
pub fn default_format(probe: &Probe) -> Format {
    let own = probe.video.frame_rate;
    let whole = u32::try_from(own.frames_in_ms(1000).min(FPS_MAX)).ok();
    let is_standard = is_supported(own) && matches!(own.den(), 1 | 1001);
    let rounded = whole.and_then(|fps| FrameRate::new(fps, 1));
    Format {
        size: fit(probe.video.display, DEFAULT_FORMAT.size.height),
        rate: rounded.filter(|_| !is_standard).unwrap_or(own),
    }
}

/// Hashes a value whose encoding doesn't depend on the format level.
pub(crate) fn hash(value: &impl Encode) -> BlobHash {
    let bytes = bincode::encode_to_vec(value, bincode::config::standard());
    BlobHash::of(&bytes.expect("plain data always encodes"))
}
