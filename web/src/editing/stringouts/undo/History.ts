// The undo and redo stacks of a string-out, which other users may edit at the same time.

import { ApiError, isConflict, newIdempotencyKey } from "../../../api/client";
import type { Attempt } from "../api";
import { inverseOf, overwrites, rebased, withNewIds, type Edit, type Result } from "../edits";
import { STRINGOUTS as S } from "../strings";
import type { Timeline } from "../timeline";

export type Direction = "undo" | "redo";

interface Step {
  /** `null` if the edit can't be reversed. */
  edit: Edit | null;
  /** The IDs of all items before the edit. */
  order: number[];
  result: Result;
  /** An attempt whose outcome is unknown, and which must be repeated unchanged. */
  attempt: Attempt | null;
}

export interface Store {
  /** The saved timeline. */
  read: () => Timeline & { revision?: string };
  /** Fetches the timeline after a save has found it outdated. */
  refresh: () => Promise<void>;
  save: (edit: Edit, attempt?: Attempt) => Promise<Timeline>;
}

/** Calls must not overlap. A call that fails keeps all steps. */
export class History {
  private readonly stacks: Record<Direction, Step[]> = { undo: [], redo: [] };

  constructor(private readonly store: Store) {}

  has(direction: Direction): boolean {
    return this.stacks[direction].length > 0;
  }

  async edit(edit: Edit): Promise<void> {
    await this.save(edit, "undo");
    this.stacks.redo = [];
  }

  /** Returns false if the step was dropped because its items are gone. Fails if another user has changed them. */
  async step(direction: Direction): Promise<boolean> {
    try {
      return await this.tryStep(direction);
    } catch (error) {
      if (!isConflict(error)) throw error;
      // The other user's change may concern other items.
      await this.store.refresh();
      return this.tryStep(direction);
    }
  }

  skip(direction: Direction): void {
    this.stacks[direction].pop();
  }

  private async tryStep(direction: Direction): Promise<boolean> {
    const step = this.stacks[direction].at(-1);
    if (!step) return true;
    const saved = this.store.read();
    if (step.edit && !step.attempt && overwrites(step.edit, step.result, saved))
      throw new ApiError(409, "changed_meanwhile", S.stepChanged);
    const edit = step.edit && rebased(step.edit, step.order, saved);
    step.attempt ??= { idempotencyKey: newIdempotencyKey(), expected: saved.revision };
    try {
      if (edit) await this.save(edit, direction === "undo" ? "redo" : "undo", step.attempt);
    } catch (error) {
      // After any other error, the edit may have been saved, and must not be applied twice.
      if (isRefusal(error)) step.attempt = null;
      throw error;
    }
    this.skip(direction);
    return edit !== null;
  }

  private async save(edit: Edit, stack: Direction, attempt?: Attempt): Promise<void> {
    const before = this.store.read();
    const after = await this.store.save(edit, attempt);
    const result: Result = { order: idsOf(after), sources: [] };
    const step: Step = { edit: inverseOf(before, edit), order: idsOf(before), result, attempt: null };
    this.stacks[stack].push(step);
    if ("items" in edit) this.renumber(edit.ids, after);
    const sources = new Map(after.items.map(({ id, source }) => [id, source]));
    result.sources = step.edit?.ids.map((id) => sources.get(id)) ?? [];
  }

  /** Gives restored items their new IDs in all steps. */
  private renumber(restored: number[], after: Timeline): void {
    // IDs only increase, so the highest ones are new.
    const added = idsOf(after)
      .sort((a, b) => a - b)
      .slice(-restored.length);
    const newIds = new Map(restored.map((id, index) => [id, added[index] ?? id]));
    const renamed = (order: number[]) => order.map((id) => newIds.get(id) ?? id);
    for (const step of Object.values(this.stacks).flat()) {
      step.edit &&= withNewIds(step.edit, newIds);
      step.order = renamed(step.order);
      step.result.order = renamed(step.result.order);
    }
  }
}

export const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status >= 400 && error.status < 500;

const idsOf = ({ items }: Timeline): number[] => items.map(({ id }) => id);
