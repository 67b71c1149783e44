//! Pure: matches the events of a timeline to videos, and describes the result.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use api_types::editing::timeline_import::{
    Import, ImportCandidate, ImportLine, ImportMarker, ImportMatch,
};
use catalog::Catalog;
use catalog::editing::stringout::timeline::DEFAULT_FORMAT;
use media::interchange::read::{
    Candidate, ClipMarker, Cut, Doubt, Kind, List, Match, Offer, Reason, stem,
};
use protocol::media::{FrameRange, FrameRate};
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;

use super::candidates::CandidateVideos;
use super::plan;
use crate::error::sentence;
use crate::view::frame_number;

/// A parsed timeline with the matches for each of its events.
pub(super) struct MatchedTimeline {
    pub(super) list: List,
    pub(super) matches: Vec<Match>,
    pub(super) videos: CandidateVideos,
    /// Full sentences about videos that the timeline may mean, but that weren't candidates.
    pub(super) warnings: Vec<String>,
}

impl MatchedTimeline {
    pub(super) fn new(list: List, videos: CandidateVideos) -> Self {
        Self {
            matches: videos.library.find(&list.cuts),
            list,
            videos,
            warnings: Vec::new(),
        }
    }

    /// A held still can't become a subclip.
    pub(super) fn keep_only_markers_of_stills(&mut self) {
        for (cut, found) in self.list.cuts.iter_mut().zip(&self.matches) {
            if let Some(offer) = found.offers.first() {
                let file = self.videos.library.candidate(offer.index);
                let is_held =
                    file.is_still_of(cut) && cut.range.on(&file.clock, file.frames).is_none();
                cut.is_marker |= is_held;
            }
        }
    }

    /// Matches an event to its only video even if that lacks some of its frames. A pull then delivers
    /// the others, and reports the event as incomplete. An original and its proxy count as one video.
    pub(super) fn accept_short_videos(&mut self) {
        for found in &mut self.matches {
            let is_short = matches!(found.reason, Some(Reason::Doubt(Doubt::Outside(_))));
            let identity = |offer: &Offer| {
                let file = self.videos.library.candidate(offer.index);
                let (_, project) = self.videos.ids[offer.index];
                (
                    stem(&file.filename),
                    project,
                    file.clock.start(),
                    file.frames,
                )
            };
            let mut pairs = found.offers.windows(2);
            let is_one_video = pairs.all(|pair| identity(&pair[0]) == identity(&pair[1]));

            if is_short && is_one_video && found.offers[0].missing_frames > 0 {
                found.reason = None;
            }
        }
    }

    /// Skips the audio files without a certain match in the videos' project.
    /// Music and effects are often not in the library, and must not fail an import.
    pub(super) fn skip_unusable_audio(&mut self) {
        let project_of = |found: &Match| Some(self.videos.ids[found.offers.first()?.index].1);
        let events: Vec<(Cut, Match)> = std::mem::take(&mut self.list.cuts)
            .into_iter()
            .zip(std::mem::take(&mut self.matches))
            .collect();
        let projects: BTreeSet<_> = events
            .iter()
            .filter(|(cut, _)| !cut.is_audio_file())
            .filter_map(|(_, found)| project_of(found))
            .collect();

        for (cut, found) in events {
            let is_usable = found.reason.is_none()
                && project_of(&found)
                    .is_some_and(|id| projects.is_empty() || projects.contains(&id));
            if is_usable || !cut.is_audio_file() {
                self.list.cuts.push(cut);
                self.matches.push(found);
            } else {
                self.list.left_out.audio_only += 1;
            }
        }
    }

    /// Lists every event with its candidate videos.
    pub(super) fn preview(self, catalog: &Catalog) -> Import {
        let Self {
            list,
            matches,
            videos,
            warnings,
        } = self;
        let rates: Vec<FrameRate> = matches
            .iter()
            .filter_map(|found| Some(videos.library.candidate(found.offers.first()?.index)))
            .filter(|file| file.origin.kind == ItemKind::Video)
            .map(|video| video.clock.rate())
            .collect();
        let frame_rate = match list.kind {
            Kind::Edl => list.rate.map(|nominal| exact_rate(nominal, &rates)),
            _ => list.rate,
        };
        let rate = frame_rate.or_else(|| rates.first().copied());
        let rate = rate.unwrap_or(DEFAULT_FORMAT.rate);

        let lines = list.cuts.iter().zip(matches).zip(1..);
        let lines =
            lines.map(|((cut, found), number)| line(catalog, &videos, number, cut, found, rate));
        Import {
            format: list.kind.as_str().to_owned(),
            title: list.title.clone(),
            frame_rate,
            lines: lines.collect(),
            warnings: list.warnings().into_iter().chain(warnings).collect(),
            unreadable_events: list.left_out.unreadable as u64,
        }
    }
}

/// The timecode of an EDL doesn't tell 24 fps from 23.976, so the rates of its `videos` decide.
fn exact_rate(nominal: FrameRate, videos: &[FrameRate]) -> FrameRate {
    let counts_alike = |rate: &&FrameRate| rate.frames_in_ms(1000) == u64::from(nominal.num());
    let reference = videos.iter().find(counts_alike).or_else(|| videos.first());
    let is_ntsc = reference.is_some_and(|rate| rate.den() == 1001);

    FrameRate::new(nominal.num() * 1000, 1001)
        .filter(|_| is_ntsc && !nominal.num().is_multiple_of(25))
        .unwrap_or(nominal)
}

/// The number of an event in its timeline, or else its position there, counted from 1.
pub(super) fn event_number(cut: &Cut, line: u32) -> String {
    cut.number.clone().unwrap_or_else(|| format!("{line:03}"))
}

fn line(
    catalog: &Catalog,
    videos: &CandidateVideos,
    line: u32,
    cut: &Cut,
    found: Match,
    rate: FrameRate,
) -> ImportLine {
    let matched = match &found.reason {
        _ if cut.is_marker => ImportMatch::Marker,
        None => ImportMatch::Sure,
        Some(_) if found.offers.is_empty() => ImportMatch::Missing,
        Some(_) => ImportMatch::Doubtful,
    };
    let first = found.offers.first();
    let name = given_name(
        cut,
        first.map(|offer| videos.library.candidate(offer.index)),
    );
    let markers = first.map(|offer| {
        let candidate = videos.library.candidate(offer.index);
        markers(cut, candidate, offer.frames).collect()
    });
    let candidates = found
        .offers
        .iter()
        .map(|offer| candidate(catalog, videos, cut, offer, rate));
    let clock = first.map(|offer| videos.library.candidate(offer.index).clock);
    let [start, end] = cut.describe(clock.is_some_and(|it| it.start().counting().is_drop_frame()));
    ImportLine {
        line,
        event: event_number(cut, line),
        repeated_by: cut.repeated_by.clone(),
        media: cut.media().to_owned(),
        start,
        end,
        matched,
        candidates: candidates.collect(),
        markers: markers.unwrap_or_default(),
        reason: found.reason.map(|reason| sentence(&reason)),
        name: name.map(str::to_owned),
    }
}

fn candidate(
    catalog: &Catalog,
    videos: &CandidateVideos,
    cut: &Cut,
    offer: &Offer,
    rate: FrameRate,
) -> ImportCandidate {
    let candidate = videos.library.candidate(offer.index);
    let (video_id, project_id) = videos.ids[offer.index];
    let name = given_name(cut, Some(candidate));
    // The candidate may be a later file of the video, with its own name and timecode.
    let video = catalog.video(video_id);
    let probe = video.and_then(|video| video.probe.as_deref());
    let clock = probe.and_then(Clock::of);
    let clock = clock.as_ref().unwrap_or(&candidate.clock);

    let (transition_in_frames, transition_out_frames) = if cut.transitions.is_whole_event {
        (0, offer.shown.len())
    } else {
        (
            offer.frames.start - offer.shown.start,
            offer.shown.end - offer.frames.end,
        )
    };
    ImportCandidate {
        video_id,
        filename: video
            .map_or(&candidate.filename, |video| &video.filename)
            .clone(),
        card: candidate.card.clone(),
        project_id,
        in_frame: offer.shown.start,
        out_frame: offer.shown.end,
        transition_in_frames,
        transition_out_frames,
        missing_frames: offer.missing_frames,
        held_frames: offer.held_frames,
        in_frame_number: frame_number(video, offer.shown.start),
        out_frame_number: frame_number(video, offer.shown.end),
        hold_ms: candidate
            .is_still_of(cut)
            .then(|| cut.range.duration_ms(rate))
            .flatten(),
        start: clock.at(offer.shown.start).to_string(),
        end: clock.at(offer.shown.end).to_string(),
        reason: offer.doubt.as_ref().map(|doubt| sentence(doubt)),
        subclip_id: plan::known(catalog, video_id, offer.shown, name),
    }
}

/// The name of an event, unless it only repeats the file name. Most timelines name every event
/// after its file, which doesn't distinguish them.
fn given_name<'a>(cut: &'a Cut, video: Option<&Candidate>) -> Option<&'a str> {
    let name = cut.name.as_deref()?;
    let own = stem(name);
    let is_of_file = cut
        .files
        .first()
        .is_some_and(|file| file != name && stem(file) == own);
    let is_of_video = video.is_some_and(|video| stem(&video.filename) == own);
    (!is_of_file && !is_of_video).then_some(name)
}

/// Maps an event's markers onto `video`, in which the event covers `frames`.
fn markers(cut: &Cut, video: &Candidate, frames: FrameRange) -> impl Iterator<Item = ImportMarker> {
    cut.markers.iter().filter_map(move |marker: &ClipMarker| {
        let first = video.first_frame();
        let frames = marker.on(&video.clock, frames.start - first, video.frames)?;
        Some(ImportMarker {
            in_frame: first + frames.start,
            out_frame: first + frames.end,
            colour: marker.colour,
            text: marker.text.clone(),
            author: marker.author.trim().to_owned(),
        })
    })
}
