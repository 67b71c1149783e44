// The notifications in the corner.

import { useId, useLayoutEffect } from "react";
import { Link } from "../lib/router";
import { captureToasts, dismiss, pauseToasts, runAction, useToasts } from "./notify";
import { SHELL } from "../app/strings";
import { Icon } from "./Icon";

/** The notifications that arrive while the surrounding dialog is open. */
export function DialogToasts() {
  const id = useId();
  useLayoutEffect(() => captureToasts(id), [id]);
  return <Toasts dialog={id} />;
}

export function Toasts({ dialog }: { dialog?: string }) {
  const toasts = useToasts().filter((toast) => toast.dialog === dialog);
  return (
    <section
      className="toasts"
      aria-label={dialog ? undefined : SHELL.notifications}
      aria-live="polite"
      onPointerEnter={() => pauseToasts(true)}
      onPointerLeave={() => pauseToasts(false)}
      onFocus={() => pauseToasts(true)}
      onBlur={() => pauseToasts(false)}
    >
      {toasts.map(({ id, text, tone, action, link }) => (
        <div key={id} className={`toast toast-${tone}`}>
          {tone !== "plain" && <Icon name="alert" />}
          <p>{text}</p>
          {action && (
            <button className="button button-small" type="button" onClick={() => runAction(id)}>
              {action.name}
            </button>
          )}
          {link && (
            <Link className="button button-small" to={link.to} onClick={() => dismiss(id)}>
              {link.name}
            </Link>
          )}
          <button
            className="icon-button"
            type="button"
            aria-label={SHELL.dismiss}
            onClick={() => dismiss(id)}
          >
            <Icon name="cancel" />
          </button>
        </div>
      ))}
    </section>
  );
}
