//! Pure: selects the videos that match a rule.

use std::collections::BTreeMap;

use protocol::id::{BinId, CardId, ProjectId};
use protocol::media::FrameRate;
use protocol::name::{fold_for_search, folded};
use protocol::time::Timestamp;
use roaring::{MultiOps, RoaringBitmap};

use super::Rule;
use crate::Catalog;
use crate::access::users::Project;
use crate::index::Facet;
use crate::library::video::Status;

/// The filters that a rule can have. They mean the same as the library filters with these names,
/// but match by name, ignore case, and support `*` as a wildcard.
pub const FILTERS: [&str; 11] = [
    "bin", "bits", "camera", "card", "folder", "hdr", "q", "rate", "reel", "shot", "tags",
];

/// The selection criteria of an existing or proposed rule.
#[derive(Debug, Clone, Copy)]
pub struct RuleSelector<'a> {
    pub project: Option<ProjectId>,
    pub filter: &'a BTreeMap<String, String>,
    pub since: Option<Timestamp>,
}

impl<'a> From<&'a Rule> for RuleSelector<'a> {
    fn from(rule: &'a Rule) -> Self {
        Self {
            project: rule.project,
            filter: &rule.filter,
            since: rule.since,
        }
    }
}

/// Why a rule's filter is invalid. Each message is a full sentence.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FilterError {
    #[error("Proxy rules have no filter called {0:?}. The available filters are {all}.", all = FILTERS.join(", "))]
    Unknown(String),
    #[error("{value:?} is not a valid value for the {name} filter: {expected}.")]
    Value {
        name: &'static str,
        value: String,
        expected: &'static str,
    },
    #[error("There is no bin called {0:?}.")]
    NoBin(String),
}

impl Catalog {
    /// The videos that match a rule and have been probed.
    pub(super) fn matching_rule(
        &self,
        rule: &RuleSelector<'_>,
    ) -> Result<RoaringBitmap, FilterError> {
        let index = &self.index.videos.by_text;
        let mut found = index.with_status(Some(Status::Ready));
        found |= index.with_status(Some(Status::Rendering));
        if let Some(project) = rule.project {
            found &= self.in_projects(&[project].into());
        }
        let is_shut =
            |one: &&Project| one.is_closed || (one.is_restricted && rule.project != Some(one.id));
        let shut = self.projects().filter(is_shut);
        found -= self.in_projects(&shut.map(|project| project.id).collect());
        if rule.since.is_some() {
            found &= index.created_between(rule.since, None);
        }
        for (name, value) in rule.filter {
            found &= self.with_filter(rule.project, name, value)?;
        }
        Ok(found)
    }

    /// Validates a rule's filters, and returns the number of videos that currently match.
    ///
    /// # Errors
    /// A filter is unknown, has an invalid value, or names a bin that does not exist.
    pub fn count_matching(&self, rule: &RuleSelector<'_>) -> Result<u64, FilterError> {
        self.matching_rule(rule).map(|found| found.len())
    }

    fn with_filter(
        &self,
        project: Option<ProjectId>,
        name: &str,
        value: &str,
    ) -> Result<RoaringBitmap, FilterError> {
        let index = &self.index.videos.by_text;
        let with = |facet: &Facet| index.with(facet).cloned().unwrap_or_default();
        let named = |name_of: &dyn Fn(&Facet) -> Option<String>| {
            let facets = index.facets();
            let found = facets
                .filter(|(facet, _)| name_of(facet).is_some_and(|name| matches_glob(&name, value)));
            found.map(|(_, videos)| videos).union()
        };
        let refused = |name: &'static str, expected: &'static str| FilterError::Value {
            name,
            value: value.to_owned(),
            expected,
        };
        Ok(match name {
            "q" => {
                let words = fold_for_search(value);
                let words = words.split_whitespace().map(|word| self.with_word(word));
                words.intersection()
            }
            "tags" => {
                let tags = value.split(',').filter(|tag| !tag.trim().is_empty());
                let tags = tags.map(|tag| with(&Facet::Tag(folded(tag.trim()).into())));
                tags.intersection()
            }
            "bin" => {
                let id: Option<BinId> = value.parse().ok();
                let is_meant =
                    |id: BinId, name: &str| matches_glob(name, value) || value == id.to_string();
                let bins = self
                    .bins()
                    .filter(|bin| project.is_none_or(|project| project == bin.project));
                let bins: Vec<BinId> = bins
                    .filter(|bin| is_meant(bin.id, &bin.name))
                    .flat_map(|bin| self.with_descendants(bin.id))
                    .collect();
                if bins.is_empty() && id.is_none() {
                    return Err(FilterError::NoBin(value.to_owned()));
                }
                self.in_bins(&bins)
            }
            "card" => match value.parse::<CardId>() {
                Ok(card) => self.positions_on_card(card),
                Err(_) => self
                    .cards()
                    .filter(|card| matches_glob(&card.name, value))
                    .map(|card| self.positions_on_card(card.id))
                    .union(),
            },
            "folder" => self.below_folder(value),
            "camera" => named(&|facet| match facet {
                Facet::Camera(name) => Some(name.to_string()),
                _ => None,
            }),
            "reel" => named(&|facet| match facet {
                Facet::Reel(name) => Some(name.to_string()),
                _ => None,
            }),
            "shot" => named(&|facet| match facet {
                Facet::RecordedOn(day) => Some(day.to_string()),
                _ => None,
            }),
            "rate" => {
                let rate = FrameRate::parse(value).ok_or_else(|| {
                    refused("rate", "use a frame rate such as 25, 29.97 or 30000/1001")
                })?;
                with(&Facet::Rate(rate.num(), rate.den()))
            }
            "hdr" => {
                let hdr = value.parse();
                with(&Facet::Hdr(
                    hdr.map_err(|_| refused("hdr", "use true or false"))?,
                ))
            }
            "bits" => {
                let bits = value.parse();
                let bits = bits.map_err(|_| refused("bits", "use a bit depth such as 10"))?;
                with(&Facet::Bits(bits))
            }
            unknown => return Err(FilterError::Unknown(unknown.to_owned())),
        })
    }
}

impl Catalog {
    /// The files of a card, and its image sequences, which only its manifest lists.
    fn positions_on_card(&self, card: CardId) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let shots = self.sequences_from_card(card);
        let mut found = index.set_of(shots.map(|shot| (shot.created_at, shot.id)));
        if let Some(files) = index.with(&Facet::Card(card)) {
            found |= files;
        }
        found
    }

    /// The videos whose originals are under a folder on external storage, such as `san/Day 4`.
    fn below_folder(&self, pattern: &str) -> RoaringBitmap {
        let videos = self.folders().flat_map(|storage| {
            let videos = self.videos_in_folder(&storage.name, None);
            // The files of one folder are adjacent, so cache the result for the last folder.
            let mut last: Option<(&str, bool)> = None;
            videos.filter(move |video| {
                let path = video
                    .in_place
                    .as_deref()
                    .map_or("", |location| &location.path);
                let above = path.rsplit_once('/').map_or("", |(above, _)| above);
                if let Some((_, is_meant)) = last.filter(|(folder, _)| *folder == above) {
                    return is_meant;
                }
                let whole = format!("{}/{above}", storage.name);
                let whole = whole.trim_end_matches('/');
                let ends = whole.match_indices('/').map(|(at, _)| at);
                let mut folders = ends.chain([whole.len()]).map(|end| &whole[..end]);
                let is_meant = folders.any(|folder| matches_glob(folder, pattern));
                last = Some((above, is_meant));
                is_meant
            })
        });
        let index = &self.index.videos.by_text;
        index.set_of(videos.map(|video| (video.created_at, video.id)))
    }
}

/// Whether a name matches `pattern`, ignoring case and accents. `*` matches any characters.
fn matches_glob(name: &str, pattern: &str) -> bool {
    let (name, pattern) = (fold_for_search(name), fold_for_search(pattern));
    let Some((first, rest)) = pattern.split_once('*') else {
        return name == pattern;
    };
    let Some(mut name) = name.strip_prefix(first) else {
        return false;
    };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    for part in middle.split('*') {
        match name.split_once(part) {
            Some((_, after)) => name = after,
            None => return false,
        }
    }
    name.ends_with(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_asterisk_matches_any_characters() {
        for (name, pattern) in [
            ("ARRI ALEXA Mini", "arri alexa mini"),
            ("ARRI ALEXA Mini", "ARRI*"),
            ("ARRI ALEXA Mini", "*mini"),
            ("ARRI ALEXA Mini", "*"),
            ("ARRI ALEXA Mini", "a*alexa*i"),
            ("A001_Café", "a*cafe"),
            ("aa", "a*a"),
        ] {
            assert!(matches_glob(name, pattern), "{name} {pattern}");
        }
        for (name, pattern) in [
            ("ARRI ALEXA Mini", "ARRI"),
            ("ARRI ALEXA Mini", "mini*"),
            ("a", "a*a"),
            ("abc", "a*b*b*c"),
        ] {
            assert!(!matches_glob(name, pattern), "{name} {pattern}");
        }
    }
}
