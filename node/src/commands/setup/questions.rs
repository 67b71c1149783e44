//! Asks for the values that `reelmesh setup` got no option for. Scripts get an error instead.

use std::process::Command;

use node_cli::prompt::{ask, ask_secret, is_interactive};
use node_cli::{Error, Shared};

use super::file::Machine;
use super::host::{self, Host};
use super::{Args, say, usage};

/// For each kind of bucket, the variables to ask for, and those that make the questions unnecessary.
const CREDENTIALS: [(&str, &[&str], &[&str]); 3] = [
    (
        "s3://",
        &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"],
        &["AWS_PROFILE", "AWS_ROLE_ARN"],
    ),
    ("gs://", &["GOOGLE_APPLICATION_CREDENTIALS"], &[]),
    (
        "az://",
        &["AZURE_STORAGE_ACCOUNT_NAME", "AZURE_STORAGE_ACCOUNT_KEY"],
        &["AZURE_CLIENT_ID", "AZURE_STORAGE_SAS_TOKEN"],
    ),
];

/// Completes the options that go into `cluster.toml`.
pub(super) fn cluster(shared: &Shared, args: &mut Args) -> Result<(), Error> {
    if args.nodes.is_empty() {
        // A machine without a name only gets no suggestion.
        let own = host::output(Command::new("hostname").arg("--fqdn"), "read the host name")
            .unwrap_or_default();
        let question = "Host names of all machines, starting with this one";
        let hosts = answer(shared, question, &own)?.ok_or_else(|| missing("--nodes"))?;

        for host in hosts.split([',', ' ']).filter(|host| !host.is_empty()) {
            args.nodes.push(host.parse::<Machine>().map_err(usage)?);
        }
        if args.nodes.is_empty() {
            return Err(missing("--nodes"));
        }
    }
    if args.origin.is_some() {
        return Ok(());
    }

    if let [first, _, ..] = args.nodes.as_slice()
        && can_ask(shared)
    {
        let name = &first.name;
        say(
            shared,
            &format!(
                "Without shared storage, rendered files use disk space twice, on {name} and on another machine, and new proxies can't be downloaded while {name} is down."
            ),
        );
    }
    let question = "Shared folder or bucket for rendered files, such as /mnt/reelmesh or s3://videos (empty for none)";
    args.origin = answer(shared, question, "")?;
    let has_details = args.endpoint.is_some() || args.region.is_some();
    match &args.origin {
        None if has_details => return Err(missing("--origin")),
        Some(url) if url.starts_with("s3://") && !has_details => {
            args.endpoint = answer(shared, "URL of the object store (empty for AWS)", "")?;
            args.region = answer(shared, "Region (empty for the default)", "")?;
        }
        _ => {}
    }
    Ok(())
}

pub(super) fn admin(shared: &Shared, known: Option<String>) -> Result<String, Error> {
    if let Some(name) = known.filter(|name| !name.trim().is_empty()) {
        return Ok(name.trim().to_owned());
    }
    answer(shared, "Administrator's username or email address", "")?
        .ok_or_else(|| missing("--admin"))
}

/// Adds a bucket's credentials to the service's environment, from this process's or from the user.
pub(super) fn credentials(shared: &Shared, host: &mut Host, url: &str) -> Result<(), Error> {
    let Some((_, names, alternatives)) = CREDENTIALS
        .into_iter()
        .find(|(scheme, ..)| url.starts_with(*scheme))
    else {
        return Ok(());
    };
    if alternatives
        .iter()
        .any(|name| host.variable(name).is_some())
    {
        return Ok(());
    }

    for name in names {
        host.set_default(name, &node_cli::environment(name).unwrap_or_default())?;
    }
    let unset: Vec<&str> = names
        .iter()
        .copied()
        .filter(|name| host.variable(name).is_none())
        .collect();
    if unset.is_empty() || !can_ask(shared) {
        return Ok(());
    }

    say(
        shared,
        "Enter the bucket's credentials, or nothing to use this machine's cloud identity.",
    );
    for name in unset {
        let value = if name.ends_with("_KEY") {
            ask_secret(name)?
        } else {
            ask(name)?
        };
        if value.is_empty() {
            break;
        }
        host.set_default(name, &value)?;
    }
    Ok(())
}

/// `None` in a script, or if the answer and `suggestion` are both empty.
fn answer(shared: &Shared, question: &str, suggestion: &str) -> Result<Option<String>, Error> {
    if !can_ask(shared) {
        return Ok(None);
    }

    let typed = if suggestion.is_empty() {
        ask(question)?
    } else {
        ask(&format!("{question} [{suggestion}]"))?
    };
    Ok([typed, suggestion.to_owned()]
        .into_iter()
        .find(|text| !text.is_empty()))
}

fn can_ask(shared: &Shared) -> bool {
    !shared.json && is_interactive()
}

fn missing(option: &str) -> Error {
    usage(format!("a new cluster needs {option}"))
        .hint("add the option, or run the command in a terminal and answer its questions")
}
