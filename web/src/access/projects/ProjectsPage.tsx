// The projects that one sees, and a field for new ones.

import type { FormEvent } from "react";
import { createProject, useMe, useProjects } from "../api";
import { ACCESS, PROJECTS as P } from "../strings";
import { LoadFailed } from "../../ui/LoadFailed";
import { ProjectBox } from "./ProjectBox";
import { Team } from "../Team";
import { useChange } from "../../api/useChange";

export default function Projects() {
  const me = useMe().data;
  const projects = useProjects();
  const { busy, run } = useChange("projects", "me");
  const create = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const name = String(new FormData(form).get("name")).trim();
    if (await run(() => createProject(name))) form.reset();
  };
  return (
    <Team title={ACCESS.projects}>
      <p className="hint">{P.hint}</p>
      {me?.is_admin && (
        <form className="team-box team-form team-form-row" onSubmit={(event) => void create(event)}>
          <label>
            {ACCESS.name}
            <input className="text-field" name="name" maxLength={100} autoComplete="off" required />
          </label>
          <button className="button button-primary" type="submit" disabled={busy}>
            {P.add}
          </button>
        </form>
      )}
      <LoadFailed query={projects} />
      {projects.data?.items.map((project) => (
        <ProjectBox
          key={project.id}
          project={project}
          isManager={project.level === "manager" || (project.is_closed && project.level === null)}
        />
      ))}
    </Team>
  );
}
