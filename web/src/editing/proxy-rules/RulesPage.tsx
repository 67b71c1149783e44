// Rules by which edit proxies are made, with a form for new ones.

import "./rules.css";
import { useState } from "react";
import { useRules } from "./api";
import type { ProxyRule } from "../../api/types";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../../access/Team";
import { useDeletedIds } from "../../lib/undoableDelete";
import { PROXY_RULES as R } from "./strings";
import { Icon } from "../../ui/Icon";
import { RuleBox } from "./RuleBox";
import { RuleForm, type Draft } from "./RuleForm";

/** The filters with which the library leads here. */
function fromAddress(): Draft {
  const { project = "", ...filter } = Object.fromEntries(new URLSearchParams(location.search));
  return { name: "", project, filter, preset: null, past: false, priority: "low" };
}

const draftOf = ({ name, project, filter, preset, past, priority }: ProxyRule): Draft => ({
  name,
  project: project ?? "",
  filter,
  preset,
  past,
  priority,
});

export default function Rules() {
  const rules = useRules();
  const hidden = useDeletedIds();
  const [begun] = useState(fromAddress);
  const [editing, setEditing] = useState<string | null>(null);
  const [isNew, setNew] = useState(Object.keys(begun.filter).length > 0);
  const shown = rules.data?.items.filter(({ id }) => !hidden.has(id));
  return (
    <Team title={R.title}>
      <p className="hint">{R.hint}</p>
      {isNew || shown?.length === 0 ? (
        <RuleForm draft={begun} onDone={() => setNew(false)} />
      ) : (
        <button className="button rule-new" type="button" onClick={() => setNew(true)}>
          <Icon name="plus" />
          {R.add}
        </button>
      )}
      <LoadFailed query={rules} />
      {shown?.map((rule) =>
        rule.id === editing ? (
          <RuleForm
            key={rule.id}
            id={rule.id}
            draft={draftOf(rule)}
            onDone={() => setEditing(null)}
            onCancel={() => setEditing(null)}
          />
        ) : (
          <RuleBox key={rule.id} rule={rule} onEdit={() => setEditing(rule.id)} />
        ),
      )}
    </Team>
  );
}
