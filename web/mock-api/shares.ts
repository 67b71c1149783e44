// Links for guests, versions and verdicts, as a node keeps them.

import type {
  Awaited,
  NewReviewer,
  NewShare,
  Share,
  ShareChange,
  ShareItem,
  Verdict,
  Version,
  Versions,
  Video,
} from "../src/api/types.ts";
import { LIBRARY, PEOPLE } from "./access.ts";
import type { Db, Tell } from "./db.ts";

interface Answer {
  status: number;
  body?: unknown;
  /** Of a problem. */
  code?: string;
}

const refused = (status: number, code: string, detail: string): Answer => ({ status, code, body: detail });
const page = <T>(items: readonly T[]) => ({ items, next_cursor: null, total: items.length });

/** `cut_v3.mov` is the third of `cut_v#.mov`. */
function numbered(filename: string): [stem: string, number: number] | null {
  const found = /^(.*?)(\d+)(\D*)$/.exec(filename);
  return found ? [`${found[1]}#${found[3]}`.toLowerCase(), Number(found[2])] : null;
}

export class Shares {
  private readonly shares = new Map<string, Share>();
  private stacks: string[][] = [];
  private readonly db: Db;
  private readonly tell: Tell;
  private serial = 0;

  constructor(db: Db, tell: Tell) {
    this.db = db;
    this.tell = tell;
  }

  /** `null` if it is nothing of these. */
  answer(method: string, room: string, id: string | undefined, verb: string | undefined, body: unknown) {
    if (room === "shares") return this.share(method, id, body as NewShare & ShareChange);
    const video = this.db.videos.get(id ?? "");
    if (!video) return refused(404, "video_not_found", "There is no video with this id.");
    if (verb === "versions") return this.version(method, video, (body as { video?: string }).video);
    if (verb === "reviewers") return this.reviewers(method, video, body as NewReviewer);
    if (verb === "verdicts") return this.verdict(method, video, body as Partial<Verdict>);
    return null;
  }

  private share(method: string, id: string | undefined, wish: NewShare & ShareChange): Answer {
    if (method === "GET" && !id) return { status: 200, body: page([...this.shares.values()].reverse()) };
    const old = this.shares.get(id ?? "");
    if (id && !old) return refused(404, "share_not_found", `There is no link ${id}.`);
    if (method === "DELETE" && old) {
      this.shares.delete(old.id);
      this.tell("shares", {});
      return { status: 204 };
    }
    const { ended, passphrase, ...content } = wish;
    const now = new Date().toISOString();
    const number = String(++this.serial).padStart(4, "0");
    const known = old ?? {
      id: `01930d5d-0000-7000-8000-00000005${number}`,
      url: `http://reelmesh.example/r/mock${number}`,
      title: "",
      welcome: "",
      project: LIBRARY,
      items: [],
      videos: 1,
      has_passphrase: false,
      ends_at: null,
      ended_at: null,
      is_open: true,
      comments: true,
      verdicts: true,
      download: [],
      created_at: now,
      created_by: null,
      // Somebody opens the first link at once.
      visits: this.serial > 1 ? [] : this.visits(wish.items),
    };
    const share = {
      ...known,
      ...content,
      ...(passphrase === undefined ? {} : { has_passphrase: passphrase !== null }),
      ...(ended === undefined ? {} : { ended_at: ended ? now : null }),
    } as Share;
    share.videos = share.items.length;
    share.is_open = share.ended_at === null && (share.ends_at === null || share.ends_at > now);
    this.shares.set(share.id, share);
    this.tell("shares", {});
    return { status: old ? 200 : 201, body: share };
  }

  private visits(items: readonly ShareItem[]): Share["visits"] {
    const video = this.db.videos.get(items[0]?.video ?? items[0]?.newest_of ?? "");
    const at = new Date().toISOString();
    const watched = video ? [{ video: video.id, filename: video.filename, permille: 640 }] : [];
    return [
      { guest: "01930d5d-0000-7000-8000-000000060001", name: "Carla", first_at: at, last_at: at, watched },
    ];
  }

  /** The links that name one of these videos. */
  showing(videos: readonly string[]): Share[] {
    return [...this.shares.values()].filter(({ items }) =>
      items.some(({ video, newest_of }) => videos.includes(video ?? newest_of ?? "")),
    );
  }

  stackOf(id: string): string[] {
    return this.stacks.find((stack) => stack.includes(id)) ?? [id];
  }

  private shown(id: string): Version {
    const video = this.db.videos.get(id) as Video;
    const { filename, status, created_at, duration_frames, frame_rate, open_markers, verdicts } = video;
    const facts = { filename, status, created_at, duration_frames, frame_rate, open_markers, verdicts };
    return { video: id, ...facts, awaits_notes: false, gone_notes: [] };
  }

  private versions({ id, filename }: Video): Versions {
    const own = this.stackOf(id);
    const [stem, number] = numbered(filename) ?? [null, 0];
    const isOlder = (other: Video) => {
      const found = numbered(other.filename);
      return found?.[0] === stem && found[1] < number && !own.includes(other.id);
    };
    const numberOf = (other: Video) => numbered(other.filename)?.[1] ?? 0;
    const candidates = [...this.db.videos.values()].filter(isOlder).sort((a, b) => numberOf(b) - numberOf(a));
    return {
      versions: own.map((each) => this.shown(each)),
      candidates: candidates.map((each) => this.shown(each.id)),
    };
  }

  private put(stacks: readonly string[][]) {
    const before = this.stacks.flat();
    this.stacks = stacks.filter((stack) => stack.length > 1);
    for (const id of new Set([...before, ...this.stacks.flat()])) {
      const stack = this.stackOf(id);
      this.db.change(id, { version: stack.indexOf(id) + 1, versions: stack.length });
    }
  }

  private version(method: string, video: Video, next: string | undefined): Answer {
    const own = this.stackOf(video.id);
    if (method === "DELETE") {
      this.put(this.stacks.map((stack) => stack.filter((id) => id !== video.id)));
      return { status: 204 };
    }
    if (method === "POST") {
      if (!next || !this.db.videos.has(next))
        return refused(404, "video_not_found", "There is no video with this id.");
      const coming = own.includes(next) ? [next] : this.stackOf(next);
      const rest = own.filter((id) => !coming.includes(id));
      const stack = rest.toSpliced(rest.indexOf(video.id) + 1, 0, ...coming);
      this.put([...this.stacks.filter((each) => each !== own && !each.includes(next)), stack]);
    }
    return { status: 200, body: this.versions(this.db.videos.get(video.id) ?? video) };
  }

  private verdict(method: string, video: Video, { decision, name = "" }: Partial<Verdict>): Answer {
    if (method === "GET") return { status: 200, body: page(video.verdicts) };
    const verdicts = video.verdicts.filter((each) => each.name !== name || each.link !== null);
    const at = new Date().toISOString();
    if (decision) verdicts.push({ name, decision, at, person: null, link: null });
    this.judged(
      video,
      verdicts,
      video.waits_for.filter((who) => who.name !== name),
    );
    return { status: 200, body: page(verdicts) };
  }

  private reviewers(method: string, video: Video, { person, name = "", asked }: NewReviewer): Answer {
    if (method === "GET") {
      const people = PEOPLE.map(({ id, full_name }) => ({ person: id, name: full_name }));
      return { status: 200, body: page(people) };
    }
    const shown = PEOPLE.find(({ id }) => id === person)?.full_name ?? name;
    const others = video.waits_for.filter((who) => who.name !== shown);
    const awaited = asked ? [...others, { name: shown, person: person ?? null, link: null }] : others;
    this.judged(video, video.verdicts, awaited);
    return { status: 200, body: page(awaited) };
  }

  private judged(video: Video, verdicts: Verdict[], waits_for: Awaited[]) {
    const needsChanges = verdicts.some(({ decision }) => decision === "needs_changes");
    const approved = verdicts.length > 0 ? "approved" : null;
    const review = needsChanges ? "needs_changes" : waits_for.length > 0 ? "waiting" : approved;
    this.db.change(video.id, { verdicts, waits_for, review });
  }
}
