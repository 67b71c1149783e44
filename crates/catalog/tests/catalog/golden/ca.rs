//! Samples of the CA's commands and record.

use catalog::Command;
use catalog::cluster::ca::{CaCommand, CaState, Confirm, HoldsCaKey, Stage};
use catalog::cluster::membership::ClusterCommand;
use catalog::snapshot::Record;
use protocol::cluster::ca::NewCa;
use protocol::id::NodeId;
use testkit::world::{at_ms, blob};

pub(super) const fn name_of(command: &CaCommand) -> &'static str {
    match command {
        CaCommand::RecordKey { .. } => "ca_record_key",
        CaCommand::Rotate => "ca_rotate",
        CaCommand::Create { .. } => "ca_create",
        CaCommand::Confirm(_) => "ca_confirm",
        CaCommand::Advance => "ca_advance",
    }
}

fn new_ca() -> NewCa {
    NewCa {
        certificate_pem: "certificate".to_owned(),
        cross_signed_pem: "cross-signed".to_owned(),
    }
}

pub(super) fn commands() -> Vec<Command> {
    let node = NodeId(2);
    let rotation = [
        CaCommand::RecordKey { node, key: blob(1) },
        CaCommand::Rotate,
        CaCommand::Create { node, ca: new_ca() },
        CaCommand::Confirm(Confirm {
            node,
            stage: Stage::Trust,
            ca: new_ca().id(),
            has_key: true,
        }),
        CaCommand::Advance,
    ];
    let report = ClusterCommand::HoldsCaKey(HoldsCaKey { node, holds: true });
    let commands = rotation.map(ClusterCommand::Ca);
    let commands = commands.into_iter().chain([report]);
    commands.map(Command::Cluster).collect()
}

pub(super) fn records() -> [(&'static str, Record); 1] {
    let state = CaState {
        stage: Stage::ReplaceTokens,
        newest: Some(new_ca()),
        rotated_at: Some(at_ms(1)),
        node_keys: [(NodeId(2), blob(1))].into(),
        holders: [(NodeId(2), true)].into(),
        confirmed: [(NodeId(3), false)].into(),
        removed: 300,
        old_tokens: [blob(2)].into(),
    };
    [("ca", Record::Ca(state))]
}
