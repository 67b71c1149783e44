//! The sample of an assignment with a placement.

use catalog::Command;
use catalog::command::AssignJob;
use catalog::render::job::{Estimate, Placement, SpeedBasis};
use protocol::cluster::throughput::Processor;
use protocol::id::NodeId;
use testkit::world::at_ms;

const PLACEMENT: Option<Placement> = Some(Placement {
    processor: Processor::Gpu,
    basis: SpeedBasis::Measured,
    estimate_ms: 2100,
    runner_up: Some(Estimate {
        node: NodeId(3),
        processor: Processor::Cpu,
        ms: 9000,
    }),
});

pub(super) fn command() -> Command {
    Command::AssignJob(AssignJob {
        placement: PLACEMENT,
        ..AssignJob::new(super::job_id(), NodeId(2), at_ms(15_000))
    })
}
