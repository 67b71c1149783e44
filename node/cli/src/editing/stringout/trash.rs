//! `reelmesh trash stringouts`: lists, restores and permanently deletes string-outs in the trash.

use api_types::Page;
use api_types::editing::stringout::Stringout;

use crate::client::Client;
use crate::client::matching::Accept;
use crate::output::print;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Restore the string-out with this name or ID.
    #[arg(long, value_name = "NAME", conflicts_with = "rm")]
    restore: Option<String>,
    /// Permanently delete the string-out with this exact name or full ID.
    #[arg(long, value_name = "NAME")]
    rm: Option<String>,
}

pub(crate) async fn run(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let trash = list(client).await?;
    if let Some(name) = &args.rm {
        let found = find(client, trash, name, Accept::Exact).await?;
        return purge(shared, client, &found).await;
    }
    if let Some(name) = &args.restore {
        let id = find(client, trash, name, Accept::Partial).await?.id;
        let path = format!("/trash/stringouts/{id}/restore");
        let restored = client.post_json(&path, &()).await?;
        super::report(shared, "Restored string-out", &restored);
        return Ok(());
    }
    let empty = "There are no string-outs in the trash.";
    let head = ["NAME", "ITEMS", "DELETED", "KEPT UNTIL", "ID"];
    table::print_list(shared, &trash, empty, head, |one| {
        [
            one.name.clone(),
            one.item_count.to_string(),
            one.deleted_at.map(table::time).unwrap_or_default(),
            one.kept_until.map(table::time).unwrap_or_default(),
            one.id.to_string(),
        ]
    });
    Ok(())
}

/// The string-outs in the trash; none if the user can't see them.
pub(crate) async fn list(client: &Client) -> Result<Vec<Stringout>, Error> {
    let query = [("trashed", "true".to_owned())];
    match client.fetch::<Page<Stringout>>("/stringouts", &query).await {
        Err(error) if error.kind() == Kind::Refused => Ok(Vec::new()),
        page => Ok(page?.items),
    }
}

pub(crate) async fn purge(shared: &Shared, client: &Client, one: &Stringout) -> Result<(), Error> {
    client
        .delete(&format!("/trash/stringouts/{}", one.id))
        .await?;
    print(shared, &serde_json::json!({ "deleted": one.id }), || {
        format!("Permanently deleted string-out {:?}.", one.name)
    });
    Ok(())
}

async fn find(
    client: &Client,
    trash: Vec<Stringout>,
    text: &str,
    accept: Accept,
) -> Result<Stringout, Error> {
    client.pick(trash, text, accept).await?.ok_or_else(|| {
        let message = format!("there is no string-out {text:?} in the trash");
        Error::new(Kind::NotFound, message).hint("run `reelmesh trash stringouts` to list them")
    })
}
