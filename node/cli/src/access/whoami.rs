//! `reelmesh whoami`: shows the current account and its roles.

use api_types::access::users::Me;

use super::login;
use crate::client::Client;
use crate::output::print;
use crate::table::printable_lines;
use crate::{Error, Kind, Shared};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  reelmesh whoami\n  reelmesh whoami --json")]
pub(crate) struct Args {}

pub(crate) async fn run(shared: &Shared, _: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let me: Me = client.fetch("/me", &[]).await?;
    let server = client.shown();
    if me.has_users && login::token(shared).is_none() {
        let message = format!("you aren't signed in to {server}");
        return Err(Error::new(Kind::Refused, message)
            .hint("run `reelmesh login` to sign in")
            .hint("on the node itself, most commands work without signing in"));
    }
    let mut lines = vec![
        format!("Server    {server}"),
        format!("User      {}", account(shared, &me)),
        format!("Admin     {}", if me.is_admin { "yes" } else { "no" }),
    ];
    if me.projects.is_empty() && !me.is_admin {
        lines.push("Projects  none".to_owned());
    }
    for (index, project) in me.projects.iter().enumerate() {
        let label = if index == 0 { "Projects" } else { "" };
        let role = project.level.as_str();
        lines.push(format!("{label:<10}{} ({role})", project.name));
    }
    let mut value = crate::json!(me);
    value["server"] = server.into();
    print(shared, &value, || printable_lines(&lines));
    Ok(())
}

/// Describes the account that commands run as.
pub(crate) fn account(shared: &Shared, me: &Me) -> String {
    match &me.user {
        Some(user) if user.full_name.is_empty() => user.name.clone(),
        Some(user) => format!("{} ({})", user.name, user.full_name),
        None => match (login::token(shared).is_some(), me.has_users) {
            (true, true) => "API token",
            (true, false) => "API token (sign-in is off)",
            (false, true) => "not signed in (local access on the node)",
            (false, false) => "none (sign-in is off)",
        }
        .to_owned(),
    }
}
