//! Text tables with aligned columns, and formatters for their cells.
//!
//! Output on a terminal is for reading: name first, id last, local times and the web UI's terms.
//! Piped output is for scripts, so its columns, labels and values never change after a release.

use std::io::IsTerminal as _;

use console::{Alignment, measure_text_width, pad_str};
use jiff::tz::TimeZone;
use protocol::media::FrameRate;
use protocol::time::Timestamp;

use crate::Shared;

/// Widest column in terminal cells. A longer value shifts the rest of its own row.
const COLUMN_MAX: usize = 64;

/// Width at which [`print_released`] truncates piped values.
const RELEASED_COLUMN_MAX: usize = 48;

/// Minimum width of the labels in [`details`].
const LABEL_WIDTH: usize = 12;

/// Released headings, and their replacements on a terminal.
const HEADINGS: [(&str, &str); 15] = [
    ("BEGINS AT", "OFFSET"),
    ("BY", "DELETED BY"),
    ("CUT", "RESULT"),
    ("ENDS", "EXPIRES"),
    ("FOUND BY", "SYNC METHOD"),
    ("KEPT UNTIL", "EXPIRES"),
    ("LENGTH", "DURATION"),
    ("LINE", "EVENT"),
    ("LOOK", "ID"),
    ("MARKER", "RESULT"),
    ("SOUND", "STATE"),
    ("TRIES", "ATTEMPTS"),
    ("VIDEOS WITH", "CONDITIONS"),
    ("WAITING", "QUEUED"),
    ("WORK", "JOB"),
];

/// Whether standard output is a terminal.
pub(crate) fn is_terminal() -> bool {
    // Unit tests get piped output, wherever they run.
    !cfg!(test) && std::io::stdout().is_terminal()
}

/// Chooses between the term for a terminal and the released one, which scripts may match.
pub(crate) fn term<'a>(terminal: &'a str, piped: &'a str) -> &'a str {
    if is_terminal() { terminal } else { piped }
}

/// Prints `rows` below the header `head`.
pub fn print<const N: usize>(head: [&str; N], rows: &[[String; N]]) {
    let order = if is_terminal() {
        reading_order(head)
    } else {
        std::array::from_fn(|column| column)
    };
    print_lines(&lines(head, rows, order, COLUMN_MAX, None));
}

/// Like [`print()`], for a released table: when piped, it keeps its old headings and truncation.
pub(crate) fn print_released<const N: usize>(head: [&str; N], rows: &[[String; N]]) {
    if is_terminal() {
        print(head.map(terminal_heading), rows);
    } else {
        let order = std::array::from_fn(|column| column);
        print_lines(&lines(head, rows, order, RELEASED_COLUMN_MAX, Some("…")));
    }
}

fn terminal_heading(old: &str) -> &str {
    let found = HEADINGS.iter().find(|(released, _)| *released == old);
    found.map_or(old, |(_, new)| *new)
}

/// Prints one object: `value` as JSON, or else the `fields` that are not empty.
pub(crate) fn details(shared: &Shared, value: &impl serde::Serialize, fields: &[(&str, String)]) {
    if shared.json {
        print_lines(&[crate::json!(value).to_string()]);
        return;
    }
    print_lines(&detail_lines(fields, is_terminal()));
}

/// Like [`details`], but also aligns long labels when piped, which released output can't do.
pub(crate) fn wide_details(
    shared: &Shared,
    value: &impl serde::Serialize,
    fields: &[(&str, String)],
) {
    if shared.json {
        details(shared, value, fields);
    } else {
        print_lines(&detail_lines(fields, true));
    }
}

fn detail_lines(fields: &[(&str, String)], fits_labels: bool) -> Vec<String> {
    let fields = fields.iter().filter(|(_, text)| !text.is_empty());
    let width = if fits_labels {
        fields
            .clone()
            .map(|(label, _)| label.len())
            .fold(LABEL_WIDTH, usize::max)
    } else {
        LABEL_WIDTH
    };

    fields
        .map(|(label, text)| format!("{:<width$} {text}", label.to_lowercase()))
        .collect()
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_lines(lines: &[String]) {
    for line in lines {
        println!("{line}");
    }
}

/// Prints `items` as JSON lines or as a table, or prints `empty` instead of an empty table.
pub(crate) fn print_list<T: serde::Serialize, const N: usize>(
    shared: &Shared,
    items: &[T],
    empty: &str,
    head: [&str; N],
    row: impl Fn(&T) -> [String; N],
) {
    if shared.json {
        let line = |item: &T| crate::json!(item).to_string();
        print_lines(&items.iter().map(line).collect::<Vec<_>>());
    } else if items.is_empty() {
        print_lines(&[empty.to_owned()]);
    } else {
        print(head, &items.iter().map(row).collect::<Vec<_>>());
    }
}

/// Replaces characters that could control the terminal, break a line or reorder it with spaces.
pub(crate) fn printable(text: &str) -> String {
    let is_unsafe = |character: char| {
        character.is_control()
            || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.replace(is_unsafe, " ")
}

/// Joins lines after applying [`printable`] to each.
pub(crate) fn printable_lines(lines: &[String]) -> String {
    let lines: Vec<String> = lines.iter().map(|line| printable(line)).collect();
    lines.join("\n")
}

/// Returns the column indices with the name first and the id last.
fn reading_order<const N: usize>(head: [&str; N]) -> [usize; N] {
    // Without an id, the name is already first, or the rows are not named objects.
    let names: &[&str] = if head.contains(&"ID") {
        &["NAME", "TITLE", "PATH", "HOST", "VIDEO"]
    } else {
        &["TITLE"]
    };
    let name = names.iter().find(|name| head.contains(*name)).copied();
    let mut order: [usize; N] = std::array::from_fn(|column| column);
    order.sort_by_key(|&column| (Some(head[column]) != name, head[column] == "ID"));
    order
}

/// Aligns the columns in `order`. With an `ellipsis`, cells wider than `width_max` are truncated.
fn lines<const N: usize>(
    head: [&str; N],
    rows: &[[String; N]],
    order: [usize; N],
    width_max: usize,
    ellipsis: Option<&str>,
) -> Vec<String> {
    let cleaned = |row: &[String; N]| row.each_ref().map(|cell| printable(cell));
    let rows: Vec<[String; N]> = rows.iter().map(cleaned).collect();
    let mut widths = head.map(measure_text_width);
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = (*width).max(measure_text_width(cell)).min(width_max);
        }
    }
    let line = |cells: [&str; N]| {
        let cells = order.map(|at| pad_str(cells[at], widths[at], Alignment::Left, ellipsis));
        cells.join("  ").trim_end().to_owned()
    };
    std::iter::once(line(head))
        .chain(
            rows.iter()
                .map(|row| line(row.each_ref().map(String::as_str))),
        )
        .collect()
}

/// Formats a time: in the local time zone on a terminal, and as RFC 3339 when piped.
pub fn time(at: Timestamp) -> String {
    if is_terminal() {
        local(at, TimeZone::system())
    } else {
        at.to_string()
    }
}

/// Like [`time`], but only the UTC date when piped.
pub(crate) fn time_or_date(at: Timestamp) -> String {
    if is_terminal() {
        time(at)
    } else {
        at.to_string().chars().take(10).collect()
    }
}

fn local(at: Timestamp, zone: TimeZone) -> String {
    match jiff::Timestamp::from_millisecond(at.as_millis()) {
        Ok(time) => time.to_zoned(zone).strftime("%Y-%m-%d %H:%M").to_string(),
        Err(_) => at.to_string(),
    }
}

/// Formats bytes in units of 1000, as the web UI does.
pub fn bytes(bytes: u64) -> String {
    indicatif::DecimalBytes(bytes).to_string()
}

/// Formats the length of `frames` frames as `H:MM:SS`, rounded down; uses integers only.
pub(crate) fn length(frames: u64, rate: FrameRate) -> String {
    let seconds = rate.frame_to_ns(frames) / 1_000_000_000;
    format!(
        "{}:{:02}:{:02}",
        seconds / 3600,
        seconds / 60 % 60,
        seconds % 60
    )
}

/// Formats a count with its noun: `1 video`, `2 videos`.
pub fn count(number: u64, what: &str) -> String {
    format!("{number} {what}{}", if number == 1 { "" } else { "s" })
}

/// Formats thousandths as a percentage.
pub(crate) fn percent(permille: u16) -> String {
    format!("{}{}", permille / 10, term("%", " %"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn details_line_up_after_a_long_label() {
        let fields = [
            ("Previous owner", "a".to_owned()),
            ("Known", "b".to_owned()),
        ];
        assert_eq!(
            detail_lines(&fields, true),
            ["previous owner a", "known          b"]
        );
        assert_eq!(detail_lines(&fields, false)[1], "known        b");
    }

    #[test]
    fn columns_line_up_with_wide_characters() {
        let rows = [
            ["影片.mp4".to_owned(), "ready".to_owned()],
            ["reel.mov".to_owned(), "failed".to_owned()],
        ];
        let lines = lines(["NAME", "STATUS"], &rows, [0, 1], COLUMN_MAX, None);
        let columns: Vec<usize> = lines
            .iter()
            .zip(["STATUS", "ready", "failed"])
            .map(|(line, word)| measure_text_width(&line[..line.find(word).unwrap()]))
            .collect();
        assert_eq!(columns, [10, 10, 10]);
    }

    #[test]
    fn user_text_cannot_control_the_terminal() {
        let rows = [[
            "a\nb\u{1b}[2J\u{9b}c\u{202e}d".to_owned(),
            "影片 Café".to_owned(),
        ]];
        let lines = lines(["A", "B"], &rows, [0, 1], COLUMN_MAX, None);
        assert_eq!(lines[1], "a b [2J c d  影片 Café");
    }

    #[test]
    fn a_terminal_shows_the_name_first_and_the_id_last() {
        assert_eq!(
            reading_order(["ID", "STATUS", "SIZE", "NAME"]),
            [3, 1, 2, 0]
        );
        assert_eq!(reading_order(["STATE", "TITLE"]), [1, 0]);
        assert_eq!(reading_order(["EVENT", "VIDEO", "IN"]), [0, 1, 2]);
    }

    #[test]
    fn a_terminal_has_the_terms_of_the_web_ui() {
        let head = ["VIDEO", "SOUND", "BEGINS AT"].map(terminal_heading);
        assert_eq!(head, ["VIDEO", "STATE", "OFFSET"]);
    }

    #[test]
    fn long_cells_are_truncated_only_on_request() {
        let rows = [["abcdefgh".to_owned(), "x".to_owned()]];
        let row = |ellipsis| lines(["A", "B"], &rows, [0, 1], 4, ellipsis).remove(1);
        assert_eq!(row(None), "abcdefgh  x");
        assert_eq!(row(Some("…")), "abc…  x");
    }

    #[test]
    fn times_are_local_unless_piped() {
        let at: Timestamp = "2027-01-01T22:30:47.061Z".parse().unwrap();
        let berlin = TimeZone::fixed(jiff::tz::offset(1));
        assert_eq!(local(at, berlin), "2027-01-01 23:30");
        assert_eq!(time(at), "2027-01-01T22:30:47.061Z");
        assert_eq!(time_or_date(at), "2027-01-01");
    }

    #[test]
    fn lengths_are_whole_seconds() {
        let rate = FrameRate::new(30000, 1001).unwrap();
        assert_eq!(length(107_892, rate), "0:59:59");
        assert_eq!(length(107_893, rate), "1:00:00");
    }
}
