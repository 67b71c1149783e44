// What a language has to translate: every text of every object that is registered with `texts`.

import type {
  ACCESS,
  ACCOUNT,
  GROUPS,
  ACTIVITY,
  USERS,
  PROJECTS,
  SEALING,
  SETTINGS,
} from "../access/strings";
import type { TRASH } from "../library/trash/strings";
import type { BINS } from "../library/bins/strings";
import type { CARD } from "../library/video-info/cardStrings";
import type { COMMENTS } from "../review/comments/strings";
import type { FILTERS } from "../library/search/strings";
import type { LABELS } from "../library/tags/strings";
import type { IMPORT } from "../editing/timeline-import/strings";
import type { KEY_NAMES, KEY_TEXTS } from "../playback/shortcuts/strings";
import type { ADVICE, JOB_NAMES, JOBS } from "../render/strings";
import type { LIBRARY } from "../library/strings";
import type { MOVE } from "../library/move/strings";
import type { ADD_NODE, ALERTS, NODE_ACTIONS, NODES, UPGRADE } from "../cluster/strings";
import type { POOLS } from "../cluster/pools/strings";
import type { PRINT } from "../review/print/strings";
import type { PALETTE } from "../app/command-palette/strings";
import type { SIDEBAR, SEARCHES } from "../library/sidebar/strings";
import type { SUBCLIPS } from "../editing/subclips/strings";
import type { COMMAND_NAMES, MARKS, PLAYER, PROBLEMS, TIMELINE, TRACKS } from "../playback/strings";
import type { STILL } from "../playback/still/strings";
import type { LUTS } from "../editing/luts/strings";
import type { PROXIES, REPORT, RELINK_RULES } from "../editing/edit-proxies/strings";
import type { PROXY_RULES } from "../editing/proxy-rules/strings";
import type { FORMATS } from "../editing/timeline-export/strings";
import type { SELECTION } from "../library/selection/strings";
import type { REVIEW_LINKS } from "../review/links/strings";
import type { SHELL } from "../app/strings";
import type { JOB_WORDS, STATUS_WORDS, APPROVAL_WORDS } from "../ui/statusStrings";
import type { AUDIO_SYNC } from "../editing/audio-sync/strings";
import type { TIME } from "./time";
import type { UPLOAD } from "../upload/strings";
import type { COMPARE, VERSIONS } from "../review/versions/strings";
import type { REVIEWERS, APPROVALS } from "../review/approvals/strings";
import type { FACTS, LINKS, RENDER_AGAIN, TABS, VIDEO, NEIGHBOURS } from "../playback/video-page/strings";
import type { WEBHOOKS } from "../notify/webhooks/strings";
import type { OUTAGE } from "../cluster/sites/outageStrings";
import type { SITES } from "../cluster/sites/strings";
import type { ORIGINALS } from "../library/originals/strings";
import type { OUTBOX } from "../review/outbox/strings";
import type { SEQUENCE } from "../library/sequence/strings";
import type { FIELDS } from "../library/fields/strings";

type Text<T> = T extends string
  ? string
  : T extends (...parameters: infer Parameters) => unknown
    ? (...parameters: Parameters) => string
    : { readonly [Key in keyof T]: Text<T[Key]> };

export interface Translation {
  ACCESS: Text<typeof ACCESS>;
  ACCOUNT: Text<typeof ACCOUNT>;
  GROUPS: Text<typeof GROUPS>;
  ACTIVITY: Text<typeof ACTIVITY>;
  USERS: Text<typeof USERS>;
  PROJECTS: Text<typeof PROJECTS>;
  SEALING: Text<typeof SEALING>;
  SETTINGS: Text<typeof SETTINGS>;
  TRACKS: Text<typeof TRACKS>;
  TRASH: Text<typeof TRASH>;
  ADD_NODE: Text<typeof ADD_NODE>;
  ADVICE: Text<typeof ADVICE>;
  ALERTS: Text<typeof ALERTS>;
  BINS: Text<typeof BINS>;
  CARD: Text<typeof CARD>;
  SUBCLIPS: Text<typeof SUBCLIPS>;
  COMMAND_NAMES: Text<typeof COMMAND_NAMES>;
  COMMENTS: Text<typeof COMMENTS>;
  COMPARE: Text<typeof COMPARE>;
  FACTS: Text<typeof FACTS>;
  FIELDS: Text<typeof FIELDS>;
  SEQUENCE: Text<typeof SEQUENCE>;
  STILL: Text<typeof STILL>;
  FILTERS: Text<typeof FILTERS>;
  /** Names of formats are the same everywhere. */
  FORMATS: Partial<Text<typeof FORMATS>>;
  IMPORT: Text<typeof IMPORT>;
  JOBS: Text<typeof JOBS>;
  JOB_NAMES: Text<typeof JOB_NAMES>;
  JOB_WORDS: Text<typeof JOB_WORDS>;
  KEY_NAMES: Text<typeof KEY_NAMES>;
  KEY_TEXTS: Text<typeof KEY_TEXTS>;
  LABELS: Text<typeof LABELS>;
  LIBRARY: Text<typeof LIBRARY>;
  LINKS: Text<typeof LINKS>;
  LUTS: Text<typeof LUTS>;
  MARKS: Text<typeof MARKS>;
  MOVE: Text<typeof MOVE>;
  NODES: Text<typeof NODES>;
  NODE_ACTIONS: Text<typeof NODE_ACTIONS>;
  POOLS: Text<typeof POOLS>;
  PRINT: Text<typeof PRINT>;
  PALETTE: Text<typeof PALETTE>;
  SIDEBAR: Text<typeof SIDEBAR>;
  PLAYER: Text<typeof PLAYER>;
  PROBLEMS: Text<typeof PROBLEMS>;
  PROXIES: Text<typeof PROXIES>;
  PROXY_RULES: Text<typeof PROXY_RULES>;
  RENDER_AGAIN: Text<typeof RENDER_AGAIN>;
  REPORT: Text<typeof REPORT>;
  RELINK_RULES: Text<typeof RELINK_RULES>;
  SEARCHES: Text<typeof SEARCHES>;
  SELECTION: Text<typeof SELECTION>;
  REVIEW_LINKS: Text<typeof REVIEW_LINKS>;
  SHELL: Text<typeof SHELL>;
  STATUS_WORDS: Text<typeof STATUS_WORDS>;
  AUDIO_SYNC: Text<typeof AUDIO_SYNC>;
  TABS: Text<typeof TABS>;
  TIME: Text<typeof TIME>;
  TIMELINE: Text<typeof TIMELINE>;
  UPGRADE: Text<typeof UPGRADE>;
  UPLOAD: Text<typeof UPLOAD>;
  APPROVALS: Text<typeof APPROVALS>;
  REVIEWERS: Text<typeof REVIEWERS>;
  APPROVAL_WORDS: Text<typeof APPROVAL_WORDS>;
  VERSIONS: Text<typeof VERSIONS>;
  VIDEO: Text<typeof VIDEO>;
  NEIGHBOURS: Text<typeof NEIGHBOURS>;
  OUTAGE: Text<typeof OUTAGE>;
  SITES: Text<typeof SITES>;
  ORIGINALS: Text<typeof ORIGINALS>;
  OUTBOX: Text<typeof OUTBOX>;
  WEBHOOKS: Text<typeof WEBHOOKS>;
}
