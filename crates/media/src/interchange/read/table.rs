//! Pure: reads events from tables: our own CSV, NLE exports and hand-typed lists.
//!
//! Columns can be in any order. The header can follow a title or be missing.

use std::collections::BTreeMap;

use protocol::media::FrameRate;

use super::cells::{Unit, point};
use super::columns::{Column, Role, column};
use super::names::is_file;
use super::range::{Point, Points, Range};
use super::rows::{rows, without_apostrophe};
use super::{ClipMarker, Cut, Kind, List, MarkerPosition, colour, parts};

/// Number of rows searched for the header, which can follow a title.
const TITLES_MAX: usize = 20;

/// Reads the events of a table; `None` if the text is not such a table.
pub(super) fn read(text: &str) -> Option<List> {
    let rows: Vec<Vec<String>> = rows(text)
        .filter(|row| row.iter().any(|cell| !cell.trim().is_empty()))
        .collect();
    let mut list = List::new(Kind::Table);
    let mut heads = rows.iter().take(TITLES_MAX).map(|row| Head::of(row));
    if let Some((index, head)) = heads.by_ref().enumerate().find(|(_, head)| head.is_one()) {
        let title = rows[..index].first().filter(|row| filled(row) == 1);
        let title = title.map(|row| row[0].trim());
        let title = title.filter(|title| title.starts_with(char::is_alphanumeric));
        list.title = title.map(str::to_owned);
        head.read(&rows[index + 1..], &mut list);
    } else {
        let head = Head::guessed(&rows)?;
        head.read(&rows, &mut list);
    }
    with_unit(&mut list.cuts);
    Some(list)
}

fn filled(row: &[String]) -> usize {
    row.iter().filter(|cell| !cell.trim().is_empty()).count()
}

/// The roles of a table's columns.
#[derive(Debug, Default)]
struct Head {
    roles: Vec<(usize, Column)>,
    /// Columns that only our own `csv` has, by name.
    own: BTreeMap<&'static str, usize>,
}

impl Head {
    fn of(row: &[String]) -> Self {
        let roles = row.iter().enumerate();
        let own = ["kind", "marker", "colour", "author"].into_iter();
        let own = own.filter_map(|name| {
            let index = row.iter().position(|cell| cell.trim() == name)?;
            Some((name, index))
        });
        Self {
            roles: roles
                .filter_map(|(index, head)| Some((index, column(head)?)))
                .collect(),
            own: own.collect(),
        }
    }

    /// Whether this is a usable header: it has an in point, and an out point or a duration.
    fn is_one(&self) -> bool {
        let has = |role| self.best(role).is_some();
        has(Role::In) && (has(Role::Out) || has(Role::Duration))
    }

    /// Guesses the columns of a table without a header: two for the points, and optionally a label
    /// and a file.
    fn guessed(rows: &[Vec<String>]) -> Option<Self> {
        let width = rows.iter().map(Vec::len).max()?;
        // A column passes a test if three quarters of its non-empty cells do, because the table may
        // have a title row.
        let all = |column: usize, passes: &dyn Fn(&str) -> bool| {
            let cells = rows.iter().filter_map(|row| row.get(column));
            let cells: Vec<_> = cells.filter(|cell| !cell.trim().is_empty()).collect();
            let passing = cells.iter().filter(|cell| passes(cell)).count();
            passing > 0 && 4 * passing >= 3 * cells.len()
        };
        let is_point = |cell: &str| {
            let point = point(cell, Unit::Seconds);
            !matches!(point, None | Some(Point::Unreadable(_)))
        };
        let mut points = (0..width).filter(|column| all(*column, &is_point));
        let (start, end) = (points.next()?, points.next()?);
        let mut others = (0..width).filter(|column| ![start, end].contains(column));
        let file = others.clone().find(|column| all(*column, &is_file));
        let label = others.find(|column| Some(*column) != file);
        let roles = [
            (Some(start), Role::In),
            (Some(end), Role::Out),
            (file, Role::File),
            (label, Role::Name),
        ];
        let roles = roles.into_iter().filter_map(|(index, role)| {
            // Tables without a header give times in seconds.
            let column = Column {
                role,
                // This rank keeps a label from being treated as a file name.
                rank: 2,
                unit: Unit::Seconds,
            };
            Some((index?, column))
        });
        Some(Self {
            roles: roles.collect(),
            own: BTreeMap::new(),
        })
    }

    /// The columns with a role, the best one first.
    fn all(&self, role: Role) -> Vec<(usize, Column)> {
        let mut found = self.roles.clone();
        found.retain(|(_, column)| column.role == role);
        found.sort_by_key(|(_, column)| std::cmp::Reverse(column.rank));
        found
    }

    fn best(&self, role: Role) -> Option<(usize, Unit)> {
        let (index, column) = self.all(role).into_iter().next()?;
        Some((index, column.unit))
    }

    fn read(&self, rows: &[Vec<String>], list: &mut List) {
        // Users often write a file name only on the first of its rows.
        let mut above: Option<Cut> = None;
        for row in rows {
            let Some(mut cut) = self.cut(row) else {
                continue;
            };
            if cut.files.is_empty() && cut.reel.is_none() {
                if let Some(above) = &above {
                    cut.files.clone_from(&above.files);
                    cut.folders.clone_from(&above.folders);
                    cut.reel.clone_from(&above.reel);
                }
            } else {
                above = Some(cut.clone());
            }
            list.cuts.push(cut);
        }
    }

    fn cut(&self, row: &[String]) -> Option<Cut> {
        let cell = |index: usize| {
            let cell = without_apostrophe(row.get(index)?).trim();
            (!cell.is_empty()).then_some(cell)
        };
        let own = |name: &str| self.own.get(name).and_then(|index| cell(*index));
        let is_marker = match own("kind") {
            Some("marker") => true,
            Some("verdict") => return None,
            _ => false,
        };
        let at = |role| {
            self.best(role)
                .and_then(|(index, unit)| point(cell(index)?, unit))
        };
        let (start, out, length) = (at(Role::In), at(Role::Out), at(Role::Duration));
        let is_length = out.is_none() && length.is_some();
        let points = Points {
            start,
            end: out.or(length),
            is_length,
            per_second: self
                .best(Role::Rate)
                .and_then(|(index, _)| rate(cell(index)?)),
            speed: None,
        };
        let mut files = Vec::new();
        let mut folders = Vec::new();
        for (index, _) in self.all(Role::File) {
            let (name, path) = cell(index).map(parts).unwrap_or_default();
            files.extend(name.filter(|name| !files.contains(name)));
            folders.extend(path);
        }
        let cards = self.all(Role::Card);
        folders.extend(
            cards
                .iter()
                .filter_map(|(index, _)| cell(*index))
                .map(str::to_owned),
        );
        let names = self.all(Role::Name);
        let mut names = names.iter();
        let name = names.find_map(|(index, column)| Some((cell(*index)?, column.rank)));
        // A `Name` column can hold the file name, but a `Title` column normally does not.
        let is_of_file = |rank: u8, name: &str| is_file(name) || (rank == 1 && files.is_empty());
        if let Some((name, rank)) = name
            && is_of_file(rank, name)
            && !files.iter().any(|file| file == name)
        {
            files.push(name.to_owned());
        }
        if points.start.is_none() && points.end.is_none() && files.is_empty() {
            return None;
        }
        // Skip a title or free-text line in a table without a header.
        if row.len() == 1 && points.unreadable().is_some() {
            return None;
        }
        let range = Range::Points(points);
        let marker = is_marker.then(|| ClipMarker {
            text: own("marker").unwrap_or_default().to_owned(),
            author: own("author").unwrap_or_default().to_owned(),
            colour: colour(own("colour").unwrap_or_default()),
            place: MarkerPosition::In(range.clone()),
        });
        let reel = self.best(Role::Reel).and_then(|(index, _)| cell(index));
        Some(Cut {
            name: name.map(|(name, _)| name.to_owned()),
            files,
            folders,
            reel: reel.map(str::to_owned),
            range,
            markers: marker.into_iter().collect(),
            is_marker,
            ..Cut::default()
        })
    }
}

/// Parses a rate such as `29.97` or `30000/1001` into its nominal timecode rate.
pub(super) fn rate(text: &str) -> Option<u32> {
    let number = text.to_ascii_lowercase().replace(',', ".");
    let number = number
        .trim_end_matches("fps")
        .trim_end_matches(['p', 'i'])
        .trim();
    let rate = FrameRate::parse(number)?;
    Some(rate.num().div_ceil(rate.den()))
}

/// Treats whole numbers as seconds, without raising a doubt, if other points have decimals.
fn with_unit(cuts: &mut [Cut]) {
    let is_time = |point: &Option<Point>| matches!(point, Some(Point::Time { text, .. }) if !text.contains(':'));
    let has_times = cuts.iter().any(|cut| match &cut.range {
        Range::Points(points) => is_time(&points.start) || is_time(&points.end),
        Range::Frames { .. } => false,
    });
    if !has_times {
        return;
    }
    for cut in cuts {
        let Range::Points(points) = &mut cut.range else {
            continue;
        };
        for point in [&mut points.start, &mut points.end].into_iter().flatten() {
            if let Point::Number(number) = point {
                *point = Point::Time {
                    text: number.to_string(),
                    us: number.saturating_mul(1_000_000),
                };
            }
        }
    }
}
