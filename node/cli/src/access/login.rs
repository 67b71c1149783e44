//! `reelmesh login` and `logout`: manage a personal token for this machine.
//!
//! The token is stored in a file that only the current user can read.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use api_types::access::users::{Me, SignIn, User};
use node_base::{authority, text_file};
use protocol::api_token::Secret;

use super::totp;
use crate::client::{Client, addresses};
use crate::output::Part;
use crate::output::print;
use crate::{Error, Kind, Shared, environment, prompt};

/// How long the CLI waits for the user to confirm the sign-in in a browser.
const BROWSER_WITHIN: Duration = Duration::from_mins(10);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Username for password sign-in. The password can be piped to standard input. Omit the
    /// username to sign in through a browser.
    name: Option<String>,
    /// Code from your authenticator app, or a recovery code. Without this option, a terminal
    /// prompts for the code if your account needs one.
    #[arg(long, requires = "name")]
    code: Option<String>,
}

/// Path of the file that stores the tokens, keyed by node address.
fn file() -> Option<PathBuf> {
    let folder = user_folder(
        "XDG_CONFIG_HOME",
        "APPDATA",
        "Library/Application Support",
        ".config",
    );
    Some(folder?.join("sign-ins.json"))
}

/// This program's folder in the one that `variable` names. The default is in another variable on
/// Windows, and below the home folder elsewhere.
pub(crate) fn user_folder(
    variable: &str,
    windows: &str,
    macos: &str,
    other: &str,
) -> Option<PathBuf> {
    let folder = |variable| environment(variable).map(PathBuf::from);
    let parent = folder(variable).or_else(|| match std::env::consts::OS {
        "windows" => folder(windows),
        "macos" => Some(folder("HOME")?.join(macos)),
        _ => Some(folder("HOME")?.join(other)),
    });
    Some(parent?.join("reelmesh"))
}

fn read() -> BTreeMap<String, String> {
    let text = file().and_then(|file| text_file::read(file).ok());
    text.and_then(|text| serde_json::from_str(&text).ok())
        .unwrap_or_default()
}

/// Returns the API token given to the command, or else the stored token for one of its node
/// addresses.
pub(crate) fn token(shared: &Shared) -> Option<Secret> {
    shared.api_token.or_else(|| {
        let known = read();
        addresses(shared).find_map(|address| known.get(&key(address))?.parse().ok())
    })
}

fn key(address: &str) -> String {
    address.trim_end_matches('/').to_owned()
}

fn write(tokens: &BTreeMap<String, String>) -> Result<(), Error> {
    let file = file().ok_or_else(|| {
        Error::new(
            Kind::Failed,
            "cannot save your sign-in: no home folder is set",
        )
        .hint("use --api-token or REELMESH_TOKEN")
    })?;
    let mut part = Part::private(&file)?;
    part.write(serde_json::json!(tokens).to_string().as_bytes())?;
    part.commit()
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let signed_in = match args.name {
        Some(name) => by_password(shared, name, args.code).await?,
        None => by_browser(shared).await?,
    };
    let mut tokens = read();
    for address in addresses(shared) {
        tokens.insert(key(address), signed_in.token.clone());
    }
    write(&tokens)?;
    print(
        shared,
        &serde_json::json!({ "person": signed_in.user }),
        || format!("Signed in as {}.", signed_in.user.name),
    );
    Ok(())
}

struct Credentials {
    user: User,
    token: String,
}

fn no_users() -> Error {
    Error::new(
        Kind::Usage,
        "this cluster has no users, so sign-in is not required",
    )
    .hint("to create the first user, run `reelmesh users create NAME --admin` on a node")
}

/// Fails if the node has no users. Called before the user is sent to a browser.
pub(crate) async fn check_has_users(anonymous: &Client) -> Result<(), Error> {
    match anonymous.fetch::<Me>("/me", &[]).await {
        Ok(me) if !me.has_users => Err(no_users()),
        // On the node's own machine, the request succeeds without an account. Signing in is still
        // possible there.
        Ok(_) => Ok(()),
        Err(error) if error.code() == "token_missing" => Ok(()),
        Err(error) => Err(error),
    }
}

/// Prints a URL to open in a browser, and waits until the user confirms the sign-in there.
#[expect(clippy::print_stderr, reason = "a request beside the output")]
async fn by_browser(shared: &Shared) -> Result<Credentials, Error> {
    check_has_users(&Client::new(shared)?.without_token()).await?;
    let secret = authority::random_secret()
        .map_err(|error| Error::new(Kind::Failed, format!("cannot generate a token: {error}")))?;
    let secret = Secret::from_bytes(secret);
    let client = Client::new(&Shared {
        api_token: Some(secret),
        ..shared.clone()
    })?;
    let hash = secret.hash();
    let machine = sysinfo::System::host_name().unwrap_or_default();
    let name: String = machine
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .collect();
    let mut has_prompted = false;
    let began = Instant::now();
    while began.elapsed() < BROWSER_WITHIN {
        match client.fetch::<Me>("/me", &[]).await {
            Ok(Me {
                user: Some(user), ..
            }) => {
                let token = secret.to_string();
                return Ok(Credentials { user, token });
            }
            Ok(_) => return Err(no_users()),
            // The user has not confirmed yet.
            Err(error) if error.code() == "token_unknown" => {}
            Err(error) => return Err(error),
        }
        if !has_prompted {
            has_prompted = true;
            let base = client.page_url().await;
            eprintln!(
                "Open this URL in a browser:\n\n  {base}/terminal?key={hash}&name={name}\n\nCheck that the page shows the code {}.",
                protocol::api_token::device_code(&hash)
            );
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Err(Error::new(
        Kind::Failed,
        "timed out waiting for you to confirm the sign-in in a browser",
    )
    .hint("try again, or run `reelmesh login NAME` to sign in with a password"))
}

async fn by_password(
    shared: &Shared,
    name: String,
    code: Option<String>,
) -> Result<Credentials, Error> {
    let password = prompt::password()?;
    let machine = sysinfo::System::host_name().unwrap_or_default();
    let sign_in = SignIn {
        name,
        password,
        token_name: Some(format!("reelmesh on {machine}")),
        code,
        totp_secret: None,
    };
    let client = Client::new(shared)?;
    let signed_in = totp::sign_in(&client, sign_in).await?;
    Ok(Credentials {
        user: signed_in.user,
        token: signed_in.token.unwrap_or_default(),
    })
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn logout(shared: &Shared) -> Result<(), Error> {
    let mut tokens = read();
    let known: Vec<String> = addresses(shared).map(key).collect();
    let is_known = known.iter().any(|address| tokens.contains_key(address));
    if is_known {
        // Delete the local token even if the node cannot revoke it.
        let ended = Client::new(shared)?.delete("/session").await;
        tokens.retain(|address, _| !known.contains(address));
        write(&tokens)?;
        ended?;
    }
    if !shared.json {
        println!(
            "{}",
            if is_known {
                "Signed out."
            } else {
                "You are not signed in."
            }
        );
    }
    Ok(())
}
