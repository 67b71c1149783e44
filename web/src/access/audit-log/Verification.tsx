// Verifies the audit log's hash chain, optionally against a checkpoint from an earlier verification.

import { useState, type FormEvent } from "react";
import type { Body } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { Dialog } from "../../ui/dialogs/Dialog";
import { DialogActions } from "../../ui/dialogs/FormDialog";
import { Field } from "../../ui/Field";
import { Snippet } from "../../ui/Snippet";
import { verifyHistory } from "../settingsApi";
import { ACCESS } from "../strings";
import { ACTIVITY as H } from "./strings";

export function VerificationDialog({ onClose }: { onClose: () => void }) {
  const [busy, setBusy] = useState(false);
  const [result, setResult] = useState<Body<"AuditVerification"> | null>(null);
  const [problem, setProblem] = useState<string | null>(null);

  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    if (busy) return;
    const checkpoint = String(new FormData(event.currentTarget).get("checkpoint")).trim();

    setBusy(true);
    setResult(null);
    setProblem(null);
    try {
      setResult(await verifyHistory(checkpoint || null));
    } catch (error) {
      setProblem(messageOf(error));
    }
    setBusy(false);
  };

  return (
    <Dialog title={H.verifyLog} onClose={onClose}>
      <form className="form-stack" onSubmit={(event) => void submit(event)}>
        <Field label={H.checkpoint} hint={H.checkpointHint}>
          <input className="text-field" name="checkpoint" autoComplete="off" />
        </Field>
        <div className="form-stack" role="status">
          {busy && <p>{H.verifying}</p>}
          {problem && <p className="bad">{problem}</p>}
          {result && <Result result={result} />}
        </div>
        <DialogActions close={ACCESS.close} onClose={onClose}>
          <button className="button button-primary" type="submit" aria-disabled={busy}>
            {H.verify}
          </button>
        </DialogActions>
      </form>
    </Dialog>
  );
}

function Result({ result }: { result: Body<"AuditVerification"> }) {
  const { is_intact, first, last, checkpoint, problems, problem_count } = result;
  if (!is_intact) {
    return (
      <>
        <p className="bad">{H.broken(problem_count)}</p>
        <ul>
          {problems.map(({ text }) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      </>
    );
  }

  if (first === null || last === null || checkpoint === null) return <p>{H.empty}</p>;
  return (
    <>
      <p>{H.intact(first, last)}</p>
      <p className="hint">{H.saveCheckpoint}</p>
      <Snippet text={checkpoint} />
    </>
  );
}
