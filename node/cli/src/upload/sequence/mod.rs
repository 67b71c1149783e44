//! Uploads image sequences: finds them, sends their new frames, and waits until those play.

mod audio;
pub(super) mod find;
mod in_folder;
mod send;
mod wait;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use protocol::fields::Fields;
use protocol::http::library::sequence::{OpenSequence, OpenedSequence};
use protocol::id::{ProjectId, VideoId};
use protocol::sequence::name::Arrival;
use protocol::sequence::set::FrameSet;
use protocol::sequence::{Format, Settings};

use super::known_nodes::KnownNodes;
use super::{Args, RetryTimer, Stored, source_folder};
use crate::client::Client;
use crate::library::sequence::settings::SettingOptions;
use crate::progress::Bars;
use crate::{Error, Kind, Shared, table};
use find::Shot;

/// The error code of a node that has no connection to the rest of the cluster.
const DISCONNECTED: &str = "sequence_needs_connection";

#[derive(Debug, clap::Args)]
pub(super) struct SequenceOptions {
    #[command(flatten)]
    settings: SettingOptions,
    /// Upload only these frames of an image sequence, such as 1001-1010, 1001-1009x2 or 1001,1005.
    /// Several of these uploads can run at once.
    #[arg(long, value_name = "RANGE", allow_hyphen_values = true)]
    frames: Option<FrameSet>,
    /// The frames that the finished image sequence will have, such as 1001-1100, or 1001-1100x2 for
    /// a shot on twos. Frames that have not arrived are shown as missing.
    #[arg(long, value_name = "RANGE", allow_hyphen_values = true)]
    expect: Option<FrameSet>,
    /// Name that identifies an image sequence together with its pattern and project [default: the
    /// absolute path of its folder]. Set it if the path differs between machines, with another name
    /// for each shot and version.
    #[arg(long, value_name = "NAME")]
    pub(super) folder: Option<String>,
    /// With `--folder`, let these frames replace those that were uploaded from another folder.
    #[arg(long, requires = "folder")]
    merge_folders: bool,
    /// Upload the image sequences in a folder as videos, instead of storing their frames with the
    /// card. The other options for sequences, such as `--fps`, imply it.
    #[arg(long)]
    sequences: bool,
    /// Upload numbered images as separate files instead of as image sequences.
    #[arg(long, conflicts_with_all = ["fps", "colour_space", "log_colour_space", "view", "layer", "frames", "expect", "folder", "sequences"])]
    pub(super) no_sequences: bool,
}

impl SequenceOptions {
    /// Whether an option says that the user expects a sequence.
    pub(super) const fn is_explicit(&self) -> bool {
        self.sequences
            || !self.settings.is_empty()
            || self.frames.is_some()
            || self.expect.is_some()
            || self.folder.is_some()
    }
}

/// The sequences of one command.
pub(super) struct Sequences<'a> {
    shared: &'a Shared,
    nodes: &'a KnownNodes,
    client: &'a Client,
    args: &'a Args,
    project: Option<ProjectId>,
    settings: Settings,
    opened: Vec<(Shot, OpenedSequence)>,
}

impl<'a> Sequences<'a> {
    pub(super) async fn new(
        shared: &'a Shared,
        nodes: &'a KnownNodes,
        client: &'a Client,
        args: &'a Args,
        project: Option<ProjectId>,
    ) -> Result<Self, Error> {
        Ok(Self {
            shared,
            nodes,
            client,
            args,
            project,
            settings: args.sequence.settings.resolve(client).await?,
            opened: Vec::new(),
        })
    }

    pub(super) const fn count(&self) -> usize {
        self.opened.len()
    }

    /// Finds or creates the video of a shot, unless `--frames` excludes all its frames.
    pub(super) async fn open(&mut self, shot: Shot) -> Result<(), Error> {
        let options = &self.args.sequence;
        let Some(shot) = shot.select(options.frames.as_ref()) else {
            return Ok(());
        };
        shot.check_length()?;
        let mut others = self.opened.iter().map(|(other, _)| other);
        if options.folder.is_some()
            && others.any(|other| other.pattern == shot.pattern && other.dir != shot.dir)
        {
            let message = format!("--folder would merge two sequences named {}", shot.pattern);
            return Err(Error::new(Kind::Usage, message).hint("upload them separately"));
        }
        let has_source =
            !options.merge_folders && Box::pin(source_folder::is_supported(self.client)).await;
        let body = OpenSequence {
            source: has_source.then(|| source_folder::of_frames(&shot.dir, &shot.numbers)),
            pattern: shot.pattern.to_string(),
            folder: options
                .folder
                .clone()
                .unwrap_or_else(|| find::folder_name(&shot.dir)),
            project: self.project,
            expected: options.expect.as_ref().map(FrameSet::range),
            // Older nodes reject this field, so it is sent only if it is needed.
            expected_frames: options
                .expect
                .as_ref()
                .filter(|it| !it.is_range())
                .map(FrameSet::to_string),
            settings: self.settings.clone(),
            fields: self.args.fields.iter().cloned().collect::<Fields>(),
        };
        let mut backoff = RetryTimer::new();
        let opened: OpenedSequence = loop {
            match self.client.post_json("/sequences", &body).await {
                Err(error) if is_temporary(&error) && backoff.is_left() => backoff.pause().await,
                result => break result?,
            }
        };
        self.opened.push((shot, opened));
        Ok(())
    }

    /// Opens sequences that the user didn't ask for by a pattern. Returns false if the cluster
    /// can't take them, so that their frames have to be uploaded as files.
    async fn open_found(&mut self, shots: &[Shot], bars: &Bars) -> Result<bool, Error> {
        let before = self.count();
        for shot in shots {
            let Err(error) = Box::pin(self.open(shot.clone())).await else {
                continue;
            };
            let is_unavailable = matches!(error.kind(), Kind::Refused | Kind::NotFound)
                || error.code() == DISCONNECTED;
            if !is_unavailable || self.args.sequence.is_explicit() || self.count() > before {
                return Err(error);
            }
            warn_of_fallback(bars, shot, &error.to_string());
            return Ok(false);
        }
        Ok(true)
    }

    /// Opens the sequences among files that were named one by one, and returns the other files.
    /// Formats that are also used for stills need an option such as `--fps`.
    pub(super) async fn open_named(
        &mut self,
        mut files: Vec<PathBuf>,
        bars: &Bars,
    ) -> Result<Vec<PathBuf>, Error> {
        if self.args.sequence.no_sequences {
            return Ok(files);
        }
        let is_explicit = self.args.sequence.is_explicit();
        let arrival = if is_explicit {
            Arrival::Live
        } else {
            Arrival::Finished
        };
        let existing: Vec<PathBuf> = files.iter().filter(|it| it.is_file()).cloned().collect();
        let found = find::among(&existing, arrival).into_iter();
        let (shots, stills): (Vec<Shot>, Vec<Shot>) = found.partition(|shot| {
            is_explicit || matches!(shot.pattern.format(), Some(Format::Exr | Format::Dpx))
        });
        for shot in stills {
            bars.detail(&format!(
                "Uploading separate images. To upload them as one video, run `reelmesh upload '{}'`.",
                shot.path().display()
            ));
        }
        if self.open_found(&shots, bars).await? {
            let taken: BTreeSet<PathBuf> = shots.iter().flat_map(Shot::files).collect();
            files.retain(|path| !taken.contains(path));
        }
        Ok(files)
    }

    /// Fails if the options are for a sequence, but none was found.
    pub(super) fn check_found(&self) -> Result<(), Error> {
        let options = &self.args.sequence;
        if self.count() > 0 || !options.is_explicit() {
            return Ok(());
        }
        let suffix = options
            .frames
            .as_ref()
            .map(|it| format!(" with frames {it}"));
        let message = format!("found no image sequence{}", suffix.unwrap_or_default());
        Err(Error::new(Kind::NotFound, message)
            .hint("name the frames with a pattern in quotes, such as 'sh010.####.exr'")
            .hint("frames can be EXR, DPX, PNG, TIFF or JPEG files"))
    }

    /// Records the folders of the WAV files that were uploaded as a card along with sequences. A
    /// card's paths are relative, so they don't show which shot is nearest.
    pub(super) async fn add_audio_folders(&self, bars: &Bars, files: &[Stored<'_>]) {
        for (item, video, _) in files {
            if self.count() > 0 && item.location.is_some() && source_folder::is_wav(&item.path) {
                Box::pin(source_folder::add(
                    self.client,
                    bars,
                    self.args,
                    &item.path,
                    *video,
                ))
                .await;
            }
        }
    }

    /// Sends all sequences, and then waits for them. Returns the path and the result of each.
    pub(super) async fn upload(&self, bars: &Bars) -> Vec<(PathBuf, Result<VideoId, Error>)> {
        let mut results = Vec::new();
        for (shot, opened) in &self.opened {
            if let Some(absent) = shot.absent(self.args.sequence.expect.as_ref()) {
                let path = shot.path();
                let path = path.display();
                bars.warn(&format!(
                    "Warning: {path} has no files for frames {absent}."
                ));
            }
            // Set the grade first, so that the frames are rendered only once.
            Box::pin(super::grade::of_shot(self.client, bars, shot, opened.video)).await;
            let sent = Box::pin(send::send(self, bars, shot, opened)).await;
            let is_unreachable = matches!(&sent, Err(error) if error.kind() == Kind::Unreachable);
            results.push((shot.path(), opened.video, sent));
            // The next sequence would fail for the same reason.
            if is_unreachable {
                break;
            }
        }
        let mut ends = Vec::new();
        for (path, video, sent) in results {
            let end = match sent {
                Ok(sent) => Box::pin(self.finish(bars, &path, video, &sent)).await,
                Err(error) => Err(error),
            };
            ends.push((path, end.map(|()| video)));
        }
        ends
    }

    async fn finish(
        &self,
        bars: &Bars,
        path: &Path,
        video: VideoId,
        sent: &send::Sent,
    ) -> Result<(), Error> {
        // `--wait-safe` asks about the sequence, so the polled node must know its new frames.
        if !sent.frames.is_empty() && (self.args.wait || self.args.wait_safe) {
            let goal = match (self.args.wait, sent.new_frames) {
                (false, _) => wait::Goal::Listed,
                // Only the settings can have changed, and they apply to all frames.
                (true, 0) if !self.args.sequence.settings.is_empty() => wait::Goal::Idle,
                (true, _) => wait::Goal::Playing,
            };
            wait::wait(self.client, bars, path, video, &sent.frames, goal).await?;
        }
        if sent.skipped == 0 {
            return Ok(());
        }
        let count = table::count(sent.skipped, "frame");
        let message = format!("{count} of {} could not be uploaded", path.display());
        Err(Error::new(Kind::Failed, message)
            .hint("run the command again when they are complete; it sends only what has changed"))
    }
}

/// Warns that frames are uploaded as files, because the cluster can't take a sequence.
fn warn_of_fallback(bars: &Bars, shot: &Shot, reason: &str) {
    bars.warn(&format!(
        "Warning: the frames of {} are uploaded as separate files and won't play as one video. {reason}",
        shot.path().display()
    ));
}

/// Whether a request can succeed later: the node is restarting, or the cluster is electing a leader.
fn is_temporary(error: &Error) -> bool {
    error.code() != DISCONNECTED && matches!(error.kind(), Kind::Unreachable | Kind::Failed)
}
