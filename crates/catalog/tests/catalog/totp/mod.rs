//! Second factors: their rules, and samples of their commands and records.

use catalog::access::users::{
    Code, Invitation, Invite, SignIn, Totp, TotpCommand, TotpSecret, UseCode, User, UserCommand,
    UserRecord,
};
use catalog::rejection::Reason;
use catalog::snapshot::Record;
use catalog::upload::offline::SyncStep;
use catalog::{Catalog, Command, Rejection, Request, Stamp};
use protocol::cluster::settings::{RequireTotp, Settings, SignInPolicy};
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use testkit::golden::Golden;
use testkit::world::{at_ms, blob};

use crate::users::{create, user};

fn factor() -> Totp {
    Totp {
        id: blob(1),
        recovery_codes: [blob(2)].into(),
        used_steps: vec![3],
    }
}

fn used(code: Code) -> UseCode {
    UseCode {
        user: user(0),
        totp: blob(1),
        code,
    }
}

pub(crate) fn commands() -> [Command; 5] {
    let user = user(0);
    [
        TotpCommand::Enrol {
            user,
            totp: factor(),
        },
        TotpCommand::Use(used(Code::Step(4))),
        TotpCommand::ReplaceRecoveryCodes {
            user,
            hashes: [blob(5)].into(),
        },
        TotpCommand::Remove { user },
        TotpCommand::Reset { user },
    ]
    .map(|command| Command::Users(UserCommand::Totp(command)))
}

pub(crate) const fn name_of(command: &TotpCommand) -> &'static str {
    match command {
        TotpCommand::Enrol { .. } => "totp_enrol",
        TotpCommand::Use(_) => "totp_use",
        TotpCommand::ReplaceRecoveryCodes { .. } => "totp_replace_recovery_codes",
        TotpCommand::Remove { .. } => "totp_remove",
        TotpCommand::Reset { .. } => "totp_reset",
    }
}

pub(crate) fn check_records(golden: &mut Golden) {
    let user = User {
        totp: Some(Box::new(factor())),
        ..Default::default()
    };
    golden.check("record_user_totp", &Record::Users(UserRecord::User(user)));

    let secret = UserRecord::TotpSecret(TotpSecret("GEZDGNBV".to_owned()));
    golden.check("record_totp_secret", &Record::Users(secret));

    let session = SignIn {
        totp: Some(blob(1)),
        is_recovery: true,
        ..Default::default()
    };
    golden.check(
        "command_sign_in_totp",
        &Command::Users(UserCommand::SignIn(session)),
    );

    let step = SyncStep::UsedCode(used(Code::Recovery(blob(2))));
    golden.check("command_offline_used_code", &Command::Offline(vec![step]));

    let sign_in = SignInPolicy {
        require_totp: RequireTotp::Administrators,
        disable_passwords: true,
    };
    let settings = Settings {
        sign_in,
        ..Default::default()
    };
    golden.check("command_sign_in_policy", &Command::SetSettings { settings });
}

#[test]
fn a_restore_revokes_links_and_is_logged() {
    let link = |number| Invite {
        user: user(0),
        invitation: Invitation {
            hash: blob(number),
            valid_until: at_ms(1000),
        },
    };
    let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
    for command in [
        create(0, true),
        UserCommand::Recover(link(1)),
        UserCommand::Invite(link(2)),
    ] {
        assert_eq!(rejection(&mut catalog, command), None);
    }

    let mut restored = catalog.for_new_cluster().restored_at(at_ms(0));
    let admin = restored.user(user(0)).unwrap();
    assert_eq!((admin.invitation, admin.recovery_link), (None, None));
    let newest = restored.audit_entries_before(None).next().unwrap();
    assert_eq!(newest.action, "backup.restore");

    // The only administrator has no password yet, and can be invited again.
    assert_eq!(rejection(&mut restored, UserCommand::Invite(link(3))), None);
}

#[test]
fn a_restore_removes_passwords_and_second_factors() {
    let restored = enrolled().without_access();
    let admin = restored.user(user(0)).unwrap();
    assert!(admin.password.is_none() && admin.totp.is_none());
    assert!(admin.can_recover());
}

fn rejection(catalog: &mut Catalog, command: UserCommand) -> Option<Rejection> {
    catalog
        .apply(Stamp::new(1, at_ms(0)), Command::Users(command))
        .reply
        .err()
}

fn enrolled() -> Catalog {
    let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
    let enrol = TotpCommand::Enrol {
        user: user(0),
        totp: factor(),
    };
    for command in [create(0, true), UserCommand::Totp(enrol)] {
        assert_eq!(rejection(&mut catalog, command), None);
    }
    catalog
}

#[test]
fn a_session_needs_the_current_factor() {
    let mut catalog = enrolled();
    for (totp, is_refused) in [(None, true), (Some(blob(9)), true), (Some(blob(1)), false)] {
        let session = SignIn {
            user: user(0),
            totp,
            ..Default::default()
        };
        assert_eq!(
            rejection(&mut catalog, UserCommand::SignIn(session)).is_some(),
            is_refused
        );
    }
}

#[test]
fn a_code_from_a_fast_clock_blocks_only_itself() {
    let mut catalog = enrolled();
    for (step, expected) in [
        (1_000_000, None),
        (4, None),
        (4, Some(Reason::CodeUsed)),
        (1_000_000, Some(Reason::CodeUsed)),
    ] {
        let command = UserCommand::Totp(TotpCommand::Use(used(Code::Step(step))));
        assert_eq!(
            rejection(&mut catalog, command),
            expected.map(Rejection::from)
        );
    }
}

#[test]
fn a_worker_cannot_change_factors_sessions_or_the_policy() {
    let catalog = enrolled();
    let others = [
        Command::Users(UserCommand::SignIn(SignIn::default())),
        Command::Users(UserCommand::Recover(Invite {
            user: user(0),
            invitation: Invitation {
                hash: blob(1),
                valid_until: at_ms(1),
            },
        })),
        Command::Offline(Vec::new()),
        Command::SetSettings {
            settings: Settings::default(),
        },
    ];
    for command in commands().into_iter().chain(others) {
        let request = Request {
            id: None,
            once: None,
            by: None,
            command,
        };
        assert!(!catalog.can_propose(NodeId(2), &request), "{request:?}");
    }
}
