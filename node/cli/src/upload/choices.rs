//! Turns the options of `reelmesh upload` into those of an ingest plan.

use api_types::upload::ingest::{IngestOptions, IngestRequest};
use protocol::id::ProjectId;
use protocol::upload::Detect;
use protocol::upload::card::check_path;

use super::Args;
use super::listing::{Listed, Scope};

/// The options of one command, with the ID of its project.
#[derive(Debug)]
pub(super) struct Choices<'a> {
    pub(super) args: &'a Args,
    pub(super) project: Option<ProjectId>,
}

impl Choices<'_> {
    pub(super) const fn allows(&self, detect: Detect) -> bool {
        self.args.detect.has(detect)
    }

    pub(super) fn request(&self, listed: &Listed) -> IngestRequest {
        let mut options = IngestOptions {
            detect: self.detect_in(&listed.scope),
            into_path: self.args.into.clone().unwrap_or_default(),
            source_name: self.args.sequence.folder.clone(),
            fields: self.args.fields.iter().cloned().collect(),
            ..IngestOptions::default()
        };

        if let Scope::Pattern(pattern, _) = &listed.scope {
            options.pattern = Some(pattern.to_string());
        }

        IngestRequest {
            project: self.project,
            listing: listed.listing.clone(),
            options,
        }
    }

    fn detect_in(&self, scope: &Scope) -> Detect {
        let detect = self.args.detect;
        let options = &self.args.sequence;
        if options.no_sequences {
            detect.without(Detect::SEQUENCES)
        } else if options.is_explicit() || matches!(scope, Scope::Pattern(..)) {
            detect.with(Detect::SEQUENCES)
        } else {
            detect
        }
    }
}

/// Parses `--into`. `/` is the project's top folder.
pub(super) fn parse_into(text: &str) -> Result<String, &'static str> {
    let path = text.trim_matches('/');
    if path.is_empty() || check_path(path).is_ok() {
        Ok(path.to_owned())
    } else {
        Err("expected folder names separated by /, such as \"Day 2/Drone\"")
    }
}
