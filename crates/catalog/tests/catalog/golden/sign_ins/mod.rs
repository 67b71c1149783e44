//! Samples of the commands and records of logged sign-ins and recovery links.

use catalog::Command;
use catalog::access::audit_log::Entry;
use catalog::access::caller::Principal;
use catalog::access::sign_in_log::SignInDetails;
use catalog::access::users::{Invitation, Invite, SignIn, User, UserCommand, UserRecord};
use catalog::snapshot::Record;
use protocol::id::{NodeId, ProjectId};
use testkit::golden::Golden;
use testkit::world::{at_ms, blob};

use crate::users::user;

fn details() -> SignInDetails {
    SignInDetails {
        method: "token".to_owned(),
        address: Some("192.0.2.1".to_owned()),
        forwarded_for: Some("192.0.2.2".to_owned()),
        node: NodeId(2),
        offline_at: Some(at_ms(3)),
    }
}

fn link() -> Invitation {
    Invitation {
        hash: blob(1),
        valid_until: at_ms(900_000),
    }
}

pub(super) fn commands() -> [Command; 2] {
    let commands = [
        UserCommand::Recover(Invite {
            user: user(1),
            invitation: link(),
        }),
        UserCommand::TokenSignIn {
            account: blob(2),
            details: Box::new(details()),
        },
    ];
    commands.map(Command::Users)
}

pub(super) fn check(golden: &mut Golden) {
    let sign_in = UserCommand::SignIn(SignIn {
        recovery_link: Some(blob(1)),
        details: Some(Box::new(details())),
        ..Default::default()
    });
    golden.check("command_logged_sign_in", &Command::Users(sign_in));

    let user = UserRecord::User(User {
        recovery_link: Some(link()),
        ..Default::default()
    });
    golden.check("record_user_with_recovery_link", &Record::Users(user));

    let mut entry = Entry {
        number: 300,
        at: at_ms(5),
        who: Principal::Account(blob(2)),
        action: "session.create".to_owned(),
        subject: String::new(),
        project: ProjectId::LIBRARY,
        video: None,
        seal: blob(3),
        is_of_project: false,
        sign_in: Some(Box::new(details())),
    };
    entry.seal = entry.sealed(&blob(3));
    golden.check("audit_entry_of_sign_in", &entry);
}
