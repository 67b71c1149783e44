//! Text tables with aligned columns, and formatters for their cells.
//!
//! Tables are for reading: name first, ID last and local times. Scripts use `--json`.

use console::{Alignment, measure_text_width, pad_str};
use jiff::tz::TimeZone;
use protocol::media::FrameRate;
use protocol::time::Timestamp;

use crate::Shared;

/// Widest column in terminal cells. A longer value shifts the rest of its own row.
const COLUMN_MAX: usize = 64;

/// Minimum width of the labels in [`details`].
const LABEL_WIDTH: usize = 12;

/// Prints `rows` below the header `head`.
pub fn print<const N: usize>(head: [&str; N], rows: &[[String; N]]) {
    print_lines(&lines(head, rows));
}

/// Prints one object: `value` as JSON, or else the `fields` that are not empty.
pub(crate) fn details(shared: &Shared, value: &impl serde::Serialize, fields: &[(&str, String)]) {
    if shared.json {
        print_lines(&[crate::json!(value).to_string()]);
        return;
    }
    print_lines(&detail_lines(fields));
}

fn detail_lines(fields: &[(&str, String)]) -> Vec<String> {
    let fields = fields.iter().filter(|(_, text)| !text.is_empty());
    let labels = fields.clone().map(|(label, _)| label.len());
    let width = labels.fold(LABEL_WIDTH, usize::max);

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

/// Aligns the columns, in reading order.
fn lines<const N: usize>(head: [&str; N], rows: &[[String; N]]) -> Vec<String> {
    let order = reading_order(head);
    let cleaned = |row: &[String; N]| row.each_ref().map(|cell| printable(cell));
    let rows: Vec<[String; N]> = rows.iter().map(cleaned).collect();
    let mut widths = head.map(measure_text_width);
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = (*width).max(measure_text_width(cell)).min(COLUMN_MAX);
        }
    }
    let line = |cells: [&str; N]| {
        let cells = order.map(|at| pad_str(cells[at], widths[at], Alignment::Left, None));
        cells.join("  ").trim_end().to_owned()
    };
    std::iter::once(line(head))
        .chain(
            rows.iter()
                .map(|row| line(row.each_ref().map(String::as_str))),
        )
        .collect()
}

/// Formats a time in the local time zone.
pub fn time(at: Timestamp) -> String {
    local(at, TimeZone::system())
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
    format!("{}%", permille / 10)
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
            detail_lines(&fields),
            ["previous owner a", "known          b"]
        );
    }

    #[test]
    fn columns_line_up_with_wide_characters() {
        let rows = [
            ["影片.mp4".to_owned(), "ready".to_owned()],
            ["reel.mov".to_owned(), "failed".to_owned()],
        ];
        let lines = lines(["NAME", "STATUS"], &rows);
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
        let lines = lines(["A", "B"], &rows);
        assert_eq!(lines[1], "a b [2J c d  影片 Café");
    }

    #[test]
    fn the_name_comes_first_and_the_id_last() {
        assert_eq!(
            reading_order(["ID", "STATUS", "SIZE", "NAME"]),
            [3, 1, 2, 0]
        );
        assert_eq!(reading_order(["STATE", "TITLE"]), [1, 0]);
        assert_eq!(reading_order(["EVENT", "VIDEO", "IN"]), [0, 1, 2]);
    }

    #[test]
    fn times_are_local() {
        let at: Timestamp = "2027-01-01T22:30:47.061Z".parse().unwrap();
        let berlin = TimeZone::fixed(jiff::tz::offset(1));
        assert_eq!(local(at, berlin), "2027-01-01 23:30");
    }

    #[test]
    fn lengths_are_whole_seconds() {
        let rate = FrameRate::new(30000, 1001).unwrap();
        assert_eq!(length(107_892, rate), "0:59:59");
        assert_eq!(length(107_893, rate), "1:00:00");
    }
}
