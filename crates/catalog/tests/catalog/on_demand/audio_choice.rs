//! Another audio choice renders a video again, while the earlier generation keeps its own.

use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::editing::stringout::timeline::TimelineId;
use catalog::library::video::Video;
use catalog::rejection::Reason;
use protocol::id::{StringoutId, VideoId};
use protocol::media::audio_roles::{AudioChoice, AudioChoiceStatus, AudioSource};
use protocol::media::fallback::index_mismatch;
use protocol::preset::Preset;
use testkit::world::proxy_id;

use super::*;

/// Plays one channel of the first track by default.
pub(crate) fn channel(number: u16) -> AudioChoice {
    let source = AudioSource {
        track: 0,
        channel: Some(number),
    };
    AudioChoice {
        default: vec![source],
        ..AudioChoice::default()
    }
}

pub(crate) const fn choose(video: VideoId, choice: AudioChoice) -> Command {
    Command::Delivery(DeliveryCommand::SetAudioChoice(video, choice))
}

impl Farm {
    /// A published lazy video, whose probe is from before format level 4.
    fn published() -> Self {
        let mut probe = ten_minutes();
        probe.found.audio_choice = None;
        let mut farm = Self::at_level(FormatLevel::FOURTH, 1, Lazy::Always, probe);
        farm.publish(farm.parent);
        farm
    }

    fn choose(&mut self, choice: AudioChoice) -> Result<Reply, Rejection> {
        let reply = self.apply(choose(video_id(1), choice));
        self.world.assert_invariants();
        reply
    }

    fn video(&self) -> &Video {
        self.catalog().video(video_id(1)).expect("added")
    }

    fn building(&self) -> GenerationId {
        self.video().building.expect("planned")
    }

    fn status(&self) -> AudioChoiceStatus {
        self.catalog().audio_choice_status(self.video())
    }

    fn choice_of(&self, id: GenerationId) -> Option<AudioChoice> {
        let probe = self.catalog().probe_of(self.catalog().generation(id)?)?;
        probe.found.audio_choice.clone()
    }
}

#[test]
fn a_lazy_video_keeps_its_renditions_while_it_falls_back() {
    let mut farm = Farm::published();
    for (segment, is_first) in [(100, true), (120, false)] {
        farm.load(1, TOP, segment, 0);
        let (job, node) = (farm.job(TOP, segment).id, NodeId(1));
        let lease_until = at_ms(farm.now_ms + 15_000);
        farm.must(Command::AssignJob(AssignJob::new(job, node, lease_until)));
        let before = farm.video().building;
        farm.must(commands::fail_job(job, 1, node, index_mismatch("")));
        farm.world.assert_invariants();
        assert_eq!(farm.video().building != before, is_first);
        assert!(farm.catalog().renders_on_demand(farm.parent()));
    }
    let new = farm.catalog().generation(farm.building()).expect("stored");
    assert_eq!((new.pieces.len(), new.is_lazy), (1, false));
    assert_eq!(farm.status(), AudioChoiceStatus::Applied);
}

#[test]
fn the_published_generation_keeps_its_audio_until_the_last_choice_is_rendered() {
    let mut farm = Farm::published();
    assert_eq!(farm.choose(AudioChoice::default()), Ok(Reply::Already));
    let invalid = Reason::InvalidAudioChoice.into();
    assert_eq!(farm.choose(channel(2)), Err(invalid));

    assert_eq!(farm.choose(channel(0)), Ok(Reply::Done));
    let first = farm.building();
    assert_eq!(farm.choose(channel(1)), Ok(Reply::Done));
    assert_eq!(farm.choose(channel(1)), Ok(Reply::Already));
    assert!(farm.queued_jobs(first).is_empty());
    assert_eq!(farm.video().published, Some(farm.parent));
    assert_eq!(farm.choice_of(farm.parent), None);
    assert_eq!(farm.load(1, TOP, 100, 0), Reply::Done);
    assert_eq!(farm.status(), AudioChoiceStatus::Rendering);

    // The new render is lazy, so a request for all renditions replaces it.
    let all = Command::Delivery(DeliveryCommand::RenderAllRenditions(video_id(1)));
    assert_eq!(farm.apply(all), Ok(Reply::Done));
    let last = farm.building();
    farm.publish(last);
    assert_eq!(farm.choice_of(last), Some(channel(1)));
    assert_eq!(farm.status(), AudioChoiceStatus::Applied);
    farm.world.assert_invariants();
}

#[test]
fn the_same_choice_restarts_a_cancelled_render() {
    let mut farm = Farm::published();
    farm.choose(channel(0)).unwrap();
    let job = farm.queued_jobs(farm.building())[0].id;
    farm.must(Command::CancelJob { job });
    assert_eq!(farm.status(), AudioChoiceStatus::Stopped);
    assert_eq!(farm.choose(channel(0)), Ok(Reply::Done));
    assert_eq!(farm.status(), AudioChoiceStatus::Rendering);
}

#[test]
fn a_choice_replaces_an_unfinished_first_render() {
    let mut farm = Farm::at_level(FormatLevel::FOURTH, 1, Lazy::Never, ten_minutes());
    farm.choose(channel(0)).unwrap();
    assert!(farm.queued_jobs(farm.parent).is_empty());
    assert_eq!(farm.choice_of(farm.building()), Some(channel(0)));
    assert_eq!(farm.status(), AudioChoiceStatus::Applied);
}

#[test]
fn review_files_and_string_outs_follow_the_default_audio() {
    let mut farm = Farm::published();
    let presets = [Preset::built_in().remove(0).name, "review".to_owned()];
    for (number, preset) in (1..).zip(presets) {
        farm.must(commands::create_proxy(
            proxy_id(number),
            video_id(1),
            preset,
        ));
    }
    let stringout = StringoutId::LEAST;
    let items = vec![NewItem {
        video: video_id(1),
        name: String::new(),
        frames: None,
        follows_newest: false,
        audio: None,
    }];
    farm.must(Command::Stringout(StringoutCommand::Create {
        stringout,
        name: "Selects".to_owned(),
        edits: vec![Edit::Add {
            items,
            before: None,
        }],
    }));
    let timeline = TimelineId::Stringout(stringout);
    farm.must(Command::Stringout(StringoutCommand::Advance(timeline)));
    let file = |farm: &Farm, number| farm.catalog().proxy(proxy_id(number)).unwrap().rendering;
    let (edit_proxy, review_file) = (file(&farm, 1), file(&farm, 2));

    let solo = AudioChoice {
        solo: channel(0).default,
        ..AudioChoice::default()
    };
    farm.choose(solo).unwrap();
    farm.lead_files();
    assert_eq!(file(&farm, 2), review_file);
    assert!(!farm.catalog().can_advance(timeline));

    farm.choose(channel(0)).unwrap();
    farm.lead_files();
    assert_eq!(file(&farm, 1), edit_proxy);
    assert_ne!(file(&farm, 2), review_file);
    assert!(farm.catalog().can_advance(timeline));
}
