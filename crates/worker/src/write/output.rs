//! Writes the output files of a job.
//!
//! Files get names that contain their hash, and are then listed in the manifest. The node that
//! keeps the result syncs it to disk.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::BlobHash;
use protocol::media::manifest::{Manifest, Object, Segment, Track, TrackKind};
use protocol::worker::PROGRESS_FILE_SUFFIX;

use crate::source::original::is_arriving;
use crate::write::captions::Captions;
use crate::write::cmaf::{self, Sample};

/// Minimum interval between updates of the segment list, which is slow to write for a long video.
const LIST_EVERY: Duration = Duration::from_secs(1);

/// Output folder of a job, or a subfolder of it.
#[derive(Debug, Clone)]
pub(crate) struct Output {
    folder: PathBuf,
}

/// A file that is written incrementally. See [`Output::stream`].
#[derive(Debug)]
pub(crate) struct Stream {
    path: PathBuf,
    file: File,
    hasher: blake3::Hasher,
    size_bytes: u64,
}

/// Writes a CMAF track. Only the open segment is kept in memory.
#[derive(Debug)]
pub(crate) struct TrackWriter {
    output: Output,
    name: String,
    timescale: u32,
    init: Option<Object>,
    segments: Vec<Segment>,
    /// Number of segments that already exist. Their samples are skipped.
    begun: u64,
    open: Option<OpenSegment>,
    /// `mfhd` counts fragments from 1 (ISO/IEC 14496-12, 8.8.5).
    fragments: u32,
    captions: Captions,
    listed_at: Option<Instant>,
}

#[derive(Debug)]
struct OpenSegment {
    number: u64,
    bytes: Vec<u8>,
    duration: u64,
    frames: u32,
}

impl Output {
    pub(crate) fn new(folder: &str) -> Self {
        Self {
            folder: PathBuf::from(folder),
        }
    }

    /// Calls `access` with the path of `name`.
    fn at<T>(&self, name: &str, access: impl FnOnce(&Path) -> io::Result<T>) -> Result<T, Failure> {
        let path = self.folder.join(name);
        access(&path).map_err(|error| disk_error(&path, &error))
    }

    /// Replaces the file `name` atomically.
    fn write_json(&self, name: &str, value: &impl serde::Serialize) -> Result<(), Failure> {
        let text = serde_json::to_vec(value).map_err(|error| internal(&error.to_string()))?;
        self.at(name, |path| {
            let temp = path.with_extension("tmp");
            fs::write(&temp, text)?;
            fs::rename(&temp, path)
        })
    }

    /// Writes `bytes` as `{stem}-{h16}.{extension}`, where `h16` is 16 hex digits of the content
    /// hash. `stem` can contain `/`.
    pub(crate) fn write(
        &self,
        stem: &str,
        extension: &str,
        bytes: &[u8],
    ) -> Result<Object, Failure> {
        let blake3 = BlobHash::of(bytes);
        let name = format!("{stem}-{}.{extension}", blake3.short());
        self.at(&name, |path| {
            path.parent().map(fs::create_dir_all).transpose()?;
            fs::write(path, bytes)
        })?;
        Ok(Object {
            name,
            size_bytes: bytes.len() as u64,
            blake3,
        })
    }

    /// Writes a file that the node reads, and the manifest does not list.
    pub(crate) fn write_unlisted(&self, name: &str, bytes: &[u8]) -> Result<(), Failure> {
        self.at(name, |path| fs::write(path, bytes))
    }

    /// Writes the segment list of `track`, so that it can be played before the task is done.
    pub(crate) fn list(&self, track: &Track) -> Result<(), Failure> {
        self.write_json(&list_name(track), track)
    }

    /// Creates a subfolder for temporary files, which the manifest does not list.
    pub(crate) fn subfolder(&self, name: &str) -> Result<Self, Failure> {
        let folder = self.folder.join(name);
        fs::create_dir_all(&folder).map_err(|error| disk_error(&folder, &error))?;
        Ok(Self { folder })
    }

    /// Removes the folder and its contents.
    pub(crate) fn remove(&self) -> Result<(), Failure> {
        fs::remove_dir_all(&self.folder).map_err(|error| disk_error(&self.folder, &error))
    }

    /// Removes the folder's contents.
    pub(crate) fn clear(&self) -> Result<(), Failure> {
        let cleared = fs::read_dir(&self.folder).and_then(|mut entries| {
            entries.try_for_each(|entry| match entry?.path() {
                path if path.is_dir() => fs::remove_dir_all(path),
                path => fs::remove_file(path),
            })
        });
        cleared.map_err(|error| disk_error(&self.folder, &error))
    }

    /// Path of a written file.
    pub(crate) fn path(&self, object: &Object) -> String {
        let path = self.folder.join(&object.name);
        path.to_string_lossy().into_owned()
    }

    /// Reads a written file that fits into memory.
    pub(crate) fn read(&self, object: &Object) -> Result<Vec<u8>, Failure> {
        self.at(&object.name, |path| fs::read(path))
    }

    /// Creates a file that is too large for memory; [`Stream::finish`] names it.
    pub(crate) fn stream(&self) -> Result<Stream, Failure> {
        let path = self.folder.join("stream.tmp");
        let file = File::create(&path).map_err(|error| disk_error(&path, &error))?;
        Ok(Stream {
            path,
            file,
            hasher: blake3::Hasher::new(),
            size_bytes: 0,
        })
    }

    /// Opens a written file for reading.
    pub(crate) fn open(&self, object: &Object) -> Result<File, Failure> {
        self.at(&object.name, |path| File::open(path))
    }

    /// Writes the manifest.
    pub(crate) fn finish(&self, manifest: &Manifest) -> Result<(), Failure> {
        self.write_json(Manifest::FILE_NAME, manifest)?;

        // The segment lists go last, so that players always find either them or the manifest. They are
        // still needed while the input file is arriving.
        for name in manifest.tracks.iter().map(list_name) {
            if !is_arriving() && self.folder.join(&name).exists() {
                self.at(&name, |path| fs::remove_file(path))?;
            }
        }
        Ok(())
    }
}

impl TrackWriter {
    pub(crate) fn new(output: Output, name: String, timescale: u32) -> Self {
        Self {
            output,
            name,
            timescale,
            init: None,
            segments: Vec::new(),
            begun: 0,
            open: None,
            fragments: 0,
            captions: Captions::default(),
            listed_at: None,
        }
    }

    /// Continues `track`, whose first segments have already been written.
    pub(crate) fn continue_from(&mut self, track: &Track) {
        self.init = Some(track.init.clone());
        self.segments.clone_from(&track.segments);
        self.begun = track.segments.len() as u64;
    }

    /// Adds the closed captions found in this track to `captions`, under the name of the track.
    pub(crate) fn collect_captions(&self, captions: &mut BTreeMap<String, Vec<String>>) {
        let names = self.captions.names();
        if !names.is_empty() {
            captions.insert(self.name.clone(), names);
        }
    }

    /// Writes the init segment. Must be called first.
    pub(crate) fn init(&mut self, media: &cmaf::Media<'_>) -> Result<(), Failure> {
        let bytes =
            cmaf::init_segment(self.timescale, media).map_err(|error| cmaf_error(&error))?;
        let stem = format!("{}/init", self.name);
        let init = self.output.write(&stem, "mp4", &bytes)?;
        let before = self.init.replace(init.clone());
        if let Some(before) = before.filter(|before| *before != init) {
            // The init segment changed, so the existing segments are incompatible and must be
            // rewritten.
            let segments = std::mem::take(&mut self.segments).into_iter();
            for object in segments.map(|segment| segment.object).chain([before]) {
                self.output.at(&object.name, |path| fs::remove_file(path))?;
            }
            self.begun = 0;
        }
        Ok(())
    }

    /// Appends `samples`, which end at tick `end`, to segment `number` as one fragment.
    pub(crate) fn fragment(
        &mut self,
        number: u64,
        samples: &[Sample],
        end: u64,
    ) -> Result<(), Failure> {
        if self.open.as_ref().is_some_and(|open| open.number != number) {
            self.close()?;
        }
        if self.segments.is_empty() && self.open.is_none() {
            // A later piece of a track continues the numbering of the piece before it.
            self.fragments = u32::try_from(number).unwrap_or_default();
        }
        self.fragments = self.fragments.wrapping_add(1);
        for sample in samples {
            self.captions.scan(&sample.data);
        }
        if number < self.begun {
            return Ok(());
        }
        let open = match &mut self.open {
            Some(open) => open,
            none => none.insert(OpenSegment {
                number,
                bytes: cmaf::segment_start().map_err(|error| cmaf_error(&error))?,
                duration: 0,
                frames: 0,
            }),
        };
        open.duration += cmaf::append_fragment(&mut open.bytes, self.fragments, samples, end)
            .map_err(|error| cmaf_error(&error))?;
        open.frames += u32::try_from(samples.len()).unwrap_or(u32::MAX);
        Ok(())
    }

    /// Lists the finished segments, so that they can be played before the track is done.
    pub(crate) fn list(&mut self, kind: &TrackKind, codec: &str) -> Result<(), Failure> {
        let is_due = self.listed_at.is_none_or(|at| at.elapsed() >= LIST_EVERY);
        let Some(init) = self.init.as_ref().filter(|_| is_due) else {
            return Ok(());
        };
        if self.segments.is_empty() {
            return Ok(());
        }
        self.listed_at = Some(Instant::now());
        let track = Track {
            name: self.name.clone(),
            kind: kind.clone(),
            codec: codec.to_owned(),
            timescale: self.timescale,
            init: init.clone(),
            segments: self.segments.clone(),
        };
        self.output.list(&track)
    }

    /// Like [`Self::list`], but first closes the last segment so that it is included.
    pub(crate) fn list_all(&mut self, kind: &TrackKind, codec: &str) -> Result<(), Failure> {
        self.close()?;
        self.listed_at = None;
        self.list(kind, codec)
    }

    /// Closes the last segment and returns the track for the manifest.
    pub(crate) fn finish(mut self, kind: TrackKind, codec: String) -> Result<Track, Failure> {
        self.close()?;
        let init = self
            .init
            .ok_or_else(|| internal("a track has no init segment"))?;
        Ok(Track {
            name: self.name,
            kind,
            codec,
            timescale: self.timescale,
            init,
            segments: self.segments,
        })
    }

    fn close(&mut self) -> Result<(), Failure> {
        let Some(open) = self.open.take() else {
            return Ok(());
        };
        let stem = format!("{}/{:06}", self.name, open.number);
        let object = self.output.write(&stem, "m4s", &open.bytes)?;
        self.segments.push(Segment {
            object,
            duration: open.duration,
            frames: open.frames,
            keys: Vec::new(),
        });
        Ok(())
    }
}

impl Stream {
    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.hasher.update(bytes);
        self.size_bytes += bytes.len() as u64;
        self.file
            .write_all(bytes)
            .map_err(|error| disk_error(&self.path, &error))
    }

    /// Finishes the file and names it `{stem}-{h16}.{extension}`, where `h16` is 16 hex digits of
    /// the content hash.
    pub(crate) fn finish(self, stem: &str, extension: &str) -> Result<Object, Failure> {
        let blake3 = BlobHash::from(self.hasher.finalize());
        let name = format!("{stem}-{}.{extension}", blake3.short());
        fs::rename(&self.path, self.path.with_file_name(&name))
            .map_err(|error| disk_error(&self.path, &error))?;
        Ok(Object {
            name,
            size_bytes: self.size_bytes,
            blake3,
        })
    }
}

fn list_name(track: &Track) -> String {
    format!("{}{PROGRESS_FILE_SUFFIX}", track.name)
}

fn disk_error(path: &Path, error: &io::Error) -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::OutputNotWritten,
        "The node could not write the rendered files. Check its disk.",
        format!("{}: {error}", path.display()),
    )
}

fn cmaf_error(error: &cmaf::Error) -> Failure {
    internal(&error.to_string())
}

fn internal(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Internal,
        FailureCode::TrackNotWritten,
        "The rendered media could not be packaged. This is a bug in Reelmesh.",
        detail,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_contain_the_hash_and_the_manifest_matches_the_files() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let output = Output::new(folder.path().to_str().expect("unicode"));
        let mut writer = TrackWriter::new(output.clone(), "audio".to_owned(), 48_000);
        writer
            .init(&cmaf::Media::Audio {
                channels: 2,
                sample_rate: 48_000,
                config: &[0x11, 0x90],
                kbps: 128,
                language: "und",
            })
            .expect("written");
        let sample = |pts| Sample {
            data: vec![1, 2, 3],
            pts,
            sync: true,
        };
        for (number, pts) in [(0, 0), (0, 1024), (1, 2048)] {
            writer
                .fragment(number, &[sample(pts)], pts + 1024)
                .expect("written");
        }
        let kind = TrackKind::Audio {
            channels: 2,
            sample_rate: 48_000,
            language: None,
            label: None,
        };
        let track = writer
            .finish(kind, "mp4a.40.2".to_owned())
            .expect("written");
        assert_eq!((track.frames(), track.duration()), (3, 3072));
        let manifest = Manifest {
            tracks: vec![track],
            ..Manifest::default()
        };
        output.finish(&manifest).expect("written");
        for object in manifest.objects() {
            let bytes = fs::read(folder.path().join(&object.name)).expect("there");
            assert_eq!(bytes.len() as u64, object.size_bytes);
            assert_eq!(BlobHash::of(&bytes), object.blake3);
            assert!(object.name.contains(&object.blake3.short()));
        }
        let text = fs::read(folder.path().join(Manifest::FILE_NAME)).expect("there");
        let read: Manifest = serde_json::from_slice(&text).expect("a manifest");
        assert_eq!(read, manifest);
    }
}
