//! Samples for upload links and branding.

use catalog::Command;
use catalog::access::account::{Account, AccountKind};
use catalog::access::api_token::AccessCommand;
use catalog::access::branding::{Branding, SetBranding};
use catalog::access::users::UserRecord;
use catalog::review::review_link::LinkSecret;
use catalog::snapshot::Record;
use catalog::upload::link::{
    ChangeUploadLink, CreateUploadLink, UploadLink, UploadLinkCommand, link_account,
};
use protocol::id::UploadLinkId;
use testkit::world::at_ms;

use super::project_id;

fn id() -> UploadLinkId {
    UploadLinkId::derived(at_ms(0), 1, 60)
}

pub(super) fn name(command: &UploadLinkCommand) -> &'static str {
    match command {
        UploadLinkCommand::Create(_) => "upload_link_create",
        UploadLinkCommand::Change(_) => "upload_link_change",
        UploadLinkCommand::Delete(_) => "upload_link_delete",
    }
}

pub(super) fn commands() -> [Command; 5] {
    let link = |command| AccessCommand::UploadLink(command);
    [
        link(UploadLinkCommand::Create(Box::new(CreateUploadLink {
            id: id(),
            secret: LinkSecret([7; 16]),
            project: project_id(),
            title: "Drone 名".to_owned(),
            message: "Originals, please".to_owned(),
            expires_at: at_ms(5),
            limit_bytes: 1 << 36,
        }))),
        link(UploadLinkCommand::Change(Box::new(ChangeUploadLink {
            id: id(),
            title: Some("Aerials".to_owned()),
            message: None,
            expires_at: Some(at_ms(6)),
            limit_bytes: Some(1 << 37),
            is_disabled: Some(true),
        }))),
        link(UploadLinkCommand::Delete(id())),
        AccessCommand::SetBranding(SetBranding {
            studio: Some("Studio 名".to_owned()),
            logo: Some(vec![0xff, 0xd8, 0xff]),
        }),
        AccessCommand::DisableOrphans,
    ]
    .map(Command::Access)
}

pub(super) fn records() -> [(&'static str, Record); 2] {
    let link = UploadLink {
        id: id(),
        secret: LinkSecret([7; 16]),
        project: project_id(),
        title: "Drone 名".to_owned(),
        message: "Originals, please".to_owned(),
        expires_at: at_ms(5),
        limit_bytes: 1 << 36,
        is_disabled: true,
        created_at: at_ms(0),
        created_by: None,
        started: 3,
        created_with: None,
    };
    let (name, quota_bytes) = (link.title.clone(), Some(link.limit_bytes));
    let (link, scope) = (Box::new(link), None);
    let kind = AccountKind::UploadLink { link, scope };
    let account = Account {
        quota_bytes,
        used_bytes: 9,
        ..Account::new(link_account(id()), name, at_ms(0), kind)
    };
    let branding = UserRecord::Branding(Branding {
        studio: "Studio 名".to_owned(),
        logo: vec![0xff, 0xd8, 0xff],
    });
    [
        ("upload_link", Record::Account(account)),
        ("branding", Record::Users(branding)),
    ]
}
