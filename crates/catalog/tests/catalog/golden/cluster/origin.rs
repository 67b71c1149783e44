//! Samples of the commands and the record of the origin.

use catalog::Command;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::{Move, OriginCommand, OriginState, Plan, Step};
use catalog::snapshot::Record;
use protocol::cluster::origin::{Location, Moved};
use protocol::id::NodeId;

pub(crate) const fn name_of(command: &OriginCommand) -> &'static str {
    match command {
        OriginCommand::Move(_) => "origin_move",
        OriginCommand::CancelMove => "origin_cancel_move",
        OriginCommand::Advance { .. } => "origin_advance",
        OriginCommand::Reopen { .. } => "origin_reopen",
        OriginCommand::PlayOutboxes(_) => "origin_play_outboxes",
    }
}

fn plan() -> Plan {
    Plan {
        from: Location {
            url: "file://./origin".to_owned(),
            nodes: vec!["a".to_owned()],
            ..Location::default()
        },
        to: Location {
            url: "s3://videos".to_owned(),
            options: [("region".to_owned(), "garage".to_owned())].into(),
            ..Location::default()
        },
        mover: NodeId(2),
        is_lost: true,
    }
}

pub(crate) fn commands() -> [Command; 5] {
    let commands = [
        OriginCommand::Move(Box::new(plan())),
        OriginCommand::CancelMove,
        OriginCommand::Advance {
            number: 1,
            from: Step::Closing,
        },
        OriginCommand::Reopen { number: 1 },
        OriginCommand::PlayOutboxes(true),
    ];
    commands.map(|command| Command::Cluster(ClusterCommand::Origin(command)))
}

pub(crate) fn record() -> Record {
    Record::Origin(Box::new(OriginState {
        moved: Moved {
            version: 1,
            location: plan().to,
            earlier: vec![plan().from],
        },
        moves: 1,
        moving: Some(Move {
            number: 1,
            plan: plan(),
            step: Step::Filling,
        }),
        plays_outboxes: true,
    }))
}
