// The webhooks page, with the dialogs that add a webhook and show its secret.

import { useState } from "react";
import { useMe } from "../../access/api";
import { Settings } from "../../access/Settings";
import { ACCESS } from "../../access/strings";
import type { WebhookSecret } from "../../api/types";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Choice, Choices, Field } from "../../ui/Field";
import { DialogActions, FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { Select } from "../../ui/Select";
import { Snippet } from "../../ui/Snippet";
import { createWebhook, hostOf, KINDS, useWebhooks } from "./api";
import { WEBHOOKS as W } from "./strings";
import { WebhookTable } from "./WebhookTable";

const FORMATS = ["standard", "slack", "teams"] as const;

export default function Webhooks() {
  const webhooks = useWebhooks();
  const hidden = useDeletedIds();
  const [adding, setAdding] = useState(false);
  const [made, setMade] = useState<WebhookSecret | null>(null);
  return (
    <Settings
      title={ACCESS.webhooks}
      hint={W.hint}
      actions={
        <button className="button button-primary" type="button" onClick={() => setAdding(true)}>
          <Icon name="plus" />
          {W.add}
        </button>
      }
    >
      <LoadFailed query={webhooks} />
      {webhooks.data && (
        <WebhookTable webhooks={webhooks.data.items.filter(({ id }) => !hidden.has(id))} onSecret={setMade} />
      )}
      {adding && <NewWebhook onMade={setMade} onClose={() => setAdding(false)} />}
      {!adding && made?.webhook.format === "standard" && (
        <Dialog title={W.secret(hostOf(made.webhook))} onClose={() => setMade(null)}>
          <p className="hint">{W.secretHint}</p>
          <Snippet text={made.secret} />
          <DialogActions close={ACCESS.done} onClose={() => setMade(null)} />
        </Dialog>
      )}
    </Settings>
  );
}

function NewWebhook({ onMade, onClose }: { onMade: (made: WebhookSecret) => void; onClose: () => void }) {
  const me = useMe().data;
  const projects = me?.projects.filter(({ level }) => level === "manager") ?? [];
  const [chosen, setChosen] = useState<string | null>(null);
  const project = chosen ?? (me?.is_admin ? "" : (projects[0]?.id ?? ""));
  const create = (fields: FormData) =>
    createWebhook({
      url: String(fields.get("url")).trim(),
      kinds: KINDS.filter((kind) => fields.has(kind)),
      format: FORMATS.find((format) => format === fields.get("format")) ?? "standard",
      ...(project && { project }),
      alerts: fields.has("alerts"),
    }).then(onMade);
  return (
    <FormDialog title={W.add} action={ACCESS.add} refetch={["webhooks"]} onSubmit={create} onClose={onClose}>
      <Field label={W.url}>
        <input className="text-field" name="url" type="url" maxLength={2000} autoComplete="off" required />
      </Field>
      {projects.length > 0 && (
        <Field label={W.project}>
          <Select value={project} onChange={(event) => setChosen(event.target.value)}>
            {me?.is_admin && <option value="">{W.allProjects}</option>}
            {projects.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </Field>
      )}
      <Field label={W.format}>
        <Select name="format">
          {FORMATS.map((format) => (
            <option key={format} value={format}>
              {W.formats[format]}
            </option>
          ))}
        </Select>
      </Field>
      <Choices label={W.kinds}>
        {KINDS.map((kind) => (
          <Choice key={kind} name={kind} label={W.kind[kind]} defaultChecked />
        ))}
        {!project && <Choice name="alerts" label={W.alerts} />}
      </Choices>
    </FormDialog>
  );
}
