//! Pure: reads FCPXML, as Final Cut Pro and Resolve write it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::marker::Colour;
use protocol::media::{FrameRange, FrameRate};
use roxmltree::{Document, Node};

use super::conform::{Formats, Speed};
use super::fcp7xml::text;
use super::markers::MARKERS_MAX;
use super::time_map::{TimeMap, is_time_effect};
use super::visible::{Visible, Window, bounded, frame_range};
use super::xml::LEVELS_MAX;
use super::{
    Budget, CUTS_MAX, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, Purpose, Range,
    parts,
};
use crate::interchange::fcpxml::DESCRIPTION;

/// Flicks per second. A frame lasts a whole number of flicks at every common frame rate.
pub(super) const FLICKS: u32 = 705_600_000;

/// The rate at which a frame lasts one flick.
pub(super) const FLICK_RATE: FrameRate = FrameRate::new(FLICKS, 1).expect("not zero");

/// How far a clip can exceed its time map because of rounding: about one frame.
const OVERRUN_MAX: i64 = FLICKS as i64 / 20;

/// Metadata key of the reel.
const REEL: &str = "com.apple.proapps.studio.reel";

/// Maximum number of items to visit. Nested compound clips let a short document expand to any
/// number.
const ITEMS_MAX: usize = 20 * CUTS_MAX;

/// Maximum nesting depth of compound clips.
const DEPTH_MAX: usize = 32;

/// A media file that clips refer to. Times are in flicks.
#[derive(Debug, Clone)]
pub(super) struct Asset {
    pub(super) names: Vec<String>,
    folders: Vec<String>,
    reel: Option<String>,
    pub(super) start: u64,
    duration: u64,
    rate: Option<FrameRate>,
    is_audio: bool,
}

/// The media files of a document, by id.
pub(super) fn assets<'a>(
    document: &'a Document<'_>,
    budget: &mut Budget,
) -> Result<BTreeMap<&'a str, Asset>, Limit> {
    let formats = Formats::of(document);
    let assets = document
        .descendants()
        .filter(|node| node.has_tag_name("asset"));
    for asset in assets.clone() {
        budget.visit(asset, LEVELS_MAX)?;
    }

    let assets = assets.filter_map(|node| {
        let inner = |name| {
            node.descendants()
                .filter(move |node| node.has_tag_name(name))
        };
        let source = inner("media-rep").find_map(|media| media.attribute("src"));
        let source = source.or_else(|| node.attribute("src"));
        let (file, folders) = source.map(parts).unwrap_or_default();
        let reel = inner("md").find(|md| md.attribute("key") == Some(REEL));
        let has = |name| node.attribute(name) == Some("1");
        let asset = Asset {
            names: file.into_iter().chain(attribute(node, "name")).collect(),
            folders,
            reel: reel.and_then(|reel| attribute(reel, "value")),
            start: time(node, "start").unwrap_or(0),
            duration: time(node, "duration").unwrap_or(0),
            // A still has a duration of zero, and no frame rate of its own.
            rate: formats
                .rate(node)
                .filter(|_| time(node, "duration") != Some(0)),
            is_audio: has("hasAudio") && !has("hasVideo"),
        };
        Some((node.attribute("id")?, asset))
    });
    assets
        .map(|(id, asset)| {
            budget.add_record(asset.names.iter().chain(&asset.folders).chain(&asset.reel))?;
            Ok((id, asset))
        })
        .collect()
}

/// Reads the clips of all projects, or the clips in the event browser if there is no project.
pub(super) fn read(
    document: &Document<'_>,
    purpose: Purpose,
    budget: &mut Budget,
) -> Result<List, Error> {
    let media = document
        .descendants()
        .filter(|node| node.has_tag_name("media"));
    let assets = assets(document, budget)?;
    let mut reader = Reader {
        assets: &assets,
        formats: Formats::of(document),
        media: media
            .filter_map(|node| Some((node.attribute("id")?, node)))
            .collect(),
        list: List::new(Kind::Fcpxml),
        purpose,
        items: 0,
        budget,
    };
    let is = |name: &'static str| move |node: &Node<'_, '_>| node.has_tag_name(name);
    let mut has_project = false;
    for project in document.descendants().filter(is("project")) {
        has_project = true;
        let title = attribute(project, "name");
        reader.list.title = reader.list.title.take().or(title);
        for sequence in project.children().filter(is("sequence")) {
            reader.list.rate = reader.list.rate.or_else(|| reader.formats.rate(sequence));
            reader.children(sequence, Visible::ALL, 0)?;
        }
    }
    // The clips in the event browser would repeat those on the timeline.
    if purpose != Purpose::Subclips && has_project {
        return Ok(reader.list);
    }
    let events = document.descendants().filter(|node| {
        node.has_tag_name("event") || node.has_tag_name("fcpxml") || node.has_tag_name("library")
    });
    let count = reader.list.cuts.len();
    for event in events {
        for clip in event.children().filter(Node::is_element) {
            reader.item(clip, None, Visible::ALL, 0)?;
        }
    }
    let of_events = reader.list.cuts.split_off(count);
    let of_events = of_events.into_iter().filter_map(|mut cut| {
        let is_whole = match &cut.range {
            Range::Frames {
                frames,
                media_start,
                ..
            } => Some(frames.start) == *media_start && Some(frames.len()) == cut.media_frames,
            Range::Points(_) => false,
        };
        // A whole-video clip next to the subclips exists only to carry markers.
        cut.is_marker = is_whole && !cut.markers.is_empty();
        // A library lists all of its media next to the project; skip those unused clips.
        (!has_project || !is_whole || cut.is_marker).then_some(cut)
    });
    let of_events: Vec<Cut> = of_events.collect();
    restore_out_points(&mut reader.list, &of_events);
    reader.list.cuts.extend(of_events);
    Ok(reader.list)
}

/// A clip at another frame rate is rounded to whole frames of the timeline. It gets the exact out
/// point of its counterpart in the event browser, so that the two are merged.
fn restore_out_points(timeline: &mut List, of_events: &[Cut]) {
    let Some(rate) = timeline.rate else {
        return;
    };
    let half_frame = u64::from(FLICKS / 2) * u64::from(rate.den()) / u64::from(rate.num());
    let exact: BTreeSet<_> = of_events
        .iter()
        .filter_map(|cut| Some((cut.files.first(), cut.range.ticks()?)))
        .collect();

    for cut in &mut timeline.cuts {
        if let Range::Frames { frames, .. } = &mut cut.range {
            let key = |end| (cut.files.first(), (frames.start, end));
            let from = key(frames.end.saturating_sub(half_frame));
            let to = key(frames.end.saturating_add(half_frame));
            if let Some((_, (_, end))) = exact.range(from..=to).next() {
                frames.end = *end;
            }
        }
    }
}

struct Reader<'a, 'input> {
    assets: &'a BTreeMap<&'a str, Asset>,
    formats: Formats<'a>,
    media: BTreeMap<&'a str, Node<'a, 'input>>,
    list: List,
    purpose: Purpose,
    items: usize,
    budget: &'a mut Budget,
}

impl<'a, 'input> Reader<'a, 'input> {
    /// Reads the items of a container that overlap `window`, which is in the container's local
    /// time.
    fn children(
        &mut self,
        node: Node<'a, 'input>,
        window: Visible,
        depth: usize,
    ) -> Result<(), Error> {
        self.budget.add_visits(1 + node.children().count())?;
        for child in node.children().filter(Node::is_element) {
            self.item(child, None, window, depth)?;
        }
        Ok(())
    }

    /// Reads one item. `offset`, if given, overrides its position in the container.
    fn item(
        &mut self,
        node: Node<'a, 'input>,
        offset: Option<i64>,
        window: Visible,
        depth: usize,
    ) -> Result<(), Error> {
        self.items += 1;
        if self.items > ITEMS_MAX || self.list.cuts.len() > 4 * CUTS_MAX {
            return Err(Error::TooMany);
        }
        Limit::check(depth, DEPTH_MAX, "levels of nested clips")?;
        self.budget.visit(node, 1)?;

        let own = |name| position(node, name);
        let offset = offset.or_else(|| own("offset")).unwrap_or(0);
        let name = node.tag_name().name();
        let referred = node.attribute("ref");
        let count = self.list.cuts.len();
        match name {
            "spine" if node.attribute("lane").is_some() => {
                // Offsets in a connected storyline are relative to its start.
                self.children(node, window.shifted(offset.saturating_neg()), depth + 1)?;
                for cut in &mut self.list.cuts[count..] {
                    cut.record = cut.record.map(|(start, end)| {
                        (start.saturating_add(offset), end.saturating_add(offset))
                    });
                }
                return Ok(());
            }
            "spine" => return self.children(node, window, depth + 1),
            "audition" => {
                // The first clip of an audition is the active one.
                let first = node.children().find(Node::is_element);
                return first.map_or(Ok(()), |first| {
                    self.item(first, Some(offset), window, depth + 1)
                });
            }
            "asset-clip" | "clip" | "sync-clip" | "ref-clip" | "mc-clip" | "video" | "audio"
            | "gap" | "title" => {}
            _ => return Ok(()),
        }
        let assets = self.assets;
        let asset = referred.and_then(|id| assets.get(id));
        let media = referred.and_then(|id| self.media.get(id)).copied();
        if let Some(media) = media {
            self.budget.visit(media, 2)?;
        }
        let inner = media.and_then(|media| {
            let mut children = media.children();
            children.find(|node| node.has_tag_name("sequence") || node.has_tag_name("multicam"))
        });
        let usual = match (asset, inner) {
            (Some(asset), _) => signed(asset.start),
            (_, Some(inner)) => time(inner, "tcStart").map_or(0, signed),
            _ => 0,
        };
        let start = own("start").unwrap_or(usual);
        // An item's offset and duration are in the time of its container, and its start is in its
        // own.
        let speed = Speed::of(node, &self.formats);
        let length = time(node, "duration")
            .map(|length| speed.in_media(signed(length)))
            .or_else(|| asset.map(|asset| signed(asset.duration)))
            .or_else(|| time(inner?, "duration").map(signed));
        // Convert the window to the item's local time.
        let local = |time: i64| start + speed.in_media(time.saturating_sub(offset));
        let around = window.map(|(from, to)| (local(from), local(to)));
        let end = length.map_or(around.shown.1, |length| start.saturating_add(length));
        let [head, tail] = transitions(node, offset).map(|time| speed.in_media(time));
        let mut shown = (start - head, end.saturating_add(tail));
        if self.purpose == Purpose::Pull {
            // The audio of a split edit starts earlier or ends later.
            let from = own("audioStart").unwrap_or(start);
            let to = own("audioDuration").map_or(end, |length| from + speed.in_media(length));
            shown = (shown.0.min(from), shown.1.max(to));
        }

        let is_enabled = node.attribute("enabled") != Some("0");
        if let Some(used) = around.of_item((start, end), shown) {
            let used = retimed(node, usual, used, self.budget)?;
            match (name, asset, inner) {
                ("gap", ..) => {}
                _ if !is_enabled => self.list.left_out.disabled += 1,
                ("clip" | "sync-clip", ..) => {
                    for child in contents(node) {
                        self.item(child, None, used, depth + 1)?;
                    }
                }
                (_, Some(asset), _) => {
                    let cut = cut(node, asset, used, self.budget)?;
                    self.list.push(cut, self.budget)?;
                }
                ("ref-clip", None, Some(sequence)) => self.children(sequence, used, depth + 1)?,
                ("mc-clip", None, Some(multicam)) => {
                    let angles = angles(node, multicam);
                    self.list.left_out.unreadable += usize::from(angles.is_empty());
                    for angle in angles {
                        self.children(angle, used, depth + 1)?;
                    }
                }
                ("audio", ..) => {}
                ("asset-clip" | "ref-clip" | "mc-clip", ..) => self.list.left_out.unreadable += 1,
                _ => self.list.left_out.titles += 1,
            }
        }
        let record = own("duration")
            .or(length)
            .map(|length| (offset, offset.saturating_add(length)));
        self.list.set_record(count, record);

        // Connected clips may be longer than the one that they are connected to.
        for child in node
            .children()
            .filter(|child| child.attribute("lane").is_some())
        {
            let after = position(child, "offset").unwrap_or(0) - start;
            self.item(
                child,
                Some(offset.saturating_add(speed.on_timeline(after))),
                window,
                depth + 1,
            )?;
        }
        Ok(())
    }
}

/// How long the transitions next to a clip show it before its start and after its end. `offset` is
/// the clip's position in its container.
fn transitions(clip: Node<'_, '_>, offset: i64) -> [i64; 2] {
    let audition = clip.parent().filter(|node| node.has_tag_name("audition"));
    let item = audition.unwrap_or(clip);
    let around = |node: Option<Node<'_, '_>>, edit: i64| -> Option<Window> {
        let node = node.filter(|node| node.has_tag_name("transition"))?;
        let start = position(node, "offset")?;
        let end = start + signed(time(node, "duration")?);
        (start..=end)
            .contains(&edit)
            .then(|| (edit - start, end - edit))
    };

    let end = offset.saturating_add(time(clip, "duration").map_or(0, signed));
    [
        around(item.prev_sibling_element(), offset).map_or(0, |(before, _)| before),
        around(item.next_sibling_element(), end).map_or(0, |(_, after)| after),
    ]
}

/// The contents of a clip, excluding its connected clips.
fn contents<'a, 'input>(clip: Node<'a, 'input>) -> impl Iterator<Item = Node<'a, 'input>> {
    let children = clip.children().filter(Node::is_element);
    children.filter(|child| child.attribute("lane").is_none())
}

/// The active video angles of a multicam clip, or its active audio angles if there are none.
fn angles<'a, 'input>(clip: Node<'a, 'input>, multicam: Node<'a, 'input>) -> Vec<Node<'a, 'input>> {
    let sources = clip
        .children()
        .filter(|node| node.has_tag_name("mc-source"));
    let enabled = |values: &[&str]| {
        let sources = sources.clone().filter(move |source| {
            let enabled = source.attribute("srcEnable").unwrap_or("all");
            values.contains(&enabled)
        });
        sources
            .filter_map(|source| source.attribute("angleID"))
            .collect::<BTreeSet<_>>()
    };
    let mut ids = enabled(&["all", "video"]);
    if ids.is_empty() {
        ids = enabled(&["audio"]);
    }
    let angles = multicam
        .children()
        .filter(|node| node.has_tag_name("mc-angle"));
    let angles = angles.filter(|angle| {
        let id = angle.attribute("angleID").unwrap_or_default();
        ids.is_empty() || ids.contains(&id)
    });
    angles.collect()
}

/// Builds the event for the part `used` of the asset.
fn cut(
    node: Node<'_, '_>,
    asset: &Asset,
    used: Visible,
    budget: &mut Budget,
) -> Result<Cut, Limit> {
    let placed = |frames: FrameRange| Range::Frames {
        frames,
        rate: FLICK_RATE,
        media_start: Some(asset.start),
    };
    // Up to version 1.5, and for files with several tracks, a `clip` element wraps the `video`
    // element.
    let mut above = node.ancestors().skip(1);
    let above = above.find(|node| !node.has_tag_name("video") && !node.has_tag_name("audio"));
    let above = above.filter(|above| above.has_tag_name("clip"));
    let around = above.filter(|_| !node.has_tag_name("asset-clip"));
    let clip = around.unwrap_or(node);
    budget.visit(clip, 2)?;
    budget.visit(node, 2)?;

    let shift = around.map_or(0, |_| {
        let own = |name| position(node, name).unwrap_or(0);
        own("start") - own("offset")
    });
    let markers = clip.children().filter(|node| node.has_tag_name("marker"));
    let markers = markers.filter_map(|marker| {
        let start = signed(time(marker, "start")?) + shift;
        let end = start.saturating_add(signed(time(marker, "duration")?));
        Some(ClipMarker {
            text: attribute(marker, "value").unwrap_or_default(),
            author: attribute(marker, "note").unwrap_or_default(),
            colour: Colour::default(),
            position: MarkerPosition::In(placed(frame_range((start, end)))),
        })
    });
    let markers: Vec<ClipMarker> = markers.take(MARKERS_MAX + 1).collect();
    let note = text(clip, "note").map(str::to_owned);
    // Our export for Final Cut repeats the description as the note, which then isn't a name.
    let mut items = clip.children().flat_map(|node| node.children());
    let description = items.find(|md| md.attribute("key") == Some(DESCRIPTION));
    let description = description.and_then(|md| attribute(md, "value"));
    let note = note.filter(|note| description.as_ref() != Some(note));
    let name = attribute(clip, "name");
    let (frames, transitions) = whole_frames(used, asset).into_range();
    let is_heard = node.has_tag_name("audio") || node.attribute("srcEnable") == Some("audio");
    Ok(Cut {
        files: asset.names.iter().cloned().chain(name.clone()).collect(),
        folders: asset.folders.clone(),
        // In Resolve's variant the clip is named after its file, and the `note` element holds the
        // subclip name.
        name: note.or(name),
        reel: asset.reel.clone(),
        range: placed(frames),
        transitions,
        certainty: used.certainty,
        changes_speed: used.changes_speed,
        media_frames: Some(asset.duration),
        media_rate: asset.rate,
        is_audio: is_heard || asset.is_audio,
        markers,
        ..Cut::default()
    })
}

/// Rounds a retimed range outwards to the frames of its asset.
fn whole_frames(used: Visible, asset: &Asset) -> Visible {
    let Some(rate) = asset.rate.filter(|_| used.is_retimed) else {
        return used;
    };
    let num = i128::from(rate.num());
    let den = i128::from(rate.den()) * i128::from(FLICKS);
    let at = |frame: i64| bounded(i128::from(frame).saturating_mul(den) / num);

    let begin = signed(asset.start);
    used.shifted(-begin)
        .in_frames(num, den)
        .map(|(start, end)| (at(start), at(end)))
        .shifted(begin)
}

/// Converts `used` from the local time of a clip to that of its contents, which start at `begin`.
fn retimed(
    clip: Node<'_, '_>,
    begin: i64,
    used: Visible,
    budget: &mut Budget,
) -> Result<Visible, Limit> {
    let mut filters = clip.children().filter(|it| it.has_tag_name("filter-video"));
    let has_effect = filters.any(|filter| filter.attribute("name").is_some_and(is_time_effect));
    let is_start_unreadable = clip.has_attribute("start") && position(clip, "start").is_none();
    if has_effect || is_start_unreadable {
        return Ok(used.unknown());
    }

    let is_map = |node: &Node<'_, '_>| node.has_tag_name("timeMap");
    let Some(map) = clip.children().find(is_map) else {
        return Ok(used);
    };
    budget.visit(clip, 2)?;

    // A `clip` element that wraps a `video` element counts in that element's time.
    let wrapped = contents(clip).find(|node| node.has_tag_name("video"));
    if wrapped.is_some_and(|video| video.children().any(|node| is_map(&node))) {
        return Ok(used);
    }
    let begin = wrapped
        .and_then(|video| position(video, "offset"))
        .unwrap_or(begin);

    let points: Vec<_> = map.children().filter(Node::is_element).collect();
    if points.is_empty() {
        return Ok(used);
    }
    let unknown = used.unknown();
    let Some(map) = time_map(&points) else {
        return Ok(unknown);
    };

    // Depending on the NLE, the time map either starts at zero or includes the media's start
    // timecode.
    let (first, last) = map.times();
    let (start, _) = used.cut.unwrap_or(used.shown);
    let is_relative = start > last || (first < begin && start >= begin);
    let mut used = used.shifted(if is_relative { -begin } else { 0 });

    // Only transitions go beyond the map.
    if let Some((start, end)) = used.cut {
        let (from, to) = (start.clamp(first, last), end.clamp(first, last));
        if (from - start).abs().max((end - to).abs()) > OVERRUN_MAX {
            return Ok(unknown);
        }
        let shown = (from - (start - used.shown.0), to + (used.shown.1 - end));
        used = used.map(|_| (from, to));
        used.shown = shown;
    }

    let used = used.retimed(&map);
    let is_from_zero = used
        .cut
        .map_or(used.shown.1 <= begin, |(start, _)| start < begin);
    Ok(used.shifted(if is_from_zero { begin } else { 0 }))
}

/// Reads the `timept` elements of a time map; `None` unless all of them are readable.
fn time_map(points: &[Node<'_, '_>]) -> Option<TimeMap> {
    let keyframes = points
        .iter()
        .map(|point| position(*point, "time").zip(position(*point, "value")));
    let keyframes: Vec<(i64, i64)> = keyframes.collect::<Option<_>>()?;

    // The speed changes gradually around an inner point, at most as far as its neighbours.
    let inner = keyframes.windows(3).zip(points.iter().skip(1));
    let eased = inner
        .filter(|(_, point)| point.attribute("interp") != Some("linear"))
        .map(|(around, point)| {
            let at = around[1].0;
            let from = position(*point, "inTime").map_or(around[0].0, |before| at - before);
            let to = position(*point, "outTime").map_or(around[2].0, |after| at + after);
            (from, to)
        })
        .collect();

    let mut map = TimeMap::new(keyframes)?;
    map.eased = eased;
    Some(map)
}

pub(super) fn attribute(node: Node<'_, '_>, name: &str) -> Option<String> {
    let text = node.attribute(name)?.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

/// A time such as `1001/30000s` or `5s` in flicks.
pub(super) fn time(node: Node<'_, '_>, name: &str) -> Option<u64> {
    flicks(node.attribute(name)?)
}

/// Like [`time`], for a time that can be negative.
fn position(node: Node<'_, '_>, name: &str) -> Option<i64> {
    let text = node.attribute(name)?;
    match text.trim().strip_prefix('-') {
        Some(text) => Some(-signed(flicks(text)?)),
        None => flicks(text).map(signed),
    }
}

fn flicks(text: &str) -> Option<u64> {
    let text = text.trim().strip_suffix('s')?;
    let (ticks, scale) = text.split_once('/').unwrap_or((text, "1"));
    let (ticks, scale): (u64, u64) = (ticks.parse().ok()?, scale.parse().ok()?);
    let flicks = u128::from(ticks) * u128::from(FLICKS);
    u64::try_from(flicks.checked_div(scale.into())?).ok()
}

/// Converts to a signed time, capped at far more than a day but low enough to add without overflow.
pub(super) fn signed(flicks: u64) -> i64 {
    const MAX: i64 = i64::MAX / 64;

    i64::try_from(flicks).unwrap_or(MAX).min(MAX)
}
