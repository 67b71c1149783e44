//! Samples for format level 4: the reasons of rejections.

use catalog::Rejection;
use catalog::expectation::Subject;
use catalog::rejection::Reason;
use protocol::codec;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::NodeId;
use protocol::transcript::TranscriptId;
use testkit::golden::Golden;
use testkit::world::{at_ms, reply_id, subclip_id};

pub(super) fn check(golden: &mut Golden) {
    let (subject, given, limit) = (Subject::Frames(subclip_id(1)), 300, 200);
    let name = || "a".to_owned();
    let samples = [
        Reason::Changed {
            subject,
            name: name(),
        },
        Reason::InvalidTransaction,
        Reason::IncompleteTransaction,
        Reason::TooManyStagedChunks,
        Reason::TransactionTooLarge { given, limit },
        Reason::ChangeTooLarge { given, limit },
        Reason::TooManyChanges { given, limit },
        Reason::OnlyCaKey { name: name() },
        Reason::ChangesReviewLink { title: name() },
        Reason::FramesNotShared,
        Reason::TrashFull,
        Reason::NotExpired,
        Reason::LockedWithoutTrash,
        Reason::ProjectHasStringouts,
        Reason::ParentInTrash,
        Reason::SubclipNotInTrash(subclip_id(1)),
        Reason::SubclipExists(subclip_id(1)),
        Reason::ReplyExists(reply_id(1)),
        Reason::NotPlanned,
        Reason::InvalidAudioChoice,
        Reason::NoArchive(name()),
        Reason::OtherArchive(name()),
        Reason::NoTranscript(TranscriptId::Speech),
        Reason::TranscriptChanged,
        Reason::InvalidCorrection,
        Reason::TooManyCorrections { given, limit },
        Reason::TooManySubtitleFiles { limit },
        Reason::NotSubtitleFile,
        Reason::SameSubtitles,
        Reason::InvalidLanguage,
        Reason::EmbeddedTrack,
        Reason::FileKindRenamed,
        Reason::SpeechModelInUse,
        Reason::NoSpeechModel,
        Reason::NoAudio,
        Reason::UnknownSpeechLanguage(name()),
        Reason::NotASpeechModel,
        Reason::NotGradable,
        Reason::OtherSourceFolder {
            known: name(),
            given: name(),
        },
        Reason::Document(name()),
        Reason::DeletionsHeld,
        Reason::CatalogueAhead(at_ms(1)),
        Reason::ArchiveNeeded(given),
        Reason::ArchiveHasPolicy(name()),
        Reason::InvalidIntake,
        Reason::NoFolder(super::intake::folders::folder_id(1)),
        Reason::FolderExists(name()),
        Reason::InvalidFolderName,
        Reason::FolderInItself,
        Reason::TopFolder,
        Reason::NotInFolderProject,
        Reason::FolderTooDeep,
        Reason::TooManyFolders,
        Reason::FolderTooLarge,
        Reason::ProjectHasSidecars(testkit::world::video_id(1)),
        Reason::CodeUsed,
        Reason::SignInChanged,
        Reason::UsedInOtherProject(name()),
        Reason::LockedByOtherProject(at_ms(1)),
        Reason::TooManyPulls,
        Reason::PresetNotForRanges(name()),
        Reason::OnlyCameraProxy,
        Reason::OriginIsFilling,
        Reason::AuditLogFull,
        Reason::Empty(name()),
        Reason::NotPrintable(name()),
        Reason::TooLong {
            what: name(),
            given,
            limit,
        },
        Reason::FileTooLarge { given, limit },
        Reason::OverQuota {
            owner: name(),
            given,
            limit,
        },
        Reason::AlreadyUploading,
        Reason::EmptyReplacement(name()),
        Reason::NoUsers,
        Reason::FirstUserNotAdmin,
        Reason::UserDisabled(name()),
        Reason::InvitationExpired,
        Reason::LockShortened(name()),
        Reason::UnknownJoinToken,
        Reason::JoinTokenUsed,
        Reason::JoinTokenExpired,
        Reason::PoolTokenExpired(name()),
        Reason::UnsupportedLevel {
            levels: FormatLevels::default(),
            level: FormatLevel::SIXTH,
        },
        Reason::NeedsLevel {
            needed: FormatLevel::SIXTH,
            level: FormatLevel::SIXTH,
        },
        Reason::OnlyCopy {
            name: name(),
            videos: given,
        },
        Reason::NodeRemoved(NodeId(1)),
        Reason::BinInItself(name()),
        Reason::BinTooLarge { given, limit },
        Reason::CommaInTag,
        Reason::NotAnalysed,
        Reason::EmptyRange(name()),
        Reason::OutPointAfterEnd { given, limit },
        Reason::NoVideoTrack(name()),
        Reason::NoOverlap(name()),
        Reason::LutOnHdr(name()),
        Reason::UnusableLut(name()),
        Reason::UnusablePreset {
            name: name(),
            why: name(),
        },
        Reason::CommentChanged,
        Reason::NotAReviewer,
        Reason::VersionInOtherProject,
        Reason::ExpiryInPast,
        Reason::EmptyReviewLink,
        Reason::InvalidWebhookUrl,
        Reason::NoWebhookEvents,
    ];
    let next = u8::try_from(samples.len()).expect("few");
    let next = codec::decode::<Reason>(&[FormatLevel::NEWEST.number(), next]);
    let is_complete = format!("{next:?}").contains("Reason has no variant");
    assert!(is_complete, "append a sample of the new reason");
    for (code, reason) in samples.into_iter().enumerate() {
        let rejection = Rejection::from(reason);
        golden.check(&format!("rejection_{code}"), &rejection);

        // Version 0.4.0 must be able to decode it, and give the same HTTP status.
        let older = rejection.clone().for_level(FormatLevel::SIXTH);
        assert!(codec::encode_at(FormatLevel::SIXTH, &older).is_ok());
        assert_eq!(older.kind(), rejection.kind());
        assert_eq!(older.is_over_quota(), rejection.is_over_quota());
    }
}
