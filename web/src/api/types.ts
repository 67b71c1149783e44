// JSON bodies of the HTTP API, `/api/v1`: short names for the generated types.

import type { components } from "./generated";

/** Makes all fields required: responses have them all, but the OpenAPI description marks nullable ones optional. */
type Complete<T> = T extends readonly (infer U)[]
  ? Complete<U>[]
  : T extends object
    ? { [K in keyof T]-?: Complete<Exclude<T[K], undefined>> }
    : T;
export type Body<Name extends keyof components["schemas"]> = Complete<components["schemas"][Name]>;
type Request<Name extends keyof components["schemas"]> = components["schemas"][Name];

export interface Page<T> {
  items: T[];
  /** `cursor` of the next page; `null` on the last. */
  next_cursor: string | null;
  /** Number of matching items on all pages. */
  total: number;
}

export type VideoStatus = Body<"VideoStatus">;
export type ProjectFolder = Body<"ProjectFolder">;
export type ProjectFolders = Body<"ProjectFolders">;
export type JobState = Body<"JobState">;
/** Frames per second as a fraction in lowest terms; never zero. */
export type FrameRate = Body<"FrameRate">;
export type Thumbnail = Body<"Thumbnail">;
export type AudioTrack = Body<"AudioTrack">;
export type AudioChoice = Body<"AudioChoice">;
export type AudioSource = Body<"AudioSource">;
export type Rendition = Body<"Rendition">;
export type RenderAgain = Partial<Request<"RenderAgain">>;
/** What is rendered again. */
export type RenderedAgain = Body<"RenderedAgain">;

/** For which clips a look counts. One for a clip counts before that of its camera, and this before that of its project. */
export type ChosenFor = Body<"ChosenFor">;
/** How everybody sees a video. */
export type ChosenLook = Body<"Look">;
export type SourceColour = Body<"SourceColour">;
/** An ASC CDL. */
export type Grade = Body<"Grade">;
export type GradeImport = Body<"GradeImport">;
export type Video = Body<"Video">;
/** The details of a video that is an image sequence. */
export type Sequence = Body<"Sequence">;
export type SequenceSettings = Body<"SequenceSettings">;
export type ColourSpace = Body<"ColourSpace">;
export type FrameStatus = Body<"FrameStatus">;
export type Lut = Body<"Lut">;
/** The files that an archive would have. */
export type ArchiveSummary = Body<"ArchiveSummary">;
export type DownloadList = Body<"DownloadList">;
/** The analysis of an original. */
export type Probe = Body<"Probe">;
export type VideoError = Body<"VideoError">;

/** How a subclip is cut from its original. */
export type ClipMode = Body<"Mode">;
export type ClipStatus = Body<"ClipStatus">;
export type Clip = Body<"Clip">;

/** The format of a rendered file, and what it loses of the original. */
export type OutputFormat = Body<"OutputFormat">;
export type OutputChoice = Body<"OutputChoice">;
export type OutputChoices = Body<"OutputChoices">;

export type NewPull = Partial<Request<"NewPull">>;
export type PullEvent = Request<"PullEvent">;
export type Pull = Body<"Pull">;
export type PullFile = Body<"PullFile">;

export type Stringout = Body<"Stringout">;
export type StringoutItem = Body<"StringoutItem">;
export type StringoutSource = Body<"StringoutSource">;
export type StringoutChange = Partial<Request<"StringoutChange">>;
export type NewStringoutItem = Partial<Request<"NewStringoutItem">>;

export const EXPORT_FORMATS = [
  "edl",
  "fcpxml",
  "fcpxml-resolve",
  "fcp7xml",
  "otio",
  "ale",
  "csv",
  "resolve-markers",
  "premiere-markers",
  "avid-markers",
] as const;
export type ExportFormat = (typeof EXPORT_FORMATS)[number];

/** A cut list of edit software, with the videos that its lines mean. */
export type CutList = Body<"Import">;
export type CutLine = Body<"ImportLine">;
export type CutMatch = Body<"ImportMatch">;
/** A video that a line may mean. */
export type Candidate = Body<"ImportCandidate">;
export type CutMarker = Body<"ImportMarker">;
export type ConfirmedCut = Omit<Body<"ImportCut">, "hold_ms" | "held_frames"> & {
  hold_ms?: number;
  held_frames?: number;
};
export type ConfirmedCuts = Request<"ImportCuts">;
export type MadeClips = Body<"ImportedClips">;
export type MadeClip = Body<"ImportedClip">;

export type Bin = Body<"Bin">;
/** A folder of a studio's storage. */
export type FolderCount = Body<"FolderCount">;
export type Folders = Body<"Folders">;
export type SavedSearch = Body<"SavedSearch">;
export type NewSearch = Body<"NewSearch">;
export type CardContents = Body<"CardContents">;
export type CardFile = Body<"CardFile">;
export type Facets = Body<"Facets">;
export type Labelling = Partial<Request<"Labelling">>;
export type Marker = Body<"Marker">;
export type MarkerChange = Partial<Request<"MarkerChange">>;
export type Colour = Body<"Colour">;
export const COLOURS: readonly Colour[] = ["red", "yellow", "green", "cyan", "blue", "magenta"];

/** A link for people without an account. */
export type Share = Body<"Share">;
export type ShareItem = Partial<Request<"ShareItem">>;
export type NewShare = Partial<Omit<Request<"NewShare">, "items">> & { items: ShareItem[] };
export type ShareChange = Partial<Omit<Request<"ShareChange">, "items">> & { items?: ShareItem[] };
/** What can be downloaded with a link. */
export type ShareDownload = Body<"Download">;
export type Decision = Body<"Decision">;
export type Verdict = Body<"Verdict">;
export type ReviewState = Body<"ReviewState">;
/** Somebody whose verdict a film waits for. */
export type Awaited = Body<"Awaited">;
export type Reviewer = Body<"Reviewer">;
export type NewReviewer = Request<"NewReviewer">;
export type Version = Body<"Version">;
export type Versions = Body<"Versions">;

export type BurnIn = Body<"BurnIn">;
export type EditCodec = Body<"EditCodec">;
export type Preset = Body<"Preset">;
export type EditProxy = Body<"Proxy">;
/** Whether a proxy relinks to its original in edit software. */
export type Report = Body<"Report">;

export type Transcript = Body<"Transcript">;
export type TranscriptText = Body<"TranscriptText">;
export type TranscriptCue = Body<"TranscriptCue">;
export type CueChange = Request<"CueChange">;
export type PlayerSubtitles = Body<"PlayerSubtitles">;

export type SyncedSound = Body<"SyncedSound">;
export type SoundChoice = Body<"SoundChoice">;

export type Failure = Body<"Failure">;
export type Job = Body<"Job">;
export type JobLog = Body<"JobLog">;
export type Priority = Body<"Priority">;
export type ChangedJobs = Body<"ChangedJobs">;
export type Estimate = Body<"Estimate">;
export type VideoEstimates = Body<"VideoEstimates">;
export type CardProgress = Body<"CardProgress">;
export type Queue = Body<"Queue">;
export type LoadSample = Body<"LoadSample">;
export type Node = Body<"Node">;
export type Site = Body<"Site">;
/** A node's connection to the rest of the cluster. */
export type ClusterConnection = Body<"Connection">;
export type Ping = Body<"Ping">;
export type SafetyState = Body<"SafetyState">;
export type SafetySummary = Body<"SafetySummary">;
export type OriginalFile = Body<"OriginalFile">;
export type Pool = Body<"Pool">;
export type PoolToken = Body<"PoolToken">;
export type PoolChange = Partial<Request<"ChangePool">>;
export type Gpu = Body<"Gpu">;
export type ClusterLevel = Body<"ClusterLevel">;
export type ClusterAlert = Body<"Alert">;
export type Problem = Body<"Problem">;

/** What somebody may do in a project. */
export type AccessLevel = Body<"AccessLevel">;
export type Me = Body<"Me">;
export type MailChoice = Body<"MailChoice">;
export type Person = Body<"Person">;
export type GroupContent = Request<"GroupContent">;
export type Group = Body<"Group">;
export type Invitation = Body<"Invitation">;
export type SignInEntry = Body<"SignInEntry">;
export type Project = Body<"Project">;
export type ProjectChange = Partial<Request<"ProjectChange">>;
export type TrashedVideo = Body<"TrashedVideo">;
export type TrashedClip = Body<"TrashedClip">;
export type TrashedComment = Body<"TrashedComment">;
export type MovePreview = Body<"MovePreview">;
export type HistoryEntry = Body<"HistoryEntry">;
/** Has an edit proxy made of each video that it concerns. */
export type ProxyRule = Body<"ProxyRule">;
export type NewProxyRule = Request<"NewProxyRule">;
export type ProxyRuleChange = Partial<Request<"ProxyRuleChange">>;
export type ProxyRuleEstimate = Body<"ProxyRuleEstimate">;
export type EventKind = Body<"EventKind">;
export type Webhook = Body<"Webhook">;
export type NewWebhook = Request<"NewWebhook">;
export type WebhookChange = Partial<Request<"WebhookChange">>;
export type WebhookSecret = Body<"WebhookSecret">;
export type WebhookDelivery = Body<"WebhookDelivery">;

/** The data of server-sent events, by event name. */
export interface EventData {
  told: Body<"Told">;
  video: Video;
  video_deleted: { id: string };
  clip: Clip;
  clip_deleted: { id: string; video_id?: string };
  marker: Marker;
  marker_deleted: { id: string; video_id: string };
  bins: Record<string, never>;
  shares: Record<string, never>;
  stringouts: Record<string, never>;
  proxy: EditProxy;
  proxy_deleted: { id: string; video_id: string };
  job: Job;
  node: Node;
  pools: { items: Pool[] };
  connection: ClusterConnection;
  reset: Record<string, never>;
}

/** The site of nodes for which the configuration names none. */
export const UNNAMED_SITE = "here";
