//! Pure: stored phrases and the sentences that users see instead.
//!
//! The first matching row wins. Sentences can be reworded, but only released phrases have rows.

/// Fields and quantities, for `{field}` and for the fallback of `Rejection::Limit`.
pub(super) const FIELDS: &[(&str, &str)] = &[
    ("the marker", "the comment's frame range"),
    ("the marker's text", "the comment"),
    ("the subclip's name", "the subclip name"),
    ("the project's name", "the project name"),
    ("the group's name", "the group name"),
    (
        "the group's name in the directory",
        "the group's name at the identity provider",
    ),
    ("the bin's name", "the bin name"),
    ("the card's name", "the card name"),
    ("the rule's name", "the rule name"),
    ("the search's name", "the name of the saved search"),
    ("the search", "the search query"),
    ("the token's name", "the token name"),
    ("the node's name", "the node name"),
    ("the name of a camera", "the camera name"),
    ("the name of a curve", "the name of the log curve"),
    ("the name of a filter", "the filter name"),
    ("a filter", "the filter value"),
    ("the name of a folder", "the folder name"),
    ("the link's title", "the title of the review link"),
    ("the link's welcome", "the welcome message"),
    ("the webhook's address", "the webhook URL"),
    ("the project's share", "the project's render weight"),
    (
        "the ladder's number of rungs",
        "the number of renditions in the ladder",
    ),
    ("a rung's height in lines", "a rendition's height in pixels"),
    (
        "a rung's bit rate in kbit/s",
        "a rendition's bit rate in kbit/s",
    ),
    ("the lease in ms", "the job lease in milliseconds"),
    ("the back-off in ms", "the retry backoff in milliseconds"),
    (
        "the upload expiry in ms",
        "the upload expiry in milliseconds",
    ),
    (
        "the time in the trash in ms",
        "the trash retention period in milliseconds",
    ),
    ("the number of people", "the number of users"),
    ("the number of looks", "the number of LUTs"),
    ("the number of links", "the number of review links"),
    ("the number of rules", "the number of proxy rules"),
    (
        "the number of open uploads",
        "the number of unfinished uploads",
    ),
    (
        "the number of verdicts",
        "the number of approvals on this video",
    ),
    (
        "the number of additions",
        "the number of subclips and comments in one request",
    ),
    (
        "the number of points in the marker's drawings",
        "the number of points in this comment's drawings",
    ),
    (
        "the address's number of bytes",
        "the length of the address in bytes",
    ),
    (
        "the passphrase's number of bytes",
        "the length of the password hash in bytes",
    ),
    (
        "the length of the password's hash",
        "the length of the password hash in bytes",
    ),
    (
        "the length of the directory's account",
        "the length of the account id from the identity provider",
    ),
];

/// `Rejection::NotFound`.
pub(super) const NOT_FOUND: &[(&str, &str)] = &[
    (
        "such join token; make one with `reelmesh token create` on a node of the cluster",
        "the cluster does not recognise this join token; create one with `reelmesh tokens create` on a node of the cluster",
    ),
    ("API token", "the API token does not exist or was revoked"),
    ("API token {name:?}", "there is no API token called {name}"),
    ("preset {name:?}", "there is no preset called {name}"),
    (
        "logo {logo}",
        "logo {logo} is not stored; upload its PNG file again",
    ),
    (
        "folder {name:?}",
        "there is no external storage folder called {name}",
    ),
    (
        "place of {audio:?} in {video:?}; say where it begins",
        "no sync point is known for {audio} in {video}; specify where the audio starts",
    ),
    (
        "original with these bytes",
        "the cluster has no original with this content; upload the file",
    ),
    (
        "{item} in the project of the link",
        "one of the selected items was not found in the review link's project",
    ),
    (
        "video {id} behind this link",
        "this video is not part of the review link",
    ),
    (
        "person {id} among the reviewers of the project",
        "this user can't approve videos in this project; give them the reviewer role or higher first",
    ),
    ("person {id}", "there is no user {id}"),
    ("clip {id}", "there is no subclip {id}"),
    ("marker {id}", "there is no comment {id}"),
    ("look {id}", "there is no LUT {id}"),
    ("link {id}", "there is no review link {id}"),
    ("rule {id}", "there is no proxy rule {id}"),
    ("search {id}", "there is no saved search {id}"),
];

/// `Rejection::Exists`.
pub(super) const EXISTS: &[(&str, &str)] = &[
    (
        "API token {name:?}",
        "an API token called {name} already exists",
    ),
    (
        "a person called {name:?}",
        "a user called {name} already exists",
    ),
    (
        "a rule called {name:?}",
        "a proxy rule called {name} already exists",
    ),
    (
        "a search called {name:?}",
        "a saved search called {name} already exists",
    ),
    (
        "an upload of this very file",
        "this file is already being uploaded",
    ),
    (
        "another person with this account of the directory",
        "this single sign-on account is already linked to another user",
    ),
    ("person {id}", "user {id} already exists"),
    ("clip {id}", "subclip {id} already exists"),
    ("marker {id}", "comment {id} already exists"),
];

/// `Rejection::Denied`.
pub(super) const DENIED: &[(&str, &str)] = &[
    (
        "your account has no right to do this",
        "you don't have permission to do this",
    ),
    (
        "only its author can edit the text of a comment",
        "only the author of a comment can edit its text",
    ),
    (
        "this link does not allow it, or has ended",
        "this review link doesn't allow this action, or is no longer active",
    ),
    (
        "node {name} is a worker, which only renders; use another node",
        "node {name} is a worker and can only render; connect to another node",
    ),
];

/// `Rejection::Limit`, for a value above the limit. Sentences can also use `{given}`, `{limit}`,
/// `{limit_size}` and `{excess_size}`.
pub(super) const LIMITS: &[(&str, &str)] = &[
    (
        "what {owner} keeps in bytes",
        "the storage quota of {owner} ({limit_size}) would be exceeded by {excess_size}",
    ),
    (
        "the file's size in bytes",
        "the file is {excess_size} larger than the upload limit of {limit_size}",
    ),
    (
        "the encoded command, in bytes,",
        "the request is too large ({given} bytes; the limit is {limit}); split it into smaller requests",
    ),
    (
        "{field}'s number of characters",
        "{field} is too long ({given} characters; the limit is {limit})",
    ),
    (
        "{item}'s out point in frames",
        "the out point is frame {given}, but the video has only {limit} frames",
    ),
    (
        "the list's number of videos",
        "you can change at most {limit} videos at once, not {given}",
    ),
    (
        "the list's number of tags",
        "you can specify at most {limit} tags at once, not {given}",
    ),
    (
        "the list's number of subclips",
        "you can reorder at most {limit} subclips at once, not {given}",
    ),
    (
        "the library's number of {things}",
        "the cluster can have at most {limit} {things} across all projects",
    ),
    (
        "the project's number of members",
        "a project can have at most {limit} members",
    ),
    (
        "the group's number of people",
        "the group can have at most {limit} members",
    ),
    (
        "the person's number of directory accounts",
        "a user can have at most {limit} single sign-on accounts",
    ),
    (
        "the video's markers and comments' number of bytes",
        "the comments on this video would exceed the limit of {limit_size} of text; delete some first",
    ),
    (
        "the video's number of markers",
        "this video has reached the limit of {limit} comments; delete some first",
    ),
    (
        "the video's number of {things}",
        "a video can have at most {limit} {things}",
    ),
    (
        "the marker's number of comments",
        "a comment can have at most {limit} replies",
    ),
    (
        "the marker's number of drawings",
        "a comment can have at most {limit} drawings",
    ),
    (
        "the bin's number of videos",
        "a bin can hold at most {limit} videos",
    ),
    (
        "the card's number of files",
        "a card can have at most {limit} files",
    ),
    (
        "the file's number of places on cards",
        "the same file can appear on cards at most {limit} times",
    ),
    (
        "the rule's number of filters",
        "a proxy rule can have at most {limit} filters",
    ),
    (
        "the link's number of items",
        "a review link can have at most {limit} items",
    ),
    (
        "the number of bins inside each other",
        "bins can be nested at most {limit} levels deep",
    ),
    (
        "the number of videos in the bins inside it",
        "this bin and its sub-bins hold {given} videos, and at most {limit} can be removed from bins at once; delete the sub-bins first",
    ),
    (
        "the number of recordings for a video",
        "at most {limit} audio files can be synced to one video",
    ),
    (
        "the number of people who are asked for a verdict",
        "you can request approval from at most {limit} reviewers per video",
    ),
    (
        "the number of versions",
        "a version stack can have at most {limit} versions",
    ),
];

/// `Rejection::WrongState`: `what`, `state` and the sentence.
pub(super) const WRONG_STATE: &[(&str, &str, &str)] = &[
    (
        "the pool token",
        "expired; create a new one with `reelmesh tokens create --pool {name}`",
        "the pool token has expired; create a new one with `reelmesh tokens create --pool {name}`",
    ),
    // Names and other text fields.
    (
        "the subclip",
        "empty",
        "the subclip's out point must be after its in point",
    ),
    ("{field}", "empty", "{field} can't be empty"),
    (
        "{field}",
        "not printable",
        "{field} can't contain control characters",
    ),
    (
        "{field}",
        "empty or not printable",
        "{field} can't be empty or contain control characters",
    ),
    // Users and projects.
    (
        "the first person",
        "not an administrator",
        "the first user must be an administrator (in the CLI, add --admin)",
    ),
    (
        "this person",
        "the last administrator",
        "this user is the last administrator; make another user an administrator first",
    ),
    (
        "{name}",
        "disabled",
        "the account of {name} is disabled; an administrator can enable it",
    ),
    (
        "the link",
        "used or expired",
        "this link has expired or was already used; ask an administrator for a new one",
    ),
    (
        "the cluster",
        "without people; add an administrator first",
        "the cluster has no users yet; create an administrator first, with `reelmesh users create EMAIL --admin`",
    ),
    (
        "the project",
        "not empty; move or delete its videos and forget its cards first",
        "the project is not empty; move or delete its videos and remove its cards first",
    ),
    (
        "project {name:?}",
        "not empty; move or delete its videos first, in the trash too",
        "project {name} is not empty; move or delete its videos and empty its trash first",
    ),
    (
        "project {name:?}",
        "the one of all other videos",
        "project {name} is the default project and can't be removed",
    ),
    (
        "the lock of project {name:?}",
        "set for longer; it can only be extended",
        "the deletion lock of project {name} can be extended, but not shortened",
    ),
    (
        "project {name:?}",
        "locked against permanent deletion until {time}",
        "project {name} is locked against permanent deletion until {time}",
    ),
    (
        "project {name:?}",
        "locked, so that no original of it can be deleted for good",
        "project {name} is locked, so its originals can't be permanently deleted",
    ),
    (
        "video {name:?}",
        "locked until {time} by the project that it was moved from",
        "video {name} can't be permanently deleted: it is locked until {time} by the project that it was moved from",
    ),
    (
        "the project",
        "locked, and a lock can follow a video only from format level 3 on",
        "videos can't be moved out of a locked project until the cluster is at format level 3; upgrade all nodes, then run `reelmesh cluster finalise`",
    ),
    // Nodes and format levels.
    (
        "the join token",
        "used; each is good for one machine, make another",
        "this join token was already used; create a new one for each machine with `reelmesh tokens create`",
    ),
    (
        "the join token",
        "expired; make another",
        "this join token has expired; create a new one with `reelmesh tokens create`",
    ),
    (
        "the name {name:?}",
        "taken by node {id}; give this machine another name, or remove the other with `reelmesh nodes remove {argument}`",
        "the name {name} is already taken by node {id}; give this machine another name, or remove that node with `reelmesh nodes rm {argument}`",
    ),
    (
        "the program of this machine",
        "not able to join: it supports levels {oldest} to {newest}, and the cluster is at level {level}; install the version that the cluster runs",
        "this machine can't join: its version of Reelmesh supports format levels {oldest} to {newest}, but the cluster is at format level {level}; install the version that the cluster runs",
    ),
    (
        "node {name}",
        "the last voter; make another node a voter first",
        "node {name} is the last voter; make another node a voter first",
    ),
    (
        "node {name}",
        "the only one that holds the originals of {count} videos (drain it and wait until they are copied)",
        "node {name} holds the only copy of some originals (videos affected: {count}); drain it and wait until they have been copied, or if it is permanently lost, run `reelmesh nodes rm {name} --lost`",
    ),
    (
        "node {id}",
        "removed from the cluster; move its data folder away and let the machine join as a new node",
        "node {id} was removed from the cluster; move its data folder aside and join the machine as a new node",
    ),
    (
        "the copy of video {id} on node {node}",
        "the last one",
        "node {node} holds the last copy of video {id}, so that copy can't be removed",
    ),
    (
        "video {id}",
        "of another original",
        "video {id} has a different original",
    ),
    (
        "the ladder",
        "not in falling order of height",
        "the renditions in the ladder must be ordered from highest to lowest",
    ),
    (
        "the raw format {name:?}",
        "not known",
        "the raw format {name} is not supported",
    ),
    (
        "the cluster",
        "at level {level}, and this needs level {needed}, which begins an hour after all nodes run the new version, or with `reelmesh cluster raise`",
        "this requires format level {needed}, but the cluster is at format level {level}; upgrade all nodes, then wait an hour or run `reelmesh cluster finalise`",
    ),
    (
        "level {level}",
        "not the next one",
        "the cluster can't move to format level {level}, because format levels can't be skipped",
    ),
    (
        "level {level}",
        "not possible yet ({why})",
        "the cluster can't move to format level {level} yet: {why}",
    ),
    (
        "level {level}",
        "not possible on this node ({why})",
        "this node can't move to format level {level}: {why}",
    ),
    (
        "level {level}",
        "not promised by node {name} yet",
        "node {name} has not confirmed support for format level {level} yet; try again in a moment",
    ),
    (
        "level {level}",
        "not promised by node {id} ({why})",
        "node {id} did not confirm support for format level {level}: {why}",
    ),
    (
        "level {level}",
        "not raised by a worker",
        "a worker can't move the cluster to format level {level}; run the command on a voter",
    ),
    (
        "a forwarded command",
        "unreadable ({why})",
        "the leader can't read a command that another node forwarded: {why}",
    ),
    (
        "a forwarded command",
        "of level {needed}, and the cluster is at level {level}",
        "this requires format level {needed}, but the cluster is at format level {level}",
    ),
    (
        "a restart",
        "not possible yet ({why})",
        "the node can't be restarted yet: {why}",
    ),
    (
        "a restart",
        "under way on another node",
        "another node is restarting; try again when it is back",
    ),
    (
        "a restart",
        "not possible: there is no node {id}",
        "there is no node {id} to restart",
    ),
    (
        "a restart",
        "refused by node {id} ({why})",
        "node {id} did not accept the restart request: {why}",
    ),
    // Uploads and the library.
    (
        "upload {id}",
        "complete with other content",
        "upload {id} has already finished with different content",
    ),
    (
        "upload {id}",
        "complete",
        "upload {id} has already finished",
    ),
    (
        "upload {id}",
        "unfinished",
        "upload {id} has not finished yet",
    ),
    (
        "upload {id}",
        "at node {node} by now",
        "upload {id} has moved to node {node}",
    ),
    (
        "upload {id}",
        "at node {node}",
        "upload {id} is being handled by node {node}",
    ),
    (
        "the path",
        "none of a file on a card",
        "the path is not a valid path to a file on a card",
    ),
    (
        "the card's file {path:?}",
        "a recording, and the new file is empty",
        "the recording {path} on the card can't be replaced with an empty file",
    ),
    (
        "bin {name:?}",
        "around the other one; it cannot be inside itself",
        "bin {name} can't be moved into itself or one of its sub-bins",
    ),
    (
        "bin {name:?}",
        "one of another project",
        "bin {name} belongs to another project",
    ),
    (
        "the tag",
        "written with a comma",
        "a tag can't contain a comma",
    ),
    (
        "video {id}",
        "not looked into yet",
        "the video has not been analysed yet; try again when it has been",
    ),
    // Editing.
    (
        "{name:?}",
        "without pictures",
        "audio can't be synced to {name}, because it has no video track or has not been analysed yet",
    ),
    (
        "{name:?}",
        "over before the video begins, or begins after its end",
        "at this offset, {name} does not overlap the video",
    ),
    (
        "{name:?}",
        "no recording with only sound",
        "the file {name} is not an audio-only file, or has not been analysed yet",
    ),
    (
        "{name:?}",
        "without looks: only footage that is not HDR has them",
        "a LUT can't be applied to {name}; LUTs are only available for SDR and log video",
    ),
    (
        "look {id}",
        "used by preset {name:?}",
        "this LUT is used by preset {name}; change or delete the preset first",
    ),
    (
        "look {id}",
        "the look of videos",
        "this LUT is applied to a video, camera or project; reset it there first",
    ),
    (
        "the look",
        "not usable: {clause}",
        "the LUT can't be used: {clause}",
    ),
    (
        "preset {name:?}",
        "not usable: {clause}",
        "preset {name} can't be used: {clause}",
    ),
    (
        "preset {name:?}",
        "built in",
        "preset {name} is built in and can't be changed or deleted",
    ),
    (
        "preset {name:?}",
        "the one of a project; choose another one there first",
        "preset {name} is a project's default; choose another preset for that project first",
    ),
    (
        "preset {name:?}",
        "the one of the rule {rule:?}; change that first",
        "preset {name} is used by the proxy rule {rule}; change or delete the rule first",
    ),
    (
        "rule {id}",
        "changed meanwhile",
        "proxy rule {id} was changed while it was being applied",
    ),
    // Review and webhooks.
    (
        "the text",
        "changed by somebody else meanwhile",
        "the comment was changed while you were editing it; reload it and try again",
    ),
    (
        "the comment's video",
        "in the trash",
        "the comment's video is in the trash; restore the video first",
    ),
    (
        "the drawing",
        "without enough points",
        "the drawing has too few points",
    ),
    (
        "video {id}",
        "in another project",
        "versions must be in the same project; move the video there first",
    ),
    (
        "the link's end",
        "in the past",
        "the expiry date of a review link must be in the future",
    ),
    (
        "the link",
        "without a video",
        "a review link needs at least one video, subclip or bin",
    ),
    (
        "the webhook's address",
        "not one of the web",
        "the webhook URL must start with https:// or http://, followed by a host name",
    ),
    (
        "the list of events",
        "empty or unknown",
        "choose at least one event for the webhook; webhook.test can't be subscribed to",
    ),
    (
        "the webhook",
        "off; turn it on first",
        "the webhook is disabled; enable it first",
    ),
    // Jobs.
    ("job {id}", "finished", "job {id} has already finished"),
    ("job {id}", "failed", "job {id} has already failed"),
    ("job {id}", "cancelled", "job {id} was cancelled"),
    (
        "job {id}",
        "not due before {time}",
        "job {id} can't start before {time}",
    ),
    (
        "job {id}",
        "of another kind than its result",
        "the result does not match the type of job {id}",
    ),
    (
        "the result of {unit}",
        "{found} frames long instead of {expected}",
        "the result of {unit} has {found} frames instead of {expected}",
    ),
    (
        "generation {id}",
        "not whole yet",
        "generation {id} still has unpublished units",
    ),
    (
        "unit {unit} of generation {id}",
        "nothing that a viewer could wait for",
        "unit {unit} of generation {id} is not a piece that is waiting to be rendered",
    ),
];

/// Texts in records, and clauses within rejections.
pub(super) const TEXTS: &[(&str, &str)] = &[
    // Job failures.
    (
        "The work was cancelled; retry it to go on.",
        "The job was cancelled. Retry it to continue.",
    ),
    (
        "The file has a video track without pictures; export it again.",
        "The file's video track has no frames. Export the file again.",
    ),
    (
        "Its finished files were lost {count} times; look at the nodes, then retry.",
        "The job's output was lost too many times ({count}). Check the nodes, then retry the job.",
    ),
    (
        "Its node was lost or gave it back {count} times; look at the nodes, then retry.",
        "The job was interrupted too many times ({count}), because its node went offline or released it. Check the nodes, then retry the job.",
    ),
    ("its files were lost", "the job's output was lost"),
    (
        "the lease of its node lapsed at {time}",
        "the node's lease on the job expired at {time}",
    ),
    // Why the source was re-encoded instead of passed through.
    (
        "there is no smaller rendition to check it by",
        "there is no smaller rendition to verify it against",
    ),
    (
        "the source has {source} pixels and the rung {rendition}",
        "the source is {source}, but the top rendition is {rendition}",
    ),
    (
        "it cannot be entered at its key pictures",
        "it is HDR, has a variable frame rate or is not seekable",
    ),
    (
        "it has {kbps} kbit/s, more than {limit}",
        "its bit rate of {kbps} kbit/s is above the limit of {limit} kbit/s",
    ),
    (
        "its first picture is no key picture that stands alone",
        "it does not start with an independent keyframe",
    ),
    (
        "its key pictures lie up to {seconds} s apart",
        "its keyframes are up to {seconds} s apart",
    ),
    // Errors in presets and LUTs.
    (
        "its name is not 1 to {limit} of a-z, 0-9 and -",
        "its name must have 1 to {limit} characters, using only a-z, 0-9 and hyphens",
    ),
    (
        "its name is not a line of 1 to 100 characters",
        "its name must be a single line of 1 to 100 characters",
    ),
    (
        "{height} lines are not between {least} and {most}",
        "its height must be between {least} and {most} pixels, not {height}",
    ),
    (
        "{codec} needs pictures of at least {least}, and the source has {source}",
        "{codec} needs a frame size of at least {least}, but the source is {source}",
    ),
    (
        "a look has 2 to {limit} points an axis; this one has {size}",
        "a LUT must have 2 to {limit} points per axis, but this one has {size}",
    ),
    (
        "a look of {size} points an axis has {expected} numbers; this one has {found}",
        "a {size}-point LUT must have {expected} values, but this one has {found}",
    ),
    (
        "its parts do not belong together",
        "its uploaded parts don't match; upload it again",
    ),
];
