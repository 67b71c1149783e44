//! Pure: matches the events of an imported timeline to their source videos.
//!
//! The evidence is the file name, reel, camera card and timecode, and the other events in the same
//! list. A match is confident only if it has no [`Conflict`].

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use protocol::media::FrameRange;
use protocol::stringout::ItemKind;
use protocol::subclip::Clock;

use super::conflict::common_folders;
use super::names::{self, Names, ReelName, is_file, key, key_of_reel, normalised, stem};
use super::{Conflict, Cut, Doubt, Origin, Placed, Range};
use crate::interchange::Reel;

/// Maximum number of videos suggested for an event.
const OFFERED_MAX: usize = 10;

/// Tolerance in frames for a file's length, which NLEs report slightly differently.
const LENGTHS_DIFFER_MAX: u64 = 2;

/// A video that an event may refer to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Candidate {
    pub filename: String,
    pub reel: Reel,
    pub clock: Clock,
    /// Length in frames.
    pub frames: u64,
    /// Name of the camera card that the video came from.
    pub card: Option<String>,
    /// Name of its project.
    pub project: String,
    pub origin: Origin,
}

/// The indexed videos that events are matched against.
#[derive(Debug, Default)]
pub struct Library {
    candidates: Vec<Candidate>,
    by_name: BTreeMap<String, Vec<usize>>,
    by_reel: BTreeMap<String, BTreeSet<usize>>,
    /// Names of videos that have not been probed yet.
    unprobed: BTreeSet<String>,
    /// Whether the user chose the only candidate. It then matches every event, whatever file name
    /// the event gives.
    is_chosen: bool,
}

/// The result of matching one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Match {
    /// Suggested videos, best first.
    pub offers: Vec<Offer>,
    /// Why there is no confident match; `None` if there is one.
    pub reason: Option<Reason>,
}

/// A video that contains the event's frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// Index of the candidate.
    pub index: usize,
    /// Frames of the whole video, also if the candidate is one of its later files.
    pub frames: FrameRange,
    /// `frames` and those that the event's transitions add, as far as the video has them.
    pub shown: FrameRange,
    /// Number of frames that the timeline shows, but that the video doesn't have.
    pub missing_frames: u64,
    /// Number of frames after the end of the video, for which the timeline holds its last frame.
    pub held_frames: u64,
    pub doubt: Option<Doubt>,
}

/// Why an event has no match or no confident one. Displayed as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    #[error(
        "the event has no file name or reel; if the whole timeline uses one video, select that video"
    )]
    Nameless,
    #[error("no video is named {0:?}")]
    NoName(String),
    #[error("no video has the reel {0:?}")]
    NoReel(String),
    #[error("no video is named {0:?} or has the reel {1:?}")]
    Neither(String, String),
    #[error("{0:?} is still being analysed, or its analysis has failed")]
    Unprobed(String),
    #[error("{0:?} is not a valid timecode or time")]
    Unreadable(String),
    #[error("the timecodes are outside {filename:?}, which runs from {start} to {end}")]
    Elsewhere {
        filename: String,
        start: String,
        end: String,
    },
    #[error("{count} videos match{likelier}; compare the thumbnails")]
    Several { count: usize, likelier: String },
    #[error("the event refers to {0:?}, not to the selected video")]
    OtherFile(String),
    #[error("the name only partly matches {0:?}")]
    Similar(String),
    #[error("matched by reel and timecode only")]
    OnlyReel,
    #[error(transparent)]
    Doubt(Doubt),
}

/// How well a candidate matches an event. Greater is better.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Evidence {
    /// Increases with each property that matches, so a name and a reel together beat either alone.
    weight: u8,
    name: NameMatch,
    reel: ReelMatch,
    /// Number of the video's folders in the event's path.
    folders: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NameMatch {
    No,
    /// The name begins with that of the event's shot.
    Shot,
    /// The names are equal except for a suffix that NLEs append.
    Nearly,
    /// The names are equal except for the extension.
    Stem,
    Yes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ReelMatch {
    Unknown,
    /// The reel is the name of the video's camera card.
    Card,
    /// The reel is a truncated form of one of the video's reel names.
    Cut,
    /// The reel is the video's file name.
    File,
    Yes,
}

impl Evidence {
    /// Adds weight for a matching file length and start timecode, if the list gives them.
    fn and_file(self, cut: &Cut, candidate: &Candidate) -> Self {
        let Range::Frames {
            rate, media_start, ..
        } = &cut.range
        else {
            return self;
        };
        let here = |frame| super::range::converted(frame, *rate, candidate.clock.rate());
        let is_as_long = cut
            .media_frames
            .is_some_and(|length| here(length).abs_diff(candidate.frames) <= LENGTHS_DIFFER_MAX);
        let start = cut.media_timecode.or(*media_start);
        let begins = start
            .is_some_and(|start| here(start).abs_diff(candidate.clock.start().frame().into()) <= 1);
        Self {
            weight: self.weight + u8::from(is_as_long) + u8::from(begins),
            ..self
        }
    }
}

impl Library {
    /// Indexes `candidates`. `unprobed` holds the names of videos that have not been probed yet.
    pub fn new(candidates: Vec<Candidate>, unprobed: impl Iterator<Item = String>) -> Self {
        let mut by_name: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        let mut by_reel: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
        for (index, candidate) in candidates.iter().enumerate() {
            let name = key(&candidate.filename);
            by_name.entry(name).or_default().push(index);
            for reel in candidate.reels() {
                by_reel.entry(reel).or_default().insert(index);
            }
        }
        Self {
            candidates,
            by_name,
            by_reel,
            unprobed: unprobed.map(|name| key(&name)).collect(),
            is_chosen: false,
        }
    }

    /// A library of the video that the user chose for the whole list, and any of its later files.
    pub fn of_chosen(candidates: Vec<Candidate>) -> Self {
        Self {
            is_chosen: true,
            ..Self::new(candidates, std::iter::empty())
        }
    }

    pub fn candidate(&self, index: usize) -> &Candidate {
        &self.candidates[index]
    }

    /// Matches each event of a list.
    pub fn find(&self, cuts: &[Cut]) -> Vec<Match> {
        let mut matches: Vec<Match> = cuts.iter().map(|cut| self.find_one(cut)).collect();
        let mut lines: BTreeMap<&str, usize> = BTreeMap::new();
        for found in matches.iter().filter(|found| found.reason.is_none()) {
            let candidate = &self.candidates[found.offers[0].index];
            *lines.entry(candidate.group()).or_default() += 1;
        }
        for found in &mut matches {
            self.order(found, &lines);
        }
        matches
    }

    fn find_one(&self, cut: &Cut) -> Match {
        let missing = |reason| Match {
            offers: Vec::new(),
            reason: Some(reason),
        };
        if let Range::Points(points) = &cut.range
            && let Some(text) = points.unreadable()
        {
            return missing(Reason::Unreadable(text.to_owned()));
        }
        let names = Names::of(cut);
        let known = self.known(cut, &names);
        if known.is_empty() {
            return missing(self.unknown(cut, &names));
        }
        let mut placed: Vec<(Evidence, Offer)> = Vec::new();
        for &(index, evidence) in &known {
            let candidate = &self.candidates[index];
            if let Some(found) = candidate.locate(cut) {
                let conflict = Conflict::between(cut, candidate);
                let is_estimated = candidate.origin.part.is_some_and(|part| !part.is_exact);
                let doubt = found.doubt.or_else(|| is_estimated.then_some(Doubt::Part));
                let in_video = |frames: FrameRange| FrameRange {
                    start: frames.start + candidate.first_frame(),
                    end: frames.end + candidate.first_frame(),
                };
                let offer = Offer {
                    index,
                    frames: in_video(found.frames),
                    shown: in_video(found.shown),
                    missing_frames: found.missing_frames,
                    held_frames: found.held_frames,
                    doubt: conflict.map(Doubt::Conflict).or(doubt),
                };
                placed.push((evidence.and_file(cut, candidate), offer));
            }
        }
        // Rank videos without a conflict first, and then those whose frame range is certain, even
        // if another video's name matches better.
        placed.sort_by_key(|(evidence, offer)| {
            let has_conflict = matches!(offer.doubt, Some(Doubt::Conflict(_)));
            let is_missing = self.candidates[offer.index].origin.is_missing;
            (
                has_conflict,
                offer.doubt.is_some(),
                Reverse(*evidence),
                is_missing,
            )
        });
        self.drop_repeats(&mut placed);
        let Some((best, first)) = placed.first() else {
            let (index, _) = known
                .iter()
                .max_by_key(|(index, evidence)| (*evidence, Reverse(*index)))
                .expect("it is not empty");
            return missing(self.candidates[*index].elsewhere());
        };
        let best = *best;
        let is_doubtful = first.doubt.is_some();
        let equal = placed.iter();
        let equal = equal.take_while(|(evidence, offer)| {
            *evidence == best && offer.doubt.is_some() == is_doubtful
        });
        let count = equal.count();
        let reason = if let Some(doubt) = &first.doubt {
            Some(Reason::Doubt(doubt.clone()))
        } else if count > 1 {
            let likelier = String::new();
            Some(Reason::Several { count, likelier })
        } else {
            let is_named = known
                .iter()
                .any(|(_, evidence)| evidence.name >= NameMatch::Stem);
            self.doubted(cut, best, &self.candidates[first.index], is_named)
        };
        let kept = match &reason {
            None => 1,
            Some(Reason::Several { .. }) => count,
            Some(_) => OFFERED_MAX,
        };
        let offers = placed.into_iter().take(kept).map(|(_, offer)| offer);
        Match {
            offers: offers.collect(),
            reason,
        }
    }

    /// Keeps the first offer if one video yields the same frames under several names, such as those
    /// of a spanned recording's files.
    fn drop_repeats(&self, placed: &mut Vec<(Evidence, Offer)>) {
        let mut seen = BTreeSet::new();
        placed.retain(|(_, Offer { index, frames, .. })| {
            let origin = &self.candidates[*index].origin;
            let is_spanned = origin.part.is_some() || origin.first_file_frames.is_some();
            let is_identified = is_spanned || !origin.video_id.is_empty();
            !is_identified || seen.insert((&origin.video_id, frames.start, frames.end))
        });
    }

    /// Returns the reason why the only matching video might still be wrong. `is_named` says whether
    /// any video has the file name that the event gives.
    fn doubted(
        &self,
        cut: &Cut,
        evidence: Evidence,
        candidate: &Candidate,
        is_named: bool,
    ) -> Option<Reason> {
        let file = cut.files.iter().find(|name| is_file(name));
        if self.is_chosen {
            let other = file.filter(|_| evidence.name == NameMatch::No);
            return other.cloned().map(Reason::OtherFile);
        }
        match (evidence.name, evidence.reel) {
            (NameMatch::Nearly, ReelMatch::Unknown) => {
                cut.files.first().cloned().map(Reason::Similar)
            }
            (NameMatch::No, reel) => {
                let has_other_name = file.is_some() || is_named;
                // A matching timecode is weak evidence if it starts at zero, as many files do.
                let is_vague = candidate.clock.start().frame() == 0 && self.candidates.len() > 1;
                let is_part = reel < ReelMatch::File && !cut.files.is_empty();
                (has_other_name || is_vague || is_part).then_some(Reason::OnlyReel)
            }
            _ => None,
        }
    }

    /// The candidates that match any of an event's file or reel names, or failing that its shot.
    fn known(&self, cut: &Cut, names: &Names) -> Vec<(usize, Evidence)> {
        let mut found = BTreeSet::new();
        if self.is_chosen {
            found.extend(0..self.candidates.len());
        }
        for name in names.keys() {
            found.extend(self.by_name.get(name).into_iter().flatten());
        }
        for reel in &names.reels {
            let alike = self.by_reel.range(reel.key.clone()..);
            let alike = alike.take_while(|(key, _)| {
                if reel.is_cut {
                    key.starts_with(&reel.key)
                } else {
                    **key == reel.key
                }
            });
            found.extend(alike.flat_map(|(_, indices)| indices));
        }
        let conflicts = |index: &usize| Conflict::between(cut, &self.candidates[*index]).is_some();
        if let Some(shot) = cut.shot.as_deref().map(key)
            && found.iter().all(conflicts)
        {
            let alike = self.by_name.range(shot.clone()..);
            let alike = alike.take_while(|(name, _)| name.starts_with(&shot));
            let alike = alike.flat_map(|(_, indices)| indices).copied();
            found.extend(alike.filter(|it| names::is_of_shot(cut, &self.candidates[*it].filename)));
        }
        let known = found.into_iter().map(|index| {
            let evidence = self.candidates[index].evidence(cut, names);
            (index, evidence)
        });
        known.collect()
    }

    fn unknown(&self, cut: &Cut, names: &Names) -> Reason {
        let file = cut.files.first().cloned();
        if let Some(file) = &file
            && names.keys().any(|name| self.unprobed.contains(name))
        {
            return Reason::Unprobed(file.clone());
        }
        match (file, cut.reel.clone()) {
            (None, None) => Reason::Nameless,
            (Some(file), None) => Reason::NoName(file),
            (None, Some(reel)) => Reason::NoReel(reel),
            (Some(file), Some(reel)) => Reason::Neither(file, reel),
        }
    }

    /// Sorts ambiguous matches by how many other events come from the same camera card or project.
    fn order(&self, found: &mut Match, lines: &BTreeMap<&str, usize>) {
        let Some(Reason::Several { likelier, .. }) = &mut found.reason else {
            return;
        };
        let lines_of = |offer: &Offer| {
            let group = self.candidates[offer.index].group();
            lines.get(group).copied().unwrap_or(0)
        };
        found.offers.sort_by_key(|offer| {
            let is_missing = self.candidates[offer.index].origin.is_missing;
            (is_missing, Reverse(lines_of(offer)))
        });
        found.offers.truncate(OFFERED_MAX);
        let [first, second, ..] = found.offers.as_slice() else {
            return;
        };
        let most = lines_of(first);
        if most > lines_of(second) {
            let candidate = &self.candidates[first.index];
            let location = match &candidate.card {
                Some(card) => format!("on card {card:?}"),
                None => format!("in project {:?}", candidate.project),
            };
            let others = if most == 1 {
                "one other event comes".to_owned()
            } else {
                format!("{most} other events come")
            };
            *likelier =
                format!(", and the one {location} is the most likely because {others} from there");
        }
    }
}

impl Candidate {
    /// The frame of the video at which this file starts.
    pub fn first_frame(&self) -> u64 {
        self.origin.part.map_or(0, |part| part.frame)
    }

    /// Whether it is a still that the event names. The extension must match, because cameras
    /// write thumbnails with the names of their videos.
    pub fn is_still_of(&self, cut: &Cut) -> bool {
        let is_own = |file: &String| normalised(file) == normalised(&self.filename);
        cut.can_hold_still && self.origin.kind == ItemKind::Still && cut.files.iter().any(is_own)
    }

    /// The frames that an event uses; `None` if the file doesn't have them.
    fn locate(&self, cut: &Cut) -> Option<Placed> {
        if self.is_still_of(cut) {
            let frames = FrameRange { start: 0, end: 1 };
            return Some(Placed {
                frames,
                shown: frames,
                missing_frames: 0,
                held_frames: 0,
                doubt: None,
            });
        }
        if cut.is_audio_file() && self.origin.kind != ItemKind::Audio {
            return None;
        }
        cut.range.of_event(cut, &self.clock, self.frames)
    }

    /// The video's camera card, or else its project. The videos in one list tend to share it.
    fn group(&self) -> &str {
        self.card.as_deref().unwrap_or(&self.project)
    }

    /// All reel names that a list could use for this video.
    fn reels(&self) -> impl Iterator<Item = String> {
        names::reels(&self.filename, &self.reel, self.card.as_deref())
    }

    fn evidence(&self, cut: &Cut, names: &Names) -> Evidence {
        let (full, own_stem) = (normalised(&self.filename), stem(&self.filename));
        let named = names.files.iter().map(|name| {
            let is_sequence = names::is_same_sequence(&name.full, &self.filename);
            if name.full == full || name.full == own_stem || is_sequence {
                NameMatch::Yes
            } else if name.stem == own_stem {
                NameMatch::Stem
            } else if name.key == key(&self.filename) {
                NameMatch::Nearly
            } else if names::is_of_shot(cut, &self.filename) {
                NameMatch::Shot
            } else {
                NameMatch::No
            }
        });
        let name = named.max().unwrap_or(NameMatch::No);
        let reels = names.reels.iter().map(|reel| self.on_reel(reel));
        let reel = reels.max().unwrap_or(ReelMatch::Unknown);
        let card = self.card.as_deref().map(normalised);
        let is_on_path = card.is_some_and(|card| names.folders.contains(&card));
        let of_name = match name {
            NameMatch::No => 0,
            NameMatch::Shot | NameMatch::Nearly => 1,
            NameMatch::Stem | NameMatch::Yes => 2,
        };
        let of_reel = match reel {
            ReelMatch::Unknown => 0,
            ReelMatch::Card | ReelMatch::Cut => 1,
            ReelMatch::File | ReelMatch::Yes => 2,
        };
        Evidence {
            weight: of_name + of_reel + u8::from(is_on_path),
            name,
            reel,
            folders: common_folders(cut, self),
        }
    }

    fn on_reel(&self, reel: &ReelName) -> ReelMatch {
        let mut own = self.reel.names().into_iter();
        let is_card = |card: &str| key_of_reel(card) == reel.key;
        if own.any(|own| key_of_reel(&own) == reel.key) {
            ReelMatch::Yes
        } else if key_of_reel(&stem(&self.filename)) == reel.key {
            ReelMatch::File
        } else if self.card.as_deref().is_some_and(is_card) {
            ReelMatch::Card
        } else if reel.is_cut && self.reels().any(|own| own.starts_with(&reel.key)) {
            ReelMatch::Cut
        } else {
            ReelMatch::Unknown
        }
    }

    fn elsewhere(&self) -> Reason {
        Reason::Elsewhere {
            filename: self.filename.clone(),
            start: self.clock.start().to_string(),
            end: self.clock.at(self.frames).to_string(),
        }
    }
}
