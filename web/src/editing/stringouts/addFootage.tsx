// Adds footage to the current or a chosen string-out, and reports the result.

import type { QueryClient } from "@tanstack/react-query";
import { fetchProjects } from "../../access/api";
import { allowedIn } from "../../access/permissions";
import type { Me, Stringout } from "../../api/types";
import { SHELL } from "../../app/strings";
import { showDialog } from "../../ui/dialogs/showDialog";
import { notify, notifyUntil } from "../../ui/notify";
import { AddDialog } from "./AddDialog";
import { addItems, cacheStringout, createStringout, listStringouts, sendEdit, trashStringout } from "./api";
import { currentStringout, setCurrentStringout } from "./current";
import { additionOf, type Footage } from "./footage";
import { STRINGOUTS as S } from "./strings";

let queue: Promise<unknown> = Promise.resolve();
let closeToast: (() => void) | undefined;

/** Additions run one at a time, so the items keep the order of the key presses. */
export function addFootage(client: QueryClient, footage: Footage, choose: boolean): Promise<void> {
  const done = queue.then(() => add(client, footage, choose));
  queue = done.catch(() => undefined);
  return done;
}

async function add(client: QueryClient, footage: Footage, choose: boolean): Promise<void> {
  const { items, projects, leftOut } = additionOf(footage);
  const [project] = projects;
  if (project === undefined) throw new Error(S.onlyMedia);
  if (projects.length > 1) throw new Error(S.oneProject);
  const bin = "bin" in footage ? footage.bin : null;
  const list = async () => (await listStringouts({ project })).items;

  const report = (stringout: Stringout, added: number, undo: () => Promise<unknown>) => {
    setCurrentStringout(stringout);
    cacheStringout(client, stringout);
    const text = [S.added(added, stringout.name)];
    if (stringout.item_count > added) text.push(S.total(stringout.item_count));
    if (stringout.is_shared) text.push(S.sharedHint);
    if (leftOut > 0) text.push(S.leftOut(leftOut), S.onlyMedia);
    if (added === 0) text.push(S.binHint);
    const run = () => void undo().catch((error: Error) => notify(error.message, { tone: "bad" }));
    closeToast?.();
    closeToast = notifyUntil(text.join(" "), {
      action: { name: SHELL.undo, run },
      link: { name: S.open, to: `/stringouts/${stringout.id}` },
    });
  };
  const onAdd = async (id: string) => {
    // The node expands a bin, so only the new length tells how many items it added.
    const before = bin && (await list()).find((each) => each.id === id);
    const stringout = await addItems(id, items);
    const ids = stringout.items.slice(before?.item_count ?? -items.length).map((item) => item.id);
    report(stringout, ids.length, () =>
      sendEdit(id, { kind: "remove", ids }, { expected: stringout.revision }),
    );
  };
  const onCreate = async (name: string) => {
    const stringout = await createStringout({ name, project, items });
    report(stringout, stringout.item_count, () => trashStringout(stringout.id, stringout.revision));
  };

  const all = await list();
  const settings = all.some((each) => each.is_shared) ? (await fetchProjects()).items : [];
  const { share } = allowedIn(projects, client.getQueryData<Me>(["me"]), settings);
  const stringouts = all.filter((each) => share || !each.is_shared);
  const currentId = currentStringout(project);
  const current = stringouts.find(({ id }) => id === currentId);
  if (current && !choose) return onAdd(current.id);
  const props = { stringouts, current, binName: bin?.name, onAdd, onCreate };
  return showDialog(client, (close) => <AddDialog {...props} onClose={close} />);
}
