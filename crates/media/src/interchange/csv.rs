//! Pure: writes subclips and markers as CSV (RFC 4180) for spreadsheets and scripts.

use protocol::media::FrameRange;

use super::{Named, events, one_line};

const HEAD: &str = "video,reel,subclip,in,out,in_frame,out_frame,duration_frames,frame_rate,counting,kind,marker,colour,author,resolved";

pub(super) fn write(sources: &[Named<'_>]) -> String {
    // The last column tells apart videos that have the same name and no reel.
    let has_ids = (sources.iter()).any(|named| named.source.reel.video_id().is_some());
    let has_numbers = sources.iter().any(|named| named.source.sequence.is_some());
    let mut text = HEAD.to_owned();
    if has_numbers {
        text.push_str(",in_frame_number,out_frame_number");
    }
    text.push_str(if has_ids { ",video_id\r\n" } else { "\r\n" });
    let mut row = |named: &Named<'_>, name: &str, frames: FrameRange, rest: [&str; 5]| {
        text.push_str(&row(named, name, frames, rest));
        if has_numbers {
            for index in [frames.start, frames.end] {
                let sequence = named.source.sequence.iter();
                text.push(',');
                text.extend(sequence.map(|it| it.number(index).to_string()));
            }
        }
        if has_ids {
            text.push(',');
            text.push_str(named.source.reel.video_id().unwrap_or_default());
        }
        text.push_str("\r\n");
    };
    for event in events(sources) {
        // A source with markers but no subclips contributes no subclip row.
        if !event.named.source.clips.is_empty() {
            let name = event.clip.name.as_str();
            let rest = ["subclip", "", "", "", ""];
            row(event.named, name, event.clip.frames, rest);
        }
    }
    for named in sources {
        for placed in &named.markers {
            let marker = &placed.marker;
            let colour = marker.colour.as_str();
            let resolved = if marker.resolved { "yes" } else { "no" };
            let rest = ["marker", &marker.text, colour, &marker.author, resolved];
            row(named, "", marker.frames, rest);
        }
        for approval in &named.source.verdicts {
            let whole = FrameRange {
                start: 0,
                end: named.source.frames,
            };
            let name = one_line(&approval.name);
            let said = if approval.is_approved {
                "approved"
            } else {
                "needs changes"
            };
            row(named, "", whole, ["verdict", said, "", &name, ""]);
        }
    }
    text
}

fn row(named: &Named<'_>, name: &str, frames: FrameRange, rest: [&str; 5]) -> String {
    let clock = named.clock();
    let fields = [
        named.filename.clone(),
        named.source.reel.in_table(),
        name.to_owned(),
        clock.at(frames.start).to_string(),
        clock.at(frames.end).to_string(),
        frames.start.to_string(),
        frames.end.to_string(),
        frames.len().to_string(),
        clock.rate().to_string(),
        named.counting().to_owned(),
    ];
    let rest = rest.map(str::to_owned);
    let fields: Vec<String> = fields
        .iter()
        .chain(&rest)
        .map(|field| quoted(field))
        .collect();
    fields.join(",")
}

/// Quotes a field if needed. Text that a spreadsheet would run as a formula gets a leading
/// apostrophe, which spreadsheets hide.
fn quoted(field: &str) -> String {
    let formula = field.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let field = if formula {
        format!("'{field}")
    } else {
        field.to_owned()
    };
    if field.contains(['"', ',', '\r', '\n']) {
        format!("\"{}\"", field.replace('"', "\"\""))
    } else {
        field
    }
}
