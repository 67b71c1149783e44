//! Creates, opens and changes an index. All functions block.

use std::fmt::{self, Display};
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;

use tantivy::index::SegmentId;
use tantivy::indexer::{IndexWriterOptions, LogMergePolicy, NoMergePolicy};
use tantivy::{IndexReader, IndexSettings, IndexWriter, ReloadPolicy, SegmentReader, Term};

use crate::Error;
use crate::directory::Folder;
use crate::snapshot::Snapshot;
use crate::text::{Fields, Text};
use crate::token::{TOKENIZER, Words};

const WRITER_MEMORY_BYTES: usize = 32 << 20;

/// Larger segments are not merged again, which bounds the time and memory of a merge.
const MERGED_DOCUMENTS_MAX: usize = 256;

/// Identifies a document. It is stored as text.
pub trait Key: Copy + Ord + Display + FromStr {}

impl<K: Copy + Ord + Display + FromStr> Key for K {}

#[derive(Debug, Clone)]
pub enum Change<K> {
    /// Adds or replaces a document.
    Put {
        key: K,
        revision: u64,
        text: Text,
    },
    Remove(K),
}

/// An index in a folder that no other `Index` uses. It has threads only while it is being changed.
pub struct Index<K> {
    inner: tantivy::Index,
    reader: IndexReader,
    fields: Fields,
    snapshot: Arc<Snapshot<K>>,
}

impl<K> fmt::Debug for Index<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Index").finish_non_exhaustive()
    }
}

impl<K: Key> Index<K> {
    /// Changes per call of [`Self::apply`] that are efficient, and still take well under a second.
    pub const BATCH_DOCUMENTS: usize = 64;

    /// Replaces `folder` with an empty index that only this user can read.
    pub fn create(folder: &Path) -> Result<Self, Error> {
        match fs::remove_dir_all(folder) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
            _ => DirBuilder::new().mode(0o700).create(folder)?,
        }
        let (_, schema) = Fields::with_schema();
        let settings = IndexSettings {
            // That thread would need its own copy of each document.
            docstore_compress_dedicated_thread: false,
            ..IndexSettings::default()
        };
        Self::of(tantivy::Index::create(
            Folder::open(folder)?,
            schema,
            settings,
        )?)
    }

    /// Opens an index and verifies the checksums of its files.
    pub fn open(folder: &Path) -> Result<Self, Error> {
        let mapped = tantivy::Index::open_in_dir(folder)?;
        if mapped.schema() != Fields::with_schema().1 {
            return Err(Error::OtherVersion);
        }
        if !mapped.validate_checksum()?.is_empty() {
            return Err(Error::Damaged);
        }
        Self::of(tantivy::Index::open(Folder::open(folder)?)?)
    }

    fn of(inner: tantivy::Index) -> Result<Self, Error> {
        inner.tokenizers().register(TOKENIZER, Words);
        let reader = inner
            .reader_builder()
            .reload_policy(ReloadPolicy::Manual)
            .doc_store_cache_num_blocks(0)
            .try_into()?;
        let (fields, _) = Fields::with_schema();
        let snapshot = Arc::new(Snapshot::new(reader.searcher(), fields, None)?);
        Ok(Self {
            inner,
            reader,
            fields,
            snapshot,
        })
    }

    pub fn snapshot(&self) -> Arc<Snapshot<K>> {
        Arc::clone(&self.snapshot)
    }

    /// Commits `changes` atomically. `publish` gets a snapshot as soon as they are searchable, and
    /// another one after segments have been merged.
    pub fn apply(
        &mut self,
        changes: Vec<Change<K>>,
        publish: impl Fn(Arc<Snapshot<K>>),
    ) -> Result<(), Error> {
        let mut writer = self.writer()?;
        for change in changes {
            let (Change::Put { key, .. } | Change::Remove(key)) = &change;
            let key = key.to_string();
            writer.delete_term(Term::from_field_text(self.fields.key, &key));
            if let Change::Put { revision, text, .. } = change {
                writer.add_document(self.fields.document(&key, revision, &text))?;
            }
        }
        writer.commit()?;
        publish(self.reload()?);
        writer.wait_merging_threads()?;
        publish(self.reload()?);
        Ok(())
    }

    /// Whether the files still contain the text of a removed or replaced document.
    pub fn has_deleted_text(&self) -> bool {
        self.segment_with_deletions().is_some()
    }

    /// Rewrites one segment without its deleted text. The merge policy never does that for a large
    /// segment. Repeat this while [`Self::has_deleted_text`].
    pub fn erase_deleted_text(&mut self) -> Result<(), Error> {
        let Some(segment) = self.segment_with_deletions() else {
            return Ok(());
        };

        let mut writer = self.writer()?;
        writer.set_merge_policy(Box::new(NoMergePolicy));
        writer.merge(&[segment]).wait()?;
        self.reload()?;
        writer.garbage_collect_files().wait()?;
        Ok(writer.wait_merging_threads()?)
    }

    fn segment_with_deletions(&self) -> Option<SegmentId> {
        let searcher = self.reader.searcher();
        let mut segments = searcher.segment_readers().iter();
        segments
            .find(|segment| segment.has_deletes())
            .map(SegmentReader::segment_id)
    }

    fn writer(&self) -> Result<IndexWriter, Error> {
        let options = IndexWriterOptions::builder()
            .memory_budget_per_thread(WRITER_MEMORY_BYTES)
            .num_merge_threads(1)
            .build();
        let writer: IndexWriter = self.inner.writer_with_options(options)?;
        // The defaults are for small documents, and would rewrite the whole index again and again.
        let mut policy = LogMergePolicy::default();
        policy.set_min_layer_size(4);
        policy.set_level_log_size(2.0);
        policy.set_max_docs_before_merge(MERGED_DOCUMENTS_MAX);
        writer.set_merge_policy(Box::new(policy));
        Ok(writer)
    }

    fn reload(&mut self) -> Result<Arc<Snapshot<K>>, Error> {
        self.reader.reload()?;
        let previous = Some(&*self.snapshot);
        let snapshot = Snapshot::new(self.reader.searcher(), self.fields, previous)?;
        self.snapshot = Arc::new(snapshot);
        Ok(self.snapshot())
    }
}
