//! Pure: sorts the files of a folder into sequences and other files.
//!
//! `cases.json` has examples.

use std::collections::BTreeMap;

use super::subframes::Subframes;
use super::{Parts, Pattern, SEPARATORS, format_of, is_padded};
use crate::sequence::{Format, FrameNumber};

/// The first word in the names that cameras, phones, scanners and screenshot tools give to files.
const PHOTO_WORDS: [&str; 24] = [
    "img",
    "mg",
    "dsc",
    "dscf",
    "dscn",
    "dsci",
    "dji",
    "gopr",
    "pxl",
    "mvimg",
    "imgp",
    "cimg",
    "pict",
    "sam",
    "pano",
    "photo",
    "picture",
    "scan",
    "page",
    "slide",
    "screenshot",
    "screen",
    "whatsapp",
    "vlcsnap",
];
/// Words that mark a JPEG file as rendered.
const RENDER_WORDS: [&str; 4] = ["frame", "render", "playblast", "comp"];
/// Number of frames that make a sequence of names such as `sh010_0001.png`.
const SEVERAL: usize = 8;
/// Number of evenly spaced frames that make a sequence of names such as `take_1.png`.
const MANY: usize = 48;

/// Whether more frames can arrive in a folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Arrival {
    /// A render folder. The first frame is alone, so a typical name is enough.
    Live,
    /// Files that a user selected. PNG, TIFF and JPEG files also have to be numerous enough.
    Finished,
}

/// The frames of one sequence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    pub pattern: Pattern,
    /// In ascending order.
    pub numbers: Vec<FrameNumber>,
}

/// The result of [`group`].
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Grouped<'a> {
    /// Sorted by pattern.
    pub sequences: Vec<Group>,
    /// The names that are not frames, sorted.
    pub others: Vec<&'a str>,
}

/// Groups the file names of one folder. A name that matches one of the `explicit` patterns, which
/// a user typed or an existing sequence has, always belongs to that pattern.
pub fn group<'a>(
    folder: &str,
    names: impl IntoIterator<Item = &'a str>,
    explicit: &[Pattern],
    arrival: Arrival,
) -> Grouped<'a> {
    let mut sequences: BTreeMap<Pattern, Vec<FrameNumber>> = BTreeMap::new();
    let mut matched = vec![Vec::new(); explicit.len()];
    let mut families: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let mut others = Vec::new();
    let names: Vec<&'a str> = names.into_iter().collect();
    let subframes = Subframes::among(&names);
    for name in names {
        let mut patterns = explicit.iter().zip(&mut matched);
        if let Some((number, all)) = patterns.find_map(|(it, all)| Some((it.number_of(name)?, all)))
        {
            all.push(number);
        } else if let Some(parts) = Parts::of(name).filter(|_| !is_temporary(name)) {
            let parts = subframes.parts(name).unwrap_or(parts);
            let family = families.entry((parts.prefix, parts.suffix)).or_default();
            family.push((name, parts));
        } else {
            others.push(name);
        }
    }
    sequences.extend(
        explicit
            .iter()
            .cloned()
            .zip(matched)
            .filter(|it| !it.1.is_empty()),
    );
    for (padding, files) in families.into_values().flat_map(split_by_padding) {
        let pattern = files[0].1.pattern(padding);
        let mut numbers: Vec<_> = files.iter().map(|it| it.1.number).collect();
        numbers.sort_unstable();
        if is_sequence(folder, &pattern, &numbers, arrival) {
            sequences.insert(pattern, numbers);
        } else {
            others.extend(files.iter().map(|it| it.0));
        }
    }
    others.sort_unstable();
    let sequences = sequences.into_iter().map(|(pattern, mut numbers)| {
        numbers.sort_unstable();
        Group { pattern, numbers }
    });
    Grouped {
        sequences: sequences.collect(),
        others,
    }
}

type File<'a> = (&'a str, Parts<'a>);

/// Numbers with leading zeros show their padding. The others join the widest padding that fits.
fn split_by_padding(family: Vec<File<'_>>) -> BTreeMap<u8, Vec<File<'_>>> {
    let (padded, mut plain): (Vec<_>, Vec<_>) =
        family.into_iter().partition(|it| is_padded(it.1.text));
    let mut groups: BTreeMap<u8, Vec<_>> = BTreeMap::new();
    for file in padded {
        let padding = file.1.likely_padding();
        groups.entry(padding).or_default().push(file);
    }
    plain.sort_by_key(|it| it.1.text.len());
    for file in plain {
        let mut paddings = groups.keys().copied();
        let fitting = paddings.rfind(|it| usize::from(*it) <= file.1.text.len());
        let padding = fitting.unwrap_or_else(|| file.1.likely_padding());
        groups.entry(padding).or_default().push(file);
    }
    groups
}

/// Hidden files, and files that a renderer renames when it has finished them.
fn is_temporary(name: &str) -> bool {
    let mut words = name.rsplit(['.', '_']).skip(1).take(1);
    let marks = ["tmp", "temp", "part", "partial", "lock"];
    name.starts_with(['.', '~'])
        || words.any(|word| marks.iter().any(|it| word.eq_ignore_ascii_case(it)))
}

fn is_sequence(folder: &str, pattern: &Pattern, numbers: &[FrameNumber], arrival: Arrival) -> bool {
    let format = format_of(&pattern.suffix);
    if matches!(format, Some(Format::Exr | Format::Dpx)) {
        return true;
    }
    let prefix = pattern.prefix.to_ascii_lowercase();
    let words = prefix.split(|it: char| !it.is_ascii_alphabetic());
    let words: Vec<_> = words.filter(|it| !it.is_empty()).collect();
    let is_dotted = prefix.ends_with('.') && pattern.padding >= 3;
    let is_on_card = folder
        .split(['/', '\\'])
        .any(|it| it.eq_ignore_ascii_case("dcim"));
    let is_photo = words.first().is_some_and(|it| PHOTO_WORDS.contains(it)) || has_date(&prefix);
    // Years, and dates such as 20240131.
    let is_date = |it: &FrameNumber| matches!(it, 1900..2100 | 19_000_000..);
    if is_on_card || (is_photo && !(is_dotted && pattern.padding >= 4)) {
        return false;
    }
    let is_rendered = words.iter().any(|it| RENDER_WORDS.contains(it))
        || pattern.version("").is_some() && prefix.ends_with(SEPARATORS);
    // Photos are usually exported as `Wedding-0001.jpg`, often hundreds in a row.
    if format == Some(Format::Jpeg) && !is_dotted && !is_rendered {
        return false;
    }
    let is_typical = is_dotted || pattern.padding >= 4 || (is_rendered && pattern.padding >= 3);
    if is_typical && !numbers.iter().all(is_date) {
        return arrival == Arrival::Live || numbers.len() >= if is_dotted { 2 } else { SEVERAL };
    }
    let steps = numbers.windows(2).map(|it| it[1] - it[0]);
    let is_even = |step| steps.clone().filter(|it| *it == step).count() * 10 >= numbers.len() * 9;
    numbers.len() >= MANY && numbers[0] < 19_000_000 && (is_even(1) || is_even(2))
}

/// Whether the text has a date such as `20240131` or `2024-01-31`, or ends in the start of one.
fn has_date(text: &str) -> bool {
    let runs = text.split(|it: char| !it.is_ascii_digit());
    let runs: Vec<_> = runs.filter(|it| !it.is_empty()).collect();
    runs.iter().enumerate().any(|(at, run)| {
        let has_month = runs.get(at + 1).is_some_and(|it| it.len() == 2);
        (run.starts_with("19") || run.starts_with("20"))
            && (run.len() == 8 || (run.len() == 4 && has_month))
    })
}
