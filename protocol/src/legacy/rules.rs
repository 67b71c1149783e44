//! Pure: the named rules of each format level.
//!
//! Code asks for a rule, as in `catalog.level().has_trash()`, instead of comparing format levels.
//! Below its level, the code must behave as the release of that level did.

use crate::format_level::FormatLevel;

macro_rules! rules {
    ($($(#[$doc:meta])* $name:ident = $level:literal,)*) => {
        impl FormatLevel {
            $(
                $(#[$doc])*
                pub const fn $name(self) -> bool {
                    self.number() >= $level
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
    /// Originals can stay on external storage.
    has_in_place_media = 2,
    /// Matches of videos and audio recordings are stored.
    has_audio_sync = 2,
    /// A LUT can be stored in several parts.
    has_large_luts = 2,
    /// Ladders can have AV1 and a rendition at a reduced frame rate.
    has_extra_renditions = 2,
    /// Audio and camera raw files on cards are videos instead of sidecar files.
    imports_audio_and_raw = 2,
    /// A piece needs only its part of the original, in any indexed container.
    reads_partial_originals = 2,
    /// A single-piece video without random access plays while it renders, so its audio is split.
    has_growing_playlists = 2,
    /// Only the newest finished jobs are kept.
    forgets_finished_jobs = 2,
    /// Removed nodes don't count towards the limit on nodes.
    ignores_removed_nodes = 2,
    /// Tags are compared in a Unicode normal form, not only in lower case.
    normalises_tags = 2,
    /// The catalogue records that a client terminated its finished upload.
    stores_terminated_uploads = 2,
    /// No member needs a watch folder's journal in its first format.
    has_own_watch_journal = 2,

    /// `apply` checks the permissions and locks that `catalog::legacy` otherwise checks.
    has_safeguards = 3,
    /// Entries name users by ID, go to each affected project, stay restricted after its removal, and
    /// cover SSO and large LUTs.
    has_detailed_audit_log = 3,
    /// Users change their own name and password; before, the node does it for them.
    lets_users_change_account = 3,
    /// Comments record the API token that wrote them.
    has_token_authors = 3,
    /// A session records its session at the identity provider.
    stores_sso_sessions = 3,
    /// Invitation links open the web UI.
    has_invitation_page = 3,
    /// Upload tickets need a signing key, not only the account.
    signs_upload_tickets = 3,
    /// Versions, card files and the deletion lock follow a video into another project.
    moves_video_context = 3,
    /// Deleted comment threads go to the trash.
    trashes_threads = 3,
    /// Files that lose their card go to the trash.
    trashes_card_files = 3,
    /// The review links of a purged version continue with another version.
    hands_over_links = 3,
    /// Inbox items can be marked as read.
    stores_read_state = 3,
    /// Videos have free-form fields, a rating and a description.
    has_video_fields = 3,
    /// Presets can use H.264 and overlays.
    has_review_files = 3,
    /// The higher limit on the number of LUTs applies.
    allows_more_luts = 3,
    /// Automatic audio matches are ranked, and record their conflicts.
    ranks_audio_matches = 3,
    /// Cards record their expected files and hashes, and can be renamed.
    checks_card_contents = 3,
    /// Images, more file types, and files in ordinary folders such as `Audio` are imported.
    imports_more_card_formats = 3,
    /// A recording that spans several files becomes one video.
    joins_recordings = 3,
    /// Image files are rendered.
    has_still_images = 3,
    /// Numbered frames become one video.
    has_image_sequences = 3,
    /// In-place videos have an essence hash, and survive a moved, rewritten or archived file.
    relinks_in_place_media = 3,
    /// Probes have a seek index, a lead-in and the other details that newer workers use.
    has_detailed_probes = 3,
    /// Pieces are sized for the farm's slots, and audio pieces can be independent.
    fits_pieces_to_slots = 3,
    /// Segments can be rendered when a viewer requests them, which lazy rendering needs.
    renders_on_demand = 3,
    /// A video is published without an optional unit that failed.
    omits_optional_units = 3,
    /// The scheduler uses reported speeds, GPUs and problems, and assignments name a processor.
    schedules_by_speed = 3,
    /// A slow job can have a second attempt on another node, so a release names its node.
    duplicates_slow_jobs = 3,
    /// A job that is released before its lease expires doesn't count as lost.
    forgives_released_jobs = 3,
    /// Nodes report that they can't publish, and another node takes over.
    reports_publish_problems = 3,
    /// Pool workers can join.
    has_pools = 3,
    /// Sites have settings, rules and bandwidth limits.
    has_sites = 3,
    /// A node without a majority stores pending items.
    accepts_offline_uploads = 3,
    /// Copies of originals are placed by hash, and can be damaged, retired, lost and repaired.
    manages_copies = 3,
    /// Join tokens can be revoked, and expired ones don't count towards the limit.
    manages_join_tokens = 3,
    /// A thin worker announces which process it is.
    identifies_worker_processes = 3,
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
    /// Several commands are applied completely or not at all.
    has_transactions = 4,
    /// Users change their own email settings; before, the node does it for them.
    lets_users_choose_mail = 4,
    /// The holders of the CA key are recorded, and the CA can be rotated.
    manages_ca = 4,
    /// A pool token records the addresses that it contains.
    stores_pool_addresses = 4,
    /// A backup for a CLI up to `aa2fe677` needs an envelope.
    wraps_backups = 4,
    /// A video whose render fails is rendered again on a safer path, and units report damage.
    falls_back = 4,
    /// The files of a take that has one file per track become one recording.
    joins_takes = 4,
    /// Workers read tracks that start late in program streams and FLV, and more audio codecs.
    reads_late_tracks = 4,
    /// Probes have the roles of audio tracks, which decide what is mixed.
    has_audio_roles = 4,
    /// Originals can be archived, verified on request, and moved by storage policies.
    manages_storage = 4,
    /// Any video can have a first frame number, and expected frames can have steps and gaps.
    has_frame_numbers = 4,
    /// A client can upload the small files of a card in batches.
    uploads_batches = 4,
    /// A video can have an ASC CDL.
    has_grades = 4,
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
    /// Cards have manifests, which list the paths and hashes that they must have.
    has_card_manifests = 5,
    /// A client compares a finished upload's hash with its file before the upload joins a card.
    confirms_finished_uploads = 5,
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
    /// The catalogue has the certificate of the HTTPS CA.
    has_https_ca = 5,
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
    /// A probe locates the damage that the demuxer skips, so that outputs can warn about it.
    probes_locate_damage = 5,
    /// Rendering a video again also upgrades an outdated probe.
    upgrades_probes = 5,
    /// Closed caption tracks, and WebVTT tracks in Matroska, become subtitles.
    reads_caption_tracks = 5,
    /// Beside a language in a subtitle file's name, `hi` means hearing-impaired.
    reads_hi_as_sdh = 5,
    /// A newly attached subtitle file has the limits of an import, however it arrived.
    limits_subtitle_files = 5,
    /// A file whose probe fails for a missing GStreamer element is rendered from its camera proxy.
    uses_proxy_without_element = 5,
    /// A string-out that is saved as a video records which of its frames had damaged sources.
    inherits_damage = 5,
    /// Fields can have display labels, and a change of fields can expect their values.
    has_field_labels = 5,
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
    /// Nodes move finished uploads to `spool/finished`, where older versions don't find them.
    evicts_finished_uploads = 5,
    /// The managers of a restricted project can disable and enable its storage policies.
    lets_managers_disable_policies = 5,
    /// A listed node can join with a join secret.
    has_join_secrets = 5,
    /// Users can have a second factor, and the settings can require it or turn passwords off.
    has_totp = 5,
    /// Nodes announce the address of their web UI.
    announces_urls = 5,
    /// Sign-ins have entries in the audit log.
    audits_sign_ins = 5,
    /// An administrator who is locked out can get a recovery link on a node's machine.
    has_recovery_links = 5,
    /// Once the cluster has users, a worker can't take the name of a voter or learner.
    guards_worker_names = 5,
    /// A pool without workers can count speech jobs as demand.
    has_speech_demand = 5,
    /// A refused version or review link doesn't name a document in another project.
    hides_foreign_documents = 5,
    /// A job that failed without an input is retried, however that input returns.
    retries_returned_inputs = 5,
    /// Videos can be pulled, and subclips can have the original's quality or a preset.
    has_pulls = 6,
    /// Presets can have a master codec, and there are built-in presets for them.
    has_master_codecs = 6,
    /// A probe names the codec's profile, and a subclip's file records how it was made.
    records_formats = 6,
    /// A probe names the source of its field order, and rendering a video again corrects that order.
    resolves_field_order = 6,
    /// The cluster's only voter can record a new key of its own.
    replaces_node_keys = 6,
    /// An archive's checksum files have the card's path of a file whose name had to be changed.
    lists_previous_paths = 6,
    /// Workers read the audio in DV frames by its stereo pairs, also in AVI files.
    reads_dv_pairs = 6,
    /// The revision also counts changes to copies, packs of frames, in-place media and settings.
    counts_copy_changes = 6,
    /// Archives have checkpoints, and one that has lost its marker can be accepted again.
    has_checkpoints = 6,
    /// A node accepts a leader or candidate that it doesn't know as a voter only with proof.
    requires_voter_proof = 6,
    /// Loosening a security or retention setting has its own entry in the audit log.
    audits_loosened_settings = 6,
    /// Long proxies and encoded subclips are rendered in pieces, which a last job joins.
    renders_files_in_pieces = 6,
    /// A burned-in timecode advances in the frames that a variable frame rate repeats.
    burns_timecode_into_repeats = 6,
    /// A rule's proxy can be encoded from the frames that the video's ladder decodes.
    shares_decodes = 6,
    /// A node can be asked for some pages of a chunk, instead of all of it.
    serves_pages = 6,
    /// A pool worker keeps an original while jobs need it, and the scheduler prefers that worker.
    caches_originals = 6,
    /// A ladder's audio has shorter pieces on a farm.
    spreads_audio = 6,
    /// Only a proxy with its rule's current preset replaces the rule's other proxies.
    keeps_current_proxies = 6,
    /// The origin can be moved, any voter or learner can serve it to workers, and results play from
    /// their outboxes while its node is down.
    manages_origin = 6,
    /// A video records the node that received it, and its renders prefer that node's site.
    renders_at_receiving_site = 6,
    /// A node computes the checksums of its originals for other nodes.
    hashes_for_peers = 6,
    /// A disconnected node renders the proxies of its rules.
    renders_proxies_offline = 6,
    /// The backup policy of a removed project can be disabled and enabled.
    toggles_retained_policies = 6,
    /// An upload replaces an equal in-place sequence that has other versions, and joins their stack.
    replaces_versions = 6,
    /// A watch folder creates a sequence only after comparing its shot with all similar ones.
    opens_compared_shots = 6,
    /// After a move to some nodes, the origin is at their sites, whatever `has_origin` says.
    derives_origin_sites = 7,
    /// Nodes accept playback grants that name a session, an API token or a review link.
    binds_grants = 7,
    /// An API token can have one role in all projects.
    has_token_roles = 7,
    /// An API token's changes are in the audit log even if the cluster has no users.
    audits_tokens = 7,
    /// The audit log drops no entry, and keeps the names of removed accounts.
    keeps_audit_log = 7,
    /// Every subclip whose file can have copied frames counts as an original.
    counts_copied_subclips = 7,
    /// A subclip records that its mode was chosen, and otherwise gets the original's quality.
    records_chosen_modes = 7,
    /// A review link gives the whole video of a subclip only if a user has chosen that.
    restricts_subclips = 7,
    /// The catalogue records the link of every guest who leaves feedback, and hiding a comment or a
    /// reply also hides its copies.
    keeps_feedback_on_link = 7,
    /// Disabling or removing a user disables the links and webhooks that they created.
    disables_with_creator = 7,
    /// A guest's MP4 of a video with a LUT or a grade is rendered with them.
    renders_guest_downloads = 7,
    /// A node on a network requires sign-in and TLS, and a worker has no replica, unless a key says
    /// otherwise.
    protects_by_default = 7,
    /// Without `cluster.archive_copies`, an original needs as many archives as its project has copies.
    archives_follow_copies = 7,
    /// Restricting a project gives it a copy of each backup policy for all projects.
    inherits_backup_policies = 7,
    /// A LUT keeps an input range beyond black and white, and encoded files of log footage from
    /// earlier levels are rendered again.
    has_lut_inputs = 7,
    /// Probes have the gamma of a MOV file.
    records_gamma = 7,
    /// Pulls and copied subclips have a reel and the source's metadata, which guests don't get.
    copies_metadata = 7,
}

impl FormatLevel {
    /// The format level from which `rule` applies, for a message that names it.
    pub fn first_with(rule: fn(Self) -> bool) -> Self {
        let mut levels = (Self::FIRST.number()..Self::NEWEST.number()).map(Self::new);
        levels.find(|level| rule(*level)).unwrap_or(Self::NEWEST)
    }
}
