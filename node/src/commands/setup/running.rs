//! The steps of `reelmesh setup` that use the running node, through its local socket.

use std::net::Ipv4Addr;
use std::time::Duration;

use api_types::Page;
use api_types::access::users::{Invitation, NewUser, User};
use api_types::cluster::node::Node as Member;
use api_types::cluster::{CreateToken, JoinToken};
use node_base::authority::https;
use node_base::config::{Config, Node, Role};
use node_cli::client::Client;
use node_cli::{Error, Shared};
use node_cluster::membership::config_file;
use protocol::cluster::join::Token;
use protocol::name::folded;
use serde_json::json;
use tokio::time::Instant;

use super::host::{Host, NODE};
use super::{failed, file, plan, print, say};

const POLL_EVERY: Duration = Duration::from_millis(250);
const READY_WITHIN: Duration = Duration::from_secs(90);
const TOKEN_VALID_S: u64 = 3600;

/// Waits for the node, and prints the next steps. `admin` is empty on a node that has joined.
pub(super) async fn finish(
    shared: &Shared,
    host: &Host,
    config: &Config,
    node: &Node,
    admin: &str,
) -> Result<(), Error> {
    let began = Instant::now();
    let ca_pem = loop {
        match Box::pin(check_ready(shared, host, node)).await {
            Ok(ca_pem) => break ca_pem,
            Err(why) if began.elapsed() > READY_WITHIN => {
                return Err(failed(format!("{} is not ready: {why}", node.name))
                    .hint("read its log with `sudo journalctl -u reelmesh`")
                    .hint(format!(
                        "check that the other nodes can reach its UDP port {}",
                        node.quic.port()
                    )));
            }
            Err(_) => tokio::time::sleep(POLL_EVERY).await,
        }
    };

    let url = page_url(config, node);
    let text = format!(
        "{} is running as a {} at {url}",
        node.name,
        file::role_name(node.role)
    );
    print(
        shared,
        &json!({ "node": node.name, "url": url, "changed": true }),
        &text,
    );

    if let Some(pem) = ca_pem {
        let sha256 = https::fingerprint(&pem).map_err(|error| failed(error.to_string()))?;
        let ca_url = format!("{url}/api/v1/https-ca.crt");
        let profile_url = format!("{url}/api/v1/https-ca.mobileconfig");
        let text = format!(
            "\nUsers' computers must trust this CA certificate:\n  {ca_url}\n  For iPhones and iPads: {profile_url}\n  SHA-256: {sha256}"
        );
        print(
            shared,
            &json!({ "ca_url": ca_url, "ca_profile_url": profile_url, "sha256": sha256 }),
            &text,
        );
    }
    if admin.is_empty() {
        return Ok(());
    }

    let client = client(shared, node)?;
    let invitation = Box::pin(invite(&client, admin)).await.map_err(|error| {
        error.hint("if the administrator's name is invalid, pass another with --admin")
    })?;
    if let Some(invitation) = invitation {
        let link = format!("{url}{}", invitation.path);
        let text = format!("\nOpen this link to choose the password of {admin}:\n  {link}");
        print(
            shared,
            &json!({ "admin": admin, "invitation_url": link }),
            &text,
        );
    }

    let members = members(&client).await?;
    for other in &config.nodes {
        if !members.iter().any(|member| member.name == other.name) {
            print_join_command(shared, &client, other).await?;
        }
    }
    Ok(())
}

/// Describes a machine that already has a node's keys, and saves the name of a restored node.
pub(super) async fn report(
    shared: &Shared,
    host: &mut Host,
    config: &Config,
    node: &Node,
    token: Option<&Token>,
) -> Result<(), Error> {
    let client = client(shared, node)?;
    let readiness = client.readiness().await;
    let name = &node.name;

    if let Some(why) = readiness.as_ref().and_then(|node| node.rejection()) {
        return Err(failed(format!(
            "{name} is not a member, and nothing was changed. {why}"
        )));
    }
    let reasons = readiness.map(|node| node.reasons);
    // A stopped node can't report its removal, but only an unused token fetches the file.
    if let Some(token) = token
        && reasons.as_ref().is_none_or(|reasons| !reasons.is_empty())
        && Box::pin(config_file::fetch(token)).await.is_ok()
    {
        return Err(failed("this machine did not join, because it already has a node's keys")
            .hint("if that node is still a member, run `sudo systemctl start reelmesh`")
            .hint(format!(
                "if it was removed, stop the service, move {} aside and run this command again; that folder contains its originals",
                host.data_dir.display()
            )));
    }

    let needs_name = reasons.is_none() && config.nodes.len() > 1 && host.variable(NODE).is_none();
    let change = if needs_name {
        host.set_default(NODE, name)?;
        host.save_variables()?;
        "Saved its name in /etc/reelmesh/environment."
    } else {
        "Nothing was changed."
    };
    let url = page_url(config, node);
    print(
        shared,
        &json!({ "node": name, "url": url, "changed": needs_name }),
        &format!("{name} is already set up, at {url}. {change}"),
    );
    for text in plan::missing_features(config, node) {
        say(shared, text);
    }

    match reasons.as_deref() {
        None => say(
            shared,
            "It is not responding. Start it with `sudo systemctl enable --now reelmesh`, or check it with `sudo reelmesh doctor`.",
        ),
        Some([]) => {
            say(
                shared,
                "For another machine's join command, run `sudo reelmesh setup --add HOST`.",
            );
            say(
                shared,
                "To create or invite users, see `reelmesh help users`.",
            );
        }
        Some(reasons) => say(shared, &format!("It is not ready: {}", reasons.join(" "))),
    }
    Ok(())
}

pub(super) async fn print_join_command(
    shared: &Shared,
    client: &Client,
    node: &Node,
) -> Result<(), Error> {
    let request = CreateToken {
        role: file::role_name(node.role).to_owned(),
        valid_for_s: TOKEN_VALID_S,
    };
    let JoinToken {
        token, expires_at, ..
    } = Box::pin(client.post_json::<JoinToken>("/tokens", &request)).await?;

    let text = format!(
        "\nRun this on {} within an hour:\n  sudo reelmesh setup --join {token}",
        node.name
    );
    print(
        shared,
        &json!({ "node": node.name, "token": token, "expires_at": expires_at }),
        &text,
    );
    Ok(())
}

pub(super) async fn members(client: &Client) -> Result<Vec<Member>, Error> {
    let page: Page<Member> = Box::pin(client.fetch("/nodes", &[])).await?;
    Ok(page.items)
}

/// A client of this machine's node, whatever `--server` says. It finds the local socket only if the
/// node is already listening.
pub(super) fn client(shared: &Shared, node: &Node) -> Result<Client, Error> {
    let mut address = node.http;
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }

    Client::new(&Shared {
        to: Some(format!("http://{address}")),
        api_token: None,
        ..shared.clone()
    })
}

/// Fails until the node serves in its role. Returns the HTTPS CA's certificate, if the node uses it.
async fn check_ready(shared: &Shared, host: &Host, node: &Node) -> Result<Option<String>, Error> {
    let client = Box::pin(ready_client(shared, node)).await?;

    let is_voting = |member: &Member| member.name == node.name && member.member == "voter";
    if node.role == Role::Voter && !members(&client).await?.iter().any(is_voting) {
        return Err(failed("it has not become a voter yet"));
    }
    if !node.has_auto_certificate() {
        return Ok(None);
    }

    tokio::fs::read_to_string(host.data_dir.join("tls").join(https::CA_FILE))
        .await
        .map(Some)
        .map_err(|error| failed(format!("it has no HTTPS certificate yet ({error})")))
}

async fn ready_client(shared: &Shared, node: &Node) -> Result<Client, Error> {
    let client = client(shared, node)?;
    let readiness = client.readiness().await;

    match readiness {
        Some(ready) if ready.reasons.is_empty() => Ok(client),
        Some(ready) => Err(failed(ready.reasons.join(" "))),
        None => Err(failed("the service is not responding")),
    }
}

/// Creates the first user, or a new link if an interrupted run has created that user.
async fn invite(client: &Client, admin: &str) -> Result<Option<Invitation>, Error> {
    let users: Page<User> = client.fetch("/people", &[]).await?;
    if users.items.is_empty() {
        let user = NewUser {
            name: admin.to_owned(),
            full_name: String::new(),
            is_admin: true,
        };
        return client.post_json("/people", &user).await.map(Some);
    }

    let Some(user) = users
        .items
        .iter()
        .find(|user| user.is_invited && folded(&user.name) == folded(admin))
    else {
        return Ok(None);
    };
    let path = format!("/people/{}/invitation", user.id);
    client.post_json(&path, &()).await.map(Some)
}

fn page_url(config: &Config, node: &Node) -> String {
    crate::app::url_to_open(config, node, node.http)
}
