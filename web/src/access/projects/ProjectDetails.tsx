// The page of one project: its members and, for its managers, its settings.

import type { Project, ProjectChange } from "../../api/types";
import { useChange } from "../../api/useChange";
import { bytes } from "../../lib/format";
import { Link } from "../../lib/router";
import { ProjectDefaults } from "../../library/sequence/ProjectDefaults";
import { ProjectRule } from "../../transcript/Speech";
import { Choice } from "../../ui/Field";
import { Section, SettingRow } from "../../ui/PageHeader";
import { Badge } from "../../ui/Table";
import { Settings } from "../Settings";
import { changeProject } from "../settingsApi";
import { PROJECTS as P, SEALING, SETTINGS } from "../strings";
import { ProjectMembers } from "./ProjectMembers";
import { ProjectPools } from "./ProjectPools";
import { ProjectSettings } from "./ProjectSettings";
import { SealButton } from "./Sealing";

/** Each setting, with the name of its text. */
const PERMISSIONS = [
  ["viewers_download", "viewersDownload"],
  ["editors_download_originals", "editorsDownload"],
  ["editors_share", "editorsShare"],
] as const;

export function ProjectDetails({ project }: { project: Project }) {
  const { id, is_closed, level } = project;
  const isManager = level === "manager" || (is_closed && level === null);
  const { busy, run } = useChange("projects", "me");
  const change = (part: ProjectChange) => void run(() => changeProject(id, part));
  return (
    <Settings
      title={project.name}
      parent={{ name: P.all, to: "/projects" }}
      hint={
        <>
          {!is_closed && `${P.videos(project.videos)} · `}
          {storageText(project)} <ProjectBadges project={project} />
        </>
      }
      actions={
        !is_closed && (
          <Link className="button" to={`/?project=${id}`}>
            {P.show}
          </Link>
        )
      }
    >
      <ProjectMembers project={project} isManager={isManager} />
      {isManager && (
        <>
          <Section title={P.permissions}>
            <div className="settings-card">
              <div>
                {PERMISSIONS.map(([setting, text]) => (
                  <Choice
                    key={setting}
                    label={P[text]}
                    {...(setting === "editors_download_originals" && { hint: P.editorsDownloadHint })}
                    checked={project[setting]}
                    disabled={busy}
                    onChange={(event) => change({ [setting]: event.currentTarget.checked })}
                  />
                ))}
              </div>
            </div>
          </Section>
          <Section title={SETTINGS.title}>
            <div className="settings-card">
              <ProjectSettings project={project} />
            </div>
          </Section>
          {!is_closed && <ProjectRule project={id} />}
          <Section title={P.visibility}>
            <div className="settings-card">
              <SettingRow
                title={P.restriction}
                hint={project.is_sealed ? `${SEALING.meaning} ${SEALING.audit}` : SEALING.meaning}
              >
                <SealButton project={project} />
              </SettingRow>
              {project.is_sealed && (
                <div className="settings-pools">
                  <ProjectPools project={project} />
                </div>
              )}
              <SettingRow title={P.archiving} hint={P.archiveNote}>
                <button
                  className="button"
                  type="button"
                  disabled={busy}
                  onClick={() => change({ is_closed: !is_closed })}
                >
                  {is_closed ? P.unarchive : P.archive}
                </button>
              </SettingRow>
            </div>
          </Section>
        </>
      )}
      {!is_closed && <ProjectDefaults project={id} />}
    </Settings>
  );
}

export function ProjectBadges({ project }: { project: Project }) {
  return (
    <>
      {project.is_sealed && <Badge tone="warn">{SEALING.sealed}</Badge>}{" "}
      {project.is_closed && <Badge>{P.archived}</Badge>}
    </>
  );
}

export function storageText({ used_bytes, quota_bytes }: Project): string {
  // Most quotas are round numbers: `2 TB`, not `2.0 TB`.
  return quota_bytes
    ? P.space(bytes(used_bytes), bytes(quota_bytes).replace(/[.,]0(?=\s)/, ""))
    : bytes(used_bytes);
}
