//! Benchmarks reading one page of the library.
//!
//! Usage: `list_bench [VIDEOS]...`; the default sizes are 100 000 and 1 000 000.
//!
//! It fills a catalogue, then reads pages of 50 from random positions in every sort order, with and
//! without a status filter, a tag and a name search. It prints the 50th and 99th percentiles in
//! microseconds. It then repeats the name search on a catalogue whose names are words of varying
//! length. Last, it times raising the format level to 5, which gives every video a folder;
//! `list_bench --raise-level VIDEOS` does only that.
//!
//! `list_bench --data-folder FOLDER VIDEOS` only writes such a library into an empty data folder,
//! for `bench/scripts/library/library.mjs`.

#![allow(clippy::print_stdout, reason = "that is what it is for")]

mod library;

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use catalog::library::query::{VideoCursor, VideoOrder, VideoQuery};
use catalog::library::video::Status;
use catalog::{Catalog, Stamp};
use coordinator::raft::{Backup, Handle, Options};
use protocol::id::NodeId;
use protocol::media::FrameRate;

use self::library::{reel, words};

/// Number of page requests per row of output.
const PAGES: usize = 2000;
/// Number of page requests per row for a search.
const SEARCHES: usize = 500;
/// Search terms for slate-style and word-based names. Some match few names, and some match all.
const OF_REELS: [&str; 5] = ["take-77", "TAKE-", "e", "12", ".mov"];
const OF_WORDS: [&str; 6] = [
    "wedding",
    "e",
    "in",
    "interview_0",
    "7.mov",
    "river harbour",
];

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let words_given: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, folder, videos] = &words_given[..]
        && flag == "--data-folder"
    {
        return write_data_folder(Path::new(folder), videos.parse()?);
    }
    if let [flag, videos] = &words_given[..]
        && flag == "--raise-level"
    {
        raise_level(videos.parse()?);
        return Ok(());
    }

    let sizes = words_given.iter().map(|text| text.parse());
    let mut sizes: Vec<u64> = sizes.collect::<Result<_, _>>()?;
    if sizes.is_empty() {
        sizes = vec![100_000, 1_000_000];
    }
    for videos in sizes {
        let catalog = load(videos, reel);
        for order in VideoOrder::ALL {
            for status in [None, Some(Status::Ready), Some(Status::Failed)] {
                let name = status.map_or("none", Status::as_str);
                let query = VideoQuery {
                    status,
                    ..VideoQuery::default()
                };
                report(&catalog, order, &query, name, PAGES);
            }
            narrow(&catalog, order);
            search(&catalog, order, &OF_REELS);
        }
        drop(catalog);

        let catalog = load(videos, words);
        for order in VideoOrder::ALL {
            search(&catalog, order, &OF_WORDS);
        }
        drop(catalog);

        raise_level(videos);
    }
    Ok(())
}

fn raise_level(videos: u64) {
    let mut catalog = Catalog::from_records(library::records_without_folders(videos));
    let command = testkit::commands::raise_level(catalog.level().next());
    let stamp = Stamp::new(1, catalog.at());

    let start = Instant::now();
    catalog
        .apply(stamp, command)
        .reply
        .expect("no node has to agree");
    let elapsed_ms = start.elapsed().as_millis();

    let folders = catalog.project_folders().count();
    println!("{videos} videos: format level raised in {elapsed_ms} ms, with {folders} folders");
}

fn write_data_folder(folder: &Path, videos: u64) -> anyhow::Result<()> {
    let node = NodeId(1);
    let mut backup = Backup::of(&Handle::in_memory(node));
    backup.catalog = Catalog::from_records(library::records(videos, reel));
    Ok(backup.found(&Options::new(
        folder,
        node,
        Arc::new(node_base::runtime::now),
    ))?)
}

fn load(videos: u64, name: fn(u64) -> String) -> Catalog {
    let catalog = Catalog::from_records(library::records(videos, name));
    let start = Instant::now();
    let copy = catalog.clone();
    let copied = start.elapsed().as_micros();
    drop(copy);
    println!("{videos} videos: copied for a snapshot in {copied} µs");
    println!("A page of 50, in microseconds:");
    println!("{:24} {:24} {:>8} {:>8}", "order", "filter", "p50", "p99");
    catalog
}

/// Benchmarks filters on common attributes: every 20th video has one tag, every third has another,
/// and all probed videos have the same frame rate.
fn narrow(catalog: &Catalog, order: VideoOrder) {
    let tags = |tags: &[&str]| tags.iter().map(|tag| (*tag).to_owned()).collect();
    let filters = [
        ("day 7", tags(&["day 7"]), None),
        (
            "day 7, b-roll, 25 fps",
            tags(&["day 7", "b-roll"]),
            FrameRate::new(25, 1),
        ),
        ("b-roll", tags(&["b-roll"]), None),
    ];
    for (name, tags, rate) in filters {
        let query = VideoQuery {
            tags,
            rate,
            ..VideoQuery::default()
        };
        report(catalog, order, &query, name, SEARCHES);
    }
}

fn search(catalog: &Catalog, order: VideoOrder, texts: &[&str]) {
    for text in texts {
        for status in [None, Some(Status::Ready), Some(Status::Failed)] {
            let name = status.map_or("", Status::as_str);
            let filter = format!("\"{text}\" {name}");
            let query = VideoQuery {
                status,
                text: Some((*text).to_owned()),
                ..VideoQuery::default()
            };
            report(catalog, order, &query, &filter, SEARCHES);
        }
    }
}

fn report(catalog: &Catalog, order: VideoOrder, query: &VideoQuery, filter: &str, rounds: usize) {
    let all: Vec<_> = catalog.videos().collect();
    let mut random = 7_u64;
    let mut times: Vec<u128> = (0..rounds)
        .map(|_| {
            random = random
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            let index = usize::try_from(random >> 33).unwrap_or(0) % all.len();
            let from = all[index];
            let key = match order {
                VideoOrder::CreatedAt | VideoOrder::CreatedAtDescending => {
                    from.created_at.as_millis().to_string()
                }
                VideoOrder::Filename | VideoOrder::FilenameDescending => {
                    from.filename.to_lowercase()
                }
                VideoOrder::Timecode | VideoOrder::TimecodeDescending => {
                    from.timecode_ms().to_string()
                }
                VideoOrder::Shot | VideoOrder::ShotDescending => {
                    from.shot_at().as_millis().to_string()
                }
                VideoOrder::Size | VideoOrder::SizeDescending => from.media_bytes().to_string(),
                VideoOrder::Length | VideoOrder::LengthDescending => {
                    let probe = from.probe.as_deref();
                    probe
                        .map_or(0, |probe| probe.video.duration_ns / 1_000_000)
                        .to_string()
                }
            };
            let query = VideoQuery {
                order,
                after: Some(VideoCursor { key, id: from.id }),
                limit: 50,
                ..query.clone()
            };
            let start = Instant::now();
            let page = catalog.page_of_videos(&query);
            let micros = start.elapsed().as_micros();
            std::hint::black_box(page);
            micros
        })
        .collect();
    times.sort_unstable();
    let at = |percent: usize| times[(times.len() * percent / 100).min(times.len() - 1)];
    let order = format!("{order:?}");
    println!("{order:24} {filter:24} {:8} {:8}", at(50), at(99));
}
