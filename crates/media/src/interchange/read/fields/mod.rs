//! Pure: plans the import of videos' fields from a CSV or an ALE.

mod matching;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use api_types::library::field_import::{
    FieldImport, FieldImportColumn, FieldImportOutcome as Outcome, FieldImportRow, FieldImportVideo,
};
use protocol::fields::{self, Changes, Fields, label};
use protocol::id::VideoId;
use protocol::name::folded;
use protocol::name::mentions::Mentions;

pub use self::matching::Video;
use self::matching::{Key, Matcher};
use super::rows::TOO_MANY_ROWS;
use super::{Budget, Limit};
use crate::interchange::table::{Row, Table};

/// Maximum number of rows, and of matches in total.
const FIELD_ROWS_MAX: usize = 10_000;

/// Maximum number of values in the imported columns.
const FIELD_VALUES_MAX: usize = 400_000;

/// Maximum number of videos that are listed for an ambiguous row.
const LISTED_MAX: usize = 10;

/// The columns of an ALE that describe the media file.
const ALE_COLUMNS: [&str; 5] = ["start", "end", "duration", "tracks", "fps"];

/// The user's choices for an import.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// The columns to import, each as `HEADING` or `HEADING=FIELD`; empty for the default ones.
    pub columns: Vec<String>,
    /// Whether a row that matches several videos applies to all of them.
    pub all_matches: bool,
}

/// What an import does.
#[derive(Debug, Clone)]
pub struct Plan {
    pub report: FieldImport,
    /// The values that differ from the videos' current ones.
    pub changes: BTreeMap<VideoId, Changes>,
    /// The labels of the imported fields, by name.
    pub labels: Changes,
}

/// Why a file can't be imported, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    File(super::Error),
    #[error(
        "it is not a CSV or an ALE with a column that identifies the videos, such as Name, File, Shot, Reel, Folder or Video ID"
    )]
    NoKey,
    #[error("it has no column {0:?}")]
    NoColumn(String),
    #[error("the column {0:?} needs a valid field name of its own; choose one with HEADING=FIELD")]
    FieldName(String),
    #[error("it has more than {FIELD_ROWS_MAX} rows or matches; split it")]
    TooMany,
    #[error("it has more than {FIELD_VALUES_MAX} values; split it, or choose fewer columns")]
    TooManyValues,
    #[error(transparent)]
    Limit(#[from] Limit),
}

/// Matches the rows of a file to the videos that `select` returns.
///
/// # Errors
/// The file is not a table that refers to videos, is too large, or doesn't fit `options`.
pub fn plan(
    bytes: &[u8],
    select: &dyn Fn(&Mentions) -> Vec<Video>,
    options: &Options,
) -> Result<Plan, Error> {
    let table = Table::parse(bytes, |text| Key::of(text).is_some());
    let table = table.map_err(|error| match error {
        super::Error::Unknown => Error::NoKey,
        super::Error::Limit(TOO_MANY_ROWS) => Error::TooMany,
        error => Error::File(error),
    })?;
    if table.rows.len() > FIELD_ROWS_MAX {
        return Err(Error::TooMany);
    }
    let mut warnings = Vec::from_iter(table.encoding_warning.clone());
    let is_used = |column: &usize| table.rows.iter().any(|row| row.cell(*column).is_some());
    let used: Vec<usize> = (0..table.columns.len()).filter(is_used).collect();
    let names = if options.columns.is_empty() {
        default_columns(&table, &used, &mut warnings)
    } else {
        chosen_columns(&table, options)?
    };
    let labels = labels(&table, &names, options);
    let headings = Headings::new(&names, &labels);

    let videos = select(&Matcher::new(&table, &[]).mentions(&table.rows)?);
    let matcher = Matcher::new(&table, &videos);
    let mut rows = Vec::new();
    // The positions in `rows` of each matched video's rows.
    let mut rows_of: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    let mut matches = 0;
    let mut value_count = 0;
    let mut budget = Budget::default();
    // Each row is freed as the report grows.
    for row in table.rows {
        matcher.count_names(&row, &mut budget)?;
        let (name, found) = matcher.find(&row);
        let (outcome, reason, found) = match found {
            Err(reason) => (Outcome::Unmatched, Some(reason.to_owned()), Vec::new()),
            Ok(mut found) if found.len() > 1 && !options.all_matches => {
                let reason = format!("{} videos match", found.len());
                found.truncate(LISTED_MAX);
                (Outcome::Ambiguous, Some(reason), found)
            }
            Ok(found) => {
                matches += found.len();
                for video in &found {
                    rows_of.entry(*video).or_default().push(rows.len());
                }
                (Outcome::Unchanged, None, found)
            }
        };
        if matches > FIELD_ROWS_MAX {
            return Err(Error::TooMany);
        }
        let values = values(&row, &names);
        value_count += values.len();
        if value_count > FIELD_VALUES_MAX {
            return Err(Error::TooManyValues);
        }
        let listed = found
            .iter()
            .map(|video| listed(&videos[*video], &headings, &values));
        rows.push(FieldImportRow {
            row: row.number as u64,
            name: name.to_owned(),
            outcome,
            reason,
            videos: listed.collect(),
            values,
        });
    }
    for own in rows_of.values() {
        skip_contradictions(&mut rows, own);
    }
    let changes: BTreeMap<VideoId, Changes> = rows_of
        .iter()
        .map(|(video, own)| (&videos[*video], own))
        .map(|(video, own)| (video.id, changes(video, &headings, &mut rows, own)))
        .filter(|(_, changes)| !changes.is_empty())
        .collect();
    let columns = used.iter().map(|column| FieldImportColumn {
        heading: table.columns[*column].clone(),
        field: names.get(column).cloned(),
    });
    let report = FieldImport {
        changed_videos: changes.len() as u64,
        columns: columns.collect(),
        rows,
        warnings,
    };
    Ok(Plan {
        report,
        changes,
        labels,
    })
}

/// The field names by column, except for columns that repeat what a video already has.
fn default_columns(
    table: &Table,
    used: &[usize],
    warnings: &mut Vec<String>,
) -> BTreeMap<usize, String> {
    let mut names = BTreeMap::new();
    for &index in used {
        let heading = &table.columns[index];
        let (key, name) = (Key::of(heading), field_name(heading));
        if matches!(key, Some(Key::Id | Key::File | Key::Name | Key::Folder))
            || ALE_COLUMNS.contains(&name.as_str())
        {
            continue;
        }
        if let Err(error) = add_column(&mut names, index, heading, name) {
            warnings.push(format!("Not imported: {error}."));
        }
    }
    names
}

fn chosen_columns(table: &Table, options: &Options) -> Result<BTreeMap<usize, String>, Error> {
    let mut names = BTreeMap::new();
    for text in options.columns.iter().map(String::as_str) {
        let (heading, name) = text.split_once('=').unwrap_or((text, text));
        let heading = heading.trim();
        // `Camera` and `Camera #` are equal without their punctuation.
        let exact = table.columns.iter().position(|it| it == heading);
        let index = exact.or_else(|| table.column(heading));
        let index = index.ok_or_else(|| Error::NoColumn(heading.to_owned()))?;
        add_column(&mut names, index, heading, field_name(name))?;
    }
    Ok(names)
}

fn field_name(heading: &str) -> String {
    if label::parse(heading).is_ok() {
        label::name_for(heading)
    } else {
        label::slug(heading)
    }
}

fn add_column(
    names: &mut BTreeMap<usize, String>,
    index: usize,
    heading: &str,
    name: String,
) -> Result<(), Error> {
    if fields::check_name(&name).is_err() || names.values().any(|other| *other == name) {
        return Err(Error::FieldName(heading.to_owned()));
    }
    names.insert(index, name);
    Ok(())
}

/// Each field's label is the text that its name was derived from.
fn labels(table: &Table, names: &BTreeMap<usize, String>, options: &Options) -> Changes {
    let labels = names.iter().filter_map(|(column, name)| {
        let text = options
            .columns
            .iter()
            .filter_map(|choice| Some(choice.split_once('=')?.1))
            .find(|text| field_name(text) == *name)
            .unwrap_or(table.columns[*column].as_str());
        let label = label::parse(text).ok().filter(|label| label != name)?;
        Some((name.clone(), Some(label)))
    });
    labels.collect()
}

/// Matches the imported columns to fields whose labels have been edited.
struct Headings {
    names: BTreeSet<String>,
    /// The columns' field names by folded label.
    by_label: BTreeMap<String, String>,
}

impl Headings {
    fn new(names: &BTreeMap<usize, String>, labels: &Changes) -> Self {
        let by_label = labels
            .iter()
            .filter_map(|(name, label)| Some((folded(label.as_deref()?), name.clone())));
        Self {
            names: names.values().cloned().collect(),
            by_label: by_label.collect(),
        }
    }

    /// The fields of `video` that columns refer to by label, by the columns' field names. A field
    /// that another column refers to by name is left out, so that no field gets two values.
    fn aliases(&self, video: &Video) -> BTreeMap<String, String> {
        let mut aliases = BTreeMap::new();
        for (own, label) in &video.field_labels {
            if !self.names.contains(own)
                && let Some(name) = self.by_label.get(&folded(label))
            {
                aliases.insert(name.clone(), own.clone());
            }
        }

        // An unlabelled field with the column's name takes precedence.
        aliases.retain(|name, _| {
            !video.fields.contains_key(name) || video.field_labels.contains_key(name)
        });
        aliases
    }
}

/// The values of a row. A field is one line, so line breaks in a cell become spaces.
fn values(row: &Row, names: &BTreeMap<usize, String>) -> Fields {
    let cells = names.iter().filter_map(|(column, name)| {
        let text = row.cell(*column)?.replace(char::is_control, " ");
        let text = text.trim();
        (!text.is_empty()).then(|| (name.clone(), text.to_owned()))
    });
    cells.collect()
}

fn listed(video: &Video, headings: &Headings, values: &Fields) -> FieldImportVideo {
    let mut replaced = video.fields.clone();
    for (name, own) in headings.aliases(video) {
        if let Some(old) = replaced.remove(&own) {
            replaced.insert(name, old);
        }
    }
    replaced.retain(|name, old| values.get(name).is_some_and(|new| *new != *old));

    FieldImportVideo {
        video_id: video.id,
        filename: video.filename.clone(),
        replaced,
    }
}

/// Marks the rows `own` of one video as ambiguous if they have different values for a field.
fn skip_contradictions(rows: &mut [FieldImportRow], own: &[usize]) {
    let mut seen: BTreeMap<&String, (&String, u64)> = BTreeMap::new();
    let reason = own.iter().map(|index| &rows[*index]).find_map(|row| {
        row.values.iter().find_map(|(name, value)| {
            let (other, first) = *seen.entry(name).or_insert((value, row.row));
            let second = row.row;
            (other != value).then(|| {
                format!("rows {first} and {second} match the same video, but differ in {name}")
            })
        })
    });
    if let Some(reason) = reason {
        for index in own {
            rows[*index].outcome = Outcome::Ambiguous;
            rows[*index].reason = Some(reason.clone());
        }
    }
}

/// Collects the new values of `video` from its rows `own`, and sets their outcomes.
fn changes(
    video: &Video,
    headings: &Headings,
    rows: &mut [FieldImportRow],
    own: &[usize],
) -> Changes {
    let aliases = headings.aliases(video);
    let mut changes = Changes::new();
    for index in own {
        let row = &mut rows[*index];
        let new: Changes = row
            .values
            .iter()
            .map(|(name, value)| (aliases.get(name).unwrap_or(name), value))
            .filter(|(name, value)| video.fields.get(*name) != Some(*value))
            .map(|(name, value)| (name.clone(), Some(value.clone())))
            .collect();
        if row.reason.is_some() || new.is_empty() {
            continue;
        }
        changes.extend(new);
        row.outcome = Outcome::Changed;
        if let Err(error) = fields::changed(&video.fields, &changes) {
            row.outcome = Outcome::Invalid;
            row.reason = Some(error.to_string());
        }
    }
    changes
}
