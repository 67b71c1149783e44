//! Pure: reads events from tables: our own CSV, NLE exports and hand-typed lists.
//!
//! Columns can be in any order. The header can follow a title or be missing.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::media::FrameRate;
use protocol::sequence::set::{RANGES_MAX, Run};

use super::cells::{Unit, point};
use super::columns::{Column, Role, column};
use super::names::is_file;
use super::range::{Point, Points, Range};
use super::rows::{self, Row, TITLES_MAX, can_be_header, filled, heading, is_total, rows};
use super::{Budget, ClipMarker, Cut, Error, Kind, Limit, List, MarkerPosition, colour, parts};

const IN: &str = "the in point, such as \"In\" or \"Start\"";
const OUT: &str = "the out point, such as \"Out\", \"End\" or \"Duration\"";
/// Normalised headings of a column with ranges such as `1001-1012`.
const FRAME_LISTS: [&str; 3] = ["framerange", "framelist", "cutrange"];
/// Normalised headings of a column with the names of shots.
pub(super) const SHOTS: [&str; 4] = ["shot", "shotname", "shotcode", "shotid"];

/// Number of columns with the same role that are read.
const ALTERNATIVES_MAX: usize = 16;

/// Reads the events of a table.
pub(super) fn read(text: &str, budget: &mut Budget) -> Result<List, Error> {
    let rows = rows(text)?;
    let mut list = List::new(Kind::Table);
    let mut heads = rows.iter().take(TITLES_MAX).map(|row| Head::of(row));
    if let Some((index, head)) = heads.by_ref().enumerate().find(|(_, head)| head.is_one()) {
        let title = rows[..index].first().filter(|row| filled(row) == 1);
        let title = title.and_then(|row| rows::cell(row, 0));
        let title = title.filter(|title| title.starts_with(char::is_alphanumeric));
        list.title = title.map(str::to_owned);
        head.read(&rows[index + 1..], &mut list, budget)?;
    } else {
        let head = Head::guessed(&rows);
        check_no_header(&rows, head.as_ref())?;
        let head = head.ok_or(Error::Unknown)?;
        head.read(&rows, &mut list, budget)?;
    }
    with_unit(&mut list.cuts);
    Ok(list)
}

/// Rejects a table whose header lacks a point. Its columns must not be guessed, because they could
/// hold other times, such as `Record In`.
fn check_no_header(rows: &[Row], guessed: Option<&Head>) -> Result<(), Error> {
    let above = rows.iter().take(TITLES_MAX);
    let above = above.take_while(|row| !row.iter().any(|cell| is_point(cell)));
    for row in above.filter(|row| filled(row) > 1) {
        let head = Head::of(row);
        if head.best(Role::In).is_some() {
            return Err(Error::Column(OUT));
        }
        let is_named = |role| rows::cell(row, guessed.and_then(|head| head.index(role))).is_some();
        if head.best(Role::Out).is_some() || (is_named(Role::In) && is_named(Role::Out)) {
            return Err(Error::Column(IN));
        }
    }
    Ok(())
}

fn is_point(cell: &str) -> bool {
    !matches!(
        point(cell, Unit::Seconds),
        None | Some(Point::Unreadable(_))
    )
}

/// The roles of a table's columns.
#[derive(Debug, Default)]
struct Head {
    /// The best columns come first.
    roles: Vec<(usize, Column)>,
    /// Columns that only our own `csv` has, by name.
    own: BTreeMap<&'static str, usize>,
    /// The column with ranges of frames, which is used if there is none for the in point.
    frame_list: Option<usize>,
    episode: Option<usize>,
    shot: Option<usize>,
    /// See [`Points::is_own_notation`].
    is_own_notation: bool,
    is_guessed: bool,
}

impl Head {
    fn of(row: &[String]) -> Self {
        if !can_be_header(row) {
            return Self::default();
        }

        let headings: Vec<String> = row.iter().map(|cell| heading(cell)).collect();
        let position = |name: &str| headings.iter().position(|it| it == name);
        let own = ["kind", "marker", "colour", "author", "videoid"].into_iter();
        let own = own.chain(["inframenumber", "outframenumber"]);
        let own = own.filter_map(|name| Some((name, position(name)?)));
        let own: BTreeMap<_, _> = own.collect();
        // `Out Frame` is our `out_frame` only if another column shows that the table is an export.
        let has = |name: &str| row.iter().any(|it| it.trim().eq_ignore_ascii_case(name));
        let is_export = has("counting") || own.contains_key("inframenumber");
        let is_own_notation = is_export || has("in_frame") || has("out_frame");
        // In an export, this is the video's description and not the event's name.
        let description = position("description").filter(|_| is_export);
        let roles = row.iter().enumerate();
        let roles = roles.filter(|(index, _)| description != Some(*index));
        let roles = roles.filter(|(index, _)| own.get("videoid") != Some(index));
        let mut ranked: Vec<(usize, Column)> = roles
            .filter_map(|(index, head)| Some((index, column(head)?)))
            .collect();
        ranked.sort_by_key(|(_, column)| Reverse(column.rank));
        let mut roles: Vec<(usize, Column)> = Vec::new();
        for (index, column) in ranked {
            if roles
                .iter()
                .filter(|(_, it)| it.role == column.role)
                .count()
                < ALTERNATIVES_MAX
            {
                roles.push((index, column));
            }
        }

        Self {
            roles,
            own,
            frame_list: FRAME_LISTS.into_iter().find_map(position),
            episode: position("episode"),
            shot: SHOTS.into_iter().find_map(position),
            is_own_notation,
            is_guessed: false,
        }
    }

    /// Whether this is a usable header: it has an in point and an out point or a duration, or the
    /// frame ranges of named shots.
    fn is_one(&self) -> bool {
        let has = |role| self.best(role).is_some();
        if has(Role::In) {
            return has(Role::Out) || has(Role::Duration);
        }
        self.frame_list.is_some() && (has(Role::File) || has(Role::Name))
    }

    /// Guesses the columns of a table without a header: two for the points, and optionally a label
    /// and a file.
    fn guessed(rows: &[Row]) -> Option<Self> {
        let mut widest_first: Vec<&Row> = rows.iter().collect();
        widest_first.sort_by_key(|row| Reverse(row.len()));
        let width = widest_first.first()?.len();
        // A column passes a test if three quarters of its non-empty cells do, because the table may
        // have a title row.
        let all = |column: usize, passes: &dyn Fn(&str) -> bool| {
            let cells = widest_first.iter().map_while(|row| row.get(column));
            let cells: Vec<_> = cells.filter(|cell| !cell.trim().is_empty()).collect();
            let passing = cells.iter().filter(|cell| passes(cell)).count();
            passing > 0 && 4 * passing >= 3 * cells.len()
        };
        let mut points: Vec<usize> = (0..width)
            .filter(|column| all(*column, &is_point))
            .take(3)
            .collect();
        // A first column that counts 1, 2, 3 holds row numbers.
        let numbers = rows.iter().filter_map(|row| rows::cell(row, 0));
        let mut numbers = numbers.filter(|cell| is_point(cell)).zip(1_u64..);
        let is_numbered = points.len() > 2
            && points[0] == 0
            && numbers.all(|(cell, number)| cell.parse() == Ok(number));
        let first = usize::from(is_numbered);
        points.drain(..first);
        let (start, end) = (*points.first()?, *points.get(1)?);
        let mut others = (first..width).filter(|column| ![start, end].contains(column));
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
            is_guessed: true,
            ..Self::default()
        })
    }

    /// The columns with a role, the best one first.
    fn all(&self, role: Role) -> Vec<(usize, Column)> {
        let mut found = self.roles.clone();
        found.retain(|(_, column)| column.role == role);
        found
    }

    fn best(&self, role: Role) -> Option<(usize, Unit)> {
        let (index, column) = *self.roles.iter().find(|(_, it)| it.role == role)?;
        Some((index, column.unit))
    }

    fn index(&self, role: Role) -> Option<usize> {
        self.best(role).map(|(index, _)| index)
    }

    /// Whether a row holds totals or units, or repeats the header.
    fn is_annotation(&self, row: &[String], budget: &mut Budget) -> Result<bool, Limit> {
        let has_digits = row.iter().any(|cell| cell.contains(char::is_numeric));
        let has = |role| rows::cell(row, self.index(role)).is_some();
        let is_units = has(Role::In) && !has(Role::File) && !has(Role::Reel);
        // Without a header, `Total` could be the label of an event.
        if !self.is_guessed && is_total(row) {
            return Ok(true);
        }
        if has_digits || row.len() < 2 {
            return Ok(false);
        }
        if is_units {
            return Ok(true);
        }

        // Recognising a heading takes as long as matching a name.
        for cell in row.iter().filter(|cell| !cell.is_empty()) {
            budget.match_name(cell)?;
        }
        Ok(Self::of(row).is_one())
    }

    fn read(&self, rows: &[Row], list: &mut List, budget: &mut Budget) -> Result<(), Limit> {
        // Users often write a file name only on the first of its rows.
        let mut above: Option<Cut> = None;
        for row in rows {
            if self.is_annotation(row, budget)? {
                list.left_out.rows += 1;
                continue;
            }
            let Some(mut cut) = self.cut(row) else {
                continue;
            };
            if cut.files.is_empty() && cut.reel.is_none() {
                if let Some(above) = &above {
                    cut.files.clone_from(&above.files);
                    if cut.folders.is_empty() {
                        cut.folders.clone_from(&above.folders);
                        cut.card.clone_from(&above.card);
                    }
                    cut.date = cut.date.or_else(|| above.date.clone());
                    cut.episode = cut.episode.or_else(|| above.episode.clone());
                    cut.shot.clone_from(&above.shot);
                    cut.reel.clone_from(&above.reel);
                }
            } else {
                above = Some(cut.clone());
            }
            match self.listed_ranges(row) {
                Some(ranges) => {
                    for range in ranges {
                        list.push(
                            Cut {
                                range,
                                ..cut.clone()
                            },
                            budget,
                        )?;
                    }
                }
                None => list.push(cut, budget)?,
            }
        }
        Ok(())
    }

    fn frame_list_in<'a>(&self, row: &'a [String]) -> Option<&'a str> {
        rows::cell(row, self.frame_list).filter(|_| self.best(Role::In).is_none())
    }

    /// The ranges in a row's frame list, each of which is an event. An event has no step.
    fn listed_ranges(&self, row: &[String]) -> Option<Vec<Range>> {
        let runs = Run::parse_list(self.frame_list_in(row)?);
        let runs = runs.filter(|runs| runs.len() <= RANGES_MAX)?;
        let frame = |number: i64| point(&number.to_string(), Unit::Frames);
        let ranges = runs.iter().map(|run| {
            Range::Points(Points {
                start: frame(run.range.first),
                end: frame(run.range.last),
                ..Points::default()
            })
        });
        Some(ranges.collect())
    }

    /// The in point, out point or duration in a row.
    fn point(&self, row: &[String], role: Role) -> Option<Point> {
        let (index, unit) = self.best(role)?;
        // In our own `csv`, `in_frame` and `out_frame` count from 0 even for an image sequence.
        let numbers = match (role, unit) {
            (Role::In, Unit::Frames) => self.own.get("inframenumber"),
            (Role::Out, Unit::Frames) => self.own.get("outframenumber"),
            _ => None,
        };
        match numbers.and_then(|index| rows::cell(row, *index)) {
            Some(text) => text
                .parse()
                .ok()
                .map(Point::FrameNumber)
                .or_else(|| point(text, unit)),
            None => point(rows::cell(row, index)?, unit),
        }
    }

    fn cut(&self, row: &[String]) -> Option<Cut> {
        let cell = |index: usize| rows::cell(row, index);
        let text = |role| rows::cell(row, self.index(role)).map(str::to_owned);
        let own = |name: &str| self.own.get(name).and_then(|index| cell(*index));
        let is_marker = match own("kind").map(str::to_lowercase).as_deref() {
            Some("marker") => true,
            Some("verdict") => return None,
            _ => false,
        };
        let [start, out, length] =
            [Role::In, Role::Out, Role::Duration].map(|role| self.point(row, role));
        // After a timecode, a duration is more reliable than a frame number.
        let is_mixed = matches!(
            (&start, &out, &length),
            (Some(Point::Timecode(_)), Some(Point::Frame(_)), Some(_))
        );
        let out = out.filter(|_| !is_mixed || self.is_own_notation);
        let is_length = out.is_none() && length.is_some();
        // `read` replaces the points if the frame list is valid.
        let listed = self.frame_list_in(row);
        let points = Points {
            start: start.or_else(|| Some(Point::Unreadable(listed?.to_owned()))),
            end: out.or(length),
            is_length,
            is_end_optional: self.is_guessed,
            is_own_notation: self.is_own_notation,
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
        for (index, _) in [Role::Card, Role::Folder]
            .map(|role| self.all(role))
            .concat()
        {
            let (last, path) = cell(index).map(parts).unwrap_or_default();
            folders.extend(path.into_iter().chain(last));
        }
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
            position: MarkerPosition::In(range.clone()),
        });
        let shot = rows::cell(row, self.shot).and_then(|shot| parts(shot).0);
        Some(Cut {
            shot: shot.filter(|_| files.len() == 1),
            episode: rows::cell(row, self.episode).map(str::to_owned),
            name: name.map(|(name, _)| name.to_owned()),
            files,
            folders,
            reel: text(Role::Reel),
            card: text(Role::Card).and_then(|card| parts(&card).0),
            date: text(Role::Date),
            video_id: own("videoid").map(str::to_owned),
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
