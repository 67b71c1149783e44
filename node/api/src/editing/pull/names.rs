//! Pure: gives the files of a pull unique, portable paths from a template.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeFrom;

use api_types::editing::pull::LIST_NAME;
use media::checksum::mhl;
use protocol::name::{fitted, folded, portable};
use protocol::preset::template::{Token, Values, expand, tokens};

/// Maximum length of a template in characters.
const TEMPLATE_MAX_CHARS: usize = 200;
/// The extensions that a pulled movie can have.
const EXTENSIONS: [&str; 2] = [".mov", ".mp4"];

/// Hands out the paths of one pull.
#[derive(Debug)]
pub(super) struct Names<'a> {
    template: &'a str,
    /// Folded, because Windows and macOS ignore case.
    taken: BTreeSet<String>,
    /// The number to try next for each path, so that many namesakes don't each count from 1.
    next_numbers: BTreeMap<String, RangeFrom<u64>>,
}

impl<'a> Names<'a> {
    /// Returns why the template is invalid, as a clause.
    pub(super) fn new<'t>(
        template: &'a str,
        taken: impl IntoIterator<Item = &'t str>,
    ) -> Result<Self, String> {
        if template.trim().is_empty() || template.chars().count() > TEMPLATE_MAX_CHARS {
            return Err(format!("it must have 1 to {TEMPLATE_MAX_CHARS} characters"));
        }
        if tokens(template).any(|token| token == Token::Invalid) {
            return Err("each `{` needs a name and a `}`, as in `{event}`".to_owned());
        }

        let taken = taken.into_iter().chain([LIST_NAME, mhl::FOLDER]);
        Ok(Self {
            template,
            taken: taken.map(folded).collect(),
            next_numbers: BTreeMap::new(),
        })
    }

    /// The placeholders of the template that have no value in `values`.
    pub(super) fn empty_placeholders(&self, values: &Values) -> Vec<&'a str> {
        let names = tokens(self.template).filter_map(Token::placeholder);
        names.filter(|name| !values.contains_key(*name)).collect()
    }

    /// Reserves a path without an extension. It stays free with any extension of a movie, so that
    /// it doesn't change when a movie is replaced by a folder with the whole original.
    pub(super) fn reserve(&mut self, values: &Values) -> String {
        // Only the template can make folders.
        let plain = |(name, value): (&String, &String)| (name.clone(), value.replace('/', "_"));
        let values: Values = values.iter().map(plain).collect();
        let path = visible(&portable(&expand(tokens(self.template), &values)));

        let numbers = self.next_numbers.entry(path.clone()).or_insert(1..);
        let mut paths = numbers.map(|number| numbered(&path, number));
        let is_taken = |path: String| self.taken.contains(&folded(&path));
        let free = paths.find(|path| !with_extensions(path).any(is_taken));
        let free = free.expect("there are enough numbers");
        self.taken.insert(folded(&free));
        free
    }
}

/// The paths that a file can get from its reserved `path`.
pub(super) fn with_extensions(path: &str) -> impl Iterator<Item = String> {
    let endings = EXTENSIONS.into_iter().chain([""]);
    endings.map(move |ending| format!("{path}{ending}"))
}

/// Keeps a path out of hidden folders and the checksum folder, which clients use themselves.
fn visible(path: &str) -> String {
    let part = |part: &str| {
        if part.starts_with('.') || folded(part) == mhl::FOLDER {
            format!("_{part}")
        } else {
            part.to_owned()
        }
    };
    path.split('/').map(part).collect::<Vec<_>>().join("/")
}

/// Adds the number, unless it is 1, and shortens the name so that an extension still fits.
fn numbered(path: &str, number: u64) -> String {
    let (folder, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    let suffix = match number {
        1 => String::new(),
        _ => format!("-{number}"),
    };
    let name = fitted(name, &format!("{suffix}{}", EXTENSIONS[0]));
    format!("{folder}{}", &name[..name.len() - EXTENSIONS[0].len()])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(template: &str, taken: &[&str], shots: &[&str], expected: &[&str]) {
        let mut names = Names::new(template, taken.iter().copied()).unwrap();
        let path = |shot: &&str| names.reserve(&[("shot".to_owned(), (*shot).to_owned())].into());
        assert_eq!(shots.iter().map(path).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn equal_names_are_numbered_whatever_their_case_or_extension() {
        check(
            "{shot}",
            &["B.MOV"],
            &["a.1", "A.1", "b"],
            &["a.1", "A.1-2", "b-2"],
        );
    }

    #[test]
    fn a_path_stays_inside_the_folder_and_out_of_the_clients_files() {
        check("../vfx/{shot}", &[], &["../x/y"], &["vfx/_.._x_y"]);
        check("/ascmhl/{shot}", &[], &["a:b"], &["_ascmhl/a_b"]);
        check("{shot}", &[], &[""], &["unnamed"]);
    }

    #[test]
    fn a_long_name_leaves_room_for_its_number_and_extension() {
        let long = "a".repeat(300);
        let mut names = Names::new("{shot}", []).unwrap();
        let values = [("shot".to_owned(), long)].into();

        assert_eq!(names.reserve(&values).len(), 251);
        assert_eq!(names.reserve(&values), format!("{}-2", "a".repeat(249)));
    }

    #[test]
    fn a_stray_brace_is_refused() {
        assert!(Names::new("{shot", []).is_err());
        assert!(Names::new(" ", []).is_err());
    }
}
