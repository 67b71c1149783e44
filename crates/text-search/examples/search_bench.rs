//! Indexes generated speech, and prints the latency of searches and the peak memory as JSON lines.
//!
//! Usage: `search_bench FOLDER HOURS`. `bench/scripts/library/transcript-search.mjs` runs it.

#![expect(clippy::print_stdout, reason = "the results are the output")]

use std::path::Path;
use std::time::Instant;

use text_search::{Change, Index, Query, Snapshot, Text};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const WORDS_PER_HOUR: u64 = 9000;
const VOCABULARY: usize = 200_000;
const SEARCHES: usize = 300;
/// Videos on a page of results.
const PAGE: usize = 50;

/// Draws words by Zipf's law. The most common one is 8 % of the text; "the" is about 5 % of speech.
struct Speaker {
    state: u64,
    words: Vec<String>,
    cumulative_weights: Vec<u64>,
}

impl Speaker {
    fn new() -> Self {
        let (mut words, mut cumulative_weights, mut total) = (Vec::new(), Vec::new(), 0);
        for rank in 1..=VOCABULARY {
            let (mut word, mut rest) = (String::new(), rank);
            while rest > 0 {
                word.push(char::from(b"tnshrdlcmwfgpb"[rest % 70 / 5]));
                word.push(char::from(b"aeiou"[rest % 5]));
                rest /= 70;
            }
            words.push(word);
            total += (1_u64 << 40) / rank as u64;
            cumulative_weights.push(total);
        }
        Self {
            state: 1,
            words,
            cumulative_weights,
        }
    }

    /// A random number below `end`, from xorshift64.
    fn below(&mut self, end: u64) -> u64 {
        self.state ^= self.state << 13;
        self.state ^= self.state >> 7;
        self.state ^= self.state << 17;
        self.state % end
    }

    /// One of the `ranks` most common words.
    fn word(&mut self, ranks: usize) -> &str {
        let drawn = self.below(self.cumulative_weights[ranks - 1]);
        &self.words[self.cumulative_weights.partition_point(|sum| *sum <= drawn)]
    }

    fn hour(&mut self) -> Text {
        let mut text = Text::default();
        for number in 0..WORDS_PER_HOUR {
            if number % 10 == 0 {
                text.start_cue(None);
            }
            let start_ms = number * 400 + self.below(200);
            text.push(&format!(" {}", self.word(VOCABULARY)), start_ms);
        }
        text
    }
}

/// A value of `/proc/self/status` in megabytes.
fn memory_mb(name: &str) -> Result<u64> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix(name));
    let kib = line.and_then(|line| line.split_whitespace().nth(1));
    Ok(kib.ok_or("no such value")?.parse::<u64>()? * 1024 / 1_000_000)
}

/// Finds the documents with all terms, and makes the excerpts for a page at a random offset.
fn search(snapshot: &Snapshot<u32>, text: &str, offset: usize) -> Result<()> {
    let query = Query::parse(text);
    let mut found = snapshot.search(&query)?;
    found.retain(|(_, mask)| mask.count_ones() as usize == query.terms().len());
    let offset = offset % (found.len().saturating_sub(PAGE) + 1);
    for (key, _) in found.iter().skip(offset).take(PAGE) {
        assert!(!snapshot.hits(&query, &[*key], 3)?.is_empty());
    }
    Ok(())
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [folder, hours] = &arguments[..] else {
        return Err("usage: search_bench FOLDER HOURS".into());
    };
    let keys: Vec<u32> = (0..hours.parse::<u32>()?).collect();
    let mut speaker = Speaker::new();
    let baseline_mb = memory_mb("VmRSS")?;
    let put = |speaker: &mut Speaker, key: u32| Change::Put {
        key,
        revision: 0,
        text: speaker.hour(),
    };

    let started = Instant::now();
    let mut index = Index::create(Path::new(folder))?;
    for batch in keys.chunks(Index::<u32>::BATCH_DOCUMENTS) {
        let changes = batch.iter().map(|key| put(&mut speaker, *key));
        index.apply(changes.collect(), drop)?;
    }
    let build_s = started.elapsed().as_secs();
    let started = Instant::now();
    index.apply(vec![put(&mut speaker, 0)], drop)?;
    let correction_ms = started.elapsed().as_millis();

    let snapshot = index.snapshot();
    for (name, length, ranks, quote) in [
        ("a word", 1, VOCABULARY, ""),
        ("a very common word", 1, 3, ""),
        ("three words", 3, VOCABULARY, ""),
        ("a sentence", 10, VOCABULARY, ""),
        ("a phrase of three words", 3, VOCABULARY, "\""),
        ("a phrase of two very common words", 2, 3, "\""),
        ("a phrase of five common words", 5, 100, "\""),
    ] {
        let mut times_us = Vec::new();
        for round in 0..SEARCHES {
            let words: Vec<String> = (0..length)
                .map(|_| speaker.word(ranks).to_owned())
                .collect();
            let text = format!("{quote}{}{quote}", words.join(" "));
            let started = Instant::now();
            search(&snapshot, &text, round * 997)?;
            times_us.push(started.elapsed().as_micros());
        }
        times_us.sort_unstable();
        let (p50_us, p99_us) = (times_us[SEARCHES / 2], times_us[SEARCHES * 99 / 100]);
        println!(r#"{{"search":"{name}","p50_us":{p50_us},"p99_us":{p99_us}}}"#);
    }
    let peak_mb = memory_mb("VmHWM")?.saturating_sub(baseline_mb);
    let mapped_mb = memory_mb("RssFile")?;
    println!(
        r#"{{"build_s":{build_s},"correction_ms":{correction_ms},"peak_mb":{peak_mb},"mapped_mb":{mapped_mb}}}"#
    );
    Ok(())
}
