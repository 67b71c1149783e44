//! `reelmesh tokens`: creates and manages join tokens and API tokens.

use std::collections::BTreeMap;

use clap::Subcommand;
use node_base::config::{ByteSize, Span};
use node_base::runtime::now;
use protocol::http::Page;
use protocol::http::access::api_token::{
    ApiToken, ChangeApiToken, CreateApiToken, NewApiToken, ReplaceSecret, TokenAccess,
};
use protocol::http::cluster::{CreateToken, JoinToken};
use protocol::role::AccessLevel;
use reqwest::Method;

use super::projects::find_project;
use crate::client::Client;
use crate::progress::confirm;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<TokenAction>,
}

#[derive(Debug, Subcommand)]
enum TokenAction {
    /// List API tokens and their storage usage.
    #[command(after_help = examples!("tokens ls"))]
    Ls,
    /// Create a join token for one new node, or an API token with `--api`.
    ///
    /// Run this command on a node.
    #[command(after_help = examples!("tokens create --role worker", "tokens create --api --name ingest --project Documentary --expires 90d"))]
    Create(CreateArgs),
    /// Change an API token's storage quota.
    #[command(after_help = examples!("tokens quota ingest 500GB"))]
    Quota {
        /// API token name.
        name: String,
        /// New quota, such as 500GB, or "none".
        quota: Quota,
    },
    /// Restrict an API token to certain projects, or set its expiry.
    ///
    /// This replaces the token's current restrictions and expiry.
    #[command(after_help = examples!("tokens limit ingest --project Documentary --project-role viewer"))]
    Limit {
        /// API token name.
        name: String,
        #[command(flatten)]
        access: AccessArgs,
    },
    /// Rotate an API token's secret and print the new one. Its quota and uploads are unaffected.
    #[command(alias = "renew", after_help = examples!("tokens rotate ingest --grace-period 1h"))]
    Rotate {
        /// API token name.
        name: String,
        /// How long the previous secret stays valid.
        #[arg(
            long = "grace-period",
            alias = "previous",
            default_value = "1d",
            value_name = "DURATION"
        )]
        previous: Span,
    },
    /// Revoke an API token.
    #[command(alias = "revoke", after_help = examples!("tokens rm ingest"))]
    Rm {
        /// API token name.
        name: String,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct CreateArgs {
    /// Role for the new node. A voter stores the cluster's database and votes in leader elections,
    /// a learner stores it but does not vote, and a worker only renders.
    #[arg(long, default_value = "voter", value_parser = ["voter", "learner", "worker"])]
    role: String,
    /// Time until the join token expires. You can also use `--expires`.
    #[arg(
        long = "valid-for",
        alias = "valid",
        default_value = "1h",
        conflicts_with = "expires",
        value_name = "DURATION"
    )]
    valid: Span,
    /// Create an API token instead of a join token.
    #[arg(long, requires = "name", conflicts_with_all = ["role", "valid"])]
    api: bool,
    /// API token name, such as the user or application that will use it.
    #[arg(long, requires = "api")]
    name: Option<String>,
    /// Storage quota for originals uploaded with the API token, such as 500GB.
    #[arg(long, requires = "api", value_name = "SIZE", default_value = "none")]
    quota: Quota,
    #[command(flatten)]
    access: AccessArgs,
}

/// Permissions of an API token. By default it has full access to all projects.
#[derive(Debug, clap::Args)]
pub(crate) struct AccessArgs {
    /// Restrict the API token to this project. Repeat the option for several projects.
    #[arg(long = "project", value_name = "PROJECT")]
    projects: Vec<String>,
    /// The API token's role in these projects: viewer, reviewer, editor or manager.
    #[arg(
        long = "project-role",
        alias = "level",
        value_name = "ROLE",
        requires = "projects",
        default_value = "editor"
    )]
    level: AccessLevel,
    /// Time until the token expires, such as 30d.
    #[arg(long, value_name = "DURATION")]
    expires: Option<Span>,
}

impl AccessArgs {
    async fn find(self, client: &Client) -> Result<TokenAccess, Error> {
        let mut projects = BTreeMap::new();
        for name in &self.projects {
            projects.insert(find_project(client, name).await?.id, self.level);
        }
        let valid_until = self
            .expires
            .map(|span| now() + protocol::time::Span::from(span));
        Ok(TokenAccess {
            projects: (!projects.is_empty()).then_some(projects),
            valid_until,
        })
    }
}

/// A number of bytes, or no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Quota(pub(crate) Option<u64>);

/// Decimal units, in which disks are sold and quotas are usually agreed.
const DECIMAL: [(&str, u64); 3] = [
    ("TB", 1_000_000_000_000),
    ("GB", 1_000_000_000),
    ("MB", 1_000_000),
];

impl std::str::FromStr for Quota {
    type Err = <ByteSize as std::str::FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "none" {
            return Ok(Self(None));
        }
        for (unit, factor) in DECIMAL {
            let number = text.strip_suffix(unit).map(str::trim);
            if let Some(Ok(number)) = number.map(str::parse::<u64>)
                && let Some(bytes) = number.checked_mul(factor)
            {
                return Ok(Self(Some(bytes)));
            }
        }
        text.parse()
            .map(|size: ByteSize| Self(Some(size.as_bytes())))
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(TokenAction::Ls) {
        TokenAction::Create(args) if args.api => create_api(shared, &client, args).await,
        TokenAction::Create(args) => create(shared, &client, args).await,
        TokenAction::Ls => list(shared, &client).await,
        TokenAction::Quota { name, quota } => {
            let change = ChangeApiToken {
                quota_bytes: quota.0,
            };
            client.change(Method::PATCH, &path(&name), &change).await?;
            confirm(shared, &format!("Updated API token {name}."));
            Ok(())
        }
        TokenAction::Limit { name, access } => {
            let access = access.find(&client).await?;
            let path = format!("{}/access", path(&name));
            client.change(Method::PUT, &path, &access).await?;
            confirm(shared, &format!("Updated API token {name}."));
            Ok(())
        }
        TokenAction::Rotate { name, previous } => rotate(shared, &client, &name, previous).await,
        TokenAction::Rm { name } => {
            client.delete(&path(&name)).await?;
            confirm(shared, &format!("Revoked API token {name}."));
            Ok(())
        }
    }
}

fn path(name: &str) -> String {
    let name = percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC);
    format!("/api-tokens/{name}")
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn create(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    if !args.access.projects.is_empty() {
        return Err(
            Error::new(Kind::Usage, "a join token can't be restricted to a project")
                .hint("to create an API token, add --api and --name"),
        );
    }
    let valid = args.access.expires.unwrap_or(args.valid);
    let wanted = CreateToken {
        role: args.role,
        valid_for_s: valid.as_millis() / 1000,
    };
    let made: JoinToken = client.post_json("/tokens", &wanted).await?;
    if shared.json {
        println!("{}", serde_json::json!(made));
    } else {
        // Print the token alone on its line for scripts.
        println!("{}", made.token);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn create_api(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    let wanted = CreateApiToken {
        name: args.name.unwrap_or_default(),
        quota_bytes: args.quota.0,
        access: args.access.find(client).await?,
    };
    let made: NewApiToken = client.post_json("/api-tokens", &wanted).await?;
    if shared.json {
        println!("{}", serde_json::json!(made));
    } else {
        println!("{}", made.token);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn rotate(shared: &Shared, client: &Client, name: &str, previous: Span) -> Result<(), Error> {
    let wanted = ReplaceSecret {
        previous_valid_for_s: previous.as_millis() / 1000,
    };
    let path = format!("{}/secret", path(name));
    let made: NewApiToken = client.post_json(&path, &wanted).await?;
    if shared.json {
        println!("{}", serde_json::json!(made));
    } else {
        println!("{}", made.token);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<ApiToken> = client.fetch("/api-tokens", &[]).await?;
    if shared.json {
        for token in page.items {
            println!("{}", serde_json::json!(token));
        }
        return Ok(());
    }
    let rows: Vec<[String; 5]> = page
        .items
        .into_iter()
        .map(|token| {
            let TokenAccess {
                projects,
                valid_until,
            } = token.access;
            let quota = token
                .quota_bytes
                .map_or_else(|| "none".to_owned(), table::bytes);
            let projects = match projects {
                Some(projects) => table::count(projects.len() as u64, "project"),
                None => table::term("all projects", "everything").to_owned(),
            };
            let until = valid_until.map_or_else(|| "never".to_owned(), table::time);
            let used = table::bytes(token.used_bytes);
            [token.name, used, quota, projects, until]
        })
        .collect();
    table::print_released(["NAME", "USED", "QUOTA", "ACCESS", "EXPIRES"], &rows);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotas_accept_decimal_and_binary_units() {
        let check = |text: &str, bytes| assert_eq!(text.parse().ok(), bytes, "{text}");
        check("none", Some(Quota(None)));
        check("500GB", Some(Quota(Some(500_000_000_000))));
        check("2 TiB", Some(Quota(Some(2 << 40))));
        for bad in ["", "GB", "1.5GB", "-1GB", "999999999999TB", "many"] {
            check(bad, None);
        }
    }
}
