//! Pure: reads LUTs from `.cube` files as Adobe, Iridas and Resolve define them.
//!
//! A file holds a curve for each channel (1D LUT), a grid of colours (3D LUT), or both, in which
//! case the curves are applied first. The sources are Adobe's "Cube LUT Specification" 1.0 and, for
//! Resolve, the description in `FileFormatResolveCube.cpp` of `OpenColorIO`.

mod table;
mod write;

use protocol::format_level::FormatLevel;
use protocol::preset::{Lut, LutInput};

use crate::text;
use table::{Colour, Curves, Domain, Grid, Table};

pub use write::write;

/// Why a `.cube` file cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Text(#[from] text::Error),
    #[error("it has no LUT_3D_SIZE or LUT_1D_SIZE line before the table data")]
    NoSize,
    #[error("the size on line {line} must be between {least} and {most}")]
    Size {
        line: usize,
        least: usize,
        most: usize,
    },
    #[error("line {0} must contain three numbers")]
    Numbers(usize),
    #[error("line {0} is not a valid input range")]
    Range(usize),
    #[error("it has {found} data rows instead of {expected}")]
    Rows { expected: usize, found: usize },
    #[error(transparent)]
    Lut(#[from] protocol::preset::Error),
}

/// Largest grid that Resolve reads, in points on each axis.
const GRID_SIZE_MAX: usize = 129;

/// Longest curve that Resolve reads, in points.
const CURVE_SIZE_MAX: usize = 300_000;

/// Maximum number of lines: enough for the largest LUT with a blank line after each row.
const LINES_MAX: usize = 5_000_000;

/// Parses a LUT into a grid of at most `size_max` points per axis. `name` is used if the file has
/// no title.
///
/// A 3D LUT is used unchanged if it is small enough, and if all channels have one domain that
/// includes 0 to 1. Any other LUT is resampled onto a grid of `size_max` points.
///
/// # Errors
/// The input is not a valid `.cube` file.
pub fn parse(bytes: impl AsRef<[u8]>, name: &str, size_max: u8) -> Result<Lut, Error> {
    parse_with_range(bytes.as_ref(), name, size_max, FormatLevel::NEWEST).map(|(lut, _)| lut)
}

/// Like [`parse`], for a cluster at `level`. Also returns whether the file's input range goes far
/// above 1, as that of a shaper for linear light does. The result then covers only 0 to 1.
///
/// # Errors
/// The input is not a valid `.cube` file.
pub fn parse_with_range(
    bytes: &[u8],
    name: &str,
    size_max: u8,
    level: FormatLevel,
) -> Result<(Lut, bool), Error> {
    let text = text::decode(bytes)?.text;
    text::check_lines(&text, LINES_MAX)?;
    let (title, table) = read(&text)?;
    let name = clean_name(title.as_deref().unwrap_or(name));
    let is_linear = table.input().is_none();
    let input = table.input().filter(|_| level.has_lut_inputs());
    let input = input.unwrap_or_default();

    let (size, table) = table.sampled(usize::from(size_max), input.levels(true).into());
    let lut = Lut {
        name: name.unwrap_or_else(|| "look".to_owned()),
        size: u8::try_from(size).expect("at most size_max"),
        input,
        table,
    };
    lut.check()?;
    Ok((lut, is_linear))
}

/// Makes `text` a valid name of a LUT; `None` if it is blank.
pub fn clean_name(text: &str) -> Option<String> {
    let name: String = text.chars().filter(|c| !c.is_control()).take(100).collect();
    Some(name.trim().to_owned()).filter(|name| !name.is_empty())
}

/// The header: the keyword lines that precede the table data.
#[derive(Debug, Default)]
struct Head {
    title: Option<String>,
    curve_size: Option<usize>,
    grid_size: Option<usize>,
    curve_domain: Domain,
    grid_domain: Domain,
    /// Resolve's flags for a table in which black and white are the code values 64 and 940.
    has_video_input: bool,
    has_video_output: bool,
}

impl Head {
    /// The number of data rows that the sizes call for.
    fn rows(&self) -> usize {
        self.curve_size.unwrap_or(0) + self.grid_size.map_or(0, |size| size.pow(3))
    }

    /// Reads a line that begins with a keyword.
    fn read(&mut self, line: &str, number: usize) -> Result<(), Error> {
        let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let rest = rest.trim();
        let size = |most: usize| {
            let size = rest.parse().ok().filter(|size| (2..=most).contains(size));
            size.ok_or(Error::Size {
                line: number,
                least: 2,
                most,
            })
        };
        let colour = || colour(rest).ok_or(Error::Range(number));
        let range = || {
            let mut words = rest.split_whitespace().map(self::number);
            match (words.next(), words.next(), words.next()) {
                (Some(Some(least)), Some(Some(most)), None) if least < most => Ok(Domain {
                    least: [least; 3],
                    most: [most; 3],
                }),
                _ => Err(Error::Range(number)),
            }
        };
        match word.to_ascii_uppercase().as_str() {
            "TITLE" => self.title = Some(rest.trim_matches('"').to_owned()),
            "LUT_1D_SIZE" => self.curve_size = Some(size(CURVE_SIZE_MAX)?),
            "LUT_3D_SIZE" => self.grid_size = Some(size(GRID_SIZE_MAX)?),
            "DOMAIN_MIN" => {
                self.curve_domain.least = colour()?;
                self.grid_domain.least = self.curve_domain.least;
            }
            "DOMAIN_MAX" => {
                self.curve_domain.most = colour()?;
                self.grid_domain.most = self.curve_domain.most;
            }
            "LUT_1D_INPUT_RANGE" => self.curve_domain = range()?,
            "LUT_3D_INPUT_RANGE" => self.grid_domain = range()?,
            "LUT_IN_VIDEO_RANGE" => self.has_video_input = true,
            "LUT_OUT_VIDEO_RANGE" => self.has_video_output = true,
            // Skip other vendor-specific keywords, as other readers do.
            _ => {}
        }
        Ok(())
    }
}

/// Parses a file into its title and its table.
fn read(text: &str) -> Result<(Option<String>, Table), Error> {
    let mut head = Head::default();
    let mut rows: Vec<Colour> = Vec::new();
    let mut found = 0;
    for (line, number) in text.lines().zip(1..) {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let is_word = line.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
        if is_word && rows.is_empty() {
            head.read(line, number)?;
            continue;
        }
        if head.curve_size.is_none() && head.grid_size.is_none() {
            return Err(Error::NoSize);
        }
        found += 1;
        // The first surplus row is parsed too, because it may be a misplaced keyword.
        if rows.len() <= head.rows() {
            let row = line.split('#').next().unwrap_or_default();
            rows.push(colour(row).ok_or(Error::Numbers(number))?);
        }
    }
    let curve_rows = head.curve_size.unwrap_or(0);
    let expected = head.rows();
    if expected == 0 {
        return Err(Error::NoSize);
    }
    if found != expected {
        return Err(Error::Rows { expected, found });
    }
    if !(head.curve_domain.is_valid() && head.grid_domain.is_valid()) {
        let line = text.lines().position(|line| line.contains("DOMAIN_"));
        return Err(Error::Range(line.unwrap_or_default() + 1));
    }
    if head.has_video_input {
        let first = match head.curve_size {
            Some(_) => &mut head.curve_domain,
            None => &mut head.grid_domain,
        };
        (first.least, first.most) = (video_levels(first.least), video_levels(first.most));
    }
    if head.has_video_output {
        let last = head.grid_size.map_or(0, |_| curve_rows);
        for row in &mut rows[last..] {
            *row = video_levels(*row);
        }
    }

    let grid = rows.split_off(curve_rows);
    let table = Table {
        curves: head.curve_size.map(|_| Curves {
            domain: head.curve_domain,
            rows,
        }),
        grid: head.grid_size.map(|size| Grid {
            domain: head.grid_domain,
            size,
            points: grid,
        }),
    };
    Ok((head.title, table))
}

/// Converts limited-range code values, divided by 1023, to levels.
fn video_levels(codes: Colour) -> Colour {
    let Domain { least, most } = LutInput::LIMITED_CODES.into();
    codes.map(|code| least[0] + (most[0] - least[0]) * code)
}

/// Parses exactly three numbers.
fn colour(text: &str) -> Option<Colour> {
    let mut words = text.split_whitespace().map(number);
    let colour = [words.next()??, words.next()??, words.next()??];
    words.next().is_none().then_some(colour)
}

/// Parses a finite number. Accepts a decimal comma, which some tools write depending on the locale.
fn number(word: &str) -> Option<f32> {
    let number = word
        .parse::<f32>()
        .or_else(|_| word.replace(',', ".").parse())
        .ok()?;
    number.is_finite().then_some(number)
}

#[cfg(test)]
mod tests;
