//! Task of the leader: rotates the keys of private playback.

use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::playback::{AddKey, DeliveryCommand, Secret};
use catalog::{Catalog, Command, Reply};
use coordinator::raft::{Error, Handle};
use node_base::authority;
use node_base::config::{Config, Signature};
use node_base::runtime::Reading;
use protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::grant::Scheme;
use super::key_derivation::{Options, Seed};

/// Time between two checks of the state if nothing wakes the loop earlier.
const TICK: Duration = Duration::from_mins(1);

/// Options for grants, from the configuration file.
pub fn options(config: &Config, seed: Option<Seed>) -> Options {
    Options {
        scheme: match config.delivery.signature {
            Signature::HmacSha256 => Scheme::HmacSha256,
            Signature::NginxMd5 => Scheme::NginxMd5,
        },
        life: config.delivery.grant_life.into(),
        key_life: config.delivery.key_life.into(),
        seed,
    }
}

/// Adds the first key once playback is private, and a new one when the newest is old enough.
pub async fn keys(
    catalog: Handle,
    options: Reading<Options>,
    now: fn() -> Timestamp,
    shutdown: CancellationToken,
) {
    let mut changes = catalog.changes();
    loop {
        changes.mark_unchanged();
        let leads = catalog.is_leader();
        let due = catalog.read(|state| due(state, &options.read(), leads.then(now)));
        if let Some(due) = due {
            let added = add(&catalog, due).await;
            if let Err(error) = &added {
                warn!(%error, "cannot add a signing key; retrying");
            }
            health::report("rotation of signing keys", added);
        }
        let pause = if due.is_some() {
            Duration::from_secs(2)
        } else {
            TICK
        };
        let woken = async {
            // Handles a burst of changes in one go.
            tokio::time::sleep(Duration::from_millis(500)).await;
            changes.changed().await
        };
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = tokio::time::sleep(pause) => {}
            changed = woken => if changed.is_err() {
                return;
            },
        }
    }
}

/// A key to add.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Due {
    after: u32,
    /// The announced secret, or `None` for a random one.
    secret: Option<Secret>,
}

/// Returns the key to add now, if any. `now` is the clock on the leader, and `None` on other nodes.
///
/// Other voters use the cluster's time and also add the announced key, in case the leader lacks the
/// seed and would add a random one. Adding the same key twice changes nothing.
fn due(state: &Catalog, options: &Options, now: Option<Timestamp>) -> Option<Due> {
    if !state.is_playback_private() {
        return None;
    }
    let Some(newest) = state.signing_keys().last() else {
        let first = Due {
            after: 0,
            secret: None,
        };
        return now.map(|_| first);
    };
    let after = newest.id;
    if let Some(announced) = options.announced(state) {
        let secret = Some(announced.secret);
        let is_due = now.unwrap_or_else(|| state.at()) >= announced.signs_from;
        return is_due.then_some(Due { after, secret });
    }
    // Without the seed, add a random key. A leader may lack the seed until it has the CA key.
    let is_due = now?.since(newest.added_at) >= options.key_life;
    is_due.then_some(Due {
        after,
        secret: None,
    })
}

async fn add(catalog: &Handle, Due { after, secret }: Due) -> anyhow::Result<()> {
    let secret = match secret {
        Some(secret) => secret,
        None => Secret(authority::random_secret()?),
    };
    let command = DeliveryCommand::AddKey(AddKey { after, secret });
    match catalog
        .propose(Caller::Node, Command::Delivery(command))
        .await
    {
        Ok(Reply::Already) | Err(Error::Closed) => {}
        Ok(_) => info!(
            key = after + 1,
            "rotated the signing key for private playback"
        ),
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use catalog::Stamp;
    use protocol::cluster::settings::Settings;
    use protocol::time::Span;

    use super::*;

    const DAY: Span = Span::from_secs(86_400);

    fn voter() -> Options {
        Options {
            seed: Some(Seed::new([9; 32])),
            ..Options::default()
        }
    }

    fn at(hour: u64) -> Timestamp {
        Timestamp::from_millis(1_800_000_000_000) + Span::from_secs(hour * 3600)
    }

    fn apply(catalog: &mut Catalog, at: Timestamp, command: Command) {
        let stamp = Stamp::new(1, at);
        catalog.apply(stamp, command).reply.unwrap();
    }

    fn add_key(catalog: &mut Catalog, at: Timestamp, secret: Secret) {
        let after = catalog.signing_keys().last().map_or(0, |key| key.id);
        let command = DeliveryCommand::AddKey(AddKey { after, secret });
        apply(catalog, at, Command::Delivery(command));
    }

    /// A catalogue with private playback since hour 0, and its first key.
    fn private() -> Catalog {
        let mut catalog = Catalog::default();
        let settings = Settings {
            delivery_private: true,
            ..Settings::default()
        };
        apply(&mut catalog, at(0), Command::SetSettings { settings });
        add_key(&mut catalog, at(0), Secret([1; 32]));
        catalog
    }

    /// The secrets that a CDN receives, by key number.
    fn published_keys(catalog: &Catalog) -> BTreeMap<u32, [u8; 32]> {
        let added = catalog.signing_keys().iter();
        let added = added.map(|key| (key.id, key.secret.0));
        let announced = voter().announced(catalog);
        added
            .chain(announced.map(|key| (key.id, key.secret.0)))
            .collect()
    }

    #[test]
    fn a_cdn_updated_once_a_week_knows_every_key_before_it_signs() {
        let mut catalog = private();
        let mut cdn = published_keys(&catalog);
        for hour in 0..24 * 365 {
            if let Some(Due { secret, .. }) = due(&catalog, &voter(), Some(at(hour))) {
                add_key(&mut catalog, at(hour), secret.expect("the announced one"));
            }
            let signs = catalog.signing_keys().last().unwrap();
            assert_eq!(cdn.get(&signs.id), Some(&signs.secret.0), "hour {hour}");
            if hour % (24 * 7) == 0 {
                cdn = published_keys(&catalog);
            }
        }
        assert_eq!(catalog.signing_keys().last().unwrap().id, 13);
    }

    #[test]
    fn the_announced_key_is_added_even_if_the_leader_would_create_a_random_one() {
        let mut catalog = private();
        let options = voter();
        let signs_from = options.announced(&catalog).unwrap().signs_from;
        assert!(signs_from + Span::from_secs(3600) < at(0) + options.key_life);
        // Another voter uses the time of the cluster, which advances with each change.
        assert_eq!(due(&catalog, &options, None), None);
        let settings = catalog.settings().clone();
        apply(&mut catalog, signs_from, Command::SetSettings { settings });
        let Due { after, secret } = due(&catalog, &options, None).unwrap();
        assert_eq!(
            (after, secret),
            (1, Some(Secret(published_keys(&catalog)[&2])))
        );
        // Without the seed, only the leader adds a key, after its full lifetime.
        let none = Options::default();
        assert_eq!(due(&catalog, &none, None), None);
        assert_eq!(due(&catalog, &none, Some(signs_from)), None);
        let random = due(&catalog, &none, Some(at(0) + none.key_life)).unwrap();
        assert_eq!((random.after, random.secret), (1, None));
    }

    #[test]
    fn a_key_added_by_hand_signs_at_once_and_the_previous_one_stays_valid() {
        let mut catalog = private();
        let leaked = published_keys(&catalog);
        let by_hand = at(0) + DAY;
        add_key(&mut catalog, by_hand, Secret([7; 32]));
        let keys: Vec<u32> = catalog.signing_keys().iter().map(|key| key.id).collect();
        assert_eq!(keys, [1, 2]);
        let now = published_keys(&catalog);
        assert_ne!(now[&2], leaked[&2], "the announced key is not used");
        assert!(!leaked.values().any(|secret| *secret == now[&3]));
        assert_eq!(
            due(&catalog, &voter(), Some(at(0) + voter().key_life)),
            None
        );
    }
}
