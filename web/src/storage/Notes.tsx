// Lists of sentences and errors in the storage dialogs.

import "./storage.css";
import { quoteCommands } from "../lib/format";

export function Notes({ notes, tone }: { notes: readonly (string | false)[]; tone: "hint" | "warn" }) {
  const texts = [...new Set(notes)].filter((note) => note !== false);
  if (texts.length === 0) return null;
  return (
    <ul className={`storage-notes ${tone}`}>
      {texts.map((text) => (
        <li key={text}>{quoteCommands(text)}</li>
      ))}
    </ul>
  );
}

export function Failure({ error }: { error: Error | null }) {
  return (
    error && (
      <p className="bad" role="alert">
        {error.message}
      </p>
    )
  );
}
