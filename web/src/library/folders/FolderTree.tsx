// The projects and their folders in the sidebar. A folder's subfolders are loaded when it is expanded.

import { useId, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { ACCESS } from "../../access/strings";
import type { ProjectFolder, Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { navigate } from "../../lib/router";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { BINS } from "../bins/strings";
import type { MyProject } from "../move/moveVideos";
import { urlOf, type View } from "../search/viewUrl";
import { DRAGGED_FOLDER, DRAGGED_VIDEOS, type Drop } from "../sidebar/drag";
import { useNameField } from "../sidebar/useNameField";
import { PlaceLink } from "../sidebar/SidebarLink";
import { SIDEBAR } from "../sidebar/strings";
import { LIBRARY } from "../strings";
import {
  canMoveInto,
  createFolder,
  deleteFolder,
  FOLDER_QUERIES,
  moveFolder,
  moveItems,
  renameFolder,
} from "./api";
import { fileDrop } from "./fileDrop";
import MoveToFolder from "./MoveToFolder";
import { projectsOf } from "./projects";
import { useFolder } from "./queries";
import { FOLDERS as F } from "./strings";

/** Number of subfolders that are shown at first. */
const SHOWN_MAX = 100;

interface FolderTreeProps {
  view: View;
  urlAt: (part: Partial<View>) => string;
  /** Finds dragged videos. */
  videosOf: (ids: readonly string[]) => readonly Video[];
  onMoveToProject: (videos: readonly Video[], project: MyProject, folder?: string) => Promise<void>;
}

export function FolderTree(props: FolderTreeProps) {
  const { project, in_folder } = props.view;
  const me = useMe().data;
  const open = useFolder(in_folder && project, in_folder).data?.folder;
  const dragged = useRef<ProjectFolder | null>(null);
  if (!me) return null;

  const projects = projectsOf(me);
  if (projects.length === 0) return null;

  const openPath = [projects.length === 1 ? projects[0]?.id : project, ...(open?.ancestors ?? []), in_folder];
  return (
    <>
      <div className="places-head">
        <h2>{ACCESS.projects}</h2>
      </div>
      <ul>
        {projects.map((each) => (
          <Row
            key={each.id}
            {...props}
            project={each}
            folder={topFolder(each)}
            openPath={openPath}
            dragged={dragged}
          />
        ))}
      </ul>
    </>
  );
}

/** Stands in for the top folder, so that a collapsed project needs no request. */
function topFolder({ id, name }: MyProject): ProjectFolder {
  return { id, project: id, name, path: "", ancestors: [], videos: 0, subfolders: 1, is_camera_card: false };
}

interface RowProps extends FolderTreeProps {
  project: MyProject;
  folder: ProjectFolder;
  /** The IDs of the open folder and of those above it. */
  openPath: readonly (string | null | undefined)[];
  dragged: RefObject<ProjectFolder | null>;
}

function Row({ folder, ...props }: RowProps) {
  const { view, project, openPath, dragged, urlAt } = props;
  const { id, name } = folder;
  const isTop = id === project.id;
  const label = folder.path || name;
  const canEdit = hasRole(useMe().data, "editor", project.id);
  const { run } = useChange(...FOLDER_QUERIES);
  const drops = useDrops({ folder, ...props });
  const [action, setAction] = useState<"move" | "delete" | null>(null);
  const menu = useRef<HTMLButtonElement>(null);
  const list = useId();

  const isOnPath = openPath.includes(id);
  const [isExpanded, setExpanded] = useState(isOnPath);
  useLayoutEffect(() => {
    if (isOnPath) setExpanded(true);
  }, [isOnPath]);

  const urlOfFolder = (target = project.id) =>
    urlAt({ project: project.id, in_folder: target === project.id ? null : target });
  const close = () => setAction(null);
  const renaming = useNameField(F.name, menu, (typed) => run(() => renameFolder(folder, typed)));
  const creating = useNameField(F.name, menu, (typed) => {
    setExpanded(true);
    return run(() => createFolder(project.id, id, typed));
  });
  const remove = async () => {
    await deleteFolder(folder);
    if (isOnPath) navigate(urlOfFolder(folder.ancestors.at(-1)), { replace: true });
  };
  const actions = [
    { key: "create", name: F.new, run: () => creating.open() },
    { key: "rename", name: BINS.rename, run: () => renaming.open(name) },
    { key: "move", name: BINS.move, run: () => setAction("move") },
    { key: "delete", name: BINS.delete, run: () => setAction("delete") },
  ];

  return (
    <li>
      <div className="bin-row">
        {renaming.field ?? (
          <PlaceLink
            to={urlOfFolder(id)}
            here={urlOf(view)}
            icon={isTop ? "list" : folder.is_camera_card ? "card" : "folder"}
            name={name}
            title={label}
            videos={isTop ? undefined : folder.videos}
            drops={[...(canEdit ? drops : []), fileDrop(folder)]}
            onDragStart={({ dataTransfer }) => {
              dragged.current = folder;
              dataTransfer.setData(DRAGGED_FOLDER, id);
            }}
            onDragEnd={() => {
              dragged.current = null;
            }}
          />
        )}
        {folder.subfolders > 0 && !renaming.field && (
          <button
            className="bin-fold"
            type="button"
            aria-label={SIDEBAR.inside(label)}
            aria-expanded={isExpanded}
            aria-controls={isExpanded ? list : undefined}
            onClick={() => setExpanded(!isExpanded)}
          >
            <Icon name={isExpanded ? "chevronDown" : folder.is_camera_card ? "card" : "chevronRight"} />
          </button>
        )}
        {canEdit && (
          <ActionMenu
            label={F.actions(label)}
            text=""
            icon="dots"
            down
            buttonRef={menu}
            items={isTop ? actions.slice(0, 1) : actions}
          />
        )}
      </div>
      {isExpanded && folder.subfolders > 0 && (
        <ul id={list} aria-label={SIDEBAR.inside(label)}>
          <Subfolders {...props} folder={folder} />
        </ul>
      )}
      {creating.field}
      {action === "move" && <MoveToFolder name={name} project={project.id} folder={folder} onClose={close} />}
      {action === "delete" && (
        <FormDialog
          title={F.deleteTitle(name)}
          action={BINS.delete}
          refetch={FOLDER_QUERIES}
          onSubmit={remove}
          onClose={close}
        >
          <p>{F.deleteHint}</p>
          <p className="hint">{LIBRARY.items(folder.videos)}</p>
        </FormDialog>
      )}
    </li>
  );
}

function useDrops({ folder, project, dragged, videosOf, onMoveToProject }: RowProps): Drop[] {
  const client = useQueryClient();
  const { run } = useChange(...FOLDER_QUERIES);
  const onVideos = (ids: string) => {
    const videos = videosOf(ids.split(","));
    const isForeign = videos.some((video) => video.project !== project.id);
    if (isForeign && project.level === "manager")
      void onMoveToProject(videos, project, folder.id === project.id ? undefined : folder.id);
    else void run(() => moveItems(client, videos, folder));
  };
  const onFolder = () => {
    const moved = dragged.current;
    if (moved) void run(() => moveFolder(client, moved, folder));
  };
  const isAllowed = () => dragged.current !== null && canMoveInto(dragged.current, folder);
  return [
    { type: DRAGGED_VIDEOS, onDrop: onVideos },
    { type: DRAGGED_FOLDER, isAllowed, onDrop: onFolder },
  ];
}

function Subfolders({ folder, ...props }: RowProps) {
  const { data, isError } = useFolder(folder.project, folder.id);
  const [showsAll, setShowsAll] = useState(false);
  if (!data) return isError ? <li className="hint">{F.loadFailed}</li> : null;

  const shown = data.items.filter(
    ({ id }, index) => showsAll || index < SHOWN_MAX || props.openPath.includes(id),
  );
  return (
    <>
      {shown.map((each) => (
        <Row key={each.id} {...props} folder={each} />
      ))}
      {shown.length < data.items.length && (
        <li>
          <button className="link" type="button" onClick={() => setShowsAll(true)}>
            {F.showAll}
          </button>
        </li>
      )}
    </>
  );
}
