//! Pure: reads `OpenTimelineIO` timelines.

use std::borrow::Cow;

use protocol::media::{FrameRange, FrameRate};

use super::fcpxml::{FLICK_RATE, FLICKS, signed};
use super::json::Value;
use super::markers::MARKERS_MAX;
use super::names;
use super::range::converted;
use super::time_map::{TimeMap, is_time_effect};
use super::visible::{Visible, Window, bounded, unsigned};
use super::{
    Budget, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, Range, colour, parts,
};

const SECOND: i64 = FLICKS as i64;

/// Reads the clips of all tracks, including nested ones.
pub(super) fn read(text: &str, budget: &mut Budget) -> Result<List, Error> {
    let text = without_infinity(text);
    let value = Value::parse(text.trim_start())?;
    if value["OTIO_SCHEMA"].as_str().is_none() {
        return Err(Error::Unknown);
    }
    let mut list = List::new(Kind::Otio);
    list.title = self::text(&value["name"]);
    // A time that was never set has a rate of 1.
    let start_rate = value["global_start_time"]["rate"].as_f64();
    list.rate = start_rate.filter(|rate| *rate > 1.0).and_then(rate);
    let context = Context {
        is_premiere: value["metadata"].get("PremierePro_OTIO").is_some(),
        ..Context::default()
    };
    // The recursion is bounded, because `serde_json` limits the nesting depth.
    walk(&value, Visible::ALL, [0; 2], context, &mut list, budget)?;
    Ok(list)
}

/// Replaces `NaN` and `Infinity` with `null` outside strings. Python writes them, although they are
/// not valid JSON.
fn without_infinity(text: &str) -> Cow<'_, str> {
    const NUMBERS: [&str; 6] = ["-Infinity", "Infinity", "-Inf", "Inf", "-NaN", "NaN"];

    let mut replaced = String::new();
    let (mut copied, mut at, mut is_text) = (0_usize, 0_usize, false);
    while let Some(byte) = text.as_bytes().get(at) {
        match byte {
            b'"' => is_text = !is_text,
            b'\\' => at += 1,
            b'-' | b'I' | b'N' if !is_text && at >= copied => {
                if let Some(number) = NUMBERS.iter().find(|it| text[at..].starts_with(**it)) {
                    replaced.extend([&text[copied..at], "null"]);
                    copied = at + number.len();
                }
            }
            _ => {}
        }
        at += 1;
    }

    if copied == 0 {
        return Cow::Borrowed(text);
    }
    replaced.push_str(&text[copied..]);
    Cow::Owned(replaced)
}

/// The properties that an item inherits from those around it.
#[derive(Debug, Clone, Copy, Default)]
struct Context {
    is_audio: bool,
    is_disabled: bool,
    is_premiere: bool,
}

/// Reads the part of an item within `window`, and returns the item's duration.
///
/// Times are in flicks, from the item's start on its track. Transitions show the item for `head`
/// before its start, and for `tail` after its end.
fn walk(
    item: &Value<'_>,
    window: Visible,
    [head, tail]: [i64; 2],
    mut context: Context,
    list: &mut List,
    budget: &mut Budget,
) -> Result<Option<i64>, Limit> {
    context.is_audio |= item["kind"].as_str() == Some("Audio");
    context.is_disabled |= is_disabled(item);

    let available = &media(item)["available_range"];
    let written = range(&item["source_range"], available);
    let own = written.or_else(|| range(available, available));
    let length = own.map(|(start, end)| end - start);
    let end = length.unwrap_or_else(|| signed(u64::MAX));
    let Some(mut visible) = window.of_item((0, end), (-head, end + tail)) else {
        return Ok(length);
    };
    if written != own && item["source_range"].get("start_time").is_some() {
        visible = visible.unknown();
    }
    let visible = retimed(item, visible, length, context).shifted(own.map_or(0, |own| own.0));

    match kind(item) {
        "Clip" if context.is_disabled => list.left_out.disabled += 1,
        "Clip" => {
            if let Some(cut) = cut(item, own.map(|_| visible), context.is_audio, list) {
                list.push(cut, budget)?;
            }
        }
        "Gap" | "Filler" | "Transition" => {}
        _ => {
            let longest = walk_children(item, visible, context, list, budget)?;
            return Ok(length.or(longest));
        }
    }
    Ok(length)
}

/// Reads the children of a track, a stack, a timeline or a collection, and returns where they end.
fn walk_children(
    item: &Value<'_>,
    window: Visible,
    context: Context,
    list: &mut List,
    budget: &mut Budget,
) -> Result<Option<i64>, Limit> {
    let is_track = matches!(kind(item), "Track" | "Sequence");
    let children = item["children"].as_array().unwrap_or_default();
    let overlap = |index: Option<usize>, key: &str| {
        let transition = children.get(index?).filter(|it| kind(it) == "Transition")?;
        let (frames, rate) = time(&transition[key])?;
        flicks(frames.max(0.0), rate)
    };

    let mut start = 0_i64;
    let mut longest: Option<i64> = None;
    // Positions are unknown after a child without a readable duration.
    let mut is_position_known = true;
    for (index, child) in children.iter().chain(item.get("tracks")).enumerate() {
        if kind(child) == "Transition" {
            continue;
        }
        let transitions = [
            overlap(index.checked_sub(1), "in_offset").unwrap_or(0),
            overlap(Some(index + 1), "out_offset").unwrap_or(0),
        ];
        let count = list.cuts.len();
        let local = window.shifted(-start);
        let length = walk(child, local, transitions, context, list, budget)?;

        let end = length.map(|length| start.saturating_add(length));
        longest = longest.max(end);
        if is_track {
            is_position_known &= end.is_some();
            let record = end.filter(|_| is_position_known).map(|end| (start, end));
            list.set_record(count, record);
            start = end.unwrap_or(start);
        }
    }
    Ok(longest)
}

/// The name of an item's schema, without its version.
fn kind<'a>(item: &'a Value<'_>) -> &'a str {
    let schema = item["OTIO_SCHEMA"].as_str().unwrap_or_default();
    schema.split_once('.').map_or(schema, |(kind, _)| kind)
}

fn is_disabled(item: &Value<'_>) -> bool {
    item["enabled"].as_bool() == Some(false)
}

/// The media that a clip uses.
fn media<'a>(clip: &'a Value<'a>) -> &'a Value<'a> {
    let key = clip["active_media_reference_key"]
        .as_str()
        .unwrap_or("DEFAULT_MEDIA");
    match &clip["media_reference"] {
        Value::Null => &clip["media_references"][key],
        media => media,
    }
}

fn text(value: &Value<'_>) -> Option<String> {
    let text = value.as_str()?.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

/// `visible` is `None` if the clip has no readable range.
fn cut(clip: &Value<'_>, visible: Option<Visible>, is_audio: bool, list: &mut List) -> Option<Cut> {
    let media = media(clip);
    // Titles and colour mattes have no file.
    let schema = media["OTIO_SCHEMA"].as_str().unwrap_or_default();
    if schema.starts_with("Generator") {
        list.left_out.titles += 1;
        return None;
    }
    let available = &media["available_range"];
    let rate_of = |range: &Value<'_>| rate(range["start_time"]["rate"].as_f64()?);
    let rate = rate_of(available).or_else(|| rate_of(&clip["source_range"]));
    let Some((visible, rate)) = visible.zip(rate) else {
        // The range of an audio file can be in samples.
        match media["target_url"].as_str() {
            Some(url) if names::is_audio(url) => list.left_out.audio_only += 1,
            Some(_) => list.left_out.unreadable += 1,
            None => list.left_out.titles += 1,
        }
        return None;
    };
    let frames_of = |value: &Value<'_>| {
        let (start, end) = range(value, available)?;
        let [start, end] = [start, end].map(|time| converted(unsigned(time), FLICK_RATE, rate));
        Some(FrameRange { start, end })
    };
    let media_frames = frames_of(available);
    let (frames, transitions) = visible
        .in_frames(
            rate.num().into(),
            i128::from(rate.den()) * i128::from(FLICKS),
        )
        .into_range();
    let placed = |frames| Range::Frames {
        frames,
        rate,
        media_start: media_frames.map(|frames| frames.start),
    };
    let frames_url = || {
        let base = media["target_url_base"].as_str().unwrap_or_default();
        let (prefix, suffix) = (
            media["name_prefix"].as_str()?,
            media["name_suffix"].as_str()?,
        );
        Some(parts(&format!("{base}/{prefix}####{suffix}")))
    };
    let url = media["target_url"].as_str().map(parts).or_else(frames_url);
    let (file, folders) = url.unwrap_or_default();
    let name = text(&clip["name"]);
    let own_comments = comments(clip);
    let files = file.into_iter().chain(text(&media["name"]));
    let files = files.chain(own_comments.filter_map(|path| parts(&path).0));
    // An image sequence is named by its prefix, without the frame number.
    let images = text(&media["name_prefix"]);
    let images = images.map(|prefix| prefix.trim_end_matches(['.', '_', '-']).to_owned());
    let markers = clip["markers"].as_array().into_iter().flatten();
    let markers = markers.filter_map(|marker| {
        let mut frames = frames_of(&marker["marked_range"])?;
        frames.end = frames.end.max(frames.start + 1);
        let named = &marker["color"];
        Some(ClipMarker {
            text: text(&marker["comment"])
                .or_else(|| text(&marker["name"]))
                .unwrap_or_default(),
            author: text(&marker["metadata"]["reelmesh"]["author"]).unwrap_or_default(),
            colour: colour(
                named
                    .as_str()
                    .or_else(|| named["name"].as_str())
                    .unwrap_or_default(),
            ),
            position: MarkerPosition::In(placed(frames)),
        })
    });
    let metadata = [&clip["metadata"], &media["metadata"]].into_iter();
    let mut metadata = metadata.flat_map(Value::members);
    let reel = metadata
        .find_map(|(key, of)| text(&of["reel"]).or_else(|| text(of).filter(|_| key == "reel")));
    Some(Cut {
        files: files.chain(images).chain(name.clone()).collect(),
        folders,
        name,
        reel,
        video_id: text(&clip["metadata"]["reelmesh"]["video_id"]),
        range: placed(frames),
        transitions,
        certainty: visible.certainty,
        changes_speed: visible.changes_speed,
        media_frames: media_frames.map(FrameRange::len),
        markers: markers.take(MARKERS_MAX + 1).collect(),
        is_audio,
        ..Cut::default()
    })
}

/// File names from the EDL comments of a timeline that was converted from an EDL.
fn comments(clip: &Value<'_>) -> impl Iterator<Item = String> {
    let comments = clip["metadata"]["cmx_3600"]["comments"].as_array();
    let comments = comments.into_iter().flatten().filter_map(Value::as_str);
    comments.filter_map(|comment| {
        let keys = ["SOURCE FILE:", "FROM CLIP:", "FROM FILE:"].into_iter();
        let mut names = keys.filter_map(|key| comment.strip_prefix(key));
        names.next().map(|name| name.trim().to_owned())
    })
}

/// Applies the time effects of an item that lasts for `length` on its track. The result counts from
/// the start of its source range.
fn retimed(
    item: &Value<'_>,
    mut visible: Visible,
    length: Option<i64>,
    context: Context,
) -> Visible {
    let rate = item["source_range"]["duration"]["rate"].as_f64();
    let effects = item["effects"].as_array().unwrap_or_default();
    let mut scalar = 1.0;
    // The last effect is the one nearest to the timeline.
    for effect in effects.iter().rev().filter(|effect| !is_disabled(effect)) {
        let name = effect["effect_name"].as_str().unwrap_or_default();
        if kind(effect) == "FreezeFrame" {
            scalar = 0.0;
        } else if let Some(own) = effect["time_scalar"].as_f64() {
            scalar *= own;
        } else if is_time_effect(kind(effect)) || is_time_effect(name) {
            visible = match rate.and_then(|rate| lookup(effect, rate)) {
                Some(map) => visible.retimed(&map),
                None => visible.unknown(),
            };
        }
    }

    // The source time that passes in one second.
    let Some(speed) = flicks(scalar, 1.0) else {
        return visible.unknown();
    };
    let from = |first: i64| visible.retimed(&TimeMap::linear((0, first), (SECOND, first + speed)));
    match (speed, length) {
        (SECOND, _) => visible,
        // Programs that write for Premiere can give the duration in the source instead.
        (1..SECOND, _) if context.is_premiere => from(0).or(visible),
        (0.., _) => from(0),
        // In reverse, the range starts at the earliest frame, except in Premiere's files.
        (_, Some(length)) if !context.is_premiere => {
            let earliest = from(bounded(
                i128::from(length) * i128::from(-speed) / i128::from(SECOND),
            ));
            // The in point of an EDL is usually the first frame that is shown.
            let frame = rate.and_then(|rate| flicks(1.0, rate));
            match frame.filter(|_| item["metadata"].get("cmx_3600").is_some()) {
                Some(frame) => from(frame).or(earliest),
                None => earliest,
            }
        }
        _ => visible.unknown(),
    }
}

/// Reads Hiero's time warp, which has an offset for each frame of the item.
fn lookup(effect: &Value<'_>, rate: f64) -> Option<TimeMap> {
    let offsets = effect["metadata"]["lookup"].as_array()?;
    let mut keyframes = Vec::new();
    for (offset, frame) in offsets.iter().zip(0_u32..) {
        let offset = flicks(offset.as_f64()?, rate)?;
        for edge in [frame, frame + 1] {
            let time = flicks(edge.into(), rate)?;
            keyframes.push((time, time + offset));
        }
    }
    TimeMap::new(keyframes)
}

/// A time range in flicks, of an item whose media has the range `available`.
fn range(value: &Value<'_>, available: &Value<'_>) -> Option<Window> {
    let (start, own) = time(&value["start_time"])?;
    let (length, length_rate) = time(&value["duration"])?;

    // Convert with the rates as they are written: hours after midnight, 23.976 and 24000/1001 are
    // frames apart. A whole frame at the same nominal rate hasn't been converted by the writer.
    let base = available["start_time"]["rate"].as_f64();
    let base = base.filter(|base| start.fract() != 0.0 || rate(*base) != rate(own));
    let base = base.filter(|base| *base > 0.0).unwrap_or(own);

    let (start, length) = (
        flicks(start * base / own, base)?,
        flicks(length, length_rate)?,
    );
    (start >= 0 && length >= 0).then_some((start, start + length))
}

/// The value and the rate of a `RationalTime`.
fn time(value: &Value<'_>) -> Option<(f64, f64)> {
    value["value"].as_f64().zip(value["rate"].as_f64())
}

#[expect(clippy::cast_possible_truncation, reason = "checked to fit")]
fn flicks(frames: f64, per_second: f64) -> Option<i64> {
    let exact = rate(per_second).map(|rate| f64::from(rate.num()) / f64::from(rate.den()));
    let flicks = (frames / exact.unwrap_or(per_second) * f64::from(FLICKS)).round();
    (flicks.abs() < 1e17).then_some(flicks as i64)
}

/// Converts a rate such as 23.976 to its exact fraction.
fn rate(number: f64) -> Option<FrameRate> {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "checked to fit"
    )]
    let fraction = |number: f64, den: u32| FrameRate::new(number.round() as u32, den);
    if !(1.0..1000.0).contains(&number) {
        return None;
    }
    let is_whole = |number: f64| (number - number.round()).abs() < 0.002;
    if is_whole(number) {
        fraction(number, 1)
    } else if is_whole(number * 1.001) {
        fraction((number * 1.001).round() * 1000.0, 1001)
    } else {
        fraction(number * 1000.0, 1000)
    }
}
