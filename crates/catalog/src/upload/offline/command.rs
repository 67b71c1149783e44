//! Pure: the commands that sync an item.
//!
//! An item normally needs one command, so a file enters the catalogue together with its render. The
//! steps for a very long video are split over several commands.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, GenerationId, NodeId};
use protocol::job::Unit;

use super::{CardReport, EmptyFile, File, Item, PendingManifest, PendingProxy, Render, SignIn};
use crate::Catalog;
use crate::access::users::UseCode;
use crate::command::{Command, UnitTotals};
use crate::context::Context;
use crate::outcome::{Rejection, Reply};

/// Space for the steps of one command. The rest of a 64 KiB log entry is for the request's header.
const COMMAND_BYTES: usize = 62 << 10;
/// Number of units in one step; each takes at most 29 bytes.
const UNITS_PER_STEP: usize = 1_000;

/// One step of a sync. Applying it again changes nothing. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum SyncStep {
    /// Imports a complete upload.
    File {
        file: Box<File>,
        /// The importing node, if it has the original.
        copy: Option<NodeId>,
        /// Whether to delay the probe, because a `Plan` follows.
        render_follows: bool,
    } = 0,
    /// Adopts the probe result and the plan of a render on `node`.
    Plan {
        node: NodeId,
        blob: BlobHash,
        render: Box<Render>,
    } = 1,
    /// Adopts finished units, which are in the outbox of `node`.
    Units {
        node: NodeId,
        generation: GenerationId,
        finished: BTreeMap<Unit, UnitTotals>,
        /// Whether the units that are still missing can now be assigned.
        is_last: bool,
    } = 2,
    EmptyFile(Box<EmptyFile>) = 3,
    SignIn(Box<SignIn>) = 4,
    CardReport(Box<CardReport>) = 5,
    #[since(5)]
    Manifest(Box<PendingManifest>) = 6,
    #[since(5)]
    UsedCode(UseCode) = 7,
    /// Adopts a finished proxy, which is in the outbox of its node.
    #[since(6)]
    Proxy(Box<PendingProxy>) = 8,
}

impl SyncStep {
    /// The node that the step refers to in the catalogue.
    fn node(&self) -> Option<NodeId> {
        match self {
            Self::File { copy, .. } => *copy,
            Self::Plan { node, .. } | Self::Units { node, .. } => Some(*node),
            Self::Proxy(proxy) => Some(proxy.node),
            Self::EmptyFile(_)
            | Self::SignIn(_)
            | Self::CardReport(_)
            | Self::Manifest(_)
            | Self::UsedCode(_) => None,
        }
    }

    fn size_bytes(&self) -> usize {
        let encoded = codec::encode_at(FormatLevel::NEWEST, self);
        encoded.map_or(usize::MAX, |bytes| bytes.len())
    }
}

impl Item {
    /// The commands with which `node` syncs this item, in order. `has_copy` and `has_render` say
    /// whether `node` has a file's original, and its finished units in the outbox.
    pub fn commands(&self, node: NodeId, has_copy: bool, has_render: bool) -> Vec<Command> {
        self.commands_with_proxies(node, has_copy, has_render, Vec::new())
    }

    /// Like [`Self::commands`], followed by the adoption of `proxies`, which are in the outbox. A file
    /// brings its proxies along, because the leader would otherwise start to render them.
    pub fn commands_with_proxies(
        &self,
        node: NodeId,
        has_copy: bool,
        has_render: bool,
        proxies: Vec<PendingProxy>,
    ) -> Vec<Command> {
        let mut steps = match self {
            Self::Proxy(_) => Vec::new(),
            Self::File(file) => file_steps(file, node, has_copy, has_render),
            Self::EmptyFile(empty) => vec![SyncStep::EmptyFile(Box::new(empty.clone()))],
            Self::SignIn(sign_in) => vec![SyncStep::SignIn(Box::new(sign_in.clone()))],
            Self::CardReport(report) => vec![SyncStep::CardReport(Box::new(report.clone()))],
            Self::UsedCode(used) => vec![SyncStep::UsedCode(used.code)],
            Self::Manifest(manifest) => vec![SyncStep::Manifest(Box::new(manifest.clone()))],
        };
        let adoption = |proxy| SyncStep::Proxy(Box::new(PendingProxy { node, ..proxy }));
        steps.extend(proxies.into_iter().map(adoption));

        let mut commands: Vec<Vec<SyncStep>> = Vec::new();
        let mut free_bytes = 0;
        for step in steps {
            let size_bytes = step.size_bytes();
            if let Some(last) = commands.last_mut().filter(|_| size_bytes <= free_bytes) {
                last.push(step);
                free_bytes -= size_bytes;
            } else {
                commands.push(vec![step]);
                free_bytes = COMMAND_BYTES.saturating_sub(size_bytes);
            }
        }
        let command = |steps| Command::Offline(steps);
        commands.into_iter().map(command).collect()
    }
}

fn file_steps(file: &File, node: NodeId, has_copy: bool, has_render: bool) -> Vec<SyncStep> {
    let Some(blob) = file.blob else {
        return Vec::new();
    };
    let mut file = Box::new(file.clone());
    file.failure = None;
    let render = file.render.take().filter(|_| has_render);
    let adoption = render.map_or_else(Vec::new, |render| adoption_steps(render, node, blob));
    let import = SyncStep::File {
        file,
        copy: has_copy.then_some(node),
        render_follows: !adoption.is_empty(),
    };
    std::iter::once(import).chain(adoption).collect()
}

/// Empty if the probe result is too large for a command. The video is then rendered again.
fn adoption_steps(mut render: Render, node: NodeId, blob: BlobHash) -> Vec<SyncStep> {
    let generation = render.generation;
    let finished: Vec<_> = std::mem::take(&mut render.finished).into_iter().collect();
    let render = Box::new(render);
    let plan = SyncStep::Plan { node, blob, render };
    if plan.size_bytes() > COMMAND_BYTES {
        return Vec::new();
    }
    let count = finished.len().div_ceil(UNITS_PER_STEP).max(1);
    let mut finished = finished.into_iter();
    let units = (1..=count).map(|number| SyncStep::Units {
        node,
        generation,
        finished: finished.by_ref().take(UNITS_PER_STEP).collect(),
        is_last: number == count,
    });
    std::iter::once(plan).chain(units).collect()
}

impl Catalog {
    /// Rejects the steps only if the importing node isn't a member, because its copy couldn't be
    /// recorded. The node keeps the item and tries again.
    pub(crate) fn sync_offline(
        &mut self,
        context: &mut Context,
        steps: Vec<SyncStep>,
    ) -> Result<Reply, Rejection> {
        for node in steps.iter().filter_map(SyncStep::node) {
            self.permanent_member_or_refuse(node)?;
        }
        // A held upload is in the trash at once. Its render and its proxies have to follow it there.
        let with_proxies = steps.iter().find_map(|step| match step {
            SyncStep::Proxy(proxy) => Some(proxy.video),
            _ => None,
        });

        let mut has_changed = false;
        for step in steps {
            let is_import = matches!(step, SyncStep::File { .. });
            let held = with_proxies.filter(|video| !is_import && self.is_held_upload(*video));
            has_changed |= match held {
                Some(video) => self.while_restored(context, video, |catalog, context| {
                    catalog.sync_step(context, step)
                }),
                None => self.sync_step(context, step),
            };
        }
        Ok(if has_changed {
            Reply::Done
        } else {
            Reply::Already
        })
    }

    /// Returns whether the step has changed anything.
    fn sync_step(&mut self, context: &mut Context, step: SyncStep) -> bool {
        match step {
            SyncStep::File {
                file,
                copy,
                render_follows,
            } => self.import_file(context, &file, copy, render_follows),
            SyncStep::Plan { node, blob, render } => self.adopt_plan(context, node, blob, *render),
            SyncStep::Units {
                node,
                generation,
                finished,
                is_last,
            } => self.adopt_units(context, node, generation, &finished, is_last),
            SyncStep::Proxy(proxy) => self.adopt_proxy(context, &proxy),
            SyncStep::EmptyFile(empty) => self.import_empty_file(context, &empty),
            SyncStep::SignIn(sign_in) => self.import_sign_in(context, &sign_in),
            SyncStep::CardReport(report) => self.import_report(&report),
            SyncStep::UsedCode(code) => self.import_used_code(code),
            SyncStep::Manifest(manifest) => self.import_manifest(&manifest),
        }
    }
}
