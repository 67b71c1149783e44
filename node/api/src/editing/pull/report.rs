//! Pure: describes a pull: its files, its events, what it lacks, and its pull list.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use api_types::editing::pull::{
    MissingEvent, NewPull, Pull, PullFile, PullFileKind, PullFileStatus, PulledEvent,
};
use bytesize::ByteSize;
use catalog::Catalog;
use catalog::library::video::Video;
use catalog::upload::card::Card;
use media::interchange::csv;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Clock;

use super::events::{Cause, Cut, Event};
use super::plan::{Content, File, Plan};
use super::progress::Progress;
use crate::library::downloads::list::Download;
use crate::view;

const LIST_HEAD: [&str; 15] = [
    "Event",
    "Name",
    "Source",
    "Card",
    "Reel",
    "In",
    "Out",
    "Head handle",
    "Tail handle",
    "File",
    "File start",
    "File end",
    "Format",
    "Status",
    "Problem",
];

/// Collects the parts of a response, file by file.
#[derive(Default)]
struct Report {
    files: Vec<PullFile>,
    /// The following are by the position of an event in the cut.
    events: BTreeMap<usize, PulledEvent>,
    missing: BTreeMap<usize, MissingEvent>,
    rows: BTreeMap<usize, [String; LIST_HEAD.len()]>,
    short_handles: BTreeMap<usize, String>,
    file_warnings: Vec<String>,
}

/// The file that has an event's frames.
#[derive(Clone, Copy)]
struct Source<'a> {
    file: &'a File,
    progress: &'a Progress,
    body: &'a PullFile,
    /// The name of its video's card; empty if there is none.
    card: &'a str,
}

/// `progress` has an entry for each file of `plan`.
pub(super) fn of(
    catalog: &Catalog,
    request: &NewPull,
    cut: &Cut,
    plan: &Plan,
    progress: &[Progress],
) -> Pull {
    let mut report = Report {
        missing: plan.missing.clone(),
        ..Report::default()
    };
    for (file, progress) in plan.files.iter().zip(progress) {
        let body = file_body(catalog, file, progress, plan.preset.as_ref());
        report.warn_about(catalog, file, &body);
        let source = Source {
            file,
            progress,
            body: &body,
            card: card_of(catalog, &file.video).map_or("", |card| &card.name),
        };
        for &position in &file.events {
            report.add_event(position, &cut.events[position], request.handles, source);
        }
        report.files.push(body);
    }

    let finished = progress.iter().filter(|it| it.is_finished()).count();
    let is_finished = finished == progress.len();
    let list_csv = is_finished.then(|| report.list(cut));

    let mut seen = BTreeSet::new();
    let warnings = (report.file_warnings.into_iter())
        .chain(plan.warnings.iter().cloned())
        .chain(report.short_handles.into_values())
        .chain(cut.remarks.iter().cloned())
        .filter(|warning| seen.insert(warning.clone()));
    let mut missing = cut.unmatched.clone();
    missing.extend(report.missing.into_values());
    missing.sort_by(|one, other| protocol::natural_cmp(&one.event, &other.event));

    Pull {
        title: cut.title.clone(),
        size_bytes: report.files.iter().map(|file| file.size_bytes).sum(),
        warnings: warnings.collect(),
        files: report.files,
        events: report.events.into_values().collect(),
        missing,
        finished_files: finished as u64,
        is_finished,
        estimate: None,
        waiting_because: Vec::new(),
        list_csv,
    }
}

impl Report {
    fn warn_about(&mut self, catalog: &Catalog, file: &File, body: &PullFile) {
        let source = &file.video.filename;
        let rendered = match &file.content {
            Content::Movie(generation) => generation.as_deref(),
            _ => None,
        };
        // The frames that a sequence lacks are reported for each event.
        let damage = (body.kind == PullFileKind::Movie).then(|| {
            view::damage::of_output(catalog, &file.video, file.frames, rendered.as_slice())
        });
        let loss = body.format.as_ref().and_then(|it| it.warning.clone());
        let warnings = loss.into_iter().chain(damage.into_iter().flatten());
        self.file_warnings
            .extend(warnings.map(|warning| format!("{source}: {warning}")));
    }

    fn add_event(&mut self, position: usize, event: &Event, handles: u64, source: Source<'_>) {
        let Source {
            file,
            progress,
            body,
            card,
        } = source;
        if let Some((cause, reason)) = &progress.failure {
            self.missing.insert(position, event.missing(*cause, reason));
            return;
        }
        let lacking = lacking(event, &file.video, &progress.gaps);
        let status = if lacking.is_some() {
            "incomplete"
        } else {
            "ok"
        };
        if let Some(reason) = &lacking {
            let missing = event.missing(Cause::Incomplete, reason);
            self.missing.insert(position, missing);
        }

        let probe = file.video.probe.as_deref();
        let clock = probe.and_then(Clock::of);
        let timecode = |frame: u64| clock.map(|clock| clock.at(frame).to_string());
        let position_of = |frame: u64| {
            let position = probe.map(|_| timecode(frame).unwrap_or_else(|| frame.to_string()));
            position.unwrap_or_default()
        };
        let (head, tail) = handles_of(event.frames, handles, progress);
        if head.min(tail) < handles && probe.is_some_and(|probe| !probe.is_still()) {
            let warning = short_handles(event, (head, tail), handles, &file.video.filename);
            self.short_handles.insert(position, warning);
        }

        let [start, end] = event.written.clone();
        let row = [
            event.number.clone(),
            event.name.clone().unwrap_or_default(),
            body.source.clone(),
            card.to_owned(),
            file.reel.clone().unwrap_or_default(),
            start.unwrap_or_else(|| position_of(event.frames.start)),
            end.unwrap_or_else(|| position_of(event.frames.end)),
            head.to_string(),
            tail.to_string(),
            body.path.clone(),
            position_of(body.in_frame),
            position_of(body.out_frame),
            body.format.iter().map(|it| it.name.as_str()).collect(),
            status.to_owned(),
            lacking.unwrap_or_default(),
        ];
        self.rows.insert(position, row);

        let pulled = PulledEvent {
            event: event.number.clone(),
            name: event.name.clone(),
            video_id: event.video,
            source: body.source.clone(),
            in_frame: event.frames.start,
            out_frame: event.frames.end,
            in_timecode: timecode(event.frames.start),
            out_timecode: timecode(event.frames.end),
            head_handle: head,
            tail_handle: tail,
            path: body.path.clone(),
        };
        self.events.insert(position, pulled);
    }

    /// The pull list, which also has a row for each event without a file. It starts with a
    /// byte-order mark, without which Excel misreads names outside ASCII.
    fn list(&self, cut: &Cut) -> String {
        let without_file = self.missing.iter();
        let without_file = without_file.filter(|(position, _)| !self.rows.contains_key(position));
        let missing = cut.unmatched.iter().chain(without_file.map(|(_, it)| it));
        let missing = missing.map(|missing| {
            LIST_HEAD.map(|column| match column {
                "Event" => missing.event.clone(),
                "Source" => missing.media.clone(),
                "In" => missing.start.clone().unwrap_or_default(),
                "Out" => missing.end.clone().unwrap_or_default(),
                "Status" => missing.cause.clone(),
                "Problem" => missing.reason.clone(),
                _ => String::new(),
            })
        });
        let mut rows: Vec<_> = self.rows.values().cloned().chain(missing).collect();
        rows.sort_by(|one, other| protocol::natural_cmp(&one[0], &other[0]));

        rows.insert(0, LIST_HEAD.map(str::to_owned));
        format!("\u{feff}{}", csv::to_text(&rows))
    }
}

/// An image sequence has no slot, because only its card's manifest lists it.
fn card_of<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a Card> {
    if video.sequence().is_none() {
        return catalog.card(video.slots.first()?.card);
    }
    let has_shot = |card: &&Card| {
        catalog
            .sequences_from_card(card.id)
            .any(|shot| shot.id == video.id)
    };
    catalog.cards().map(AsRef::as_ref).find(has_shot)
}

fn file_body(
    catalog: &Catalog,
    file: &File,
    progress: &Progress,
    preset: Option<&Preset>,
) -> PullFile {
    let kind = file.kind();
    let video = &file.video;
    let is_unreadable = video.shown_from.is_some() || catalog.raw_original_of(video).is_some();
    // A still's probe describes it after decoding, which can have fewer bits.
    let is_still = video.probe.as_deref().is_some_and(Probe::is_still);
    let format = match (kind, preset) {
        _ if is_unreadable || is_still => None,
        (PullFileKind::Movie, Some(preset)) => view::format::of_range(video, preset),
        (PullFileKind::Movie, None) => {
            view::format::of_pulled_movie(video, &progress.lost_metadata)
        }
        (PullFileKind::Frames | PullFileKind::Original, _) => view::format::of_original(video),
    };
    let reason = match file.content {
        Content::Original(reason) if progress.status != PullFileStatus::Failed => Some(format!(
            "The pull has the whole original of {:?} ({}), because {reason}.",
            video.filename,
            ByteSize(progress.size_bytes).display().si()
        )),
        _ => None,
    };
    let clock = video.probe.as_deref().and_then(Clock::of);
    let timecode = |frame: u64| clock.map(|clock| clock.at(frame).to_string());

    PullFile {
        path: progress.path.clone(),
        kind,
        status: progress.status,
        video_id: video.id,
        source: video.filename.clone(),
        in_frame: progress.frames.start,
        out_frame: progress.frames.end,
        in_timecode: timecode(progress.frames.start),
        out_timecode: timecode(progress.frames.end),
        has_whole_gops: file.whole_gops.is_some(),
        fingerprint: file.fingerprint.clone(),
        reason,
        format,
        size_bytes: progress.size_bytes,
        downloads: progress.downloads.iter().map(Download::body).collect(),
    }
}

/// Why the file lacks frames that the event shows, if it does.
fn lacking(event: &Event, video: &Video, gaps: &[u64]) -> Option<String> {
    let outside = event
        .missing_frames
        .saturating_sub(held_after(event.frames, video));
    let is_shown = |frame: &&u64| (event.frames.start..event.frames.end).contains(*frame);
    match (outside, gaps.iter().filter(is_shown).count()) {
        (0, 0) => None,
        (0, count) => Some(format!(
            "The image sequence has no file for {count} of the frames that the cut shows. Upload them, and repeat the pull."
        )),
        (count, _) => Some(format!(
            "The video ends or starts within the event, so it lacks {count} of the frames that the cut shows. Check that it is the right video."
        )),
    }
}

/// How many frames after `frames` still show the last image of a shot on twos.
fn held_after(frames: FrameRange, video: &Video) -> u64 {
    let contents = video.sequence().and_then(|it| it.contents.as_ref());
    contents
        .filter(|it| frames.end >= it.numbers.frame_count())
        .map_or(0, |it| u64::from(it.step).saturating_sub(1))
}

/// The frames before and after `frames` that the file has without a gap, up to `handles`.
fn handles_of(frames: FrameRange, handles: u64, progress: &Progress) -> (u64, u64) {
    let gaps = progress.gaps.iter().copied();
    let before = gaps.clone().filter(|gap| *gap < frames.start).max();
    let start = before.map_or(progress.frames.start, |gap| gap + 1);
    let after = gaps.filter(|gap| *gap >= frames.end).min();
    let end = after.unwrap_or(progress.frames.end);

    let head = frames.start.saturating_sub(start).min(handles);
    (head, end.saturating_sub(frames.end).min(handles))
}

fn short_handles(event: &Event, (head, tail): (u64, u64), handles: u64, source: &str) -> String {
    let short = match (head < handles, tail < handles) {
        (true, true) => format!("handles of only {head} and {tail}"),
        (true, false) => format!("a head handle of only {head}"),
        _ => format!("a tail handle of only {tail}"),
    };
    format!(
        "Event {} has {short} instead of {handles} frames, because {source:?} has no more.",
        event.number
    )
}
