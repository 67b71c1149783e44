//! Finds the API token, pool or join token that a name or id refers to.

use api_types::Page;
use api_types::access::api_token::ApiToken;
use api_types::cluster::UnusedJoinToken;
use api_types::cluster::pool::Pool;
use protocol::name::is_same;

use crate::client::Client;
use crate::cluster::pools;
use crate::{Error, Kind};

#[derive(Debug, clap::Args)]
pub(super) struct TokenName {
    /// Name of an API token or a pool, or a token ID from `reelmesh tokens ls`.
    pub(super) name: String,
    /// Choose the API token if a pool has the same name.
    #[arg(long)]
    api: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Target {
    /// Also the result if nothing matches, so that the node reports the missing API token.
    ApiToken,
    JoinToken,
    /// A pool with all its tokens, or with the one that was named.
    Pool {
        pool: String,
        token_ids: Vec<String>,
    },
}

impl TokenName {
    pub(super) async fn find(&self, client: &Client) -> Result<Target, Error> {
        if self.api {
            return Ok(Target::ApiToken);
        }
        let api_tokens: Page<ApiToken> = client.fetch("/api-tokens", &[]).await?;
        let is_api_token = api_tokens
            .items
            .iter()
            .any(|token| is_same(&token.name, &self.name));
        let pools = pools::all(client).await?;
        choose(
            &self.name,
            is_api_token,
            &pools,
            &join_tokens(client).await?,
        )
    }
}

/// Lists the unused join tokens.
pub(super) async fn join_tokens(client: &Client) -> Result<Vec<UnusedJoinToken>, Error> {
    let page: Page<UnusedJoinToken> = client.fetch("/tokens", &[]).await?;
    Ok(page.items)
}

fn choose(
    name: &str,
    is_api_token: bool,
    pools: &[Pool],
    join_tokens: &[UnusedJoinToken],
) -> Result<Target, Error> {
    let mut found = Vec::new();
    found.extend(is_api_token.then_some(Target::ApiToken));
    for pool in pools {
        let ids = pool.tokens.iter().map(|token| token.id.clone());
        let token_ids: Vec<_> = ids.filter(|id| pool.name == name || id == name).collect();
        if pool.name == name || !token_ids.is_empty() {
            let pool = pool.name.clone();
            found.push(Target::Pool { pool, token_ids });
        }
    }
    if join_tokens.iter().any(|token| token.id == name) {
        found.push(Target::JoinToken);
    }
    if found.len() > 1 {
        let message = format!("{name:?} matches more than one token or pool");
        return Err(Error::new(Kind::Usage, message).hint(
            "add --api for the API token, or use the pool token's ID from `reelmesh tokens ls`",
        ));
    }
    Ok(found.pop().unwrap_or(Target::ApiToken))
}

/// The id of the pool's token. Fails unless there is exactly one.
pub(super) fn only_token<'a>(pool: &str, token_ids: &'a [String]) -> Result<&'a str, Error> {
    let remove = format!("to remove the whole pool, run `reelmesh pools rm {pool}`");
    match token_ids {
        [id] => Ok(id.as_str()),
        [] => Err(Error::new(Kind::NotFound, format!("pool {pool} has no tokens")).hint(remove)),
        _ => {
            let message = format!("pool {pool} has several tokens: {}", token_ids.join(", "));
            let error = Error::new(Kind::Usage, message);
            Err(error.hint("specify one by its ID").hint(remove))
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn an_ambiguous_name_is_an_error() {
        let pools = [pools::sample("night", &["a1", "b2"])];
        let join = [UnusedJoinToken {
            id: "c3".to_owned(),
            role: "voter".to_owned(),
            expires_at: Timestamp::default(),
        }];
        let find = |name: &str, is_api_token| choose(name, is_api_token, &pools, &join);
        let night = |ids: &[&str]| Target::Pool {
            pool: "night".to_owned(),
            token_ids: ids.iter().map(|id| (*id).to_owned()).collect(),
        };
        assert_eq!(find("night", false).unwrap(), night(&["a1", "b2"]));
        assert_eq!(find("b2", false).unwrap(), night(&["b2"]));
        assert_eq!(find("c3", false).unwrap(), Target::JoinToken);
        assert_eq!(find("ingest", true).unwrap(), Target::ApiToken);
        assert_eq!(find("unknown", false).unwrap(), Target::ApiToken);
        assert_eq!(find("night", true).unwrap_err().kind(), Kind::Usage);
    }

    #[test]
    fn a_pool_name_selects_a_token_only_if_there_is_one() {
        let ids = ["a1".to_owned(), "b2".to_owned()];
        assert_eq!(only_token("night", &ids[..1]).unwrap(), "a1");
        assert_eq!(only_token("night", &ids).unwrap_err().kind(), Kind::Usage);
        assert_eq!(only_token("night", &[]).unwrap_err().kind(), Kind::NotFound);
    }
}
