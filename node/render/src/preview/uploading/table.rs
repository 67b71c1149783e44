//! The early renders on this node: their finished pieces and their playlists.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use catalog::Catalog;
use catalog::render::generation::Generation;
use node_storage::playlists::{self, Building};
use node_storage::renditions::as_served;
use protocol::id::VideoId;
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::worker::{LadderTask, PROGRESS_FILE_SUFFIX};

use crate::preview::rendering;

/// Early renders by video.
pub type Table = Arc<BTreeMap<VideoId, Arc<EarlyRender>>>;

/// A video whose first pieces are rendered before its upload is complete.
#[derive(Debug, Clone)]
pub struct EarlyRender {
    /// The result of probing the partial file.
    pub probe: Arc<Probe>,
    /// The generation as the catalogue would plan it.
    pub generation: Arc<Generation>,
    pub(super) folder: PathBuf,
    /// Finished pieces in order, without gaps.
    pub(super) pieces: Vec<Arc<Piece>>,
    /// The piece that is being rendered.
    pub(super) next: Option<Arc<LadderTask>>,
}

/// A finished piece, with its files in a separate folder.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) task: LadderTask,
    pub(super) folder: PathBuf,
    pub(super) manifest: Manifest,
}

/// Whether a piece was rendered already.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    At(PathBuf),
    UnderWay,
    Nothing,
}

impl EarlyRender {
    /// Whether any piece is playable.
    pub fn plays(&self) -> bool {
        !self.pieces.is_empty()
    }

    /// Number of playable frames.
    fn frames(&self) -> u64 {
        let last = self.pieces.last();
        last.map_or(0, |piece| piece.task.frames.end)
    }

    /// Whether the published part of the video is at least as long as this render.
    pub fn is_overtaken(&self, catalog: &Catalog) -> bool {
        let video = catalog.video(self.generation.video);
        let playing = video.and_then(|video| video.published.or(video.building));
        let Some(playing) = playing.and_then(|id| catalog.generation(id)) else {
            return false;
        };
        let playable = playlists::playable(&as_served(catalog, playing)).into_iter();
        let ends = playable.filter_map(|unit| match unit {
            Unit::Piece(number) => playing.pieces.get(usize::try_from(number).ok()?),
            _ => None,
        });
        ends.map(|piece| piece.end).max() >= Some(self.frames().max(1))
    }

    pub(super) fn find(&self, task: &LadderTask) -> Found {
        let mut pieces = self.pieces.iter();
        if let Some(piece) = pieces.find(|piece| is_same(&piece.task, task)) {
            return Found::At(piece.folder.clone());
        }
        match &self.next {
            Some(next) if is_same(next, task) => Found::UnderWay,
            _ => Found::Nothing,
        }
    }

    /// The playlists by name. Does blocking disk IO.
    ///
    /// # Errors
    /// The files are missing or inconsistent.
    pub fn playlists(&self) -> io::Result<BTreeMap<String, String>> {
        let pieces = (0..).zip(&self.pieces);
        let pieces = pieces.map(|(number, piece)| (Unit::Piece(number), piece.manifest.clone()));
        let mut manifests: BTreeMap<Unit, Manifest> = pieces.collect();
        let tracks = rendering::tracks(&self.audio())?;
        if !tracks.is_empty() {
            let audio = Manifest {
                tracks,
                ..Manifest::default()
            };
            manifests.insert(Unit::Audio(0), audio);
        }
        let building = Building {
            source_kbps: self.probe.web.kbps,
        };
        let texts = playlists::growing(&self.generation, &manifests, building);
        Ok(texts.map_err(io::Error::other)?.into_iter().collect())
    }

    /// Path of a video or audio file. `name` must already be validated.
    pub fn file(&self, name: &str) -> Option<PathBuf> {
        let is_there = |folder: &Path| Some(folder.join(name)).filter(|path| path.is_file());
        let mut pieces = self.pieces.iter();
        let piece = pieces.find_map(|piece| {
            let mut objects = piece.manifest.objects();
            let has = objects.any(|object| object.name == name);
            has.then(|| is_there(&piece.folder)).flatten()
        });
        piece.or_else(|| is_there(&self.audio()).filter(|_| !name.ends_with(PROGRESS_FILE_SUFFIX)))
    }

    pub(super) fn audio(&self) -> PathBuf {
        self.folder.join("sound")
    }
}

/// Whether both tasks produce the same frames, regardless of threads and urgency. Other metadata
/// is ignored, because the complete file can reveal more of it than the partial file.
fn is_same(one: &LadderTask, other: &LadderTask) -> bool {
    let bare = |task: &LadderTask| LadderTask {
        probe: Probe {
            video: task.probe.video.clone(),
            container: task.probe.container.clone(),
            ..one.probe.clone()
        },
        threads: 0,
        urgency: one.urgency,
        ..task.clone()
    };
    bare(one) == bare(other)
}

/// Hard-links the files of a finished piece into `to`. Does blocking disk IO.
pub(super) fn link_files(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir_all(&target)?;
            link_files(&entry.path(), &target)?;
        } else {
            fs::hard_link(entry.path(), target)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use catalog::render::budget::Budget;
    use protocol::id::GenerationId;
    use protocol::media::probe::SourceTimecode;
    use protocol::time::Timestamp;
    use protocol::worker::Urgency;
    use testkit::probe::ProbeBuilder;

    use super::*;
    use crate::task::{self, Resources};

    fn probe() -> Probe {
        ProbeBuilder::new(1280, 720, 1500)
            .container("mov")
            .random_access(true)
            .build()
    }

    #[test]
    fn a_piece_is_reused_for_a_task_with_the_same_frames() {
        let at = Timestamp::from_millis(1);
        let (id, video) = (GenerationId::derived(at, 1, 0), VideoId::derived(at, 1, 0));
        let plan = |probe: &Probe| Catalog::default().plan(id, video, at, probe).unwrap();
        let piece = |probe: &Probe, number, threads| {
            let resources = Resources::with_x264(Budget {
                threads,
                ..Budget::SMALLEST
            });
            // The urgency differs between the upload and the job, as the threads do.
            let first = if threads == 1 {
                Urgency::Opening
            } else {
                Urgency::Prefetch
            };
            task::ladder(probe, &plan(probe), number, first, &resources).unwrap()
        };
        let early = EarlyRender {
            probe: Arc::new(probe()),
            generation: Arc::new(plan(&probe())),
            folder: PathBuf::from("/early"),
            pieces: vec![Arc::new(Piece {
                task: piece(&probe(), 0, 1),
                folder: PathBuf::from("/early/piece-0000"),
                manifest: Manifest::default(),
            })],
            next: Some(Arc::new(piece(&probe(), 1, 1))),
        };
        // The timecode was at the end of the file.
        let whole = Probe {
            timecode: Some(SourceTimecode {
                text: "01:00:00:00".to_owned(),
                drop_frame: false,
                source: "tmcd".to_owned(),
            }),
            ..probe()
        };
        let found = early.find(&piece(&whole, 0, 8));
        assert_eq!(found, Found::At(PathBuf::from("/early/piece-0000")));
        assert_eq!(early.find(&piece(&whole, 1, 8)), Found::UnderWay);
        assert_eq!(early.find(&piece(&whole, 2, 8)), Found::Nothing);
        let mut other = whole;
        other.video.rotation = 90;
        assert_eq!(early.find(&piece(&other, 0, 8)), Found::Nothing);
    }
}
