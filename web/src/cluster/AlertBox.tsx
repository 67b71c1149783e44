// One alert with its advice.

import "../render/work.css";
import type { ReactNode } from "react";
import { ManualLink } from "../manual/ManualLink";
import { Icon } from "../ui/Icon";
import { splitCommands, type Alert } from "./alerts";

export function AlertBox({
  alert: { name, tone, text, advice },
  children,
}: {
  alert: Alert;
  children?: ReactNode;
}) {
  return (
    <div className={`alert alert-${tone}`}>
      <Icon name="alert" />
      <div>
        <p className="alert-text">{withCommands(text)}</p>
        <p className="hint">{withCommands(advice)}</p>
        {name && <ManualLink page="docs/reference/monitoring.md" anchor={name} />}
        {children}
      </div>
    </div>
  );
}

function withCommands(text: string): ReactNode[] {
  return splitCommands(text).map((part, index) => (index % 2 === 1 ? <code key={part}>{part}</code> : part));
}
