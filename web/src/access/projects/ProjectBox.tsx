// A project: its size, its members and its settings.

import { useId } from "react";
import { changeProject } from "../api";
import type { Project } from "../../api/types";
import { bytes } from "../../lib/format";
import { Link } from "../../lib/router";
import { PROJECTS as P, SEALING } from "../strings";
import { ProjectMembers } from "./ProjectMembers";
import { ProjectPools } from "./ProjectPools";
import { ProjectSettings } from "./ProjectSettings";
import { SealButton } from "./Sealing";
import { useChange } from "../../api/useChange";
import { ProjectDefaults } from "../../library/sequence/ProjectDefaults";

/** Who may download what, each with the name of its text. */
const DOWNLOADS = [
  ["viewers_download", "viewersDownload"],
  ["editors_download_originals", "editorsDownload"],
  ["editors_share", "editorsShare"],
] as const;

interface ProjectBoxProps {
  project: Project;
  isManager: boolean;
}

export function ProjectBox({ project, isManager }: ProjectBoxProps) {
  const title = useId();
  const { busy, run } = useChange("projects");
  const change = (part: Parameters<typeof changeProject>[1]) =>
    void run(() => changeProject(project.id, part));
  const used = bytes(project.used_bytes);
  const space = project.quota_bytes ? P.space(used, limitText(project.quota_bytes)) : used;
  return (
    <section className="team-box" aria-labelledby={title}>
      <div className="team-project">
        <h2 id={title}>{project.name}</h2>
        {project.is_sealed && <span className="team-badge">{SEALING.sealed}</span>}
        <span className="hint numeric">
          {project.is_closed ? P.archived : P.videos(project.videos)} · {space}
        </span>
        {!project.is_closed && <Link to={`/?project=${project.id}`}>{P.show}</Link>}
      </div>
      {project.is_sealed && (
        <p className="hint">
          {SEALING.meaning} {SEALING.audit}
        </p>
      )}
      <ProjectMembers project={project} isManager={isManager} />
      {isManager && (
        <div className="team-settings">
          {DOWNLOADS.map(([setting, text]) => (
            <label key={setting} className="team-check">
              <input
                type="checkbox"
                checked={project[setting]}
                disabled={busy}
                onChange={(event) => change({ [setting]: event.currentTarget.checked })}
              />
              {P[text]}
            </label>
          ))}
          <button
            className="button button-small"
            type="button"
            title={project.is_closed ? undefined : P.archiveNote}
            disabled={busy}
            onClick={() => change({ is_closed: !project.is_closed })}
          >
            {project.is_closed ? P.unarchive : P.archive}
          </button>
          <SealButton project={project} />
        </div>
      )}
      {isManager && project.is_sealed && <ProjectPools project={project} />}
      {isManager && <ProjectSettings project={project} />}
      {!project.is_closed && <ProjectDefaults project={project.id} />}
    </section>
  );
}

/** Most limits are round numbers: `2 TB`, not `2.0 TB`. */
const limitText = (size: number) => bytes(size).replace(/[.,]0(?=\s)/, "");
