//! Tests which LUT or colour transform applies to a video shot in log.

use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::editing::grade::SetGrade;
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::rejection::Reason;
use catalog::{Command, Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::id::ProjectId;
use protocol::media::probe::Probe;
use testkit::world::{
    World, add, at_ms, blob, complete, finish_probe, node, probe, proxy_id, video_id,
};

struct Library(World);

impl Library {
    fn new() -> Self {
        Self::of(World::default())
    }

    fn of(mut world: World) -> Self {
        let node = Box::new(node(1));
        let announce = Command::AnnounceNode { node };
        world.apply(at_ms(0), announce).reply.expect("new");
        Self(world)
    }

    fn add(&mut self, number: u64, change: impl FnOnce(&mut Probe)) {
        add(&mut self.0, number, "a.mov", 1000);
        complete(&mut self.0, number);
        let mut found = probe(1920, 1080, 100, true);
        change(&mut found);
        finish_probe(&mut self.0, number, found);
    }

    fn set(
        &mut self,
        of: TransformScope,
        transform: Option<ColourTransform>,
    ) -> Result<Reply, Rejection> {
        let command = Command::SetColourTransform(SetColourTransform {
            of,
            colour_transform: transform,
        });
        let reply = self.0.apply(at_ms(2000), command).reply;
        self.0.assert_invariants();
        reply
    }

    fn colour_transform(&self, number: u64) -> Option<ColourTransform> {
        let video = self.0.catalog.video(video_id(number)).expect("there");
        self.0
            .catalog
            .colour_transform(video)
            .map(|(transform, _)| transform)
    }
}

fn curve(name: &str) -> ColourTransform {
    ColourTransform::Curve(name.to_owned())
}

#[test]
fn the_choice_for_one_clip_counts_before_those_for_its_camera_and_project() {
    let mut library = Library::new();
    let sony = |log: Option<&str>| {
        let log = log.map(str::to_owned);
        move |found: &mut Probe| {
            found.found.recording.camera = Some("Sony FX6".to_owned());
            found.found.recording.log = log;
        }
    };
    library.add(1, sony(Some("s-log3")));
    library.add(2, sony(None));
    library.add(3, |_| {});
    library.add(4, |found| found.video.hdr = true);
    let transforms =
        |library: &Library| [1, 2, 3, 4].map(|number| library.colour_transform(number));
    assert_eq!(
        transforms(&library),
        [Some(curve("s-log3")), None, None, None]
    );

    let project = TransformScope::Project(ProjectId::LIBRARY);
    let done = library.set(project.clone(), Some(curve("logc3")));
    assert_eq!(done, Ok(Reply::Done));
    let logc3 = Some(curve("logc3"));
    let all = [logc3.clone(), logc3.clone(), logc3.clone(), None];
    assert_eq!(transforms(&library), all);

    // A camera setting is per log curve, so videos without a curve in their metadata have a
    // separate setting.
    let video = library.0.catalog.video(video_id(2)).expect("there");
    let camera = TransformScope::camera(video).expect("named");
    library
        .set(camera, Some(curve("s-log2")))
        .expect("a camera");
    let off = library.set(
        TransformScope::Video(video_id(3)),
        Some(ColourTransform::Off),
    );
    assert_eq!(off, Ok(Reply::Done));
    let all = [
        logc3,
        Some(curve("s-log2")),
        Some(ColourTransform::Off),
        None,
    ];
    assert_eq!(transforms(&library), all);

    library.set(project, None).expect("chosen");
    assert_eq!(library.colour_transform(1), Some(curve("s-log3")));
    let unknown = library.set(
        TransformScope::Video(video_id(1)),
        Some(ColourTransform::Lut(blob(1))),
    );
    assert!(unknown.is_err());
    let of_hdr = library.set(TransformScope::Video(video_id(4)), Some(curve("logc3")));
    assert!(matches!(of_hdr, Err(Rejection::Coded(Reason::LutOnHdr(_)))));
}

#[test]
fn a_grade_renders_the_proxies_with_a_lut_again() {
    let mut library = Library::of(World::at_level(FormatLevel::NEWEST));
    library.add(1, |_| {});
    library.add(2, |found| found.video.hdr = true);
    let mut world = library.0;
    for (number, preset) in [(1, "h264"), (2, "prores-proxy")] {
        let create = ProxyCommand::Create(CreateProxy {
            proxy: proxy_id(number),
            video: video_id(1),
            preset: preset.to_owned(),
        });
        let outcome = world.apply(at_ms(2000), Command::Proxy(create));
        outcome.reply.expect("built in");
    }
    // Returns which of the two proxies get a new file.
    let mut set = |number: u64, grade: Cdl| {
        let files = |world: &World| {
            [1, 2].map(|proxy| {
                world
                    .catalog
                    .proxy(proxy_id(proxy))
                    .expect("there")
                    .rendering
            })
        };
        let (video, grade, before) = (video_id(number), Some(grade), files(&world));
        let outcome = world.apply(at_ms(3000), SetGrade { video, grade }.into());
        outcome.reply.expect("a video");
        world.lead_files(at_ms(3000));
        world.assert_invariants();
        [0, 1].map(|at| files(&world)[at] != before[at])
    };
    let grey = Cdl::parse(None, Some("0")).expect("valid");
    assert_eq!(set(1, Cdl::IDENTITY), [false, false]);
    assert_eq!(set(1, grey), [true, false]);
    assert_eq!(set(1, grey), [false, false]);
    set(2, grey);
    let grades = [1, 2].map(|number| {
        let video = world.catalog.video(video_id(number)).expect("there");
        (video.grade(), video.grade_before_lut())
    });
    assert_eq!(grades, [(Some(grey), Some(grey)), (Some(grey), None)]);
}
