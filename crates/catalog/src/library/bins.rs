//! Pure: bins, which group the videos of a project and can be nested.
//!
//! `apply` detects duplicate names by comparing them in lower case, as all released versions do.
//! Queries also ignore Unicode normalisation. Before proposing a name, a node therefore checks for
//! such duplicates with [`Catalog::bin_by_name`].

use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::{BinId, ProjectId};
use protocol::time::Timestamp;
use roaring::{MultiOps as _, RoaringBitmap};

use crate::Catalog;
use crate::context::Context;
use crate::index::{Facet, folded};
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of bins in the library.
pub const BINS_MAX: usize = 1_000;
/// Maximum length of a bin name in characters.
pub const BIN_NAME_MAX_CHARS: usize = 100;
/// Maximum nesting depth of bins.
const BIN_DEPTH_MAX: usize = 10;
/// Maximum number of videos per bin, so that one command can delete a bin.
pub const VIDEOS_PER_BIN_MAX: u64 = 10_000;

/// A named group of videos.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Bin {
    pub id: BinId,
    /// Display name. Unique among sibling bins, ignoring case.
    pub name: String,
    pub created_at: Timestamp,
    /// The bin's project. A bin can only contain videos of its project.
    #[since(2)]
    pub project: ProjectId,
    /// The parent bin; `None` at the top level.
    #[since(2)]
    pub parent: Option<BinId>,
}

/// Creates an empty bin.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateBin {
    pub bin: BinId,
    pub name: String,
    /// The parent bin; `None` at the top level.
    #[since(2)]
    pub parent: Option<BinId>,
}

/// Moves a bin and its contents into another bin, or to the top level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct MoveBin {
    pub bin: BinId,
    pub parent: Option<BinId>,
}

/// Renames a bin.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RenameBin {
    pub bin: BinId,
    pub name: String,
}

impl Catalog {
    pub fn bin(&self, id: BinId) -> Option<&Bin> {
        self.bins.get(&id)
    }

    pub fn bins(&self) -> impl Iterator<Item = &Bin> {
        self.bins.values()
    }

    /// Finds a bin by name among the children of `parent`, or at the project's top level. Ignores
    /// case and Unicode normalisation.
    pub fn bin_by_name(
        &self,
        name: &str,
        project: ProjectId,
        parent: Option<BinId>,
    ) -> Option<&Bin> {
        let name = folded(name);
        self.bins_in(project, parent)
            .find(|bin| folded(&bin.name) == name)
    }

    fn bins_in(&self, project: ProjectId, parent: Option<BinId>) -> impl Iterator<Item = &Bin> {
        let bins = self.bins.values();
        bins.filter(move |bin| bin.project == project && bin.parent == parent)
    }

    /// A bin and all of its descendants.
    pub fn with_descendants(&self, bin: BinId) -> Vec<BinId> {
        with_descendants(&self.inner_bins(), bin)
    }

    /// Maps each bin to its direct children.
    fn inner_bins(&self) -> InnerBins {
        let mut inner = InnerBins::new();
        for bin in self.bins() {
            if let Some(parent) = bin.parent {
                inner.entry(parent).or_default().push(bin.id);
            }
        }
        inner
    }

    /// Yields `bin` and then its ancestors, innermost first.
    pub(crate) fn with_ancestors(&self, bin: BinId) -> impl Iterator<Item = BinId> {
        std::iter::successors(Some(bin), |bin| self.bin(*bin)?.parent)
    }

    /// Number of videos in a bin and its descendants.
    pub fn count_within_bin(&self, bin: BinId) -> u64 {
        self.in_bins(&self.with_descendants(bin)).len()
    }

    /// Computes [`Self::count_within_bin`] for all bins, faster than calling it for each one.
    pub fn counts_of_bins(&self) -> BTreeMap<BinId, u64> {
        let inner = self.inner_bins();
        let bins = self.bins().map(|bin| {
            let count = if inner.contains_key(&bin.id) {
                self.in_bins(&with_descendants(&inner, bin.id)).len()
            } else {
                self.count_in_bin(bin.id)
            };
            (bin.id, count)
        });
        bins.collect()
    }

    /// The videos of `bins`.
    pub(crate) fn in_bins(&self, bins: &[BinId]) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let sets = bins.iter().filter_map(|id| index.with(&Facet::Bin(*id)));
        sets.union()
    }

    /// Number of videos directly in a bin, excluding its descendants.
    pub fn count_in_bin(&self, bin: BinId) -> u64 {
        let facet = Facet::Bin(bin);
        self.index
            .videos
            .by_text
            .with(&facet)
            .map_or(0, RoaringBitmap::len)
    }

    pub(crate) fn create_bin(
        &mut self,
        context: &mut Context,
        command: CreateBin,
    ) -> Result<Reply, Rejection> {
        let CreateBin {
            bin: id,
            name,
            parent,
        } = command;
        if let Some(known) = self.bins.get(&id) {
            return if known.name == name {
                Ok(Reply::Already)
            } else {
                Err(Rejection::exists(format!("bin {id}")))
            };
        }
        let project = context.project();
        self.check_bin_name(&name, None, project, parent)?;
        self.check_bin_parent(project, parent, 1)?;
        limits::at_most(
            "the number of bins in all projects",
            count(self.bins.len() + 1),
            count(BINS_MAX),
        )?;
        let created_at = context.at;
        let bin = Bin {
            id,
            name,
            created_at,
            project,
            parent,
            ..Default::default()
        };
        self.bins.insert(id, bin);
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    pub(crate) fn rename_bin(
        &mut self,
        context: &mut Context,
        command: RenameBin,
    ) -> Result<Reply, Rejection> {
        let RenameBin { bin: id, name } = command;
        let mut bin = self.bin_or_refuse(id)?.clone();
        if bin.name == name {
            return Ok(Reply::Already);
        }
        self.check_bin_name(&name, Some(id), bin.project, bin.parent)?;
        bin.name = name;
        self.bins.insert(id, bin);
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    pub(crate) fn move_bin(
        &mut self,
        context: &mut Context,
        command: MoveBin,
    ) -> Result<Reply, Rejection> {
        let MoveBin { bin: id, parent } = command;
        let mut bin = self.bin_or_refuse(id)?.clone();
        if bin.parent == parent {
            return Ok(Reply::Already);
        }
        if parent.is_some_and(|parent| self.with_ancestors(parent).any(|outer| outer == id)) {
            return Err(Reason::BinInItself(bin.name.clone()).into());
        }
        let within = self.with_descendants(id);
        let depth = |inner: &BinId| {
            self.with_ancestors(*inner)
                .take_while(|one| *one != id)
                .count()
        };
        let height = 1 + within.iter().map(depth).max().unwrap_or(0);
        self.check_bin_parent(bin.project, parent, height)?;
        self.check_bin_name(&bin.name, Some(id), bin.project, parent)?;
        bin.parent = parent;
        self.bins.insert(id, bin);
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    /// Checks that a bin can be placed in `parent`. `height` is the number of levels that the bin
    /// and its nested bins have.
    fn check_bin_parent(
        &self,
        project: ProjectId,
        parent: Option<BinId>,
        height: usize,
    ) -> Result<(), Rejection> {
        let Some(parent) = parent else {
            return Ok(());
        };
        let outer = self.bin_or_refuse(parent)?;
        if outer.project != project {
            return Err(Rejection::wrong_state(
                format!("bin {:?}", outer.name),
                "in another project",
            ));
        }
        limits::at_most(
            "the depth of nested bins",
            count(self.with_ancestors(parent).count() + height),
            count(BIN_DEPTH_MAX),
        )
    }

    pub(crate) fn delete_bin(
        &mut self,
        context: &mut Context,
        id: BinId,
    ) -> Result<Reply, Rejection> {
        self.bin_or_refuse(id)?;
        let bins = self.with_descendants(id);
        if bins.len() > 1 {
            let (given, limit) = (self.in_bins(&bins).len(), VIDEOS_PER_BIN_MAX);
            if given > limit {
                return Err(Reason::BinTooLarge { given, limit }.into());
            }
        }
        for id in bins {
            for video in self.index.videos.by_text.ids_with(&Facet::Bin(id)) {
                let Some(video) = self.videos.get(&video) else {
                    continue;
                };
                let mut video = (**video).clone();
                video.labels.bins.remove(&id);
                // Don't report each video as changed. There may be thousands, and clients reload
                // after `BinsChanged` anyway.
                self.load_video(video);
            }
            self.bins.remove(&id);
        }
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    pub(crate) fn bin_or_refuse(&self, id: BinId) -> Result<&Bin, Rejection> {
        self.bins
            .get(&id)
            .ok_or_else(|| Rejection::not_found(format!("bin {id}")))
    }

    /// Checks that the name is valid display text and isn't used by a sibling bin.
    fn check_bin_name(
        &self,
        name: &str,
        own: Option<BinId>,
        project: ProjectId,
        parent: Option<BinId>,
    ) -> Result<(), Rejection> {
        limits::check_line("the bin name", name, BIN_NAME_MAX_CHARS)?;
        let name = name.to_lowercase();
        let others = self.bins_in(project, parent);
        let mut others = others.filter(|bin| Some(bin.id) != own);
        match others.find(|bin| bin.name.to_lowercase() == name) {
            Some(other) => Err(Rejection::exists(format!("a bin called {:?}", other.name))),
            None => Ok(()),
        }
    }
}

type InnerBins = BTreeMap<BinId, Vec<BinId>>;

fn with_descendants(inner: &InnerBins, bin: BinId) -> Vec<BinId> {
    let mut found = vec![bin];
    let mut next = 0;
    while let Some(outer) = found.get(next) {
        found.extend(inner.get(outer).into_iter().flatten());
        next += 1;
    }
    found
}
