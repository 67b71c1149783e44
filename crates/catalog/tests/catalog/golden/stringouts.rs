//! Samples of the commands and records of string-outs.

use catalog::Command;
use catalog::editing::stringout::edit::{ChangeItem, Edit, NewItem};
use catalog::editing::stringout::render::{Audio, AudioInput, Content, Recipe};
use catalog::editing::stringout::timeline::TimelineId;
use catalog::editing::stringout::{Item, Stringout, StringoutCommand, Trashed};
use catalog::snapshot::Record;
use protocol::id::{CommentId, ProjectId, StringoutId};
use protocol::media::audio_roles::AudioSource;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::stringout::{Conform, Format, ItemKind, Piece};
use testkit::world::{at_ms, blob, subclip_id, video_id};

const FRAMES: FrameRange = FrameRange { start: 3, end: 300 };
const FORMAT: Format = Format {
    size: Resolution {
        width: 1280,
        height: 720,
    },
    rate: FrameRate::new(30_000, 1001).expect("a rate"),
};
const CHANNEL: Option<AudioSource> = Some(AudioSource {
    track: 1,
    channel: Some(2),
});

fn id() -> StringoutId {
    StringoutId::derived(at_ms(0), 1, 60)
}

pub(super) const fn name_of(command: &StringoutCommand) -> &'static str {
    match command {
        StringoutCommand::Create { .. } => "create_stringout",
        StringoutCommand::Edit(..) => "edit_stringout",
        StringoutCommand::Render(_) => "render_stringout",
        StringoutCommand::Trash(_) => "trash_stringout",
        StringoutCommand::Restore(_) => "restore_stringout",
        StringoutCommand::Purge(_) => "purge_stringout",
        StringoutCommand::Advance(_) => "advance_timeline",
        StringoutCommand::Prune(_) => "prune_timelines",
    }
}

pub(super) fn commands() -> [Command; 8] {
    let item = NewItem {
        video: video_id(1),
        name: "Wide".to_owned(),
        frames: Some(FRAMES),
        follows_newest: true,
        audio: None,
    };
    let edits = vec![
        Edit::Set {
            name: Some("Day 2".to_owned()),
            rate: Some(FORMAT.rate),
            size: Some(FORMAT.size),
        },
        Edit::Add {
            items: vec![item],
            before: Some(2),
        },
        Edit::Change(ChangeItem {
            item: 1,
            name: None,
            start: Some(4),
            end: Some(9),
            follows_newest: Some(false),
        }),
        Edit::Move {
            items: vec![3, 1],
            before: None,
        },
    ];
    [
        StringoutCommand::Create {
            stringout: id(),
            name: "Selects".to_owned(),
            edits,
        },
        StringoutCommand::Edit(id(), Edit::Remove(vec![1])),
        StringoutCommand::Render(id()),
        StringoutCommand::Trash(id()),
        StringoutCommand::Restore(id()),
        StringoutCommand::Purge(id()),
        StringoutCommand::Advance(TimelineId::Subclip(subclip_id(1))),
        StringoutCommand::Prune(vec![super::generation_id()]),
    ]
    .map(Command::Stringout)
}

pub(super) fn advance_video() -> Command {
    Command::Stringout(StringoutCommand::Advance(TimelineId::Video(video_id(1))))
}

pub(super) fn with_audio_tracks() -> Command {
    let items = vec![NewItem {
        video: video_id(1),
        name: String::new(),
        frames: None,
        follows_newest: false,
        audio: CHANNEL,
    }];
    Command::Stringout(StringoutCommand::Create {
        stringout: id(),
        name: "Selects".to_owned(),
        edits: vec![
            Edit::Add {
                items,
                before: None,
            },
            Edit::SetAudio {
                item: 1,
                audio: CHANNEL,
            },
        ],
    })
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let item = Item {
        id: 7,
        video: video_id(1),
        name: "Wide".to_owned(),
        frames: FRAMES,
        rate: FORMAT.rate,
        is_whole: false,
        follows_newest: true,
        kind: ItemKind::Video,
        audio: None,
    };
    let stringout = Stringout {
        rate: Some(FORMAT.rate),
        size: Some(FORMAT.size),
        items: vec![item],
        last_item: 8,
        updated_at: at_ms(2),
        trashed: Some(Trashed {
            deleted_at: at_ms(3),
            kept_until: at_ms(4),
        }),
        ..Stringout::new(id(), ProjectId::LIBRARY, "Selects".to_owned(), at_ms(1))
    };
    let mut with_still = stringout.clone();
    with_still.items[0].kind = ItemKind::Still;
    let mut edited = stringout.clone();
    edited.items[0].audio = CHANNEL;
    edited.cut_comments = vec![CommentId::derived(at_ms(0), 1, 61)];
    let piece = Content::Piece(Piece {
        format: FORMAT,
        item: Some(Conform {
            source: FRAMES,
            source_rate: FrameRate::new(25, 1).expect("a rate"),
            rate: FORMAT.rate,
        }),
        offsets: FrameRange { start: 0, end: 9 },
    });
    let audio = Content::Audio(Audio {
        format: FORMAT,
        frames: 9,
        inputs: vec![AudioInput {
            video: video_id(1),
            generation: super::generation_id(),
            start_sample: 1602,
        }],
    });
    let generation = |content, audio, has_timecode| {
        let found = super::records()
            .into_iter()
            .find_map(|(_, record)| match record {
                Record::Generation(generation) => Some(generation),
                _ => None,
            });
        let (mut generation, key) = (found.expect("a sample"), blob(1));
        generation.stringout = Some(Box::new(Recipe {
            key,
            content,
            audio,
            has_timecode,
        }));
        Record::Generation(generation)
    };
    vec![
        ("stringout", Record::Stringout(stringout)),
        ("stringout_still", Record::Stringout(with_still)),
        ("stringout_piece", generation(piece.clone(), None, false)),
        ("stringout_audio", generation(audio.clone(), None, false)),
        ("stringout_timecode", generation(audio, None, true)),
        ("stringout_track_and_cut_comment", Record::Stringout(edited)),
        (
            "stringout_piece_of_track",
            generation(piece, CHANNEL, false),
        ),
    ]
}
