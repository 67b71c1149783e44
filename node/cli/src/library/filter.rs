//! Options that select videos: library filters and saved searches.

use api_types::review::Facets;
use jiff::ToSpan as _;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use percent_encoding::percent_decode_str;

use super::folders;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::upload::cards;
use crate::{Error, Kind};

/// The heading that lists the filters after a command's own options.
const FILTERS: &str = "Filters";

#[derive(Debug, Default, clap::Args)]
pub(crate) struct Filter {
    /// Only videos with this status.
    #[arg(long, help_heading = FILTERS, value_parser = ["uploading", "analysing", "rendering", "ready", "failed", "stored"])]
    status: Option<String>,
    /// Only items of this kind.
    #[arg(long, help_heading = FILTERS, value_parser = ["video", "audio", "still", "sequence", "document"])]
    kind: Option<String>,
    /// Only videos whose original lacks a required copy (`at-risk`), is only on offline nodes
    /// (`unreachable`), or is on no node (`lost`). `unsafe` means any of these.
    #[arg(long, help_heading = FILTERS, value_name = "STATE", value_parser = ["at-risk", "unreachable", "lost", "unsafe"])]
    original: Option<String>,
    /// Only videos whose original is in an archive and no longer on the nodes.
    #[arg(long, help_heading = FILTERS)]
    archived: bool,
    /// Only videos with this tag. Repeat the option for several tags.
    #[arg(long, help_heading = FILTERS, value_name = "TAG")]
    tag: Vec<String>,
    /// Only videos with at least this many stars. Use 0 for unrated videos.
    #[arg(long, help_heading = FILTERS, value_name = "STARS", value_parser = clap::value_parser!(u8).range(..=5))]
    rating: Option<u8>,
    /// Only videos with this field value, such as `shot=sh010`. Repeat the option for several fields.
    #[arg(long, help_heading = FILTERS, value_name = "NAME=VALUE", value_parser = protocol::fields::label::parse_pair)]
    field: Vec<(String, String)>,
    /// Only videos in this bin or its sub-bins.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    bin: Option<String>,
    /// Only videos from the card with this name or ID.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    card: Option<String>,
    /// Only videos whose originals are in this folder on external storage, such as "san/Day 4".
    /// With --card, it can be a folder of that card, such as "Day 1/Interviews".
    #[arg(long, help_heading = FILTERS, value_name = "PATH")]
    folder: Option<String>,
    /// Only videos in this folder of the project, such as "Footage/Day 1".
    #[arg(long, help_heading = FILTERS, value_name = "PATH")]
    in_folder: Option<String>,
    /// With --in-folder, --folder or --card, leave out the videos in subfolders.
    #[arg(long, help_heading = FILTERS)]
    no_subfolders: bool,
    /// Only videos in this project.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    project: Option<String>,
    /// Only videos from this camera, by make and model.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    camera: Option<String>,
    /// Only videos from this reel.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    reel: Option<String>,
    /// Only videos recorded on this date, such as 2026-12-20.
    #[arg(long = "recorded", help_heading = FILTERS, value_name = "DATE")]
    shot: Option<String>,
    /// Only videos added on or after this date.
    #[arg(long, help_heading = FILTERS, value_name = "DATE", value_parser = day)]
    from: Option<Date>,
    /// Only videos added on or before this date.
    #[arg(long, help_heading = FILTERS, value_name = "DATE", value_parser = day)]
    until: Option<Date>,
    /// Only videos with this frame rate, such as 25 or 29.97.
    #[arg(long, help_heading = FILTERS, value_name = "FPS")]
    rate: Option<String>,
    /// Only videos with this approval status. Use `pending` for videos that are awaiting approval.
    #[arg(long = "approval", help_heading = FILTERS, value_name = "STATUS", value_parser = ["pending", "changes-requested", "approved"])]
    review: Option<String>,
    /// Only videos awaiting approval from this user. Use `me` for yourself.
    #[arg(long = "awaiting", help_heading = FILTERS, value_name = "USER")]
    waits_for: Option<String>,
    /// Only the latest version of each video.
    #[arg(long, help_heading = FILTERS)]
    latest: bool,
    /// Only videos that match this saved search.
    #[arg(long, help_heading = FILTERS, value_name = "NAME")]
    saved: Option<String>,
}

type Parameters = Vec<(&'static str, String)>;

impl Filter {
    pub(crate) fn of_card_and_bin(card: Option<String>, bin: Option<String>) -> Self {
        Self {
            bin,
            card,
            ..Self::default()
        }
    }

    /// Query parameters for a list of videos.
    pub(crate) async fn parameters(&self, client: &Client) -> Result<Parameters, Error> {
        let facets = async || client.fetch::<Facets>("/facets", &[]).await;
        let mut tags = self.tag.clone();
        let mut found = Parameters::new();
        if let Some(name) = &self.saved {
            let saved = facets().await?.searches;
            let search = client.pick(saved, name, Accept::AnyCase).await?;
            let search = search.ok_or_else(|| {
                Error::new(Kind::NotFound, format!("there is no saved search {name:?}"))
            })?;
            (found, tags) = of_address(&search.query)?;
            tags.extend(self.tag.iter().cloned());
        }
        let mut set = |name: &'static str, value: Option<String>| {
            if let Some(value) = value {
                found.retain(|(known, _)| *known != name);
                found.push((name, value));
            }
        };
        if let Some(name) = &self.card {
            let card = Box::pin(cards::find(client, name, Accept::AnyCase)).await?;
            set("card", Some(card.to_string()));
        }
        let project = match &self.project {
            Some(name) => Some(find_project(client, name).await?.id),
            None => None,
        };
        set("project", project.map(|id| id.to_string()));
        if let Some(path) = &self.in_folder {
            let project = match project {
                Some(project) => project,
                None => Box::pin(folders::default_project(client)).await?,
            };
            let folder = Box::pin(folders::find(client, project, path)).await?;
            set("in_folder", Some(folder.id.to_string()));
        }
        if let Some(name) = &self.bin {
            let mut bins = facets().await?.bins;
            bins.retain(|bin| project.is_none_or(|id| bin.project == id));
            set("bin", Some(super::bins::id_of(&bins, name)?.to_string()));
        }
        set("status", self.status.as_deref().map(api_value));
        set("kind", self.kind.clone());
        set("original", self.original.as_deref().map(api_value));
        set("archived", self.archived.then(|| "true".to_owned()));
        set("folder", self.folder.clone());
        set("subfolders", self.no_subfolders.then(|| "false".to_owned()));
        set("camera", self.camera.clone());
        set("reel", self.reel.clone());
        set("shot", self.shot.clone());
        set("rate", self.rate.clone());
        set("rating", self.rating.map(|stars| stars.to_string()));
        set("review", self.review.as_deref().map(api_value));
        set("waits_for", self.waits_for.clone());
        set("versions", self.latest.then(|| "newest".to_owned()));
        set("from", self.from.map(|day| start_of(day, 0)).transpose()?);
        set("to", self.until.map(|day| start_of(day, 1)).transpose()?);
        set("tags", Some(tags.join(",")).filter(|tags| !tags.is_empty()));
        let fields = self.field.iter();
        found.extend(fields.map(|(name, value)| ("field", format!("{name}={value}"))));
        Ok(found)
    }
}

/// Converts a status on the command line to its name in the API.
fn api_value(status: &str) -> String {
    let value = match status {
        "analysing" => "probing",
        "stored" => "kept",
        "at-risk" => "at_risk",
        "pending" => "waiting",
        "changes-requested" => "needs_changes",
        same => same,
    };
    value.to_owned()
}

fn day(text: &str) -> Result<Date, &'static str> {
    text.parse()
        .map_err(|_| "use the format YYYY-MM-DD, such as 2026-12-20")
}

/// Returns local midnight at the start of the day that is `later` days after `day`.
fn start_of(day: Date, later: i64) -> Result<String, Error> {
    let day = day.checked_add(later.days());
    let start = day.and_then(|day| day.to_zoned(TimeZone::system()));
    let start = start.map_err(|error| Error::new(Kind::Usage, error.to_string()))?;
    Ok(start.timestamp().to_string())
}

/// Query parameters that mean the same in the web UI's library URL and in the API.
const SAME: [&str; 23] = [
    "kind",
    "archived",
    "rating",
    "field",
    "original",
    "q",
    "status",
    "bin",
    "card",
    "folder",
    "in_folder",
    "rate",
    "site",
    "project",
    "camera",
    "reel",
    "shot",
    "hdr",
    "bits",
    "sort",
    "review",
    "waits_for",
    "versions",
];

/// Converts the query string of a library URL into API parameters and a list of tags.
fn of_address(query: &str) -> Result<(Parameters, Vec<String>), Error> {
    let (mut found, mut tags) = (Parameters::new(), Vec::new());
    for pair in query.split('&') {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let value = value.replace('+', " ");
        let value = percent_decode_str(&value).decode_utf8_lossy().into_owned();
        let day = || value.parse::<Date>().ok();
        match name {
            "tag" => tags.push(value),
            "from" => found.extend(
                day()
                    .map(|day| start_of(day, 0))
                    .transpose()?
                    .map(|at| ("from", at)),
            ),
            "to" => found.extend(
                day()
                    .map(|day| start_of(day, 1))
                    .transpose()?
                    .map(|at| ("to", at)),
            ),
            _ => found.extend(
                SAME.into_iter()
                    .find(|same| *same == name)
                    .map(|same| (same, value)),
            ),
        }
    }
    Ok((found, tags))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_searches_are_read_as_the_web_ui_writes_them() {
        let (found, tags) =
            of_address("q=d%C3%A9j%C3%A0+vu&tag=Take+1&tag=a%26b&hdr=true&view=list").unwrap();
        assert_eq!(
            found,
            [("q", "déjà vu".to_owned()), ("hdr", "true".to_owned())]
        );
        assert_eq!(tags, ["Take 1", "a&b"]);
        let (days, _) = of_address("from=2026-12-20&to=2026-12-20").unwrap();
        let [(_, from), (_, to)] = &days[..] else {
            panic!("{days:?}");
        };
        let hours = |text: &str| text.parse::<jiff::Timestamp>().unwrap().as_second() / 3600;
        assert_eq!(hours(to) - hours(from), 24);
    }
}
