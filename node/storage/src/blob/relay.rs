//! Lets an original cross the link to a site once, although several nodes there need it.
//!
//! Until the site has its copy, the node that will keep that copy is the *relay*: the others read
//! through it, and its own transfer reuses the chunks that it has fetched for them.

use bytes::Bytes;
use catalog::placement::{Holding, Presence};
use futures::future::BoxFuture;
use protocol::blob::{PART_BYTES, ReadRange};
use protocol::id::{BlobHash, NodeId};

use super::transfer::{Error, Fetcher};
use crate::bandwidth::Class;

/// The size of an original, the length of a range of it, and the bytes of that range.
pub(super) type FoundRange = (u64, u64, BoxFuture<'static, Option<Bytes>>);

impl Fetcher {
    /// Like [`Self::holders`], but starts with the relay if that is another node.
    pub(super) fn sources(&self, hash: BlobHash) -> Result<(u64, Vec<(NodeId, String)>), Error> {
        let (size_bytes, mut nodes) = self.holders(hash)?;
        let relay = self.relay(hash);
        if let Some(relay) = relay.filter(|(node, _)| *node != self.catalog().node()) {
            nodes.insert(0, relay);
        }
        Ok((size_bytes, nodes))
    }

    pub(super) fn is_relay(&self, hash: BlobHash, node: NodeId) -> bool {
        self.relay(hash).is_some_and(|(relay, _)| relay == node)
    }

    /// The relay of this node's site, with its address; `None` if the site has a copy or gets none.
    fn relay(&self, hash: BlobHash) -> Option<(NodeId, String)> {
        let (me, unreachable) = (self.catalog().node(), self.unreachable_nodes());
        let presence = |node| {
            if unreachable.contains(&node) {
                Presence::Silent
            } else {
                Presence::Ready
            }
        };

        self.catalog().read(|catalog| {
            let (site, video) = (
                &catalog.node(me)?.site,
                catalog.originals_of_blob(&hash).next()?,
            );
            let local = |id: NodeId| catalog.node(id).filter(|node| node.site == *site);
            let suppliers = catalog.suppliers(video);
            if suppliers.is_empty() || suppliers.into_iter().any(|id| local(id).is_some()) {
                return None;
            }

            let (holding, seed) = (Holding::of(video)?, catalog.placement_seed(video));
            let target = catalog
                .policy(&holding)
                .target(&seed, &holding.intact, &presence);
            let relay = target.into_iter().find_map(local)?;
            Some((relay.id, relay.address.clone()))
        })
    }

    /// Fetches the chunk that another node has requested, if this node is the relay and has no copy yet.
    pub(super) async fn relay_chunk(&self, request: ReadRange) -> Option<FoundRange> {
        let ReadRange { blob, offset, .. } = request;
        // Another copy is requested only if this node is too slow at making its own.
        let is_urgent = request.pacing.class != Class::Original;
        if !is_urgent || request.pages.is_some() || !self.is_relay(blob, self.catalog().node()) {
            return None;
        }

        let (size_bytes, _) = self.holders(blob).ok()?;
        let length = PART_BYTES.min(size_bytes.checked_sub(offset)?);
        if length == 0 || request.length != length || !offset.is_multiple_of(PART_BYTES) {
            return None;
        }

        let index = u32::try_from(offset / PART_BYTES).ok()?;
        let (fetcher, parts) = (self.clone(), self.parts(blob).await.ok()??);
        let bytes = async move {
            // After an error, the other node asks a holder, and reports what that answers.
            parts.bring(index).await.ok()?;
            fetcher.fetched_chunk(blob, offset).await
        };
        Some((size_bytes, length, Box::pin(bytes)))
    }
}

#[cfg(test)]
mod tests {
    use catalog::cluster::node::Node;
    use coordinator::raft::Handle;
    use node_base::authority::{Identity, MemoryKey};
    use protocol::cluster::alpn::BLOB;
    use testkit::cluster::voter;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::blob::{Store, fixture};

    const HOLDER: NodeId = NodeId(1);
    const CHUNKS: u64 = 3;

    fn admit(founder: &Identity, node: NodeId) -> Identity {
        let key = MemoryKey::generate().unwrap();
        let admission = founder.admit(node, key.public_key()).unwrap();
        Identity::in_memory(&key, &admission).unwrap()
    }

    /// Starts one node for each of `sites`. Only the first has the original.
    async fn start(
        dir: &std::path::Path,
        sites: [&str; 3],
        stop: &CancellationToken,
    ) -> (BlobHash, Vec<Fetcher>) {
        let bytes: Vec<u8> = (0..9_000_000_u32).map(|n| (n % 251) as u8).collect();
        let hash = BlobHash::of(&bytes);
        let identity = Identity::open(&dir.join("tls")).unwrap();
        let endpoints = [1, 2, 3].map(|id| fixture::endpoint(&admit(&identity, NodeId(id)), BLOB));

        let mut fetchers = Vec::new();
        for (number, (endpoint, _)) in (1..).zip(&endpoints) {
            let catalog = Handle::in_memory(NodeId(number));
            for ((id, site), (_, address)) in (1..).zip(sites).zip(&endpoints) {
                let node = Node {
                    site: site.to_owned(),
                    address: address.clone(),
                    ..voter(NodeId(id))
                };
                fixture::propose(&catalog, testkit::commands::announce(node)).await;
            }
            for command in fixture::upload(1, hash, bytes.len() as u64, HOLDER).1 {
                fixture::propose(&catalog, command).await;
            }

            let store = Store::open(dir.join(format!("{number}/blobs"))).unwrap();
            let fetcher = fixture::fetcher(store, catalog, &identity, endpoint.clone());
            fixture::serve(fetcher.clone(), endpoint.clone(), stop.clone());
            fetchers.push(fetcher);
        }

        let holder = fetchers[0].store();
        assert!(holder.verify(&fixture::adopt(holder, &bytes)).unwrap());
        (hash, fetchers)
    }

    /// The number of requests that `fetcher` has sent to the holder. Each has its own stream.
    async fn requests(fetcher: &Fetcher, hash: BlobHash) -> u64 {
        let (_, address) = fetcher.holders(hash).unwrap().1.remove(0);
        let peer = fetcher.connect(HOLDER, &address).await.unwrap();
        peer.connection.open_bi().await.unwrap().0.id().index()
    }

    #[tokio::test]
    async fn an_original_crosses_the_link_once_for_a_copy_and_a_job_on_another_node() {
        // A node at a third site has no relay, so it asks the holder for every chunk.
        let cases = [
            ("berlin", false, 0),
            ("berlin", true, 0),
            ("oslo", false, CHUNKS),
        ];
        for (site, is_concurrent, direct) in cases {
            let (dir, stop) = (tempfile::tempdir().unwrap(), CancellationToken::new());
            let (hash, mut nodes) = start(dir.path(), ["lyon", "berlin", site], &stop).await;
            nodes.remove(0);
            nodes.sort_by_key(|it| !it.is_relay(hash, it.catalog().node()));
            let (relay, other) = (&nodes[0], &nodes[1]);
            // This fetches the chunk hashes, which is one request.
            let _parts = relay.parts(hash).await.unwrap().unwrap();

            let (copy, job) = (Box::pin(relay.keep(hash)), Box::pin(other.ensure(hash)));
            if is_concurrent {
                drop(tokio::try_join!(copy, job).unwrap());
            } else {
                job.await.unwrap();
                drop(copy.await.unwrap());
            }

            assert!(nodes.iter().all(|it| it.store().verify(&hash).unwrap()));
            assert_eq!(requests(relay, hash).await, 1 + CHUNKS);
            assert_eq!(requests(other, hash).await, direct);
            stop.cancel();
        }
    }
}
