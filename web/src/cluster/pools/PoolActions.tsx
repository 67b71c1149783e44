// Lets administrators change a pool's limits, revoke its tokens and remove it.

import "../../library/tags/labels.css";
import { useState, type FormEvent, type ReactNode } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useProjects } from "../../access/api";
import { ACCESS } from "../../access/strings";
import type { Pool } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { dayAndTime } from "../../lib/format";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Choice } from "../../ui/Field";
import { notify } from "../../ui/notify";
import { Snippet } from "../../ui/Snippet";
import { NODE_ACTIONS } from "../strings";
import { changePool, removePool, revokePoolToken } from "./api";
import { changeOf, fieldsOf, toggled } from "./limits";
import { POOLS as P } from "./strings";

export const tokenCommand = (pool: string) => `reelmesh tokens create --pool ${pool}`;

export function PoolActions({ pool }: { pool: Pool }) {
  const { name, workers } = pool;
  const [dialog, setDialog] = useState<"limits" | "remove" | null>(null);
  const close = () => setDialog(null);
  return (
    <div className="node-actions">
      <button
        className="button button-small"
        type="button"
        aria-label={P.limitsTitle(name)}
        onClick={() => setDialog("limits")}
      >
        {P.limits}
      </button>
      <button
        className="button button-small button-quiet"
        type="button"
        aria-label={P.removeLabel(name)}
        onClick={() => setDialog("remove")}
      >
        {NODE_ACTIONS.remove}
      </button>
      {dialog === "limits" && <LimitsDialog pool={pool} onClose={close} />}
      {dialog === "remove" && (
        <ChangeDialog
          title={P.removeTitle(name)}
          action={P.remove}
          done={P.removed(name)}
          isDestructive
          send={() => removePool(name)}
          onClose={close}
        >
          <p>{P.removeNote}</p>
          <p>{workers > 0 ? P.workersStop(workers) : P.noWorkersStop}</p>
        </ChangeDialog>
      )}
    </div>
  );
}

export function PoolTokens({ pool: { name, tokens } }: { pool: Pool }) {
  const [revokingId, setRevokingId] = useState<string | null>(null);
  const revoking = tokens.find(({ id }) => id === revokingId);
  return (
    <>
      {tokens.length > 0 && (
        <ul className="pool-rows">
          {tokens.map(({ id, created_at, expires_at, workers, problem }) => (
            <li key={id}>
              <div>
                <code>{id}</code>
                <p className="hint numeric">
                  {[P.workers(workers), P.created(dayAndTime(created_at)), expiryText(expires_at)].join(
                    " · ",
                  )}
                </p>
                {problem && <p className="warn">{P.outdatedToken}</p>}
              </div>
              <button
                className="button button-small"
                type="button"
                aria-label={P.revokeLabel(id)}
                onClick={() => setRevokingId(id)}
              >
                {P.revoke}
              </button>
            </li>
          ))}
        </ul>
      )}
      <p className="hint">{P.createToken}</p>
      <Snippet text={tokenCommand(name)} />
      {revoking && (
        <ChangeDialog
          title={P.revokeTitle(revoking.id)}
          action={P.revoke}
          done={P.revoked}
          isDestructive
          send={() => revokePoolToken(name, revoking.id)}
          onClose={() => setRevokingId(null)}
        >
          <p>{P.revokeNote}</p>
          <p>{revoking.workers > 0 ? P.workersStop(revoking.workers) : P.noWorkersStop}</p>
        </ChangeDialog>
      )}
    </>
  );
}

function expiryText(time: string | null): string {
  if (time === null) return P.neverExpires;
  return (Date.parse(time) > Date.now() ? P.expires : P.expired)(dayAndTime(time));
}

function LimitsDialog({ pool, onClose }: { pool: Pool; onClose: () => void }) {
  const [before] = useState(() => fieldsOf(pool));
  const [fields, setFields] = useState(before);
  const projects = useProjects().data?.items ?? [];
  const selected = fields.projects;
  const change = changeOf(before, fields);
  return (
    <ChangeDialog
      title={P.limitsTitle(pool.name)}
      action={ACCESS.save}
      done={ACCESS.saved}
      send={change && (() => changePool(pool.name, change))}
      onClose={onClose}
    >
      <label className="pool-field">
        {P.maxWorkers}
        <input
          className="text-field"
          type="number"
          min={1}
          placeholder={P.noLimit}
          value={fields.maxWorkers}
          onChange={(event) => setFields({ ...fields, maxWorkers: event.currentTarget.value })}
        />
      </label>
      <fieldset className="pool-choices">
        <legend>{P.projects}</legend>
        <label>
          <input
            type="checkbox"
            checked={selected === null}
            onChange={() => setFields({ ...fields, projects: selected ? null : (before.projects ?? []) })}
          />
          {P.allProjects}
        </label>
        {selected &&
          projects.map(({ id, name }) => (
            <label key={id}>
              <input
                type="checkbox"
                checked={selected.includes(id)}
                onChange={() => setFields({ ...fields, projects: toggled(selected, id) })}
              />
              {name}
            </label>
          ))}
        <p className="hint">{change ? P.restrictedHint : P.selectProject}</p>
      </fieldset>
      <Choice
        label={P.speechDemand}
        hint={P.speechDemandHint}
        checked={fields.speechDemand}
        onChange={() => setFields({ ...fields, speechDemand: !fields.speechDemand })}
      />
      <p>{P.limitsNote}</p>
    </ChangeDialog>
  );
}

interface ChangeDialogProps {
  title: string;
  /** Label of the button that confirms. */
  action: string;
  /** The notification after a successful change. */
  done: string;
  isDestructive?: boolean;
  /** `null` while the form is invalid. */
  send: (() => Promise<unknown>) | null;
  onClose: () => void;
  children: ReactNode;
}

/** Confirms and sends a change. It stays open and shows the error if the change is rejected. */
function ChangeDialog({
  title,
  action,
  done,
  isDestructive = false,
  send,
  onClose,
  children,
}: ChangeDialogProps) {
  const client = useQueryClient();
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    if (!send) return;
    setBusy(true);
    try {
      await send();
      for (const key of ["pools", "projects"]) void client.invalidateQueries({ queryKey: [key] });
      notify(done);
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <form className="pool-form" onSubmit={(event) => void submit(event)}>
        {children}
        {problem && (
          <p className="bad" role="alert">
            {problem}
          </p>
        )}
        <div className="dialog-actions">
          <button className="button" type="button" autoFocus={isDestructive} onClick={onClose}>
            {ACCESS.cancel}
          </button>
          <button
            className={isDestructive ? "button button-danger" : "button button-primary"}
            type="submit"
            disabled={busy || !send}
          >
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
