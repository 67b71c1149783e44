//! Serves `/api/v1/imports/clips`: creates subclips and markers from confirmed events.

use std::sync::Arc;

use api_types::editing::timeline_import::{
    ImportCut, ImportCuts, ImportOutcome, ImportedSubclip, ImportedSubclips,
};
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::bulk_add::Addition;
use catalog::editing::file::Reference;
use catalog::{Catalog, Command, Stamp};
use node_base::runtime::blocking;
use protocol::id::{SubclipId, VideoId};
use uuid::Uuid;

use super::plan;
use crate::access::permissions::Access;
use crate::editing::quality::Choice;
use crate::editing::source::Source;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// Create subclips from the confirmed events of a timeline
///
/// Subclips and markers that already exist are not created again. An invalid event is reported, and
/// all others are imported together. With `files`, the subclips are also rendered; poll
/// `GET /api/v1/clips/{id}` for their progress.
#[utoipa::path(post, path = "/api/v1/imports/clips", tag = "clips", operation_id = "clips", request_body = ImportCuts,
    responses((status = 200, body = ImportedSubclips), (status = 422, body = Problem)))]
pub(crate) async fn subclips(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<ImportCuts>,
) -> Result<Json<ImportedSubclips>, Error> {
    let preset = request.preset.as_deref();
    let choice = Choice::parse(request.mode, request.original_quality, preset)?;
    let request = Arc::new(request);
    let (report, commands) = prepare(
        &api,
        caller,
        access.clone(),
        Arc::clone(&request),
        choice.clone(),
    )
    .await;
    let is_retry = api.catalog.is_retry();
    api.catalog.propose_difference(caller, commands).await?;

    let has_all = api.catalog.read(|catalog| {
        let mut ids = report
            .subclips
            .iter()
            .filter_map(|subclip| subclip.subclip_id);
        ids.all(|id| catalog.subclip(id).is_some())
    });
    if has_all && !is_retry {
        return Ok(Json(report));
    }

    // Another attempt with the same idempotency key came first, and its subclips have other ids.
    let (report, _) = prepare(&api, caller, access, request, choice).await;
    Ok(Json(
        api.catalog.read(|catalog| only_existing(catalog, report)),
    ))
}

/// Returns the commands of an import, and its report if they succeed.
async fn prepare(
    api: &Api,
    caller: Caller,
    access: Access,
    request: Arc<ImportCuts>,
    choice: Option<Choice>,
) -> (ImportedSubclips, Vec<Command>) {
    let mut draft = Draft {
        catalog: api.catalog.without_local_view().read(Catalog::clone),
        caller,
        choice,
        warning: None,
        applied: 0,
        additions: Vec::new(),
        renders: Vec::new(),
    };
    blocking(move || {
        let made = draft.add_all(&access, &request);
        (made, draft.into_commands())
    })
    .await
}

/// Corrects the report of a retry, which creates nothing.
fn only_existing(catalog: &Catalog, mut report: ImportedSubclips) -> ImportedSubclips {
    const REASON: &str =
        "This import was already applied, and the subclip has since been changed or deleted.";

    for subclip in &mut report.subclips {
        if subclip
            .subclip_id
            .is_some_and(|id| catalog.subclip(id).is_none())
        {
            *subclip = ImportedSubclip {
                subclip_id: None,
                outcome: ImportOutcome::Failed,
                reason: Some(REASON.to_owned()),
            };
        }
    }

    report.new_subclips = 0;
    report.new_markers = 0;
    report
}

/// Tries each event on a copy of the catalogue, and collects the changes that succeed.
struct Draft {
    catalog: Catalog,
    caller: Caller,
    /// The format of the files; `None` for the default.
    choice: Option<Choice>,
    /// Why a file doesn't get the original's quality by default.
    warning: Option<String>,
    /// Number of commands that were applied to the copy.
    applied: u64,
    additions: Vec<Addition>,
    renders: Vec<Command>,
}

impl Draft {
    fn add_all(&mut self, access: &Access, request: &ImportCuts) -> ImportedSubclips {
        let mut made = ImportedSubclips {
            new_subclips: 0,
            new_markers: 0,
            subclips: Vec::with_capacity(request.cuts.len()),
            warnings: Vec::new(),
        };
        for cut in &request.cuts {
            let subclip = match self.add(access, request, cut) {
                Ok((subclip, new_markers)) => {
                    made.new_markers += new_markers;
                    subclip
                }
                Err(error) => ImportedSubclip {
                    subclip_id: None,
                    outcome: ImportOutcome::Failed,
                    reason: Some(error.detail().to_owned()),
                },
            };
            made.new_subclips += u64::from(subclip.outcome == ImportOutcome::New);
            made.subclips.push(subclip);
        }
        made.warnings.extend(self.warning.take());
        made
    }

    fn add(
        &mut self,
        access: &Access,
        request: &ImportCuts,
        cut: &ImportCut,
    ) -> Result<(ImportedSubclip, u64), Error> {
        access.check(&self.catalog, Permission::Edit, cut.video_id)?;
        let source = Source::in_catalog(&self.catalog, cut.video_id)?;
        let event = plan::event(&self.catalog, &source, cut, request, Uuid::now_v7)?;
        if !event.additions.is_empty() {
            self.apply(Command::Add(event.additions.clone()))?;
            self.additions.extend(event.additions);
        }
        let to_render = event.subclip.filter(|_| request.files);
        let error = to_render.and_then(|subclip| self.render(access, cut.video_id, subclip).err());
        let subclip = ImportedSubclip {
            subclip_id: event.subclip,
            outcome: event.outcome,
            reason: error.map(|error| error.detail().to_owned()),
        };
        Ok((subclip, event.new_markers))
    }

    /// Queues a render of the subclip unless it has a current file in the requested format.
    fn render(&mut self, access: &Access, video: VideoId, subclip: SubclipId) -> Result<(), Error> {
        let (choice, warning) = match &self.choice {
            Some(choice) => (choice.clone(), None),
            None => Choice::default_for(&self.catalog, access, video),
        };
        let known = self.catalog.subclip(subclip);
        choice.check(&self.catalog, access, video)?;
        if let Some(known) = known {
            choice.check_change(&self.catalog, access, known)?;
        }
        self.warning = self.warning.take().or(warning);

        let same = known.filter(|it| choice.is_of(&self.catalog, it));
        let has_file = same.is_some_and(|it| it.rendered.or(it.rendering).is_some());
        if has_file && !self.catalog.needs_render(Reference::Subclip(subclip)) {
            return Ok(());
        }

        let change = same.is_none().then(|| choice.command(subclip));
        for command in change
            .into_iter()
            .chain([Command::RenderSubclip { subclip }])
        {
            self.apply(command.clone())?;
            self.renders.push(command);
        }
        Ok(())
    }

    fn apply(&mut self, command: Command) -> Result<(), Error> {
        for part in self.catalog.proposals(self.caller, command)? {
            self.applied += 1;
            // No log entry has this many commands, so the derived ids can't be in use.
            let stamp = Stamp {
                index: self.applied,
                sequence: u16::MAX,
                at: self.catalog.at(),
            };
            self.catalog.apply_by(stamp, self.caller.by(), part).reply?;
        }
        Ok(())
    }

    fn into_commands(self) -> Vec<Command> {
        let add = (!self.additions.is_empty()).then_some(Command::Add(self.additions));
        add.into_iter().chain(self.renders).collect()
    }
}
