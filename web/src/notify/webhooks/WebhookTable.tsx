// The table of webhooks, with each one's status and actions.

import { useState } from "react";
import { useMe } from "../../access/api";
import { ACCESS } from "../../access/strings";
import type { Webhook, WebhookSecret } from "../../api/types";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { dayAndTime } from "../../lib/format";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { NameCell, Table } from "../../ui/Table";
import { changeWebhook, deleteWebhook, hostOf, KINDS, replaceWebhookSecret, testWebhook } from "./api";
import { Deliveries } from "./Deliveries";
import { WEBHOOKS as W } from "./strings";

type OnSecret = (made: WebhookSecret) => void;

export function WebhookTable({ webhooks, onSecret }: { webhooks: readonly Webhook[]; onSecret: OnSecret }) {
  const projects = useMe().data?.projects;
  const [openId, setOpenId] = useState<string | null>(null);
  const open = webhooks.find(({ id }) => id === openId);
  return (
    <>
      <Table
        label={ACCESS.webhooks}
        rows={webhooks}
        keyOf={({ id }) => id}
        empty={W.none}
        columns={[
          {
            name: W.receiver,
            cell: (webhook) => <NameCell detail={W.formats[webhook.format]}>{hostOf(webhook)}</NameCell>,
          },
          {
            name: W.project,
            cell: ({ project }) =>
              project ? projects?.find(({ id }) => id === project)?.name : W.allProjects,
          },
          {
            name: W.kinds,
            cell: ({ kinds, alerts }) => {
              const isAll = KINDS.every((kind) => kinds.includes(kind));
              const names = isAll ? [W.allKinds] : kinds.map((kind) => W.kind[kind] ?? kind);
              return [...names, ...(alerts ? [W.alerts] : [])].join(", ");
            },
          },
          { name: ACCESS.status, cell: (webhook) => <Status webhook={webhook} /> },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: (webhook) => (
              <Actions webhook={webhook} onSecret={onSecret} onDeliveries={() => setOpenId(webhook.id)} />
            ),
          },
        ]}
      />
      {open && <Deliveries webhook={open} onClose={() => setOpenId(null)} />}
    </>
  );
}

function Status({ webhook: { off, failing_since, waiting, dropped } }: { webhook: Webhook }) {
  const problem = off ? W.off[off] : failing_since && W.failing(dayAndTime(failing_since));
  const counts = [waiting > 0 && W.waiting(waiting), dropped > 0 && W.dropped(dropped)].filter(Boolean);
  return (
    <div>
      <p className={problem && off !== "by_hand" ? "warn" : undefined}>{problem ?? W.on}</p>
      <p className="numeric">{counts.join(" · ")}</p>
    </div>
  );
}

interface ActionsProps {
  webhook: Webhook;
  onSecret: OnSecret;
  onDeliveries: () => void;
}

function Actions({ webhook, onSecret, onDeliveries }: ActionsProps) {
  const { id, off, alerts } = webhook;
  const { run } = useChange("webhooks");
  const host = hostOf(webhook);
  const renew = async () => {
    const made = await run(() => replaceWebhookSecret(id));
    if (made) onSecret(made);
  };
  const test = () => void run(() => testWebhook(id).then(onDeliveries));
  const turn = (is_on: boolean) => () => void run(() => changeWebhook(id, { is_on }));
  const toggleAlerts = () => void run(() => changeWebhook(id, { alerts: !alerts }));
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteWebhook,
      text: W.removed(host),
      undo: SHELL.undo,
      failed: W.removeFailed,
    });
  return (
    <ActionMenu
      label={W.actions(host)}
      text=""
      icon="dots"
      down
      items={[
        { key: "deliveries", name: W.deliveries, run: onDeliveries },
        ...(off ? [] : [{ key: "test", name: W.test, run: test }]),
        off
          ? { key: "turn", name: W.turnOn, run: turn(true) }
          : { key: "turn", name: W.turnOff, note: W.turnOffNote, run: turn(false) },
        ...(webhook.project ? [] : [{ key: "alerts", name: W.alerts, checked: alerts, run: toggleAlerts }]),
        ...(webhook.format === "standard"
          ? [{ key: "secret", name: W.newSecret, note: W.newSecretNote, run: () => void renew() }]
          : []),
        { key: "remove", name: ACCESS.remove, run: remove },
      ]}
    />
  );
}
