// A project's default settings for image sequences, collapsed at first.

import { useState } from "react";
import { useHasLevel } from "../../access/projectRole";
import { saveDefaults, useDefaults } from "./api";
import { SettingsForm } from "./SettingsForm";
import { SEQUENCE as S } from "./strings";

export function ProjectDefaults({ project }: { project: string }) {
  const [isOpen, setOpen] = useState(false);
  if (!useHasLevel(project, "editor")) return null;
  return (
    <details className="settings-more" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{S.defaults}</summary>
      {isOpen && <Defaults project={project} />}
    </details>
  );
}

function Defaults({ project }: { project: string }) {
  const { data, error } = useDefaults(project);
  if (data) {
    return (
      <SettingsForm
        saved={data}
        layers={null}
        hint={S.defaultsHint}
        save={(settings) => saveDefaults(project, settings)}
      />
    );
  }
  return (
    error && (
      <p className="bad" role="alert">
        {error.message}
      </p>
    )
  );
}
