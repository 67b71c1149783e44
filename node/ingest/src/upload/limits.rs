//! Upload limits: file size, free disk space, draining nodes, and the quota of the API token.

use std::time::Duration;

use catalog::Catalog;
use catalog::access::account::Account;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::Permissions;
use catalog::cluster::node::{Node, Role};
use catalog::upload::admission::PROJECT_REQUIRED;
use node_base::runtime::now;
use node_cluster::node_status;
use node_storage::blob::store::Claim;
use protocol::api_token::Secret;
use protocol::cluster::node_status::Capacity;
use protocol::id::{BlobHash, ProjectId};
use protocol::time::Span;
use tokio::sync::watch;

use super::Error;
use super::begin::Begin;
use super::registry::Handle;
use super::shape::Shape;

/// Disk reports of other nodes that are older than this are ignored.
const REPORT_AGE_MAX: Span = Span::from_secs(30);

impl Handle {
    pub(super) fn check_begin(&self, begin: &Begin<'_>) -> Result<(), Error> {
        if begin.shape.is_private() {
            self.check_private(begin.size_bytes)
        } else {
            self.check_size(begin.size_bytes)
        }
    }

    /// Largest file that is accepted.
    pub fn size_max_bytes(&self) -> u64 {
        let max_bytes = self.catalogue().read(|all| all.settings().upload_max_bytes);
        max_bytes.min(protocol::upload::FILE_SIZE_MAX)
    }

    /// An upload without activity for this long is removed.
    pub fn expiry(&self) -> Span {
        self.catalogue().read(|all| all.settings().upload_expiry)
    }

    /// Longer file names are truncated to this many characters.
    pub(super) fn filename_chars(&self) -> usize {
        self.catalogue()
            .read(|all| all.settings().filename_max_chars as usize)
    }

    pub(super) fn check_size(&self, size_bytes: u64) -> Result<(), Error> {
        let max_bytes = self.size_max_bytes();
        match size_bytes {
            0 => Err(Error::Empty),
            _ if size_bytes > max_bytes => Err(Error::TooLarge {
                size_bytes,
                max_bytes,
            }),
            _ => Ok(()),
        }
    }

    /// Bytes that are still available for uploads, on the disk and within the node's capacity.
    pub(super) fn free_bytes(&self) -> Result<u64, Error> {
        let capacity = self.inner().blobs.capacity();
        let limit_bytes = capacity.map_or(u64::MAX, Capacity::free_bytes);
        Ok(self.disk_free_bytes()?.min(limit_bytes))
    }

    fn disk_free_bytes(&self) -> Result<u64, Error> {
        let space = self.inner().blobs.space()?;
        let reserve_bytes = self.inner().options.reserve_bytes;
        Ok(space.free_bytes.saturating_sub(reserve_bytes))
    }

    pub(super) fn check_space(&self, size_bytes: u64) -> Result<(), Error> {
        self.claim_space(size_bytes).map(drop)
    }

    /// Like [`Self::check_space`], and holds the space until the catalogue has the upload.
    pub(super) fn claim_space(&self, size_bytes: u64) -> Result<Claim, Error> {
        let free_bytes = self.disk_free_bytes()?;
        if size_bytes <= free_bytes {
            let claim = self.inner().blobs.claim(size_bytes);
            return claim.map_err(|reason| Error::AtCapacity {
                reason,
                elsewhere: self.elsewhere(size_bytes).map(|node| node.name),
            });
        }
        Err(Error::NoSpace {
            size_bytes,
            free_bytes,
            elsewhere: self.elsewhere(size_bytes).map(|node| node.name),
        })
    }

    /// Refuses uploads on a removed node, because they would never reach the cluster.
    pub(super) fn check_member(&self) -> Result<(), Error> {
        match self.inner().catalogue.exclusion() {
            Some(exclusion) if exclusion.refuses_uploads() => Err(Error::Excluded(exclusion)),
            _ => Ok(()),
        }
    }

    /// Refuses new uploads on a draining node, since their files would have to be copied to other
    /// nodes before this one can be removed. Uploads that were begun before, and files made of
    /// parts that are stored here, are still finished.
    pub(super) fn check_drained(&self, begin: &Begin<'_>) -> Result<(), Error> {
        let catalogue = &self.inner().catalogue;
        let is_draining = catalogue.read(|all| {
            let node = all.node(catalogue.node());
            node.is_some_and(|node| node.draining)
        });
        if !is_draining || matches!(begin.shape, Shape::Joined { .. }) {
            return Ok(());
        }
        match self.elsewhere(begin.size_bytes) {
            // A QUIC client follows the redirect automatically, unless that node redirected it
            // here.
            Some(node) if begin.key.is_some() && !begin.is_here && !node.address.is_empty() => {
                Err(Error::Elsewhere {
                    node: node.name,
                    address: node.address,
                })
            }
            other => Err(Error::Draining {
                elsewhere: other.map(|node| node.name),
            }),
        }
    }

    /// The node with the most free space that accepts uploads and has at least `size_bytes` free.
    fn elsewhere(&self, size_bytes: u64) -> Option<Node> {
        let statuses = self.inner().statuses.get()?.borrow().clone();
        let reserve_bytes = self.inner().options.reserve_bytes;
        let me = self.inner().catalogue.node();
        let recent = now() - REPORT_AGE_MAX;
        let mut others: Vec<_> = statuses
            .values()
            .filter(|vitals| vitals.node != me && vitals.at >= recent)
            .filter(|vitals| vitals.disk_free_bytes.saturating_sub(reserve_bytes) >= size_bytes)
            .collect();
        others.sort_by_key(|vitals| std::cmp::Reverse(vitals.disk_free_bytes));
        self.inner().catalogue.read(|catalogue| {
            let mut nodes = others
                .iter()
                .filter_map(|vitals| catalogue.node(vitals.node));
            let node = nodes.find(|node| node.role != Role::Worker && !node.draining)?;
            Some(Node::clone(node))
        })
    }

    /// Sets the source of node reports, from which a full node recommends another one.
    pub fn watch_statuses(&self, statuses: watch::Receiver<node_status::Table>) {
        drop(self.inner().statuses.set(statuses));
    }

    /// The hash that identifies a client's token. For an invalid secret, returns a hash that
    /// matches no token.
    pub(super) fn token_of(&self, secret: &Secret) -> BlobHash {
        let (hash, now) = (secret.hash(), self.inner().catalogue.now());
        let found =
            self.inner()
                .catalogue
                .read(|catalogue| match catalogue.authenticate(&hash, now) {
                    Some(token) => Some(token),
                    // The secret may have expired. Its hash would still identify its token, so hash
                    // it again to get a value that matches none.
                    None => catalogue
                        .account(&hash)
                        .map(|_| BlobHash::of(hash.as_bytes())),
                });
        found.unwrap_or(hash)
    }

    /// Whether every upload needs an API token or a signed-in user.
    pub(super) fn requires_account(&self) -> bool {
        let inner = self.inner();
        inner.options.require_token || inner.catalogue.read(Catalog::has_users)
    }

    /// Resolves the caller and the target project of an upload over QUIC.
    ///
    /// Without a project, the upload goes to the caller's default project, or to the library if the
    /// cluster has no users.
    pub(super) fn caller(
        &self,
        owner: Option<BlobHash>,
        project: Option<ProjectId>,
    ) -> Result<Caller, Error> {
        let catalogue = &self.inner().catalogue;
        self.check_member()?;
        if owner.is_none() && self.requires_account() {
            return Err(Error::Unauthorized);
        }
        let trusted_for = Duration::from(self.options().access_while_disconnected);
        if catalogue.out_of_contact_for() > trusted_for && catalogue.read(Catalog::has_users) {
            return Err(Error::OutOfContact);
        }
        let machine = Principal::Machine(catalogue.node());
        catalogue.read(|catalogue| {
            let permissions = owner.map_or(Permissions::ALL, |owner| catalogue.permissions(&owner));
            let owner = owner.filter(|_| catalogue.has_users() || !permissions.is_admin);
            if let Some(project) = project
                && !(catalogue.project(project).is_some() && permissions.sees(project))
            {
                let archived = catalogue
                    .project(project)
                    .filter(|found| found.is_closed && catalogue.manages(&permissions, project));
                return Err(match archived {
                    Some(found) => Error::Archived {
                        name: found.name.clone(),
                    },
                    None => Error::Invalid(format!("project {project} was not found")),
                });
            }
            if project.is_none() && catalogue.must_name_project(&permissions) {
                return Err(Error::Invalid(PROJECT_REQUIRED.to_owned()));
            }
            let home = || catalogue.home(&permissions).unwrap_or_default();
            if owner.is_none() && project.is_none() {
                return Ok(Caller::Node);
            }
            Ok(Caller::Client(Actor {
                who: owner.map_or(machine, Principal::Account),
                project: project.unwrap_or_else(home),
            }))
        })
    }

    /// Checks the quota of an API token. The catalogue checks it again when the upload is
    /// registered.
    pub fn check_quota(&self, owner: Option<BlobHash>, size_bytes: u64) -> Result<(), Error> {
        let Some(owner) = owner else {
            return if self.requires_account() {
                Err(Error::Unauthorized)
            } else {
                Ok(())
            };
        };
        let left_bytes = self
            .inner()
            .catalogue
            .read(|catalogue| catalogue.account(&owner).map(Account::left_bytes));
        match left_bytes {
            None => Err(Error::Unauthorized),
            Some(left_bytes) if size_bytes > left_bytes => Err(Error::Quota {
                size_bytes,
                left_bytes,
            }),
            Some(_) => Ok(()),
        }
    }
}
