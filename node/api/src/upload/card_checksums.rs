//! Finds the files that a card's checksum files (MHL) list, but that its folder didn't have.
//!
//! Nothing is stored, so a card becomes safe as soon as these files arrive. Files in the manifest are
//! left out: they may still be uploading, and the card is unsafe without them anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use media::checksum::mhl;
use node_base::checksum_files::{ChecksumFiles, Presence, base, unusable};
use node_base::listing::frames::split;
use node_base::runtime::blocking;
use node_render::sidecar;
use node_storage::sequence::Reader;
use protocol::id::{BlobHash, CardId};
use protocol::name::composed;
use protocol::sequence::list::{Frame, FrameList};
use protocol::sequence::name::Pattern;
use tokio::time::{Instant, timeout_at};
use tracing::debug;

use crate::state::Api;

/// The checksum files and frame lists may be on a node that doesn't respond.
const READ_WITHIN: Duration = Duration::from_secs(10);
/// Number of cards whose results are cached.
pub(crate) const CACHED_CARDS: usize = 10_000;

/// A sentence for each checksum file of a card that lists missing files or can't be used.
pub(crate) type Gaps = Arc<[String]>;

/// The path, hash and size of a checksum file.
type Source = (PathBuf, BlobHash, u64);

/// The paths that a card has or expects, in Unicode NFC.
#[derive(Default)]
struct Paths {
    files: BTreeSet<String>,
    empty: BTreeSet<String>,
    /// By directory.
    shots: BTreeMap<String, Vec<Shot>>,
}

struct Shot {
    pattern: Pattern,
    /// `None` until the shot is confirmed.
    frames: Option<Arc<FrameList>>,
}

/// The time at which a request stops reading checksum files.
pub(super) fn deadline() -> Instant {
    Instant::now() + READ_WITHIN
}

/// `None` if the checksum files can't be read at the moment.
pub(super) async fn gaps(
    api: &Api,
    catalog: &Catalog,
    card: CardId,
    deadline: Instant,
) -> Option<Gaps> {
    let mut sources = Vec::new();
    for (path, file) in catalog.files_of_card(card) {
        let path = Path::new(path);
        if base(path).is_none() {
            continue;
        }
        if file.is_cold() {
            let sentence = unusable(path, "it must be restored from a cold archive first");
            return Some(Gaps::from([sentence]));
        }
        sources.extend(
            file.blob
                .map(|blob| (path.to_owned(), blob, file.size_bytes)),
        );
    }
    if sources.is_empty() {
        return Some(Gaps::default());
    }

    let key = (card, digest(catalog, card));
    let cache = &api.transient.checksum_gaps;
    if let Some(gaps) = cache.get(&key) {
        return Some(gaps);
    }

    let compared = timeout_at(deadline, Box::pin(compare(api, catalog, card, sources))).await;
    match compared.unwrap_or_else(|elapsed| Err(elapsed.to_string())) {
        Ok(sentences) => {
            let gaps = Gaps::from(sentences);
            cache.insert(key, Arc::clone(&gaps));
            Some(gaps)
        }
        Err(error) => {
            debug!(%card, error, "cannot read the checksum files of a card");
            None
        }
    }
}

/// Identifies everything that a comparison depends on.
fn digest(catalog: &Catalog, card: CardId) -> u64 {
    let mut hasher = DefaultHasher::new();
    for (path, file) in catalog.files_of_card(card) {
        (path, file.blob).hash(&mut hasher);
    }
    catalog.card(card).map(|card| &card.empty).hash(&mut hasher);
    for record in catalog.manifest(card) {
        let sequence = catalog.confirmed_sequence(&record.entry);
        (&record.entry.path, sequence.map(|video| video.blob)).hash(&mut hasher);
    }
    hasher.finish()
}

async fn compare(
    api: &Api,
    catalog: &Catalog,
    card: CardId,
    sources: Vec<Source>,
) -> Result<Vec<String>, String> {
    let paths = Paths::of(api, catalog, card).await?;
    let mut lists = ChecksumFiles::default();
    let mut sentences = Vec::new();
    let mut left_bytes = mhl::BYTES_MAX as u64;

    for (path, blob, size_bytes) in sources {
        if size_bytes > left_bytes {
            sentences.push(unusable(&path, "the checksum files are too large"));
            break;
        }
        left_bytes -= size_bytes;

        let bytes = Box::pin(sidecar::read(&api.originals, blob, size_bytes)).await;
        let bytes = bytes.map_err(|error| error.to_string())?;
        let problem;
        (problem, lists) = blocking(move || {
            let problem = lists.insert(&path, &bytes).err();
            (problem.map(|clause| unusable(&path, &clause)), lists)
        })
        .await;
        sentences.extend(problem);
    }

    let gaps = blocking(move || lists.gaps(&|path| paths.presence(&composed(path))));
    sentences.extend(gaps.await);
    Ok(sentences)
}

impl Paths {
    async fn of(api: &Api, catalog: &Catalog, card: CardId) -> Result<Self, String> {
        let mut paths = Self::default();
        for (path, _) in catalog.files_of_card(card) {
            paths.files.insert(composed(path).into_owned());
        }
        for path in catalog.card(card).into_iter().flat_map(|card| &card.empty) {
            paths.empty.insert(composed(path).into_owned());
        }

        let reader = Reader::new(api.originals.clone());
        let records: Vec<_> = catalog.manifest(card).collect();
        for record in records {
            let mut entry = record.entry.clone();
            entry.path = composed(&entry.path).into_owned();
            if let Some(pattern) = entry.pattern() {
                let frames = match catalog.confirmed_sequence(&entry) {
                    Some(video) => Some(
                        Box::pin(reader.list(video.id))
                            .await
                            .map_err(|error| error.to_string())?,
                    ),
                    None => None,
                };

                let directory = split(&entry.path).0.to_owned();
                paths
                    .shots
                    .entry(directory)
                    .or_default()
                    .push(Shot { pattern, frames });
            }
            paths.files.insert(entry.path);
        }
        Ok(paths)
    }

    fn presence(&self, path: &str) -> Presence {
        let (directory, name) = split(path);
        let mut shots = self.shots.get(directory).into_iter().flatten();

        if self.empty.contains(path) {
            Presence::Empty
        } else if self.files.contains(path) || shots.any(|shot| shot.contains(name)) {
            Presence::Present
        } else {
            Presence::Missing
        }
    }
}

impl Shot {
    fn contains(&self, name: &str) -> bool {
        self.pattern.number_of(name).is_some_and(|number| {
            self.frames
                .as_ref()
                .is_none_or(|list| list.get(number).is_some_and(Frame::has_file))
        })
    }
}
