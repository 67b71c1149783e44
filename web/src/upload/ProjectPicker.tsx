// Chooses the project for new uploads, and shows their folder.

import { useLayoutEffect, useState } from "react";
import { useMe } from "../access/api";
import { SHELL } from "../app/strings";
import { useFolder } from "../library/folders/queries";
import { Field } from "../ui/Field";
import { Select } from "../ui/Select";
import { setDestination, uploadProjects, uploadTarget } from "./project";
import { UPLOAD } from "./strings";

export function ProjectPicker() {
  const projects = uploadProjects(useMe().data);
  const [chosen, setChosen] = useState(uploadTarget.project);
  // The default project has the lowest ID.
  const ids = projects.map(({ id }) => id).sort();
  const project = ids.find((id) => id === chosen) ?? ids[0] ?? chosen;
  const [opened, setOpened] = useState(uploadTarget.into);
  const into = project === chosen ? opened : null;
  const path = useFolder(into && project, into).data?.folder.path;
  useLayoutEffect(() => setDestination(project, into, path), [project, into, path]);

  const choose = (id: string) => {
    setChosen(id);
    setOpened(null);
  };
  return (
    <>
      {projects.length > 1 && (
        <Field label={UPLOAD.project}>
          <Select value={project ?? ""} onChange={(event) => choose(event.target.value)}>
            {projects.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </Field>
      )}
      {into && (
        <p className="hint break">
          {SHELL.destination(path ?? "…")}{" "}
          <button className="link" type="button" onClick={() => setOpened(null)}>
            {UPLOAD.useTopFolder}
          </button>
        </p>
      )}
    </>
  );
}
