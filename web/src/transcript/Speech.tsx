// Starts speech recognition, for one video or for a project's new videos.

import type { ComponentProps } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../access/api";
import { useChange } from "../api/useChange";
import { Link } from "../lib/router";
import { Choice, Field } from "../ui/Field";
import { FormDialog } from "../ui/dialogs/FormDialog";
import { Section } from "../ui/PageHeader";
import { Select } from "../ui/Select";
import { setSpeechRule, transcribe, useSpeechSetup } from "./api";
import { languageName } from "./subtitles/languageName";
import { TRANSCRIPT as T } from "./strings";

/** The languages that Whisper recognises well. The API also accepts its others. */
const LANGUAGES =
  "af ar az be bg bs ca cs cy da de el en es et fa fi fr gl he hi hr hu hy id is it ja kk kn ko lt lv mi mk mr ms ne nl no pl pt ro ru sk sl sr sv sw ta th tl tr uk ur vi zh";

interface TranscribeDialogProps {
  video: string;
  isRepeat: boolean;
  onStart: (transcript: string) => void;
  onClose: () => void;
}

export function TranscribeDialog({ video, isRepeat, onStart, onClose }: TranscribeDialogProps) {
  return (
    <FormDialog
      title={isRepeat ? T.transcribeAgain : T.transcribe}
      action={T.transcribe}
      refetch={["transcripts"]}
      onSubmit={async (fields) =>
        onStart((await transcribe(video, String(fields.get("language")) || null)).id)
      }
      onClose={onClose}
    >
      <LanguageField name="language" />
      {isRepeat && <p className="hint">{T.correctionsKept}</p>}
      <SetupNote />
    </FormDialog>
  );
}

export function ProjectRule({ project }: { project: string }) {
  const client = useQueryClient();
  const setup = useSpeechSetup().data;
  const { busy, run } = useChange();
  if (!setup) return null;
  const rule = setup.rules.find((each) => each.project === project);
  const change = (next: { language: string | null } | null) =>
    void run(() =>
      setSpeechRule(project, next).finally(() => client.invalidateQueries({ queryKey: ["speech"] })),
    );
  return (
    <Section title={T.speech}>
      <div className="settings-card">
        <div className="form-stack">
          <Choice
            label={T.rule}
            checked={Boolean(rule)}
            disabled={busy}
            onChange={(event) => change(event.currentTarget.checked ? { language: null } : null)}
          />
          {rule && (
            <LanguageField
              value={rule.language ?? ""}
              disabled={busy}
              onChange={(event) => change({ language: event.currentTarget.value || null })}
            />
          )}
          <SetupNote />
        </div>
      </div>
    </Section>
  );
}

/** Shown while the engine or the model is missing. */
export function SetupNote() {
  const missing = useSpeechSetup().data?.missing ?? [];
  const me = useMe().data;
  const isAdmin = me?.is_admin || me?.has_people === false;
  return (
    missing.length > 0 && (
      <p className="hint break">{isAdmin ? <Link to="/nodes#speech">{T.setUp}</Link> : T.notSetUp}</p>
    )
  );
}

interface LanguageFieldProps extends ComponentProps<"select"> {
  label?: string;
  /** The name of the option without a language. */
  unset?: string;
}

export function LanguageField({ label = T.language, unset = T.detect, ...props }: LanguageFieldProps) {
  const locale = document.documentElement.lang || "en";
  const languages = [...new Set([...LANGUAGES.split(" "), String(props.value || "en")])]
    .map((code) => ({ code, name: languageName(code, locale) }))
    .sort((a, b) => a.name.localeCompare(b.name, locale));
  return (
    <Field label={label}>
      <Select {...props}>
        <option value="">{unset}</option>
        {languages.map(({ code, name }) => (
          <option key={code} value={code}>
            {name}
          </option>
        ))}
      </Select>
    </Field>
  );
}
