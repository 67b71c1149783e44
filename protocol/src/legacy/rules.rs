//! Pure: the named rules of the newest format level.
//!
//! Code asks for a rule, as in `catalog.level().binds_grants()`, instead of comparing format levels.
//! Below its level, the code must behave as the previous release does. The catalogue keeps the
//! rules of older levels for replaying logs.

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
    /// Probes say whether HEVC can be smart rendered.
    records_plain_hevc = 7,
    /// Pulls and copied subclips have a reel and the source's metadata, which guests don't get.
    copies_metadata = 7,
    /// A rendered file stores its specification, is shared by equal requests, and is split and
    /// replaced by the leader.
    stores_specs = 7,
    /// Stored job failures, and the reasons why a source is encoded, have today's words.
    rewords_texts = 7,
    /// A new cluster's first command raises its format level straight to this one.
    starts_new_clusters = 7,
    /// A node that refuses a connection gives the reason as a QUIC close code.
    has_refusal_codes = 7,
    /// The placeholder video of an audio file is rendered in long pieces.
    has_long_placeholder_pieces = 7,
    /// An upload names the algorithm of its checksum file, so that the node hashes it as it arrives.
    announces_digests = 7,

    // `apply` reaches the code of this crate that asks for these.
    /// Images, more file types, and files in ordinary folders such as `Audio` are imported.
    imports_more_card_formats = 3,
    /// Beside a language in a subtitle file's name, `hi` means hearing-impaired.
    reads_hi_as_sdh = 5,
    /// A probe names the source of its field order, and rendering a video again corrects that order.
    resolves_field_order = 6,
}
