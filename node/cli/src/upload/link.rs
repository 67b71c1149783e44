//! `reelmesh upload-links`: manages links through which guests upload files.

use api_types::Page;
use api_types::upload::link::{NewUploadLink, UploadLink, UploadLinkChange};
use clap::Subcommand;
use node_base::config::{ByteSize, Span};
use node_base::runtime::now;
use protocol::time::Timestamp;
use reqwest::Method;

use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::{Accept, Label, Named};
use crate::output::print;
use crate::{Error, Kind, Shared, examples, table};

const PATH: &str = "/upload-links";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Args)]
struct Target {
    /// Title, URL or ID of the link.
    link: String,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List upload links.
    #[command(after_help = examples!("upload-links ls"))]
    Ls,
    /// Show an upload link's URL and usage.
    #[command(after_help = examples!("upload-links show \"Drone footage\""))]
    Show(Target),
    /// Create an upload link and print its URL.
    #[command(after_help = examples!("upload-links create \"Drone footage\" --project Coast --limit 500GB --expires 14d"))]
    Create {
        /// Title that guests see.
        title: String,
        /// Project that receives the files. Defaults to the project of your own uploads.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
        /// Instructions for guests.
        #[arg(long, value_name = "TEXT")]
        message: Option<String>,
        /// Time until the link expires.
        #[arg(long, value_name = "DURATION", default_value = "7d")]
        expires: Span,
        /// Limit for the total size of the files.
        #[arg(long, value_name = "SIZE", default_value = "100GB")]
        limit: ByteSize,
    },
    /// Change an upload link. Its URL stays the same.
    #[command(after_help = examples!("upload-links set \"Drone footage\" --limit 1TB"))]
    Set {
        #[command(flatten)]
        target: Target,
        /// Title that guests see.
        #[arg(long, value_name = "TEXT")]
        title: Option<String>,
        /// Instructions for guests.
        #[arg(long, value_name = "TEXT")]
        message: Option<String>,
        /// Time from now until the link expires.
        #[arg(long, value_name = "DURATION")]
        expires: Option<Span>,
        /// Limit for the total size of the files.
        #[arg(long, value_name = "SIZE")]
        limit: Option<ByteSize>,
    },
    /// Re-enable a disabled upload link.
    #[command(after_help = examples!("upload-links enable \"Drone footage\""))]
    Enable(Target),
    /// Disable an upload link and cancel its unfinished uploads.
    #[command(after_help = examples!("upload-links disable \"Drone footage\""))]
    Disable(Target),
    /// Delete an upload link. The files that have arrived are kept.
    #[command(after_help = examples!("upload-links rm \"Drone footage\""))]
    Rm(Target),
}

impl Named for UploadLink {
    const PLURAL: &'static str = "upload links";

    fn label(&self) -> Label {
        Label::new(&self.id, &self.title)
            .detail(format!("created {}", table::time(self.created_at)))
            .in_project(self.project)
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let disabled = |is_disabled| UploadLinkChange {
        is_disabled: Some(is_disabled),
        ..UploadLinkChange::default()
    };
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => {
            let page: Page<UploadLink> = client.fetch(PATH, &[]).await?;
            let empty = "There are no upload links that you can manage.";
            let head = ["TITLE", "STATE", "FILES", "USED", "EXPIRES", "ID"];
            table::print_list(shared, &page.items, empty, head, row);
        }
        Action::Show(target) => show(shared, &target.find(&client).await?),
        Action::Create {
            title,
            project,
            message,
            expires,
            limit,
        } => {
            let new = NewUploadLink {
                title,
                message: message.unwrap_or_default(),
                project: match project {
                    Some(name) => Some(find_project(&client, &name).await?.id),
                    None => None,
                },
                expires_at: from_now(expires),
                limit_bytes: limit.as_bytes(),
            };
            let link: UploadLink = client.post_json(PATH, &new).await?;
            print(shared, &link, || link.url.clone());
        }
        Action::Set {
            target,
            title,
            message,
            expires,
            limit,
        } => {
            let change = UploadLinkChange {
                title,
                message,
                expires_at: expires.map(from_now),
                limit_bytes: limit.map(ByteSize::as_bytes),
                is_disabled: None,
            };
            show(shared, &target.change(&client, change).await?);
        }
        Action::Enable(target) => show(shared, &target.change(&client, disabled(false)).await?),
        Action::Disable(target) => show(shared, &target.change(&client, disabled(true)).await?),
        Action::Rm(target) => {
            let link = target.find(&client).await?;
            client.delete(&format!("{PATH}/{}", link.id)).await?;
            print(shared, &serde_json::json!({ "deleted": link.id }), || {
                format!("Deleted upload link {:?}.", link.title)
            });
        }
    }
    Ok(())
}

impl Target {
    async fn find(&self, client: &Client) -> Result<UploadLink, Error> {
        let name = &self.link;
        let page: Page<UploadLink> = client.fetch(PATH, &[]).await?;
        if let Some(link) = page.items.iter().find(|link| link.url == *name) {
            return Ok(link.clone());
        }
        let found = client.pick(page.items, name, Accept::Exact).await?;
        found.ok_or_else(|| {
            Error::new(Kind::NotFound, format!("there is no upload link {name:?}"))
                .hint("run `reelmesh upload-links ls` to list upload links")
        })
    }

    async fn change(&self, client: &Client, change: UploadLinkChange) -> Result<UploadLink, Error> {
        let path = format!("{PATH}/{}", self.find(client).await?.id);
        client.send_json(Method::PATCH, &path, &change).await
    }
}

fn from_now(span: Span) -> Timestamp {
    now() + protocol::time::Span::from(span)
}

fn row(link: &UploadLink) -> [String; 6] {
    let state = match (link.is_open, link.is_disabled) {
        (true, _) => "active",
        (false, true) => "disabled",
        (false, false) => "expired",
    };
    let [used, limit] = [link.used_bytes, link.limit_bytes].map(table::bytes);
    [
        link.title.clone(),
        state.to_owned(),
        link.files.to_string(),
        format!("{used} of {limit}"),
        table::time(link.expires_at),
        link.id.to_string(),
    ]
}

fn show(shared: &Shared, link: &UploadLink) {
    let names = ["title", "state", "files", "used", "expires", "id"];
    let mut fields: Vec<_> = names.into_iter().zip(row(link)).collect();
    fields.push(("url", link.url.clone()));
    table::details(shared, link, &fields);
}
