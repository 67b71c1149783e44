//! Collects the shots of a plan, with the frames that the cluster already has.

use std::collections::BTreeMap;
use std::path::Path;

use api_types::library::sequence::FrameFile;
use api_types::upload::ingest::{IngestAction, PlannedShot};
use node_base::checksum_files::ChecksumEntry;
use protocol::id::{ProjectId, VideoId};
use protocol::sequence::FrameNumber;
use protocol::sequence::name::Pattern;
use protocol::upload::Intake;

use super::find::Shot;
use crate::Error;
use crate::upload::choices::Choices;
use crate::upload::grade::Grading;
use crate::upload::listing::{Listed, Scope};
use crate::upload::plan::{Planned, invalid};

/// A shot to upload.
#[derive(Debug, Clone)]
pub(crate) struct ShotPlan {
    pub(crate) shot: Shot,
    pub(crate) planned: PlannedShot,
    pub(crate) intake: Option<Intake>,
    /// The sequence that has this shot from another source. It is not opened.
    pub(crate) duplicate: Option<VideoId>,
    /// The selected frames that the planned video has, in ascending order.
    pub(crate) stored: Vec<FrameFile>,
    pub(crate) checksums: BTreeMap<FrameNumber, ChecksumEntry>,
    pub(crate) grading: Grading,
    /// The project and the key of the card to notify when all frames have arrived.
    pub(crate) card: Option<(ProjectId, String)>,
}

impl ShotPlan {
    pub(super) fn stored_frame(&self, number: FrameNumber) -> Option<&FrameFile> {
        let found = self
            .stored
            .binary_search_by_key(&number, |file| file.number);
        self.stored.get(found.ok()?)
    }
}

/// The shots of a plan, except for those of which `--frames` excludes all frames.
pub(in crate::upload) fn of(
    choices: &Choices<'_>,
    listed: &Listed,
    all: &Planned,
) -> Result<Vec<ShotPlan>, Error> {
    let plan = &all.plan;

    // Frames that the plan skips are included, because reading one reports why it can't be sent.
    let mut by_shot = vec![BTreeMap::<FrameNumber, usize>::new(); plan.shots.len()];
    for (index, file) in plan.files.iter().enumerate() {
        if let Some(shot) = file.shot {
            let frames = by_shot.get_mut(shot).ok_or_else(invalid)?;
            frames.insert(file.frame_number.ok_or_else(invalid)?, index);
        }
    }

    let mut shots = Vec::new();
    for (planned, frames) in plan.shots.iter().zip(by_shot) {
        let shot = on_disk(listed, planned, frames.keys().copied().collect())?;
        // Only files that were listed may be read, whatever the node says.
        if frames
            .iter()
            .any(|(number, index)| shot.frame(*number) != listed.paths[*index])
        {
            return Err(invalid());
        }
        let Some(shot) = shot.select(choices.args.sequence.frames.as_ref()) else {
            continue;
        };

        let video = planned.video;
        let mut stored = Vec::new();
        let mut checksums = BTreeMap::new();
        for &number in &shot.numbers {
            let index = frames[&number];
            let entry = &all.request.listing.files[index];
            if let Some(checksum) = listed.checksums.checksum(Path::new(&entry.path)) {
                checksums.insert(number, checksum);
            }
            if video.is_some() && plan.files[index].action == IngestAction::Stored {
                stored.push(FrameFile {
                    number,
                    filename: shot.pattern.filename(number),
                    size_bytes: entry.size_bytes,
                    blake3: entry.blake3.map(|hash| hash.to_string()),
                });
            }
        }

        let confirms = planned.needs_confirmation && shot.numbers.len() == frames.len();
        let card = plan.card.as_ref().filter(|_| confirms);
        let intake = plan.intakes.get(planned.intake);
        shots.push(ShotPlan {
            shot,
            planned: planned.clone(),
            intake: intake.cloned(),
            duplicate: video.filter(|_| planned.is_duplicate),
            stored,
            checksums,
            grading: Grading::of(choices, listed),
            card: card.map(|card| (plan.project, card.key.clone())),
        });
    }
    Ok(shots)
}

fn on_disk(
    listed: &Listed,
    planned: &PlannedShot,
    numbers: Vec<FrameNumber>,
) -> Result<Shot, Error> {
    if let Scope::Pattern(pattern, selections) = &listed.scope {
        return Ok(Shot {
            selections: selections.clone(),
            ..Shot::new(&listed.root, pattern.clone(), numbers)
        });
    }

    let path = planned.path.as_str();
    let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
    let pattern: Pattern = name.parse().map_err(|_| invalid())?;
    Ok(Shot::new(&listed.root.join(dir), pattern, numbers))
}
