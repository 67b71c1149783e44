//! Pure: prerenders a page's first screen as HTML, to be shown before the scripts load.
//!
//! The script then renders the same content from the data embedded in the page. `web/e2e/first.mjs`
//! checks that both agree.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;

use protocol::http::Page;
use protocol::http::library::video::{Thumbnail, Video, VideoStatus};
use protocol::http::review::review_link::{Awaited, Review};
use protocol::media::FrameRate;
use protocol::review_link::ReviewState;
use protocol::time::Timestamp;

/// Maximum video cards in the prerendered HTML. The script renders the rest when the user scrolls
/// to them.
const CARDS_MAX: usize = 12;

/// Images that load eagerly: those on the first screen of a phone.
const EAGER: usize = 2;

/// Slightly less than the real width on phones. Must match `VideoCard.tsx`.
const CARD_SIZES: &str = "(max-width: 560px) calc(92vw - 32px), (max-width: 1000px) 45vw, 320px";

/// Must match `Player.tsx`.
const POSTER_SIZES: &str = "(max-width: 560px) 80vw, (max-width: 1400px) 92vw, 1280px";

/// Renders the library without filters.
pub(super) fn library(page: &Page<Video>, now: Timestamp) -> String {
    let mut cards = String::new();
    for (index, video) in page.items.iter().take(CARDS_MAX).enumerate() {
        card(&mut cards, video, index < EAGER, now);
    }
    let count = match page.total {
        1 => "1 video".to_owned(),
        total => format!("{} videos", grouped(total)),
    };
    filled(
        include_str!("library.html"),
        &[
            ("count", &count),
            ("search", &icon("search")),
            ("down", &icon("down")),
            ("filter", &icon("filter")),
            ("grid", &icon("grid")),
            ("list", &icon("list")),
            ("cards", &cards),
        ],
    )
}

/// Renders the page of a playable video.
pub(super) fn video(video: &Video) -> String {
    let mut poster = String::new();
    poster_image(&mut poster, "player-poster", video, POSTER_SIZES, true);
    let parts = format!(
        "{}{}",
        video.sprites_url.as_ref().map_or("", |_| "pictures "),
        video.peaks_url.as_ref().map_or("", |_| "sound"),
    );
    filled(
        include_str!("video.html"),
        &[
            ("poster", &poster),
            ("parts", &parts),
            ("name", &escaped(&video.filename)),
        ],
    )
}

/// Renders the header of a review page and the poster of its first video. Must match
/// `ReviewPage.tsx`.
pub(super) fn review(review: &Review) -> String {
    let Some(video) = (review.videos.first()).filter(|video| video.hls_url.is_some()) else {
        return String::new();
    };
    let (Some(smallest), Some(largest)) = (video.thumbnails.first(), video.thumbnails.last())
    else {
        return String::new();
    };
    let clip = video.clip.as_ref().map(|clip| &clip.name);
    let film = (clip.filter(|name| !name.is_empty())).unwrap_or(&video.filename);
    let name = if *film == review.title {
        ""
    } else {
        film.as_str()
    };
    format!(
        "<div class=\"review\"><header class=\"head\"><h1>{}</h1>\
         <p class=\"hint\"><span class=\"break\">{}</span></p></header>\
         <div class=\"stage\"><div class=\"player surround\">\
         <div class=\"picture\" style=\"--aspect:calc({}/{})\"><img class=\"poster\" src=\"{}\" \
         srcset=\"{}\" sizes=\"{POSTER_SIZES}\" width=\"{}\" height=\"{}\" alt=\"\" \
         fetchpriority=\"high\"></div></div></div></div>",
        escaped(&review.title),
        escaped(name),
        video.width.unwrap_or(16),
        video.height.unwrap_or(9),
        escaped(&smallest.webp_url),
        escaped(&sources(&video.thumbnails)),
        largest.width,
        largest.height,
    )
}

/// Preloads the poster ahead of the scripts: it is the largest contentful paint.
pub(super) fn preload(video: &Video) -> String {
    preload_poster(&video.thumbnails)
}

pub(super) fn preload_poster(thumbnails: &[Thumbnail]) -> String {
    if thumbnails.is_empty() {
        return String::new();
    }
    format!(
        "<link rel=\"preload\" as=\"image\" imagesrcset=\"{}\" imagesizes=\"{POSTER_SIZES}\" fetchpriority=\"high\">",
        escaped(&sources(thumbnails))
    )
}

/// Escapes JSON for a `<script>` element, which a `<` could close.
pub(super) fn data(json: &str) -> String {
    json.replace('<', "\\u003c")
}

/// Replaces each `{name}` of the template in one pass, so that inserted text is never expanded.
fn filled(template: &str, parts: &[(&str, &str)]) -> String {
    let mut out = String::with_capacity(template.len() * 4);
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('{') {
        out.push_str(before);
        let Some((name, after)) = after.split_once('}') else {
            rest = after;
            break;
        };
        let known = parts.iter().find(|(known, _)| *known == name);
        out.push_str(known.map_or("", |(_, text)| text));
        rest = after;
    }
    out.push_str(rest);
    out
}

fn card(out: &mut String, video: &Video, eager: bool, now: Timestamp) {
    let name = escaped(&video.filename);
    let _ = write!(
        out,
        "<li class=\"cell\"><a class=\"card\" href=\"/videos/{}\"><span class=\"card-picture\">",
        video.id
    );
    poster_image(out, "poster", video, CARD_SIZES, eager);
    if video.status == VideoStatus::Ready {
        out.push_str("<span class=\"sr-only\">Ready</span>");
        out.push_str(&approval_chip(video));
    } else {
        out.push_str(&chip(video));
    }
    if let (Some(frames), Some(rate)) = (video.duration_frames, video.frame_rate) {
        let length = clock(seconds(frames, rate));
        let _ = write!(out, "<span class=\"badge numeric\">{length}</span>");
    }
    if matches!(
        video.status,
        VideoStatus::Uploading | VideoStatus::Rendering
    ) {
        out.push_str("<span class=\"bar bar-busy\"></span>");
    }
    let facts = match &video.error {
        Some(error) if video.status == VideoStatus::Failed => format!(
            "<span class=\"card-error\">{}</span>",
            escaped(&error.message)
        ),
        _ if !video.at_work.is_empty() => {
            format!("<span>{}</span>", escaped(&at_work(&video.at_work)))
        }
        _ => format!("<span>{}</span>", escaped(&facts(video))),
    };
    let _ = write!(
        out,
        "</span><span class=\"card-name\" title=\"{name}\">{name}</span>\
         <span class=\"card-facts\">{facts}<time datetime=\"{}\">{}</time></span></a></li>",
        video.created_at,
        ago(video.created_at, now)
    );
}

/// The poster in all available sizes, or a placeholder.
fn poster_image(out: &mut String, class: &str, video: &Video, sizes: &str, eager: bool) {
    let (Some(smallest), Some(largest)) = (video.thumbnails.first(), video.thumbnails.last())
    else {
        let sign = if video.status == VideoStatus::Failed {
            icon("alert")
        } else {
            icon("film")
        };
        let _ = write!(out, "<span class=\"poster-empty\">{sign}</span>");
        return;
    };
    let urgency = if eager {
        "loading=\"eager\" fetchpriority=\"high\" decoding=\"sync\""
    } else {
        "loading=\"lazy\""
    };
    let _ = write!(
        out,
        "<img class=\"{class}\" src=\"{}\" srcset=\"{}\" sizes=\"{sizes}\" \
         width=\"{}\" height=\"{}\" alt=\"\" {urgency}>",
        escaped(&smallest.webp_url),
        escaped(&sources(&video.thumbnails)),
        largest.width,
        largest.height
    );
}

fn sources(thumbnails: &[Thumbnail]) -> String {
    let source = |each: &Thumbnail| format!("{} {}w", each.webp_url, each.width);
    let sources: Vec<String> = thumbnails.iter().map(source).collect();
    sources.join(", ")
}

/// Status of a video; must match `StateChip.tsx`.
fn chip(video: &Video) -> String {
    let (tone, sign, word) = match video.status {
        VideoStatus::Uploading => ("busy", "upload", "Uploading"),
        VideoStatus::Probing => ("busy", "search", "Analysing"),
        VideoStatus::Rendering => ("busy", "progress", "Rendering"),
        VideoStatus::Ready => ("good", "check", "Ready"),
        VideoStatus::Failed => ("bad", "alert", "Failed"),
        // Never shown in a list.
        VideoStatus::Kept => ("good", "check", "Stored"),
    };
    let moving = matches!(
        video.status,
        VideoStatus::Uploading | VideoStatus::Rendering
    );
    let percent = if moving {
        let percent = video.progress_permille / 10;
        format!("<span class=\"numeric\"> {percent}%</span>")
    } else {
        String::new()
    };
    let sign = icon(sign);
    format!("<span class=\"chip chip-{tone}\">{sign}<span>{word}{percent}</span></span>")
}

/// The overall approval status of a video; must match `StateChip.tsx` and `strings/states.ts`.
fn approval_chip(video: &Video) -> String {
    let (tone, sign, text) = match video.review {
        None => return String::new(),
        Some(ReviewState::Approved) => ("good", "check", "Approved".to_owned()),
        Some(ReviewState::NeedsChanges) => ("bad", "pencil", "Needs changes".to_owned()),
        Some(ReviewState::Waiting) => ("idle", "clock", waiting_for(&video.waits_for)),
    };
    let (sign, text) = (icon(sign), escaped(&text));
    format!("<span class=\"chip chip-{tone}\">{sign}<span>{text}</span></span>")
}

fn waiting_for(awaited: &[Awaited]) -> String {
    match awaited {
        [] => "Waiting for a verdict".to_owned(),
        [one] => format!("Waiting for {}", one.name),
        [one, two] => format!("Waiting for {} and {}", one.name, two.name),
        [one, others @ ..] => format!("Waiting for {} and {} others", one.name, others.len()),
    }
}

/// Describes the nodes that are processing the video; must match `strings/library.ts`.
fn at_work(nodes: &[String]) -> String {
    match nodes {
        [one] => format!("on {one}"),
        [one, two] => format!("on {one} and {two}"),
        _ => format!("on {} nodes", nodes.len()),
    }
}

fn facts(video: &Video) -> String {
    let (Some(width), Some(height)) = (video.width, video.height) else {
        return bytes(video.size_bytes);
    };
    let mut facts = format!("{width}×{height}");
    if let Some(rate) = video.frame_rate {
        let _ = write!(facts, " · {} fps", frames_per_second(rate));
    }
    if let Some(name) = &video.video_codec {
        let _ = write!(facts, " · {}", codec(name));
    }
    facts
}

/// Decimal units with at most three digits; must match `format.ts`.
fn bytes(size: u64) -> String {
    const UNITS: [&str; 5] = ["kB", "MB", "GB", "TB", "PB"];
    if size < 1000 {
        return format!("{size} B");
    }
    let mut tenths = u128::from(size) / 100;
    let mut unit = 0;
    while tenths >= 9_995 && unit + 1 < UNITS.len() {
        tenths /= 1000;
        unit += 1;
    }
    let name = UNITS[unit];
    if tenths >= 1000 {
        format!("{} {name}", (tenths + 5) / 10)
    } else {
        format!("{}.{} {name}", tenths / 10, tenths % 10)
    }
}

/// Formats `30000/1001` as `29.97`.
fn frames_per_second(rate: FrameRate) -> String {
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let thousandths = (num * 1000 + den / 2) / den;
    let rest = format!("{:03}", thousandths % 1000);
    match rest.trim_end_matches('0') {
        "" => format!("{}", thousandths / 1000),
        rest => format!("{}.{rest}", thousandths / 1000),
    }
}

fn codec(name: &str) -> &str {
    match name {
        "h264" => "H.264",
        "h265" | "hevc" => "HEVC",
        "vp8" => "VP8",
        "vp9" => "VP9",
        "av1" => "AV1",
        "prores" => "ProRes",
        "dnxhd" => "DNxHD",
        other => other,
    }
}

/// Rounds down to whole seconds, but to at least one.
fn seconds(frames: u64, rate: FrameRate) -> u64 {
    let seconds = u128::from(frames) * u128::from(rate.den()) / u128::from(rate.num());
    let least = u64::from(frames > 0);
    u64::try_from(seconds).unwrap_or(u64::MAX).max(least)
}

fn clock(seconds: u64) -> String {
    let (hours, minutes) = (seconds / 3600, seconds / 60 % 60);
    format!("{hours:02}:{minutes:02}:{:02}", seconds % 60)
}

/// Relative time. The viewer's time zone is unknown here, so the script replaces it.
fn ago(then: Timestamp, now: Timestamp) -> String {
    let seconds = now.since(then).as_millis() / 1000;
    match seconds {
        0..60 => "just now".to_owned(),
        60..3600 => format!("{} min ago", seconds / 60),
        3600..86_400 => format!("{} h ago", seconds / 3600),
        86_400..172_800 => "yesterday".to_owned(),
        _ => then.to_string().chars().take(10).collect(),
    }
}

fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

pub(super) fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            other => out.push(other),
        }
    }
    out
}

/// Paths on a 20 by 20 canvas; must match `Icon.tsx`.
fn icon(name: &str) -> String {
    let path = match name {
        "alert" => "M10 6.5v4.2M10 13.6v.1M10 2.8 18 16.5H2z",
        "check" => "m4.5 10.5 3.7 3.7 7.5-8.2",
        "down" => "m5.5 8 4.5 4.5L14.5 8",
        "filter" => "M3.5 5.5h13M6 10h8M8.5 14.5h3",
        "clock" => "M10 5.8V10l2.8 2M17.5 10a7.5 7.5 0 1 1-15 0 7.5 7.5 0 0 1 15 0",
        "pencil" => "m4 16 .8-3.6L13.6 3.6l2.8 2.8-8.8 8.8zM11.8 5.4l2.8 2.8",
        "grid" => "M3.5 3.5H9V9H3.5zM11 3.5h5.5V9H11zM3.5 11H9v5.5H3.5zM11 11h5.5v5.5H11z",
        "list" => "M3.5 5.2h.1M3.5 10h.1M3.5 14.8h.1M7 5.2h9.5M7 10h9.5M7 14.8h9.5",
        "progress" => "M10 2.5a7.5 7.5 0 1 1-7.5 7.5",
        "search" => "M8.8 14.6a5.8 5.8 0 1 0 0-11.6 5.8 5.8 0 0 0 0 11.6M13 13l4 4",
        "upload" => "M10 13V4m-3.8 3.6L10 3.8l3.8 3.8M3.5 16.5h13",
        _ => "M3 4.5h14v11H3zM6.5 4.5v11M13.5 4.5v11M3 8.2h3.5M3 11.8h3.5M13.5 8.2H17M13.5 11.8H17",
    };
    format!(
        "<svg class=\"icon\" viewBox=\"0 0 20 20\" aria-hidden=\"true\" focusable=\"false\"><path d=\"{path}\"/></svg>"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_review_page_has_a_poster_and_escapes_names() {
        let thumbnail = serde_json::json!({
            "size": "320w", "url": "/a.jpg", "webp_url": "/a.webp", "width": 320, "height": 180,
        });
        let film = serde_json::json!({
            "id": protocol::id::VideoId::LEAST, "filename": "<b>.mov", "status": "ready",
            "duration_frames": 9, "frame_rate": null, "start_timecode": null, "width": 1080,
            "height": 1920, "hls_url": "/a.m3u8", "sprites_url": null, "peaks_url": null,
            "renew_at": null, "thumbnails": [thumbnail], "clip": null, "version": 1, "versions": 1,
            "notes": [], "verdicts": [], "files": [],
        });
        let review = serde_json::json!({
            "title": "Cut & paste", "welcome": "", "comments": true, "verdicts": true,
            "download": [], "ends_at": null, "name": "", "videos": [film], "leading": null,
        });
        let drawn = super::review(&serde_json::from_value(review).expect("a review"));
        assert!(drawn.contains("<h1>Cut &amp; paste</h1>"), "{drawn}");
        assert!(drawn.contains("&lt;b&gt;.mov</span>"), "{drawn}");
        assert!(drawn.contains("--aspect:calc(1080/1920)"), "{drawn}");
        assert!(drawn.contains("srcset=\"/a.webp 320w\""), "{drawn}");
    }

    #[test]
    fn names_of_files_cannot_become_markup() {
        assert_eq!(
            escaped("<img src=x onerror='a'>&\""),
            "&lt;img src=x onerror=&#39;a&#39;&gt;&amp;&quot;"
        );
        assert_eq!(
            data("{\"a\":\"</script><b>\"}"),
            "{\"a\":\"\\u003c/script>\\u003cb>\"}"
        );
        // Inserted text is not expanded as a template.
        assert_eq!(
            filled("<h1>{a}</h1>{b}", &[("a", "{b}"), ("b", "x")]),
            "<h1>{b}</h1>x"
        );
    }

    #[test]
    fn numbers_are_formatted_as_in_the_script() {
        for (size, text) in [
            (999, "999 B"),
            (1536, "1.5 kB"),
            (18_234, "18.2 kB"),
            (734_003_200, "734 MB"),
            (2_600_000, "2.6 MB"),
        ] {
            assert_eq!(bytes(size), text);
        }
        let rate = |num, den| FrameRate::new(num, den).expect("a rate");
        assert_eq!(frames_per_second(rate(30_000, 1001)), "29.97");
        assert_eq!(frames_per_second(rate(24_000, 1001)), "23.976");
        assert_eq!(frames_per_second(rate(25, 1)), "25");
        assert_eq!(clock(seconds(200, rate(25, 1))), "00:00:08");
        assert_eq!(clock(seconds(3, rate(25, 1))), "00:00:01");
        assert_eq!(grouped(1_234_567), "1,234,567");
        assert_eq!(grouped(12), "12");
        let nodes = ["a", "b", "c"].map(str::to_owned);
        assert_eq!(at_work(&nodes[..1]), "on a");
        assert_eq!(at_work(&nodes[..2]), "on a and b");
        assert_eq!(at_work(&nodes), "on 3 nodes");
        let at = |seconds: i64| Timestamp::from_millis(seconds * 1000);
        assert_eq!(ago(at(0), at(59)), "just now");
        assert_eq!(ago(at(0), at(7200)), "2 h ago");
        assert_eq!(ago(at(0), at(200_000)), "1970-01-01");
    }
}
