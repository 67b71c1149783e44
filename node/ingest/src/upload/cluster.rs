//! Uploads across nodes: recommends a node to clients, and finds uploads held by other nodes.

use catalog::cluster::node::{Node, Role};
use catalog::upload::Upload;
use node_base::runtime::{blocking, now};
use node_cluster::node_status;
use node_storage::blob::Fetcher;
use protocol::id::{BlobHash, ClusterId, NodeId, UploadId, VideoId};
use protocol::time::{Span, Timestamp};
use protocol::upload::{FileKey, Layout, NodeUploadStatus, PEERS_MAX, PeerAddress};
use tokio::sync::watch;
use transport::Pool;

use super::Error;
use super::active_upload::ActiveUpload;
use super::registry::Handle;
use super::session::{Meta, Session, Stage};
use super::shape::Shape;

/// Clients are not sent to a node that has not reported for this long.
const AWAY: Span = Span::from_secs(6);

/// Access to the other nodes.
#[derive(Debug, Clone)]
pub struct Peers {
    pub cluster: ClusterId,
    /// Connections for chunk replicas.
    pub pool: Pool,
    /// Latest status report of every node.
    pub statuses: watch::Receiver<node_status::Table>,
    pub originals: Fetcher,
    /// HTTP port of this node's web UI.
    pub http_port: u16,
}

/// An upload that another node holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoteUpload {
    pub upload: UploadId,
    pub video: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    /// API token whose quota the upload counts against.
    pub owner: Option<BlobHash>,
    pub opened_at: Timestamp,
    pub node: String,
    pub is_up: bool,
}

impl Handle {
    /// Returns this node's status and the addresses of the others, so that a client can choose
    /// where to upload a file of `size_bytes`.
    ///
    /// # Errors
    /// The free space on disk cannot be read.
    pub fn outlook(&self, size_bytes: u64) -> Result<NodeUploadStatus, Error> {
        let inner = self.inner();
        let me = inner.catalogue.node();
        let free_bytes = self.free_bytes()?;
        let uploads = self.progress().borrow().len();
        let statuses = inner
            .peers
            .as_ref()
            .map(|peers| peers.statuses.borrow().clone());
        let load = statuses.and_then(|statuses| Some(statuses.get(&me)?.cpu_permille));
        let requires_account = self.requires_account();
        // The client has not authenticated yet, so it gets no names if accounts are required.
        let name = |node: &Node| {
            if requires_account {
                node.id.pseudonym()
            } else {
                node.name.clone()
            }
        };
        let outlook = inner.catalogue.read(|catalogue| {
            let node = catalogue.node(me);
            let peers = catalogue
                .permanent_members()
                .filter(|node| node.id != me && node.role != Role::Worker)
                .filter(|node| !node.address.is_empty() && self.is_up(node.id))
                .take(PEERS_MAX)
                .map(|node| PeerAddress {
                    node: name(node),
                    address: node.address.clone(),
                })
                .collect();
            let site = node
                .filter(|_| !requires_account)
                .map(|node| node.site.clone());
            NodeUploadStatus {
                node: node.map(|node| name(node)).unwrap_or_default(),
                site: site.unwrap_or_default(),
                free_bytes,
                uploads: u32::try_from(uploads).unwrap_or(u32::MAX),
                cpu_permille: load.unwrap_or(0),
                is_closed: node.is_some_and(|node| node.draining || node.role == Role::Worker),
                http_port: inner.peers.as_ref().map_or(0, |peers| peers.http_port),
                has_same_size_file: !requires_account && catalogue.has_original_of_size(size_bytes),
                peers,
            }
        });
        Ok(outlook)
    }

    /// Name of this node.
    pub fn name(&self) -> String {
        let catalogue = &self.inner().catalogue;
        catalogue.read(|all| {
            let node = all.node(catalogue.node());
            node.map(|node| node.name.clone()).unwrap_or_default()
        })
    }

    /// Whether this node, rather than another one, is responsible for an upload that has local
    /// data.
    pub fn is_held_locally(&self, upload: UploadId) -> bool {
        let catalogue = &self.inner().catalogue;
        let open = catalogue.read(|all| all.upload(upload).map(|open| (open.node, open.video)));
        open.is_none_or(|(node, video)| node == catalogue.node() || self.has_item(video))
    }

    /// Uploads that are held by other nodes, including nodes that are down.
    pub fn remote_uploads(&self) -> Vec<RemoteUpload> {
        let catalogue = &self.inner().catalogue;
        let mut all: Vec<RemoteUpload> = catalogue.read(|all| {
            let away = all.uploads().filter(|open| open.node != catalogue.node());
            away.filter_map(|open| {
                let video = all.video(open.video)?;
                let node = all.node(open.node)?;
                Some(RemoteUpload {
                    upload: open.id,
                    video: open.video,
                    filename: video.filename.clone(),
                    size_bytes: video.size_bytes,
                    owner: all.owner(open.video),
                    opened_at: open.opened_at,
                    node: node.name.clone(),
                    is_up: self.is_up(open.node),
                })
            })
            .collect()
        });
        all.retain(|away| !self.has_item(away.video));
        all.sort_by_key(|away| away.upload);
        all
    }

    /// The open upload of this file that the catalogue lists, if any.
    pub(super) fn begun(&self, key: &FileKey) -> Option<Upload> {
        let catalogue = &self.inner().catalogue;
        catalogue.read(|catalogue| catalogue.upload_by_key(key).cloned())
    }

    /// Whether a node has reported recently. This node always counts as up.
    pub(super) fn is_up(&self, node: NodeId) -> bool {
        let inner = self.inner();
        if node == inner.catalogue.node() {
            return true;
        }
        let Some(peers) = &inner.peers else {
            return false;
        };
        let statuses = peers.statuses.borrow();
        let heard = statuses.get(&node);
        heard.is_some_and(|vitals| now().since(vitals.at) < AWAY)
    }

    /// Returns a redirect error if another node is up and has the chunks of `open`.
    pub(super) fn holder(&self, open: &Upload) -> Option<Error> {
        let catalogue = &self.inner().catalogue;
        let me = catalogue.node();
        let mirror = open.mirror.map(|mirror| mirror.node);
        [Some(open.node), mirror]
            .into_iter()
            .flatten()
            .filter(|&node| node != me && self.is_up(node))
            .find_map(|node| {
                catalogue.read(|catalogue| {
                    let node = catalogue.node(node)?;
                    (node.removed_at.is_none() && !node.address.is_empty()).then(|| {
                        Error::Elsewhere {
                            node: node.name.clone(),
                            address: node.address.clone(),
                        }
                    })
                })
            })
    }

    /// Creates a session for an upload that was begun on another node and has no data here.
    pub(super) async fn copy_session(
        &self,
        open: &Upload,
    ) -> Result<std::sync::Arc<ActiveUpload>, Error> {
        let gone = || Error::NotFound(open.id);
        let catalogue = &self.inner().catalogue;
        let video = catalogue
            .read(|catalogue| catalogue.video(open.video).cloned())
            .ok_or_else(gone)?;
        self.check_space(video.size_bytes)?;
        let meta = Meta {
            upload: open.id,
            video: open.video,
            key: open.key,
            filename: video.filename.clone(),
            metadata: None,
            size_bytes: video.size_bytes,
            created_at: now(),
            stage: Stage::Receiving,
            shape: Shape::Whole,
            owner: self
                .inner()
                .catalogue
                .read(|catalogue| catalogue.owner(open.video)),
            deferred_location: None,
            is_terminated: false,
            sequence: video.pack().map(|pack| pack.sequence),
            intake: open.intake.clone(),
        };
        let layout = Layout::new(meta.size_bytes).ok_or(Error::Empty)?;
        let (spool, on_disk) = (self.inner().spool.clone(), meta.clone());
        let folder = blocking(move || spool.create(&on_disk)).await?;
        let session = Session::new(layout, meta.created_at);
        Ok(self.insert(meta, session, folder, false))
    }
}
