// Text with a copy button.

import { useState } from "react";
import { copyText } from "../lib/copy";
import { ADD_NODE } from "../cluster/strings";

export function Snippet({ text }: { text: string }) {
  const [copied, setCopied] = useState(false);
  return (
    <div className="snippet">
      <pre tabIndex={0}>{text}</pre>
      <button
        className="button button-small"
        type="button"
        onClick={() => void copyText(text).then(setCopied)}
      >
        {copied ? ADD_NODE.copied : ADD_NODE.copy}
      </button>
    </div>
  );
}
