// Who can see the video: the members of its project, and what they may do.

import { useMe, usePeople, useProjects } from "../api";
import type { Project, Video } from "../../api/types";
import { Link } from "../../lib/router";
import { displayName } from "../users/displayName";
import { PROJECTS } from "../strings";
import { VIDEO } from "../../playback/video-page/strings";

export function WhoSees({ video }: { video: Video }) {
  const hasPeople = useMe().data?.has_people ?? false;
  const projects = useProjects(hasPeople);
  const project = projects.data?.items.find(({ id }) => id === video.project);
  if (!project) return null;
  return (
    <details className="who-sees">
      <summary>{VIDEO.whoSees}</summary>
      <p>
        {VIDEO.inProject} <Link to={`/?project=${project.id}`}>{project.name}</Link>
      </p>
      <ul className="plain">
        <Members project={project} />
        <li>{project.is_sealed ? VIDEO.sealed : VIDEO.administrators}</li>
      </ul>
    </details>
  );
}

function Members({ project }: { project: Project }) {
  const people = usePeople().data?.items;
  return project.members.map((member) => (
    <li key={member.id}>
      {displayName(people?.find(({ id }) => id === member.id) ?? member)} ({PROJECTS.roles[member.level]})
    </li>
  ));
}
