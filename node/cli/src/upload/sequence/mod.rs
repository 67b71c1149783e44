//! Uploads image sequences: opens them, sends their new frames, and waits until those play.

pub(super) mod find;
pub(super) mod planned;
mod send;
mod settle;
mod wait;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use api_types::cluster::site::Connection;
use api_types::library::sequence::{OpenSequence, OpenedSequence};
use api_types::upload::ingest::{ConfirmShot, ConfirmedFrame};
use protocol::fields::Fields;
use protocol::id::{ProjectId, VideoId};
use protocol::sequence::Settings;
use protocol::sequence::set::FrameSet;
use reqwest::Method;

use super::grade::Grading;
use super::known_nodes::KnownNodes;
use super::{Args, RetryTimer, patch, source_folder};
use crate::client::Client;
use crate::library::sequence::settings::SettingOptions;
use crate::missing::Missing;
use crate::progress::Bars;
use crate::{Error, Kind, Shared, table};
use find::Shot;
use planned::ShotPlan;
use settle::Settled;

/// The error code of a node that has no connection to the rest of the cluster.
const DISCONNECTED: &str = "sequence_needs_connection";

#[derive(Debug, clap::Args)]
pub(super) struct SequenceOptions {
    #[command(flatten)]
    settings: SettingOptions,
    /// Upload only these frames of an image sequence, such as 1001-1010, 1001-1009x2 or 1001,1005.
    /// Several of these uploads can run at once.
    #[arg(long, value_name = "RANGE", allow_hyphen_values = true)]
    pub(super) frames: Option<FrameSet>,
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
    /// Fail unless there is an image sequence, and take numbered images that you name as frames,
    /// however few there are. The other options for sequences, such as `--fps`, imply it.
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

    /// Lists the frames of `shot` that were selected, but have no file.
    pub(super) fn report_absent(&self, shot: &Shot, missing: &mut Missing) {
        if let Some(absent) = shot.absent(self.expect.as_ref()) {
            let reason = format!("it has no files for frames {absent}");
            missing.add(&shot.path().to_string_lossy(), &reason);
        }
    }

    /// Fails if the options are for a sequence, but none was found.
    pub(super) fn check_found(&self, count: usize) -> Result<(), Error> {
        if count > 0 || !self.is_explicit() {
            return Ok(());
        }
        let suffix = self.frames.as_ref().map(|it| format!(" with frames {it}"));
        let message = format!("found no image sequence{}", suffix.unwrap_or_default());
        Err(Error::new(Kind::NotFound, message)
            .hint("name the frames with a pattern in quotes, such as 'sh010.####.exr'")
            .hint("frames can be EXR, DPX, PNG, TIFF or JPEG files"))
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
    opened: Vec<(ShotPlan, OpenedSequence)>,
    settled: Arc<Settled>,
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
            settled: Arc::default(),
        })
    }

    pub(super) const fn count(&self) -> usize {
        self.opened.len()
    }

    pub(super) fn videos(&self) -> impl Iterator<Item = VideoId> {
        self.opened.iter().map(|(_, opened)| opened.video)
    }

    /// Fails if the cluster can't take sequences. If the node doesn't say, opening one will show it.
    pub(super) async fn check_available(&self) -> Result<(), Error> {
        let connection = self.client.fetch::<Connection>("/connection", &[]).await;
        if connection.is_ok_and(|connection| !connection.connected) {
            let message = "Image sequences can't be uploaded while this site is disconnected. Try again when it has reconnected.";
            return Err(Error::new(Kind::Failed, message));
        }
        Ok(())
    }

    /// Finds or creates the video of a shot.
    async fn open(&self, plan: &ShotPlan, bars: &Bars) -> Result<OpenedSequence, Error> {
        let options = &self.args.sequence;
        let shot = &plan.shot;
        shot.check_length()?;
        let mut others = self.opened.iter().map(|(other, _)| &other.shot);
        if options.folder.is_some()
            && others.any(|other| other.pattern == shot.pattern && other.dir != shot.dir)
        {
            let message = format!("--folder would merge two sequences named {}", shot.pattern);
            return Err(Error::new(Kind::Usage, message).hint("upload them separately"));
        }

        if let Some(video) = plan.duplicate {
            if !options.settings.is_empty() || options.expect.is_some() {
                bars.warn(&format!(
                    "Warning: {} is already in the library as video {video}, which keeps its settings. Change them with `reelmesh sequences set`.",
                    shot.path().display()
                ));
            }
            return Ok(OpenedSequence {
                video,
                is_new: false,
            });
        }

        let body = OpenSequence {
            source: (!options.merge_folders)
                .then(|| source_folder::of_frames(&shot.dir, &shot.numbers)),
            pattern: shot.pattern.to_string(),
            folder: options
                .folder
                .clone()
                .unwrap_or_else(|| find::folder_name(&shot.dir)),
            project: self.project,
            expected: options.expect.as_ref().map(FrameSet::range),
            expected_frames: options
                .expect
                .as_ref()
                .filter(|it| !it.is_range())
                .map(FrameSet::to_string),
            settings: self.settings.clone(),
            fields: self.args.fields.iter().cloned().collect::<Fields>(),
            intake: plan.intake.clone(),
        };
        let mut backoff = RetryTimer::new();
        loop {
            match self
                .client
                .post_json::<OpenedSequence>("/sequences", &body)
                .await
            {
                Err(error) if is_temporary(&error) && backoff.is_left() => backoff.pause().await,
                result => return result,
            }
        }
    }

    /// Opens the shots of one plan. Returns false if they aren't required and the cluster can't take
    /// them, so that their frames have to be uploaded as files.
    pub(super) async fn open_all(
        &mut self,
        shots: &[ShotPlan],
        is_required: bool,
        bars: &Bars,
    ) -> Result<bool, Error> {
        for (index, plan) in shots.iter().enumerate() {
            let result = Box::pin(self.open(plan, bars)).await;
            let opened = match result {
                Err(error) if index == 0 && !is_required && is_unavailable(&error) => {
                    warn_of_fallback(bars, &plan.shot, &error.to_string());
                    return Ok(false);
                }
                result => result?,
            };

            let mut plan = plan.clone();
            // The planned sequence may have been deleted or moved in the meantime.
            if plan.planned.video != Some(opened.video) {
                plan.stored.clear();
            }
            self.opened.push((plan, opened));
        }
        Ok(true)
    }

    /// Whether the folder of this file has one of the sequences.
    pub(super) fn has_shot_beside(&self, path: &Path) -> bool {
        self.opened
            .iter()
            .any(|(plan, _)| path.parent() == Some(plan.shot.dir.as_path()))
    }

    /// Waits for the new frames that may be partly written. Those that change won't be sent.
    pub(super) async fn settle(&mut self, bars: &Bars) {
        let mut frames = Vec::new();
        for (plan, _) in &self.opened {
            let numbers = plan.shot.numbers.iter().copied();
            let new = numbers.filter(|number| plan.stored_frame(*number).is_none());
            frames.extend(new.map(|number| plan.shot.frame(number)));
        }
        self.settled = Arc::new(Settled::wait(bars, frames).await);
    }

    /// Lists the frames that were selected, but have no file.
    pub(super) fn report_absent(&self, missing: &mut Missing) {
        for (plan, _) in &self.opened {
            self.args.sequence.report_absent(&plan.shot, missing);
        }
    }

    /// Sends all sequences, and then waits for them. Returns the path and the result of each.
    pub(super) async fn upload(&self, bars: &Bars) -> Vec<(PathBuf, Result<VideoId, Error>)> {
        let mut results = Vec::new();
        for (plan, opened) in &self.opened {
            // Set the grade first, so that the frames are rendered only once.
            Box::pin(super::grade::of_shot(self.client, bars, plan, opened.video)).await;
            let sent = Box::pin(send::send(self, bars, plan, opened)).await;
            let is_unreachable = matches!(&sent, Err(error) if error.kind() == Kind::Unreachable);
            results.push((plan, opened.video, sent));
            // The next sequence would fail for the same reason.
            if is_unreachable {
                break;
            }
        }

        let mut ends = Vec::new();
        let mut backoff = None;
        for (plan, video, sent) in results {
            let end = match sent {
                Ok(sent) => {
                    let end = Box::pin(self.finish(bars, plan, video, &sent)).await;
                    Box::pin(self.confirm(bars, plan, video, &sent, &mut backoff)).await;
                    end
                }
                Err(error) => Err(error),
            };
            ends.push((plan.shot.path(), end.map(|()| video)));
        }
        ends
    }

    /// Has the node compare a completely sent shot with its sequence, so that its card can become safe
    /// to erase. The shots share `backoff`, so that an unavailable node delays the command only once.
    async fn confirm(
        &self,
        bars: &Bars,
        plan: &ShotPlan,
        video: VideoId,
        sent: &send::Sent,
        backoff: &mut Option<RetryTimer>,
    ) {
        let Some((project, card)) = plan.card.as_ref().filter(|_| sent.skipped == 0) else {
            return;
        };
        let frames = sent.frames.iter().map(|frame| ConfirmedFrame {
            number: frame.number,
            blake3: frame.blake3,
        });
        let body = ConfirmShot {
            project: *project,
            card: card.clone(),
            path: plan.planned.path.clone(),
            video,
            frames: frames.collect(),
        };

        let timer = backoff.get_or_insert_with(RetryTimer::new);
        while let Err(error) = self
            .client
            .change(Method::POST, "/ingest/confirm", &body)
            .await
        {
            if !is_temporary(&error) || !timer.is_left() {
                bars.warn(&format!(
                    "Warning: the frames of {} could not be verified, so their folder is not safe to erase until you upload it again: {error}",
                    plan.shot.path().display()
                ));
                return;
            }
            timer.pause().await;
        }
        *backoff = None;
    }

    async fn finish(
        &self,
        bars: &Bars,
        plan: &ShotPlan,
        video: VideoId,
        sent: &send::Sent,
    ) -> Result<(), Error> {
        let path = plan.shot.path();
        // Other sequences get their fields when they are opened.
        if plan.duplicate.is_some() && !self.args.fields.is_empty() {
            let fields: Fields = self.args.fields.iter().cloned().collect();
            patch(self.client, &format!("/videos/{video}/fields"), &fields).await?;
        }

        // `--wait-safe` asks about the sequence, so the polled node must know its new frames.
        if !sent.frames.is_empty() && (self.args.wait || self.args.wait_safe) {
            let may_change_all =
                !self.args.sequence.settings.is_empty() || plan.grading == Grading::Node;
            let goal = match (self.args.wait, sent.new_frames) {
                (false, _) => wait::Goal::Listed,
                // Only the settings or the grade can have changed, and they apply to all frames.
                (true, 0) if may_change_all => wait::Goal::Idle,
                (true, _) => wait::Goal::Playing,
            };
            wait::wait(self.client, bars, &path, video, &sent.frames, goal).await?;
        }
        if sent.skipped == 0 {
            return Ok(());
        }
        let count = table::count(sent.skipped, "frame");
        let message = format!("{count} of {} could not be uploaded", path.display());
        if sent.has_mismatch {
            let error = Error::new(Kind::Refused, message);
            return Err(error.hint("copy the damaged frames again, and repeat the command"));
        }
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

/// Whether the cluster can't take a sequence, but may take files.
fn is_unavailable(error: &Error) -> bool {
    matches!(error.kind(), Kind::Refused | Kind::NotFound) || error.code() == DISCONNECTED
}

/// Whether a request can succeed later: the node is restarting, or the cluster is electing a leader.
fn is_temporary(error: &Error) -> bool {
    error.code() != DISCONNECTED && matches!(error.kind(), Kind::Unreachable | Kind::Failed)
}
