//! Pure: merges the items of a list that describe the same event.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use super::names::is_generated;
use super::{Budget, CUTS_MAX, Certainty, Cut, Error, List, Purpose, Range, audio_files};

/// Maximum number of files that a warning names.
const NAMED_MAX: usize = 5;

/// Deduplicates the events, and drops those from generators and most audio files.
///
/// Most formats have separate items for the video and audio of one event, and the audio can start
/// earlier or end later.
pub(super) fn merged(mut list: List, purpose: Purpose, budget: &mut Budget) -> Result<List, Error> {
    if purpose == Purpose::Stringout {
        list.cuts.retain(|cut| !cut.transitions.is_whole_event);
        for cut in &mut list.cuts {
            cut.transitions.added = [0; 2];
        }
    }

    let audio: Vec<Cut> = list
        .cuts
        .extract_if(.., |cut| cut.is_audio_file())
        .collect();
    list.left_out.audio_only += audio.len();
    let count = list.cuts.len();
    list.cuts.retain(|cut| {
        let is_generated = !cut.files.is_empty() && cut.files.iter().all(|file| is_generated(file));
        cut.reel.is_some() || !is_generated
    });
    list.left_out.titles += count - list.cuts.len();
    let is_video = |cut: &Cut| !cut.is_audio && !cut.is_marker;
    let mut indices: BTreeMap<_, usize> = BTreeMap::new();
    let mut each: Vec<Cut> = Vec::new();
    // The markers of the events that others have been merged into.
    let mut markers: BTreeMap<usize, BTreeSet<[u8; 32]>> = BTreeMap::new();
    for mut cut in list.cuts {
        cut.transitions.adds_partial_frames = purpose == Purpose::Pull;
        let mut known = BTreeSet::new();
        cut.files.retain(|name| known.insert(name.clone()));
        let range = format!("{:?}", cut.range);
        match indices.entry((names(&cut), range)) {
            Entry::Vacant(entry) => {
                entry.insert(each.len());
                budget.match_cut(&cut)?;
                each.push(cut);
            }
            Entry::Occupied(entry)
                if purpose != Purpose::Subclips
                    && is_video(&cut)
                    && is_video(&each[*entry.get()]) =>
            {
                budget.match_cut(&cut)?;
                each.push(cut);
            }
            Entry::Occupied(entry) => {
                let known = &mut each[*entry.get()];
                if is_video(known) && is_video(&cut) && cut.number != known.number {
                    known.repeated_by.extend(cut.number.clone());
                }
                if known.is_audio && !cut.is_audio {
                    known.number = cut.number.take();
                }
                known.is_audio &= cut.is_audio;
                known.transitions.merge(cut.transitions);
                known.certainty = known.certainty.max(cut.certainty);
                known.changes_speed |= cut.changes_speed;
                known.grade = known.grade.take().or(cut.grade);
                if known.is_marker && !cut.is_marker {
                    known.is_marker = false;
                    known.name.clone_from(&cut.name);
                }
                let seen = markers
                    .entry(*entry.get())
                    .or_insert_with(|| known.markers.iter().map(fingerprint).collect());
                cut.markers.retain(|new| !seen.contains(&fingerprint(new)));
                seen.extend(cut.markers.iter().map(fingerprint));
                known.markers.append(&mut cut.markers);
            }
        }
        if each.len() > CUTS_MAX {
            return Err(Error::TooMany);
        }
    }
    let mut frames: BTreeMap<File, Vec<Extent>> = BTreeMap::new();
    for cut in each.iter().filter(|cut| is_video(cut)) {
        let ranges = frames.entry(file(cut)).or_default();
        ranges.push(Extent::of(&cut.range));
    }
    each.retain(|cut| {
        let frames = frames.get(&file(cut)).filter(|_| cut.is_audio);
        let mut frames = frames.into_iter().flatten();
        let own = Extent::of(&cut.range);
        if purpose == Purpose::Pull {
            cut.transitions.added != [0; 2]
                || cut.certainty == Certainty::Unknown
                || !frames.any(|frame| own.is_in(frame))
        } else {
            !frames.any(|frame| own.is_mostly_in(frame))
        }
    });

    if purpose == Purpose::Stringout {
        let mut audio = audio_files::standalone(audio, &each);
        audio.truncate(CUTS_MAX - each.len());
        for cut in &mut audio {
            cut.is_audio = true;
            budget.match_cut(cut)?;
        }
        list.left_out.audio_only -= audio.len();
        each = audio_files::interleave(audio, each);
    }
    list.warnings.extend(timing_warning(&each, purpose));
    if purpose == Purpose::Stringout {
        for cut in &mut each {
            cut.certainty = Certainty::Exact;
        }
    }

    list.cuts = each;
    list.set_record(0, None);
    Ok(list)
}

/// Names the files whose frames can differ from those that the timeline shows.
fn timing_warning(cuts: &[Cut], purpose: Purpose) -> Option<String> {
    let is_stringout = purpose == Purpose::Stringout;
    let files: BTreeSet<&str> = cuts
        .iter()
        .filter(|cut| cut.certainty != Certainty::Exact || (is_stringout && cut.changes_speed))
        .map(Cut::media)
        .collect();

    let named: Vec<&str> = files.iter().copied().take(NAMED_MAX).collect();
    let named = match files.len() - named.len() {
        0 => named.join(", "),
        count => format!("{} and {count} more", named.join(", ")),
    };
    (!files.is_empty()).then(|| if is_stringout {
        format!("The timeline reverses, retimes or otherwise changes the timing of {named}. A string-out or a new timeline plays every event forwards at normal speed.")
    } else {
        format!("The timeline doesn't say exactly which frames it shows of {named}, usually because of a time effect. Pulls and subclips take every frame that it could show, up to the whole video.")
    })
}

fn fingerprint(value: &impl Debug) -> [u8; 32] {
    blake3::hash(format!("{value:?}").as_bytes()).into()
}

/// A range that is parsed once, because it is compared with all others of its file.
#[derive(Debug, PartialEq, Eq)]
enum Extent {
    Ticks((u64, u64)),
    Other([u8; 32]),
}

impl Extent {
    fn of(range: &Range) -> Self {
        range
            .ticks()
            .map_or_else(|| Self::Other(fingerprint(range)), Self::Ticks)
    }

    fn is_in(&self, other: &Self) -> bool {
        let (&Self::Ticks((start, end)), &Self::Ticks((from, to))) = (self, other) else {
            return self == other;
        };
        from <= start && start <= end && end <= to
    }

    /// Whether at least half of this range is in `other`.
    fn is_mostly_in(&self, other: &Self) -> bool {
        let (&Self::Ticks((start, end)), &Self::Ticks((from, to))) = (self, other) else {
            return self == other;
        };
        let common = end.min(to).saturating_sub(start.max(from));
        common > 0 && common.saturating_mul(2) >= end.saturating_sub(start)
    }
}

/// Reel, file name, video id, recording date and episode.
type File = [Option<String>; 5];

fn file(cut: &Cut) -> File {
    let name = cut.files.first().cloned();
    [
        cut.reel.clone(),
        name,
        cut.video_id.clone(),
        cut.date.clone(),
        cut.episode.clone(),
    ]
}

/// All the names that identify an event's media.
fn names(cut: &Cut) -> (File, Vec<String>, Vec<String>) {
    (file(cut), cut.files.clone(), cut.folders.clone())
}
