// The list of projects. With `?project=ID`, it shows that project instead.

import { useState } from "react";
import { grouped } from "../../lib/format";
import { Link, navigate, useSearch } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { NameCell, Table } from "../../ui/Table";
import { useMe, useProjects } from "../api";
import { Settings } from "../Settings";
import { ACCESS, ACCOUNT, GROUPS, PROJECTS as P } from "../strings";
import { NewProject } from "./NewProject";
import { ProjectBadges, ProjectDetails, storageText } from "./ProjectDetails";

const pathOf = (id: string) => `/projects?project=${id}`;

export default function Projects() {
  const isAdmin = useMe().data?.is_admin;
  const projects = useProjects();
  const [creating, setCreating] = useState(false);
  const openId = new URLSearchParams(useSearch()).get("project");
  const open = projects.data?.items.find(({ id }) => id === openId);
  if (open) return <ProjectDetails key={open.id} project={open} />;
  return (
    <Settings
      title={ACCESS.projects}
      hint={P.hint}
      actions={
        isAdmin && (
          <button className="button button-primary" type="button" onClick={() => setCreating(true)}>
            <Icon name="plus" />
            {P.add}
          </button>
        )
      }
    >
      <LoadFailed query={projects} />
      {projects.data && (
        <Table
          label={ACCESS.projects}
          rows={projects.data.items}
          keyOf={({ id }) => id}
          empty={ACCOUNT.noProjects}
          columns={[
            {
              name: ACCESS.name,
              cell: (project) => (
                <NameCell>
                  <Link to={pathOf(project.id)} onClick={() => scrollTo(0, 0)}>
                    {project.name}
                  </Link>{" "}
                  <ProjectBadges project={project} />
                </NameCell>
              ),
            },
            { name: P.yourRole, cell: ({ level }) => level && P.roles[level] },
            { name: GROUPS.members, kind: "number", cell: ({ members }) => grouped(members.length) },
            {
              name: P.videoCount,
              kind: "number",
              cell: ({ videos, is_closed }) => !is_closed && grouped(videos),
            },
            { name: P.storage, kind: "number", cell: storageText },
          ]}
        />
      )}
      {creating && <NewProject onCreated={(id) => navigate(pathOf(id))} onClose={() => setCreating(false)} />}
    </Settings>
  );
}
