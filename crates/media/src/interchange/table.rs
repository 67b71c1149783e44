//! Pure: reads an ALE or a CSV as named columns of text.

use super::read::limit::LINES_MAX;
use super::read::rows::{self, Quotes, Splitter, TITLES_MAX, can_be_header, filled};
use super::read::{self, Error, Limit};
use crate::text;

/// The contents of an ALE or a CSV.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table {
    /// The trimmed headings. Some can be empty or repeated.
    pub columns: Vec<String>,
    /// The rows below the header that aren't empty.
    pub rows: Vec<Row>,
    /// A sentence that names the code page, if one was guessed.
    pub encoding_warning: Option<String>,
}

/// A row of a [`Table`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Position in the file, counted from 1 as in a spreadsheet.
    pub number: usize,
    cells: Vec<String>,
}

impl Table {
    /// Parses an ALE, or a table that is separated by commas, semicolons, tabs or bars. Titles above
    /// the header are skipped: the header is the first full row with a cell that `is_heading`
    /// accepts.
    ///
    /// # Errors
    /// The input is not text, is empty or exceeds a limit. [`Error::Unknown`] means that it has no
    /// header.
    pub fn parse(bytes: &[u8], is_heading: impl Fn(&str) -> bool) -> Result<Self, Error> {
        let decoded = read::decode(bytes)?;
        let text = &decoded.text;
        text::check_lines(text, LINES_MAX)?;
        let ale = read::ale::sections(text, &is_heading)?;
        let rows = ale
            .map_or_else(|| csv_rows(text), |ale| Ok(ale.rows))?
            .into_iter();
        let mut rows: Vec<Row> = rows.map(|(cells, number)| Row { number, cells }).collect();
        let top = || rows.iter().take(TITLES_MAX).map(|row| &row.cells);
        let width = top().map(|cells| filled(cells)).max().ok_or(Error::Empty)?;
        let header = top().position(|cells| {
            2 * filled(cells) > width
                && can_be_header(cells)
                && cells.iter().any(|cell| is_heading(cell.trim()))
        });
        let header = header.ok_or(Error::Unknown)?;
        let columns = rows[header].cells.iter();
        let columns = columns.map(|cell| cell.trim().to_owned()).collect();
        Ok(Self {
            columns,
            rows: rows.split_off(header + 1),
            encoding_warning: decoded.warning(),
        })
    }

    /// The index of the column `name`. Case, spaces and punctuation are ignored.
    pub fn column(&self, name: &str) -> Option<usize> {
        rows::position(&self.columns, &rows::heading(name))
    }
}

impl Row {
    /// The trimmed text in a column; `None` if it is empty, or if there is no such column.
    pub fn cell(&self, column: impl Into<Option<usize>>) -> Option<&str> {
        rows::cell(&self.cells, column)
    }
}

fn csv_rows(text: &str) -> Result<Vec<(Vec<String>, usize)>, Limit> {
    let (separator, text) = rows::separated(text);
    Splitter::new(separator, Quotes::Enclosing).numbered(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(bytes: impl AsRef<[u8]>) -> Result<Table, Error> {
        Table::parse(bytes.as_ref(), |cell| cell == "Name")
    }

    /// The number and the `Scene` cell of each row.
    fn scenes(table: &Table) -> Vec<(usize, Option<&str>)> {
        let (scene, rows) = (table.column("scene"), table.rows.iter());
        rows.map(|row| (row.number, row.cell(scene))).collect()
    }

    #[test]
    fn an_ale_is_read_line_by_line() {
        let ale = "Heading\rFPS\t25\r\rColumn\rName\tScene\t\r\rData\ra\t\"1, 2\rb\t3\"\t\rc\r";
        let expected = [(8, Some("\"1, 2")), (9, Some("3\"")), (10, None)];
        assert_eq!(scenes(&parse(ale).unwrap()), expected);
        let resaved = "Heading;\nFPS;25\n;\nColumn;\nName;Scene\n;\nData;\na;\"1;2\"\n";
        assert_eq!(scenes(&parse(resaved).unwrap()), [(8, Some("1;2"))]);
    }

    #[test]
    fn a_csv_is_read_as_spreadsheets_save_it() {
        let text = "\u{feff}sep=;\r\nName\r\nName;Scene\r\n;\r\na;\"Tür\r\n2\"\r\nb;'=1\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for table in [parse(text).unwrap(), parse(utf16).unwrap()] {
            assert_eq!(scenes(&table), [(4, Some("Tür\n2")), (5, Some("=1"))]);
            assert_eq!(table.encoding_warning, None);
        }
        let table = parse(b"Name,Scene\na,Die T\xfcr \xf6ffnet sich f\xfcr M\xfcller\n").unwrap();
        assert_eq!(
            scenes(&table),
            [(2, Some("Die Tür öffnet sich für Müller"))]
        );
        assert!(table.encoding_warning.is_some());
    }

    #[test]
    fn other_files_are_refused() {
        assert_eq!(parse("\n,\n"), Err(Error::Empty));
        assert_eq!(parse("a,1\nb,2\n"), Err(Error::Unknown));
        assert!(matches!(parse("PK\x03\x04xl/"), Err(Error::Other { .. })));
    }
}
