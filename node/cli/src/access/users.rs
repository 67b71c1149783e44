//! `reelmesh people`: manages users.

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::access::users::{Invitation, NewPerson, Person, PersonChange};
use protocol::name::is_same;
use reqwest::Method;

use crate::client::Client;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, Subcommand)]
pub(crate) enum People {
    /// List users.
    Ls,
    /// Add a user, and print the link with which they set a password. The link is also emailed if
    /// the cluster sends mail and the name is an email address. The first user must be an
    /// administrator; after that, sign-in is required.
    Add {
        /// User name for signing in, such as an email address.
        name: String,
        /// Shown beside comments and changes.
        #[arg(long, value_name = "NAME", default_value = "")]
        full_name: String,
        /// Make the user an administrator, who can manage users, projects and nodes.
        #[arg(long)]
        admin: bool,
    },
    /// Print a new link with which a user sets a password.
    Link { name: String },
    /// Grant or revoke a user's administrator role.
    Admin {
        name: String,
        #[arg(value_parser = ["yes", "no"], default_value = "yes")]
        admin: String,
    },
    /// Disable a user: sign them out everywhere and block sign-in until `enable`.
    Disable { name: String },
    /// Let a disabled user sign in again.
    Enable { name: String },
    /// Remove a user. This removes their name from the audit log; `disable` keeps it.
    Remove { name: String },
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, action: People) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let change = async |name: &str, is_admin: Option<bool>, is_disabled: Option<bool>| {
        let change = PersonChange {
            is_admin,
            is_disabled,
            ..PersonChange::default()
        };
        let user = find_user(&client, name).await?;
        let path = format!("/people/{}", user.id);
        let user: Person = client.send_json(Method::PATCH, &path, &change).await?;
        print(shared, &user, || state(&user));
        Ok(())
    };
    match action {
        People::Ls => {
            let page: Page<Person> = client.fetch("/people", &[]).await?;
            if shared.json {
                page.items
                    .iter()
                    .for_each(|one| println!("{}", serde_json::json!(one)));
                return Ok(());
            }
            if page.items.is_empty() {
                println!("Nobody has to sign in. `reelmesh people add NAME --admin` changes that.");
                return Ok(());
            }
            let rows: Vec<[String; 3]> = (page.items.iter())
                .map(|one| [one.name.clone(), one.full_name.clone(), state(one)])
                .collect();
            table::print(["NAME", "FULL NAME", "STATE"], &rows);
            Ok(())
        }
        People::Add {
            name,
            full_name,
            admin,
        } => {
            let new = NewPerson {
                name,
                full_name,
                is_admin: admin,
            };
            let invitation: Invitation = client.post_json("/people", &new).await?;
            show_link(shared, &client, &invitation);
            Ok(())
        }
        People::Link { name } => {
            let user = find_user(&client, &name).await?;
            let path = format!("/people/{}/invitation", user.id);
            let invitation: Invitation = client.post_json(&path, &()).await?;
            show_link(shared, &client, &invitation);
            Ok(())
        }
        People::Admin { name, admin } => change(&name, Some(admin == "yes"), None).await,
        People::Disable { name } => change(&name, None, Some(true)).await,
        People::Enable { name } => change(&name, None, Some(false)).await,
        People::Remove { name } => {
            let user = find_user(&client, &name).await?;
            client.delete(&format!("/people/{}", user.id)).await?;
            print(shared, &serde_json::json!({ "removed": user.id }), || {
                format!("removed {}", user.name)
            });
            Ok(())
        }
    }
}

fn state(user: &Person) -> String {
    let mut state = Vec::new();
    if user.is_disabled {
        state.push("disabled");
    } else if user.is_invited {
        state.push("has not chosen a password");
    }
    if user.is_admin {
        state.push("administrator");
    }
    state.join(", ")
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn print(shared: &Shared, value: &impl serde::Serialize, text: impl FnOnce() -> String) {
    if shared.json {
        println!("{}", serde_json::json!(value));
    } else {
        println!("{}", text());
    }
}

/// Prints the link alone on its line, so that it can be copied and piped.
#[expect(clippy::print_stdout, reason = "this is the command line")]
#[expect(clippy::print_stderr, reason = "an explanation beside the output")]
fn show_link(shared: &Shared, client: &Client, invitation: &Invitation) {
    let url = format!(
        "{}{}",
        client.shown().trim_end_matches('/'),
        invitation.path
    );
    if shared.json {
        let mut value = serde_json::json!(invitation);
        value["url"] = url.into();
        println!("{value}");
        return;
    }
    println!("{url}");
    let (name, until) = (&invitation.person.name, invitation.valid_until);
    if invitation.is_mailed {
        eprintln!("{name} was sent this link by mail. It works once, until {until}.");
    } else {
        eprintln!("Send this link to {name}. It works once, until {until}.");
    }
}

pub(crate) async fn find_user(client: &Client, name: &str) -> Result<Person, Error> {
    let page: Page<Person> = client.fetch("/people", &[]).await?;
    let is_wanted = |one: &Person| is_same(&one.name, name) || one.id.to_string() == name;
    page.items.into_iter().find(is_wanted).ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no person {name:?}"))
            .hint("`reelmesh people ls` lists them")
    })
}
