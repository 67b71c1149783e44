//! Pure: the invariants of the catalogue, one function each.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{NodeId, ProjectId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::name::folded;
use protocol::transcript::TranscriptId;

use super::Catalog;
use crate::cluster::node::Role;
use crate::editing::file::Files;
use crate::library::folder::FOLDER_DEPTH_MAX;
use crate::library::video::Status;
use crate::render::file_pieces::Join;
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Kind, Phase, State};
use crate::render::on_demand::{self, OnDemand, Stream};
use crate::transcript::TranscriptRecord;

/// A violated invariant and the record concerned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    pub rule: &'static str,
    pub subject: String,
}

/// Returns all violations. Reads the whole catalogue, so it is meant for tests and repair only.
pub fn check(catalog: &Catalog) -> Vec<Violation> {
    let mut found = Violations(Vec::new());
    indexes_match_the_records(catalog, &mut found);
    uploads_and_videos_agree(catalog, &mut found);
    videos_are_consistent(catalog, &mut found);
    generations_are_consistent(catalog, &mut found);
    subclips_are_consistent(catalog, &mut found);
    proxies_are_consistent(catalog, &mut found);
    labels_and_comments_are_consistent(catalog, &mut found);
    cards_are_consistent(catalog, &mut found);
    folders_are_consistent(catalog, &mut found);
    jobs_are_consistent(catalog, &mut found);
    unfinished_videos_have_work(catalog, &mut found);
    charges_are_consistent(catalog, &mut found);
    pools_are_consistent(catalog, &mut found);
    sequences_are_consistent(catalog, &mut found);
    archives_are_consistent(catalog, &mut found);
    deletions_are_consistent(catalog, &mut found);
    transcripts_are_consistent(catalog, &mut found);
    found.0
}

struct Violations(Vec<Violation>);

impl Violations {
    fn require(&mut self, holds: bool, rule: &'static str, subject: impl std::fmt::Display) {
        if !holds {
            self.0.push(Violation {
                rule,
                subject: subject.to_string(),
            });
        }
    }
}

fn indexes_match_the_records(catalog: &Catalog, found: &mut Violations) {
    let rebuilt = Catalog::from_records(catalog.records());
    found.require(
        rebuilt == *catalog,
        "the indexes match the records",
        "catalogue",
    );
}

fn folders_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for folder in catalog.project_folders() {
        found.require(
            catalog.project_of_folder(folder.parent) == Some(folder.project)
                && catalog.folder_at_path(folder.parent, &folder.name) == Some(folder.id)
                && catalog
                    .folder_chain(folder.id)
                    .nth(FOLDER_DEPTH_MAX)
                    .is_none(),
            "a project's folders form a tree with unique paths",
            folder.id,
        );
    }

    for file in catalog.videos().filter(|file| file.belongs_in_folder()) {
        found.require(
            file.folder
                .is_none_or(|id| catalog.project_of_folder(id) == Some(file.project)),
            "an item's folder exists in its project",
            file.id,
        );
    }
}

fn archives_are_consistent(catalog: &Catalog, found: &mut Violations) {
    let (mut names, mut epochs) = (BTreeSet::new(), BTreeSet::new());
    for file in catalog.originals_after(None) {
        for copy in file.archival.iter().flat_map(|it| &it.copies) {
            let folder = catalog.archive_folder(copy.folder);
            // An import can find files in a closed folder, but no new copy goes there.
            let is_new = copy.verified_at.is_none();
            found.require(
                folder.is_some_and(|it| it.archive == copy.archive && !(it.is_closed && is_new))
                    && catalog.archive(&copy.archive).is_some(),
                "a copy's archive exists, and a new copy's folder is open",
                file.id,
            );
            let key = catalog.archive_key(copy).map(|key| folded(&key));
            found.require(
                names.insert((&copy.archive, key)) && epochs.insert(copy.epoch),
                "a copy's path in its archive and its epoch are unique",
                file.id,
            );
            found.require(
                !copy.is_intact() || copy.verified_at.is_some(),
                "an intact copy in an archive was verified",
                file.id,
            );
        }
    }
    for job in catalog.jobs().filter(|job| job.is_parked) {
        found.require(
            job.state == State::Waiting,
            "only queued jobs are parked",
            job.id,
        );
    }
}

fn deletions_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for tombstone in catalog.tombstones() {
        found.require(
            catalog.originals_of_blob(&tombstone.blob).next().is_none(),
            "no video uses an original with a tombstone",
            tombstone.blob,
        );
        found.require(
            !tombstone.nodes.is_empty(),
            "a tombstone is waiting for a node",
            tombstone.blob,
        );
    }

    let starts = catalog
        .gaps()
        .skip(1)
        .map(|gap| gap.from)
        .chain([catalog.at()]);
    for (gap, next) in catalog.gaps().zip(starts) {
        found.require(
            gap.from < gap.to && gap.to <= next,
            "gaps are in the past, and don't overlap",
            gap.from,
        );
    }
}

fn transcripts_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for record in catalog.transcripts.records() {
        match record {
            TranscriptRecord::Attachment(it) => found.require(
                catalog.original(it.video).is_some() && catalog.original(it.file).is_some(),
                "an attachment's video and file exist",
                it.file,
            ),
            TranscriptRecord::Language(video, ..) => found.require(
                catalog.original(video).is_some(),
                "the video of a transcript's language exists",
                video,
            ),
            TranscriptRecord::Correction(video, id, _) => found.require(
                match id {
                    TranscriptId::File(id) => catalog.attachments(video).any(|it| it.series == id),
                    _ => catalog.original(video).is_some(),
                },
                "a correction's video and file exist",
                video,
            ),
        }
    }
}

fn charges_are_consistent(catalog: &Catalog, found: &mut Violations) {
    found.require(
        catalog.charges().is_sorted_by_key(|charge| charge.video),
        "charges are in the order of their videos",
        "charges",
    );
    for charge in catalog.charges() {
        found.require(
            catalog.video(charge.video).is_some(),
            "every video charged to a token exists",
            charge.video,
        );
    }
    for account in catalog.accounts() {
        let charges = catalog.charges.of_account(account.hash);
        let sum: u64 = charges.iter().map(|charge| charge.size_bytes).sum();
        found.require(
            sum == account.used_bytes,
            "an account's usage is the total size of its videos",
            &account.name,
        );
    }
}

fn pools_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for worker in catalog.pool_workers() {
        let id = worker.node;
        let pool = catalog.pool(&worker.pool);
        found.require(
            pool.is_some_and(|pool| pool.tokens.contains_key(&worker.token)),
            "a pool worker's pool and token exist",
            id,
        );
        found.require(
            catalog.node(id).is_some_and(|node| {
                node.role == Role::Worker
                    && node.no_replica
                    && node.address.is_empty()
                    && pool.is_some_and(|pool| pool.site == node.site)
            }),
            "a pool worker has a node at its pool's site, without a replica or an address",
            id,
        );
        found.require(
            id.is_pool_worker() && catalog.generations_rendered_on(id).next().is_none(),
            "a pool worker has an id of its own range and holds no result",
            id,
        );
    }
    let sessions = catalog.sessions.keys().map(|session| session.node);
    let strikes = catalog.strikes().map(|strikes| strikes.node);
    for id in catalog
        .nodes()
        .map(|node| node.id)
        .chain(sessions)
        .chain(strikes)
    {
        found.require(
            !id.is_pool_worker() || catalog.pool_worker(id).is_some(),
            "a removed pool worker leaves no record",
            id,
        );
    }
    for pool in catalog.pools() {
        let mut projects = pool.projects.iter().flatten();
        found.require(
            projects.all(|id| *id == ProjectId::LIBRARY || catalog.project(*id).is_some()),
            "a pool's projects exist",
            &pool.name,
        );
    }
    for project in catalog.projects() {
        found.require(
            project
                .pools
                .iter()
                .all(|name| catalog.pool(name).is_some()),
            "the pools that a project allows exist",
            project.id,
        );
    }
}

fn sequences_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for video in catalog.videos() {
        if let Some(pack) = video.pack() {
            let owner = catalog.original(pack.sequence);
            found.require(
                owner.is_some_and(|it| it.sequence.is_some() && it.project == video.project),
                "a pack is in the project of its sequence",
                video.id,
            );
        }
        let Some(sequence) = video.sequence() else {
            continue;
        };
        found.require(
            sequence.contents.is_some() == video.blob.is_some(),
            "a sequence has a summary if and only if it has a frame list",
            video.id,
        );
        let shown = video
            .published
            .or(video.building)
            .and_then(|id| catalog.generation(id));
        found.require(
            shown.is_none_or(|it| catalog.probe_of(it) == video.probe.as_deref()),
            "a sequence has the probe of the generation that plays",
            video.id,
        );
    }
    for generation in catalog.generations_to_copy() {
        found.require(
            generation.base() == catalog.video(generation.video).and_then(|it| it.published),
            "units are inherited from the published generation",
            generation.id,
        );
    }
}

fn uploads_and_videos_agree(catalog: &Catalog, found: &mut Violations) {
    for upload in catalog.uploads() {
        let video = catalog.video(upload.video);
        found.require(
            video.is_some_and(|video| video.upload == Some(upload.id) && video.blob.is_none()),
            "an open upload has a video without an original",
            upload.id,
        );
    }
    for video in catalog.videos() {
        let open = video.upload.is_some_and(|id| catalog.upload(id).is_some());
        found.require(
            open != (video.blob.is_some() || video.sequence.is_some()),
            "a video has either an open upload or an original",
            video.id,
        );
    }
}

fn videos_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for video in catalog.videos() {
        let id = video.id;
        found.require(
            video.status == video.status_now(),
            "a video's status matches its other fields",
            id,
        );
        found.require(
            video.created_at <= catalog.at(),
            "nothing is newer than the newest entry",
            id,
        );
        found.require(
            video.copies.is_empty() || video.blob.is_some(),
            "only an original can be on a node",
            id,
        );
        if let Some(location) = video.in_place.as_deref() {
            let there = catalog
                .index
                .in_place
                .find(&location.folder, &location.path);
            found.require(
                location.missing.is_some() || there == Some(location.follows.unwrap_or(id)),
                "a file is the original of one video",
                id,
            );
        }
        for (pointer, stage) in [
            (video.building, Stage::Building),
            (video.published, Stage::Published),
        ] {
            if let Some(generation) = pointer {
                let generation = catalog.generation(generation);
                found.require(
                    generation.is_some_and(|g| g.video == id && g.stage == stage),
                    "a video points to generations of its own in the right stage",
                    id,
                );
            }
        }
        found.require(
            (video.building.is_none() && video.published.is_none()) || video.probe.is_some(),
            "nothing is rendered without a probe",
            id,
        );
    }
}

fn generations_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for generation in catalog.generations() {
        let id = generation.id;
        split_is_consistent(catalog, generation, found);
        if generation.is_of_pieces() {
            continue;
        }
        if generation.stringout.is_some() {
            if generation.stage != Stage::Retired {
                let has_video = catalog.video(generation.video).is_some();
                found.require(has_video, "a generation with a recipe has its video", id);
                units_and_jobs_agree(catalog, generation, found);
            }
            continue;
        }
        if generation.is_of_speech() {
            let is_retired = generation.stage == Stage::Retired;
            let recognition = catalog.recognition(generation.video);
            found.require(
                is_retired
                    != recognition
                        .is_some_and(|it| [it.building, it.published].contains(&Some(id))),
                "a recognition refers to exactly those of its generations that are not retired",
                id,
            );
            if !is_retired {
                units_and_jobs_agree(catalog, generation, found);
            }
            continue;
        }
        if generation.is_of_subclip() || generation.is_of_proxy() {
            file_is_consistent(catalog, generation, found);
            continue;
        }
        if let Some(source) = generation.on_demand() {
            on_demand_render_is_consistent(catalog, generation, source, found);
            continue;
        }
        let video = catalog.video(generation.video);
        let pointed_to = match generation.stage {
            Stage::Building => video.is_some_and(|video| video.building == Some(id)),
            Stage::Published => {
                video.is_some_and(|video| video.published == Some(id)) && generation.is_whole()
            }
            Stage::Retired => {
                video.is_none_or(|video| video.building != Some(id) && video.published != Some(id))
            }
        };
        found.require(
            pointed_to,
            "a video refers to exactly those of its generations that are not retired",
            id,
        );
        found.require(
            has_valid_layout(generation),
            "pieces follow each other in whole segments, and each has its unit",
            id,
        );
        if generation.stage != Stage::Retired {
            units_and_jobs_agree(catalog, generation, found);
        }
    }
}

fn split_is_consistent(catalog: &Catalog, generation: &Generation, found: &mut Violations) {
    let id = generation.id;
    if generation.is_of_pieces() {
        let file = catalog.file_of(id);
        let is_in_use = catalog.pieces_of(file).is_some_and(|it| it.id == id);
        let expected = if is_in_use {
            Stage::Building
        } else {
            Stage::Retired
        };
        found.require(
            generation.stage == expected,
            "pieces are retired as soon as their file doesn't refer to them",
            id,
        );
        if is_in_use {
            units_and_jobs_agree(catalog, generation, found);
        }
        return;
    }

    let pieces = catalog.pieces_of(id);
    let expected = pieces.map(|pieces| {
        if pieces.is_whole() {
            Join::Ready
        } else {
            Join::AwaitsPieces
        }
    });
    let job = catalog.jobs_of_file(id).next();
    found.require(
        (generation.split.is_some() == pieces.is_some() || generation.stage == Stage::Retired)
            && job.and_then(|job| job.join) == expected
            && (pieces.is_none() || generation.stage == Stage::Building),
        "a file with pieces is unfinished, and its job joins them once all are in the origin",
        id,
    );
}

fn on_demand_render_is_consistent(
    catalog: &Catalog,
    render: &Generation,
    source: &OnDemand,
    found: &mut Violations,
) {
    let id = render.id;
    if render.stage == Stage::Retired {
        return;
    }
    let parent = catalog.generation(source.parent).filter(|parent| {
        parent.video == render.video
            && catalog.renders_on_demand(parent)
            && (parent.stage == Stage::Building || parent.is_lazy)
    });
    let video = catalog.video(render.video);
    let Some((parent, probe)) = parent.zip(video.and_then(|video| video.probe.as_deref())) else {
        found.require(
            false,
            "an on-demand render's parent is unfinished or lazy",
            id,
        );
        return;
    };
    let all = on_demand::segments(parent, probe, source.stream);
    let own = all.get(source.segments.start as usize..source.segments.end as usize);
    let frames = own.and_then(|own| {
        let (start, end) = (own.first()?.start, own.last()?.end);
        Some(FrameRange { start, end })
    });
    let (unit, pieces) = match source.stream {
        Stream::Video(_) => (Unit::Piece(0), &render.pieces),
        Stream::Audio => (Unit::Audio(0), &render.audio),
    };
    found.require(
        render.units.keys().eq([&unit]) && frames.is_some_and(|frames| *pieces == [frames]),
        "an on-demand render is one unit with the frames of its segments",
        id,
    );
    found.require(
        source.segments.clone().all(|segment| {
            let covering = catalog.on_demand_render(source.parent, source.stream, segment);
            covering.is_some_and(|covering| covering.id == id)
        }),
        "on-demand renders don't overlap",
        id,
    );
    let is_active = render.stage == Stage::Building && source.failure.is_none();
    found.require(
        render.is_whole() == (render.stage == Stage::Published)
            && catalog.job_of_render(render).is_some() == is_active,
        "an on-demand render has a job until its unit is published or given up",
        id,
    );
    if is_active {
        units_and_jobs_agree(catalog, render, found);
    }
}

fn file_is_consistent(catalog: &Catalog, file: &Generation, found: &mut Violations) {
    let id = file.id;
    found.require(
        file.units.len() == 1 && file.pieces.len() == 1,
        "a file is one unit",
        id,
    );
    if file.stage == Stage::Retired {
        found.require(!catalog.is_referred_to(id), "a retired file is unused", id);
        return;
    }

    found.require(
        catalog.video(file.video).is_some() && (file.pull.is_some() || catalog.is_referred_to(id)),
        "a file that is not retired has its video, and a reference or a pull",
        id,
    );
    let stored = file.file.as_ref().map(|file| &file.spec);
    found.require(
        stored.is_some() == catalog.level().stores_specs()
            && stored.is_none_or(|spec| spec.video == file.video),
        "a file stores its specification",
        id,
    );
    units_and_jobs_agree(catalog, file, found);
}

/// Checks the files of a subclip or a proxy of `video`.
fn files_are_consistent(catalog: &Catalog, video: VideoId, files: &Files, found: &mut Violations) {
    for (id, stage) in [
        (files.rendering, Stage::Building),
        (files.rendered, Stage::Published),
    ] {
        let Some(id) = id else { continue };
        let file = catalog.generation(id).filter(|it| it.video == video);
        found.require(
            file.is_some_and(|it| it.stage == stage && (stage == Stage::Building || it.is_whole())),
            "a reference has files of its video, one unfinished and one published at most",
            id,
        );
    }

    let file = files.rendering.and_then(|id| catalog.generation(id));
    let is_pending = file.is_some_and(|it| it.units.values().any(|it| *it == UnitState::Pending));
    let job = files.rendering.and_then(|id| catalog.job_of_file(id));
    let is_busy =
        job.is_some_and(|job| matches!(job.state, State::Waiting | State::Running { .. }));
    found.require(
        is_busy == (is_pending && files.failure.is_none()),
        "a pending file has an active job, and a failed one has none",
        video,
    );
}

fn subclips_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for subclip in catalog.subclips() {
        let video = catalog.video(subclip.video);
        let probe = video.and_then(|video| video.probe.as_deref());
        found.require(
            probe.is_some_and(|probe| subclip.frames.is_within(probe.video.frames)),
            "a subclip is within its video",
            subclip.id,
        );
        found.require(
            subclip.created_at <= catalog.at(),
            "nothing is newer than the newest entry",
            subclip.id,
        );
        files_are_consistent(catalog, subclip.video, &subclip.files(), found);
        for file in subclip
            .files()
            .ids()
            .filter_map(|id| catalog.generation(id))
        {
            found.require(
                file.is_of_subclip()
                    && (file.pieces == [subclip.frames] || catalog.is_outdated(file.id)),
                "the current file of a subclip has the subclip's frames",
                subclip.id,
            );
        }
    }
}

fn proxies_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for proxy in catalog.proxies() {
        let video = catalog.video(proxy.video);
        found.require(
            video.is_some_and(|video| video.probe.is_some()),
            "an edit proxy's video has been probed",
            proxy.id,
        );
        found.require(
            proxy.rendering.is_some() || proxy.rendered.is_some(),
            "an edit proxy is rendered or being rendered",
            proxy.id,
        );
        files_are_consistent(catalog, proxy.video, &proxy.files(), found);
    }
}

fn labels_and_comments_are_consistent(catalog: &Catalog, found: &mut Violations) {
    // Each project has its own spelling of a tag.
    let mut spellings: BTreeMap<(ProjectId, String), &str> = BTreeMap::new();
    for video in catalog.videos() {
        found.require(
            video
                .labels
                .bins
                .iter()
                .all(|bin| catalog.bin(*bin).is_some()),
            "a video's bins exist",
            video.id,
        );
        for tag in &video.labels.tags {
            let spelling = spellings.entry((video.project, tag.to_lowercase()));
            let spelling = spelling.or_insert(tag);
            found.require(spelling == tag, "a tag has one spelling", tag);
        }
    }
    for comment in catalog.comments() {
        let video = catalog.video(comment.video);
        let probe = video.and_then(|video| video.probe.as_deref());
        found.require(
            probe.is_some_and(|probe| comment.frames.is_within(probe.video.frames)),
            "a comment is within its video",
            comment.id,
        );
    }
    for reply in catalog.replies() {
        found.require(
            catalog
                .comment(reply.comment)
                .is_some_and(|comment| comment.video == reply.video),
            "a reply belongs to a comment on the same video",
            reply.id,
        );
    }
}

fn cards_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for video in catalog.videos() {
        found.require(
            video
                .slots
                .iter()
                .all(|slot| catalog.card(slot.card).is_some()),
            "a file's cards exist",
            video.id,
        );
        let needs_no_card =
            video.is_part() || video.is_document() || catalog.stores_only(&video.filename);
        found.require(
            video.is_media()
                || (video.probe.is_none()
                    && (needs_no_card || video.is_planned_sidecar() || !video.slots.is_empty())),
            "a stored file belongs to a card, a video or a transcript, and has no probe",
            video.id,
        );
        let has_part = |id: &VideoId| {
            catalog
                .video(*id)
                .is_some_and(|part| !part.is_media() && part.span().owners.contains(&video.id))
        };
        let has_owner = |id: &VideoId| {
            catalog
                .original(*id)
                .is_some_and(|owner| owner.span().parts.contains(&video.id))
        };
        found.require(
            video.span().parts.iter().all(has_part) && video.span().owners.iter().all(has_owner),
            "a video and its parts refer to each other",
            video.id,
        );
    }
    for card in catalog.cards() {
        let mut files = catalog.files_of_card(card.id);
        found.require(
            !card.empty.is_empty() || files.next().is_some(),
            "a card has a file",
            card.id,
        );
    }
}

fn has_valid_layout(generation: &Generation) -> bool {
    let segment = u64::from(generation.segment_frames);
    let whole_gops = generation.gop_frames > 0
        && generation
            .segment_frames
            .is_multiple_of(generation.gop_frames);
    let starts_at_zero = generation.pieces.first().is_some_and(|p| p.start == 0);
    let gap_free = |ranges: &[FrameRange]| ranges.windows(2).all(|p| p[0].end == p[1].start);
    // Audio and video must cover the same frames.
    let ends = |ranges: &[FrameRange]| Some((ranges.first()?.start, ranges.last()?.end));
    let audio_covers_video = generation.audio.is_empty()
        || gap_free(&generation.audio) && ends(&generation.audio) == ends(&generation.pieces);
    let begins = |frame: u64| {
        if generation.keeps_top() {
            generation.cuts.binary_search(&frame).is_ok()
        } else {
            // The first GOP may be a segment by itself.
            let opening = frame == u64::from(generation.gop_frames);
            segment > 0 && (frame.is_multiple_of(segment) || opening)
        }
    };
    let on_segments = generation
        .pieces
        .iter()
        .chain(&generation.audio)
        .all(|piece| begins(piece.start) && !piece.is_empty());
    let even = generation.renditions.iter().all(|rendition| {
        let size = rendition.resolution;
        size.width >= 2 && size.height >= 2 && size == size.even()
    });
    let pieces = generation
        .units
        .keys()
        .filter(|unit| matches!(unit, Unit::Piece(_)));
    let audio = generation
        .units
        .keys()
        .filter(|unit| matches!(unit, Unit::Audio(_)));
    whole_gops
        && starts_at_zero
        && gap_free(&generation.pieces)
        && audio_covers_video
        && on_segments
        && even
        && !generation.renditions.is_empty()
        && pieces.count() == generation.pieces.len()
        && audio.count() == generation.audio.len()
        && (generation.has_subtitles || !generation.units.contains_key(&Unit::Subtitles))
}

fn units_and_jobs_agree(catalog: &Catalog, generation: &Generation, found: &mut Violations) {
    let mut jobs = BTreeMap::new();
    for job in catalog.jobs_of_video(generation.video) {
        if let Kind::Unit {
            generation: of,
            unit,
        } = job.kind
            && of == generation.id
        {
            found.require(
                jobs.insert(unit, job).is_none(),
                "a unit has one job",
                job.id,
            );
        }
    }
    for (unit, state) in &generation.units {
        let subject = || format!("{unit} of {}", generation.id);
        let Some(job) = jobs.remove(unit) else {
            // A job can be missing only if the generation is published, because its finished jobs
            // are eventually pruned.
            let is_over = generation.stage == Stage::Published;
            found.require(
                is_over || generation.inherits(*unit),
                "a unit has one job",
                subject(),
            );
            continue;
        };
        let agrees = match state {
            UnitState::Pending => job.state != State::Done,
            UnitState::Rendered { node, epoch, .. } => {
                let is_holder = |last: NodeId| last == *node || last.is_pool_worker();
                job.state == State::Done
                    && job.epoch == *epoch
                    && job.last_node.is_some_and(is_holder)
            }
            UnitState::Published { .. } => job.state == State::Done,
        };
        found.require(agrees, "a unit's state matches its job's state", subject());
    }
    found.require(
        jobs.is_empty(),
        "every job of a generation has a unit",
        generation.id,
    );
}

fn jobs_are_consistent(catalog: &Catalog, found: &mut Violations) {
    for job in catalog.jobs() {
        let video = catalog.video(job.video);
        found.require(video.is_some(), "a job has a video", job.id);
        let is_stopped = matches!(job.state, State::Failed | State::Cancelled);
        found.require(
            job.is_on_demand() == catalog.on_demand_of_job(job).is_some()
                && !(job.is_on_demand() && is_stopped),
            "exactly the jobs of on-demand renders are urgent, and they never stay failed",
            job.id,
        );
        if let Kind::Unit { generation, .. } = job.kind {
            found.require(
                catalog
                    .generation(generation)
                    .is_some_and(|g| g.stage != Stage::Retired),
                "a job's generation is not retired",
                job.id,
            );
        }
        if let State::Running { node, .. } = job.state {
            found.require(
                catalog.node(node).is_some() && job.epoch > 0 && job.last_node == Some(node),
                "a running job has an epoch and a known node",
                job.id,
            );
        }
        if let Some(duplicate) = job.duplicate {
            found.require(
                matches!(job.state, State::Running { node, .. } if node != duplicate.node)
                    && catalog.node(duplicate.node).is_some(),
                "a duplicate attempt runs beside the first one, on another known node",
                job.id,
            );
        }
        let ended = matches!(
            job.state.phase(),
            Phase::Done | Phase::Failed | Phase::Cancelled
        );
        found.require(
            ended == job.finished_at.is_some(),
            "a job has an end time if and only if it has ended",
            job.id,
        );
    }
}

/// Checks that no video is stuck: each unfinished one has a pending job or a result to publish.
fn unfinished_videos_have_work(catalog: &Catalog, found: &mut Violations) {
    for video in catalog.videos() {
        let alone = |kind| {
            matches!(
                kind,
                Kind::Unit {
                    unit: Unit::Subclip
                        | Unit::Proxy
                        | Unit::Speech(_)
                        | Unit::FilePiece(_)
                        | Unit::FileAudio,
                    ..
                }
            )
        };
        let mut jobs = catalog
            .jobs_of_video(video.id)
            .filter(|job| !alone(job.kind) && !job.is_on_demand());
        let busy = jobs.any(|job| matches!(job.state, State::Waiting | State::Running { .. }));
        let holds = match video.status {
            Status::Uploading | Status::Failed | Status::Kept => !busy,
            // In-place files are probed a few at a time, so one may not have a job yet.
            Status::Probing => busy || video.in_place.is_some(),
            Status::Rendering => {
                let pending = video.building.and_then(|id| catalog.generation(id));
                let pending = pending.is_some_and(|generation| {
                    generation
                        .units
                        .values()
                        .any(|state| *state == UnitState::Pending)
                });
                busy == pending
            }
            Status::Ready => true,
        };
        found.require(
            holds,
            "a video in progress has an active job, and a failed one has none",
            video.id,
        );
    }
}
