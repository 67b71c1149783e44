// The page that lists the proxy rules.

import "./rules.css";
import { useState } from "react";
import { useMe } from "../../access/api";
import { canUpload } from "../../access/projectRole";
import { ACCESS } from "../../access/strings";
import { SHELL } from "../../app/strings";
import { useDeletedIds } from "../../lib/undoableDelete";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { PageHeader } from "../../ui/PageHeader";
import { Notice } from "../../ui/states";
import { useRules } from "./api";
import { RuleDialog, type Draft } from "./RuleDialog";
import { RuleTable } from "./RuleTable";
import { PROXY_RULES as R } from "./strings";

const BLANK: Draft = { name: "", project: null, filter: {}, preset: null, past: false, priority: "low" };

export default function Rules() {
  const rules = useRules();
  const hidden = useDeletedIds();
  const [draft, setDraft] = useState(draftInUrl);
  const me = useMe().data;
  const parent = { name: SHELL.pages.library, to: "/" };
  if (me && !canUpload(me))
    return (
      <>
        <PageHeader title={R.title} parent={parent} />
        <Notice icon="info" title={ACCESS.forbidden}>
          <p>{ACCESS.forbiddenHint}</p>
        </Notice>
      </>
    );

  return (
    <>
      <PageHeader
        title={R.title}
        hint={R.hint}
        parent={parent}
        actions={
          <button className="button button-primary" type="button" onClick={() => setDraft(BLANK)}>
            <Icon name="plus" />
            {R.add}
          </button>
        }
      />
      <LoadFailed query={rules} />
      {rules.data && (
        <RuleTable rules={rules.data.items.filter(({ id }) => !hidden.has(id))} onEdit={setDraft} />
      )}
      {draft && <RuleDialog draft={draft} onClose={() => setDraft(null)} />}
    </>
  );
}

/** The library links to this page with its filters in the URL. */
function draftInUrl(): Draft | null {
  if (!location.search) return null;
  const { project = null, ...filter } = Object.fromEntries(new URLSearchParams(location.search));
  return { ...BLANK, project, filter };
}
