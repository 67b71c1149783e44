// Webhooks: addresses that are told what happens, with a form for new ones.

import { useState, type FormEvent } from "react";
import { useMe } from "../../access/api";
import { createWebhook, useWebhooks } from "./api";
import type { EventKind, WebhookSecret } from "../../api/types";
import { Snippet } from "../../ui/Snippet";
import { useDeletedIds } from "../../lib/undoableDelete";
import { ACCESS } from "../../access/strings";
import { WEBHOOKS as W } from "./strings";
import { Select } from "../../ui/Select";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../../access/Team";
import { useChange } from "../../api/useChange";
import { hostOf, WebhookBox } from "./WebhookBox";

const KINDS: readonly EventKind[] = [
  "video.ready",
  "video.failed",
  "comment.created",
  "comment.resolved",
  "verdict.set",
  "version.added",
  "share.opened",
];

const FORMATS = ["standard", "slack", "teams"] as const;

export default function Webhooks() {
  const webhooks = useWebhooks();
  const hidden = useDeletedIds();
  const [made, setMade] = useState<WebhookSecret | null>(null);
  return (
    <Team title={ACCESS.webhooks}>
      <p className="hint">{W.hint}</p>
      <NewWebhook onMade={setMade} />
      {made?.webhook.format === "standard" && (
        <div className="team-box team-link" role="status">
          <h2>{W.secret(hostOf(made.webhook))}</h2>
          <p className="hint">{W.secretHint}</p>
          <Snippet key={made.secret} text={made.secret} />
        </div>
      )}
      <LoadFailed query={webhooks} />
      {webhooks.data?.items
        .filter(({ id }) => !hidden.has(id))
        .map((webhook) => (
          <WebhookBox key={webhook.id} webhook={webhook} onSecret={setMade} />
        ))}
    </Team>
  );
}

function NewWebhook({ onMade }: { onMade: (made: WebhookSecret) => void }) {
  const me = useMe().data;
  const { busy, run } = useChange("webhooks");
  const projects = me?.projects.filter(({ level }) => level === "manager") ?? [];
  const create = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const project = String(fields.get("project") ?? "");
    const made = await run(() =>
      createWebhook({
        url: String(fields.get("url")).trim(),
        kinds: KINDS.filter((kind) => fields.has(kind)),
        format: FORMATS.find((format) => format === fields.get("format")) ?? "standard",
        ...(project && { project }),
      }),
    );
    if (!made) return;
    onMade(made);
    form.reset();
  };
  return (
    <form className="team-box team-form team-group" onSubmit={(event) => void create(event)}>
      <label>
        {W.url}
        <input className="text-field" name="url" type="url" maxLength={2000} autoComplete="off" required />
      </label>
      {projects.length > 0 && (
        <label htmlFor="webhook-project">
          {W.project}
          <Select id="webhook-project" name="project">
            {me?.is_admin && <option value="">{W.allProjects}</option>}
            {projects.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </label>
      )}
      <label htmlFor="webhook-format">
        {W.format}
        <Select id="webhook-format" name="format">
          {FORMATS.map((format) => (
            <option key={format} value={format}>
              {W.formats[format]}
            </option>
          ))}
        </Select>
      </label>
      <fieldset>
        <legend>{W.kinds}</legend>
        {KINDS.map((kind) => (
          <label key={kind} className="team-check">
            <input type="checkbox" name={kind} defaultChecked />
            {W.kind[kind]}
          </label>
        ))}
      </fieldset>
      <div>
        <button className="button button-primary" type="submit" disabled={busy}>
          {W.add}
        </button>
      </div>
    </form>
  );
}
