// The settings page that lists the proxy rules.

import "./rules.css";
import { useState } from "react";
import { Settings } from "../../access/Settings";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { useRules } from "./api";
import { RuleDialog, type Draft } from "./RuleDialog";
import { RuleTable } from "./RuleTable";
import { PROXY_RULES as R } from "./strings";

const BLANK: Draft = { name: "", project: null, filter: {}, preset: null, past: false, priority: "low" };

export default function Rules() {
  const rules = useRules();
  const hidden = useDeletedIds();
  const [draft, setDraft] = useState(draftInUrl);
  return (
    <Settings
      title={R.title}
      hint={R.hint}
      actions={
        <button className="button button-primary" type="button" onClick={() => setDraft(BLANK)}>
          <Icon name="plus" />
          {R.add}
        </button>
      }
    >
      <LoadFailed query={rules} />
      {rules.data && (
        <RuleTable rules={rules.data.items.filter(({ id }) => !hidden.has(id))} onEdit={setDraft} />
      )}
      {draft && <RuleDialog draft={draft} onClose={() => setDraft(null)} />}
    </Settings>
  );
}

/** The library links to this page with its filters in the URL. */
function draftInUrl(): Draft | null {
  if (!location.search) return null;
  const { project = null, ...filter } = Object.fromEntries(new URLSearchParams(location.search));
  return { ...BLANK, project, filter };
}
