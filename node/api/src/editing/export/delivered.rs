//! Points exports to the edit proxies in delivery folders.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use catalog::Catalog;
use node_base::config::DeliveryFolder;
use node_base::delivery_journal::dir::Dir;
use node_base::delivery_journal::record::{Source, Subject};
use node_base::delivery_journal::{FOLDER, Journals};
use node_base::runtime::blocking;
use node_publish::folder_delivery::desired::Rules;
use node_publish::folder_delivery::plan::expected_proxy;
use protocol::id::{ProxyId, VideoId};
use tracing::debug;

use super::Fallback;
use super::model::Exported;
use super::paths::Link;
use super::zip_paths::file_name;
use crate::state::Api;

/// A proxy in a delivery folder.
#[derive(Debug)]
struct Delivered {
    /// Not the video's newest proxy if the folder gets another preset.
    proxy: ProxyId,
    /// The delivery folder, if the file was found on this node.
    folder: Option<PathBuf>,
    /// Relative to the delivery folder.
    path: String,
    /// Whether `path` starts with the folder of a card.
    is_on_card: bool,
}

/// Points the exported proxies to their delivered files. The journals of this node's delivery
/// folders have the real paths. For any other proxy, the delivery planner supplies the path.
pub(super) async fn locate(api: &Api, fallback: Fallback, exported: &mut [Exported]) {
    let proxies = exported.iter().filter(|one| one.proxy.is_some());
    let videos: BTreeSet<VideoId> = proxies.map(|one| one.video).collect();
    if videos.is_empty() {
        return;
    }
    let folders = api.delivery_folders.clone();
    let review_files: BTreeSet<ProxyId> = api.catalog.read(|catalog| {
        let proxies = videos.iter().flat_map(|id| catalog.proxies_of_video(*id));
        let review_files = proxies.filter(|proxy| !proxy.preset.is_for_editing());
        review_files.map(|proxy| proxy.id).collect()
    });
    let mut found = blocking(move || recorded(&folders, &videos, &review_files)).await;
    for one in exported.iter_mut().filter(|one| one.proxy.is_some()) {
        let delivered = found.remove(&one.video).or_else(|| {
            api.catalog.read(|catalog| {
                let mut deliveries = api.deliveries.iter();
                deliveries.find_map(|delivery| expected(catalog, delivery, one.video))
            })
        });
        if let Some(delivered) = delivered {
            one.proxy = Some(delivered.proxy);
            one.link = delivered.link(one.video, fallback);
            one.source.filename.clone_from(&one.link.name);
        }
    }
}

impl Delivered {
    fn link(&self, video: VideoId, fallback: Fallback) -> Link {
        let (card, inside) = self
            .path
            .split_once('/')
            .filter(|_| self.is_on_card)
            .unzip();
        let folder = self
            .folder
            .as_ref()
            .filter(|_| fallback == Fallback::LocalPath);

        Link {
            video,
            blob: None,
            name: file_name(&self.path).to_owned(),
            path: inside.unwrap_or(&self.path).to_owned(),
            card: card.map(str::to_owned),
            library_folder: None,
            original_name: file_name(&self.path).to_owned(),
            local: folder.map(|folder| folder.join(&self.path)),
        }
    }
}

/// Where `delivery` puts the proxy of `video`; `None` if it doesn't deliver it.
fn expected(catalog: &Catalog, delivery: &DeliveryFolder, video: VideoId) -> Option<Delivered> {
    let preset = delivery
        .preset
        .as_deref()
        .and_then(|name| catalog.preset(name));
    if preset.is_some_and(|preset| !preset.is_for_editing()) {
        return None;
    }
    let project = match &delivery.project {
        None => None,
        Some(name) => Some(catalog.configured_project(name)?),
    };
    let restricted = catalog.projects().filter(|one| one.is_restricted);
    let rules = Rules {
        project,
        restricted: restricted.map(|one| one.id).collect(),
        preset: delivery.preset.clone(),
        files: delivery.files.clone(),
        nearby: BTreeSet::new(),
    };
    let write = expected_proxy(catalog, &rules, video)?;
    let Source::Proxy { proxy, .. } = write.source else {
        return None;
    };
    Some(Delivered {
        proxy,
        folder: None,
        path: format!("{}.mov", write.path_stem),
        is_on_card: write.subject.card().is_some(),
    })
}

/// Finds the proxies of `videos` in the journals of `folders`, except `review_files`, which NLEs
/// can't relink. Does blocking disk I/O.
fn recorded(
    folders: &[PathBuf],
    videos: &BTreeSet<VideoId>,
    review_files: &BTreeSet<ProxyId>,
) -> BTreeMap<VideoId, Delivered> {
    let mut found = BTreeMap::new();
    for folder in folders {
        let journals = match journals(folder) {
            Ok(journals) => journals,
            // Not fatal: the export refers to the expected paths instead.
            Err(error) => {
                debug!(folder = %folder.display(), %error, "cannot read a delivery folder");
                continue;
            }
        };
        for (path, file) in journals.delivered().files() {
            if let Subject::Proxy { video, on } = &file.subject
                && videos.contains(video)
                && let Source::Proxy { proxy, .. } = file.source
                && !review_files.contains(&proxy)
                // The journal lags behind a renamed folder.
                && folder.join(path).exists()
            {
                found.entry(*video).or_insert_with(|| Delivered {
                    proxy,
                    folder: Some(folder.clone()),
                    path: path.to_owned(),
                    is_on_card: on.is_some(),
                });
            }
        }
    }
    found
}

fn journals(folder: &Path) -> std::io::Result<Journals> {
    let own = Dir::open(folder)?.folder(FOLDER)?;
    let mut journals = Journals::default();
    journals.refresh(&own)?;
    Ok(journals)
}

#[cfg(test)]
mod tests {
    use media::interchange::Location;
    use node_base::delivery_journal::record::{Entry, File, OnCard};
    use protocol::id::{BlobHash, CardId, GenerationId};

    use super::*;

    #[test]
    fn exports_use_the_path_in_the_journal() {
        let card = OnCard {
            card: CardId::LEAST,
            path: "C1.MP4".to_owned(),
        };
        for (path, on, media_folder) in [
            ("B001/CLIP/Proxy/C0007.mov", None, "/Volumes/SAN"),
            ("Proxy/C0007-3f7d8ece.mov", None, "/Volumes/SAN/{card}"),
            (
                "A001-0a1b2c3d/Proxy/C1.mov",
                Some(card),
                "/Volumes/SAN/{card}",
            ),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let (video, folder) = (VideoId::LEAST, dir.path().to_owned());
            std::fs::create_dir(folder.join(FOLDER)).unwrap();
            std::fs::create_dir_all(folder.join(path).parent().unwrap()).unwrap();
            std::fs::write(folder.join(path), "").unwrap();
            let file = File {
                subject: Subject::Proxy { video, on },
                source: Source::Proxy {
                    proxy: ProxyId::LEAST,
                    generation: GenerationId::LEAST,
                },
                size_bytes: 0,
                blake3: BlobHash::of(b""),
                modified_ns: 0,
                was_there: false,
            };
            let changes = ["0 moved/C1.mov", path]
                .map(|path| (path.to_owned(), Some(Entry::File(file.clone()))));
            let own = Dir::open(&folder.join(FOLDER)).unwrap();
            Journals::default()
                .record(&own, "a", changes.into())
                .unwrap();
            let (folders, videos) = ([folder], BTreeSet::from([video]));
            assert!(recorded(&folders, &videos, &[ProxyId::LEAST].into()).is_empty());
            let found = recorded(&folders, &videos, &BTreeSet::new());
            assert_eq!(
                found[&video]
                    .link(video, Fallback::FileName)
                    .location(media_folder),
                Location::Path(format!("/Volumes/SAN/{path}"))
            );
        }
    }
}
