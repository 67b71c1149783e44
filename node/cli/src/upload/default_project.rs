//! Says which project an upload without `--project` goes to, if the user can't be expected to know.

use api_types::access::users::Me;
use protocol::id::ProjectId;
use protocol::role::AccessLevel;

use crate::client::Client;
use crate::progress::Bars;
use crate::table;

/// An error is left for the upload to report.
pub(super) async fn announce(client: &Client, bars: &Bars) {
    let me = client.fetch::<Me>("/me", &[]).await.ok();
    if let Some(notice) = me.as_ref().and_then(notice) {
        bars.say(&table::printable(&notice));
    }
}

fn notice(me: &Me) -> Option<String> {
    let default = me.default_project.filter(|id| *id != ProjectId::LIBRARY)?;
    let mut editable = me
        .projects
        .iter()
        .filter(|project| project.level >= AccessLevel::Editor);
    let name = &editable.clone().find(|project| project.id == default)?.name;

    editable
        .any(|project| project.id != default)
        .then(|| format!("Uploading to the project {name}. To choose another, add --project."))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_default_project_is_named_only_if_there_is_a_choice() {
        let id = |number: u128| ProjectId::from_uuid(uuid::Uuid::from_u128(number));
        let notice_for = |other_level: &str| {
            let me = json!({
                "has_people": true, "is_admin": false, "default_project": id(7),
                "projects": [
                    {"id": id(8), "name": "Coast", "level": other_level},
                    {"id": id(7), "name": "Harbour", "level": "editor"},
                ],
            });
            notice(&serde_json::from_value(me).unwrap())
        };

        assert_eq!(
            notice_for("manager").as_deref(),
            Some("Uploading to the project Harbour. To choose another, add --project.")
        );
        assert_eq!(notice_for("reviewer"), None);
    }
}
