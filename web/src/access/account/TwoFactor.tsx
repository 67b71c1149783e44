// The account's second factor (TOTP): enrolment, recovery codes and removal.

import { useState } from "react";
import { leaveSession, useSessionHold } from "../../api/session";
import type { Body } from "../../api/types";
import { useChange } from "../../api/useChange";
import { download } from "../../lib/download";
import { Dialog } from "../../ui/dialogs/Dialog";
import { DialogActions, FormDialog } from "../../ui/dialogs/FormDialog";
import { Field } from "../../ui/Field";
import { Section, SettingRow } from "../../ui/PageHeader";
import { Snippet } from "../../ui/Snippet";
import { createTotpSecret, enrolTotp, removeTotp, replaceRecoveryCodes } from "../settingsApi";
import { ACCESS, ACCOUNT } from "../strings";
import { TWO_FACTOR as T } from "./strings";

type Step = { kind: "enrol"; secret: Body<"TotpSecret"> } | { kind: "replace" | "remove" };

export function TwoFactor({ username, status }: { username: string; status: Body<"TotpStatus"> }) {
  const { busy, run } = useChange();
  const [step, setStep] = useState<Step | null>(null);
  const [codes, setCodes] = useState<string[] | null>(null);

  const start = async () => {
    const secret = await run(() => createTotpSecret(username));
    if (secret) setStep({ kind: "enrol", secret });
  };

  const submit = async (fields: FormData) => {
    const credentials = { password: String(fields.get("password")), code: String(fields.get("code")) };
    if (step?.kind === "enrol") {
      setCodes((await enrolTotp(username, step.secret.secret, credentials)).recovery_codes);
    } else if (step?.kind === "replace") {
      setCodes((await replaceRecoveryCodes(credentials)).recovery_codes);
    } else {
      await removeTotp(credentials);
      if (status.is_required) leaveSession();
    }
  };

  const removal = status.is_required ? T.change : T.remove;
  const texts = step && (step.kind === "remove" ? removal : T[step.kind]);
  return (
    <Section title={T.title}>
      <div className="settings-card">
        <SettingRow title={T.app} hint={status.is_enabled ? T.enabledHint : T.disabledHint}>
          <button
            className="button"
            type="button"
            aria-disabled={busy}
            onClick={() => (status.is_enabled ? setStep({ kind: "remove" }) : !busy && void start())}
          >
            {status.is_enabled ? removal.action : T.setUp}
          </button>
        </SettingRow>
        {status.is_enabled && (
          <SettingRow title={T.codes} hint={T.codesLeft(status.recovery_codes_left)}>
            <button className="button" type="button" onClick={() => setStep({ kind: "replace" })}>
              {T.replace.action}
            </button>
          </SettingRow>
        )}
      </div>
      {step && texts && (
        <FormDialog
          title={texts.title}
          action={texts.action}
          refetch={["me", "people", "sessions"]}
          onSubmit={submit}
          onClose={() => setStep(null)}
        >
          <p>{texts.hint}</p>
          {step.kind === "enrol" && <SetupKey secret={step.secret} />}
          <Credentials username={username} acceptsRecoveryCode={step.kind !== "enrol"} />
        </FormDialog>
      )}
      {codes && !step && <RecoveryCodes codes={codes} onClose={() => setCodes(null)} />}
    </Section>
  );
}

function SetupKey({ secret }: { secret: Body<"TotpSecret"> }) {
  const source = `data:image/svg+xml,${encodeURIComponent(secret.qr_svg)}`;
  return (
    <>
      <img className="settings-qr" src={source} alt={T.qrCode} width={200} height={200} />
      <Snippet text={secret.secret} />
    </>
  );
}

function Credentials({ username, acceptsRecoveryCode }: { username: string; acceptsRecoveryCode: boolean }) {
  useSessionHold();
  return (
    <>
      <input type="hidden" name="username" value={username} autoComplete="username" />
      <Field label={ACCOUNT.oldPassword}>
        <input
          className="text-field"
          name="password"
          type="password"
          autoComplete="current-password"
          required
        />
      </Field>
      <Field label={T.code} hint={acceptsRecoveryCode ? T.anyCodeHint : T.codeHint}>
        <input
          className="text-field"
          name="code"
          inputMode={acceptsRecoveryCode ? "text" : "numeric"}
          autoComplete="one-time-code"
          autoCapitalize="none"
          required
        />
      </Field>
    </>
  );
}

function RecoveryCodes({ codes, onClose }: { codes: string[]; onClose: () => void }) {
  const text = codes.join("\n");
  const save = () => download(new Blob([text, "\n"], { type: "text/plain" }), "reelmesh-recovery-codes.txt");
  return (
    <Dialog title={T.saveCodes} onClose={onClose}>
      <div className="form-stack">
        <p>{T.saveCodesHint}</p>
        <Snippet text={text} />
        <DialogActions close={ACCESS.done} onClose={onClose}>
          <button className="button button-primary" type="button" onClick={save}>
            {T.download}
          </button>
        </DialogActions>
      </div>
    </Dialog>
  );
}
