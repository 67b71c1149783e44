//! Cluster membership: `/api/v1/tokens`, `/api/v1/cluster/apply` and changes to nodes.
//!
//! These control who can join the cluster, so only the local machine may call them.

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::cluster::{Applied, Apply, CreateToken, Drain, JoinToken, UnusedJoinToken};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{
    self, ClusterCommand, Difference, DrainNode, NodeSpec, UpdateNode, differences,
};
use catalog::cluster::node::Role;
use catalog::cluster::pool::TOKEN_ADDRESSES;
use catalog::{Catalog, Command};
use coordinator::raft::idempotency::side_step;
use coordinator::raft::{self, Change, Handle, Refusal};
use node_base::authority;
use node_base::config::Outline;
use node_cluster::settings::Mode;
use node_cluster::{applied_rules, file_guard, settings};
use protocol::cluster::join::Token;
use protocol::id::{BlobHash, NodeId};
use protocol::time::{Span, Timestamp};
use serde::Deserialize;
use tracing::debug;

use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::{Json, Query};
use crate::server::local_client::Local;
use crate::state::Api;

/// Maximum lifetime of a join token in seconds.
const TOKEN_MAX: u64 = 7 * 24 * 3600;
/// Maximum number of nodes in one configuration file.
const MACHINES_MAX: usize = 1000;
/// The outcomes of a file that could not be applied.
const UNCHANGED: &str = "Nothing was changed.";
const IN_DOUBT: &str = "Some of the file's changes may have been made; `reelmesh apply FILE --dry-run` lists the remaining ones.";

/// How this node admits machines to the cluster.
#[derive(Debug, Clone)]
pub struct Membership {
    /// Hash of the certificate of the cluster's certificate authority (CA).
    pub authority: BlobHash,
    /// Whether this node has the CA's key and can therefore admit machines.
    pub admits: bool,
}

/// Create a join token
#[utoipa::path(post, path = "/api/v1/tokens", tag = "nodes",
    request_body = CreateToken,
    responses((status = 200, body = JoinToken), (status = 403, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create_token(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(request): Json<CreateToken>,
) -> Result<Json<JoinToken>, Error> {
    let role = role(&request.role)?;
    if !(1..=TOKEN_MAX).contains(&request.valid_for_s) {
        return Err(Error::bad_request(
            "bad_span",
            format!(
                "A join token's lifetime must be between 1 second and {} days. For a token that lasts longer and admits many workers, run `reelmesh tokens create --pool NAME`.",
                TOKEN_MAX / 86_400
            ),
        ));
    }
    let valid_for = Span::from_secs(request.valid_for_s);
    // Use the wall clock, because the joining machine compares the expiry with its own clock.
    let token = new_token(&api, api.catalog.time_of_day() + valid_for)?;
    let create = ClusterCommand::CreateToken(membership::CreateToken {
        token: token.hash(),
        role,
        expires_at: api.catalog.now() + valid_for,
    });
    api.catalog
        .propose(caller, Command::Cluster(create))
        .await?;
    Ok(Json(JoinToken {
        token: token.to_string(),
        role: role.as_str().to_owned(),
        expires_at: token.expires_at,
    }))
}

/// Generates a token that lists this cluster's voters. The catalogue doesn't know it yet.
pub(super) fn new_token(api: &Api, expires_at: Timestamp) -> Result<Token, Error> {
    let addresses = addresses(api);
    if addresses.is_empty() {
        return Err(Error::conflict(
            "no_address",
            "No node has an address that a new node could connect to. Set `peer` for each [[node]] in cluster.toml and restart the nodes.",
        ));
    }
    let secret =
        authority::random_secret().map_err(|error| Error::internal("generate a token", &error))?;
    Ok(Token {
        authority: api.membership.read().authority,
        secret,
        expires_at,
        addresses,
    })
}

/// List unused join tokens
#[utoipa::path(get, path = "/api/v1/tokens", tag = "nodes",
    responses((status = 200, body = Page<UnusedJoinToken>), (status = 403, body = Problem)))]
pub(crate) async fn list_tokens(State(api): State<Api>, _: Local) -> Json<Page<UnusedJoinToken>> {
    let (now, time_of_day) = (api.catalog.now(), api.catalog.time_of_day());
    let mut items: Vec<_> = api.catalog.read(|catalog| {
        let shown = |token: &membership::Token| UnusedJoinToken {
            id: token.hash.short(),
            role: token.role.as_str().to_owned(),
            // The catalogue's time may be ahead of the clock.
            expires_at: time_of_day + token.expires_at.since(now),
        };
        unused_tokens(catalog, now).map(shown).collect()
    });
    items.sort_by_key(|token| token.expires_at);
    Json(Page::of_all(items))
}

/// Revoke an unused join token
#[utoipa::path(delete, path = "/api/v1/tokens/{id}", tag = "nodes",
    params(("id" = String, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn revoke_token(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(id): Path<String>,
) -> Result<StatusCode, Error> {
    let now = api.catalog.now();
    let hash = api.catalog.read(|catalog| {
        let mut hashes = unused_tokens(catalog, now).map(|token| token.hash);
        hashes.find(|hash| hash.short() == id)
    });
    let hash = hash.ok_or_else(|| Error::token_not_found(&id))?;
    let revoke = Command::Cluster(ClusterCommand::RevokeToken(hash));
    api.catalog.propose(caller, revoke).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn unused_tokens(catalog: &Catalog, now: Timestamp) -> impl Iterator<Item = &membership::Token> {
    let tokens = catalog.tokens().filter(|token| token.name.is_none());
    tokens.filter(move |token| token.used_by.is_none() && token.expires_at > now)
}

/// Addresses of up to five voters, this node first. Only voters have the CA's key.
fn addresses(api: &Api) -> Vec<String> {
    let me = api.catalog.node();
    let admits = api.membership.read().admits;
    // Also get this node's address from Raft, because the first node may not be in the catalogue
    // yet.
    let members = api.catalog.members();
    let own = members.iter().find(|member| member.node == me);
    let own = own.map(|member| member.address.clone());
    let found: Vec<String> = api.catalog.read(|catalog| {
        let mut voters: Vec<_> = catalog
            .permanent_members()
            .filter(|node| !node.address.is_empty())
            .filter(|node| node.role == Role::Voter && (node.id != me || admits))
            .collect();
        voters.sort_by_key(|node| (node.id != me, node.id));
        voters
            .iter()
            .take(TOKEN_ADDRESSES)
            .map(|node| node.address.clone())
            .collect()
    });
    if found.is_empty() && admits {
        return own.filter(|own| !own.is_empty()).into_iter().collect();
    }
    found
}

/// Apply a cluster configuration file
///
/// A file that lists none of the cluster's nodes is refused. To change individual settings, send
/// them with an empty `nodes`.
#[utoipa::path(post, path = "/api/v1/cluster/apply", tag = "nodes",
    request_body = Apply,
    responses((status = 200, body = Applied), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn apply_file(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(file): Json<Apply>,
) -> Result<Json<Applied>, Error> {
    let applied = Box::pin(process_file(&api, caller, file, Mode::Apply)).await;
    applied.map(Json)
}

/// List the changes that a cluster configuration file would make
///
/// Checks the file like `POST /cluster/apply`, but changes nothing.
#[utoipa::path(post, path = "/api/v1/cluster/apply/preview", tag = "nodes",
    request_body = Apply,
    responses((status = 200, body = Applied), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn preview_file(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(file): Json<Apply>,
) -> Result<Json<Applied>, Error> {
    let planned = Box::pin(process_file(&api, caller, file, Mode::DryRun)).await;
    planned.map(Json)
}

async fn process_file(
    api: &Api,
    caller: Caller,
    file: Apply,
    mode: Mode,
) -> Result<Applied, Error> {
    if file.nodes.len() > MACHINES_MAX {
        return Err(Error::bad_request(
            "too_many_nodes",
            format!("The configuration file can list at most {MACHINES_MAX} nodes."),
        ));
    }
    let mut desired = file
        .nodes
        .into_iter()
        .map(|machine| {
            Ok(NodeSpec {
                name: machine.name,
                site: machine.site,
                role: role(&machine.role)?,
                address: machine.address,
            })
        })
        .collect::<Result<Vec<_>, Error>>()?;
    let sent = file.settings.unwrap_or_default();

    api.catalog.linearize().await?;
    // Individual settings without nodes are not a file, and reset nothing else.
    if !desired.is_empty() || settings::is_whole_file(&sent) {
        let outline = if file.has_default_node || desired.is_empty() {
            Outline::WithoutNodes
        } else {
            Outline::WithNodes
        };
        desired = api
            .catalog
            .read(|catalog| {
                let nodes = file_guard::checked_nodes(catalog, outline, desired)?;
                file_guard::check_omitted(catalog, &sent, &file.omitted).map(|()| nodes)
            })
            .map_err(|error| Error::conflict("wrong_file", sentence(&error)).adding(UNCHANGED))?;
    }
    let (roles, about_nodes) = plan(&api.catalog, &desired, &file.readmit, mode);

    let mut shared = settings::with_removed_rules(&api.data_dir, &sent).await;
    // A rule in both records must be deleted only once, even if its names differ in case.
    let removed = applied_rules::removed(&api.catalog, &api.data_dir, &shared).await;
    shared.extend(removed);
    // An open cluster keeps its public playback while its upgrade waits for `auth.require_token`.
    if !api.catalog.level().protects_by_default()
        && !api.require_token
        && file.omitted.iter().any(|key| key == "delivery.private")
    {
        shared.remove("delivery.private");
    }
    let report = settings::apply_with(&api.catalog, caller, &shared, roles, mode)
        .await
        .map_err(|error| {
            let is_unchanged = mode == Mode::DryRun || error.changed_nothing();
            Error::from(error).adding(if is_unchanged { UNCHANGED } else { IN_DOUBT })
        })?;
    if mode == Mode::Apply {
        applied_rules::save(&api.catalog, &api.data_dir, &sent).await;
    }

    Ok(Applied {
        sentences: [report.sentences, about_nodes].concat(),
        warnings: report.warnings,
        compared_settings: true,
        announces_urls: true,
        started_with: settings::started_with(&api.catalog, &api.live.vitals),
    })
}

impl From<settings::Error> for Error {
    fn from(error: settings::Error) -> Self {
        match error {
            settings::Error::File(error) => Self::bad_request("bad_setting", format!("{error}.")),
            settings::Error::Catalog(error) => error.into(),
        }
    }
}

/// Assigns roles and addresses as in `desired`, promoting new voters before demoting old ones. The
/// leader then changes the membership. Returns sentences that describe the changes and any steps
/// left for the operator.
///
/// # Errors
/// The catalogue rejects a change, or the cluster has no leader.
pub async fn apply(
    catalog: &Handle,
    caller: Caller,
    desired: &[NodeSpec],
) -> Result<Vec<String>, raft::Error> {
    catalog.linearize().await?;
    let (commands, sentences) = plan(catalog, desired, &[], Mode::Apply);
    catalog.propose_all(caller, commands).await?;
    Ok(sentences)
}

/// The commands and the sentences of [`apply`].
fn plan(
    catalog: &Handle,
    desired: &[NodeSpec],
    readmit: &[String],
    mode: Mode,
) -> (Vec<Command>, Vec<String>) {
    let mut found = catalog.read(|catalog| differences(catalog, desired));
    // A file without nodes says nothing about them.
    found.retain(|_| !desired.is_empty());
    found.sort_by_key(|difference| {
        !matches!(difference, Difference::Changed { desired, .. } if desired.role == Role::Voter)
    });
    let (mut commands, mut sentences) = (Vec::new(), Vec::new());
    let now = catalog.now();
    let is_removed = |name: &String| {
        !readmit.contains(name) && catalog.read(|catalog| catalog.needs_readmission(name, now))
    };
    for difference in found {
        sentences.push(match difference {
            Difference::NotJoined { name } if is_removed(&name) => format!(
                "Node {name} was removed, but is still in the file. To add it again, start it with an empty data folder and a token from `reelmesh tokens create`. If it has a join secret, run `reelmesh apply FILE --readmit {name}` instead of creating a token."
            ),
            Difference::NotJoined { name } => format!(
                "Node {name} has not joined yet. Unless it has a join secret, create a join token with `reelmesh tokens create`, then start the node with the token in REELMESH_JOIN_TOKEN."
            ),
            Difference::NotInFile { name } => format!(
                "Node {name} is in the cluster but not in the file. If it was added on another node, copy its [[node]] section from there. To remove it, run `reelmesh nodes rm {name}`."
            ),
            Difference::Changed {
                name,
                node,
                desired,
                before,
            } => {
                let role = desired.role;
                let address = desired.address.clone();
                let update = ClusterCommand::UpdateNode(UpdateNode {
                    node,
                    site: desired.site,
                    role,
                    address: desired.address,
                });
                commands.push(Command::Cluster(update));
                let (old, new) = (before.as_str(), role.as_str());
                match (mode, before == role) {
                    (Mode::Apply, true) => format!(
                        "Node {name} was updated to match the file. Its address is {address}."
                    ),
                    (Mode::Apply, false) => {
                        format!("Node {name} is changing to a {new} (it was a {old}).")
                    }
                    (Mode::DryRun, true) => format!(
                        "Node {name} would be updated to match the file, with the address {address}."
                    ),
                    (Mode::DryRun, false) => {
                        format!("Node {name} would change to a {new} (it is a {old}).")
                    }
                }
            }
        });
    }

    for name in readmit {
        if catalog.read(|catalog| catalog.permanent_members().any(|node| node.name == *name)) {
            sentences.push(format!(
                "Node {name} is a member, so --readmit has no effect. To replace its machine, first run `reelmesh nodes rm {name}`."
            ));
        }
    }

    let open = catalog.read(|catalog| catalog.names_to_open(desired, readmit));
    commands.extend(open.map(ClusterCommand::OpenNames).map(Command::Cluster));
    (commands, sentences)
}

/// Drain a node, or put it back into service
#[utoipa::path(post, path = "/api/v1/nodes/{name}/drain", tag = "nodes",
    params(("name" = String, Path)), request_body = Drain,
    responses((status = 200, body = Node), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn drain(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    access: Access,
    Path(name): Path<String>,
    Json(request): Json<Drain>,
) -> Result<Json<Node>, Error> {
    let node = find(&api, &name)?;
    let draining = request.draining;
    let drain = ClusterCommand::DrainNode(DrainNode { node, draining });
    api.catalog.propose(caller, Command::Cluster(drain)).await?;
    super::node::shown(&api, &access, &name).map(Json)
}

/// Restart a node with the installed binary
///
/// All voters must be up. The cluster does this automatically after an upgrade.
#[utoipa::path(post, path = "/api/v1/nodes/{name}/restart", tag = "nodes",
    params(("name" = String, Path)),
    responses((status = 202), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn restart(
    State(api): State<Api>,
    _: Local,
    Path(name): Path<String>,
) -> Result<StatusCode, Error> {
    let node = find(&api, &name)?;
    api.catalog.restart(node).await?;
    Ok(StatusCode::ACCEPTED)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct RemoveQuery {
    /// Remove a node that is offline even if it has the only copy of the CA key or of some
    /// originals. Their videos stay, with a `lost` original. `GET /originals/files?only_on=NAME`
    /// lists them.
    lost: Option<bool>,
}

/// Remove a node permanently
///
/// Check `removal` in `GET /nodes/{name}` first: the node's data folder can be deleted only if
/// `is_safe` was true. A pool worker that is still running joins again as a new worker.
#[utoipa::path(delete, path = "/api/v1/nodes/{name}", tag = "nodes",
    params(("name" = String, Path), RemoveQuery),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(name): Path<String>,
    Query(query): Query<RemoveQuery>,
) -> Result<StatusCode, Error> {
    let node = find(&api, &name)?;
    let is_lost = query.lost == Some(true);
    if is_lost {
        check_lost(&api, node, &name)?;
    }
    // Check before the demotion, which a rejected removal would otherwise leave in place.
    api.catalog
        .read(|catalog| catalog.check_removal(node, is_lost))?;
    if !is_lost && let Some(reason) = super::origin_move::needed_because(&api, &name) {
        return Err(Error::conflict("node_has_origin", reason));
    }
    // The node stops voting first, so that the remaining voters keep a majority at every moment.
    let members = api.catalog.members();
    if members.iter().any(|member| member.node == node) {
        let before = set_role(&api, caller, node, Role::Learner).await?;
        if let Err(error) = api.catalog.change(Change::Demote { node }).await {
            if let Some(before) = before {
                set_role(&api, caller, node, before).await?;
            }
            return Err(name_voters(&api, &name, error));
        }
    }
    let remove = if is_lost {
        ClusterCommand::RemoveLostNode(node)
    } else {
        ClusterCommand::RemoveNode { node }
    };
    api.catalog
        .propose(caller, Command::Cluster(remove))
        .await?;
    // The removal is committed, and the leader completes it if this fails.
    if !node.is_pool_worker()
        && let Err(error) = api.catalog.change(Change::Remove { node }).await
    {
        debug!(%node, %error, "a removed node is still a Raft member");
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Explains a refused removal with the names of the nodes, which Raft doesn't know.
fn name_voters(api: &Api, name: &str, error: raft::Error) -> Error {
    let raft::Error::Membership(Refusal::LosesQuorum { alive, needed, .. }) = error else {
        return error.into();
    };
    let nodes = super::node::all(api).into_iter();
    let offline = nodes.filter(|it| it.role == "voter" && it.state != "up" && it.name != name);
    let names: Vec<String> = offline.map(|node| node.name).collect();
    let names = if names.is_empty() {
        String::new()
    } else {
        format!(" ({})", names.join(", "))
    };
    let detail = format!(
        "Without node {name}, too few voters would be reachable ({alive} of the {needed} required). Bring the offline voters{names} back, or add new ones first."
    );
    Error::conflict("members_unchanged", detail)
}

/// Refuses to give up the originals of a node that still responds.
fn check_lost(api: &Api, node: NodeId, name: &str) -> Result<(), Error> {
    let shown = super::node::matching(api, |_, other| other.id == node);
    let detail = if api.live.online().contains(&node) || shown.iter().any(|it| it.state == "up") {
        format!(
            "Node {name} is still responding, so it is not lost. Run `reelmesh nodes drain {name}` to copy its originals to other nodes, then remove it without `--lost`."
        )
    } else if api.catalog.has_just_started() {
        format!(
            "This node has just started, so it can't tell yet whether node {name} is offline. Try again in a minute."
        )
    } else {
        return Ok(());
    };
    Err(Error::conflict("node_not_lost", detail))
}

/// Changes the role of a node and returns its previous role. Returns `None` and changes nothing if
/// the node is unknown, is a worker, or already has the role.
async fn set_role(
    api: &Api,
    caller: Caller,
    id: NodeId,
    role: Role,
) -> Result<Option<Role>, Error> {
    let found = api
        .catalog
        .read(|catalog| catalog.node(id).map(|node| (**node).clone()));
    let Some(node) = found.filter(|node| node.role != role && node.role != Role::Worker) else {
        return Ok(None);
    };
    let update = ClusterCommand::UpdateNode(UpdateNode {
        node: id,
        site: node.site,
        role,
        address: node.address,
    });
    // A retry skips this step, so the idempotency key must be left for the removal itself.
    side_step(api.catalog.propose(caller, Command::Cluster(update))).await?;
    Ok(Some(node.role))
}

pub(crate) fn find(api: &Api, name: &str) -> Result<NodeId, Error> {
    api.catalog.read(|catalog| {
        let mut members = catalog.members();
        members
            .find(|node| node.name == name)
            .map(|node| node.id)
            .ok_or_else(|| Error::node_not_found(name))
    })
}

fn role(text: &str) -> Result<Role, Error> {
    match text {
        "voter" => Ok(Role::Voter),
        "learner" => Ok(Role::Learner),
        "worker" => Ok(Role::Worker),
        _ => Err(Error::bad_request(
            "bad_role",
            "The role must be voter, learner or worker.",
        )),
    }
}
