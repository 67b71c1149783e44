//! Samples of the commands about sidecar files.

use catalog::Command;
use catalog::upload::sidecar::{Comparison, Grading, Problem, SidecarCommand, Verification};
use protocol::grade::Cdl;
use testkit::world::{blob, video_id};

pub(crate) fn commands() -> [Command; 3] {
    let problem = Some(Problem::new(video_id(2), "the file is too large"));
    let grading = Grading {
        video: video_id(1),
        revision: 3,
        found: Some((video_id(2), Cdl::IDENTITY)),
        problem: problem.clone(),
    };
    let verification = Verification {
        file: video_id(1),
        revision: 3,
        blob: blob(1),
        comparison: Comparison::Mismatch,
        problem,
    };

    [
        SidecarCommand::Graded(Box::new(grading)).into(),
        SidecarCommand::Verify(vec![video_id(1)]).into(),
        SidecarCommand::Verified(vec![verification]).into(),
    ]
}

pub(crate) const fn name(command: &SidecarCommand) -> &'static str {
    match command {
        SidecarCommand::Graded(_) => "sidecar_graded",
        SidecarCommand::Verify(_) => "sidecar_verify",
        SidecarCommand::Verified(_) => "sidecar_verified",
    }
}
