//! The items in the trash that aren't videos: `reelmesh trash subclips`, counts and deletion.

use std::fmt::Display;

use api_types::Page;
use api_types::editing::subclip::Subclip;
use api_types::library::trash::TrashedSubclip;
use protocol::id::SubclipId;

use crate::client::Client;
use crate::output::print;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(super) struct SubclipArgs {
    /// Restore the subclip with this ID.
    #[arg(long, value_name = "ID", conflicts_with = "rm")]
    restore: Option<SubclipId>,
    /// Permanently delete the subclip with this ID.
    #[arg(long, value_name = "ID")]
    rm: Option<SubclipId>,
}

pub(super) async fn subclips(
    shared: &Shared,
    client: &Client,
    args: SubclipArgs,
) -> Result<(), Error> {
    if let Some(id) = args.rm {
        return purge(shared, client, "clips", "subclip", id).await;
    }
    if let Some(id) = args.restore {
        let path = format!("/trash/clips/{id}/restore");
        let subclip: Subclip = client.post_json(&path, &()).await?;
        print(shared, &subclip, || {
            format!("Restored subclip {:?}.", subclip.name)
        });
        return Ok(());
    }
    let trash: Page<TrashedSubclip> = client.fetch("/trash/clips", &[]).await?;
    let empty = "There are no subclips in the trash.";
    let head = ["NAME", "VIDEO", "DELETED", "DELETED BY", "EXPIRES", "ID"];
    table::print_list(shared, &trash.items, empty, head, |one| {
        [
            one.name.clone(),
            one.filename.clone(),
            table::time(one.deleted_at),
            one.deleted_by.clone().unwrap_or_default(),
            table::time(one.kept_until),
            one.id.to_string(),
        ]
    });
    Ok(())
}

/// A sentence for each kind of item, other than videos, that the trash has.
pub(super) async fn notices(client: &Client) -> Result<Vec<String>, Error> {
    let mut notices = Vec::new();
    for (path, noun, command) in [
        ("/stringouts?trashed=true", "string-out", "stringouts"),
        ("/trash/clips", "subclip", "subclips"),
        ("/trash/comments", "comment", "comments"),
    ] {
        let page: Page<serde_json::Value> = match client.fetch(path, &[]).await {
            Err(error) if error.kind() == Kind::Refused => continue,
            page => page?,
        };
        if page.total > 0 {
            let count = table::count(page.total, noun);
            notices.push(format!(
                "The trash has {count}; see `reelmesh trash {command}`."
            ));
        }
    }
    Ok(notices)
}

/// Reports a deletion, and returns whether it has said that the item is now in `/trash/{list}`.
pub(crate) async fn report_deleted(
    shared: &Shared,
    client: &Client,
    list: &str,
    noun: &str,
    id: impl Display,
) -> bool {
    let id = id.to_string();
    let is_trashed = !shared.json && contains(client, list, &id).await;

    print(shared, &serde_json::json!({ "deleted": id }), || {
        if is_trashed {
            format!("Moved {noun} {id} to the trash.")
        } else {
            format!("Deleted {noun} {id}.")
        }
    });
    is_trashed
}

/// Some items skip the trash, such as empty comments.
async fn contains(client: &Client, list: &str, id: &str) -> bool {
    let page: Result<Page<serde_json::Value>, _> =
        client.fetch(&format!("/trash/{list}"), &[]).await;
    // The item is already deleted, so a failure to read the trash is not an error.
    page.is_ok_and(|page| page.items.iter().any(|item| item["id"] == id))
}

/// Permanently deletes the item at `/trash/{list}/{id}`.
pub(super) async fn purge(
    shared: &Shared,
    client: &Client,
    list: &str,
    noun: &str,
    id: impl Display,
) -> Result<(), Error> {
    let id = id.to_string();
    client.delete(&format!("/trash/{list}/{id}")).await?;
    print(shared, &serde_json::json!({ "deleted": id }), || {
        format!("Permanently deleted {noun} {id}.")
    });
    Ok(())
}
