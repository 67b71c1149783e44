// Sets the language of a transcript.

import { useState } from "react";
import type { Transcript } from "../api/types";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { notify } from "../ui/notify";
import { setLanguage } from "./api";
import { LanguageField } from "./Speech";
import { TRANSCRIPT as T } from "./strings";

interface LanguageDialogProps {
  video: string;
  transcript: Transcript;
  onClose: () => void;
}

export function LanguageDialog({ video, transcript, onClose }: LanguageDialogProps) {
  const [chosen, setChosen] = useState(transcript.language ?? "");
  return (
    <FormDialog
      title={T.setLanguage}
      action={T.setLanguage}
      refetch={["transcripts", "video"]}
      onSubmit={async () => {
        await setLanguage(video, transcript.id, chosen || null);
        notify(T.languageSaved);
      }}
      onClose={onClose}
    >
      <LanguageField
        label={T.textLanguage}
        unset={T.sourceLanguage}
        value={chosen}
        onChange={(event) => setChosen(event.currentTarget.value)}
      />
      <p className="hint">{T.languageHint}</p>
    </FormDialog>
  );
}
