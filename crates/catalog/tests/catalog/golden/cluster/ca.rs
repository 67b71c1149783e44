//! Samples of the commands and records of the CA and of open names.

use catalog::Command;
use catalog::cluster::ca::{CaCommand, CaState, Confirm, HoldsCaKey, HttpsCa, Stage};
use catalog::cluster::membership::{ClusterCommand, Token};
use catalog::cluster::node::{Node, Role};
use catalog::cluster::open_names::{OpenNames, token_hash};
use catalog::snapshot::Record;
use protocol::cluster::ca::NewCa;
use protocol::id::NodeId;
use testkit::golden::Golden;
use testkit::world::{at_ms, blob};

pub(crate) const fn name_of(command: &CaCommand) -> &'static str {
    match command {
        CaCommand::RecordKey { .. } => "ca_record_key",
        CaCommand::Rotate => "ca_rotate",
        CaCommand::Create { .. } => "ca_create",
        CaCommand::Confirm(_) => "ca_confirm",
        CaCommand::Advance => "ca_advance",
        CaCommand::SetHttps(_) => "ca_set_https",
    }
}

fn new_ca() -> NewCa {
    NewCa {
        certificate_pem: "certificate".to_owned(),
        cross_signed_pem: "cross-signed".to_owned(),
    }
}

fn https_ca() -> HttpsCa {
    HttpsCa {
        revision: 1,
        certificate_pem: "certificate".to_owned(),
        names: vec!["a.example".to_owned()],
    }
}

pub(crate) fn commands() -> Vec<Command> {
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
        CaCommand::SetHttps(https_ca()),
    ];
    let report = ClusterCommand::HoldsCaKey(HoldsCaKey { node, holds: true });
    let commands = rotation.map(ClusterCommand::Ca);
    let commands = commands.into_iter().chain([report]);
    commands.map(Command::Cluster).collect()
}

pub(crate) fn open_names() -> Command {
    Command::Cluster(ClusterCommand::OpenNames(OpenNames {
        nodes: [("lyon-1".to_owned(), Role::Learner)].into(),
        readmit: ["lyon-1".to_owned()].into(),
    }))
}

pub(crate) fn check_join_records(golden: &mut Golden) {
    let token = Token {
        hash: token_hash("lyon-1", Role::Learner),
        role: Role::Learner,
        expires_at: at_ms(1),
        used_by: None,
        name: Some("lyon-1".to_owned()),
    };
    golden.check("record_open_name", &Record::Token(token));

    let node = Node {
        url: "https://10.0.0.3:8080".to_owned(),
        joined_by_secret: true,
        ..Default::default()
    };
    golden.check("record_node_with_url", &Record::Node(node));
}

pub(crate) fn records() -> [(&'static str, Record); 2] {
    let state = CaState {
        stage: Stage::ReplaceTokens,
        newest: Some(new_ca()),
        rotated_at: Some(at_ms(1)),
        node_keys: [(NodeId(2), blob(1))].into(),
        holders: [(NodeId(2), true)].into(),
        confirmed: [(NodeId(3), false)].into(),
        removed: 300,
        old_tokens: [blob(2)].into(),
        https: None,
    };
    let with_https = CaState {
        https: Some(https_ca()),
        ..state.clone()
    };
    [
        ("ca", Record::Ca(state)),
        ("ca_https", Record::Ca(with_https)),
    ]
}
