// Pure: what a guest changes, as requests, and as the guest sees it before the node has answered.

import type { Decision, NewNote, Review, ReviewComment, ReviewNote, ReviewVerdict } from "./types";

/** The node's replacement for the text of a deleted comment that others have replied to. */
const DELETED_TEXT = "[deleted]";

export type Change =
  | { kind: "note"; video: string; note: NewNote }
  | { kind: "reply"; note: string; text: string; name: string }
  | { kind: "edit"; of: "notes" | "comments"; id: string; text: string }
  | { kind: "delete"; of: "notes" | "comments"; id: string }
  | {
      kind: "verdict";
      video: string;
      decision: Decision | null;
      name: string;
      revision?: string | undefined;
    };

/** A change that the node has not confirmed. */
export interface Pending {
  /** With the same key, a repeated request takes effect once. Until there is an id, it stands for what was written. */
  key: string;
  change: Change;
  /** When it was made. */
  atMs: number;
  /** Not sent before this time, so that it can be undone. */
  notBeforeMs: number;
}

export interface Wish {
  method: "POST" | "PUT" | "PATCH" | "DELETE";
  /** Relative to the link. */
  path: string;
  body?: object;
}

export function requestOf(change: Change): Wish {
  switch (change.kind) {
    case "note":
      return { method: "POST", path: `videos/${change.video}/notes`, body: change.note };
    case "reply":
      return {
        method: "POST",
        path: `notes/${change.note}/comments`,
        body: { text: change.text, name: change.name },
      };
    case "edit":
      return { method: "PATCH", path: `${change.of}/${change.id}`, body: { text: change.text } };
    case "delete":
      return { method: "DELETE", path: `${change.of}/${change.id}` };
    case "verdict":
      return {
        method: "PUT",
        path: `videos/${change.video}/verdict`,
        body: { decision: change.decision, name: change.name, revision: change.revision },
      };
  }
}

/** The review as it will be once the node has everything. */
export function withPending(review: Review, pending: readonly Pending[]): Review {
  return pending.reduce(withChange, review);
}

function withChange(review: Review, { key, change, atMs }: Pending): Review {
  const at = new Date(atMs).toISOString();
  const written = { is_guest: true, is_mine: true, created_at: at, edited_at: null };
  switch (change.kind) {
    case "note": {
      const { text, name, in_frame, out_frame = in_frame + 1, strokes } = change.note;
      const note: ReviewNote = {
        ...written,
        id: key,
        in_frame,
        out_frame,
        in_frame_number: null,
        out_frame_number: null,
        in: null,
        out: null,
        colour: "red",
        text,
        author: name,
        resolved_at: null,
        carried_from_version: null,
        strokes: strokes.map((stroke, index) => ({ ...stroke, id: `${key}-${index}` })),
        comments: [],
      };
      return inVideo(review, change.video, (video) => ({ ...video, notes: [...video.notes, note] }));
    }
    case "reply": {
      const comment: ReviewComment = { ...written, id: key, text: change.text, author: change.name };
      return inNotes(review, (note) =>
        note.id === change.note ? { ...note, comments: [...note.comments, comment] } : note,
      );
    }
    case "edit": {
      const edited = <Item extends ReviewNote | ReviewComment>(item: Item): Item =>
        item.id === change.id ? { ...item, text: change.text, edited_at: at } : item;
      return inNotes(review, (note) =>
        change.of === "notes" ? edited(note) : { ...note, comments: note.comments.map(edited) },
      );
    }
    case "delete": {
      const isKept = ({ id }: { id: string }) => id !== change.id;
      const videos = review.videos.map((video) => ({
        ...video,
        notes: video.notes
          .flatMap((note) => {
            if (isKept(note)) return note;
            return note.comments.some(({ is_mine }) => !is_mine) ? { ...note, text: DELETED_TEXT } : [];
          })
          .map((note) => ({ ...note, comments: note.comments.filter(isKept) })),
      }));
      return { ...review, videos };
    }
    case "verdict": {
      const mine: ReviewVerdict[] = change.decision
        ? [{ name: change.name, decision: change.decision, at, is_mine: true }]
        : [];
      return inVideo(review, change.video, (video) => ({
        ...video,
        verdicts: [...video.verdicts.filter(({ is_mine }) => !is_mine), ...mine],
      }));
    }
  }
}

/** The review with what the node answered to a change. */
export function withAnswer(review: Review, { change }: Pending, answer: unknown): Review {
  switch (change.kind) {
    case "note":
      return inVideo(review, change.video, (video) => ({
        ...video,
        notes: [...video.notes.filter(({ id }) => id !== idOf(answer)), answer as ReviewNote],
      }));
    case "reply":
    case "edit":
      return inNotes(review, (note) => (note.id === idOf(answer) ? (answer as ReviewNote) : note));
    case "delete":
      return withChange(review, { key: "", change, atMs: 0, notBeforeMs: 0 });
    case "verdict":
      return inVideo(review, change.video, (video) => ({ ...video, verdicts: answer as ReviewVerdict[] }));
  }
}

/**
 * Later changes to what a confirmed change wrote: they name it by its key until the node has given it an id. A reply is
 * the newest one of one's own in the answer.
 */
export function withIds(pending: readonly Pending[], { key, change }: Pending, answer: unknown): Pending[] {
  const comments = (answer as ReviewNote | undefined)?.comments ?? [];
  const id = change.kind === "reply" ? comments.findLast(({ is_mine }) => is_mine)?.id : idOf(answer);
  if (!id || (change.kind !== "note" && change.kind !== "reply")) return [...pending];
  return pending.map((each) => {
    const later = each.change;
    if (later.kind === "reply" && later.note === key) return { ...each, change: { ...later, note: id } };
    if ((later.kind === "edit" || later.kind === "delete") && later.id === key)
      return { ...each, change: { ...later, id } };
    return each;
  });
}

/** Identifies the frames that a guest approves. It changes with an edit, or with a sequence's new frames. */
export function cutOf({ sequence, generation, timeline }: Video): string {
  return sequence ? `${generation} ${sequence.is_updating}` : (timeline?.revision ?? "");
}

const idOf = (answer: unknown) => (answer as { id?: string } | undefined)?.id;

type Video = Review["videos"][number];

function inVideo(review: Review, id: string, change: (video: Video) => Video): Review {
  return { ...review, videos: review.videos.map((video) => (video.id === id ? change(video) : video)) };
}

function inNotes(review: Review, change: (note: ReviewNote) => ReviewNote): Review {
  return {
    ...review,
    videos: review.videos.map((video) => ({ ...video, notes: video.notes.map(change) })),
  };
}
