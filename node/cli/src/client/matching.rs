//! Pure: resolves the names and ids that a user types, for every kind of object.
//!
//! Commands must not search a list for a name themselves. [`resolve`] and [`only`] never choose
//! between several equally good matches.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::id::ProjectId;
use protocol::name::{fold_for_search, is_same};
use strsim::levenshtein;

use crate::table::printable;
use crate::{Error, Kind};

/// Largest number of candidates that an error lists.
pub(super) const CANDIDATES_MAX: usize = 10;

/// Text that ends in one of these extensions is a complete file name.
const MEDIA_EXTENSIONS: [&str; 33] = [
    "3gp", "aac", "aif", "aiff", "ari", "avi", "braw", "bwf", "crm", "dv", "flac", "flv", "m2t",
    "m2ts", "m4a", "m4v", "mkv", "mov", "mp3", "mp4", "mpeg", "mpg", "mts", "mxf", "ogg", "ogv",
    "opus", "r3d", "ts", "vob", "wav", "webm", "wmv",
];

/// Shortest part of an id that identifies a video.
const ID_PART_MIN: usize = 4;

/// Largest number of names to suggest.
const SUGGESTIONS_MAX: usize = 3;

/// An object that users refer to by name or id.
pub(crate) trait Named {
    /// The kind of object, such as "review links".
    const PLURAL: &'static str;

    fn label(&self) -> Label;
}

impl<T: Named> Named for &T {
    const PLURAL: &'static str = T::PLURAL;

    fn label(&self) -> Label {
        T::label(self)
    }
}

/// Identifies an object, and tells it from others with the same name.
#[derive(Debug)]
pub(crate) struct Label {
    id: String,
    name: String,
    details: Vec<String>,
    project: Option<ProjectId>,
}

impl Label {
    pub(crate) fn new(id: &impl ToString, name: &str) -> Self {
        Self {
            id: id.to_string(),
            name: name.to_owned(),
            details: Vec::new(),
            project: None,
        }
    }

    /// Adds a distinguishing fact, such as a date.
    pub(crate) fn detail(mut self, detail: String) -> Self {
        self.details.push(detail);
        self
    }

    pub(crate) fn in_project(mut self, project: ProjectId) -> Self {
        self.project = Some(project);
        self
    }
}

/// The forms of a name that a command accepts. The full id is always accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Accept {
    Exact,
    /// The whole name, ignoring case and accents.
    AnyCase,
    /// The exact name, with or without its extension.
    Stem,
    /// Any of these, or part of the name or id. A complete file name is never taken as a part.
    Partial,
}

/// How well a text matches an object, best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Id,
    Identical,
    /// Equal after Unicode normalisation.
    Equivalent,
    WithoutExtension,
    /// Equal except for case and accents.
    Folded,
    FoldedWithoutExtension,
    Part,
    IdPart,
}

impl Accept {
    fn allows(self, rank: Rank, text: &str) -> bool {
        rank <= Rank::Equivalent
            || match self {
                Self::Exact => false,
                Self::AnyCase => rank == Rank::Folded,
                Self::Stem => rank == Rank::WithoutExtension,
                Self::Partial => rank < Rank::Part || !is_file_name(text),
            }
    }
}

pub(super) fn rank(text: &str, item: &impl Named) -> Option<Rank> {
    let Label { id, name, .. } = item.label();
    let (folded_text, folded_name) = (fold_for_search(text), fold_for_search(&name));
    let can_be_stem = !is_file_name(text);
    if text.is_empty() {
        // An unset shell variable must not select anything.
        None
    } else if text == id {
        Some(Rank::Id)
    } else if text == name {
        Some(Rank::Identical)
    } else if is_same(text, &name) {
        Some(Rank::Equivalent)
    } else if can_be_stem && is_same(text, stem(&name)) {
        Some(Rank::WithoutExtension)
    } else if folded_text == folded_name {
        Some(Rank::Folded)
    } else if can_be_stem && folded_text == stem(&folded_name) {
        Some(Rank::FoldedWithoutExtension)
    } else if folded_name.contains(&folded_text) {
        Some(Rank::Part)
    } else {
        is_id_part(text, &id).then_some(Rank::IdPart)
    }
}

pub(super) fn best_rank<T: Named>(items: &[T], text: &str) -> Option<Rank> {
    items.iter().filter_map(|item| rank(text, item)).min()
}

/// Returns the items that match `text` best, in their order.
pub(crate) fn best<T: Named>(
    items: impl IntoIterator<Item = T>,
    text: &str,
    accept: Accept,
) -> Vec<T> {
    let ranked = items.into_iter().filter_map(|item| {
        let found = rank(text, &item).filter(|found| accept.allows(*found, text));
        Some((found?, item))
    });
    let mut ranked: Vec<(Rank, T)> = ranked.collect();
    let top = ranked.iter().map(|(found, _)| *found).min();
    ranked.retain(|(found, _)| Some(*found) == top);
    ranked.into_iter().map(|(_, item)| item).collect()
}

/// Returns the item that `text` refers to, if any. Fails if several match equally well.
pub(crate) fn resolve<T: Named>(
    items: impl IntoIterator<Item = T>,
    text: &str,
    accept: Accept,
) -> Result<Option<T>, Ambiguous> {
    only(best(items, text, accept), text)
}

/// Returns the only one of the `matches` for `text`, if any. Fails if there are several.
pub(crate) fn only<T: Named>(
    matches: impl IntoIterator<Item = T>,
    text: &str,
) -> Result<Option<T>, Ambiguous> {
    let mut matches: Vec<T> = matches.into_iter().collect();
    if matches.len() < 2 {
        return Ok(matches.pop());
    }
    Err(Ambiguous {
        plural: T::PLURAL,
        text: text.to_owned(),
        candidates: matches.iter().map(T::label).collect(),
    })
}

/// Several objects that match a text equally well.
#[derive(Debug)]
pub(crate) struct Ambiguous {
    plural: &'static str,
    text: String,
    candidates: Vec<Label>,
}

impl Ambiguous {
    /// Returns an error that lists the candidates, with their projects if `projects` names them.
    pub(super) fn into_error(self, projects: &[(ProjectId, String)]) -> Error {
        let (plural, text) = (self.plural, self.text);
        let (verb, advice) = if self.candidates.iter().all(|one| is_same(&one.name, &text)) {
            ("are named", "use one of these IDs:")
        } else {
            ("match", "use one of these names or IDs:")
        };
        let has_more = self.candidates.len() > CANDIDATES_MAX;
        let mut lines = vec![advice.to_owned()];
        for mut one in self.candidates.into_iter().take(CANDIDATES_MAX) {
            let project = projects.iter().find(|(id, _)| Some(*id) == one.project);
            one.details
                .extend(project.map(|(_, name)| format!("in {name}")));
            lines.push(printable(&if one.details.is_empty() {
                format!("{}  {}", one.id, one.name)
            } else {
                format!("{}  {} ({})", one.id, one.name, one.details.join(", "))
            }));
        }
        lines.extend(has_more.then(|| "and more".to_owned()));
        Error::new(Kind::Usage, format!("several {plural} {verb} {text:?}"))
            .hint(lines.join("\n  "))
    }
}

impl From<Ambiguous> for Error {
    fn from(ambiguous: Ambiguous) -> Self {
        ambiguous.into_error(&[])
    }
}

/// Whether `text` is a name followed by the extension of a media file.
pub(crate) fn is_file_name(text: &str) -> bool {
    text.rsplit_once('.').is_some_and(|(name, extension)| {
        !name.is_empty() && MEDIA_EXTENSIONS.contains(&extension.to_ascii_lowercase().as_str())
    })
}

/// Whether `text` can be the start or the end of an id. Ids are printed in lower case, which tells
/// them from camera file names such as `A001C003`.
pub(crate) fn can_be_id_part(text: &str) -> bool {
    let is_valid = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'-');
    text.len() >= ID_PART_MIN && text.bytes().all(is_valid)
}

/// Whether `text` is the start or the end of `id`.
pub(crate) fn is_id_part(text: &str, id: &str) -> bool {
    can_be_id_part(text) && (id.starts_with(text) || id.ends_with(text))
}

/// Splits a misspelt name into two search terms. One of them is free of any single typo.
pub(crate) fn halves(text: &str) -> [&str; 2] {
    let stem = stem(text);
    stem.split_at(stem.floor_char_boundary(stem.len() / 2))
        .into()
}

/// Returns the names that `text` may be a misspelling of, closest first.
pub(crate) fn similar<'a>(text: &str, names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let text = fold_for_search(stem(text));
    let typos_max = (text.chars().count() / 3).min(3);
    let mut close: Vec<(usize, &str)> = names
        .map(|name| (levenshtein(&text, &fold_for_search(stem(name))), name))
        .filter(|(typos, _)| *typos <= typos_max)
        .collect();
    close.sort_unstable();
    close.dedup();
    let names = close.into_iter().map(|(_, name)| name);
    names.take(SUGGESTIONS_MAX).collect()
}

fn stem(name: &str) -> &str {
    name.rsplit_once('.').map_or(name, |(stem, _)| stem)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 7] = [
        "SC12A_TK01.mov",
        "SC12A_TK02.mov",
        "a.mov",
        "A.mov",
        "data.mov",
        "Caf\u{e9}.mov",
        "interview.mov",
    ];

    struct File(usize, &'static str);

    impl Named for File {
        const PLURAL: &'static str = "files";

        fn label(&self) -> Label {
            Label::new(&format!("id-{}", self.0), self.1)
        }
    }

    fn files(names: &[&'static str]) -> Vec<File> {
        let file = |(id, name)| File(id, name);
        names.iter().copied().enumerate().map(file).collect()
    }

    fn accepted(text: &str, accept: Accept) -> Vec<&'static str> {
        let found = super::best(files(&NAMES), text, accept);
        found.iter().map(|file| file.1).collect()
    }

    fn best(text: &str) -> Vec<&'static str> {
        accepted(text, Accept::Partial)
    }

    #[test]
    fn a_shared_name_is_never_resolved() {
        let twins = files(&["d.mov", "d.mov"]);
        for accept in [
            Accept::Exact,
            Accept::AnyCase,
            Accept::Stem,
            Accept::Partial,
        ] {
            let error = Error::from(resolve(&twins, "d.mov", accept).err().unwrap());
            assert_eq!(error.kind(), Kind::Usage);
            assert_eq!(error.to_string(), "several files are named \"d.mov\"");
            assert!(error.has_hint("use one of these IDs:\n  id-0  d.mov\n  id-1  d.mov"));
            assert_eq!(resolve(&twins, "id-1", accept).unwrap().unwrap().0, 1);
        }
    }

    #[test]
    fn a_complete_file_name_is_not_part_of_another() {
        let others = files(&["final cut.mov", "cut.mov.mp4"]);
        for text in ["cut.mov", "CUT.MOV"] {
            assert!(resolve(&others, text, Accept::Partial).unwrap().is_none());
        }
        assert!(!is_file_name(".mov") && !is_file_name("v1.2"));
    }

    #[test]
    fn commands_accept_only_their_forms_of_a_name() {
        for (text, expected) in [
            ("data.mov", [1, 1, 1]),
            ("DATA.mov", [0, 1, 0]),
            ("data", [0, 0, 1]),
            ("dat", [0, 0, 0]),
        ] {
            let forms = [Accept::Exact, Accept::AnyCase, Accept::Stem];
            assert_eq!(
                forms.map(|form| accepted(text, form).len()),
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn a_closer_match_wins() {
        assert_eq!(best("a.mov"), ["a.mov"]);
        assert_eq!(best("A"), ["A.mov"]);
        assert_eq!(best("a.MOV"), ["a.mov", "A.mov"]);
        assert_eq!(best("Cafe\u{301}.mov"), ["Caf\u{e9}.mov"]);
        assert_eq!(best("tk02"), ["SC12A_TK02.mov"]);
        assert_eq!(best("SC12A").len(), 2);
        assert!(best("TK03").is_empty() && best("").is_empty());
    }

    #[test]
    fn an_id_matches_by_its_start_or_end() {
        let id = "019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07";
        for text in ["019b", "019b7a3c-5e", "1e07", id] {
            assert!(is_id_part(text, id), "{text}");
        }
        for text in ["", "019", "5e21", "1E07"] {
            assert!(!is_id_part(text, id), "{text}");
        }
    }

    #[test]
    fn typos_get_suggestions() {
        let suggest = |text| similar(text, NAMES.into_iter());
        assert_eq!(suggest("intervew"), ["interview.mov"]);
        assert_eq!(suggest("interview.mp4"), ["interview.mov"]);
        assert_eq!(suggest("SC12B_TK02"), ["SC12A_TK02.mov", "SC12A_TK01.mov"]);
        assert!(suggest("trailer.mov").is_empty() && suggest("b.mov").is_empty());
        assert_eq!(halves("intervew.mov"), ["inte", "rvew"]);
    }
}
