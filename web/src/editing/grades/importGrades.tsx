// Imports files with grades, and reports the result.

import { QueryClient } from "@tanstack/react-query";
import { encode, send } from "../../api/client";
import type { GradeImport } from "../../api/types";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { showDialog } from "../../ui/dialogs/showDialog";
import { notify } from "../../ui/notify";
import { describeImpact } from "../formats/impact";
import { GRADES as G } from "./strings";

/** Applies a file to `video`, or without one to the videos in `project` that it names. */
export async function importGrades(file: File, video: string | null, project: string | null) {
  const init = { headers: { "content-type": "application/octet-stream" }, body: file };
  try {
    if (video !== null) {
      await send("POST", `/videos/${encode(video)}/grade/import`, {}, init);
      notify(G.applied(file.name));
      return;
    }
    const query = { filename: file.name, ...(project === null ? {} : { project }) };
    const post = async (dry_run: boolean) => {
      const response = await send("POST", "/grades/import", { ...query, dry_run }, init);
      return (await response.json()) as GradeImport;
    };
    const planned = await post(true);
    if (planned.files.outdated > 0 && !(await confirm(file, planned))) return;

    const { grades, changed_videos } = await post(false);
    notify(G.imported(file.name, changed_videos));
    const skipped = grades.filter(({ reason }) => reason !== null);
    const [first] = skipped;
    if (first) notify(G.skipped(skipped.length, `${first.name}: ${first.reason}`), { tone: "bad" });
  } catch (error) {
    notify(`${G.failed(file.name)} ${(error as Error).message}`, { tone: "bad" });
  }
}

/** Shows how many rendered files the import affects, and resolves to whether the user wants it. */
async function confirm(file: File, { changed_videos, files }: GradeImport): Promise<boolean> {
  let isConfirmed = false;
  const accept = async () => {
    isConfirmed = true;
  };
  // The dialog has no queries, and a drop has no access to the app's client.
  await showDialog(new QueryClient(), (close) => (
    <FormDialog title={G.confirm(file.name)} action={G.import} refetch={[]} onSubmit={accept} onClose={close}>
      <p>
        {G.changes(changed_videos)} {describeImpact(files)}
      </p>
    </FormDialog>
  ));
  return isConfirmed;
}
