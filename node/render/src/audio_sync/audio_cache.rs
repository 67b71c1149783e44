//! Decodes audio renditions for waveform comparison, and caches the result on disk.
//!
//! The cache matters because a shooting day has many recordings and videos to compare.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, bail};
use audio_sync::{BandAnalyser, Bands};
use catalog::render::generation::Generation;
use media::hls::{manifest, names, playlist};
use node_base::runtime::blocking;
use node_storage::origin;
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::worker::{Output, PCM_FILE, Task};

use crate::process::Launcher;

/// Bytes of encoded audio per worker run: about ten minutes.
const PART_BYTES: usize = 10 << 20;
/// Size limit of the disk cache. It holds 9 hours of decoded audio, whose frequency band analysis
/// takes 130 MB of memory.
const KEPT_BYTES: u64 = 1 << 30;
/// Maximum size of decoded audio to compare: eight hours.
const LONGEST_BYTES: u64 = 8 * 3600 * BYTES_PER_SECOND;
const BYTES_PER_SECOND: u64 = audio_sync::RATE as u64 * SAMPLE as u64;
/// Bytes per sample.
const SAMPLE: usize = 2;

// The worker must decode at the sample rate that the comparison expects.
const _: () = assert!(protocol::worker::PCM_SAMPLE_RATE == audio_sync::RATE);

/// Decodes audio, with an LRU cache of the results.
#[derive(Debug)]
pub(super) struct AudioCache {
    origin: origin::Handle,
    launcher: Launcher,
    folder: PathBuf,
    /// The cache entries, most recently used last. The audio is `None` if a video has none that is
    /// usable.
    known: VecDeque<(GenerationId, Option<Arc<DecodedAudio>>)>,
}

/// The decoded audio of a video or a recording.
#[derive(Debug)]
pub(super) struct DecodedAudio {
    pub(super) bands: Bands,
    file: PathBuf,
}

impl DecodedAudio {
    /// Reads a range of samples, scaled to between -1 and 1.
    pub(super) fn read(&self, samples: Range<u64>) -> io::Result<Vec<f32>> {
        let mut file = File::open(&self.file)?;
        file.seek(SeekFrom::Start(samples.start * SAMPLE as u64))?;
        let length = samples.end.saturating_sub(samples.start) * SAMPLE as u64;
        let mut bytes = Vec::new();
        file.take(length).read_to_end(&mut bytes)?;
        Ok(numbers(&bytes))
    }
}

impl Drop for DecodedAudio {
    fn drop(&mut self) {
        // Ignore errors: the folder is emptied at the next start anyway.
        drop(fs::remove_file(&self.file));
    }
}

impl AudioCache {
    pub(super) fn new(options: &crate::Options, origin: origin::Handle) -> Self {
        let folder = options.data_dir.join("scratch").join("sound");
        Self {
            origin,
            launcher: Launcher::new(options.process.clone()),
            // Make the path absolute, because workers run in a different working directory.
            folder: std::path::absolute(&folder).unwrap_or(folder),
            known: VecDeque::new(),
        }
    }

    /// The decoded audio of a generation. `None` if it has no audio or is too long.
    pub(super) async fn of(
        &mut self,
        generation: &Generation,
    ) -> anyhow::Result<Option<Arc<DecodedAudio>>> {
        let mut known = self.known.iter();
        if let Some(index) = known.position(|(id, _)| *id == generation.id) {
            let found = self.known.remove(index);
            self.known.extend(found.clone());
            return Ok(found.and_then(|(_, audio)| audio));
        }
        let audio = self.decode(generation).await?.map(Arc::new);
        self.known.push_back((generation.id, audio.clone()));
        self.forget_oldest();
        Ok(audio)
    }

    fn forget_oldest(&mut self) {
        let size = |(_, audio): &(_, Option<Arc<DecodedAudio>>)| {
            let samples = audio.as_ref().map_or(0, |audio| audio.bands.samples());
            samples * SAMPLE as u64
        };
        let mut kept: u64 = self.known.iter().map(size).sum();
        while kept > KEPT_BYTES {
            // A comparison that is still running keeps the file alive through its `Arc`.
            kept -= self.known.pop_front().as_ref().map_or(kept, size);
        }
    }

    async fn decode(&self, generation: &Generation) -> anyhow::Result<Option<DecodedAudio>> {
        let segments = self.segments(generation).await?;
        if segments.is_empty() {
            return Ok(None);
        }
        let folder = self.folder.clone();
        let file = folder.join(format!("{}.pcm", generation.id));
        blocking(move || fs::create_dir_all(folder))
            .await
            .context("cannot create a folder for decoded audio")?;
        let mut decoded = Decoded::new(file)?;
        let mut part = Vec::new();
        let mut segments = segments.into_iter().peekable();
        while let Some(name) = segments.next() {
            let key = names::key(generation.video, generation.id, &name);
            let bytes = self
                .origin
                .current()
                .get(&key, manifest::OBJECT_MAX_BYTES)
                .await?;
            part.extend_from_slice(&bytes);
            if part.len() < PART_BYTES && segments.peek().is_some() {
                continue;
            }
            let samples = self.decode_part(std::mem::take(&mut part)).await?;
            decoded = blocking(move || decoded.append(&samples)).await?;
            if decoded.size_bytes > LONGEST_BYTES {
                return Ok(None);
            }
        }
        Ok(Some(blocking(move || decoded.finish()).await))
    }

    /// Segment names of the first audio rendition, which players use by default.
    async fn segments(&self, generation: &Generation) -> anyhow::Result<Vec<String>> {
        let mut manifests = std::collections::BTreeMap::new();
        for unit in generation.units.keys().copied() {
            if matches!(unit, Unit::Audio(_)) {
                let name = names::unit_manifest(unit);
                let key = names::key(generation.video, generation.id, &name);
                let text = self.origin.current().get(&key, manifest::BYTES_MAX).await?;
                let read: Manifest = manifest::parse(unit, &text)?;
                manifests.insert(unit, read);
            }
        }
        let first = playlist::audio(&manifests).into_iter().next();
        let segments = first.into_iter().flatten().flat_map(|part| &part.segments);
        Ok(segments
            .map(|segment| segment.object.name.clone())
            .collect())
    }

    /// Runs a worker to decode some segments.
    async fn decode_part(&self, part: Vec<u8>) -> anyhow::Result<Vec<u8>> {
        let (input, output) = (self.folder.join("part.m4s"), self.folder.join("decoded"));
        let (written, folder) = (input.clone(), output.clone());
        let prepare = move || {
            fs::create_dir_all(folder)?;
            fs::write(written, part)
        };
        blocking(prepare)
            .await
            .context("cannot write an audio segment")?;

        let run = self.launcher.run_task(Task::DecodedAudio, &input, &output);
        let end = run.await;
        let decoded = blocking(move || {
            drop(fs::remove_file(input));
            read_up_to(&output.join(PCM_FILE), LONGEST_BYTES)
        });
        let decoded = decoded.await;

        let Output::DecodedAudio = end? else {
            bail!("the worker returned an unexpected result");
        };
        decoded.context("cannot read the decoded audio")
    }
}

/// A file of decoded audio that is still being written.
struct Decoded {
    path: PathBuf,
    file: File,
    listener: BandAnalyser,
    size_bytes: u64,
}

impl Decoded {
    fn new(path: PathBuf) -> io::Result<Self> {
        Ok(Self {
            file: File::create(&path)?,
            path,
            listener: BandAnalyser::new(),
            size_bytes: 0,
        })
    }

    fn append(mut self, samples: &[u8]) -> io::Result<Self> {
        self.file.write_all(samples)?;
        self.size_bytes += samples.len() as u64;
        self.listener.read(&numbers(samples));
        Ok(self)
    }

    fn finish(self) -> DecodedAudio {
        DecodedAudio {
            bands: self.listener.finish(),
            file: self.path,
        }
    }
}

fn read_up_to(path: &Path, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(most).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Converts 16-bit samples to floats between -1 and 1.
fn numbers(bytes: &[u8]) -> Vec<f32> {
    let (samples, _) = bytes.as_chunks::<SAMPLE>();
    let number = |sample: &[u8; SAMPLE]| f32::from(i16::from_le_bytes(*sample)) / 32_768.0;
    samples.iter().map(number).collect()
}
