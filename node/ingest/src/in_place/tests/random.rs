//! Applies random file operations to a storage, and checks that no comment is separated from its
//! footage.

use super::identity::{mp4, with_xmp};
use super::*;

const OPERATIONS: usize = 16;
const PATHS: [&str; 6] = [
    "a.mp4",
    "b.mp4",
    "Day 1/a.mp4",
    "Day 1/c.mp4",
    "Day 2/a.mp4",
    "#recycle/a.mp4",
];
/// Few enough that the same footage often returns after it was deleted or replaced.
const RECORDINGS: u8 = 4;

struct Scenario {
    studio: Studio,
    random: blake3::OutputReader,
    /// The footage in each file.
    files: BTreeMap<&'static str, u8>,
    /// The footage that each commented video showed when it got its comment.
    comments: Vec<(VideoId, u8)>,
    /// The seed and the operations so far, for the failure message.
    log: String,
}

impl Scenario {
    fn below(&mut self, limit: u8) -> u8 {
        let mut byte = [0];
        self.random.fill(&mut byte);
        byte[0] % limit
    }

    fn pick(&mut self) -> &'static str {
        PATHS[usize::from(self.below(6))]
    }

    fn change_files(&mut self) {
        let (from, to, operation) = (self.pick(), self.pick(), self.below(9));
        let other = self.below(RECORDINGS);
        self.log = format!("{}\n{operation}: {from}, {to}, {other}", self.log);
        let Some(footage) = self.files.get(from).copied().filter(|_| operation > 0) else {
            self.studio.put(from, &mp4(other, "take"));
            self.files.insert(from, other);
            return;
        };
        let content = fs::read(self.studio.path(from)).unwrap();
        match operation {
            1 => {
                self.studio.remove(from);
                self.files.remove(from);
            }
            2 => self.studio.put(from, &with_xmp(&content)),
            3 => self
                .studio
                .put(from, &mp4(footage, &"x".repeat(usize::from(other) + 2))),
            // A copy, or a touch if both paths are equal.
            4 | 5 => {
                self.studio.put(to, &content);
                self.files.insert(to, footage);
            }
            // A copy that preserves the modification time.
            6 => {
                let modified = self
                    .studio
                    .path(from)
                    .metadata()
                    .unwrap()
                    .modified()
                    .unwrap();
                self.studio.put(to, &content);
                let file = fs::File::options().append(true).open(self.studio.path(to));
                file.unwrap().set_modified(modified).unwrap();
                self.files.insert(to, footage);
            }
            7 if from != to && self.files.contains_key(to) => {
                self.studio.rename(from, "swap");
                self.studio.rename(to, from);
                self.studio.rename("swap", to);
                let swapped = self.files.insert(to, footage).unwrap();
                self.files.insert(from, swapped);
            }
            _ => {
                self.studio.rename(from, to);
                self.files.remove(from);
                self.files.insert(to, footage);
            }
        }
    }

    async fn settle_and_check(&mut self) {
        self.studio.sync().await;
        self.log.push_str("\nsettled");
        let log = &self.log;
        let mut listed = self.files.clone();
        listed.retain(|path, _| !path.starts_with('#'));
        for (video, footage) in &self.comments {
            let shown = self.studio.file_of(*video);
            let shown = shown.map(|path| listed.get(path.as_str()).copied());
            let exists = listed.values().any(|other| other == footage);
            assert_eq!(shown, exists.then_some(Some(*footage)), "{log}");
        }
        for path in listed.keys() {
            assert!(
                matches!(self.studio.at(path), Some((_, None))),
                "{path}: {log}"
            );
            let hash = BlobHash::of(&fs::read(self.studio.path(path)).unwrap());
            assert_eq!(self.studio.video(path).blob, Some(hash), "{path}: {log}");
        }
        let path = self.pick();
        if let Some(footage) = listed.get(path) {
            let video = self.studio.comment(path).await;
            self.comments.push((video, *footage));
            self.log = format!("{}\ncommented on {path}", self.log);
        }
    }
}

#[tokio::test]
async fn no_comment_is_ever_separated_from_its_footage() {
    let is_long_run = std::env::var_os("REELMESH_ALL_CASES").is_some();
    let seeds: u64 = if is_long_run { 80 } else { 16 };
    let mut comments = 0;
    for seed in 0..seeds {
        let mut scenario = Scenario {
            studio: Studio::new().await,
            random: blake3::Hasher::new()
                .update(&seed.to_be_bytes())
                .finalize_xof(),
            files: BTreeMap::new(),
            comments: Vec::new(),
            log: format!("seed {seed}"),
        };
        // An empty folder counts as unmounted.
        scenario.studio.write("notes.bin", "not a video");
        for _ in 0..OPERATIONS {
            scenario.change_files();
            match scenario.below(4) {
                0 => {}
                1 => {
                    scenario.studio.scan().await;
                    scenario.log.push_str("\nscanned");
                }
                _ => scenario.settle_and_check().await,
            }
        }
        scenario.settle_and_check().await;
        comments += scenario.comments.len() as u64;
    }
    assert!(comments > seeds, "only {comments} comments were checked");
}
