//! Pure: splits a table into rows and cells, even if a spreadsheet has re-saved it.
//!
//! The `csv` crate would silently lose data here. After an opening quotation mark that Premiere Pro
//! or Media Composer didn't escape, it joins the following rows, and it splits a typed cell such as
//! `a, "b, c"` at the second comma.

use std::borrow::Cow;

use protocol::name::fold_for_search;

use super::limit::{Limit, VALUE_MAX_BYTES};

/// Maximum number of rows that aren't empty.
const ROWS_MAX: usize = 50_000;
pub(super) const TOO_MANY_ROWS: Limit = Limit {
    most: ROWS_MAX,
    what: "rows",
};

/// Maximum number of columns up to the last value of a row, as in Excel.
const COLUMNS_MAX: usize = 16_384;

/// Maximum number of cells in a row that aren't empty.
pub(super) const FILLED_MAX: usize = 1000;

/// Maximum number of cells, without the empty ones at the end of each row.
const CELLS_MAX: usize = 2_000_000;

/// Longer cells are free text, not headings.
pub(super) const HEADING_MAX_BYTES: usize = 80;

/// Longer rows are not headers.
const HEADER_MAX_BYTES: usize = 32 << 10;

/// Number of lines inspected to detect the separator.
const SAMPLE_LINES: usize = 20;

/// Number of rows searched for the header, which can follow a title.
pub(crate) const TITLES_MAX: usize = 20;

/// Candidate separators. Later ones win a tie.
pub(crate) const SEPARATORS: [char; 4] = ['|', ',', ';', '\t'];

/// Labels of a row with totals, normalised by [`heading`].
const TOTALS: &str = "total totals subtotal grandtotal sum summe gesamt gesamtergebnis totale totaal итого 合計 合计 总计 합계";

pub(crate) type Row = Vec<String>;

/// The meaning of quotation marks in a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quotes {
    /// They enclose cells (RFC 4180). Those that don't enclose a whole cell are literal, because
    /// NLEs don't escape them.
    Enclosing,
    Literal,
}

/// Splits the rows of one table, and stops at its limits.
#[derive(Debug)]
pub(crate) struct Splitter {
    separator: char,
    quotes: Quotes,
    rows: usize,
    cells: usize,
}

impl Splitter {
    pub(crate) const fn new(separator: char, quotes: Quotes) -> Self {
        Self {
            separator,
            quotes,
            rows: 0,
            cells: 0,
        }
    }

    /// The rows that aren't empty, each with its number in a spreadsheet.
    pub(crate) fn numbered(mut self, mut text: &str) -> Result<Vec<(Row, usize)>, Limit> {
        let mut rows = Vec::new();
        let mut number = 0;
        while !text.is_empty() {
            number += 1;
            rows.extend(self.next_row(&mut text)?.map(|row| (row, number)));
        }
        Ok(rows)
    }

    /// The rows that aren't empty.
    pub(super) fn split(self, text: &str) -> Result<Vec<Row>, Limit> {
        Ok(self
            .numbered(text)?
            .into_iter()
            .map(|(row, _)| row)
            .collect())
    }

    /// Takes one row from the start of `text`; `None` if it is empty. Spreadsheets export any
    /// number of empty rows and columns, so those cost no memory.
    pub(super) fn next_row(&mut self, text: &mut &str) -> Result<Option<Row>, Limit> {
        let mut row = Row::new();
        let (mut width, mut filled) = (0, 0);
        loop {
            let start = text.trim_start_matches(self.separator);
            width += (text.len() - start.len()) / self.separator.len_utf8();
            let (cell, rest) = self.next_cell(start);
            if !cell.trim().is_empty() {
                filled += 1;
                Limit::check(filled, FILLED_MAX, "columns with values in one row")?;
                Limit::check(width + 1, COLUMNS_MAX, "columns")?;
                Limit::check(cell.len(), VALUE_MAX_BYTES, "bytes in one cell")?;
                row.resize(width, String::new());
                row.push(without_inner_apostrophes(cell.into_owned()));
            }

            width += usize::from(!start.is_empty());
            *text = rest.strip_prefix([self.separator, '\n']).unwrap_or(rest);
            if !rest.starts_with(self.separator) {
                break;
            }
        }
        if row.is_empty() {
            return Ok(None);
        }

        self.rows += 1;
        self.cells += row.len();
        if self.rows > ROWS_MAX {
            return Err(TOO_MANY_ROWS);
        }
        Limit::check(self.cells, CELLS_MAX, "cells")?;

        // A header keeps its unnamed columns. In other rows, a second cell shows that the line
        // isn't free text.
        let kept = if self.rows <= TITLES_MAX {
            FILLED_MAX
        } else {
            2
        };
        row.resize(row.len().max(width.min(kept)), String::new());
        row.shrink_to_fit();
        Ok(Some(row))
    }

    /// The cell at the start of `text`, and the text after it.
    fn next_cell<'a>(&self, text: &'a str) -> (Cow<'a, str>, &'a str) {
        let ends = [self.separator, '\n'];
        if self.quotes == Quotes::Enclosing
            && let Some((cell, rest)) = quoted(text)
            && (rest.is_empty() || rest.starts_with(ends))
        {
            return (Cow::Owned(cell), rest);
        }
        let (cell, rest) = text.split_at(text.find(ends).unwrap_or(text.len()));
        (Cow::Borrowed(cell), rest)
    }
}

/// The non-empty rows of a table that is separated by commas, semicolons, tabs or bars.
pub(super) fn rows(text: &str) -> Result<Vec<Row>, Limit> {
    let (separator, text) = separated(text);
    Splitter::new(separator, Quotes::Enclosing).split(text)
}

/// Whether a row is short enough for a header. Recognising headings is slow.
pub(crate) fn can_be_header(row: &[String]) -> bool {
    row.iter().map(String::len).sum::<usize>() <= HEADER_MAX_BYTES
}

/// The quoted cell at the start of `text`, and the text after it.
pub(super) fn quoted(text: &str) -> Option<(String, &str)> {
    let mut rest = text.trim_start_matches(' ').strip_prefix('"')?;
    let mut cell = String::new();
    loop {
        let (part, after) = rest.split_once('"')?;
        cell.push_str(part);
        let Some(after) = after.strip_prefix('"') else {
            return Some((cell, after.trim_start_matches(' ')));
        };
        cell.push('"');
        rest = after;
    }
}

/// Number of cells that are not empty.
pub(crate) fn filled(row: &[String]) -> usize {
    row.iter().filter(|cell| !cell.trim().is_empty()).count()
}

/// The trimmed text in a column; `None` if it is empty, or if the table has no such column.
pub(crate) fn cell(row: &[String], column: impl Into<Option<usize>>) -> Option<&str> {
    let cell = without_apostrophe(row.get(column.into()?)?.trim());
    (!cell.is_empty()).then_some(cell)
}

/// Normalises a heading, so that `in_frame` and `In Frame` are equal.
pub(crate) fn heading(cell: &str) -> String {
    let mut heading = fold_for_search(cell);
    heading.retain(char::is_alphanumeric);
    heading
}

/// The index of the column with the normalised heading `name`.
pub(crate) fn position(header: &[String], name: &str) -> Option<usize> {
    header.iter().position(|cell| heading(cell) == name)
}

/// Whether a row has only a label such as `Total` and numbers.
pub(super) fn is_total(row: &[String]) -> bool {
    let mut texts = row.iter().filter(|cell| cell.contains(char::is_alphabetic));
    let (Some(label), None) = (texts.next(), texts.next()) else {
        return false;
    };
    if label.trim().len() > HEADING_MAX_BYTES {
        return false;
    }
    let label = heading(label.trim());
    TOTALS.split(' ').any(|total| total == label)
}

/// Removes the apostrophe that our CSV export adds to prevent formula injection.
fn without_apostrophe(cell: &str) -> &str {
    let formula = cell.strip_prefix('\'');
    let formula = formula.filter(|rest| rest.starts_with(['=', '+', '-', '@']));
    formula.unwrap_or(cell)
}

/// Removes the apostrophes that our CSV export adds after semicolons.
fn without_inner_apostrophes(mut cell: String) -> String {
    for (active, disabled) in crate::interchange::csv::INNER_FORMULAS {
        if cell.contains(disabled) {
            cell = cell.replace(disabled, active);
        }
    }
    cell
}

/// Detects the separator, and strips Excel's `sep=` line if there is one.
pub(crate) fn separated(text: &str) -> (char, &str) {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    if let Some(given) = first.trim().strip_prefix("sep=")
        && let Some(separator) = given.chars().next()
        && separator != '"'
    {
        return (separator, rest);
    }
    // Pick the separator that occurs equally often on the most lines, because free text also
    // contains commas.
    let agreeing = |separator: &char| {
        let lines = text.lines().filter(|line| !line.trim().is_empty());
        let counts = lines.take(SAMPLE_LINES);
        let counts: Vec<usize> = counts.map(|line| cells(line, *separator)).collect();
        let alike = |count: usize| counts.iter().filter(|other| **other == count).count();
        let most = counts.iter().filter(|count| **count > 0);
        most.map(|count| (alike(*count), *count)).max()
    };
    let separator = SEPARATORS.into_iter().max_by_key(agreeing);
    (separator.unwrap_or(','), text)
}

/// Number of separators outside quoted cells.
fn cells(line: &str, separator: char) -> usize {
    let outside = line.split('"').step_by(2);
    outside.map(|part| part.matches(separator).count()).sum()
}
