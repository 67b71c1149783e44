//! Tells `doctor` what the upgrade to the newest format level will change for this cluster.
//!
//! It runs before the nodes restart, so it uses only routes that the previous release has.

use api_types::Page;
use api_types::access::users::{Project, User};
use api_types::review::review_link::ReviewLink;
use api_types::storage::policies::StoragePolicy;
use api_types::upload::link::UploadLink;
use node_base::config::{Config, InPlace, Role, Warning};
use node_cli::Error;
use node_cli::client::Client;
use serde::de::DeserializeOwned;

/// Maximum number of names in one finding.
const NAMED_MAX: usize = 20;

/// The records that the upgrade affects.
#[derive(Debug, Default)]
pub(super) struct Records {
    users: Vec<User>,
    projects: Vec<Project>,
    policies: Vec<StoragePolicy>,
    review_links: Vec<ReviewLink>,
    upload_links: Vec<UploadLink>,
}

impl Records {
    pub(super) async fn fetch(client: &Client) -> Result<Self, Error> {
        async fn list<T: DeserializeOwned>(client: &Client, path: &str) -> Result<Vec<T>, Error> {
            Ok(Box::pin(client.fetch::<Page<T>>(path, &[])).await?.items)
        }

        Ok(Self {
            users: list(client, "/people").await?,
            projects: list(client, "/projects").await?,
            policies: list(client, "/storage/policies").await?,
            review_links: list(client, "/shares").await?,
            upload_links: list(client, "/upload-links").await?,
        })
    }
}

/// The choices that the upgrade waits for, and then the changes that it makes.
pub(super) fn changes(config: &Config, records: &Records) -> Vec<Warning> {
    let has_users = !records.users.is_empty();
    let mut changes = Vec::new();
    for node in &config.nodes {
        let mut choices = config.upgrade_choices(node, has_users);
        choices.retain(|choice| !changes.contains(choice));
        changes.extend(choices);
    }

    changes.extend(of_access(config, has_users).into_iter().flatten());
    changes.extend(of_links(records).into_iter().flatten());
    changes.extend(of_folders(config).into_iter().flatten());
    changes.extend(of_copies(config, records).into_iter().flatten());
    changes
}

fn of_access(config: &Config, has_users: bool) -> [Option<Warning>; 3] {
    let was_private = has_users || config.delivery.private;
    let workers = config.nodes.iter();
    let workers = workers.filter(|node| node.role == Role::Worker && node.catalogue.is_none());

    [
        warn_if(
            config.auth.require_token == Some(true) && !was_private,
            "playback will be private, because auth.require_token is set",
            "let your own players request a grant",
        ),
        warn_if(
            was_private && !config.delivery.base_url.is_empty(),
            "playback grants for the CDN will last about eight minutes",
            "let your own players renew their grants, or request them with direct=true",
        ),
        warn_of(
            workers.map(|node| node.name.clone()),
            "these workers will delete their catalogue, and get only their own work",
            "to keep the web UI on one, set catalogue = \"all\" in its [[node]] section",
        ),
    ]
}

fn of_links(records: &Records) -> [Option<Warning>; 2] {
    let review_links = || records.review_links.iter().filter(|link| link.is_open);
    let upload_links = records.upload_links.iter().filter(|link| link.is_open);

    let unrestricted = review_links().filter(|link| {
        !link.restrict_subclips && link.items.iter().any(|item| item.subclip.is_some())
    });

    // A removed user has no name, and neither has the creator of a link that predates the users.
    let is_active = |creator: Option<&String>| {
        let mut users = records.users.iter().filter(|user| !user.is_disabled);
        users.any(|user| creator == Some(&user.name) || creator == Some(&user.full_name))
    };
    let orphans = review_links()
        .map(|link| (&link.title, &link.created_by))
        .chain(upload_links.map(|link| (&link.title, &link.created_by)))
        .filter(|(_, creator)| !records.users.is_empty() && !is_active(creator.as_ref()));

    [
        warn_of(
            unrestricted.map(|link| link.title.clone()),
            "these review links will give only the frames of their subclips",
            "to share a whole video, add the video itself to the link",
        ),
        warn_of(
            orphans.map(|(title, _)| title.clone()),
            "these links will be disabled if a user who has left created them",
            "after the upgrade, enable a link to take it over",
        ),
    ]
}

fn of_folders(config: &Config) -> [Option<Warning>; 2] {
    let watched = config.watches.iter().filter(|it| it.detect.is_none());
    let in_place = config.in_place.iter().filter(|it| it.detect.is_none());
    let detecting = watched
        .map(|it| it.path.display().to_string())
        .chain(in_place.map(InPlace::name));

    let delivered = config.delivery_folders.iter();
    let renaming = delivered.filter(|it| it.name_conflicts.is_none());

    [
        warn_of(
            detecting,
            "these folders will detect all new media, and list the files that they have ignored so far",
            "set detect = \"all\" to import those files too, or list what to detect",
        ),
        warn_of(
            renaming.map(|it| it.path.display().to_string()),
            "these delivery folders will put new files with equal names into subfolders",
            "to number them instead, set name_conflicts = \"suffix\"",
        ),
    ]
}

fn of_copies(config: &Config, records: &Records) -> [Option<Warning>; 4] {
    let own_copies = records.projects.iter().filter_map(|it| it.copies);
    let copies = own_copies.fold(config.cluster.copies, u32::max);

    let has_backup = |project| {
        let mut policies = records.policies.iter().map(|policy| &policy.settings);
        policies.any(|it| it.keep_local && !it.is_disabled && it.project == project)
    };
    let restricted = || records.projects.iter().filter(|it| it.is_restricted);
    let unprotected = restricted().filter(|it| has_backup(None) && !has_backup(Some(it.id)));
    let mut folders = config.delivery_folders.iter();
    let is_delivered = folders.any(|it| it.project.is_none());
    let delivered = restricted().filter(|_| is_delivered);

    [
        warn_if(
            copies > 1 && config.nodes.len() == 1 && !has_backup(None),
            "cards will not be safe to erase, because they have only one copy",
            "add a backup policy, or set copies = 1 under [cluster]",
        ),
        warn_if(
            copies > 1 && !config.archives.is_empty() && config.cluster.archive_copies.is_none(),
            "nodes will keep an original until the archives have all of its configured copies",
            "if one archive is enough, set archive_copies = 1 under [cluster]",
        ),
        warn_of(
            unprotected.map(|it| it.name.clone()),
            "these restricted projects have no backup, and the upgrade adds none",
            "run `reelmesh storage policies create NAME --project PROJECT --archive ARCHIVE --keep-local`",
        ),
        warn_of(
            delivered.map(|it| it.name.clone()),
            "delivery folders for all projects will keep the files that they have of these restricted projects",
            "after the upgrade, empty the file .reelmesh/NODE.kept in a delivery folder to remove them",
        ),
    ]
}

fn warn_if(applies: bool, problem: &str, remedy: &str) -> Option<Warning> {
    applies.then(|| Warning {
        problem: problem.to_owned(),
        remedy: remedy.to_owned(),
    })
}

/// A warning that lists `names`; `None` if there are none.
fn warn_of(names: impl Iterator<Item = String>, problem: &str, remedy: &str) -> Option<Warning> {
    let mut names: Vec<String> = names.map(|name| format!("{name:?}")).collect();
    if names.len() > NAMED_MAX {
        let others = names.split_off(NAMED_MAX).len();
        names.push(format!("and {others} more"));
    }

    let problem = format!("{problem}: {}", names.join(", "));
    warn_if(!names.is_empty(), &problem, remedy)
}

#[cfg(test)]
mod tests {
    use protocol::id::{ProjectId, ReviewLinkId, SubclipId, UserId};
    use protocol::time::Timestamp;
    use serde_json::{from_value, json};

    use super::*;

    fn problems(file: &str, records: &Records) -> Vec<String> {
        let changes = changes(&toml::from_str(file).unwrap(), records);
        changes.into_iter().map(|it| it.problem).collect()
    }

    #[test]
    fn a_key_that_chooses_a_behaviour_ends_its_warning() {
        let watch = "[cluster]\ncopies = 1\n[[watch]]\nnode = \"a\"\npath = \"/cards\"\n";
        let found = problems(watch, &Records::default());
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].ends_with(": \"/cards\""), "{found:?}");

        let chosen = format!("{watch}detect = \"all\"");
        assert_eq!(problems(&chosen, &Records::default()), [""; 0]);
    }

    #[test]
    fn only_the_affected_links_are_listed() {
        let at = Timestamp::default();
        let user = |name: &str, is_disabled: bool| {
            let user = json!({
                "id": UserId::LEAST, "name": name, "full_name": "", "is_admin": false,
                "is_disabled": is_disabled, "is_invited": false, "created_at": at,
                "is_by_directory": false,
            });
            from_value(user).unwrap()
        };
        let link = |title: &str, creator: &str, is_restricted: bool, is_open: bool| {
            let link = json!({
                "id": ReviewLinkId::LEAST, "url": "", "title": title, "welcome": "", "videos": 1,
                "project": ProjectId::LIBRARY, "items": [{ "clip": SubclipId::LEAST }],
                "has_passphrase": false, "is_open": is_open, "comments": true, "verdicts": true,
                "download": [], "created_at": at, "created_by": creator, "visits": [],
                "restrict_subclips": is_restricted, "stringouts": [], "watermark": false,
                "download_mp4": false, "approves_stringouts": false,
            });
            from_value(link).unwrap()
        };
        let records = Records {
            users: vec![user("editor", false), user("freelancer", true)],
            review_links: vec![
                link("Whole", "editor", false, true),
                link("Orphan", "freelancer", true, true),
                link("Ended", "freelancer", false, false),
            ],
            ..Records::default()
        };

        assert_eq!(
            problems("[cluster]\ncopies = 1", &records),
            [
                "these review links will give only the frames of their subclips: \"Whole\"",
                "these links will be disabled if a user who has left created them: \"Orphan\"",
            ]
        );
    }
}
