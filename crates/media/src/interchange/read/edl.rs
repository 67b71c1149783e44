//! Pure: reads edit decision lists: CMX 3600, File 32 and File 129, with the comments that Avid,
//! Premiere, Resolve and Final Cut Pro 7 write.

use std::borrow::Cow;
use std::collections::BTreeMap;

use protocol::media::FrameRate;

use super::limit::VISIT_BYTES;
use super::names::is_file;
use super::range::{Points, Range, Speed, fields};
use super::rows::quoted;
use super::time_map::is_time_effect;
use super::{
    Budget, Certainty, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, Transitions,
    colour, grades, parts, table,
};

/// Maximum number of event lines. An event can have one for each track.
const EVENT_LINES_MAX: usize = 50_000;

/// Reel names that mean black or colour bars.
const BLACK_REELS: [&str; 4] = ["BARS", "BL", "BLACK", "BLK"];

/// Reel names that mean a source without a reel.
const NO_REELS: [&str; 3] = ["AX", "NONE", "UNKNOWN"];

/// The timecode rates that EDLs use.
const RATES: [u32; 6] = [24, 25, 30, 48, 50, 60];

/// Highest plausible speed, in tenths of a frame per second.
const SPEED_MAX: i64 = 10_000_000;

/// Number of an event's names that are compared with those of another event.
const NAMES_COMPARED: usize = 4;

/// Separators with which a spreadsheet pads all lines to the same number of cells.
const PADDING: [char; 2] = [',', ';'];

pub(super) fn has_header(text: &str) -> bool {
    lines(text).any(|line| {
        after(&line, "TITLE:")
            .or_else(|| after(&line, "FCM:"))
            .is_some()
    })
}

pub(super) fn has_events(text: &str) -> bool {
    lines(text).any(|line| Event::parse(&line).is_some())
}

/// The trimmed lines, without the quotation marks and empty cells that a spreadsheet adds.
pub(super) fn lines(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let is_padded = text.lines().any(|line| {
        let unpadded = line.trim_end_matches(PADDING);
        unpadded.len() < line.len() && Event::parse(unpadded.trim_matches('"')).is_some()
    });
    text.lines().map(move |line| {
        let line = line
            .trim_end_matches(|c| is_padded && PADDING.contains(&c))
            .trim();
        match quoted(line) {
            Some((cell, "")) => Cow::Owned(cell.trim().to_owned()),
            _ => Cow::Borrowed(line),
        }
    })
}

/// Whether a line has an event number, and several timecodes or an edit type.
fn is_like_event(line: &str) -> bool {
    let mut words = line.split_whitespace();
    if words.next().is_none_or(|word| word.parse::<u32>().is_err()) {
        return false;
    }
    words.clone().filter(|word| fields(word).is_some()).count() > 1
        || words.skip(1).take(2).any(is_edit)
}

fn is_like_speed_change(line: &str) -> bool {
    let first = line.split_whitespace().next();
    first.is_some_and(|word| word.eq_ignore_ascii_case("M2"))
}

pub(super) fn read(text: &str, budget: &mut Budget) -> Result<List, Error> {
    let mut list = List::new(Kind::Edl);
    let mut edits: Vec<Edit> = Vec::new();
    let mut reels: BTreeMap<String, String> = BTreeMap::new();
    // The comments of an unreadable event must not be attached to the event before it.
    let mut is_readable = true;
    let mut event_lines = 0;
    // The comments move into the events later, and must not be counted twice.
    let mut comments = Budget::default();
    for line in lines(text) {
        let line = line.as_ref();
        if let Some(event) = Event::parse(line) {
            event_lines += 1;
            Limit::check(event_lines, EVENT_LINES_MAX, "event lines")?;
            is_readable = true;
            match edits.last_mut().filter(|edit| edit.continues_with(&event)) {
                Some(edit) => edit.events.push(event),
                None => edits.push(Edit::new(event)),
            }
        } else if let Some(title) = after(line, "TITLE:") {
            let title = (!title.is_empty()).then_some(title);
            list.title = list.title.take().or(title);
        } else if let Some((full, short)) = after(line, "FINAL CUT PRO REEL:")
            .as_deref()
            .and_then(|rest| rest.split_once(" REPLACED BY:"))
        {
            reels.insert(short.trim().to_owned(), full.trim().to_owned());
            Limit::check(reels.len(), EVENT_LINES_MAX, "reels")?;
        } else if is_like_event(line) {
            is_readable = false;
            list.left_out.unreadable += 1;
        } else if let Some(edit) = edits.last_mut().filter(|_| is_readable) {
            if is_like_speed_change(line) && SpeedChange::parse(line).is_none() {
                list.left_out.unreadable += 1;
            }
            edit.read_comment(line, &mut comments)?;
        }
    }
    let per_second = infer_rate(edits.iter().flat_map(|edit| &edit.events));
    list.rate = per_second.and_then(|rate| FrameRate::new(rate, 1));
    let mut events = Vec::new();
    for edit in edits {
        if edit.is_marker {
            list.left_out.markers += 1;
        } else {
            events.extend(edit.into_events(budget)?);
        }
    }

    extend_outgoing(&mut events, per_second);
    for event in events.into_iter().filter(|event| !is_black(&event.reel)) {
        if !event.is_empty() || event.outgoing_frames > 0 {
            list.push(event.into_cut(&reels, per_second), budget)?;
        } else if event.timecodes[2] != event.timecodes[3] {
            // It lasts on the timeline, but has no source frames.
            list.left_out.unreadable += 1;
        }
    }
    Ok(list)
}

/// Gives the length of each dissolve and wipe to its outgoing side, which is the line before it.
///
/// That line ends where the transition starts. It usually has no length, and continues an earlier
/// event, which then gets the frames.
fn extend_outgoing(events: &mut [Event], per_second: Option<u32>) {
    let key = |event: &Event, is_audio: bool| {
        (event.timecode(3), event.reel.to_ascii_uppercase(), is_audio)
    };
    // The latest event that ends at each record timecode.
    let mut ends: BTreeMap<_, usize> = BTreeMap::new();
    for index in 1..events.len() {
        let (outgoing, incoming) = (&events[index - 1], &events[index]);
        let frames = incoming.incoming_frames;
        let is_adjacent =
            outgoing.number == incoming.number || outgoing.timecode(3) == incoming.timecode(2);

        let mut owner = index - 1;
        if outgoing.is_empty() {
            // An audio dissolve can also continue an event that has both video and audio.
            owner = [outgoing.is_audio, false]
                .into_iter()
                .filter_map(|is_audio| ends.get(&key(outgoing, is_audio)).copied())
                .find(|earlier| events[*earlier].is_continued_by(outgoing, per_second))
                .unwrap_or(owner);
        } else {
            ends.insert(key(outgoing, outgoing.is_audio), owner);
        }

        if is_adjacent {
            events[owner].outgoing_frames = events[owner].outgoing_frames.max(frames);
        }
    }
}

/// The text after the prefix `key`, ignoring case and the kind of each space.
fn after(line: &str, key: &str) -> Option<String> {
    let mut rest = line.chars();
    for expected in key.chars() {
        let found = rest.next()?;
        if !(found.eq_ignore_ascii_case(&expected) || (expected == ' ' && found.is_whitespace())) {
            return None;
        }
    }
    Some(rest.as_str().trim().to_owned())
}

/// One event line with its four timecodes.
#[derive(Debug, Default)]
struct Event {
    number: String,
    reel: String,
    is_audio: bool,
    /// Whether this is the incoming side of a transition, or the foreground of a key.
    is_transition: bool,
    /// Length of the dissolve or wipe with which the event starts, in frames of the timeline.
    incoming_frames: u64,
    /// Length of the dissolve or wipe that shows this source after the event's out point.
    outgoing_frames: u64,
    /// In and out point of the source, then of the sequence.
    timecodes: [String; 4],
    /// Playback speed in tenths of a frame per second.
    speed: Option<i64>,
    /// `Unknown` if a comment names a time effect.
    certainty: Certainty,
    /// Whether the speed change starts later in the source than the in point.
    starts_at_out_point: bool,
    /// The source timecodes at the video's own rate, from our export of mixed frame rates.
    native: Option<Points>,
    /// Names of the clip and its file.
    files: Vec<String>,
    folders: Vec<String>,
    subclip: Option<String>,
    video_id: Option<String>,
    markers: Vec<ClipMarker>,
    /// The values of `ASC_SOP` and `ASC_SAT`.
    grade: [Option<String>; 2],
}

impl Event {
    /// Parses an event line: `001  REEL  V  C  [length]`, followed by four timecodes. The reel can
    /// contain spaces or be empty.
    fn parse(line: &str) -> Option<Self> {
        // This rules out most other lines without splitting them.
        fields(line.split_whitespace().next_back()?)?;

        let words: Vec<&str> = line.split_whitespace().collect();
        let (head, timecodes) = words.split_at_checked(words.len().checked_sub(4)?)?;
        let is_timecode = |word: &&str| word.len() >= 8 && fields(word).is_some();
        if !timecodes.iter().all(is_timecode) {
            return None;
        }
        let (number, head) = head.split_first()?;
        if !number.starts_with(|c: char| c.is_ascii_digit()) || number.len() > 8 {
            return None;
        }
        // Parse from the end: an optional transition length or the `B` of a key, then the edit
        // type, then the channels.
        let kind = head.iter().rposition(|word| is_edit(word))?;
        let (channels, reel) = head[..kind].split_last()?;
        let timecodes = <&[&str; 4]>::try_from(timecodes).ok()?;
        let channels = channels.to_ascii_uppercase();
        let is_background = head[kind..].concat().to_ascii_uppercase().starts_with("KB");
        // The number after a key is the length of its fade, which is within the event.
        let is_mix = head[kind].starts_with(['D', 'd', 'W', 'w']);
        let length = head.get(kind + 1).filter(|_| is_mix);
        let length = length.and_then(|word| word.parse::<u32>().ok());
        Some(Self {
            incoming_frames: length.map_or(0, u64::from),
            number: (*number).to_owned(),
            reel: reel.join(" "),
            is_audio: !channels.contains('V') && channels != "B",
            is_transition: !head[kind].eq_ignore_ascii_case("C") && !is_background,
            timecodes: timecodes.map(str::to_owned),
            ..Self::default()
        })
    }

    /// Parses `IN OUT 50 FPS FOR IN OUT`. NLEs keep comments when an event is trimmed, so it counts
    /// only while the event has the last two timecodes.
    fn parse_native(&self, text: &str) -> Option<Points> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let [start, end, rate, _, _, listed_start, listed_end] = words[..] else {
            return None;
        };
        (self.timecodes[..2] == [listed_start, listed_end]).then(|| Points {
            per_second: table::rate(rate),
            ..Points::timecodes(start, end)
        })
    }

    /// The fields of one of the four timecodes.
    fn timecode(&self, index: usize) -> [u32; 4] {
        fields(&self.timecodes[index]).map_or([0; 4], |found| found.numbers)
    }

    /// Whether it has no length, as is usual for the outgoing side of a transition.
    fn is_empty(&self) -> bool {
        let [start, end, from, to] = &self.timecodes;
        start == end && (self.speed.is_none() || from == to)
    }

    /// Whether `next`, of the same reel, goes on with this event's file where this event ends.
    fn is_continued_by(&self, next: &Self, per_second: Option<u32>) -> bool {
        let [own, others] =
            [self, next].map(|event| &event.files[..event.files.len().min(NAMES_COMPARED)]);
        let is_same_file =
            own.is_empty() || others.is_empty() || own.iter().any(|name| others.contains(name));
        if !is_same_file || next.speed.is_some_and(|speed| Some(speed) != self.speed) {
            return false;
        }
        if self.timecode(1) == next.timecode(0) {
            return true;
        }

        // The out point of a retimed event is often not where its playback ends.
        let Some(tenths) = self.speed else {
            return false;
        };
        let mut rates = RATES
            .into_iter()
            .filter(|rate| per_second.is_none_or(|known| known == *rate));
        rates.any(|rate| {
            let [start, end, from, to] =
                [0, 1, 2, 3].map(|index| frame(self.timecode(index), rate));
            let first = if self.starts_at_out_point && tenths < 0 {
                end
            } else {
                start
            };
            let reached = first + (to - from) * tenths / (10 * i64::from(rate));
            reached.abs_diff(frame(next.timecode(0), rate)) <= 2
        })
    }

    fn into_cut(mut self, reels: &BTreeMap<String, String>, per_second: Option<u32>) -> Cut {
        let mut transitions = Transitions {
            added: [0, self.outgoing_frames],
            included: [self.incoming_frames, 0],
            is_whole_event: self.is_empty(),
            adds_partial_frames: false,
        };
        let is_reel = is_reel(&self.reel);
        let full = reels.get(&self.reel).filter(|_| is_reel).cloned();
        let [start, end, from, to] = self.timecodes;
        let ticks = Range::Points(Points::timecodes(&from, &to)).ticks();
        let record = [from, to];
        let points = Points {
            per_second,
            speed: self.speed.map(|tenths| Speed {
                tenths,
                record,
                starts_at_out_point: self.starts_at_out_point,
            }),
            ..Points::timecodes(&start, &end)
        };
        let native = self.native.filter(|_| self.speed.is_none());
        if let Some((from, to)) = per_second.zip(native.as_ref().and_then(|it| it.per_second)) {
            for marker in &mut self.markers {
                convert_locator(&mut marker.position, from, to);
            }
            transitions.added[1] = (self.outgoing_frames * u64::from(to)).div_ceil(from.into());
        }
        Cut {
            number: Some(self.number),
            transitions,
            changes_speed: self
                .speed
                .is_some_and(|tenths| Some(tenths) != per_second.map(|rate| 10 * i64::from(rate))),
            certainty: self.speed.map_or(self.certainty, |_| Certainty::Exact),
            name: self.subclip,
            files: self.files,
            folders: self.folders,
            video_id: self.video_id,
            short_reel: full.is_some().then(|| self.reel.clone()),
            reel: full.or_else(|| is_reel.then_some(self.reel)),
            range: Range::Points(native.unwrap_or(points)),
            record: ticks.map(|(start, end)| (start.cast_signed(), end.cast_signed())),
            markers: self.markers,
            is_audio: self.is_audio,
            grade: grades::of_columns(&self.grade),
            ..Cut::default()
        }
    }
}

fn is_black(reel: &str) -> bool {
    let mut names = BLACK_REELS.iter();
    names.any(|name| reel.eq_ignore_ascii_case(name))
}

fn is_reel(reel: &str) -> bool {
    let mut names = NO_REELS.iter();
    !reel.is_empty() && !names.any(|name| reel.eq_ignore_ascii_case(name))
}

/// Whether `word` is an edit type: `C` (cut), `D` (dissolve), `K` (key) or a wipe such as `W001`.
fn is_edit(word: &str) -> bool {
    let wipe = word.strip_prefix(['W', 'w']);
    ["C", "D", "K", "KB", "KO"]
        .iter()
        .any(|kind| word.eq_ignore_ascii_case(kind))
        || wipe.is_some_and(|code| !code.is_empty() && code.bytes().all(|b| b.is_ascii_digit()))
}

/// The lines of one edit: a cut, or both sides of a transition, with the comments below them.
#[derive(Debug)]
struct Edit {
    events: Vec<Event>,
    /// Name of the outgoing clip, and of the incoming one.
    names: [Option<String>; 2],
    files: [Vec<String>; 2],
    grades: [[Option<String>; 2]; 2],
    /// Whether the most recent name was that of the incoming clip.
    is_incoming: bool,
    /// Whether the edit represents a timeline marker.
    is_marker: bool,
}

impl Edit {
    fn new(event: Event) -> Self {
        Self {
            events: vec![event],
            names: [None, None],
            files: [Vec::new(), Vec::new()],
            grades: Default::default(),
            is_incoming: false,
            is_marker: false,
        }
    }

    /// Whether `event` is the incoming side of a transition, or the same cut on other channels. In a
    /// split edit, those start or end at another time.
    fn continues_with(&self, event: &Event) -> bool {
        let is_commented = self.names.iter().any(Option::is_some)
            || self.files.iter().any(|files| !files.is_empty());
        let last = self.events.last();
        !is_commented
            && last.is_some_and(|last| {
                let is_split = last.is_audio != event.is_audio
                    && [2, 3]
                        .into_iter()
                        .any(|it| last.timecodes[it] == event.timecodes[it]);
                let is_same =
                    last.reel == event.reel && (last.timecodes == event.timecodes || is_split);
                last.number == event.number && (event.is_transition || is_same)
            })
    }

    fn read_comment(&mut self, line: &str, budget: &mut Budget) -> Result<(), Limit> {
        if line.contains("|M:") {
            self.is_marker = true;
            return Ok(());
        }
        if let Some(speed) = SpeedChange::parse(line) {
            budget.add_visits(self.events.len() * (1 + line.len() / VISIT_BYTES))?;
            let is_meant = |event: &Event| event.reel.eq_ignore_ascii_case(&speed.reel);
            let begins = |event: &Event| event.timecodes[0] == speed.start;
            let events = &self.events;
            // Both sides of a transition can have the same reel and in point.
            let index = events
                .iter()
                .position(|event| is_meant(event) && begins(event) && event.speed.is_none())
                .or_else(|| {
                    events
                        .iter()
                        .position(|event| is_meant(event) && begins(event))
                })
                .or_else(|| events.iter().rposition(is_meant))
                .unwrap_or(0);
            let event = &mut self.events[index];
            event.speed = Some(speed.tenths);
            event.starts_at_out_point = fields(&speed.start).is_some_and(|start| {
                event.timecode(0) < start.numbers && start.numbers <= event.timecode(1)
            });
            return Ok(());
        }
        let text = line.trim_start_matches('*').trim();
        if let Some(name) = after(text, "FROM CLIP NAME:") {
            self.names[0] = Some(name);
            self.is_incoming = false;
        } else if let Some(name) =
            after(text, "TO CLIP NAME:").or_else(|| after(text, "KEY CLIP NAME:"))
        {
            self.names[1] = Some(name);
            self.is_incoming = true;
        } else if let Some(name) = after(text, "COMMENT: SUBCLIP ") {
            self.last().subclip = Some(name);
        } else if let Some(id) = after(text, "COMMENT: VIDEO ID ") {
            self.last().video_id = Some(id);
        } else if let Some(native) = after(text, "COMMENT: NATIVE ") {
            let event = self.last();
            event.native = event.parse_native(&native);
        } else if let Some(values) = after(text, "ASC_SOP") {
            self.grades[usize::from(self.is_incoming)][0] = Some(values);
        } else if let Some(value) = after(text, "ASC_SAT") {
            self.grades[usize::from(self.is_incoming)][1] = Some(value);
        } else if let Some(marker) = after(text, "LOC:") {
            budget.add_record([&marker])?;
            let event = self.last();
            event.markers.extend(locator(&marker, &event.timecodes[2]));
        } else {
            let keys = [
                "SOURCE FILE:",
                "FROM CLIP:",
                "FROM FILE:",
                "CLIP NAME:",
                "FILE:",
            ];
            let incoming = ["TO CLIP:", "TO FILE:"];
            let file = keys.into_iter().find_map(|key| after(text, key));
            if let Some(file) = file {
                budget.add_text(&file)?;
                self.files[usize::from(self.is_incoming)].push(file);
            } else if let Some(file) = incoming.into_iter().find_map(|key| after(text, key)) {
                budget.add_text(&file)?;
                self.files[1].push(file);
            } else if let Some(rest) = after(text, "REEL ")
                && let Some((_, file)) = rest.split_once(" IS CLIP ")
            {
                budget.add_text(file)?;
                self.files[usize::from(self.is_incoming)].push(file.trim().to_owned());
            } else if text.split_whitespace().next().is_some_and(is_time_effect) {
                self.last().certainty = Certainty::Unknown;
            }
        }
        Ok(())
    }

    fn last(&mut self) -> &mut Event {
        self.events.last_mut().expect("an edit has an event")
    }

    /// Returns the events with their clip and file names attached.
    fn into_events(self, budget: &mut Budget) -> Result<Vec<Event>, Limit> {
        // Each further event of the edit gets a copy of the comments.
        for _ in 1..self.events.len() {
            let names = self.names.iter().chain(self.grades.iter().flatten());
            for text in names.flatten().chain(self.files.iter().flatten()) {
                budget.add_text(text)?;
            }
        }

        let is_transition = self.events.iter().any(|event| event.is_transition);
        let [from, mut to] = self.names;
        let has_incoming_name = to.is_some();
        let [of_outgoing, mut of_incoming] = self.files;
        // A fade from black has only one clip name, which some NLEs write as the outgoing clip's.
        // So does a key or transition whose other side is a separate edit.
        if to.is_none()
            && self
                .events
                .first()
                .is_some_and(|event| is_black(&event.reel) || event.is_transition)
        {
            to.clone_from(&from);
            of_incoming.extend(of_outgoing.iter().cloned());
        }
        let mut events = self.events;
        for event in events.iter_mut().filter(|event| !is_black(&event.reel)) {
            let (files, name) = if event.is_transition {
                (&of_incoming, &to)
            } else {
                (&of_outgoing, &from)
            };
            let side = usize::from(has_incoming_name && (event.is_transition || !is_transition));
            event.grade.clone_from(&self.grades[side]);
            let others = of_incoming.iter().filter(|_| !is_transition);
            for file in files.iter().chain(name).chain(others) {
                let (name, folders) = parts(file);
                event.files.extend(name);
                event.folders.extend(folders);
            }
            // Treat the clip name as user-assigned if a reel or another name identifies the file.
            let given = name.as_ref().filter(|name| !is_file(name));
            let is_given = is_reel(&event.reel) || event.files.len() > 1;
            let given = given.filter(|_| is_given).cloned();
            event.subclip = event.subclip.take().or(given);
        }
        Ok(events)
    }
}

/// A speed change (motion effect), such as `M2  REEL  050.0  01:00:00:00`.
struct SpeedChange {
    reel: String,
    tenths: i64,
    start: String,
}

impl SpeedChange {
    fn parse(line: &str) -> Option<Self> {
        if !line.starts_with(['M', 'm']) {
            return None;
        }
        let words: Vec<&str> = line.split_whitespace().collect();
        let ["M2" | "m2", reel @ .., speed, start] = words.as_slice() else {
            return None;
        };
        let (sign, digits) = match speed.strip_prefix('-') {
            Some(digits) => (-1, digits),
            None => (1, speed.trim_start_matches('+')),
        };
        let (whole, tenth) = digits.split_once('.').unwrap_or((digits, "0"));
        let tenth: i64 = tenth.get(..1)?.parse().ok()?;
        let tenths = whole
            .parse::<i64>()
            .ok()?
            .checked_mul(10)?
            .checked_add(tenth)?;
        (0..SPEED_MAX).contains(&tenths).then(|| Self {
            reel: reel.join(" "),
            tenths: sign * tenths,
            start: (*start).to_owned(),
        })
    }
}

/// Parses a locator such as `01:00:01:14 RED     text`.
fn locator(text: &str, start: &str) -> Option<ClipMarker> {
    let mut words = text.splitn(3, char::is_whitespace);
    let (at, name) = (words.next()?, words.next()?);
    Some(ClipMarker {
        text: words.next().unwrap_or_default().trim().to_owned(),
        author: String::new(),
        colour: colour(name),
        position: MarkerPosition::After {
            start: start.to_owned(),
            marker: at.to_owned(),
        },
    })
}

/// Converts a locator's timecodes from the timeline's rate to that of its video.
fn convert_locator(position: &mut MarkerPosition, from: u32, to: u32) {
    let MarkerPosition::After { start, marker } = position else {
        return;
    };
    for text in [start, marker] {
        if let Some([hours, minutes, seconds, frames]) = fields(text).map(|it| it.numbers) {
            let frames = frames.saturating_mul(to) / from;
            *text = format!("{hours}:{minutes}:{seconds}:{frames}");
        }
    }
}

/// Infers the timecode rate; `None` if it is ambiguous. In an event that crosses a second boundary,
/// the source and record durations are equal only at the correct rate.
fn infer_rate<'a>(events: impl Iterator<Item = &'a Event>) -> Option<u32> {
    let mut agreeing = [0_usize; RATES.len()];
    for event in events.filter(|event| event.speed.is_none()) {
        let numbers = event
            .timecodes
            .iter()
            .map(|text| fields(text).map(|found| found.numbers));
        let Some(numbers) = numbers.collect::<Option<Vec<_>>>() else {
            continue;
        };
        for (count, rate) in agreeing.iter_mut().zip(RATES) {
            let [start, end, from, to] = [0, 1, 2, 3].map(|index| frame(numbers[index], rate));
            let exists = numbers.iter().all(|numbers| numbers[3] < rate);
            *count += usize::from(exists && start != end && end - start == to - from);
        }
    }
    let most = agreeing.iter().max().copied().unwrap_or(0);
    let mut best = agreeing
        .iter()
        .zip(RATES)
        .filter(|(count, _)| **count == most);
    let (_, rate) = best.next()?;
    best.next().is_none().then_some(rate)
}

/// The frames since midnight of a timecode that drops none.
fn frame([hours, minutes, seconds, frames]: [u32; 4], rate: u32) -> i64 {
    let seconds = i64::from((hours * 60 + minutes) * 60 + seconds);
    seconds * i64::from(rate) + i64::from(frames)
}
