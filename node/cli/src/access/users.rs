//! `reelmesh users`: manages users.

use api_types::Page;
use api_types::access::users::{Invitation, Me, NewUser, User, UserChange};
use clap::Subcommand;
use reqwest::Method;

use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output::print;
use crate::review::active_links::Links;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List users.
    #[command(after_help = examples!("users ls"))]
    Ls,
    /// Show the details of a user.
    #[command(after_help = examples!("users show anna@example.com"))]
    Show {
        /// Username or ID.
        name: String,
    },
    /// Create a user and print their invitation link.
    ///
    /// The user opens the link to set a password. The link is also emailed if email is configured
    /// and the username is an email address. The first user must be an administrator. Once a user
    /// exists, everyone has to sign in.
    #[command(after_help = examples!("users create anna@example.com --full-name \"Anna Berg\" --admin"))]
    Create {
        /// Username for signing in, such as an email address.
        name: String,
        /// Name shown on comments and in the audit log.
        #[arg(
            long,
            value_name = "NAME",
            default_value = "",
            hide_default_value = true
        )]
        full_name: String,
        /// Make the user an administrator, who can manage users, projects and nodes.
        #[arg(long)]
        admin: bool,
    },
    /// Print a new invitation or password reset link for a user.
    #[command(after_help = examples!("users invite anna@example.com"))]
    Invite {
        /// Username or ID.
        name: String,
    },
    /// Remove a user's second factor, and sign them out everywhere.
    ///
    /// Use this if they have lost both their authenticator app and their recovery codes. If
    /// two-factor authentication is required, they set it up again at their next sign-in.
    #[command(after_help = examples!("users reset-totp anna@example.com"))]
    ResetTotp {
        /// Username or ID.
        name: String,
    },
    /// Print a sign-in link for an administrator who is locked out.
    ///
    /// Run this on the machine of a voter or learner, as root or the node's user. The link works
    /// once within 15 minutes, and signs in for an hour without a password or code. Unless passwords
    /// are off, the command also removes the user's second factor. It is recorded in the audit log.
    #[command(after_help = examples!("users recover anna@example.com"))]
    Recover {
        /// Username or ID.
        name: String,
    },
    /// Grant or revoke a user's administrator role.
    #[command(after_help = examples!("users admin anna@example.com", "users admin anna@example.com no"))]
    Admin {
        /// Username or ID.
        name: String,
        /// Whether the user is an administrator.
        #[arg(value_parser = ["yes", "no"], default_value = "yes")]
        admin: String,
    },
    /// Let a disabled user sign in again.
    #[command(after_help = examples!("users enable anna@example.com"))]
    Enable {
        /// Username or ID.
        name: String,
    },
    /// Sign a user out everywhere, and prevent them from signing in.
    ///
    /// This also disables and lists the review links, upload links and webhooks that they created.
    #[command(after_help = examples!("users disable anna@example.com"))]
    Disable {
        /// Username or ID.
        name: String,
    },
    /// Delete a user. Their comments and their name in the audit log stay.
    ///
    /// This also disables and lists the review links, upload links and webhooks that they created.
    #[command(after_help = examples!("users rm anna@example.com"))]
    Rm {
        /// Username or ID.
        name: String,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let change = async |name: &str, is_admin: Option<bool>, is_disabled: Option<bool>| {
        let change = UserChange {
            is_admin,
            is_disabled,
            ..UserChange::default()
        };
        let user = find_user(&client, name).await?;
        let path = format!("/people/{}", user.id);
        let user: User = client.send_json(Method::PATCH, &path, &change).await?;
        print(shared, &user, || match state(&user).as_str() {
            "" => format!("Updated {}.", user.name),
            state => format!("Updated {} ({state}).", user.name),
        });
        Ok(())
    };
    match args.action.unwrap_or(Action::Ls) {
        Action::Show { name } => show(shared, &client, &name).await,
        Action::Ls => list(shared, &client).await,
        Action::ResetTotp { name } => reset_totp(shared, &client, &name).await,
        Action::Create {
            name,
            full_name,
            admin,
        } => {
            let new = NewUser {
                name,
                full_name,
                is_admin: admin,
            };
            let invitation = create(&client, &new).await?;
            show_link(shared, &client.page_url().await, &invitation);
            Ok(())
        }
        Action::Invite { name } => {
            let user = find_user(&client, &name).await?;
            let path = format!("/people/{}/invitation", user.id);
            let invitation: Invitation = client.post_json(&path, &()).await?;
            show_link(shared, &client.page_url().await, &invitation);
            Ok(())
        }
        Action::Recover { name } => recover(shared, &name).await,
        Action::Admin { name, admin } => change(&name, Some(admin == "yes"), None).await,
        Action::Disable { name } => {
            let links = Links::list(&client).await;
            change(&name, None, Some(true)).await?;
            links.print_disabled(shared, &client).await;
            Ok(())
        }
        Action::Enable { name } => change(&name, None, Some(false)).await,
        Action::Rm { name } => {
            let user = find_user(&client, &name).await?;
            let links = Links::list(&client).await;
            client.delete(&format!("/people/{}", user.id)).await?;
            print(shared, &serde_json::json!({ "removed": user.id }), || {
                format!("Deleted user {}.", user.name)
            });
            links.print_disabled(shared, &client).await;
            Ok(())
        }
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<User> = client.fetch("/people", &[]).await?;
    if shared.json {
        page.items
            .iter()
            .for_each(|one| println!("{}", crate::json!(one)));
        return Ok(());
    }
    if page.items.is_empty() {
        println!("No users yet. To require sign-in, run `reelmesh users create NAME --admin`.");
        return Ok(());
    }

    let rows = page.items.iter().map(|user| {
        [
            user.name.clone(),
            user.full_name.clone(),
            two_factor(user),
            state(user),
        ]
    });
    // Only administrators learn who has a second factor.
    if client.fetch::<Me>("/me", &[]).await?.is_admin {
        let rows: Vec<[String; 4]> = rows.collect();
        table::print(["NAME", "FULL NAME", "TWO-FACTOR", "STATE"], &rows);
    } else {
        let rows: Vec<[String; 3]> = rows
            .map(|[name, full_name, _, state]| [name, full_name, state])
            .collect();
        table::print(["NAME", "FULL NAME", "STATE"], &rows);
    }
    Ok(())
}

async fn reset_totp(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let user = find_user(client, name).await?;
    client.delete(&format!("/people/{}/totp", user.id)).await?;

    print(shared, &serde_json::json!({ "reset": user.id }), || {
        format!("Reset two-factor authentication for {}.", user.name)
    });
    Ok(())
}

#[expect(clippy::print_stderr, reason = "an explanation beside the output")]
async fn recover(shared: &Shared, name: &str) -> Result<(), Error> {
    // The node would refuse the saved token of a user who is locked out.
    let client = Client::new(shared)?.without_token();
    let user = find_user(&client, name).await?;
    let path = format!("/people/{}/recovery", user.id);
    let link: Invitation = client.post_json(&path, &()).await?;

    show_link(shared, &client.page_url().await, &link);
    if user.has_totp == Some(true) && link.user.has_totp == Some(false) && !shared.json {
        eprintln!("Removed the second factor of {}.", user.name);
    }
    if !shared.json {
        eprintln!(
            "To replace a forgotten password, run `reelmesh users invite {}`.",
            user.name
        );
    }
    Ok(())
}

async fn create(client: &Client, new: &NewUser) -> Result<Invitation, Error> {
    match client.post_json("/people", new).await {
        Err(error) if error.code() == "wrong_state" && !new.is_admin => {
            let me = client.fetch::<Me>("/me", &[]).await;
            if me.is_ok_and(|me| !me.has_users) {
                let message = "the first user must be an administrator: add --admin";
                return Err(Error::new(error.kind(), message));
            }
            Err(error)
        }
        created => created,
    }
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let user = find_user(client, name).await?;
    let method = if user.is_sso && user.has_password == Some(true) {
        "single sign-on, password"
    } else if user.is_sso {
        "single sign-on"
    } else {
        "password"
    };
    let fields = [
        ("name", user.name.clone()),
        ("full name", user.full_name.clone()),
        ("id", user.id.to_string()),
        ("state", state(&user)),
        ("sign-in", method.to_owned()),
        ("two-factor", two_factor(&user)),
        ("created", table::time(user.created_at)),
    ];
    table::details(shared, &user, &fields);
    Ok(())
}

fn two_factor(user: &User) -> String {
    String::from(match user.has_totp {
        Some(true) => "on",
        Some(false) => "off",
        None => "",
    })
}

fn state(user: &User) -> String {
    let mut state = Vec::new();
    if user.is_disabled {
        state.push("disabled");
    } else if user.is_invited {
        state.push("invited");
    }
    if user.is_admin {
        state.push("administrator");
    }
    state.join(", ")
}

/// Prints the link alone on its line, so that it can be copied and piped.
#[expect(clippy::print_stdout, reason = "this is the command line")]
#[expect(clippy::print_stderr, reason = "an explanation beside the output")]
fn show_link(shared: &Shared, base: &str, invitation: &Invitation) {
    let url = format!("{base}{}", invitation.path);
    if shared.json {
        let mut value = crate::json!(invitation);
        value["url"] = url.into();
        println!("{value}");
        return;
    }
    println!("{url}");
    let (name, until) = (&invitation.user.name, table::time(invitation.valid_until));
    if invitation.is_mailed {
        eprintln!("This link was emailed to {name}. It can be used once, and expires at {until}.");
    } else {
        eprintln!("Send this link to {name}. It can be used once, and expires at {until}.");
    }
}

pub(crate) async fn find_user(client: &Client, name: &str) -> Result<User, Error> {
    let page: Page<User> = client.fetch("/people", &[]).await?;
    resolve(page.items, name, Accept::Exact)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no user {name:?}"))
            .hint("run `reelmesh users ls` to list users")
    })
}
