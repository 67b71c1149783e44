//! The top-level client commands, their aliases, and the module that runs each.

use std::process::ExitCode;

use clap::Subcommand;

use crate::output::interruptible;
use crate::{
    Error, Shared, access, block_on, cluster, editing, examples, library, notify, playback, render,
    review, storage, transcripts, upload,
};
use storage::usage;

/// Other words that users try for the standard verbs.
const SYNONYMS: [(&str, &str); 4] = [
    ("ls", "list"),
    ("rm", "remove"),
    ("rm", "delete"),
    ("create", "add"),
];

// Clap would show a doc comment on these enums as help.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Video(VideoCommand),
    /// Show and change the settings of image sequences.
    #[command(alias = "sequence", after_help = examples!("sequences show sh010", "sequences set sh010 --fps 25"))]
    Sequences(library::sequence::Args),
    /// List, restore or permanently delete videos in the trash.
    #[command(after_help = examples!("trash ls", "trash restore interview.mov"))]
    Trash(library::trash::Args),
    /// Manage camera cards and other uploaded folders.
    #[command(alias = "card", after_help = examples!("cards ls", "cards download A001 -o /mnt/raid/A001"))]
    Cards(upload::cards::Args),
    /// Move originals to archives, restore them and verify them.
    ///
    /// These commands move files. `reelmesh projects archive` only hides a project.
    #[command(subcommand, after_help = examples!("originals archive --project Documentary --to glacier --wait", "originals restore interview.mov"))]
    Originals(storage::originals::Action),
    /// List, drain and remove archives.
    #[command(after_help = examples!("archives", "archives drain nas --to new-nas --wait", "archives rm nas"))]
    Archives(storage::archives::Args),
    /// Manage tags on videos.
    #[command(alias = "tag", after_help = examples!("tags add interview.mov selects"))]
    Tags(library::tags::Args),
    /// Show or change a video's fields, such as its shot and artist.
    ///
    /// Fields can be searched, and shown in burn-ins and slates.
    #[command(after_help = examples!("fields interview.mov", "fields sh010.mov shot=sh010 artist=Ana", "fields sh010.mov --remove artist"))]
    Fields(library::fields::Args),
    /// Manage the folders of a project.
    #[command(alias = "folder", after_help = examples!("folders create Footage/Interviews"))]
    Folders(library::folders::Args),
    /// Organise videos into bins.
    #[command(alias = "bin", after_help = examples!("bins create Selects"))]
    Bins(library::bins::Args),

    /// Create and download subclips, or import and export them as timelines.
    #[command(alias = "subclip", after_help = examples!("subclips create interview.mov --in 10s --out 25s"))]
    Subclips(editing::subclip::Args),
    /// Download the frames that a cut (EDL, XML or OTIO) uses, at full quality.
    ///
    /// The frames are copied without re-encoding, unless you name a preset. The folder also gets a
    /// pull list and ASC MHL checksums. Run the command again to resume, or after a recut to get
    /// only the new ranges. It exits with 1 if any event is missing, unless you pass --partial.
    #[command(after_help = examples!("pull cut.edl -o Pulls --handles 12", "pull cut.fcpxml -o Pulls --dry-run", "pull cut.otio -o VFX --preset prores-4444 --name '{shot}/{event}_{source}'", "pull --subclip 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 -o Pulls"))]
    Pull(editing::pull::Args),
    /// Assemble subclips and videos into string-outs, and render or export them.
    #[command(aliases = ["stringout", "string-outs"], after_help = examples!("stringouts create Selects --tag best", "stringouts render Selects -o selects.mp4"))]
    Stringouts(editing::stringout::Args),
    /// Transcribe videos, and import, correct and export subtitles.
    #[command(aliases = ["transcript", "subtitles"], after_help = examples!("transcripts create interview.mov --wait", "transcripts export interview.mov -o interview.srt"))]
    Transcripts(transcripts::Args),
    /// Create and download proxies.
    #[command(subcommand, alias = "proxy", after_help = examples!("proxies create interview.mov -o Proxies/", "proxies create --card A001 --wait", "download --card A001 --proxies -o A001.zip"))]
    Proxies(editing::proxy::Action),
    /// Manage rules that create proxies automatically.
    #[command(alias = "rule", after_help = examples!("rules create Dailies --camera \"ARRI*\""))]
    Rules(editing::proxy_rules::Args),
    /// Upload LUTs, and apply them or colour transforms to log footage.
    #[command(alias = "lut", after_help = examples!("luts set A001C003.mov s-log3 --for camera"))]
    Luts(editing::colour_transform::Args),
    /// Apply grades (ASC CDL) to videos.
    #[command(subcommand, aliases = ["grade", "cdl"], after_help = examples!("grades set sh010 sh010.cdl"))]
    Grades(editing::grade::Action),
    /// Sync separately recorded audio to videos.
    #[command(after_help = examples!("audio-sync ls --unconfirmed"))]
    AudioSync(editing::audio_sync::Args),
    /// Choose which audio tracks a video plays, or solo a channel.
    #[command(subcommand, after_help = examples!("audio-tracks set A001C003.mov --default 2"))]
    AudioTracks(playback::audio_tracks::Action),

    /// Read, write and resolve comments, or import markers from an NLE.
    #[command(alias = "comment", after_help = examples!("comments ls interview.mov"))]
    Comments(review::comments::Args),
    /// Manage video versions.
    #[command(after_help = examples!("versions ls trailer_v2.mov"))]
    Versions(review::versions::Args),
    /// Request approval, approve videos or request changes.
    #[command(alias = "approval", after_help = examples!("approvals ls trailer_v2.mov"))]
    Approvals(review::approvals::Args),
    /// Share videos with guests through review links.
    #[command(alias = "link", after_help = examples!("links create trailer_v2.mov --expires 14d"))]
    Links(review::review_link::Args),
    /// Receive files from guests through upload links.
    #[command(after_help = examples!("upload-links create \"Drone footage\" --limit 500GB"))]
    UploadLinks(upload::link::Args),
    /// Set the studio's name and logo, which guests see.
    #[command(after_help = examples!("branding set --name \"Northlight Post\" --logo logo.png"))]
    Branding(access::branding::Args),

    /// Sign in to a cluster.
    #[command(after_help = examples!("login --server https://reels.example", "login anna@example.com"))]
    Login(access::login::Args),
    /// Sign out.
    #[command(after_help = examples!("logout"))]
    Logout,
    /// Show which user you are signed in as.
    #[command(after_help = examples!("whoami"))]
    Whoami(access::whoami::Args),
    /// Manage users.
    #[command(alias = "user", after_help = examples!("users create anna@example.com --admin"))]
    Users(access::users::Args),
    /// Manage projects and their members.
    #[command(alias = "project", after_help = examples!("projects create Documentary"))]
    Projects(access::projects::Args),
    /// Manage API tokens, pool tokens and join tokens for new nodes.
    #[command(alias = "token", after_help = examples!("tokens create --api --name ingest", "tokens create --pool night"))]
    Tokens(access::token::Args),
    /// Show the audit log (Activity in the web UI).
    #[command(after_help = examples!("audit", "audit interview.mov --limit 10", "audit --verify"))]
    Audit(access::audit_log::Args),
    /// Manage webhooks.
    #[command(alias = "webhook", after_help = examples!("webhooks create https://hooks.example/reelmesh"))]
    Webhooks(notify::webhooks::Args),

    /// Show an overview of the cluster.
    #[command(after_help = examples!("status"))]
    Status(cluster::status::Args),
    /// List, retry and cancel render jobs.
    #[command(alias = "job", after_help = examples!("jobs ls --all"))]
    Jobs(render::jobs::Args),
    /// List, drain, restart and remove nodes.
    #[command(alias = "node", after_help = examples!("nodes ls", "nodes drain node-2"))]
    Nodes(cluster::nodes::Args),
    /// Show each site's link, traffic and backlog.
    #[command(alias = "site", after_help = examples!("sites ls"))]
    Sites(cluster::sites::Args),
    /// Show what uses the space and when the nodes will be full, and manage storage policies.
    #[command(after_help = examples!("storage", "storage --json", "storage policies ls"))]
    Storage(usage::Args),
    /// List pending deletions, resume them after a hold, or purge them from archives.
    #[command(after_help = examples!("deletions", "deletions resume"))]
    Deletions(storage::deletions::Args),
    /// Manage worker pools, and show how many workers they need.
    #[command(alias = "pool", after_help = examples!("pools ls", "pools demand night"))]
    Pools(cluster::pools::Args),
    /// List or rotate the keys that sign playback URLs.
    #[command(subcommand, alias = "signing-key", after_help = examples!("signing-keys ls"))]
    SigningKeys(playback::signing_keys::Action),
    /// Generate a keepalived or reverse proxy configuration that puts all nodes behind one address.
    ///
    /// The configuration is printed to standard output. The address keeps working when a node
    /// fails.
    #[command(after_help = examples!("address haproxy --config cluster.toml", "address haproxy --config cluster.toml --site lyon", "address keepalived --config cluster.toml --node node-1 --address 10.0.0.100"))]
    Address(cluster::address::Args),

    /// Manage videos. These commands also work without `videos`.
    #[command(subcommand, hide = true, alias = "video")]
    Videos(VideoCommand),
}

#[derive(Debug, Subcommand)]
pub(crate) enum VideoCommand {
    /// Upload videos, audio files, image sequences or camera cards.
    ///
    /// To resume an interrupted upload, run the same command again. For an image sequence, this
    /// sends only new and changed frames. An SRT or WebVTT file is attached to the video with the
    /// same name.
    #[command(after_help = examples!("upload interview.mov --wait", "upload /media/A001 --project Documentary --wait-safe", "upload 'sh010.####.exr' --fps 24 --field shot=sh010 --wait", "upload 'sh010.####.exr' --frames 1001-1010 --expect 1001-1100", "upload Shoot/ --detect all --into Dailies --dry-run"))]
    Upload(Box<upload::Args>),
    /// List and search videos.
    #[command(after_help = examples!("ls", "ls interview --tag selects --sort filename"))]
    Ls(library::ls::Args),
    /// Show the details of a video.
    #[command(after_help = examples!("show interview.mov", "show TK02"))]
    Show(library::show::Args),
    /// Download originals, proxies or MP4 files.
    ///
    /// Several videos are downloaded as one ZIP archive, or to a folder. With --all, a project or the
    /// whole library is downloaded to a folder. The frames of an image sequence are downloaded to a folder too.
    #[command(after_help = examples!("download interview.mov -o interview.mov", "download interview.mov --mp4 --rendition 720p", "download sh010 --frames 1001-1010 -o sh010", "download --card A001 --proxies -o A001.zip", "download --bin Selects --proxies -o selects.zip", "download --card A001 --preset review -o Dailies/", "download --all -o /mnt/archive", "download --all --project Documentary -o /mnt/archive --verify"))]
    Download(library::download::Args),
    /// Rename a video.
    #[command(after_help = examples!("rename A001C003.mov interview.mov"))]
    Rename(library::rename::Args),
    /// Set the rating, description or first frame number of videos.
    #[command(after_help = examples!("set A001C003.mov A001C004.mov --rating 4", "set sh010.mov --first-frame 1001", "set interview.mov --description \"Ana on the pier\""))]
    Set(library::set::Args),
    /// Move videos to another folder or project.
    #[command(after_help = examples!("mv interview.mov --project Documentary", "mv interview.mov --into Footage/Interviews"))]
    Mv(library::mv::Args),
    /// Move videos to the trash.
    ///
    /// You can restore them for 30 days with `reelmesh trash restore`.
    #[command(after_help = examples!("rm interview.mov", "rm --permanently test.mov"))]
    Rm(library::rm::Args),
    /// Re-render videos for playback, or render only missing renditions, subclips and proxies.
    #[command(after_help = examples!("render interview.mov", "render --missing", "render interview.mov --all-renditions"))]
    Render(render::rerender::Args),
}

impl Command {
    pub(crate) fn run(self, shared: &Shared) -> Result<ExitCode, Error> {
        match self {
            Self::Video(command) | Self::Videos(command) => command.run(shared),
            Self::Sequences(args) => block_on(library::sequence::run(shared, args)),
            Self::Trash(args) => block_on(library::trash::run(shared, args)),
            Self::Cards(args) => block_on(interruptible(upload::cards::run(shared, args))),
            Self::Archives(args) => block_on(storage::archives::run(shared, args)),
            Self::Originals(action) => block_on(storage::originals::run(shared, action)),
            Self::Tags(args) => block_on(library::tags::run(shared, args)),
            Self::Fields(args) => block_on(library::fields::run(shared, args)),
            Self::Folders(args) => block_on(Box::pin(library::folders::run(shared, args))),
            Self::Bins(args) => block_on(library::bins::run(shared, args)),
            Self::Subclips(args) => block_on(editing::subclip::run(shared, args)),
            Self::Pull(args) => block_on(interruptible(editing::pull::run(shared, args))),
            Self::Stringouts(args) => block_on(Box::pin(editing::stringout::run(shared, args))),
            Self::Transcripts(args) => block_on(Box::pin(transcripts::run(shared, args))),
            Self::Proxies(action) => block_on(editing::proxy::run(shared, action)),
            Self::Rules(args) => block_on(editing::proxy_rules::run(shared, args)),
            Self::Luts(args) => {
                block_on(interruptible(editing::colour_transform::run(shared, args)))
            }
            Self::Grades(action) => block_on(interruptible(editing::grade::run(shared, action))),
            Self::AudioSync(args) => block_on(editing::audio_sync::run(shared, args)),
            Self::AudioTracks(action) => block_on(playback::audio_tracks::run(shared, action)),
            Self::Comments(args) => block_on(review::comments::run(shared, args)),
            Self::Versions(args) => block_on(review::versions::run(shared, args)),
            Self::Approvals(args) => block_on(review::approvals::run(shared, args)),
            Self::Links(args) => block_on(review::review_link::run(shared, args)),
            Self::UploadLinks(args) => block_on(upload::link::run(shared, args)),
            Self::Branding(args) => block_on(access::branding::run(shared, args)),
            Self::Login(args) => block_on(access::login::run(shared, args)),
            Self::Logout => block_on(access::login::logout(shared)),
            Self::Whoami(args) => block_on(access::whoami::run(shared, args)),
            Self::Users(args) => block_on(access::users::run(shared, args)),
            Self::Projects(args) => block_on(access::projects::run(shared, args)),
            Self::Tokens(args) => block_on(access::token::run(shared, args)),
            Self::Audit(args) => block_on(access::audit_log::run(shared, args)),
            Self::Webhooks(args) => block_on(notify::webhooks::run(shared, args)),
            Self::Status(args) => block_on(cluster::status::run(shared, args)),
            Self::Jobs(args) => block_on(render::jobs::run(shared, args)),
            Self::Nodes(args) => block_on(cluster::nodes::run(shared, args)),
            Self::Sites(args) => block_on(cluster::sites::run(shared, args)),
            Self::Storage(args) => block_on(usage::run(shared, args)),
            Self::Deletions(args) => block_on(storage::deletions::run(shared, args)),
            Self::Pools(args) => block_on(cluster::pools::run(shared, args)),
            Self::SigningKeys(action) => block_on(playback::signing_keys::run(shared, action)),
            Self::Address(args) => cluster::address::run(shared, &args).map(|()| ExitCode::SUCCESS),
        }
    }
}

impl VideoCommand {
    fn run(self, shared: &Shared) -> Result<ExitCode, Error> {
        match self {
            Self::Upload(args) => block_on(Box::pin(upload::run(shared, *args))),
            Self::Ls(args) => block_on(library::ls::run(shared, args)),
            Self::Show(args) => block_on(library::show::run(shared, args)),
            Self::Download(args) => block_on(interruptible(library::download::run(shared, args))),
            Self::Set(args) => block_on(library::set::run(shared, args)),
            Self::Rename(args) => block_on(library::rename::run(shared, args)),
            Self::Mv(args) => block_on(library::mv::run(shared, args)),
            Self::Rm(args) => block_on(library::rm::run(shared, args)),
            Self::Render(args) => block_on(render::rerender::run(shared, args)),
        }
    }
}

/// Adds the [`SYNONYMS`] as hidden aliases at every level, except where the word is already taken.
pub(crate) fn with_synonyms(parent: clap::Command) -> clap::Command {
    let free: Vec<_> = SYNONYMS
        .into_iter()
        .filter(|(_, synonym)| parent.find_subcommand(synonym).is_none())
        .collect();
    parent.mut_subcommands(|mut command| {
        for &(verb, synonym) in &free {
            if command.get_name() == verb {
                command = command.alias(synonym);
            }
        }
        with_synonyms(command)
    })
}
