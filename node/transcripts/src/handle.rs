//! Returns the text of transcripts, from a cache if possible.

use std::fmt;
use std::sync::{Arc, OnceLock};

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::transcript::{Source, TranscriptInfo};
use coordinator::raft;
use futures::future::BoxFuture;
use media::transcript;
use node_base::runtime::blocking;
use node_storage::blob;
use node_storage::edge::Edge;
use protocol::id::{BlobHash, VideoId};
use protocol::transcript::{Correction, Cue, TranscriptId, Word};
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::Error;
use crate::large::LargeText;
use crate::search::{Published, Search};
use crate::service::searchable;
use crate::source::{Parsed, Sources};

/// Memory for each of the two caches: about 25 hours of speech with word times.
const CACHE_BYTES: u64 = 16 << 20;

/// The expected number of cached transcripts. A small one avoids shards, which would each hold only
/// a fraction of [`CACHE_BYTES`].
const CACHE_ITEMS: usize = 32;

const PARTLY_SEARCHABLE: &str = "Search finds only part of this transcript, because it exceeds the limit on searchable text. Split it into several subtitle files.";

type SharedCache<K, V> = Arc<Cache<K, Arc<V>, Weight>>;

/// A transcript with its [`fingerprint`].
pub(crate) type TextKey = (VideoId, TranscriptId, u64);

/// A parsed source, or the reason why a subtitle file is invalid.
type Loaded = Result<Arc<Parsed>, Error>;

/// The text of a transcript, on its video's timeline.
#[derive(Debug, Clone)]
pub struct Text {
    pub info: TranscriptInfo,
    /// The chosen or detected language.
    pub language: Option<String>,
    pub cues: Vec<Cue>,
    warnings: Vec<String>,
    /// Computed on demand, because that tokenises the whole text.
    is_fully_searchable: OnceLock<bool>,
    /// Why the subtitle file is invalid, if this is the text of a file that it replaced.
    pub fallback_reason: Option<Error>,
}

impl Text {
    /// Whether it is a drone's telemetry, by its name or by the coordinates in its first cue.
    pub fn is_flight_data(&self) -> bool {
        const KEYS: [&str; 2] = ["[latitude:", "gps("];

        let first = self.cues.first().map_or("", |cue| cue.text.as_str());
        let first = first.to_ascii_lowercase().replace(' ', "");
        self.info.is_flight_data || KEYS.iter().any(|key| first.contains(key))
    }

    /// Signs that the text doesn't fit its video, its corrections or the search index.
    pub async fn warnings(self: Arc<Self>) -> Vec<String> {
        blocking(move || {
            let check = || searchable(&self.cues).is_fully_searchable();
            let mut warnings = self.warnings.clone();
            if !*self.is_fully_searchable.get_or_init(check) {
                warnings.push(PARTLY_SEARCHABLE.to_owned());
            }
            warnings
        })
        .await
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    sources: Sources,
    /// Parsed sources by their language, so that a correction needs no read.
    parsed: SharedCache<(Source, Option<String>), Loaded>,
    /// Corrected texts by their [`fingerprint`].
    texts: SharedCache<TextKey, Text>,
    pub(crate) large: Arc<LargeText>,
    pub(crate) index: Arc<Published>,
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").finish_non_exhaustive()
    }
}

/// One read of the catalogue's records of a transcript.
struct Records {
    info: TranscriptInfo,
    source: Source,
    /// The subtitle files that `source` replaced, newest first.
    earlier: Vec<Source>,
    video: Arc<Video>,
    corrections: Vec<Correction>,
    fingerprint: u64,
}

impl Handle {
    /// Creates a handle. Searches find nothing until a [`crate::Service`] runs with it.
    pub fn new(catalog: raft::Handle, edge: Edge, originals: blob::Fetcher) -> Self {
        Self {
            sources: Sources {
                catalog,
                edge,
                originals,
            },
            parsed: Arc::new(Cache::with_weighter(CACHE_ITEMS, CACHE_BYTES, Weight)),
            texts: Arc::new(Cache::with_weighter(CACHE_ITEMS, CACHE_BYTES, Weight)),
            large: Arc::default(),
            index: Arc::default(),
        }
    }

    /// The text of a transcript with its corrections. If its subtitle file is invalid, this uses the
    /// newest valid file that it replaced.
    pub fn text(
        &self,
        video: VideoId,
        id: TranscriptId,
    ) -> BoxFuture<'_, Result<Arc<Text>, Error>> {
        Box::pin(async move {
            // Most requests are for HLS segments, and shouldn't copy the corrections.
            let current = self
                .catalog()
                .read(|catalog| Some(fingerprint(catalog, &catalog.transcript(video, id)?)));
            if let Some(text) = current.and_then(|it| self.texts.get(&(video, id, it))) {
                return Ok(text);
            }
            let records = self.records(video, id)?;
            let key = (video, id, records.fingerprint);
            let load = async {
                if let Some(text) = self.large.get(key) {
                    return Ok::<_, Error>(text);
                }

                let text = self.build(records).await?;
                if size_bytes(&text.cues) > CACHE_BYTES / 2 {
                    self.large.set(key, Arc::clone(&text));
                }
                Ok(text)
            };
            self.texts.get_or_insert_async(&key, Box::pin(load)).await
        })
    }

    /// Fails if `id` is a subtitle file that can't be read, whether or not it is attached.
    pub async fn check_file(&self, id: VideoId) -> Result<(), Error> {
        let source = self.catalog().read(|it| file_source(it.video(id)?));
        let Some(source) = source else {
            return Ok(());
        };

        // A new transcript is being read for the index anyway, so share that work.
        let shown = self.catalog().read(|catalog| {
            catalog
                .attachments_of_file(id)
                .find_map(|attachment| catalog.transcript(attachment.video, TranscriptId::File(id)))
        });
        if let Some(info) = shown {
            let text = self.text(info.video, info.id).await?;
            return text.fallback_reason.clone().map_or(Ok(()), Err);
        }
        Box::pin(self.parse(source, None)).await.map(drop)
    }

    /// Prepares a search for `text`; `None` if this node has no index.
    pub fn search(&self, text: &str) -> Option<Search> {
        Search::new(&self.index, text)
    }

    pub(crate) const fn catalog(&self) -> &raft::Handle {
        &self.sources.catalog
    }

    fn records(&self, video: VideoId, id: TranscriptId) -> Result<Records, Error> {
        self.catalog().read(|catalog| {
            let info = catalog.transcript(video, id).ok_or(Error::NotFound)?;
            Ok(Records {
                source: info.source.ok_or(Error::NotReady)?,
                earlier: earlier_sources(catalog, &info),
                video: Arc::clone(catalog.video(video).ok_or(Error::NotFound)?),
                corrections: catalog.corrections(video, id),
                fingerprint: fingerprint(catalog, &info),
                info,
            })
        })
    }

    async fn parse(&self, source: Source, language: Option<String>) -> Loaded {
        let key = (source, language);
        let is_file = matches!(source, Source::File { .. });
        let load = async {
            match Box::pin(self.sources.load(key.0, key.1.clone())).await {
                Ok(parsed) => Ok(Arc::new(Ok(Arc::new(parsed)))),
                // A file never changes, so it stays invalid.
                Err(error @ Error::Invalid { .. }) if is_file => Ok(Arc::new(Err(error))),
                Err(error) => Err(error),
            }
        };
        let loaded: Arc<Loaded> = self.parsed.get_or_insert_async(&key, load).await?;
        Arc::unwrap_or_clone(loaded)
    }

    /// Parses the newest valid source. If that is an earlier file, also returns the error of the
    /// current one.
    async fn newest_valid(&self, records: &Records) -> Result<(Arc<Parsed>, Option<Error>), Error> {
        let language = &records.info.language;
        let error = match self.parse(records.source, language.clone()).await {
            Err(error) if error.is_invalid() => error,
            other => return Ok((other?, None)),
        };
        for &source in &records.earlier {
            match self.parse(source, language.clone()).await {
                Err(earlier) if earlier.is_invalid() => {}
                other => return Ok((other?, Some(error))),
            }
        }
        Err(error)
    }

    async fn build(&self, records: Records) -> Result<Arc<Text>, Error> {
        let is_file = matches!(records.source, Source::File { .. });
        let (parsed, fallback_reason) = Box::pin(self.newest_valid(&records)).await?;
        let text = blocking(move || {
            // A source that is too large for the cache needn't be copied.
            let parsed = Arc::unwrap_or_clone(parsed);
            let (mut cues, mut warnings) = (parsed.cues, Vec::new());
            if is_file && let Some(probe) = &records.video.probe {
                cues = transcript::align_to_video(cues, probe);
                warnings = transcript::warnings(&cues, &records.corrections, probe);
            }
            if !records.corrections.is_empty() {
                cues = transcript::correct(&cues, &records.corrections);
            }

            let chosen = records.info.language.clone();
            Text {
                language: chosen.or(parsed.detected_language),
                cues,
                warnings: parsed
                    .encoding_warning
                    .into_iter()
                    .chain(warnings)
                    .collect(),
                is_fully_searchable: OnceLock::new(),
                fallback_reason,
                info: records.info,
            }
        });
        Ok(Arc::new(text.await))
    }
}

fn file_source(file: &Video) -> Option<Source> {
    let is_readable = file.is_subtitle_file() && !file.is_unread();
    Some(Source::File {
        file: file.id,
        blob: file.blob.filter(|_| is_readable)?,
        size_bytes: file.size_bytes,
    })
}

fn earlier_sources(catalog: &Catalog, info: &TranscriptInfo) -> Vec<Source> {
    let TranscriptId::File(file) = info.id else {
        return Vec::new();
    };
    let files = catalog.replaced_files(info.video, file);
    files.into_iter().filter_map(file_source).collect()
}

/// A hash of everything that a [`Text`] depends on. The index stores it.
pub(crate) fn fingerprint(catalog: &Catalog, info: &TranscriptInfo) -> u64 {
    let probe = catalog.video(info.video).and_then(|it| it.probe.as_deref());
    let mut inputs = format!(
        "{}\n{}\n{}\n{}",
        info.revision,
        info.language.as_deref().unwrap_or_default(),
        info.label.as_deref().unwrap_or_default(),
        probe.map_or(0, |probe| probe.video.frames),
    );
    for source in earlier_sources(catalog, info) {
        if let Source::File { blob, .. } = source {
            inputs.push_str(&blob.to_string());
        }
    }
    let hash = BlobHash::of(inputs.as_bytes());
    u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

#[derive(Debug, Clone, Copy)]
struct Weight;

impl<K> Weighter<K, Arc<Loaded>> for Weight {
    fn weight(&self, _: &K, loaded: &Arc<Loaded>) -> u64 {
        match &**loaded {
            Ok(parsed) => size_bytes(&parsed.cues),
            Err(_) => size_bytes(&[]),
        }
    }
}

impl<K> Weighter<K, Arc<Text>> for Weight {
    fn weight(&self, _: &K, text: &Arc<Text>) -> u64 {
        size_bytes(&text.cues)
    }
}

/// Estimates the memory of a cache entry, with the allocator's overhead.
fn size_bytes(cues: &[Cue]) -> u64 {
    let of_cue = |cue: &Cue| {
        size_of::<Cue>() + 2 * cue.text.len() + cue.words.len() * (size_of::<Word>() + 8)
    };
    (512 + cues.iter().map(of_cue).sum::<usize>()) as u64
}
