//! Pure: reads `OpenTimelineIO` timelines.

use std::borrow::Cow;

use protocol::media::{FrameRange, FrameRate};

use super::json::Value;
use super::markers::MARKERS_MAX;
use super::names;
use super::range::{MILLISECONDS, converted};
use super::{
    Budget, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, Range, colour, parts,
};

/// Reads the clips of all tracks, including nested ones.
pub(super) fn read(text: Cow<'_, str>, budget: &mut Budget) -> Result<List, Error> {
    let text = without_infinity(text);
    let value = Value::parse(text.trim_start())?;
    if value["OTIO_SCHEMA"].as_str().is_none() {
        return Err(Error::Unknown);
    }
    let mut list = List::new(Kind::Otio);
    list.title = self::text(&value["name"]);
    // The recursion is bounded, because `serde_json` limits the nesting depth.
    walk(&value, None, false, &mut list, budget)?;
    Ok(list)
}

/// Replaces `NaN` and `Infinity` with `null` outside strings. Python writes them, although they are
/// not valid JSON.
fn without_infinity(text: Cow<'_, str>) -> Cow<'_, str> {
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
        return text;
    }
    replaced.push_str(&text[copied..]);
    Cow::Owned(replaced)
}

/// A part of an item, in frames.
type Used = (FrameRange, FrameRate);

/// Reads the part of an item within `window`, and returns a range with the item's duration.
fn walk(
    item: &Value<'_>,
    window: Option<Used>,
    is_audio: bool,
    list: &mut List,
    budget: &mut Budget,
) -> Result<Option<Used>, Limit> {
    let schema = item["OTIO_SCHEMA"].as_str().unwrap_or_default();
    let (kind, _) = schema.split_once('.').unwrap_or((schema, ""));
    let own = range(&item["source_range"]);
    let is_enabled = item["enabled"].as_bool().unwrap_or(true);
    match kind {
        "Clip" => {
            let length = own.or_else(|| range(&media(item)["available_range"]));
            if !is_enabled {
                list.left_out.disabled += 1;
            } else if let Some(cut) = cut(item, window, is_audio, list) {
                list.push(cut, budget)?;
            }
            return Ok(length);
        }
        "Gap" | "Filler" | "Transition" => return Ok(own),
        _ => {}
    }
    // The item's own range, clipped to the window.
    let used = match (own, window) {
        (Some(own), Some(window)) => Some(within(own, window)),
        (own, window) => own.or(window),
    };
    let is_audio = is_audio || item["kind"].as_str() == Some("Audio");
    // A timeline has its tracks in a stack; a collection has children of any kind.
    let children = item["children"].as_array().into_iter().flatten();
    let is_track = matches!(kind, "Track" | "Sequence");
    let (mut at, mut longest) = (None, None::<Used>);
    // Unknown after a child without a readable duration.
    let mut position_ms = Some(0_i64);
    for child in children.chain(item.get("tracks")) {
        let count = list.cuts.len();
        // The window in the child's local time; empty if the child is not visible.
        let seen = used.map(|(frames, rate)| {
            let begin = at.map_or(0, |at: Used| converted(at.0.end, at.1, rate));
            let frames = FrameRange {
                start: frames.start.saturating_sub(begin),
                end: frames.end.saturating_sub(begin),
            };
            (frames, rate)
        });
        let length = if seen.is_some_and(|(frames, _)| frames.is_empty()) {
            range(&child["source_range"])
        } else {
            walk(child, seen, is_audio, list, budget)?
        };
        let is_transition = child["OTIO_SCHEMA"].as_str();
        let is_transition = is_transition.is_some_and(|schema| schema.starts_with("Transition"));
        if is_track && !is_transition {
            let end_ms = position_ms
                .zip(length)
                .and_then(|(start_ms, (frames, rate))| {
                    let length_ms = converted(frames.len(), rate, MILLISECONDS);
                    start_ms.checked_add_unsigned(length_ms)
                });
            list.set_record(count, position_ms.zip(end_ms));
            position_ms = end_ms;
        }
        let Some((frames, rate)) = length.filter(|_| !is_transition) else {
            continue;
        };
        let begin = at.map_or(0, |(at, from): Used| converted(at.end, from, rate));
        let whole = FrameRange {
            start: 0,
            end: begin.saturating_add(frames.len()),
        };
        if is_track {
            at = Some((whole, rate));
        }
        longest = longest.filter(|(longest, _)| longest.end >= whole.end);
        longest = longest.or(Some((whole, rate)));
    }
    Ok(own.or(longest))
}

/// Converts `window`, which is relative to the start of `own`, to the time of `own` and clips it.
fn within((own, rate): Used, (window, from): Used) -> Used {
    let here = |frame| converted(frame, from, rate).saturating_add(own.start);
    let start = here(window.start).min(own.end);
    let end = here(window.end).min(own.end);
    (FrameRange { start, end }, rate)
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

fn cut(clip: &Value<'_>, window: Option<Used>, is_audio: bool, list: &mut List) -> Option<Cut> {
    let media = media(clip);
    // Titles and colour mattes have no file.
    let schema = media["OTIO_SCHEMA"].as_str().unwrap_or_default();
    if schema.starts_with("Generator") {
        list.left_out.titles += 1;
        return None;
    }
    let available = range(&media["available_range"]);
    let Some(used) = range(&clip["source_range"]).or(available) else {
        // The range of an audio file can be in samples.
        if media["target_url"].as_str().is_some_and(names::is_audio) {
            list.left_out.audio_only += 1;
        } else {
            list.left_out.titles += 1;
        }
        return None;
    };
    let seen = window.map_or(used, |window| within(used, window));
    if seen.0.is_empty() {
        return None;
    }
    let available = available.map(|(frames, rate)| FrameRange {
        start: converted(frames.start, rate, used.1),
        end: converted(frames.end, rate, used.1),
    });
    let placed = |frames| Range::Frames {
        frames,
        rate: used.1,
        media_start: available.map(|available| available.start),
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
        let (frames, rate) = range(&marker["marked_range"])?;
        let mut frames = FrameRange {
            start: converted(frames.start, rate, used.1),
            end: converted(frames.end, rate, used.1),
        };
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
        range: placed(retimed(clip, seen.0)),
        media_frames: available.map(FrameRange::len),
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

/// The source frames that a clip uses, allowing for any speed change.
fn retimed(clip: &Value<'_>, frames: FrameRange) -> FrameRange {
    let effects = clip["effects"].as_array().into_iter().flatten();
    let mut effects = effects.filter_map(|effect| {
        let schema = effect["OTIO_SCHEMA"].as_str()?;
        if schema.starts_with("FreezeFrame") {
            Some(0)
        } else if schema.starts_with("LinearTimeWarp") {
            thousandths(&effect["time_scalar"])
        } else {
            None
        }
    });
    let Some(speed) = effects.next() else {
        return frames;
    };
    let used = u128::from(frames.len()) * u128::from(speed.unsigned_abs());
    let used = u64::try_from(used.div_ceil(1000))
        .unwrap_or(u64::MAX)
        .max(1);
    if speed < 0 {
        // In reverse, the first frame shown is the last of the source range.
        let end = frames.start.saturating_add(1);
        let start = end.saturating_sub(used);
        FrameRange { start, end }
    } else {
        let end = frames.start.saturating_add(used);
        FrameRange { end, ..frames }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "checked to fit")]
fn thousandths(value: &Value<'_>) -> Option<i64> {
    let number = (value.as_f64()? * 1000.0).round();
    (-1e9..1e9).contains(&number).then_some(number as i64)
}

/// A time range as frames, at the rate of its start.
fn range(value: &Value<'_>) -> Option<(FrameRange, FrameRate)> {
    let rate = rate(value["start_time"]["rate"].as_f64()?)?;
    let start = whole(&value["start_time"]["value"])?;
    let duration = &value["duration"];
    let length = whole(&duration["value"])?;
    let length = match self::rate(duration["rate"].as_f64()?)? {
        own if own == rate => length,
        other => converted(length, other, rate),
    };
    let frames = FrameRange {
        start,
        end: start.checked_add(length)?,
    };
    Some((frames, rate))
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "checked to fit"
)]
fn whole(value: &Value<'_>) -> Option<u64> {
    let number = value.as_f64()?.round();
    (0.0..1e15).contains(&number).then_some(number as u64)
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
