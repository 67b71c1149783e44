// A webhook: its state, its messages, and what can be done with it.

import { useId, useState } from "react";
import { useMe } from "../../access/api";
import {
  changeWebhook,
  deleteWebhook,
  replaceWebhookSecret,
  sendAgain,
  testWebhook,
  useDeliveries,
} from "./api";
import type { Webhook, WebhookSecret } from "../../api/types";
import { dayAndTime } from "../../lib/format";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { ACCESS } from "../../access/strings";
import { SHELL } from "../../app/strings";
import { WEBHOOKS as W } from "./strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { LoadFailed } from "../../ui/LoadFailed";
import { useChange } from "../../api/useChange";

/** The rest of the address may be a secret. */
export const hostOf = ({ url }: Webhook) => (URL.canParse(url) ? new URL(url).host : url);

interface WebhookBoxProps {
  webhook: Webhook;
  onSecret: (made: WebhookSecret) => void;
}

export function WebhookBox({ webhook, onSecret }: WebhookBoxProps) {
  const { id, off, waiting, dropped, failing_since } = webhook;
  const title = useId();
  const { run } = useChange("webhooks");
  const [isOpen, setOpen] = useState(false);
  const project = useMe().data?.projects.find((one) => one.id === webhook.project);
  const host = hostOf(webhook);
  const renew = async () => {
    const made = await run(() => replaceWebhookSecret(id));
    if (made) onSecret(made);
  };
  const test = async () => {
    await run(() => testWebhook(id));
    setOpen(true);
  };
  const turn = (is_on: boolean) => () => void run(() => changeWebhook(id, { is_on }));
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteWebhook,
      text: W.removed(host),
      undo: SHELL.undo,
      failed: W.removeFailed,
    });
  const counts = [waiting > 0 && W.waiting(waiting), dropped > 0 && W.dropped(dropped)].filter(Boolean);
  return (
    <section className="team-box" aria-labelledby={title}>
      <div className="team-project">
        <h2 id={title}>{host}</h2>
        <span className="hint">{project?.name ?? W.allProjects}</span>
        {webhook.format !== "standard" && <span className="hint">{W.formats[webhook.format]}</span>}
        <span className="hint numeric">{counts.join(" · ")}</span>
        <ActionMenu
          label={W.actions(host)}
          text=""
          icon="dots"
          down
          items={[
            ...(off ? [] : [{ key: "test", name: W.test, run: () => void test() }]),
            off
              ? { key: "turn", name: W.turnOn, run: turn(true) }
              : { key: "turn", name: W.turnOff, note: W.turnOffNote, run: turn(false) },
            ...(webhook.format === "standard"
              ? [{ key: "secret", name: W.newSecret, note: W.newSecretNote, run: () => void renew() }]
              : []),
            { key: "remove", name: ACCESS.remove, run: remove },
          ]}
        />
      </div>
      {off && <p>{W.off[off]}</p>}
      {!off && failing_since && <p>{W.failing(dayAndTime(failing_since))}</p>}
      <p className="hint">{webhook.kinds.map((kind) => W.kind[kind]).join(" · ")}</p>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>{W.deliveries}</summary>
        {isOpen && <Messages webhook={webhook} />}
      </details>
    </section>
  );
}

function Messages({ webhook }: { webhook: Webhook }) {
  const messages = useDeliveries(webhook.id);
  const { busy, run } = useChange("webhooks");
  return (
    <>
      <LoadFailed query={messages} />
      {messages.data?.items.length === 0 && <p className="hint">{W.noDeliveries}</p>}
      <ul className="team-rows">
        {messages.data?.items.map(({ id, kind, at, subject, state, status, error }) => (
          <li key={id}>
            <span className="team-name">
              {subject || W.kind[kind]}
              <span className="hint">{subject && W.kind[kind]}</span>
            </span>
            <span className="hint">{[W.state[state], status ?? error].filter(Boolean).join(": ")}</span>
            <time className="hint numeric" dateTime={at}>
              {dayAndTime(at)}
            </time>
            {state !== "waiting" && !webhook.off && (
              <button
                className="button button-small"
                type="button"
                aria-label={W.againLabel(subject || W.kind[kind])}
                disabled={busy}
                onClick={() => void run(() => sendAgain(webhook.id, id))}
              >
                {W.again}
              </button>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}
