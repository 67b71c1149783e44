//! Pure: the rules of format levels 2 to 6, which `apply` needs to replay old logs.
//!
//! No service runs below level 6, but a data folder can have any part of its catalogue in the log.
//! Today's rules could refuse a command that was acknowledged, or derive other IDs and so orphan
//! the commands after it. `apply` therefore keeps the rules of each level exactly as they were
//! released. Code that `apply` doesn't reach must not ask for them.

use std::ops::Deref;

use protocol::format_level::FormatLevel;

/// A format level, with the rules that only the catalogue needs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct LevelRules(pub(crate) FormatLevel);

impl Deref for LevelRules {
    type Target = FormatLevel;

    fn deref(&self) -> &FormatLevel {
        &self.0
    }
}

macro_rules! rules {
    ($($(#[$doc:meta])* $name:ident = $level:literal,)*) => {
        impl LevelRules {
            $(
                $(#[$doc])*
                pub(crate) const fn $name(self) -> bool {
                    self.0.number() >= $level
                }
            )*
        }
    };
}

rules! {
    /// Snapshots, join requests and the data folder record the format level.
    stores_own_level = 2,
    /// Users and their email notifications can be stored, even if there are none yet.
    stores_users = 2,
    /// Deleted videos go to the trash.
    has_trash = 2,
    /// A LUT can be stored in several parts.
    has_large_luts = 2,
    /// Ladders can have AV1 and a rendition at a reduced frame rate.
    has_extra_renditions = 2,
    /// Audio and camera raw files on cards are videos instead of sidecar files.
    imports_audio_and_raw = 2,
    /// A single-piece video without random access plays while it renders, so its audio is split.
    has_growing_playlists = 2,
    /// Only the newest finished jobs are kept.
    forgets_finished_jobs = 2,
    /// Removed nodes don't count towards the limit on nodes.
    ignores_removed_nodes = 2,
    /// Tags are compared in a Unicode normal form, not only in lower case.
    normalises_tags = 2,

    /// `apply` has stricter checks of permissions and locks.
    has_safeguards = 3,
    /// Entries name users by ID, go to each affected project, stay restricted after its removal, and
    /// cover SSO and large LUTs.
    has_detailed_audit_log = 3,
    /// Users change their own name and password; before, the node does it for them.
    lets_users_change_account = 3,
    /// Comments record the API token that wrote them.
    has_token_authors = 3,
    /// Versions, card files and the deletion lock follow a video into another project.
    moves_video_context = 3,
    /// Deleted comment threads go to the trash.
    trashes_threads = 3,
    /// Files that lose their card go to the trash.
    trashes_card_files = 3,
    /// The review links of a purged version continue with another version.
    hands_over_links = 3,
    /// Presets can use H.264 and overlays.
    has_review_files = 3,
    /// The higher limit on the number of LUTs applies.
    allows_more_luts = 3,
    /// Automatic audio matches are ranked, and record their conflicts.
    ranks_audio_matches = 3,
    /// A recording that spans several files becomes one video.
    joins_recordings = 3,
    /// In-place videos have an essence hash, and survive a moved, rewritten or archived file.
    relinks_in_place_media = 3,
    /// Pieces are sized for the farm's slots, and audio pieces can be independent.
    fits_pieces_to_slots = 3,
    /// Segments can be rendered when a viewer requests them, which lazy rendering needs.
    renders_on_demand = 3,
    /// A video is published without an optional unit that failed.
    omits_optional_units = 3,
    /// The scheduler uses reported speeds, GPUs and problems, and assignments name a processor.
    schedules_by_speed = 3,
    /// A job that is released before its lease expires doesn't count as lost.
    forgives_released_jobs = 3,
    /// Pool workers can join.
    has_pools = 3,
    /// Copies of originals are placed by hash, and can be damaged, retired, lost and repaired.
    manages_copies = 3,
    /// Join tokens can be revoked, and expired ones don't count towards the limit.
    manages_join_tokens = 3,
    /// Offline workers don't delay the next format level; they stop if they are too old.
    upgrades_without_workers = 3,

    /// `apply` refuses changes to a review link's content by callers who couldn't create the link.
    /// Videos and proxy rules record their caller for this.
    guards_review_links = 4,
    /// A card loses an empty file when a client reports that the file now has content.
    forgets_filled_files = 4,
    /// Subclips and replies go to the trash too, nothing leaves it early by itself, and a project
    /// with string-outs can't be removed.
    trashes_everything = 4,
    /// Uploads, moves and deletions have an audit log entry for each video.
    audits_each_video = 4,
    /// Audit log entries about the cluster say what changed.
    describes_cluster_changes = 4,
    /// Users change their own email settings; before, the node does it for them.
    lets_users_choose_mail = 4,
    /// The holders of the CA key are recorded, and the CA can be rotated.
    manages_ca = 4,
    /// A pool token records the addresses that it contains.
    stores_pool_addresses = 4,
    /// A video whose render fails is rendered again on a safer path, and units report damage.
    falls_back = 4,
    /// The files of a take that has one file per track become one recording.
    joins_takes = 4,
    /// Guests can approve the string-outs of new review links.
    approves_stringouts = 4,
    /// Stills and audio-only files can be items of string-outs.
    has_still_and_audio_items = 4,
    /// Inboxes list approvals and change requests.
    has_approvals_in_inbox = 4,
    /// Editors and API tokens can upload LUTs, and administrators can rename them.
    lets_editors_upload_luts = 4,
    /// Subtitle files attach to their videos, and speech can be transcribed.
    has_transcripts = 4,
    /// PDFs and other documents are listed without being probed.
    has_documents = 4,
    /// The audio and versions of an image sequence are matched by folder, not only by name.
    matches_by_folder = 4,
    /// A project's colour space applies only to the sequences whose files it can describe.
    matches_colour_defaults = 4,
    /// A sequence is probed again when the frames that its settings come from may have changed.
    samples_frames = 4,

    /// Deletions leave tombstones, are announced in archives and can be held, and only confirmed
    /// time ends trash periods and locks.
    records_deletions = 5,
    /// The cluster's copies of an in-place original go to the trash when its file is edited.
    trashes_replaced_originals = 5,
    /// A `.ggml` file is a document unless it is the speech model.
    lists_unused_models = 5,
    /// Files in archives get their cards' names, and no names that collide or are too long. Indexes follow
    /// moves, and an import lets the newest upload win.
    reconciles_archives = 5,
    /// Archives are checked, drained and removed, and one that no node can use neither counts for
    /// an original nor holds it up. Any copy with the same hash can repair another.
    survives_lost_archives = 5,
    /// Policies that keep the nodes' copies also copy held uploads, and an import holds them again.
    backs_up_held_uploads = 5,
    /// A new version also needs approval if a shared string-out has a gap or an older version in its
    /// place.
    guards_stringout_gaps = 5,
    /// A guest can approve a string-out, but not the videos that it is cut from.
    limits_guest_approvals = 5,
    /// Transcripts, published renditions, burn-in values and the names of originals are among the
    /// contents of a review link that need the permission to share.
    guards_transcripts_and_renders = 5,
    /// The catalogue records the guests whose feedback only their own review link shows.
    records_private_guests = 5,
    /// Files carry their source, destination and detection, and a duplicate adds no item.
    has_intake = 5,
    /// Every item is in a folder of its project.
    has_folders = 5,
    /// Grades and checksum files are paired with their media, subtitles are matched by source folder,
    /// and a guest's sidecar file needs confirming.
    pairs_sidecars = 5,
    /// Spanned recordings and takes are also joined outside cards.
    joins_outside_cards = 5,
    /// A card's manifest lists the image sequences of its folder, so it can be safe to erase.
    lists_shots_on_cards = 5,
    /// An in-place sequence takes packs of its own frames, and is stored once it has them all.
    stores_in_place_frames = 5,
    /// A newly attached subtitle file has the limits of an import, however it arrived.
    limits_subtitle_files = 5,
    /// A file whose probe fails for a missing GStreamer element is rendered from its camera proxy.
    uses_proxy_without_element = 5,
    /// The MP4 file of a newly rendered string-out has a timecode track.
    adds_stringout_timecode = 5,
    /// A string-out records the comments whose frames an edit has removed.
    keeps_cut_comments = 5,
    /// A video's subtitle files are always in its project. Its other inputs move with it, or are
    /// protected by its project while another video needs them.
    keeps_files_with_video = 5,
    /// A member's subtitle file isn't attached by name to a video from an upload link.
    confirms_guest_videos = 5,
    /// A card's subtitle file that has its video isn't matched again for videos on other cards.
    keeps_subtitles_on_cards = 5,
    /// The managers of a restricted project can disable and enable its storage policies.
    lets_managers_disable_policies = 5,
    /// Once the cluster has users, a worker can't take the name of a voter or learner.
    guards_worker_names = 5,
    /// A refused version or review link doesn't name a document in another project.
    hides_foreign_documents = 5,
    /// A job that failed without an input is retried, however that input returns.
    retries_returned_inputs = 5,

    /// Videos can be pulled, and subclips can have the original's quality or a preset.
    has_pulls = 6,
    /// Presets can have a master codec, and there are built-in presets for them.
    has_master_codecs = 6,
    /// The cluster's only voter can record a new key of its own.
    replaces_node_keys = 6,
    /// The revision also counts changes to copies, packs of frames, in-place media and settings.
    counts_copy_changes = 6,
    /// Loosening a security or retention setting has its own entry in the audit log.
    audits_loosened_settings = 6,
    /// Long proxies and encoded subclips are rendered in pieces, which a last job joins.
    renders_files_in_pieces = 6,
    /// A rule's proxy can be encoded from the frames that the video's ladder decodes.
    shares_decodes = 6,
    /// A ladder's audio has shorter pieces on a farm.
    spreads_audio = 6,
    /// Only a proxy with its rule's current preset replaces the rule's other proxies.
    keeps_current_proxies = 6,
    /// A video records the node that received it, and its renders prefer that node's site.
    renders_at_receiving_site = 6,
    /// The backup policy of a removed project can be disabled and enabled.
    toggles_retained_policies = 6,
    /// An upload replaces an equal in-place sequence that has other versions, and joins their stack.
    replaces_versions = 6,
}
