//! `reelmesh storage policies`: manages the policies that archive originals automatically.

use api_types::Page;
use api_types::storage::policies::{PolicyPreview, PolicySettings, StoragePolicy};
use clap::Subcommand;
use node_base::config::Span;
use reqwest::Method;

use super::traffic;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::{Accept, Label, Named, resolve};
use crate::output::print;
use crate::{Error, Kind, Shared, examples, table};

const POLICIES: &str = "/storage/policies";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Policies>,
}

#[derive(Debug, Subcommand)]
enum Policies {
    /// List storage policies.
    #[command(after_help = examples!("storage policies ls"))]
    Ls,
    /// Show a policy, and the originals that it has yet to archive.
    #[command(after_help = examples!("storage policies show Unused"))]
    Show {
        /// Name or ID of the policy.
        policy: String,
    },
    /// Create a policy. It applies to existing videos too.
    #[command(after_help = examples!("storage policies create Unused --archive nas --unused-for 90d --dry-run", "storage policies create Backup --archive nas --keep-local"))]
    Create {
        /// Policy name.
        name: String,
        /// Name of the archive, as in cluster.toml.
        #[arg(long, value_name = "NAME")]
        archive: String,
        #[command(flatten)]
        options: Options,
    },
    /// Change, enable or disable a policy.
    ///
    /// The managers of a restricted project can enable and disable its policies. Other changes need
    /// an administrator.
    #[command(after_help = examples!("storage policies set Unused --unused-for 180d --dry-run", "storage policies set Unused --disabled"))]
    Set {
        /// Name or ID of the policy.
        policy: String,
        /// New name.
        #[arg(long, value_name = "NAME")]
        name: Option<String>,
        /// New archive. Copies in the previous one are kept.
        #[arg(long, value_name = "NAME")]
        archive: Option<String>,
        /// Apply the policy to all projects except restricted ones.
        #[arg(long, conflicts_with = "project")]
        all_projects: bool,
        #[command(flatten)]
        options: Options,
    },
    /// Delete a policy. Archived originals stay archived.
    #[command(after_help = examples!("storage policies rm Unused"))]
    Rm {
        /// Name or ID of the policy.
        policy: String,
    },
}

#[derive(Debug, clap::Args)]
struct Options {
    /// Only videos in this project. A policy without a project skips restricted projects.
    #[arg(long, value_name = "NAME")]
    project: Option<String>,
    /// Only videos that were uploaded at least this long ago, such as 365d. 0d removes the
    /// condition.
    #[arg(long, value_name = "DURATION")]
    older_than: Option<Span>,
    /// Only videos that haven't been used for this long, such as 90d. 0d removes the condition.
    #[arg(long, value_name = "DURATION")]
    unused_for: Option<Span>,
    /// Copy originals to the archive, and keep the nodes' copies. `--keep-local=false` frees them.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    keep_local: Option<bool>,
    /// Disable the policy, or enable it with `--disabled=false`.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    disabled: Option<bool>,
    /// Confirm a policy without a project or an age, which moves every original off the nodes.
    #[arg(long)]
    everything: bool,
    /// Show what the policy would archive now, without changing anything.
    #[arg(long)]
    dry_run: bool,
}

impl Options {
    async fn apply(&self, client: &Client, settings: &mut PolicySettings) -> Result<(), Error> {
        if let Some(name) = &self.project {
            settings.project = Some(find_project(client, name).await?.id);
        }
        let millis = |age: Option<Span>| age.map(Span::as_millis);
        settings.older_than_ms = millis(self.older_than).or(settings.older_than_ms);
        settings.unused_for_ms = millis(self.unused_for).or(settings.unused_for_ms);
        settings.keep_local = self.keep_local.unwrap_or(settings.keep_local);
        settings.is_disabled = self.disabled.unwrap_or(settings.is_disabled);
        settings.everything |= self.everything;
        Ok(())
    }
}

impl Named for StoragePolicy {
    const PLURAL: &'static str = "storage policies";

    fn label(&self) -> Label {
        Label::new(&self.id, &self.settings.name)
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Policies::Ls) {
        Policies::Ls => list(shared, &client).await,
        Policies::Show { policy } => {
            let policy = find(&client, &policy).await?;
            let preview = match preview(&client, &policy.settings).await {
                // A project's managers see the policy, but only administrators get its preview.
                Err(error) if error.code() == "forbidden" => None,
                result => Some(result?),
            };
            show(shared, &policy, preview.as_ref());
            Ok(())
        }
        Policies::Create {
            name,
            archive,
            options,
        } => {
            let mut settings = PolicySettings {
                name,
                archive,
                ..Default::default()
            };
            options.apply(&client, &mut settings).await?;
            let preview = preview(&client, &settings).await?;
            if options.dry_run {
                show_dry_run(shared, &preview);
            } else {
                let policy: StoragePolicy = client.post_json(POLICIES, &settings).await?;
                show(shared, &policy, Some(&preview));
            }
            Ok(())
        }
        Policies::Set {
            policy,
            name,
            archive,
            all_projects,
            options,
        } => {
            let old = find(&client, &policy).await?;
            let mut settings = PolicySettings {
                name: name.unwrap_or(old.settings.name),
                archive: archive.unwrap_or(old.settings.archive),
                project: old.settings.project.filter(|_| !all_projects),
                ..old.settings
            };
            options.apply(&client, &mut settings).await?;
            if options.dry_run {
                show_dry_run(shared, &preview(&client, &settings).await?);
            } else {
                let path = format!("{POLICIES}/{}", old.id);
                let policy: StoragePolicy = client.send_json(Method::PUT, &path, &settings).await?;
                show(shared, &policy, None);
            }
            Ok(())
        }
        Policies::Rm { policy } => {
            let policy = find(&client, &policy).await?;
            client.delete(&format!("{POLICIES}/{}", policy.id)).await?;
            let text = || format!("Deleted storage policy {:?}.", policy.settings.name);
            print(shared, &policy, text);
            Ok(())
        }
    }
}

async fn find(client: &Client, name: &str) -> Result<StoragePolicy, Error> {
    let page: Page<StoragePolicy> = client.fetch(POLICIES, &[]).await?;
    resolve(page.items, name, Accept::AnyCase)?.ok_or_else(|| {
        Error::new(
            Kind::NotFound,
            format!("there is no storage policy {name:?}"),
        )
        .hint("run `reelmesh storage policies ls` to list them")
    })
}

async fn preview(client: &Client, settings: &PolicySettings) -> Result<PolicyPreview, Error> {
    let path = format!("{POLICIES}/preview");
    client.post_json(&path, settings).await
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<StoragePolicy> = client.fetch(POLICIES, &[]).await?;
    let empty = "There are no storage policies. Add one with `reelmesh storage policies create`.";
    let head = ["NAME", "ACTION", "VIDEOS", "STATE"];
    table::print_list(shared, &page.items, empty, head, summary);
    Ok(())
}

/// The name, action, conditions and state of a policy.
fn summary(policy: &StoragePolicy) -> [String; 4] {
    let settings = &policy.settings;
    let verb = if settings.keep_local { "copy" } else { "move" };
    let age = |text, ms: Option<u64>| ms.map(|ms| format!("{text} {}", Span::from_millis(ms)));
    let project = policy.project_name.as_deref().unwrap_or("all projects");
    let conditions = [
        Some(format!("in {project}")),
        age("older than", settings.older_than_ms),
        age("unused for", settings.unused_for_ms),
    ];
    let conditions: Vec<String> = conditions.into_iter().flatten().collect();
    let state = match (&policy.problem, settings.is_disabled) {
        (_, true) => "disabled",
        (Some(problem), false) => problem.as_str(),
        (None, false) => "enabled",
    };
    [
        settings.name.clone(),
        format!("{verb} to {}", settings.archive),
        conditions.join(", "),
        state.to_owned(),
    ]
}

fn show(shared: &Shared, policy: &StoragePolicy, preview: Option<&PolicyPreview>) {
    let labels = ["name", "action", "videos", "state"];
    let mut fields: Vec<(&str, String)> = labels.into_iter().zip(summary(policy)).collect();
    fields.push(("id", policy.id.to_string()));
    let mut value = crate::json!(policy);
    if let Some(preview) = preview {
        fields.extend(figures(preview));
        value["preview"] = crate::json!(preview);
    }
    table::details(shared, &value, &fields);
    traffic::print(
        shared,
        preview.and_then(|preview| preview.traffic),
        "the archive",
    );
}

fn show_dry_run(shared: &Shared, preview: &PolicyPreview) {
    let mut fields = figures(preview);
    fields.push(("dry run", "nothing was changed".to_owned()));
    table::details(shared, preview, &fields);
    traffic::print(shared, preview.traffic, "the archive");
}

fn figures(preview: &PolicyPreview) -> Vec<(&'static str, String)> {
    let files = |count, bytes| format!("{}, {}", table::count(count, "file"), table::bytes(bytes));
    let videos = table::count(preview.videos, "video");
    let total = format!("{videos} ({})", files(preview.files, preview.size_bytes));
    let mut fields = vec![("to archive", total)];
    for video in &preview.first_videos {
        fields.push(("", table::printable(&video.filename)));
    }
    let unlisted = preview
        .videos
        .saturating_sub(preview.first_videos.len() as u64);
    if unlisted > 0 && !preview.first_videos.is_empty() {
        fields.push(("", format!("and {unlisted} more")));
    }
    for skipped in &preview.skipped {
        let size = files(skipped.files, skipped.size_bytes);
        fields.push(("skipped", format!("{size}: {}", skipped.reason)));
    }
    fields.extend(preview.notes.iter().map(|note| ("note", note.clone())));
    fields
}
