//! A seeded property test of the placement rule, with outages, rule changes and differing views.

use std::collections::BTreeSet;

use catalog::placement::{Policy, Presence};
use protocol::id::{BlobHash, NodeId};

const SITES: [&str; 3] = ["berlin", "lyon", "oslo"];

struct Model {
    seed: [u8; 8],
    draws: u64,
    /// The site of each node, whose id is its index.
    sites: Vec<&'static str>,
    policy: Policy,
    holders: Vec<NodeId>,
    /// For each node, its view of every node.
    views: Vec<Vec<Presence>>,
    /// Removals that were decided and verified, and are not applied yet.
    proposed: Vec<(NodeId, BTreeSet<NodeId>)>,
}

fn index(node: NodeId) -> usize {
    usize::try_from(node.0).expect("a small id")
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut model = Self {
            seed: seed.to_be_bytes(),
            draws: 0,
            sites: Vec::new(),
            policy: Policy::default(),
            holders: vec![NodeId(0)],
            views: Vec::new(),
            proposed: Vec::new(),
        };
        for _ in 0..2 + model.below(6) {
            let site = SITES[model.below(3)];
            model.sites.push(site);
        }
        model.change_rules();
        model.change_views();
        model
    }

    fn below(&mut self, bound: usize) -> usize {
        self.draws += 1;
        let hash = BlobHash::of(&[self.seed, self.draws.to_be_bytes()].concat());
        usize::from(hash.as_bytes()[0]) % bound
    }

    fn change_rules(&mut self) {
        let excluded = SITES.get(self.below(6)).copied();
        let mut policy = Policy::default();
        for site in SITES {
            if Some(site) != excluded && self.below(3) == 0 {
                policy.sites.insert(site.to_owned());
            }
        }
        policy.copies = policy.sites.len().max(1 + self.below(3));
        for (id, site) in (0..).zip(self.sites.clone()) {
            let nodes = match self.below(6) {
                0 => &mut policy.draining,
                _ => &mut policy.nodes,
            };
            if Some(site) != excluded {
                nodes.insert(NodeId(id), site.to_owned());
            }
        }
        self.policy = policy;
    }

    fn change_views(&mut self) {
        let count = self.sites.len();
        self.views = vec![vec![Presence::Ready; count]; count];
        for (me, other) in (0..count).flat_map(|me| (0..count).map(move |other| (me, other))) {
            self.views[me][other] = match self.below(8) {
                0 => Presence::Full,
                1 if me != other => Presence::Silent,
                2 | 3 if me != other => Presence::Gone,
                _ => Presence::Ready,
            };
        }
    }

    /// Lets a node act on its view. Returns whether it did anything.
    fn step(&mut self, me: NodeId, is_impatient: bool) -> bool {
        let (policy, seed, holders) = (&self.policy, &self.seed, &self.holders);
        let view = &self.views[index(me)];
        let presence = |node| view[index(node)];
        if holders.contains(&me) {
            let keepers = policy.keepers(seed, holders, me, &presence);
            let acts = keepers.is_some();
            self.proposed.extend(keepers.map(|keepers| (me, keepers)));
            return acts;
        }
        let target = policy.target(seed, holders, &presence);
        let fallbacks = policy.fallbacks(seed, holders, &target, &presence);
        let acts = target.contains(&me) || (is_impatient && fallbacks.contains(&me));
        if acts {
            self.holders.push(me);
        }
        acts
    }

    /// Applies the proposed removals with the checks of the catalogue.
    fn commit(&mut self) {
        for (node, keepers) in std::mem::take(&mut self.proposed) {
            if !keepers.iter().all(|keeper| self.holders.contains(keeper))
                || !self.policy.allows_removal(node, &keepers)
            {
                continue;
            }
            let before = self.required_sites_with_a_copy();
            self.holders.retain(|holder| *holder != node);
            let allowed = self.policy.nodes.len() + self.policy.draining.len();
            let required = self.policy.copies.min(allowed).max(1);
            assert!(self.holders.len() >= required, "seed {:?}", self.seed);
            assert_eq!(
                self.required_sites_with_a_copy(),
                before,
                "seed {:?}",
                self.seed
            );
        }
    }

    fn required_sites_with_a_copy(&self) -> BTreeSet<&'static str> {
        let sites = self.holders.iter().map(|node| self.sites[index(*node)]);
        sites
            .filter(|site| self.policy.sites.contains(*site))
            .collect()
    }

    /// Runs all nodes until none acts.
    fn settle(&mut self, is_impatient: bool) {
        for _ in 0..50 {
            self.commit();
            let mut has_acted = false;
            for id in 0..self.sites.len() as u64 {
                has_acted |= self.step(NodeId(id), is_impatient);
            }
            if !has_acted {
                return;
            }
        }
        panic!("seed {:?} oscillates", self.seed);
    }
}

#[test]
fn copies_converge_and_no_removal_leaves_too_few() {
    for seed in 0..2_000 {
        let mut model = Model::new(seed);
        for _ in 0..100 {
            match model.below(12) {
                0 => model.change_rules(),
                1 => model.change_views(),
                2 | 3 => model.commit(),
                draw => {
                    let node = model.below(model.sites.len());
                    model.step(NodeId(node as u64), draw < 6);
                }
            }
        }
        model.settle(false);

        let count = model.sites.len();
        model.views = vec![vec![Presence::Ready; count]; count];
        model.settle(true);
        let (kept, others): (Vec<NodeId>, Vec<NodeId>) = model
            .holders
            .iter()
            .copied()
            .partition(|node| model.policy.nodes.contains_key(node));
        assert!(model.policy.is_settled(&kept), "seed {seed}");
        // A draining or excluded node keeps its copy only if the others can't replace it.
        let policy = &model.policy;
        let mut sites = policy.sites.iter();
        let can_replace = policy.nodes.len() >= policy.copies
            && sites.all(|site| policy.nodes.values().any(|other| other == site));
        assert!(others.is_empty() || !can_replace, "seed {seed}");
    }
}
