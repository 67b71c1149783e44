// The undo and redo stacks of a string-out, which other users may edit at the same time.

import { ApiError, newIdempotencyKey } from "../../api/client";
import { inverseOf, rebased, withNewIds, type Edit } from "./edits";
import type { Timeline } from "./timeline";

export type Direction = "undo" | "redo";

interface Step {
  /** `null` if the edit can't be reversed. */
  edit: Edit | null;
  /** The IDs of all items before the edit. */
  order: number[];
  idempotencyKey: string;
}

export interface Store {
  /** The saved timeline. */
  read: () => Timeline;
  save: (edit: Edit, idempotencyKey?: string) => Promise<Timeline>;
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

  /** Returns false if the step was dropped because its items are gone. */
  async step(direction: Direction): Promise<boolean> {
    const step = this.stacks[direction].at(-1);
    if (!step) return true;
    const edit = step.edit && rebased(step.edit, step.order, this.store.read());
    try {
      if (edit) await this.save(edit, direction === "undo" ? "redo" : "undo", step.idempotencyKey);
    } catch (error) {
      // After any other error, the edit may have been saved, and must not be applied twice.
      if (isRefusal(error)) step.idempotencyKey = newIdempotencyKey();
      throw error;
    }
    this.skip(direction);
    return edit !== null;
  }

  skip(direction: Direction): void {
    this.stacks[direction].pop();
  }

  private async save(edit: Edit, stack: Direction, idempotencyKey?: string): Promise<void> {
    const before = this.store.read();
    const after = await this.store.save(edit, idempotencyKey);
    this.stacks[stack].push({
      edit: inverseOf(before, edit),
      order: idsOf(before),
      idempotencyKey: newIdempotencyKey(),
    });
    if (!("items" in edit)) return;
    // IDs only increase, so the highest ones are new.
    const added = idsOf(after)
      .sort((a, b) => a - b)
      .slice(-edit.ids.length);
    const newIds = new Map(edit.ids.map((id, index) => [id, added[index] ?? id]));
    for (const step of Object.values(this.stacks).flat()) {
      step.edit &&= withNewIds(step.edit, newIds);
      step.order = step.order.map((id) => newIds.get(id) ?? id);
    }
  }
}

export const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status >= 400 && error.status < 500;

const idsOf = ({ items }: Timeline): number[] => items.map(({ id }) => id);
