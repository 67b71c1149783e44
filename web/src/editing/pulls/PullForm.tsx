// The options of a pull, and its plan before anything is queued.

import { useLayoutEffect, useRef, type FormEvent } from "react";
import { ACCESS } from "../../access/strings";
import type { NewPull, OutputChoice } from "../../api/types";
import { SHELL } from "../../app/strings";
import { bytes } from "../../lib/format";
import { DialogActions } from "../../ui/dialogs/FormDialog";
import { Field } from "../../ui/Field";
import { useFormats } from "../formats/api";
import { FormatSelect } from "../formats/FormatSelect";
import { OUTPUT } from "../formats/strings";
import { parseHandles } from "../timeline-import/settings";
import type { PullOptions } from "./options";
import { wordsFor, type Origin } from "./origin";
import { Incomplete, PullContents } from "./PullContents";
import { PULL } from "./strings";
import type { Plan } from "./usePlan";

const COPY: OutputChoice = {
  original_quality: true,
  mode: null,
  preset: null,
  format: null,
  unavailable: null,
};

interface PullFormProps {
  video: string;
  origin: Origin;
  hasHandles: boolean;
  options: PullOptions;
  plan: Plan;
  onOptions: (options: PullOptions) => void;
  onStart: (request: NewPull) => void;
  onClose: () => void;
}

export function PullForm(props: PullFormProps) {
  const { video, origin, hasHandles, options, plan, onOptions, onStart, onClose } = props;
  const { pull, request, problem, retry } = plan;
  // A preset that doesn't suit this video can suit the others. The plan lists the events that it fails for.
  const presets = (useFormats(video).data?.subclips ?? [])
    .filter(({ preset }) => preset)
    .map((choice) => ({ ...choice, unavailable: null }));
  const canStart = request !== null && pull !== null && pull.files.length > 0;
  const change = (part: Partial<PullOptions>) => onOptions({ ...options, ...part });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (canStart) onStart(request);
  };

  // The form also replaces the progress, whose buttons had the focus.
  const fields = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => fields.current?.querySelector<HTMLElement>("input, select")?.focus(), []);
  return (
    <form className="pull" onSubmit={submit}>
      <section className="pull-contents" aria-label={PULL.plan} tabIndex={0}>
        <div ref={fields} className={hasHandles ? "pull-fields pull-fields-handles" : "pull-fields"}>
          {hasHandles && (
            <Field label={PULL.handles} hint={wordsFor(origin).handlesHint}>
              <input
                className="text-field numeric"
                inputMode="numeric"
                maxLength={5}
                autoComplete="off"
                value={options.handles}
                aria-invalid={parseHandles(options.handles) === null}
                onFocus={(event) => event.currentTarget.select()}
                onChange={(event) => change({ handles: event.currentTarget.value })}
              />
            </Field>
          )}
          <Field label={OUTPUT.format} hint={PULL.formatHint}>
            <FormatSelect
              choices={[COPY, ...presets]}
              value={options.format}
              onChange={(format) => change({ format })}
            />
          </Field>
          <Field label={PULL.template} hint={PULL.templateHint}>
            <input
              className="text-field"
              placeholder="{source}_{timecode}"
              spellCheck="false"
              autoComplete="off"
              value={options.template}
              onChange={(event) => change({ template: event.currentTarget.value })}
            />
          </Field>
        </div>
        <p className="pull-summary numeric" role="status">
          {request && pull
            ? PULL.planned(pull.files.length, bytes(pull.size_bytes))
            : !problem && PULL.planning}
        </p>
        {pull && <PullContents pull={pull} origin={origin} />}
        <p className="hint">{wordsFor(origin).cliHint}</p>
      </section>
      {problem && (
        <p className="bad" role="alert">
          {problem}
        </p>
      )}
      {pull && <Incomplete pull={pull} origin={origin} />}
      <DialogActions close={ACCESS.cancel} onClose={onClose}>
        {retry && (
          <button className="button" type="button" onClick={retry}>
            {SHELL.tryAgain}
          </button>
        )}
        <button className="button button-primary" type="submit" disabled={!canStart}>
          {PULL.start}
        </button>
      </DialogActions>
    </form>
  );
}
