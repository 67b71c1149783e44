//! Pure: permissions and audit log entries for user, group, project and token commands.

use std::collections::BTreeSet;

use protocol::cluster::format_level::{Level, Only};
use protocol::id::{PersonId, ProjectId};

use super::{Deed, Needs};
use crate::Catalog;
use crate::access::api_token::AccessCommand;
use crate::access::audit_action::{Action, Audience};
use crate::access::users::{
    Act, ChangePerson, EnterByDirectory, Member, MoveVideos, PeopleCommand, Person, Project,
};

impl Catalog {
    pub(super) fn on_people(&self, command: &PeopleCommand) -> Deed {
        // Store the id, so that removing the user also removes the name from the audit log.
        let user = |id: PersonId, name: &str| {
            if self.level >= Level::THIRD {
                id.to_string()
            } else {
                name.to_owned()
            }
        };
        let person = |id: PersonId| user(id, self.person(id).map_or("", |person| &person.name));
        let of_member = |id: PersonId, action, sealed| Deed {
            also: self.sealed_with(sealed, |project| self.is_member(id, project.id)),
            ..Deed::admin(action, person(id))
        };
        let of_group = |id, action, name: &str| Deed {
            also: self.sealed_with(Action::SealedGroup, |project| {
                project.members.contains_key(&Member::Group(id))
            }),
            ..Deed::admin(action, name)
        };
        let project = |id: ProjectId, action| Deed {
            needs: Needs::ManagerOf(id),
            action: Some(action),
            subject: (self.project(id)).map_or_else(String::new, |project| project.name.clone()),
            project: id,
            ..Deed::nothing()
        };
        match command {
            PeopleCommand::CreatePerson(new) => {
                Deed::admin(Action::PersonCreate, user(new.person, &new.name))
            }
            PeopleCommand::ChangePerson(ChangePerson {
                person: id,
                name: None,
                full_name: _,
                is_admin: None,
                is_disabled: None,
            }) if self.level >= Level::THIRD => Deed {
                needs: Needs::Own(*id),
                ..Deed::admin(Action::PersonChange, person(*id))
            },
            PeopleCommand::ChangePerson(change) => {
                of_member(change.person, Action::PersonChange, Action::SealedPerson)
            }
            PeopleCommand::RemovePerson { person: id } => {
                of_member(*id, Action::PersonRemove, Action::SealedPerson)
            }
            PeopleCommand::Invite(invite) => {
                of_member(invite.person, Action::PersonInvite, Action::SealedInvite)
            }
            PeopleCommand::PutGroup { group } => {
                of_group(group.id, Action::GroupChange, &group.name)
            }
            PeopleCommand::RemoveGroup { group } => {
                let name = self.group(*group).map_or("", |group| &group.name);
                of_group(*group, Action::GroupRemove, name)
            }
            PeopleCommand::SetPassword(set) if self.level >= Level::THIRD => Deed {
                needs: Needs::Own(set.person),
                ..Deed::admin(Action::PersonPassword, person(set.person))
            },
            PeopleCommand::SetPassword(_)
            | PeopleCommand::SignIn(_)
            | PeopleCommand::SignOut { .. }
            | PeopleCommand::LeaveByDirectory { .. } => Deed::needing(Needs::Node),
            PeopleCommand::EnterByDirectory(enter)
                if self.level >= Level::THIRD
                    && let Some(known) = self.person_with(&enter.identity) =>
            {
                Deed {
                    action: self
                        .changes_access(known, enter)
                        .then_some(Action::PersonAccess),
                    subject: person(known.id),
                    ..Deed::nothing()
                }
            }
            PeopleCommand::EnterByDirectory(enter) => Deed {
                action: (self.person_with(&enter.identity).is_none())
                    .then_some(Action::PersonDirectory),
                subject: enter
                    .join
                    .map_or_else(|| user(enter.new, &enter.name), person),
                ..Deed::nothing()
            },
            PeopleCommand::CreateProject(new) => Deed {
                project: new.project,
                ..Deed::admin(Action::ProjectCreate, &new.name)
            },
            PeopleCommand::ChangeProject(change) => project(change.project, Action::ProjectChange),
            PeopleCommand::RemoveProject { project: id } => project(*id, Action::ProjectRemove),
            PeopleCommand::SetMember(set) => project(set.project, Action::ProjectMember),
            PeopleCommand::MoveVideos(moved) => self.on_move(moved),
        }
    }

    /// Whether a single sign-on changes the administrator role or the groups of a known user.
    fn changes_access(&self, user: &Person, enter: &EnterByDirectory) -> bool {
        let changes_role = match enter.is_admin {
            Some(true) => !user.is_admin,
            Some(false) => user.is_admin_by_directory,
            None => false,
        };
        changes_role
            || self.groups().any(|group| {
                let listed = enter.groups.as_ref().zip(group.directory_name.as_ref());
                listed.is_some_and(|(listed, name)| {
                    listed.contains(name) != group.members.contains(&user.id)
                })
            })
    }

    fn on_move(&self, moved: &MoveVideos) -> Deed {
        let videos = moved.videos.iter().filter_map(|id| self.video(*id));
        let mut projects: BTreeSet<_> = videos.map(|video| *video.project).collect();
        projects.remove(&moved.to);
        let also = projects
            .iter()
            .map(|from| (*from, Action::VideoMoveOut))
            .collect();
        projects.insert(moved.to);
        let subject = match &moved.videos[..] {
            [one] => self.name_of(*one).to_owned(),
            many => format!("{} videos", many.len()),
        };
        Deed {
            needs: Needs::In(Act::Manage, projects),
            action: Some(Action::VideoMove),
            subject,
            project: moved.to,
            also,
            ..Deed::nothing()
        }
    }

    pub(super) fn on_access(&self, command: &AccessCommand) -> Deed {
        let of_token = |action, name: &str| {
            let scope = self
                .named_token(name)
                .ok()
                .and_then(|token| token.scope.as_ref());
            let projects = scope.and_then(|scope| scope.projects.as_ref());
            let has = |project: &Project| projects.is_some_and(|all| all.contains_key(&project.id));
            Deed {
                also: self.sealed_with(Action::SealedToken, has),
                ..Deed::admin(action, name)
            }
        };
        match command {
            AccessCommand::CreateToken(create) => Deed::admin(Action::TokenCreate, &create.name),
            AccessCommand::RevokeToken { name } => of_token(Action::TokenRevoke, name),
            AccessCommand::SetQuota(set) => Deed::admin(Action::TokenQuota, &set.name),
            AccessCommand::ReplaceSecret(Only(replace)) => {
                of_token(Action::TokenRenew, &replace.name)
            }
            AccessCommand::SetScope(Only(scope)) => of_token(Action::TokenScope, &scope.name),
            AccessCommand::OpenUpload(_) => Deed::nothing(),
        }
    }

    /// Extra audit log entries for the sealed projects whose access is affected by an
    /// administrator's change.
    fn sealed_with(
        &self,
        action: Action,
        is_affected: impl Fn(&Project) -> bool,
    ) -> Vec<(ProjectId, Action)> {
        debug_assert_eq!(action.audience(), Audience::Managers);
        let sealed = self
            .projects()
            .filter(|project| project.is_sealed && is_affected(project));
        sealed.map(|project| (project.id, action)).collect()
    }
}
