//! Pure: writes subclips and markers as CSV (RFC 4180) for spreadsheets and scripts.

use ::csv::{Terminator, WriterBuilder};
use protocol::media::FrameRange;

use super::logging::{FIELD_PREFIX, field_names};
use super::{Event, Item, Logging, Marker, Named, Track, counting, one_line};

const HEAD: &str = "video,reel,subclip,in,out,in_frame,out_frame,duration_frames,frame_rate,counting,kind,marker,colour,author,resolved";
const RECORD_HEAD: &str = "record_in,record_out,record_in_frame,record_out_frame";

/// Each start of a formula after a semicolon, and its disabled form. Excel splits a line at
/// semicolons in many locales, whatever the quotes.
pub(super) const INNER_FORMULAS: [(&str, &str); 4] =
    [(";=", ";'="), (";+", ";'+"), (";-", ";'-"), (";@", ";'@")];

type Row = Vec<String>;

pub(super) fn write(track: &Track<'_>) -> String {
    let columns = Columns::of(track.sources);
    let mut head = columns.head();
    let rows = if track.is_stringout {
        head.extend(RECORD_HEAD.split(',').map(str::to_owned));
        stringout_rows(track, &columns)
    } else {
        video_rows(track, &columns)
    };

    let mut table = vec![head];
    let has_logging = track.sources.iter().any(|named| !named.logging.is_empty());
    let fields = field_names(track.sources);
    if has_logging {
        table[0].extend(["description", "tags", "rating"].map(str::to_owned));
        table[0].extend(fields.iter().map(|name| format!("{FIELD_PREFIX}{name}")));
    }
    for (mut row, named) in rows {
        if has_logging {
            let none = Logging::default();
            row.extend(named.map_or(&none, |named| &named.logging).cells(&fields));
        }
        table.push(row);
    }
    to_text(&table)
}

/// Writes rows of equal length. Text that a spreadsheet would run as a formula gets an apostrophe,
/// which spreadsheets hide.
///
/// # Panics
/// The rows differ in length.
pub fn to_text(rows: &[impl AsRef<[String]>]) -> String {
    let mut writer = WriterBuilder::new()
        .terminator(Terminator::CRLF)
        .from_writer(Vec::new());
    for row in rows {
        let cells = row.as_ref().iter().map(|cell| without_formulas(cell));
        writer
            .write_record(cells)
            .expect("all rows have the same columns");
    }

    let bytes = writer.into_inner().expect("a vector takes everything");
    String::from_utf8(bytes).expect("all cells are text")
}

fn without_formulas(cell: &str) -> String {
    // A negative frame number is no formula.
    let is_formula = cell.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let is_negative = cell.parse::<i64>().is_ok_and(i64::is_negative);
    let mut cell = if is_formula && !is_negative {
        format!("'{cell}")
    } else {
        cell.to_owned()
    };
    for (active, disabled) in INNER_FORMULAS {
        cell = cell.replace(active, disabled);
    }
    cell
}

/// The subclips, and then the markers and approvals of each video.
fn video_rows<'a>(track: &'a Track<'_>, columns: &Columns) -> Vec<(Row, Option<&'a Named<'a>>)> {
    let mut rows = Vec::new();
    for event in &track.events {
        // A source with markers but no subclips contributes no subclip row.
        if !event.named.source.subclips.is_empty() {
            rows.push((columns.subclip(event), Some(event.named)));
        }
    }

    for named in track.sources {
        let source = named.source;
        let whole = FrameRange {
            start: 0,
            end: source.frames,
        };
        let mut add = |row| rows.push((row, Some(named)));
        if source.subclips.is_empty() && source.markers.is_empty() && source.approvals.is_empty() {
            add(columns.row(named, "", whole, ["video", "", "", "", ""]));
        }
        for placed in &named.markers {
            add(columns.marker(named, &placed.marker));
        }
        for approval in &source.approvals {
            let name = one_line(&approval.name);
            let said = if approval.is_approved {
                "approved"
            } else {
                "needs changes"
            };
            add(columns.row(named, "", whole, ["verdict", said, "", &name, ""]));
        }
    }
    rows
}

/// The items, gaps and markers of a string-out in timeline order, with their positions.
fn stringout_rows<'a>(
    track: &'a Track<'_>,
    columns: &Columns,
) -> Vec<(Row, Option<&'a Named<'a>>)> {
    let mut rows = Vec::new();
    let mut add = |mut row: Row, FrameRange { start, end }: FrameRange, named| {
        row.extend([start, end].map(|frame| track.clock.at(frame).to_string()));
        row.extend([start, end].map(|frame| frame.to_string()));
        rows.push((row, named));
    };
    let gap: Row = columns
        .head()
        .iter()
        .map(|name| if name == "kind" { "gap" } else { "" }.to_owned())
        .collect();

    for item in track.items() {
        match item {
            Item::Gap(record) => add(gap.clone(), record, None),
            Item::Event(event) => {
                add(columns.subclip(event), event.record, Some(event.named));
                for (own, placed) in event.markers().zip(event.markers_from(event.record.start)) {
                    add(
                        columns.marker(event.named, own),
                        placed.frames,
                        Some(event.named),
                    );
                }
            }
        }
    }
    rows
}

/// The optional columns that describe a range of a video.
struct Columns {
    has_frame_numbers: bool,
    /// The ID tells apart videos that have the same name and no reel.
    has_ids: bool,
}

impl Columns {
    fn of(sources: &[Named<'_>]) -> Self {
        Self {
            has_frame_numbers: sources.iter().any(|named| named.source.sequence.is_some()),
            has_ids: sources
                .iter()
                .any(|named| named.source.reel.video_id().is_some()),
        }
    }

    fn head(&self) -> Row {
        let mut head: Vec<&str> = HEAD.split(',').collect();
        if self.has_frame_numbers {
            head.extend(["in_frame_number", "out_frame_number"]);
        }
        head.extend(self.has_ids.then_some("video_id"));
        head.into_iter().map(str::to_owned).collect()
    }

    fn subclip(&self, event: &Event<'_>) -> Row {
        let rest = ["subclip", "", "", "", ""];
        self.row(event.named, &event.subclip.name, event.subclip.frames, rest)
    }

    fn marker(&self, named: &Named<'_>, marker: &Marker) -> Row {
        let colour = marker.colour.as_str();
        let resolved = if marker.resolved { "yes" } else { "no" };
        let rest = ["marker", &marker.text, colour, &marker.author, resolved];
        self.row(named, "", marker.frames, rest)
    }

    fn row(&self, named: &Named<'_>, name: &str, frames: FrameRange, rest: [&str; 5]) -> Row {
        let clock = named.clock();
        let mut row = vec![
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
        row.extend(rest.map(str::to_owned));

        if self.has_frame_numbers {
            let sequence = named.source.sequence.as_ref();
            let number = |index| sequence.map(|it| it.number(index).to_string());
            row.extend([frames.start, frames.end].map(|index| number(index).unwrap_or_default()));
        }
        if self.has_ids {
            row.push(named.source.reel.video_id().unwrap_or_default().to_owned());
        }
        row
    }
}
