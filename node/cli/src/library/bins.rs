//! `reelmesh bins`: manages bins and the videos in them.

use api_types::Page;
use api_types::access::users::Me;
use api_types::library::video::Video;
use api_types::review::{Bin, BinName, BinParent, Labelling};
use clap::Subcommand;
use protocol::id::ProjectId;
use protocol::name::{folded, natural_key};
use reqwest::Method;
use serde::Serialize;
use serde_json::json;

use super::outcomes::Outcomes;
use super::{ls, tags};
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::{self, Accept, Label, Named};
use crate::output::print;
use crate::table::{print_list, printable};
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Only bins in this project.
    #[arg(long, global = true, value_name = "PROJECT")]
    project: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List bins.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh bins ls\n  reelmesh bins ls --project Documentary"
    )]
    Ls,
    /// List the videos in a bin and its sub-bins.
    #[command(after_help = "Examples:\n  reelmesh bins show Selects")]
    Show {
        /// Name, path or ID of the bin.
        bin: String,
    },
    /// Create a bin, and any parent bins that are missing.
    ///
    /// Without `--project`, a new top-level bin goes into the project named "Library" if you can
    /// edit it, otherwise the first project that you can edit.
    #[command(
        after_help = "Examples:\n  reelmesh bins create Selects\n  reelmesh bins create \"Day 1/Interviews\" --project Documentary"
    )]
    Create {
        /// Name of the bin, or a path such as "Day 1/Interviews".
        path: String,
    },
    /// Add videos to a bin. A video can be in more than one bin in its project.
    #[command(
        alias = "add",
        after_help = "Examples:\n  reelmesh bins add-videos Selects A001.mov A002.mov"
    )]
    AddVideos(Contents),
    /// Remove videos from a bin. The videos stay in the library.
    // Without this alias, `remove` would become a synonym of `rm`, which deletes the bin.
    #[command(
        alias = "remove",
        after_help = "Examples:\n  reelmesh bins remove-videos Selects A001.mov"
    )]
    RemoveVideos(Contents),
    /// Rename a bin.
    #[command(after_help = "Examples:\n  reelmesh bins rename Selects \"Final selects\"")]
    Rename {
        /// Name, path or ID of the bin.
        bin: String,
        /// New name, without a path.
        new_name: String,
    },
    /// Move a bin into another bin, or to the top level.
    #[command(
        alias = "move",
        after_help = "Examples:\n  reelmesh bins mv Interviews \"Day 2\"\n  reelmesh bins mv \"Day 2/Interviews\" /"
    )]
    Mv {
        /// Name, path or ID of the bin.
        bin: String,
        /// The new parent bin, or / for the top level.
        parent: String,
    },
    /// Delete a bin and its sub-bins. The videos stay in the library.
    #[command(
        alias = "delete",
        after_help = "Examples:\n  reelmesh bins rm \"Day 1/Interviews\""
    )]
    Rm {
        /// Exact path or ID of the bin.
        bin: String,
    },
}

#[derive(Debug, clap::Args)]
struct Contents {
    /// Name, path or ID of the bin.
    bin: String,
    /// Names or IDs of the videos.
    #[arg(required = true, value_name = "VIDEO")]
    videos: Vec<String>,
}

/// A bin with its path, such as `Day 1/Interviews`.
#[derive(Debug, Serialize)]
struct Entry {
    #[serde(flatten)]
    bin: Bin,
    path: String,
}

impl Named for Entry {
    const PLURAL: &'static str = "bins";

    fn label(&self) -> Label {
        Label::new(&self.bin.id, &self.path)
            .detail(table::count(self.bin.videos, "video"))
            .in_project(self.bin.project)
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let project = match &args.project {
        Some(name) => Some(find_project(&client, name).await?.id),
        None => None,
    };
    let mut bins = with_paths(&client.fetch::<Page<Bin>>("/bins", &[]).await?.items);
    bins.retain(|entry| project.is_none_or(|id| entry.bin.project == id));
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => list(shared, &client, &bins).await,
        Action::Show { bin } => show(shared, &client, find(&bins, &bin)?).await,
        Action::Create { path } => create(shared, &client, &bins, project, &path).await,
        Action::AddVideos(contents) => fill(shared, &client, bins, &contents, true).await,
        Action::RemoveVideos(contents) => fill(shared, &client, bins, &contents, false).await,
        Action::Rename { bin, new_name } => {
            let old = find(&bins, &bin)?;
            if new_name.contains('/') {
                return Err(
                    Error::new(Kind::Usage, "a bin's name can't contain a slash")
                        .hint("to move a bin, use `reelmesh bins mv`"),
                );
            }
            let change = BinName {
                name: new_name,
                project: None,
                parent: None,
            };
            let route = format!("/bins/{}", old.bin.id);
            let bin: Bin = client.send_json(Method::PATCH, &route, &change).await?;
            print(shared, &bin, || {
                printable(&format!("Renamed bin {} to {}.", old.path, bin.name))
            });
            Ok(())
        }
        Action::Mv { bin, parent } => relocate(shared, &client, bins, &bin, &parent).await,
        Action::Rm { bin } => {
            let found = client.pick(&bins, &bin, Accept::Exact).await?;
            let Entry { bin, path } = found.ok_or_else(|| {
                not_found(&bin).hint("to delete a bin, use its exact path or its ID")
            })?;
            client.delete(&format!("/bins/{}", bin.id)).await?;
            let has_children = bins.iter().any(|one| one.bin.parent == Some(bin.id));
            let children = if has_children {
                " and its sub-bins"
            } else {
                ""
            };
            print(shared, &json!({ "deleted": bin.id }), || {
                printable(&format!(
                    "Deleted bin {path}{children}. No videos were deleted."
                ))
            });
            Ok(())
        }
    }
}

async fn list(shared: &Shared, client: &Client, bins: &[Entry]) -> Result<(), Error> {
    let projects = client.fetch::<Me>("/me", &[]).await?.projects;
    let row = |Entry { bin, path }: &Entry| {
        let project = projects.iter().find(|project| project.id == bin.project);
        [
            path.clone(),
            bin.videos.to_string(),
            project.map_or_else(String::new, |project| project.name.clone()),
            bin.id.to_string(),
        ]
    };
    let empty = "No bins. Create one with `reelmesh bins create NAME`.";
    print_list(
        shared,
        bins,
        empty,
        ["NAME", "VIDEOS", "PROJECT", "ID"],
        row,
    );
    Ok(())
}

async fn show(shared: &Shared, client: &Client, entry: &Entry) -> Result<(), Error> {
    let filter = [
        ("bin", entry.bin.id.to_string()),
        ("sort", "filename".to_owned()),
    ];
    let videos = ls::find(client, &filter, usize::MAX).await?;
    let row = |video: &Video| {
        [
            video.filename.clone(),
            ls::status(video),
            table::bytes(video.size_bytes),
            video.id.to_string(),
        ]
    };
    let empty = "This bin is empty. Add videos with `reelmesh bins add-videos BIN VIDEO`.";
    print_list(
        shared,
        &videos,
        empty,
        ["NAME", "STATUS", "SIZE", "ID"],
        row,
    );
    Ok(())
}

async fn create(
    shared: &Shared,
    client: &Client,
    bins: &[Entry],
    project: Option<ProjectId>,
    path: &str,
) -> Result<(), Error> {
    let names: Vec<&str> = path.trim_matches('/').split('/').map(str::trim).collect();
    if names.contains(&"") {
        return Err(Error::new(Kind::Usage, "a bin's name can't be empty")
            .hint("enter a name, or a path such as \"Day 1/Interviews\""));
    }
    let mut parent = None;
    for (depth, name) in names.iter().enumerate() {
        let is_parent = depth + 1 < names.len();
        let existing = bins.iter().filter(|Entry { bin, .. }| {
            is_parent && bin.parent == parent && folded(&bin.name) == folded(name)
        });
        if let Some(entry) = unique(existing, name)? {
            parent = Some(entry.bin.id);
            continue;
        }
        let new = BinName {
            name: (*name).to_owned(),
            project,
            parent,
        };
        let bin: Bin = client.post_json("/bins", &new).await?;
        print(shared, &bin, || {
            printable(&format!("Created bin {}.", names[..=depth].join("/")))
        });
        parent = Some(bin.id);
    }
    Ok(())
}

/// Adds videos to a bin, or removes them from it.
async fn fill(
    shared: &Shared,
    client: &Client,
    mut bins: Vec<Entry>,
    contents: &Contents,
    adds: bool,
) -> Result<(), Error> {
    let mut outcomes = Outcomes::new(shared, contents.videos.len());
    let mut videos: Vec<Video> = Vec::new();
    for name in &contents.videos {
        videos.extend(outcomes.check(name, client.video(name).await)?);
    }
    if videos.is_empty() {
        return outcomes.finish();
    }
    let is_known = find(&bins, &contents.bin).is_ok();
    bins.retain(|entry| videos.iter().all(|one| one.project == entry.bin.project));
    let Entry { bin, path } = find(&bins, &contents.bin).map_err(|error| {
        if is_known && error.kind() == Kind::NotFound {
            let message = format!(
                "some of these videos are not in the same project as the bin {:?}",
                contents.bin
            );
            Error::new(Kind::NotFound, message)
                .hint("move them with `reelmesh mv`, or use a bin in their project")
        } else {
            error.hint("the bin and the videos must be in the same project")
        }
    })?;
    let mut labels = Labelling::default();
    if adds {
        labels.add_bins.push(bin.id);
    } else {
        for video in videos.iter().filter(|one| !one.bins.contains(&bin.id)) {
            let message = format!("{:?} is not in the bin {path:?}", video.filename);
            let error = Error::new(Kind::NotFound, message)
                .hint("if the video is in a sub-bin, use the path of that bin");
            outcomes.check(&video.filename, Err::<(), _>(error))?;
        }
        videos.retain(|one| one.bins.contains(&bin.id));
        labels.remove_bins.push(bin.id);
    }
    tags::label(shared, client, &videos, labels, outcomes, |video| {
        if adds {
            format!("Added {} to {path}.", video.filename)
        } else {
            format!("Removed {} from {path}.", video.filename)
        }
    })
    .await
}

async fn relocate(
    shared: &Shared,
    client: &Client,
    mut bins: Vec<Entry>,
    name: &str,
    parent: &str,
) -> Result<(), Error> {
    let bin = find(&bins, name)?.bin.clone();
    bins.retain(|entry| entry.bin.project == bin.project);
    let parent = (parent != "/").then(|| find(&bins, parent)).transpose();
    let parent = parent.map_err(|error| error.hint("both bins must be in the same project"))?;
    let change = BinParent {
        parent: parent.map(|entry| entry.bin.id),
    };
    let route = format!("/bins/{}/parent", bin.id);
    let bin: Bin = client.send_json(Method::PUT, &route, &change).await?;
    let target = parent.map_or("the top level", |entry| entry.path.as_str());
    print(shared, &bin, || {
        printable(&format!("Moved bin {} to {target}.", bin.name))
    });
    Ok(())
}

/// Adds the path to each bin, and sorts them so that each bin is followed by its sub-bins.
fn with_paths(bins: &[Bin]) -> Vec<Entry> {
    let entry = |bin: &Bin| {
        let chain = std::iter::successors(Some(bin), |child| {
            bins.iter().find(|other| Some(other.id) == child.parent)
        });
        let mut names: Vec<&str> = chain.take(bins.len()).map(|one| &*one.name).collect();
        names.reverse();
        Entry {
            bin: bin.clone(),
            path: names.join("/"),
        }
    };
    let mut entries: Vec<Entry> = bins.iter().map(entry).collect();
    entries.sort_by_cached_key(|entry| {
        // The name itself keeps the sub-bins of `Day 1` and `Day 01` apart.
        let key = |name: &str| (natural_key(name), folded(name));
        let names: Vec<(String, String)> = entry.path.split('/').map(key).collect();
        (entry.bin.project, names)
    });
    entries
}

/// Finds a bin by its id, its path or the end of its path, ignoring case.
fn find<'a>(bins: &'a [Entry], name: &str) -> Result<&'a Entry, Error> {
    let path = folded(name);
    let ending = format!("/{path}");
    let exact = bins
        .iter()
        .filter(|one| folded(&one.path) == path || has_id(one, name));
    if let Some(entry) = unique(exact, name)? {
        return Ok(entry);
    }
    let nested = bins
        .iter()
        .filter(|one| folded(&one.path).ends_with(&ending));
    unique(nested, name)?.ok_or_else(|| not_found(name))
}

/// The id of the one bin in `bins` that `name` refers to.
pub(crate) fn id_of(bins: &[Bin], name: &str) -> Result<protocol::id::BinId, Error> {
    Ok(find(&with_paths(bins), name)?.bin.id)
}

fn has_id(entry: &Entry, text: &str) -> bool {
    entry.bin.id.to_string() == text
}

/// Returns the only match, if any; fails if there are several.
fn unique<'a>(
    matches: impl Iterator<Item = &'a Entry>,
    name: &str,
) -> Result<Option<&'a Entry>, Error> {
    matching::only(matches, name)
        .map_err(|ambiguous| Error::from(ambiguous).hint("you can also add --project"))
}

fn not_found(name: &str) -> Error {
    Error::new(Kind::NotFound, format!("there is no bin {name:?}"))
        .hint("run `reelmesh bins ls` to list the bins")
}
