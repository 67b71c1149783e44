//! `reelmesh signing-keys`: lists and rotates the keys that sign private playback.

use api_types::playback::SigningKey;
use clap::{Subcommand, ValueEnum};

use crate::client::Client;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// List the previous, current and next signing keys, with their secrets.
    #[command(after_help = examples!("signing-keys ls", "signing-keys ls --for nginx"))]
    Ls {
        /// Print the keys in the configuration format of this CDN.
        #[arg(long = "for", value_name = "CDN")]
        cdn: Option<Cdn>,
    },
    /// Start signing with a new key. URLs signed with the previous key stay valid; to invalidate
    /// them, rotate twice.
    #[command(after_help = examples!("signing-keys rotate"))]
    Rotate {
        /// Use the key listed as next, so that a CDN that already has it keeps working. Do not use this if
        /// that key has leaked.
        #[arg(long = "use-next")]
        announced: bool,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Cdn {
    /// Lines to paste into the `map` block in docs/cdn/nginx.conf.
    Nginx,
    /// A line to replace the key list in docs/cdn/cloudfront.js.
    Cloudfront,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let keys: Vec<SigningKey> = match action {
        Action::Ls { .. } => client.fetch("/delivery/keys", &[]).await?,
        Action::Rotate { announced: false } => client.post_json("/delivery/keys", &()).await?,
        Action::Rotate { announced: true } => {
            let path = "/delivery/keys?announced=true";
            client.post_json(path, &()).await?
        }
    };
    if let Action::Ls { cdn: Some(cdn) } = action {
        println!("{}", configuration(cdn, &keys)?);
        return Ok(());
    }
    for key in &keys {
        if shared.json {
            println!("{}", crate::json!(key));
        } else {
            let role = match key {
                SigningKey { signs: true, .. } => "signs\tsince",
                SigningKey {
                    announced: true, ..
                } => "next\tfrom",
                _ => "verifies\tsince",
            };
            println!(
                "{}\t{}\t{role} {}",
                key.id,
                key.secret,
                table::time(key.added_at)
            );
        }
    }
    if keys.is_empty() && !shared.json {
        println!("No signing keys. Playback is public, or has only just been made private.");
    }
    Ok(())
}

/// Formats the keys for `cdn`. Fails if the next key is missing, because the CDN would reject
/// viewers once that key is used for signing.
fn configuration(cdn: Cdn, keys: &[SigningKey]) -> Result<String, Error> {
    if !keys.iter().any(|key| key.announced) {
        return Err(Error::new(
            Kind::Failed,
            "this node does not have the next key, because playback is public or the node is not a voter; choose a voter with --server",
        ));
    }
    Ok(match cdn {
        Cdn::Nginx => {
            let lines = keys.iter();
            let lines = lines.map(|key| format!("{} \"{}\";", key.id, key.secret));
            lines.collect::<Vec<_>>().join("\n")
        }
        Cdn::Cloudfront => {
            let keys = keys.iter();
            let keys = keys.map(|key| format!("{}: \"{}\"", key.id, key.secret));
            let keys = keys.collect::<Vec<_>>().join(", ");
            format!("const SECRETS = {{ {keys} }};")
        }
    })
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    fn key(id: u32, signs: bool, announced: bool) -> SigningKey {
        SigningKey {
            id,
            secret: format!("s{id}"),
            added_at: Timestamp::from_millis(0),
            signs,
            announced,
        }
    }

    #[test]
    fn a_cdn_configuration_without_the_next_key_is_refused() {
        let keys = [
            key(4, false, false),
            key(5, true, false),
            key(6, false, true),
        ];
        let check = |cdn, expected| assert_eq!(configuration(cdn, &keys).unwrap(), expected);
        check(Cdn::Nginx, "4 \"s4\";\n5 \"s5\";\n6 \"s6\";");
        check(
            Cdn::Cloudfront,
            "const SECRETS = { 4: \"s4\", 5: \"s5\", 6: \"s6\" };",
        );
        for known in [&keys[..2], &[]] {
            let refused = configuration(Cdn::Nginx, known).unwrap_err();
            assert!(refused.to_string().contains("choose a voter"), "{refused}");
        }
    }
}
