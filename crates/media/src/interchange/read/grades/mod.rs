//! Pure: reads grades from `.cdl`, `.cc` and `.ccc` files, EDLs and ALEs, and finds them by name.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use protocol::grade::{self, Cdl, numbers};
use protocol::name::mentions::Mentions;
use roxmltree::{Document, Node};

pub use super::names::shot_names;
use super::names::{is_file, normalised, stem};
use super::place::{self, Place};
use super::{Budget, CUTS_MAX, Cut, Limit, Purpose, decode, parse_text, parts, xml};

/// Maximum number of names in an error message.
const LISTED: usize = 5;

/// Maximum length of the text of a `Slope` or a similar element.
const NUMBERS_MAX_BYTES: usize = 1024;

/// Why a file has no usable grade, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    File(#[from] super::Error),
    #[error("it has no ASC CDL; use a .cdl, .cc or .ccc file, or an EDL or ALE with ASC_SOP")]
    NoGrades,
    #[error(transparent)]
    Invalid(#[from] grade::Error),
    #[error("none of its grades is named {name:?}; choose one by its name, such as {known}")]
    NotNamed { name: String, known: String },
    #[error("it has different grades for {0:?}")]
    Contradiction(String),
}

/// The graded events or corrections of a file, in its order.
#[derive(Debug)]
pub struct Grades {
    /// Each has a grade. The `id` and the `MediaRef` of a correction are among its `files`.
    pub cuts: Vec<Cut>,
    /// The positions in `cuts` by normalised name.
    by_name: BTreeMap<String, Vec<usize>>,
    /// For IDs such as `ep1/sh010`, the folder and the position by the name after the last slash.
    in_folder: BTreeMap<String, Vec<(String, usize)>>,
    /// The place that the file gives for each of `cuts`.
    places: Vec<Place>,
}

impl Grades {
    /// Parses a file. `filename` is a further name of the grade, if there is only one.
    ///
    /// # Errors
    /// The file has another format, or no grades.
    pub fn parse(bytes: &[u8], filename: Option<&str>) -> Result<Self, Error> {
        let text = decode(bytes)?.text;
        let mut cuts = if text.trim_start().starts_with('<') {
            corrections(&xml::parse(&text)?)?
        } else {
            // As in a string-out, repeats count: each can have its own grade.
            match parse_text(&text, Purpose::Stringout) {
                Err(super::Error::Unknown | super::Error::Column(_)) => Vec::new(),
                list => list?.cuts,
            }
        };
        cuts.retain(|cut| cut.grade.is_some() && !cut.is_audio);
        match cuts.as_mut_slice() {
            [] => return Err(Error::NoGrades),
            [only] => only.files.extend(filename.map(stem)),
            _ => {}
        }
        let mut by_name: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        let mut in_folder: BTreeMap<String, Vec<(String, usize)>> = BTreeMap::new();
        let mut places = Vec::new();
        for (index, cut) in cuts.iter().enumerate() {
            let mut listed = cut.place();
            // A reel such as `A001` also begins the names of the card's other files.
            let reel = cut.reel.iter().filter(|_| cut.files.is_empty());
            for name in cut.files.iter().chain(&cut.name).chain(reel) {
                by_name.entry(key(name)).or_default().push(index);
                let (last, folders) = parts(name);
                if let Some((last, folder)) = last.zip(folders.last()) {
                    let entry = in_folder.entry(key(&last)).or_default();
                    entry.push((place::key(folder), index));
                    listed.add_folders(&folders);
                }
            }
            places.push(listed);
        }
        Ok(Self {
            cuts,
            by_name,
            in_folder,
            places,
        })
    }

    /// Selects all videos that a grade can match, as an event or by [`Self::named`].
    pub fn mentions(&self) -> Mentions {
        let mut mentions = super::NameFilter::of(&self.cuts).mentions();
        let names = self.by_name.keys().chain(self.in_folder.keys());
        mentions.names.extend(names.cloned());
        mentions
    }

    /// The positions of the grades with the longest of the [`shot_names`] of `stem`, for a video from
    /// the place `own`. A grade for another place doesn't count, and an ID that names one of the
    /// video's folders wins over a plain name. A position can be repeated.
    pub fn named(&self, stem: &str, own: &Place) -> Vec<usize> {
        let stem = normalised(stem);
        let fits = |index: &usize| self.places[*index].conflict(own).is_none();
        for name in shot_names(&stem) {
            let in_folder = self.in_folder.get(name).into_iter().flatten();
            let in_own = in_folder.filter(|(folder, _)| own.has(folder));
            let mut found: Vec<usize> = in_own.map(|(_, index)| *index).filter(fits).collect();
            if found.is_empty() {
                let plain = self.by_name.get(name).into_iter().flatten();
                found.extend(plain.copied().filter(fits));
            }
            if !found.is_empty() {
                return found;
            }
        }
        Vec::new()
    }

    /// How near a video from `own` is to the place of the grade at `index`. Greater is nearer.
    pub fn nearness(&self, index: usize, own: &Place) -> usize {
        self.places[index].shared(own)
    }

    /// The grade for one video: the one named `chosen`, or else the file's only grade, or else the
    /// one that is [`Self::named`] after the video's `stem` and place.
    ///
    /// # Errors
    /// No grade or several different ones fit, or the numbers are invalid.
    pub fn select(&self, chosen: Option<&str>, stem: &str, own: &Place) -> Result<Cdl, Error> {
        let is_uniform = self.cuts.iter().all(|cut| cut.grade == self.cuts[0].grade);
        let found: Vec<usize> = match chosen {
            Some(name) => self.by_name.get(&key(name)).cloned().unwrap_or_default(),
            None if is_uniform => vec![0],
            None => self.named(stem, own),
        };
        let name = chosen.unwrap_or(stem).to_owned();
        let mut grades = found.iter().filter_map(|at| self.cuts[*at].grade.as_ref());
        let Some(first) = grades.next() else {
            let known: Vec<&str> = self.cuts.iter().take(LISTED).map(Cut::media).collect();
            let known = known.join(", ");
            return Err(Error::NotNamed { name, known });
        };
        if grades.any(|other| other != first) {
            return Err(Error::Contradiction(name));
        }
        Ok(first.clone()?)
    }
}

/// Normalises a name. A slash in an ID, as in `ep1/sh010`, is kept, because it tells shots apart.
fn key(name: &str) -> String {
    let is_shot = !is_file(name) || name.contains('/');
    if is_shot {
        normalised(name)
    } else {
        stem(name)
    }
}

/// The grade in the values of `ASC_SOP` and `ASC_SAT`.
pub(super) fn of_columns(values: &[Option<String>; 2]) -> Option<Result<Cdl, grade::Error>> {
    let [sop, saturation] = values
        .each_ref()
        .map(|it| Some(it.as_ref()?.trim_start_matches(':')));
    sop.or(saturation).map(|_| Cdl::parse(sop, saturation))
}

/// Reads all `ColorCorrection` elements, and the references to them.
fn corrections(document: &Document<'_>) -> Result<Vec<Cut>, super::Error> {
    let all = |name: &'static str| document.descendants().filter(move |it| is(*it, name));
    let mut by_id: BTreeMap<&str, Result<Cdl, grade::Error>> = BTreeMap::new();
    let mut cuts = Vec::new();
    let mut budget = Budget::default();
    for node in all("ColorCorrection").chain(all("ColorCorrectionRef")) {
        if cuts.len() == CUTS_MAX {
            return Err(super::Error::TooMany);
        }
        check_numbers(node)?;
        let id = node.attribute("id").filter(|id| !id.trim().is_empty());
        let grade = match node.attribute("ref") {
            Some(other) => by_id.get(other).cloned(),
            None => Some(correction(node)),
        };
        by_id.extend(id.zip(grade.clone()));
        let decision = node.parent().filter(|it| is(*it, "ColorDecision"));
        budget.visit(decision.unwrap_or(node), 1)?;
        // Some scripts write the reference into the correction.
        let media = child(node, "MediaRef").or_else(|| child(decision?, "MediaRef"));
        let media = media.and_then(|it| it.attribute("ref"));
        let (file, folders) = media.map(parts).unwrap_or_default();
        let cut = Cut {
            files: file.into_iter().chain(id.map(str::to_owned)).collect(),
            folders,
            grade,
            ..Cut::default()
        };
        budget.add_cut(&cut)?;
        budget.match_cut(&cut)?;
        cuts.push(cut);
    }
    Ok(cuts)
}

fn check_numbers(correction: Node<'_, '_>) -> Result<(), Limit> {
    for node in correction.children() {
        for name in ["Slope", "Offset", "Power", "Saturation"] {
            Limit::check(
                value(node, name).trim().len(),
                NUMBERS_MAX_BYTES,
                "bytes in one value of a grade",
            )?;
        }
    }
    Ok(())
}

/// A missing node changes nothing, but a node without its values is invalid.
fn correction(node: Node<'_, '_>) -> Result<Cdl, grade::Error> {
    let mut cdl = Cdl::IDENTITY;
    if let Some(sop) = child(node, "SOPNode").or_else(|| child(node, "ASC_SOP")) {
        cdl.slope = numbers(&value(sop, "Slope"))?;
        cdl.offset = numbers(&value(sop, "Offset"))?;
        cdl.power = numbers(&value(sop, "Power"))?;
    }
    if let Some(sat) = child(node, "SatNode").or_else(|| child(node, "ASC_SAT")) {
        cdl.saturation = value(sat, "Saturation").parse()?;
    }
    cdl.checked()
}

fn value(node: Node<'_, '_>, name: &str) -> String {
    let parts = child(node, name).into_iter().flat_map(|it| it.children());
    parts
        .filter(Node::is_text)
        .filter_map(|it| it.text())
        .collect()
}

fn child<'a, 'input>(node: Node<'a, 'input>, name: &str) -> Option<Node<'a, 'input>> {
    node.children().find(|it| is(*it, name))
}

/// Case is ignored, because applications write both `SatNode` and `SATNode`.
fn is(node: Node<'_, '_>, name: &str) -> bool {
    node.tag_name().name().eq_ignore_ascii_case(name)
}
