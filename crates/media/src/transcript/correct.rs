//! Pure: applies users' corrections to a transcript.
//!
//! A correction is made for a cue and has its times. After the video is transcribed again, the cues
//! are different, so the correction takes the words in its range out of their cues. The result
//! always has a cue with the correction's times, through which a user can change or revert it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::transcript::{Correction, Cue, Word};

use super::words;

/// Maximum size of the table that matches old and new words. Beyond it, all times are interpolated.
const TABLE_MAX_CELLS: usize = 1 << 20;

/// Start and end in milliseconds.
type Times = (u64, u64);

/// Returns the corrected cues. A deleted cue stays, with an empty text.
pub fn correct(cues: &[Cue], corrections: &[Correction]) -> Vec<Cue> {
    let corrections: BTreeMap<Times, &Correction> = corrections
        .iter()
        .map(|it| ((it.start_ms, it.end_ms), it))
        .collect();
    let mut cues = regroup(cues, &corrections);
    let mut named: Option<String> = None;
    for cue in &mut cues {
        if cue.speaker.is_some() {
            named = None;
        }
        if let Some(correction) = corrections.get(&times(cue)) {
            cue.is_corrected = true;
            if let Some(text) = &correction.text {
                text.trim().clone_into(&mut cue.text);
                cue.words = retime(cue);
            }
            if correction.speaker.is_some() {
                named.clone_from(&correction.speaker);
            }
        }
        if let Some(name) = &named {
            cue.speaker = (!name.is_empty()).then(|| name.clone());
        }
    }
    cues
}

const fn times(cue: &Cue) -> Times {
    (cue.start_ms, cue.end_ms)
}

/// Regroups words so that each correction has a cue with exactly its times.
fn regroup(cues: &[Cue], corrections: &BTreeMap<Times, &Correction>) -> Vec<Cue> {
    let existing: BTreeSet<Times> = cues.iter().map(times).collect();
    let missing = corrections.keys().filter(|it| !existing.contains(*it));
    let missing: Vec<Times> = missing.copied().collect();
    let lengths = missing.iter().map(|it| it.1.saturating_sub(it.0));
    let Some(longest_ms) = lengths.max() else {
        return cues.to_vec();
    };
    // The index of the missing cue that takes a word.
    let owner = |word: &Word| {
        let ms = words::midpoint(word);
        (0..missing.partition_point(|it| it.0 <= ms))
            .rev()
            .take_while(|&index| ms - missing[index].0 < longest_ms)
            .find(|&index| ms < missing[index].1)
    };
    let mut taken = vec![Vec::<Word>::new(); missing.len()];
    let mut has_word_times = vec![true; missing.len()];
    let mut result = Vec::new();
    for cue in cues {
        let parts = words::parts(cue);
        if corrections.contains_key(&times(cue)) || parts.iter().all(|it| owner(it).is_none()) {
            result.push(cue.clone());
            continue;
        }
        let runs: Vec<&[Word]> = parts.chunk_by(|a, b| owner(a) == owner(b)).collect();
        let range = |run: &&[Word]| owner(&run[0]).map(|index| missing[index]);
        for (number, run) in runs.iter().enumerate() {
            if let Some(index) = owner(&run[0]) {
                words::append(&mut taken[index], run.to_vec());
                has_word_times[index] &= !cue.words.is_empty();
                continue;
            }
            // A word can straddle the edge of a correction, but the cues must not overlap.
            let before = runs[..number].last().and_then(range);
            let after = runs.get(number + 1).and_then(range);
            let rest = words::to_cue(run.to_vec());
            result.push(Cue {
                start_ms: rest.start_ms.max(before.map_or(0, |it| it.1)),
                end_ms: rest.end_ms.min(after.map_or(u64::MAX, |it| it.0)),
                speaker: cue.speaker.clone(),
                ..rest
            });
        }
    }
    for (index, taken) in taken.into_iter().enumerate() {
        let mut cue = words::to_cue(taken);
        (cue.start_ms, cue.end_ms) = missing[index];
        if !has_word_times[index] {
            cue.words.clear();
        }
        result.push(cue);
    }
    result.sort_by_key(times);
    result
}

/// Times the new text of `cue` by its old words. Unchanged words keep their times; the others share
/// the time of the words that they replace, or the pause in which they were inserted.
fn retime(cue: &Cue) -> Vec<Word> {
    let divide = |word: &Word| words::spread(&words::split(&word.text), word.start_ms..word.end_ms);
    let old: Vec<Word> = cue.words.iter().flat_map(divide).collect();
    if old.is_empty() {
        return old;
    }
    let new = words::split(&cue.text);
    let old_keys: Vec<String> = old.iter().map(|word| key(&word.text)).collect();
    let new_keys: Vec<String> = new.iter().copied().map(key).collect();
    let matches = common_subsequence(&old_keys, &new_keys);
    let (mut result, mut old_from, mut new_from) = (Vec::new(), 0, 0);
    for (old_to, new_to) in matches.into_iter().chain([(old.len(), new.len())]) {
        let before_ms = old[..old_from].last().map(|word| word.end_ms);
        let after_ms = old.get(old_to).map(|word| word.start_ms);
        let range_ms = if old_from < old_to {
            old[old_from].start_ms..old[old_to - 1].end_ms
        } else {
            let end_ms = after_ms.unwrap_or(cue.end_ms);
            before_ms.unwrap_or_else(|| cue.start_ms.min(end_ms))..end_ms
        };
        result.extend(words::spread(&new[new_from..new_to], range_ms));
        if let (Some(word), Some(text)) = (old.get(old_to), new.get(new_to)) {
            result.extend(words::spread(&[*text], word.start_ms..word.end_ms));
        }
        (old_from, new_from) = (old_to + 1, new_to + 1);
    }
    result
}

/// A word without its case and punctuation.
fn key(word: &str) -> String {
    let letters = word.chars().filter(|letter| letter.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

/// The index pairs of a longest common subsequence.
fn common_subsequence(old: &[String], new: &[String]) -> Vec<(usize, usize)> {
    let mut pairs = Vec::new();
    if old.len().saturating_mul(new.len()) > TABLE_MAX_CELLS {
        return pairs;
    }
    // `lengths[i][j]` is the length of the result for `old[i..]` and `new[j..]`.
    let mut lengths = vec![vec![0_u32; new.len() + 1]; old.len() + 1];
    for (i, old_word) in old.iter().enumerate().rev() {
        for (j, new_word) in new.iter().enumerate().rev() {
            lengths[i][j] = if old_word == new_word {
                lengths[i + 1][j + 1] + 1
            } else {
                lengths[i + 1][j].max(lengths[i][j + 1])
            };
        }
    }
    let (mut i, mut j) = (0, 0);
    while i < old.len() && j < new.len() {
        if old[i] == new[j] {
            pairs.push((i, j));
            (i, j) = (i + 1, j + 1);
        } else if lengths[i + 1][j] >= lengths[i][j + 1] {
            i += 1;
        } else {
            j += 1;
        }
    }
    pairs
}
