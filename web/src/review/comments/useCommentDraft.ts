// The text of a comment or reply field. Sending empties the field at once, so the next text needn't wait for the node.

import { useRef, useState } from "react";
import { readDraft, saveDraftText } from "../../lib/drafts";

const lines = (...texts: string[]) => texts.filter(Boolean).join("\n");

/** A text stays in the stored draft until it is saved, and returns to the field if that fails. */
export function useCommentDraft(video: string, key: string) {
  const [state, setState] = useState(() => ({
    text: readDraft(video).texts[key] ?? "",
    saving: [] as string[],
  }));
  const latest = useRef(state);
  const queue = useRef(Promise.resolve(true));
  const update = (text: string, saving: string[]) => {
    latest.current = { text, saving };
    setState(latest.current);
    saveDraftText(video, key, lines(...saving, text));
  };

  return {
    text: state.text,
    isSaving: state.saving.length > 0,
    setText: (text: string) => update(text, latest.current.saving),
    /** Whether the field is empty, and every text is saved. */
    isFinished: () => latest.current.text === "" && latest.current.saving.length === 0,
    /** Saves texts in the order in which they were sent. `save` resolves to whether it succeeded, and never rejects. */
    async send(save: (text: string) => Promise<boolean>): Promise<boolean> {
      const sent = latest.current.text;
      update("", [...latest.current.saving, sent]);
      queue.current = queue.current.then(() => save(sent.trim()));
      const isSaved = await queue.current;

      const { text, saving } = latest.current;
      update(isSaved ? text : lines(sent, text), saving.slice(1));
      return isSaved;
    },
  };
}
