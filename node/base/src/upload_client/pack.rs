//! Presents the files of an image sequence as one tar file, without copying them.
//!
//! A file is open only while a part of it is read, so a pack can have any number of them.

use std::fs::{File, Metadata};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use protocol::id::VideoId;
use protocol::sequence::{FILE_MAX_BYTES, pack};

use super::Error;
use crate::platform::FileExt as _;

/// A pack whose bytes are read from the files of its frames.
#[derive(Debug)]
pub struct Pack {
    members: Vec<Member>,
    size_bytes: u64,
}

#[derive(Debug)]
struct Member {
    path: PathBuf,
    modified: SystemTime,
    /// Offset of its header in the pack.
    start: u64,
    /// Where its contents are in the pack.
    data: Range<u64>,
}

impl Pack {
    /// Records the size and modification time of each file. Blocks on the disk.
    pub fn new(files: &[PathBuf]) -> Result<Self, Error> {
        let (mut members, mut start) = (Vec::new(), 0);
        for path in files {
            let metadata = path.metadata().map_err(Error::reading(path))?;
            let refuse = |why: String| Err(Error::reading(path)(io::Error::other(why)));
            if !metadata.is_file() {
                return refuse("not a regular file".to_owned());
            }
            if metadata.len() > FILE_MAX_BYTES {
                return refuse(format!(
                    "a frame can have at most {} GiB",
                    FILE_MAX_BYTES >> 30
                ));
            }
            let mut member = Member {
                path: path.clone(),
                modified: modified(&metadata),
                start,
                data: 0..metadata.len(),
            };
            let offset = start + member.header().len() as u64;
            member.data = offset..offset + metadata.len();
            start = member.data.end + pack::padding(metadata.len()).len() as u64;
            members.push(member);
        }
        let size_bytes = start + pack::END.len() as u64;
        Ok(Self {
            members,
            size_bytes,
        })
    }

    pub const fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Names the pack after its first file.
    pub fn filename(&self) -> String {
        let first = self.members.first().map(Member::name);
        format!("{}.tar", first.unwrap_or_default())
    }

    /// Identifies the upload. It changes if any file does.
    pub fn fingerprint(&self, sequence: VideoId) -> String {
        let mut hasher = blake3::Hasher::new();
        for member in &self.members {
            let modified = member.modified.duration_since(UNIX_EPOCH);
            hasher.update(&member.header());
            hasher.update(&modified.unwrap_or_default().as_nanos().to_le_bytes());
        }
        format!("{sequence} {}", hasher.finalize())
    }

    /// Fills `buffer` from `offset`. Blocks on the disk.
    pub fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> Result<(), Error> {
        // The padding and the end of the archive are zeros.
        buffer.fill(0);
        let requested = offset..offset + buffer.len() as u64;
        let first = self.members.partition_point(|it| it.data.end <= offset);
        let members = self.members[first..].iter();
        for member in members.take_while(|it| it.start < requested.end) {
            if let Some((to, from)) = overlap(&requested, &(member.start..member.data.start)) {
                let from = usize::try_from(from).expect("within a header");
                let part = &mut buffer[to];
                part.copy_from_slice(&member.header()[from..from + part.len()]);
            }
            if let Some((to, from)) = overlap(&requested, &member.data) {
                member.read_exact_at(&mut buffer[to], from)?;
            }
        }
        Ok(())
    }

    /// Fails if a file has changed since the pack was created. Blocks on the disk.
    pub fn check_unchanged(&self) -> Result<(), Error> {
        self.members
            .iter()
            .try_for_each(|it| it.check_unchanged(it.path.metadata()))
    }
}

impl Member {
    fn name(&self) -> String {
        let name = self.path.file_name().unwrap_or_default();
        name.to_string_lossy().into_owned()
    }

    const fn size_bytes(&self) -> u64 {
        self.data.end - self.data.start
    }

    fn header(&self) -> Vec<u8> {
        let modified = self.modified.duration_since(UNIX_EPOCH).unwrap_or_default();
        let modified_s = i64::try_from(modified.as_secs()).unwrap_or(0);
        pack::header(&self.name(), self.size_bytes(), modified_s)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> Result<(), Error> {
        let file = File::open(&self.path).map_err(Error::reading(&self.path))?;
        let read = file.read_exact_at(buffer, offset);
        self.check_unchanged(file.metadata())?;
        read.map_err(Error::reading(&self.path))
    }

    fn check_unchanged(&self, metadata: io::Result<Metadata>) -> Result<(), Error> {
        let metadata = metadata.map_err(Error::reading(&self.path))?;
        if (metadata.len(), modified(&metadata)) == (self.size_bytes(), self.modified) {
            Ok(())
        } else {
            Err(Error::Changed(self.path.clone()))
        }
    }
}

impl Error {
    pub(super) fn reading(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Read {
            path: path.to_owned(),
            source,
        }
    }
}

fn modified(metadata: &Metadata) -> SystemTime {
    metadata.modified().unwrap_or(UNIX_EPOCH)
}

/// The bytes that two ranges share: as a range within `requested`, and as an offset within `part`.
fn overlap(requested: &Range<u64>, part: &Range<u64>) -> Option<(Range<usize>, u64)> {
    let (start, end) = (requested.start.max(part.start), requested.end.min(part.end));
    let within = |at: u64| usize::try_from(at - requested.start).expect("within a buffer");
    (start < end).then(|| (within(start)..within(end), start - part.start))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(dir: &Path, sizes: &[usize]) -> Vec<PathBuf> {
        let write = |(size, number): (&usize, u8)| {
            let path = dir.join(format!("größe.{number}.exr"));
            std::fs::write(&path, vec![number; *size]).expect("the folder exists");
            path
        };
        sizes.iter().zip(1..).map(write).collect()
    }

    #[test]
    fn reads_of_any_length_give_the_same_archive() {
        let dir = tempfile::tempdir().unwrap();
        let sizes = [700, 0, 512, 1];
        let source = Pack::new(&files(dir.path(), &sizes)).unwrap();
        let read = |length: usize| {
            let mut bytes = vec![9; usize::try_from(source.size_bytes()).unwrap()];
            for (part, offset) in bytes.chunks_mut(length).zip((0..).step_by(length)) {
                source.read_exact_at(part, offset).unwrap();
            }
            bytes
        };
        let whole = read(1 << 20);
        for length in [7, 512, 1000] {
            assert!(read(length) == whole, "{length}");
        }
        let number_of = |name: &str| name.split('.').nth(1)?.parse().ok();
        let members = pack::index(&whole[..], number_of).unwrap().members;
        assert_eq!(members.len(), sizes.len());
        for ((member, size), number) in members.iter().zip(sizes).zip(1..) {
            assert_eq!(member.hash, protocol::id::BlobHash::of(&vec![number; size]));
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn gnu_tar_reads_our_packs_and_we_read_its_formats() {
        let dir = tempfile::tempdir().unwrap();
        let tar = |arguments: &[&str]| {
            let mut command = std::process::Command::new("tar");
            let output = command.args(arguments).current_dir(&dir).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            output.stdout
        };
        let (long, shot) = (
            format!("{}é.1.exr", "a".repeat(150)),
            dir.path().join("shot"),
        );
        std::fs::write(dir.path().join(&long), [1; 600]).unwrap();
        let source = Pack::new(&[dir.path().join(&long)]).unwrap();
        let mut ours = vec![0; usize::try_from(source.size_bytes()).unwrap()];
        source.read_exact_at(&mut ours, 0).unwrap();
        std::fs::write(dir.path().join("ours.tar"), ours).unwrap();
        std::fs::create_dir(&shot).unwrap();
        tar(&["xf", "ours.tar", "-C", "shot"]);

        std::fs::hard_link(shot.join(long), shot.join("b.3.exr")).unwrap();
        std::fs::write(shot.join("render.log"), "done").unwrap();
        let hash = protocol::id::BlobHash::of(&[1; 600]);
        for format in ["--format=gnu", "--format=pax"] {
            let theirs = tar(&["cf", "-", format, "./shot"]);
            let number_of = |name: &str| name.split('.').nth(1)?.parse().ok();
            let index = pack::index(&theirs[..], number_of).unwrap();
            let frames: Vec<_> = index
                .members
                .iter()
                .map(|it| (it.number, it.hash))
                .collect();
            assert_eq!(frames, [(1, hash), (3, hash)], "{format}");
            assert_eq!(index.ignored.example.as_deref(), Some("render.log"));
        }
    }

    #[test]
    fn a_file_that_changes_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let paths = files(dir.path(), &[10, 10]);
        let source = Pack::new(&paths).unwrap();
        std::fs::write(&paths[1], b"short").unwrap();
        let mut bytes = vec![0; usize::try_from(source.size_bytes()).unwrap()];
        for result in [
            source.read_exact_at(&mut bytes, 0),
            source.check_unchanged(),
        ] {
            assert!(matches!(result, Err(Error::Changed(path)) if path == paths[1]));
        }
    }
}
