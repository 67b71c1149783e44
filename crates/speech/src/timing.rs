//! Fits the engine's word times to the detected speech, and moves them to the recording's timeline.
//!
//! The engine's times are a few hundred milliseconds off around pauses and long words. The detector
//! finds pauses to a frame, so each one is assigned to a boundary between words.

use std::ops::Range;

use crate::Word;
use crate::piece::Run;

/// How much further from a pause a boundary can be if it has punctuation.
const PUNCTUATION_BONUS_MS: u64 = 200;
/// The word after a pause lasts at least this long. The word before it can include the pause.
const FIRST_WORD_MIN_MS: u64 = 100;
/// A longer gap in the engine's times is a pause that the detector has missed, as under music.
const GAP_MAX_MS: u64 = 600;
/// A word lasts at most [`GAP_MAX_MS`], plus this for each byte of its letters.
const BYTE_MAX_MS: u64 = 100;
const WORD_MIN_MS: u64 = 40;

/// Converts `words` from the WAV file's times to the recording's. Each word is inside a run.
pub(crate) fn place(mut words: Vec<Word>, runs: &[Run]) -> Vec<Word> {
    if runs.is_empty() {
        return Vec::new();
    }
    // The engine counts a pause as part of the next word.
    for word in &mut words {
        let longest_ms = GAP_MAX_MS + BYTE_MAX_MS * length(word);
        word.start_ms = word.start_ms.max(word.end_ms.saturating_sub(longest_ms));
    }
    let mut rest = &mut words[..];
    for (index, run) in runs.iter().enumerate() {
        let pause = runs
            .get(index + 1)
            .map(|next| run.wav_ms.end..next.wav_ms.start);
        let count = pause.map_or(rest.len(), |pause| words_before(rest, &pause));
        let inside;
        (inside, rest) = rest.split_at_mut(count);
        let is_phrase = |left: &Word, right: &Word| right.start_ms <= left.end_ms + GAP_MAX_MS;
        let mut earliest_ms = run.wav_ms.start;
        let mut phrases = inside.chunk_by_mut(is_phrase).peekable();
        while let Some(phrase) = phrases.next() {
            let clamp = |ms: u64| ms.min(run.wav_ms.end).max(earliest_ms);
            let mut span = clamp(phrase[0].start_ms)..clamp(phrase[phrase.len() - 1].end_ms);
            if span.start <= earliest_ms + GAP_MAX_MS {
                span.start = earliest_ms;
            }
            if phrases.peek().is_none() && span.end + GAP_MAX_MS >= run.wav_ms.end {
                span.end = run.wav_ms.end;
            }
            fill(phrase, &span);
            earliest_ms = span.end;
            for word in phrase {
                word.start_ms = word.start_ms - run.wav_ms.start + run.start_ms;
                word.end_ms = word.end_ms - run.wav_ms.start + run.start_ms;
            }
        }
    }
    words
}

/// Returns how many of the `words` are spoken before the `pause`.
fn words_before(words: &[Word], pause: &Range<u64>) -> usize {
    let cost_ms = |count: &usize| {
        let (before, after) = (words[..*count].last(), words.get(*count));
        let late_ms = before.map_or(0, |word| word.end_ms.saturating_sub(pause.end));
        let early_ms = after.map_or(0, |word| {
            (pause.end + FIRST_WORD_MIN_MS).saturating_sub(word.end_ms)
        });
        let is_unpunctuated = before.is_none_or(|word| word.text.ends_with(char::is_alphanumeric));
        late_ms + early_ms + PUNCTUATION_BONUS_MS * u64::from(is_unpunctuated)
    };
    (0..=words.len()).min_by_key(cost_ms).unwrap_or(0)
}

/// Divides `span` between the words of a phrase.
///
/// The engine ends long words early and short ones late. So each boundary moves halfway to where
/// the lengths of its two words would put it.
fn fill(words: &mut [Word], span: &Range<u64>) {
    let inner = words[1..]
        .iter()
        .map(|word| word.start_ms.clamp(span.start, span.end));
    let edges: Vec<u64> = [span.start]
        .into_iter()
        .chain(inner)
        .chain([span.end])
        .collect();
    let shortest_ms = WORD_MIN_MS.min((span.end - span.start) / words.len() as u64);
    words[0].start_ms = span.start;
    for index in 1..words.len() {
        let (left, right) = (length(&words[index - 1]), length(&words[index]));
        let by_length_ms = (edges[index - 1] * right + edges[index + 1] * left) / (left + right);
        let earliest_ms = words[index - 1].start_ms + shortest_ms;
        let latest_ms = span.end - shortest_ms * (words.len() - index) as u64;
        let boundary_ms = edges[index]
            .midpoint(by_length_ms)
            .clamp(earliest_ms, latest_ms);
        (words[index - 1].end_ms, words[index].start_ms) = (boundary_ms, boundary_ms);
    }
    words[words.len() - 1].end_ms = span.end;
}

/// The bytes of a word's letters. Unlike their number, this gives a syllabic character more time.
fn length(word: &Word) -> u64 {
    let letters = word.text.chars().filter(|it| it.is_alphanumeric());
    letters.map(char::len_utf8).sum::<usize>().max(1) as u64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    /// Words that follow each other, given by their ends.
    fn words<'a>(ends: impl IntoIterator<Item = (&'a str, u64)>) -> Vec<Word> {
        let mut previous_ms = 0;
        let word = |(text, end_ms): (&str, u64)| Word {
            text: text.to_owned(),
            start_ms: std::mem::replace(&mut previous_ms, end_ms),
            end_ms,
        };
        ends.into_iter().map(word).collect()
    }

    fn times(ends: &[(&str, u64)], runs: &[(Range<u64>, u64)]) -> Vec<(u64, u64)> {
        let runs = runs
            .iter()
            .cloned()
            .map(|(wav_ms, start_ms)| Run { wav_ms, start_ms });
        let placed = place(words(ends.iter().copied()), &runs.collect::<Vec<_>>());
        placed.iter().map(|it| (it.start_ms, it.end_ms)).collect()
    }

    #[test]
    fn words_snap_to_pauses_and_skip_removed_silence() {
        let ends = [(" One", 700), (" two.", 1250), (" Six", 2000)];
        let runs = [(300..1100, 5000), (1740..2100, 60_000)];
        assert_eq!(
            times(&ends, &runs),
            [(5000, 5400), (5400, 5800), (60_000, 60_360)]
        );
    }

    #[test]
    fn words_do_not_stretch_over_music() {
        let ends = [(" One.", 5000), (" Two.", 15_000)];
        assert_eq!(
            times(&ends, &[(0..30_000, 0)]),
            [(4100, 5000), (14_100, 15_000)]
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn every_word_is_in_order_and_inside_a_run(
            steps in prop::collection::vec(("[a-z]{1,9}\\.?", 0..2000_u64), 0..30),
            lengths in prop::collection::vec((0..700_u64, 16..5000_u64), 1..8),
        ) {
            let (mut end_ms, mut wav_ms) = (0, 0);
            let ends: Vec<_> = steps.iter().map(|(text, step_ms)| {
                end_ms += step_ms;
                (text.as_str(), end_ms)
            }).collect();
            let runs: Vec<_> = lengths.iter().map(|(pause_ms, run_ms)| {
                wav_ms += pause_ms + run_ms;
                (wav_ms - run_ms..wav_ms, 2 * (wav_ms - run_ms))
            }).collect();
            let placed = times(&ends, &runs);
            prop_assert_eq!(placed.len(), ends.len());
            prop_assert!(placed.iter().flat_map(|(start, end)| [start, end]).is_sorted());
            for (start, end) in placed {
                let contains = |(wav, first): &(Range<u64>, u64)| {
                    *first <= start && end <= first + wav.end - wav.start
                };
                prop_assert!(runs.iter().any(contains));
            }
        }
    }
}
