//! Searches one committed state of an index.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use tantivy::index::SegmentId;
use tantivy::schema::IndexRecordOption;
use tantivy::{DocAddress, DocSet as _, Searcher, SegmentReader, TERMINATED, TantivyDocument};

use crate::Error;
use crate::index::Key;
use crate::phrase::Phrase;
use crate::query::Query;
use crate::text::Fields;

/// Matches that are fewer tokens apart than this would give almost the same excerpt.
const HIT_DISTANCE: usize = 8;

/// A place in a document that matches a search. The three texts add up to one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hit<K> {
    pub key: K,
    /// The time of the first matching word, or of its cue.
    pub start_ms: u64,
    pub speaker: Option<String>,
    pub before: String,
    pub text: String,
    pub after: String,
}

#[derive(Debug, Clone, Copy)]
struct Entry<K> {
    key: K,
    revision: u64,
    address: DocAddress,
}

#[derive(Debug)]
pub struct Snapshot<K> {
    searcher: Searcher,
    fields: Fields,
    /// The documents that are not deleted, sorted by key.
    entries: Vec<Entry<K>>,
    /// All documents of each segment, which the next snapshot doesn't have to read again.
    segments: HashMap<SegmentId, Arc<[Entry<K>]>>,
}

impl<K: Key> Snapshot<K> {
    pub(crate) fn new(
        searcher: Searcher,
        fields: Fields,
        previous: Option<&Self>,
    ) -> Result<Self, Error> {
        let (mut entries, mut segments) = (Vec::new(), HashMap::new());
        for (segment, number) in searcher.segment_readers().iter().zip(0..) {
            let id = segment.segment_id();
            let all: Arc<[Entry<K>]> = match previous.and_then(|it| it.segments.get(&id)) {
                Some(known) => Arc::clone(known),
                None => read_labels(segment, fields)?.into(),
            };
            let alive = all
                .iter()
                .filter(|it| !segment.is_deleted(it.address.doc_id));
            entries.extend(alive.map(|entry| Entry {
                address: DocAddress::new(number, entry.address.doc_id),
                ..*entry
            }));
            segments.insert(id, all);
        }
        entries.sort_by_key(|entry| entry.key);
        Ok(Self {
            searcher,
            fields,
            entries,
            segments,
        })
    }

    /// The keys and revisions of all documents, in order.
    pub fn documents(&self) -> impl Iterator<Item = (K, u64)> {
        self.entries.iter().map(|it| (it.key, it.revision))
    }

    /// Like [`Self::documents`], starting at `first`.
    pub fn documents_from(&self, first: K) -> impl Iterator<Item = (K, u64)> {
        let start = self.entries.partition_point(|it| it.key < first);
        self.entries[start..].iter().map(|it| (it.key, it.revision))
    }

    /// The documents that contain any term, in order. Bit `n` is set if they contain term `n`.
    /// Terms that are only punctuation count as contained in those documents.
    pub fn search(&self, query: &Query) -> Result<Vec<(K, u128)>, Error> {
        let mut masks = Vec::new();
        for segment in self.searcher.segment_readers() {
            let mut found = vec![0_u128; segment.max_doc() as usize];
            let terms = query.forms.iter().enumerate();
            let forms =
                terms.flat_map(|(term, forms)| forms.iter().map(move |words| (term, words)));
            for (term, words) in forms {
                let Some(mut phrase) = Phrase::open(segment, self.fields.content, words)? else {
                    continue;
                };
                let mut next = 0;
                while let Some(doc) = phrase.seek(next) {
                    if phrase.occurs() {
                        *found.get_mut(doc as usize).ok_or(Error::Damaged)? |= 1 << term;
                    }
                    next = doc + 1;
                }
            }
            masks.push(found);
        }
        let blank = query
            .phrases
            .iter()
            .enumerate()
            .filter(|(_, words)| words.is_empty())
            .fold(0_u128, |mask, (term, _)| mask | (1 << term));
        let found = self
            .entries
            .iter()
            .filter_map(|Entry { key, address, .. }| {
                let mask = *masks[address.segment_ord as usize].get(address.doc_id as usize)?;
                (mask != 0).then_some((*key, mask | blank))
            });
        Ok(found.collect())
    }

    /// Up to `limit` hits from one of `keys`. If a document has the whole query as a phrase, they
    /// are its occurrences. Otherwise they are those of the longest and rarest terms.
    pub fn hits(&self, query: &Query, keys: &[K], limit: usize) -> Result<Vec<Hit<K>>, Error> {
        let whole = [query.phrases.concat()];
        let forms: Vec<Vec<String>> = query.forms.concat();
        let attempts = [&whole[..], &forms[..]];
        let is_one_term = query.phrases.len() == 1;
        for phrases in attempts.into_iter().skip(usize::from(is_one_term)) {
            for key in keys {
                let Ok(index) = self.entries.binary_search_by_key(key, |it| it.key) else {
                    continue;
                };
                let address = self.entries[index].address;
                let matches = self.best_matches(address, phrases, limit)?;
                if matches.is_empty() {
                    continue;
                }
                let document: TantivyDocument = self.searcher.doc(address)?;
                let hit = |tokens: &Range<usize>| self.fields.hit(*key, &document, tokens);
                let hits: Option<Vec<_>> = matches.iter().map(hit).collect();
                return hits.ok_or(Error::Damaged);
            }
        }
        Ok(Vec::new())
    }

    /// The token positions of up to `limit` matches in a document.
    fn best_matches(
        &self,
        address: DocAddress,
        phrases: &[Vec<String>],
        limit: usize,
    ) -> Result<Vec<Range<usize>>, Error> {
        let segment = self.searcher.segment_reader(address.segment_ord);
        let mut found = Vec::new();
        for words in phrases {
            if let Some(mut phrase) = Phrase::open(segment, self.fields.content, words)?
                && phrase.seek(address.doc_id) == Some(address.doc_id)
            {
                found.push((words.len(), phrase.starts(usize::MAX).to_vec()));
            }
        }
        found.sort_by_key(|(length, starts)| (Reverse(*length), starts.len()));
        let mut best: Vec<Range<usize>> = Vec::new();
        for (length, starts) in found {
            for start in starts {
                let start = start as usize;
                if best.len() == limit {
                    return Ok(best);
                }
                if best
                    .iter()
                    .all(|it| it.start.abs_diff(start) >= HIT_DISTANCE)
                {
                    best.push(start..start + length);
                }
            }
        }
        Ok(best)
    }
}

/// The documents of a segment, including deleted ones. Their segment number is 0.
fn read_labels<K: Key>(segment: &SegmentReader, fields: Fields) -> Result<Vec<Entry<K>>, Error> {
    let index = segment.inverted_index(fields.label)?;
    let mut labels = index.terms().stream()?;
    let mut entries = Vec::new();
    while let Some((label, info)) = labels.next() {
        let (key, revision) = parse_label::<K>(label).ok_or(Error::OtherVersion)?;
        let mut postings = index.read_postings_from_terminfo(info, IndexRecordOption::Basic)?;
        while postings.doc() != TERMINATED {
            entries.push(Entry {
                key,
                revision,
                address: DocAddress::new(0, postings.doc()),
            });
            postings.advance();
        }
    }
    Ok(entries)
}

fn parse_label<K: Key>(label: &[u8]) -> Option<(K, u64)> {
    let (revision, key) = str::from_utf8(label).ok()?.split_once(' ')?;
    Some((key.parse().ok()?, revision.parse().ok()?))
}
