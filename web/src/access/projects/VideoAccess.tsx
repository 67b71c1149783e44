// Who can see the video: the members of its project, and what they may do.

import { useMe, useProjects } from "../api";
import type { Video } from "../../api/types";
import { Link } from "../../lib/router";
import { PROJECTS } from "../strings";
import { VIDEO } from "../../playback/video-page/strings";

export function WhoSees({ video }: { video: Video }) {
  const hasPeople = useMe().data?.has_people ?? false;
  const projects = useProjects(hasPeople);
  const project = projects.data?.items.find(({ id }) => id === video.project);
  if (!project) return null;
  const levels = project.members.map(({ name, level }) => `${name} (${PROJECTS.roles[level]})`);
  return (
    <details className="who-sees">
      <summary>{VIDEO.whoSees}</summary>
      <p>
        {VIDEO.inProject} <Link to={`/?project=${project.id}`}>{project.name}</Link>
      </p>
      <ul className="plain">
        {levels.map((member) => (
          <li key={member}>{member}</li>
        ))}
        <li>{project.is_sealed ? VIDEO.sealed : VIDEO.administrators}</li>
      </ul>
    </details>
  );
}
