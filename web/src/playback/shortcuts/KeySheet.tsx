// The sheet of keyboard shortcuts.

import "./keys.css";
import { useState } from "react";
import { keysEverywhere, setKeysEverywhere } from "../../lib/input/singleKeys";
import { KEY_NAMES, KEY_TEXTS, KEYS } from "./strings";
import { PLAYER } from "../strings";
import { Dialog } from "../../ui/dialogs/Dialog";

export default function KeySheet({ groups = KEYS, onClose }: { groups?: typeof KEYS; onClose: () => void }) {
  const [everywhere, setEverywhere] = useState(keysEverywhere);
  return (
    <Dialog title={PLAYER.shortcuts} onClose={onClose} wide>
      <div className="key-groups">
        {groups.map(({ title, keys }) => (
          <section key={title}>
            <h3>{KEY_TEXTS[title]}</h3>
            <dl className="keys">
              {keys.map(([names, action]) => (
                <div key={names.join()}>
                  <dt>
                    {names.map((name) => (
                      <kbd key={name}>{named(name)}</kbd>
                    ))}
                  </dt>
                  <dd>{KEY_TEXTS[action]}</dd>
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
      <label className="check">
        <input
          type="checkbox"
          checked={everywhere}
          onChange={(event) => {
            setEverywhere(event.target.checked);
            setKeysEverywhere(event.target.checked);
          }}
        />
        {PLAYER.shortcutsEverywhere}
      </label>
      <div className="dialog-actions">
        <button className="button" type="button" autoFocus onClick={onClose}>
          {PLAYER.close}
        </button>
      </div>
    </Dialog>
  );
}

/** `Shift Home` as it stands on the keys of this country. */
function named(keys: string): string {
  return keys
    .split(" ")
    .map((key) => KEY_NAMES[key] ?? key)
    .join(" ");
}
