//! Tests when proxy rules create an edit proxy, re-render it, or leave it unchanged.

use std::collections::BTreeMap;

use catalog::command::Command;
use catalog::editing::file::Status;
use catalog::editing::proxy::{Proxy, ProxyCommand};
use catalog::editing::proxy_rule::{FilterError, PutRule, RuleCommand, RuleSelector};
use catalog::render::job::{Job, Kind};
use catalog::{Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::RuleId;
use protocol::job::{Priority, Unit};
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, node, preset, probe, proxy_id, rendered, video_id,
};

fn rule_id(number: u64) -> RuleId {
    RuleId::derived(at_ms(0), number, 60)
}

pub(crate) fn rule(
    number: u64,
    filter: &[(&str, &str)],
    preset: &str,
    is_for_past: bool,
) -> PutRule {
    let filter = filter.iter();
    PutRule {
        rule: rule_id(number),
        name: format!("Rule {number}"),
        project: None,
        filter: filter
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect(),
        preset: preset.to_owned(),
        is_on: true,
        is_for_past,
        priority: Priority::Low,
    }
}

pub(super) struct Library {
    pub(super) world: World,
    now: i64,
}

impl Library {
    fn new() -> Self {
        Self::of(World::default())
    }

    pub(super) fn of(world: World) -> Self {
        let mut library = Self { world, now: 0 };
        let announced = library.apply(commands::announce(node(1)));
        announced.expect("a new node");
        library
    }

    pub(super) fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        self.now += 1000;
        self.world.apply(at_ms(self.now), command).reply
    }

    pub(super) fn put(&mut self, rule: PutRule) {
        let put = RuleCommand::Put(Box::new(rule));
        let put = self.apply(Command::Rule(put));
        put.expect("a sound rule");
    }

    /// Uploads and probes a video from `camera` at the current time.
    pub(super) fn shoot(&mut self, number: u64, camera: &str) {
        self.now += 1000;
        add(&mut self.world, number, "a.mov", self.now);
        complete(&mut self.world, number);
        let mut found = probe(1920, 1080, 1500, true);
        found.found.recording.camera = Some(camera.to_owned());
        finish_probe(&mut self.world, number, found);
    }

    /// Applies the rules, as the leader does, until none is due. Returns the number of commands.
    pub(super) fn settle(&mut self) -> usize {
        let mut commands = 0;
        loop {
            let due = self.world.catalog.due_rule_applications();
            if due.is_empty() {
                self.world.assert_invariants();
                return commands;
            }
            for one in due {
                let command = Command::Rule(RuleCommand::Apply(one));
                assert_eq!(self.apply(command), Ok(Reply::Done));
                commands += 1;
            }
        }
    }

    pub(super) fn proxies(&self, video: u64) -> Vec<&Proxy> {
        let proxies = self.world.catalog.proxies_of_video(video_id(video));
        proxies.map(AsRef::as_ref).collect()
    }

    pub(super) fn presets(&self, video: u64) -> Vec<&str> {
        let proxies = self.proxies(video);
        proxies.iter().map(|one| one.preset.name.as_str()).collect()
    }

    /// The queued jobs of edit proxies.
    pub(super) fn waiting(&self) -> Vec<Job> {
        let jobs = self.world.catalog.jobs();
        let is_proxy = |job: &&Job| {
            let unit = Unit::Proxy;
            matches!(job.kind, Kind::Unit { unit: found, .. } if found == unit)
        };
        let waits = |job: &&Job| job.state == catalog::render::job::State::Waiting;
        jobs.map(AsRef::as_ref)
            .filter(is_proxy)
            .filter(waits)
            .cloned()
            .collect()
    }

    /// Renders the queued edit proxies.
    pub(super) fn render(&mut self) {
        self.render_jobs(self.waiting());
    }

    fn render_jobs(&mut self, jobs: Vec<Job>) {
        for job in jobs {
            let Kind::Unit { generation, .. } = job.kind else {
                unreachable!("filtered");
            };
            let until = at_ms(self.now + 60_000);
            let commands = rendered(&self.world.catalog, &job, until);
            let published = Command::PublishGeneration { generation };
            for command in commands.into_iter().chain([published]) {
                self.apply(command).expect("in order");
            }
        }
    }
}

#[test]
fn a_rule_makes_a_proxy_of_each_matching_video_once() {
    let mut library = Library::new();
    library.shoot(1, "ARRI ALEXA Mini");
    library.put(rule(1, &[("camera", "arri*")], "prores-proxy", false));
    library.shoot(2, "ARRI ALEXA Mini");
    library.shoot(3, "Sony FX6");
    assert_eq!(library.settle(), 1);
    // The first video was added before the rule, so it gets no proxy.
    let made = [1, 2, 3].map(|video| library.presets(video).len());
    assert_eq!(made, [0, 1, 0]);
    let proxy = library.proxies(2)[0].id;
    let job = library
        .world
        .catalog
        .jobs()
        .find(|job| {
            matches!(
                job.kind,
                Kind::Unit {
                    unit: Unit::Proxy,
                    ..
                }
            )
        })
        .unwrap();
    assert_eq!(job.priority, Priority::Low);
    // A proxy that a user deletes is not created again.
    let delete = Command::Proxy(ProxyCommand::Delete { proxy });
    library.apply(delete).unwrap();
    assert_eq!(library.settle(), 0);
    assert_eq!(library.presets(2), [""; 0]);
}

#[test]
fn a_retroactive_rule_forecasts_its_proxies() {
    let mut library = Library::new();
    for video in 1..=250 {
        library.shoot(video, "Sony FX6");
    }
    let lt = library.world.catalog.preset("prores-lt").unwrap();
    let all = RuleSelector {
        project: None,
        filter: &BTreeMap::new(),
        since: None,
    };
    let forecast = library.world.catalog.forecast(&all, &lt).unwrap();
    assert_eq!(
        (forecast.proxies, forecast.duration_ms),
        (250, 250 * 60_000)
    );
    library.put(rule(1, &[], "prores-lt", true));
    // One command covers at most a hundred videos.
    assert_eq!(library.settle(), 3);
    let forecast = library.world.catalog.forecast(&all, &lt).unwrap();
    assert_eq!(forecast.proxies, 0);
    let made = library.world.catalog.proxy_counts_by_rule();
    assert_eq!(made[&rule_id(1)].waiting, 250);
}

#[test]
fn another_preset_makes_everything_again_and_deletes_the_old_files_at_last() {
    let mut library = Library::new();
    library.put(rule(1, &[], "prores-proxy", true));
    library.put(rule(2, &[("tags", "vfx")], "prores-proxy", true));
    library.shoot(1, "Sony FX6");
    library.shoot(2, "Sony FX6");
    let label = commands::add_tag(video_id(2), "VFX");
    library.apply(label).unwrap();
    library.settle();
    library.render();
    assert_eq!(library.presets(2), ["prores-proxy"]);
    // Changing the name or the filter re-renders nothing.
    library.put(PutRule {
        name: "Dailies".to_owned(),
        ..rule(1, &[("camera", "sony*")], "prores-proxy", true)
    });
    assert_eq!(library.settle(), 0);
    library.put(rule(1, &[], "dnxhr-lb", true));
    library.settle();
    assert_eq!(library.presets(1), ["prores-proxy", "dnxhr-lb"]);
    library.render();
    assert_eq!(library.presets(1), ["dnxhr-lb"]);
    // The other rule still needs the old proxy of this video.
    assert_eq!(library.presets(2), ["prores-proxy", "dnxhr-lb"]);
    for proxy in library.proxies(2) {
        assert_eq!(library.world.catalog.status_of_proxy(proxy), Status::Ready);
    }
}

#[test]
fn the_old_preset_finishing_first_does_not_delete_the_new_proxy() {
    let mut library = Library::of(World::at_level(FormatLevel::NEWEST));
    library.put(rule(1, &[], "prores-proxy", true));
    library.shoot(1, "Sony FX6");
    library.settle();
    let old = library.waiting();

    library.put(rule(1, &[], "dnxhr-lb", true));
    library.settle();
    library.render_jobs(old);
    assert_eq!(library.presets(1), ["prores-proxy", "dnxhr-lb"]);

    library.render();
    assert_eq!(library.presets(1), ["dnxhr-lb"]);
}

#[test]
fn the_priority_of_a_rule_is_that_of_its_jobs() {
    let mut library = Library::new();
    library.put(rule(1, &[], "prores-proxy", true));
    library.shoot(1, "Sony FX6");
    library.settle();
    let priorities = |library: &Library| -> Vec<Priority> {
        library.waiting().iter().map(|job| job.priority).collect()
    };
    assert_eq!(priorities(&library), [Priority::Low]);
    library.put(PutRule {
        priority: Priority::High,
        ..rule(1, &[], "prores-proxy", true)
    });
    library.shoot(2, "Sony FX6");
    library.settle();
    assert_eq!(priorities(&library), [Priority::High; 2]);
}

#[test]
fn a_changed_preset_is_made_again_and_one_in_use_cannot_be_deleted() {
    let mut library = Library::new();
    let save = |lines| {
        let preset = preset("dailies", lines);
        Command::Proxy(ProxyCommand::SavePreset { preset })
    };
    library.apply(save(540)).unwrap();
    library.put(rule(1, &[], "dailies", true));
    library.shoot(1, "Sony FX6");
    library.settle();
    library.render();
    library.apply(save(720)).unwrap();
    assert_eq!(library.settle(), 1);
    library.render();
    let [proxy] = library.proxies(1)[..] else {
        panic!("the old one is deleted");
    };
    assert_eq!((proxy.preset.version, proxy.preset.lines), (2, 720));
    let name = "dailies".to_owned();
    let delete = Command::Proxy(ProxyCommand::DeletePreset { name });
    let refused = library.apply(delete).unwrap_err().to_string();
    assert!(refused.contains("Rule 1"), "{refused}");
}

#[test]
fn a_proxy_that_is_there_already_is_enough_and_stays() {
    let mut library = Library::new();
    library.shoot(1, "Sony FX6");
    library.put(rule(1, &[], "prores-lt", true));
    let create =
        |number, preset: &str| commands::create_proxy(proxy_id(number), video_id(1), preset);
    library.apply(create(1, "prores-lt")).unwrap();
    library.settle();
    library.render();
    assert_eq!(library.presets(1), ["prores-lt"]);
    library.put(rule(1, &[], "dnxhr-lb", true));
    library.settle();
    library.render();
    assert_eq!(library.presets(1), ["prores-lt", "dnxhr-lb"]);
}

#[test]
fn a_filter_that_cannot_be_read_finds_nothing_and_says_why() {
    let mut library = Library::new();
    library.shoot(1, "Sony FX6");
    let count = |name: &str, value: &str| {
        let filter = BTreeMap::from([(name.to_owned(), value.to_owned())]);
        library.world.catalog.count_matching(&RuleSelector {
            project: None,
            filter: &filter,
            since: None,
        })
    };
    assert_eq!(count("rate", "25"), Ok(1));
    assert_eq!(count("rate", "29.97"), Ok(0));
    assert_eq!(count("hdr", "false"), Ok(1));
    assert_eq!(count("bits", "10"), Ok(0));
    assert_eq!(count("q", "fx6 SONY"), Ok(1));
    let unknown = FilterError::Unknown("lens".to_owned());
    assert_eq!(count("lens", "50 mm"), Err(unknown));
    assert!(matches!(
        count("rate", "fast"),
        Err(FilterError::Value { .. })
    ));
    assert_eq!(
        count("bin", "Day 1"),
        Err(FilterError::NoBin("Day 1".to_owned()))
    );
    // A rule with an unknown filter field can come from another version of Reelmesh.
    library.put(rule(1, &[("lens", "50 mm")], "prores-proxy", true));
    assert_eq!(library.settle(), 0);
}
