//! Pure: decides which files a pull consists of, and what they are called.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::sync::Arc;

use api_types::editing::pull::{
    ExistingPullFile, MissingEvent, NAME_TEMPLATE_DEFAULT, NewPull, PullFileKind,
};
use catalog::Catalog;
use catalog::access::users::Permission;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use media::interchange::reel;
use protocol::id::VideoId;
use protocol::media::FrameRange;
use protocol::media::fallback::is_avoidable;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::preset::template::Values;
use protocol::subclip::Clock;
use worker::jobs::file::method::can_pull;

use super::events::{Cause, Cut, Event};
use super::invalid;
use super::names::Names;
use super::originals::{camera_files, is_undecodable};
use super::ranges::{self, Merged};
use crate::access::permissions::Access;
use crate::editing::source::Source;
use crate::error::Error;

/// The files of a pull, and the events that get none.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) preset: Option<Preset>,
    /// Whole originals first, then in the order of their first events.
    pub(super) files: Vec<File>,
    /// By their positions in the cut.
    pub(super) missing: BTreeMap<usize, MissingEvent>,
    pub(super) warnings: Vec<String>,
}

#[derive(Debug, Clone)]
pub(super) struct File {
    pub(super) video: Arc<Video>,
    pub(super) content: Content,
    /// The frames that its events need, with their handles.
    pub(super) frames: FrameRange,
    /// For a copy of a part of a long-GOP video, the estimated frames of its whole GOPs.
    pub(super) whole_gops: Option<FrameRange>,
    /// The positions of its events in the cut, in order.
    pub(super) events: Vec<usize>,
    /// Without the extension of a new movie, which the worker decides.
    pub(super) path: String,
    pub(super) fingerprint: String,
    pub(super) reel: Option<String>,
}

#[derive(Debug, Clone)]
pub(super) enum Content {
    /// A range that a job copies or encodes. It has a generation once it is requested.
    Movie(Option<Arc<Generation>>),
    /// The original frames of an image sequence.
    Frames,
    /// The whole original, for a reason that is worded to follow "because".
    Original(&'static str),
    /// The client has the file from an earlier pull.
    Existing(PullFileKind),
}

impl Plan {
    pub(super) fn of(
        catalog: &Catalog,
        access: &Access,
        request: &NewPull,
        cut: &Cut,
    ) -> Result<Self, Error> {
        let mut plan = Self {
            preset: preset(catalog, request)?,
            ..Self::default()
        };

        let mut by_video: BTreeMap<VideoId, Vec<usize>> = BTreeMap::new();
        for (position, event) in cut.events.iter().enumerate() {
            match check(catalog, access, event) {
                Ok(()) => by_video.entry(event.video).or_default().push(position),
                Err((cause, reason)) => {
                    plan.missing.insert(position, event.missing(cause, reason));
                }
            }
        }
        let is_forbidden = |missing: &MissingEvent| missing.cause == Cause::Forbidden.as_str();
        if by_video.is_empty() && plan.missing.values().any(is_forbidden) {
            return Err(Error::lacks(Permission::DownloadOriginal));
        }

        for (id, positions) in by_video {
            if let Some(video) = catalog.video(id) {
                plan.add_video(catalog, request, cut, video, positions);
            }
        }
        plan.files.sort_by_key(|file| file.events.first().copied());
        plan.name_files(request, cut)?;
        plan.files
            .sort_by_key(|file| !matches!(file.content, Content::Original(_)));
        Ok(plan)
    }

    fn add_video(
        &mut self,
        catalog: &Catalog,
        request: &NewPull,
        cut: &Cut,
        video: &Arc<Video>,
        positions: Vec<usize>,
    ) {
        let Some(probe) = video.probe.as_deref() else {
            let file = File::of_undecodable(catalog, video, &request.existing, positions);
            self.files.push(file);
            return;
        };
        let planner = VideoPlanner {
            catalog,
            video,
            probe,
            preset: self.preset.as_ref(),
        };
        let wanted = positions.into_iter().map(|position| {
            let frames = planner.wanted(cut.events[position].frames, request.handles);
            (position, frames)
        });

        let (kept, rest) = planner.existing_files(&request.existing, wanted);
        self.files.extend(kept);
        if rest.is_empty() {
            return;
        }
        match planner.new_files(rest.clone()) {
            Ok(files) => self.files.extend(files),
            Err(error) => self.missing.extend(rest.into_iter().map(|(position, _)| {
                let missing = cut.events[position].missing(Cause::Failed, error.detail());
                (position, missing)
            })),
        }
    }

    fn name_files(&mut self, request: &NewPull, cut: &Cut) -> Result<(), Error> {
        let template = request.name_template.as_deref();
        let existing = request.existing.iter().map(|file| file.path.as_str());
        let taken = existing.chain(request.taken_paths.iter().map(String::as_str));
        let mut names = Names::new(template.unwrap_or(NAME_TEMPLATE_DEFAULT), taken)
            .map_err(|why| invalid(format!("The name template is not valid: {why}.")))?;

        for file in &mut self.files {
            if matches!(file.content, Content::Existing(_)) {
                continue;
            }
            let values = name_values(file, &cut.events[file.events[0]]);
            file.path = names.reserve(&values);
            for name in names.empty_placeholders(&values) {
                self.warnings.push(format!(
                    "{:?} has no value for {{{name}}}, so that part of the name {:?} is empty.",
                    file.video.filename, file.path
                ));
            }
        }

        self.warn_of_rivals(&request.existing);
        Ok(())
    }

    /// Warns of the client's files that have the same frames as a file of this pull, but other
    /// inputs. They aren't replaced, because they can be from another preset that is still wanted.
    fn warn_of_rivals(&mut self, existing: &[ExistingPullFile]) {
        let mut by_video: BTreeMap<VideoId, Vec<&ExistingPullFile>> = BTreeMap::new();
        for earlier in existing {
            by_video.entry(earlier.video_id).or_default().push(earlier);
        }

        for file in &self.files {
            for earlier in by_video.get(&file.video.id).into_iter().flatten() {
                let (start, end) = (file.frames.start, file.frames.end);
                let overlaps = earlier.in_frame < end && start < earlier.out_frame;
                if overlaps
                    && earlier.kind == file.kind()
                    && earlier.fingerprint != file.fingerprint
                {
                    self.warnings.push(format!(
                        "{:?} is outdated or has another preset, so this pull uses {:?} instead. An NLE can link to either, so remove the first from the folder before you conform.",
                        earlier.path, file.path
                    ));
                }
            }
        }
    }
}

impl File {
    /// The whole original of a video without a probe, unless it is among `existing`.
    fn of_undecodable(
        catalog: &Catalog,
        video: &Arc<Video>,
        existing: &[ExistingPullFile],
        events: Vec<usize>,
    ) -> Self {
        let fingerprint = catalog.pull_fingerprint(video, None).short();
        let mut existing = existing.iter();
        let earlier = existing.find(|it| it.video_id == video.id && it.fingerprint == fingerprint);

        Self {
            video: Arc::clone(video),
            content: match earlier {
                Some(_) => Content::Existing(PullFileKind::Original),
                None => Content::Original("Reelmesh can't decode it"),
            },
            frames: FrameRange::default(),
            whole_gops: None,
            events,
            path: earlier.map_or_else(String::new, |it| it.path.clone()),
            fingerprint,
            reel: None,
        }
    }

    pub(super) const fn kind(&self) -> PullFileKind {
        match self.content {
            Content::Movie(_) => PullFileKind::Movie,
            Content::Frames => PullFileKind::Frames,
            Content::Original(_) => PullFileKind::Original,
            Content::Existing(kind) => kind,
        }
    }
}

/// Plans the files of one video.
struct VideoPlanner<'a> {
    catalog: &'a Catalog,
    video: &'a Arc<Video>,
    probe: &'a Probe,
    preset: Option<&'a Preset>,
}

impl VideoPlanner<'_> {
    /// The frames of an event with its handles. Handles don't extend into held frames, which a copy
    /// can't have.
    fn wanted(&self, frames: FrameRange, handles: u64) -> FrameRange {
        let length = match self.preset {
            Some(_) => self.probe.video.frames,
            None => self.probe.frames_before_hold().max(frames.end),
        };
        ranges::with_handles(frames, handles, length)
    }

    /// Returns the client's files that contain some of the ranges, and the other ranges.
    fn existing_files(
        &self,
        existing: &[ExistingPullFile],
        wanted: impl Iterator<Item = (usize, FrameRange)>,
    ) -> (Vec<File>, Vec<(usize, FrameRange)>) {
        let own = existing.iter().filter(|file| {
            file.video_id == self.video.id && file.fingerprint == self.fingerprint(file.kind)
        });
        let own: Vec<_> = own.collect();

        let mut kept: BTreeMap<&str, File> = BTreeMap::new();
        let mut rest = Vec::new();
        for (position, frames) in wanted {
            let contains = |file: &&&ExistingPullFile| {
                file.in_frame <= frames.start && frames.end <= file.out_frame
            };
            let Some(found) = own.iter().find(contains) else {
                rest.push((position, frames));
                continue;
            };
            let frames = FrameRange {
                start: found.in_frame,
                end: found.out_frame.min(self.probe.video.frames),
            };
            let file = kept.entry(&found.path).or_insert_with(|| File {
                path: found.path.clone(),
                ..self.file(Content::Existing(found.kind), frames, Vec::new())
            });
            file.events.push(position);
        }

        (kept.into_values().collect(), rest)
    }

    fn new_files(&self, wanted: Vec<(usize, FrameRange)>) -> Result<Vec<File>, Error> {
        let events: Vec<usize> = wanted.iter().map(|(position, _)| *position).collect();
        let whole = |reason| {
            let frames = FrameRange {
                start: 0,
                end: self.probe.video.frames,
            };
            Ok(vec![self.file(Content::Original(reason), frames, events)])
        };
        if let Some(reason) = self.reason_for_whole_original(&wanted) {
            return whole(reason);
        }
        if let Some(preset) = self.preset {
            self.catalog.preset_for_range(self.video, &preset.name)?;
        }

        let is_sequence = self.video.sequence().is_some();
        let grows = self.preset.is_none() && !is_sequence;
        let merged = ranges::merge(wanted, grows.then_some(&self.probe.found.keyframes));
        let file = |Merged { frames, events }| {
            let content = if is_sequence && self.preset.is_none() {
                Content::Frames
            } else {
                let generation = self.catalog.pulled_file(self.video, frames, self.preset);
                Content::Movie(generation.cloned())
            };
            File {
                whole_gops: self.whole_gops(frames).filter(|_| grows),
                ..self.file(content, frames, events)
            }
        };
        let files: Vec<File> = merged.into_iter().map(file).collect();

        if grows && files.iter().any(|file| self.has_failed_to_copy(file)) {
            return whole("its frames turned out not to be safe to copy");
        }
        Ok(files)
    }

    fn whole_gops(&self, frames: FrameRange) -> Option<FrameRange> {
        let (keyframes, length) = (&self.probe.found.keyframes, self.probe.frames_before_hold());
        let can_grow = keyframes.longest_gap > 1 && frames.len() < length;
        can_grow.then(|| ranges::whole_gops(frames, keyframes, length))
    }

    fn reason_for_whole_original(&self, wanted: &[(usize, FrameRange)]) -> Option<&'static str> {
        let is_camera_proxy = self.catalog.raw_original_of(self.video).is_some();
        let is_held =
            |(_, frames): &(usize, FrameRange)| frames.end > self.probe.frames_before_hold();

        if self.video.shown_from.is_some() || is_camera_proxy {
            Some("Reelmesh can read only its camera proxy")
        } else if self.probe.is_audio() {
            Some("it is an audio file")
        } else if self.probe.is_still() {
            Some("it is a still image")
        } else if self.preset.is_some() || self.video.sequence().is_some() {
            None
        } else if !can_pull(self.probe) {
            Some("frames can't be copied out of its format")
        } else if wanted.iter().any(is_held) {
            Some("the cut uses audio after its last frame")
        } else {
            None
        }
    }

    fn has_failed_to_copy(&self, file: &File) -> bool {
        let Content::Movie(Some(generation)) = &file.content else {
            return false;
        };
        let failure = self.catalog.failure_of_file(generation.id);
        failure.is_some_and(|failure| is_avoidable(&failure))
    }

    fn file(&self, content: Content, frames: FrameRange, events: Vec<usize>) -> File {
        let mut file = File {
            video: Arc::clone(self.video),
            content,
            frames,
            whole_gops: None,
            events,
            path: String::new(),
            fingerprint: String::new(),
            reel: self.probe.reel.clone(),
        };
        let gets_reel =
            file.kind() == PullFileKind::Movie && self.catalog.level().copies_metadata();
        if gets_reel && file.reel.is_none() {
            file.reel = Some(reel::for_copy(&self.video.filename));
        }
        file.fingerprint = self.fingerprint(file.kind());
        file
    }

    /// A whole original is the same with any preset. Original frames don't satisfy a pull with one.
    fn fingerprint(&self, kind: PullFileKind) -> String {
        let preset = self.preset.filter(|_| {
            kind != PullFileKind::Original || self.reason_for_whole_original(&[]).is_none()
        });
        self.catalog.pull_fingerprint(self.video, preset).short()
    }
}

fn preset(catalog: &Catalog, request: &NewPull) -> Result<Option<Preset>, Error> {
    let Some(name) = &request.preset else {
        return Ok(None);
    };
    let preset = catalog.preset(name);
    let preset = preset.ok_or_else(|| Error::preset_not_found(name))?;
    if !preset.is_for_ranges() {
        let reason = catalog::rejection::Reason::PresetNotForRanges(preset.name);
        return Err(catalog::Rejection::from(reason).into());
    }
    Ok(Some(preset))
}

/// Checks that the caller can pull an event. A hidden video looks like one that doesn't exist.
fn check(catalog: &Catalog, access: &Access, event: &Event) -> Result<(), (Cause, String)> {
    let video = catalog.video(event.video);
    let Some(video) = video.filter(|video| access.0.sees(video.project)) else {
        let reason = "Its video is no longer in the library. Check the trash.";
        return Err((Cause::Unmatched, reason.to_owned()));
    };

    let files = camera_files(catalog, video).into_iter();
    for id in files.map(|file| file.id).chain([video.id]) {
        let permission = Permission::DownloadOriginal;
        if access.check(catalog, permission, id).is_err() {
            let reason = Error::lacks(permission).detail().to_owned();
            return Err((Cause::Forbidden, reason));
        }
    }

    if is_undecodable(video) {
        return Ok(());
    }
    let frames = Source::in_catalog(catalog, video.id).and_then(|it| it.checked(event.frames));
    frames
        .map(drop)
        .map_err(|error| (Cause::Unmatched, Error::from(error).detail().to_owned()))
}

/// The values of a name template for `file`, whose first event is `event`. They hide fields of the
/// same name.
fn name_values(file: &File, event: &Event) -> Values {
    let video = &file.video;
    let probe = video.probe.as_deref();
    let number = |frame: u64| {
        let first = video.frame_numbers().map_or(0, |numbers| numbers.first);
        first.saturating_add_unsigned(frame).to_string()
    };
    let timecode = match probe.and_then(Clock::of) {
        Some(clock) => clock
            .at(file.frames.start)
            .to_string()
            .replace([':', ';'], ""),
        None => number(file.frames.start),
    };

    let own = [
        ("event", Some(event.number.clone())),
        ("name", event.name.clone().or_else(|| Some(video.stem()))),
        ("source", Some(video.stem())),
        ("reel", file.reel.clone()),
        ("timecode", Some(timecode)),
        ("first", Some(number(file.frames.start))),
        ("last", Some(number(file.frames.end.saturating_sub(1)))),
    ];
    let own = own
        .into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value?)));
    let fields = video.fields.iter();
    let fields = fields.map(|(name, value)| (name.clone(), value.clone()));
    fields.chain(own).collect()
}
