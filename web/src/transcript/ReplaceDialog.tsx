// Finds and replaces text in a transcript, with a preview and Undo.

import { useState } from "react";
import { keepPreviousData, useQuery, useQueryClient } from "@tanstack/react-query";
import type { Transcript } from "../api/types";
import { SHELL } from "../app/strings";
import { messageOf } from "../lib/errors";
import { useDebounced } from "../lib/hooks";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { Choice, Field } from "../ui/Field";
import { notify } from "../ui/notify";
import { changeCues, planReplacement, type ReplacementQuery } from "./api";
import { TRANSCRIPT as T } from "./strings";

const PREVIEW_DELAY_MS = 250;
const PREVIEW_CUES = 3;

interface Target {
  video: string;
  transcript: Transcript;
}

export function ReplaceDialog({ video, transcript, onClose }: Target & { onClose: () => void }) {
  const client = useQueryClient();
  const [query, setQuery] = useState<ReplacementQuery>({
    find: "",
    replace: "",
    match_case: false,
    partial_words: false,
  });
  const set = (part: Partial<ReplacementQuery>) => setQuery({ ...query, ...part });
  const settled = useDebounced(query, PREVIEW_DELAY_MS);

  const replace = async () => {
    // The preview can lag behind the fields.
    const plan = await planReplacement(video, transcript.id, query);
    const skipped = plan.skipped_cues > 0 ? T.skippedCues(plan.skipped_cues) : "";
    if (plan.matches === 0) throw new Error(skipped || T.nothingToReplace);

    await changeCues(client, video, transcript.id, plan.change.cues);
    const undo = () =>
      void changeCues(client, video, transcript.id, plan.undo.cues).catch((error: unknown) =>
        notify(messageOf(error), { tone: "bad" }),
      );
    notify(`${T.replaced(plan.matches)} ${skipped}`.trim(), { action: { name: SHELL.undo, run: undo } });
  };

  return (
    <FormDialog
      title={T.findAndReplace}
      action={T.replaceAll}
      refetch={[]}
      onSubmit={replace}
      onClose={onClose}
    >
      <Field label={T.findText}>
        <input
          className="text-field"
          required
          dir="auto"
          value={query.find}
          onChange={(event) => set({ find: event.currentTarget.value })}
        />
      </Field>
      <Field label={T.replaceWith}>
        <input
          className="text-field"
          dir="auto"
          value={query.replace}
          onChange={(event) => set({ replace: event.currentTarget.value })}
        />
      </Field>
      <Choice
        label={T.matchCase}
        checked={query.match_case}
        onChange={(event) => set({ match_case: event.currentTarget.checked })}
      />
      <Choice
        label={T.wholeWords}
        checked={!query.partial_words}
        onChange={(event) => set({ partial_words: !event.currentTarget.checked })}
      />
      <div className="transcript-preview" role="status">
        {settled.find.trim() && <Preview video={video} transcript={transcript} query={settled} />}
      </div>
    </FormDialog>
  );
}

function Preview({ video, transcript: { id, revision }, query }: Target & { query: ReplacementQuery }) {
  const { data, error } = useQuery({
    queryKey: ["transcript-replacement", video, id, revision, query],
    queryFn: () => planReplacement(video, id, query),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  if (error) return <p className="bad">{messageOf(error)}</p>;
  if (!data) return null;

  return (
    <>
      <p className="numeric">{T.hits(data.matches)}</p>
      {data.change.cues.slice(0, PREVIEW_CUES).map(({ start_ms, end_ms, text }) => (
        <p key={`${start_ms} ${end_ms}`} className="hint break" dir="auto">
          {text || T.deleted}
        </p>
      ))}
    </>
  );
}
