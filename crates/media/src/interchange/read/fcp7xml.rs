//! Pure: reads Final Cut Pro 7 XML (xmeml), which Premiere and Resolve also write.

use std::collections::BTreeMap;

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::{Document, Node};

use super::markers::MARKERS_MAX;
use super::range::converted;
use super::time_remap::Remap;
use super::visible::{Visible, Window, bounded};
use super::xml::LEVELS_MAX;
use super::{
    Budget, CUTS_MAX, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, Range, parts,
};

/// Maximum number of items to visit. Nested sequences let a short document expand to any number.
const ITEMS_MAX: usize = 20 * CUTS_MAX;

/// Maximum nesting depth of sequences.
const DEPTH_MAX: usize = 32;

/// The rate of items in a document that gives none.
const ANY_RATE: FrameRate = FrameRate::new(25, 1).expect("not zero");

/// A media file, as described by its first occurrence. Later ones give only its id.
#[derive(Debug, Clone, Default)]
pub(super) struct File {
    pub(super) names: Vec<String>,
    folders: Vec<String>,
    reel: Option<String>,
    rate: Option<FrameRate>,
    frames: Option<u64>,
    /// Start timecode, in frames since midnight.
    timecode: Option<u64>,
}

/// The media files of a document, by id.
pub(super) fn files<'a>(
    document: &'a Document<'_>,
    budget: &mut Budget,
) -> Result<BTreeMap<&'a str, File>, Limit> {
    let files = document
        .descendants()
        .filter(|node| node.has_tag_name("file") && node.first_element_child().is_some());
    let files = files.filter_map(|file| {
        let id = file.attribute("id")?;
        let (path, folders) = text(file, "pathurl").map(parts).unwrap_or_default();
        let name = text(file, "name").and_then(|name| parts(name).0);
        let timecode = child(file, "timecode");
        let reel = timecode.and_then(|timecode| child(timecode, "reel"));
        let reel = reel.and_then(|reel| text(reel, "name"));
        let file = File {
            names: path.into_iter().chain(name).collect(),
            folders,
            reel: reel.map(str::to_owned),
            rate: rate(file),
            frames: number(file, "duration"),
            timecode: timecode.and_then(|timecode| {
                let frame = number(timecode, "frame")?;
                // Timecode can count at half the frame rate, as in 50 fps files.
                let rates = rate(timecode).zip(rate(file));
                Some(rates.map_or(frame, |(from, to)| converted(frame, from, to)))
            }),
        };
        Some((id, file))
    });
    files
        .map(|(id, file)| {
            budget.add_record(file.names.iter().chain(&file.folders).chain(&file.reel))?;
            Ok((id, file))
        })
        .collect()
}

/// The clips of all sequences, or those of the bins if there is no sequence.
pub(super) fn read(document: &Document<'_>, budget: &mut Budget) -> Result<List, Error> {
    let is_sequence = |node: &Node<'_, '_>| node.has_tag_name("sequence");
    let sequences = document.descendants().filter(is_sequence);
    let defined = document.descendants().filter(|node| {
        ["sequence", "multiclip", "clip"].contains(&node.tag_name().name())
            && node.first_element_child().is_some()
    });
    let files = files(document, budget)?;
    let mut reader = Reader {
        files,
        defined: defined
            .filter_map(|node| Some(((node.tag_name().name(), node.attribute("id")?), node)))
            .collect(),
        list: List::new(Kind::Fcp7xml),
        items: 0,
        budget,
    };
    let is_inner = |node: &Node<'_, '_>| {
        let mut around = node.ancestors().skip(1);
        around.any(|node| is_sequence(&node) || node.has_tag_name("clipitem"))
    };
    for sequence in sequences.filter(|node| !is_inner(node)) {
        let title = text(sequence, "name").map(str::to_owned);
        reader.list.title = reader.list.title.take().or(title);
        reader.list.rate = reader.list.rate.or_else(|| rate(sequence));
        reader.sequence(sequence, Visible::ALL, None)?;
    }
    if reader.list.cuts.is_empty() {
        let items = document.descendants().filter(|node| {
            node.has_tag_name("clipitem") && !node.ancestors().any(|node| is_sequence(&node))
        });
        // Skip items without an in point. They stand for whole files, and exist only to carry
        // markers.
        for item in items.filter(|item| number(*item, "in").is_some()) {
            let is_audio = item.ancestors().any(|node| node.has_tag_name("audio"));
            let track = Track {
                is_audio,
                ..Track::default()
            };
            reader.item(item, Visible::ALL, 0, track)?;
        }
    }
    Ok(reader.list)
}

struct Reader<'a, 'input> {
    files: BTreeMap<&'a str, File>,
    /// The sequences, multiclips and clips that others can refer to, by element name and id.
    defined: BTreeMap<(&'a str, &'a str), Node<'a, 'input>>,
    list: List,
    items: usize,
    budget: &'a mut Budget,
}

/// The track that contains an item.
#[derive(Debug, Clone, Copy, Default)]
struct Track {
    rate: Option<FrameRate>,
    /// Number of sequences around its own.
    depth: usize,
    is_audio: bool,
    is_disabled: bool,
}

impl<'a, 'input> Reader<'a, 'input> {
    /// Reads a sequence, or the clip of a multicam angle. If it is nested on the track `outer`, only
    /// its tracks of that kind play.
    fn sequence(
        &mut self,
        sequence: Node<'a, 'input>,
        window: Visible,
        outer: Option<Track>,
    ) -> Result<(), Error> {
        // The items are four levels below the sequence.
        self.budget.visit(sequence, 4)?;
        let rate = rate(sequence).or_else(|| outer?.rate);
        let media = child(sequence, "media");
        for kind in media.into_iter().flat_map(|media| media.children()) {
            let is_audio = kind.has_tag_name("audio");
            if outer.is_some_and(|outer| outer.is_audio != is_audio) {
                continue;
            }

            for node in kind.children().filter(|node| node.has_tag_name("track")) {
                let track = Track {
                    rate,
                    depth: outer.map_or(0, |outer| outer.depth + 1),
                    is_audio,
                    is_disabled: is_disabled(node),
                };
                // An item without a position follows the previous one.
                let mut end = 0;
                for item in node.children().filter(Node::is_element) {
                    end = self.item(item, window, end, track)?;
                }
            }
        }
        Ok(())
    }

    /// Reads an item of a track, and returns where it ends.
    fn item(
        &mut self,
        item: Node<'a, 'input>,
        window: Visible,
        before: i64,
        track: Track,
    ) -> Result<i64, Error> {
        self.items += 1;
        if self.items > ITEMS_MAX || self.list.cuts.len() > 4 * CUTS_MAX {
            return Err(Error::TooMany);
        }
        Limit::check(track.depth, DEPTH_MAX, "levels of nested clips")?;
        self.budget.visit(item, 2)?;

        match item.tag_name().name() {
            "clipitem" => {}
            "generatoritem" => {
                self.list.left_out.titles += 1;
                return Ok(before);
            }
            _ => return Ok(before),
        }
        let timing = Timing::of(item, before);
        let (start, end) = timing.record;
        let Some(visible) = window.of_item(timing.record, timing.shown) else {
            return Ok(end);
        };
        if track.is_disabled || is_disabled(item) {
            self.list.left_out.disabled += 1;
            return Ok(end);
        }
        for filter in item.children().filter(|node| node.has_tag_name("filter")) {
            self.budget.visit(filter, LEVELS_MAX)?;
        }

        let count = self.list.cuts.len();
        let visible = visible.alone_in(timing.alone);
        for (source, visible) in self.sources(item, visible, track.is_audio)? {
            if source != item && child(source, "media").is_some() {
                let own = rate(item).or(track.rate).or_else(|| rate(source));
                let rates = [own, rate(source).or(own)];
                let remap = timing.remap(item, track, rates, number(source, "duration"));
                let outer = Track { rate: own, ..track };
                self.sequence(source, remap.in_source(visible), Some(outer))?;
                continue;
            }

            self.budget.visit(item, LEVELS_MAX)?;
            let id = child(source, "file").and_then(|file| file.attribute("id"));
            let unknown = File::default();
            let file = id.map(|id| self.files.get(id).unwrap_or(&unknown));
            match file.and_then(|file| cut(item, file, &timing, visible, track)) {
                Some(cut) => self.list.push(cut, self.budget)?,
                None if file.is_none() && source == item => self.list.left_out.titles += 1,
                None => self.list.left_out.unreadable += 1,
            }
        }
        self.list.set_record(count, Some((start, end)));
        Ok(end)
    }

    /// The elements that describe an item's media: its nested sequence, the clips of its active
    /// multicam angles, or the item itself.
    fn sources(
        &mut self,
        item: Node<'a, 'input>,
        visible: Visible,
        is_audio: bool,
    ) -> Result<Vec<(Node<'a, 'input>, Visible)>, Limit> {
        let multiclip = self.inner(item, "multiclip");
        let Some(multiclip) = multiclip.filter(|_| child(item, "file").is_none()) else {
            return Ok(vec![(
                self.inner(item, "sequence").unwrap_or(item),
                visible,
            )]);
        };
        self.budget.visit(multiclip, 3)?;

        let flag = if is_audio {
            "activeaudioangle"
        } else {
            "activevideoangle"
        };
        let mut angles = Vec::new();
        for angle in multiclip.children().filter(|it| it.has_tag_name("angle")) {
            let clip = self.inner(angle, "clip").unwrap_or(angle);
            self.budget.visit(clip, 2)?;
            angles.push((clip, is_true(angle, flag)));
        }

        // The offsets between the angles aren't written, and are zero only if the angles are synced
        // by their first frames.
        let has_active = angles.iter().any(|(_, is_active)| *is_active);
        let is_aligned = number(multiclip, "synctype").unwrap_or(1) <= 1
            && angles
                .iter()
                .all(|(clip, _)| number(*clip, "in").unwrap_or(0) == 0);
        let visible = if has_active && is_aligned {
            visible
        } else {
            visible.unknown()
        };
        angles.retain(|(_, is_active)| *is_active || !has_active);
        if angles.is_empty() {
            angles.push((multiclip, true));
        }
        Ok(angles.iter().map(|(clip, _)| (*clip, visible)).collect())
    }

    /// The child element `name`, or the element that it refers to if it has only an id.
    fn inner(&self, node: Node<'a, 'input>, name: &'a str) -> Option<Node<'a, 'input>> {
        let own = child(node, name)?;
        let id = own
            .attribute("id")
            .filter(|_| own.first_element_child().is_none());
        let defined = id.and_then(|id| self.defined.get(&(name, id)));
        Some(defined.copied().unwrap_or(own))
    }
}

/// Upper bound for frame numbers: far more than a day, but small enough to add without overflow.
const MAX: i64 = i64::MAX / 64;

/// The position of a clip item.
struct Timing {
    /// Its in and out points.
    points: Window,
    /// The frames of the sequence that the points stand for.
    record: Window,
    /// `record` with the item's transitions.
    shown: Window,
    /// `record` without the item's transitions.
    alone: Window,
}

impl Timing {
    /// `before` is the end of the previous item.
    ///
    /// Next to a transition, the start or end is -1 and the points include the whole transition,
    /// whatever its alignment is. Some NLEs write the edit point instead.
    fn of(item: Node<'_, '_>, before: i64) -> Self {
        let incoming = transition(item.prev_sibling_element(), "end-black");
        let outgoing = transition(item.next_sibling_element(), "start-black");

        // The in point is negative if the transition starts before the file does.
        let early = text(item, "in").and_then(|text| text.parse::<i32>().ok());
        let early = early.filter(|frame| *frame < -1 && incoming.is_some());
        let first = position(item, "in")
            .or_else(|| early.map(i64::from))
            .unwrap_or(0);
        let last = position(item, "out").or_else(|| position(item, "duration"));
        let last = last.unwrap_or(first);
        let length = (last - first).max(1);

        let start = position(item, "start").or_else(|| Some(incoming?.0));
        let end = position(item, "end").or_else(|| Some(outgoing?.1));
        let (start, end) = match (start, end) {
            (Some(start), Some(end)) if start < end => (start, end),
            (Some(start), _) => (start, start + length),
            (None, Some(end)) => (end - length, end),
            (None, None) => (before.min(MAX), before.min(MAX) + length),
        };

        let touching = |transition: Option<Window>, frame: i64| {
            let transition = transition.filter(|(from, to)| (*from..=*to).contains(&frame));
            transition.unwrap_or((frame, frame))
        };
        let (incoming, outgoing) = (touching(incoming, start), touching(outgoing, end));
        Self {
            points: (first, last),
            record: (start, end),
            shown: (incoming.0, outgoing.1),
            alone: (incoming.1, outgoing.0),
        }
    }

    /// `rates` are those of the item and of its source.
    fn remap<'a, 'input>(
        &self,
        item: Node<'a, 'input>,
        track: Track,
        rates: [Option<FrameRate>; 2],
        length: Option<u64>,
    ) -> Remap<'a, 'input> {
        let [item_rate, source_rate] = rates.map(|rate| rate.unwrap_or(ANY_RATE));
        Remap {
            item,
            record: self.record,
            points: self.points,
            sequence_rate: track.rate.unwrap_or(item_rate),
            item_rate,
            source_rate,
            length,
        }
    }
}

/// The frames of `node` if it is a transition. One with the alignment `fade` involves only the clip
/// on its other side.
fn transition(node: Option<Node<'_, '_>>, fade: &str) -> Option<Window> {
    let node = node.filter(|node| node.has_tag_name("transitionitem"))?;
    if text(node, "alignment") == Some(fade) {
        return None;
    }
    position(node, "start").zip(position(node, "end"))
}

/// Parses a frame number; `None` for -1, which means that it is not set.
fn position(node: Node<'_, '_>, name: &str) -> Option<i64> {
    let frame = i64::try_from(number(node, name)?).ok()?;
    (frame < MAX).then_some(frame)
}

/// Returns `None` if the item has no frame rate.
fn cut(
    item: Node<'_, '_>,
    file: &File,
    timing: &Timing,
    visible: Visible,
    track: Track,
) -> Option<Cut> {
    let rate = rate(item).or(file.rate).or(track.rate)?;
    let subclip = child(item, "subclipinfo");
    let offset = subclip.and_then(|info| number(info, "startoffset"));
    let offset = offset.unwrap_or(0);
    let placed = |start: u64, end: u64| Range::Frames {
        frames: FrameRange {
            start: start.saturating_add(offset),
            end: end.saturating_add(offset),
        },
        rate,
        media_start: Some(0),
    };
    let markers = item.children().filter(|node| node.has_tag_name("marker"));
    let markers = markers.filter_map(|marker| {
        let start = number(marker, "in")?;
        // An out point of -1 means that the marker covers a single frame.
        let end = number(marker, "out").unwrap_or(0);
        let end = end.max(start.saturating_add(1));
        let comment = text(marker, "comment").or_else(|| text(marker, "name"));
        Some(ClipMarker {
            text: comment.unwrap_or_default().to_owned(),
            author: String::new(),
            colour: Colour::default(),
            position: MarkerPosition::In(placed(start, end)),
        })
    });
    let name = text(item, "name").map(str::to_owned);
    let mut names = file.names.clone();
    names.extend(name.clone());
    let here = |frame: u64| converted(frame, file.rate.unwrap_or(rate), rate);

    let length = file.frames.map(here);
    let remap = timing.remap(item, track, [Some(rate); 2], length);
    let visible = remap.in_source(visible).shifted(bounded(offset.into()));
    let (frames, transitions) = visible.into_range();

    Some(Cut {
        name,
        files: names,
        folders: file.folders.clone(),
        reel: file.reel.clone(),
        range: Range::Frames {
            frames,
            rate,
            media_start: Some(0),
        },
        transitions,
        certainty: visible.certainty,
        changes_speed: visible.changes_speed,
        media_frames: length,
        media_timecode: file.timecode.map(here),
        markers: markers.take(MARKERS_MAX + 1).collect(),
        media_rate: file.rate,
        is_audio: track.is_audio,
        ..Cut::default()
    })
}

/// Parses the child element `name` as a frame number.
pub(super) fn number(node: Node<'_, '_>, name: &str) -> Option<u64> {
    // Ignore any decimals, because Hiero writes frame numbers such as `326400.0`.
    text(node, name)?.split('.').next()?.parse().ok()
}

/// Reads the frame rate of an item. Timebase 30 with the NTSC flag means 29.97 frames per second.
pub(super) fn rate(item: Node<'_, '_>) -> Option<FrameRate> {
    let rate = child(item, "rate")?;
    let timebase: u32 = text(rate, "timebase")?.parse().ok()?;
    if is_true(rate, "ntsc") {
        FrameRate::new(timebase.checked_mul(1000)?, 1001)
    } else {
        FrameRate::new(timebase, 1)
    }
}

pub(super) fn is_true(node: Node<'_, '_>, name: &str) -> bool {
    text(node, name).is_some_and(|text| text == "1" || text.eq_ignore_ascii_case("true"))
}

fn is_disabled(node: Node<'_, '_>) -> bool {
    text(node, "enabled").is_some_and(|text| text.eq_ignore_ascii_case("false"))
}

pub(super) fn child<'a, 'input>(node: Node<'a, 'input>, name: &str) -> Option<Node<'a, 'input>> {
    node.children().find(|child| child.has_tag_name(name))
}

pub(super) fn text<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    let text = child(node, name)?.text()?.trim();
    (!text.is_empty()).then_some(text)
}
