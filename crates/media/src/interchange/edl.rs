//! Pure: writes an edit decision list (CMX 3600 EDL), which every NLE reads.
//!
//! Each subclip becomes one event, with its markers as locators at record timecodes. Reel names are
//! limited to eight characters; the full names go into EDL comments.

use std::fmt::Write as _;

use super::recording::remark_left_out;
use super::{Error, Event, Named, events, mixed, one_hour, remark_loose_markers};

/// Maximum number of events. Event numbers have three digits, or four in long EDLs.
const EVENTS_MAX: usize = 9999;

/// Highest frame rate that NLEs accept in an EDL, whose timecodes have two digits for frames.
const PER_SECOND_MAX: u32 = 60;

/// Maximum number of audio channels in an event.
const CHANNELS_MAX: u64 = 4;

pub(super) fn write(
    title: &str,
    sources: &[Named<'_>],
    remarks: &mut Vec<String>,
) -> Result<String, Error> {
    for named in sources {
        check_rate(named)?;
    }
    if let Some((first, other)) = mixed(sources) {
        return Err(Error::Mixed {
            first: first.filename.clone(),
            other: other.filename.clone(),
        });
    }
    let events = events(sources);
    if events.len() > EVENTS_MAX {
        return Err(Error::TooMany(events.len()));
    }
    let mut text = head(title, sources);
    for (event, number) in events.iter().zip(1..) {
        self::event(&mut text, event, number);
    }
    remark_loose_markers(
        sources,
        "as EDL comment lines with source timecode",
        remarks,
    );
    remark_left_out(
        sources,
        "An EDL cannot include separately recorded audio",
        remarks,
    );
    if let Some(named) = (sources.iter()).find(|named| named.channels() > CHANNELS_MAX) {
        remarks.push(format!(
            "An EDL supports at most {CHANNELS_MAX} audio channels per clip, but {:?} has {}.",
            named.filename,
            named.channels()
        ));
    }
    Ok(text)
}

/// Rejects frame rates above [`PER_SECOND_MAX`].
pub(super) fn check_rate(named: &Named<'_>) -> Result<(), Error> {
    let per_second = named.clock().start().counting().per_second();
    if per_second <= PER_SECOND_MAX {
        return Ok(());
    }
    Err(Error::TooFast {
        filename: named.filename.clone(),
        per_second,
    })
}

/// The header: title and frame code mode (drop-frame or not).
pub(super) fn head(title: &str, sources: &[Named<'_>]) -> String {
    let fcm = if sources.iter().any(Named::is_drop_frame) {
        "DROP FRAME"
    } else {
        "NON-DROP FRAME"
    };
    format!("TITLE: {title}\r\nFCM: {fcm}\r\n")
}

fn event(text: &mut String, event: &Event<'_>, number: u32) {
    let (named, frames) = (event.named, event.clip.frames);
    let clock = named.clock();
    let record = one_hour(clock).plus(event.at);
    let channels = match named.channels() {
        0 => "V",
        1 => "B",
        _ => "AA/V",
    };
    let reel = named.source.reel.short();
    let _ = write!(
        text,
        "\r\n{number:03}  {:<8} {channels:<5} C        {} {} {record} {}\r\n",
        reel.name,
        clock.at(frames.start),
        clock.at(frames.end),
        record.plus(frames.len()),
    );
    text.push_str(match named.channels() {
        0..=2 => "",
        3 => "AUD  3\r\n",
        _ => "AUD  3    4\r\n",
    });
    // Premiere, Resolve and Avid show this file name as the clip name.
    let _ = write!(text, "* FROM CLIP NAME: {}\r\n", named.filename);
    let _ = write!(text, "* SOURCE FILE: {}\r\n", named.filename);
    let _ = write!(text, "* COMMENT: SUBCLIP {}\r\n", event.clip.name);
    if let Some(id) = named.source.reel.video_id() {
        let _ = write!(text, "* COMMENT: VIDEO ID {id}\r\n");
    }
    for marker in event.markers() {
        let at = record.plus(marker.frames.start - frames.start);
        let colour = marker.colour.as_str().to_uppercase();
        let _ = write!(text, "* LOC: {at} {colour:<7} {}\r\n", marker.text);
    }
    if event.is_last_of_source() {
        for marker in named.loose_markers() {
            let at = clock.at(marker.frames.start);
            let colour = marker.colour.as_str().to_uppercase();
            let _ = write!(
                text,
                "* COMMENT: MARKER {at} {colour:<7} {}\r\n",
                marker.text
            );
        }
    }
    // Record the full name of a shortened reel in Final Cut Pro 7's notation, which Resolve also
    // reads.
    if let Some(full) = reel.full {
        let _ = write!(
            text,
            "FINAL CUT PRO REEL: {full} REPLACED BY: {}\r\n",
            reel.name
        );
    }
}
