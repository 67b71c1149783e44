// The notifications in the corner.

import { Link } from "../lib/router";
import { dismiss, pauseToasts, runAction, useToasts } from "./notify";
import { SHELL } from "../app/strings";
import { Icon } from "./Icon";

export function Toasts() {
  const toasts = useToasts();
  return (
    <section
      className="toasts"
      aria-label={SHELL.notifications}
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
