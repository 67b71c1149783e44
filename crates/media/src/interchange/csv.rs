//! Pure: writes subclips and markers as CSV (RFC 4180) for spreadsheets and scripts.

use std::fmt::Write as _;

use protocol::media::FrameRange;

use super::logging::{FIELD_PREFIX, field_names};
use super::{Event, Item, Logging, Marker, Named, Track, counting, one_line};

const HEAD: &str = "video,reel,subclip,in,out,in_frame,out_frame,duration_frames,frame_rate,counting,kind,marker,colour,author,resolved";

pub(super) fn write(track: &Track<'_>) -> String {
    let sources = track.sources;
    // The ID tells apart videos that have the same name and no reel.
    let has_ids = sources
        .iter()
        .any(|named| named.source.reel.video_id().is_some());
    let has_numbers = sources.iter().any(|named| named.source.sequence.is_some());
    let mut text = HEAD.to_owned();
    if has_numbers {
        text.push_str(",in_frame_number,out_frame_number");
    }
    text.push_str(if has_ids { ",video_id" } else { "" });
    let row = |named: &Named<'_>, name: &str, frames: FrameRange, rest: [&str; 5]| {
        let mut text = row(named, name, frames, rest);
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
        text
    };
    let subclip = |event: &Event<'_>| {
        let rest = ["subclip", "", "", "", ""];
        row(event.named, &event.subclip.name, event.subclip.frames, rest)
    };
    let marker = |named: &Named<'_>, marker: &Marker| {
        let colour = marker.colour.as_str();
        let resolved = if marker.resolved { "yes" } else { "no" };
        let rest = ["marker", &marker.text, colour, &marker.author, resolved];
        row(named, "", marker.frames, rest)
    };
    let logged = LoggingColumns::of(sources);
    if track.is_stringout {
        return with_record_columns(track, &text, &logged, subclip, marker);
    }
    let mut lines = vec![text + &logged.head()];
    let mut add = |named: &Named<'_>, row: String| lines.push(row + &logged.cells(&named.logging));
    for event in &track.events {
        // A source with markers but no subclips contributes no subclip row.
        if !event.named.source.subclips.is_empty() {
            add(event.named, subclip(event));
        }
    }
    for named in sources {
        let source = named.source;
        let whole = FrameRange {
            start: 0,
            end: source.frames,
        };
        if source.subclips.is_empty() && source.markers.is_empty() && source.approvals.is_empty() {
            add(named, row(named, "", whole, ["video", "", "", "", ""]));
        }
        for placed in &named.markers {
            add(named, marker(named, &placed.marker));
        }
        for approval in &source.approvals {
            let name = one_line(&approval.name);
            let said = if approval.is_approved {
                "approved"
            } else {
                "needs changes"
            };
            add(
                named,
                row(named, "", whole, ["verdict", said, "", &name, ""]),
            );
        }
    }
    lines.join("\r\n") + "\r\n"
}

/// The last columns. They are left out if no video has any logging.
struct LoggingColumns<'a> {
    is_used: bool,
    fields: Vec<&'a str>,
}

impl<'a> LoggingColumns<'a> {
    fn of(sources: &'a [Named<'_>]) -> Self {
        Self {
            is_used: sources.iter().any(|named| !named.logging.is_empty()),
            fields: field_names(sources),
        }
    }

    fn head(&self) -> String {
        let own = ["description", "tags", "rating"].map(str::to_owned);
        let fields = self
            .fields
            .iter()
            .map(|name| format!("{FIELD_PREFIX}{name}"));
        self.appended(own.into_iter().chain(fields))
    }

    fn cells(&self, logging: &Logging) -> String {
        self.appended(logging.cells(&self.fields).into_iter())
    }

    /// Puts a comma before each cell.
    fn appended(&self, cells: impl Iterator<Item = String>) -> String {
        let cells = cells.filter(|_| self.is_used);
        cells.fold(String::new(), |text, cell| text + "," + &quoted(&cell))
    }
}

/// Writes the items, gaps and markers of a string-out in timeline order, with their positions.
fn with_record_columns(
    track: &Track<'_>,
    head: &str,
    logged: &LoggingColumns<'_>,
    subclip: impl Fn(&Event<'_>) -> String,
    marker: impl Fn(&Named<'_>, &Marker) -> String,
) -> String {
    let last = logged.head();
    let mut text =
        format!("{head},record_in,record_out,record_in_frame,record_out_frame{last}\r\n");
    let mut add = |row: &str, FrameRange { start, end }: FrameRange, logging: &Logging| {
        let last = logged.cells(logging);
        let (from, to) = (track.clock.at(start), track.clock.at(end));
        let _ = write!(text, "{row},{from},{to},{start},{end}{last}\r\n");
    };
    let gap = head
        .split(',')
        .map(|name| if name == "kind" { "gap" } else { "" });
    let gap = gap.collect::<Vec<_>>().join(",");
    for item in track.items() {
        match item {
            Item::Gap(record) => add(&gap, record, &Logging::default()),
            Item::Event(event) => {
                let logging = &event.named.logging;
                add(&subclip(event), event.record, logging);
                for (own, placed) in event.markers().zip(event.markers_from(event.record.start)) {
                    add(&marker(event.named, own), placed.frames, logging);
                }
            }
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
        counting(clock).to_owned(),
    ];
    let rest = rest.map(str::to_owned);
    let fields: Vec<String> = fields
        .iter()
        .chain(&rest)
        .map(|field| quoted(field))
        .collect();
    fields.join(",")
}

/// Each start of a formula after a semicolon, and its disabled form. Excel splits a line at
/// semicolons in many locales, whatever the quotes.
pub(super) const INNER_FORMULAS: [(&str, &str); 4] =
    [(";=", ";'="), (";+", ";'+"), (";-", ";'-"), (";@", ";'@")];

/// Quotes a field if needed. Text that a spreadsheet would run as a formula gets a leading
/// apostrophe, which spreadsheets hide.
pub fn quoted(field: &str) -> String {
    let formula = field.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let mut field = if formula {
        format!("'{field}")
    } else {
        field.to_owned()
    };
    for (active, disabled) in INNER_FORMULAS {
        field = field.replace(active, disabled);
    }

    if field.contains(['"', ',', '\r', '\n']) {
        format!("\"{}\"", field.replace('"', "\"\""))
    } else {
        field
    }
}
