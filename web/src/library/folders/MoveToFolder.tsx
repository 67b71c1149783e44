// Asks for the folder to move items or another folder into.

import { useQuery, useQueryClient } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { ProjectFolder, ProjectFolders, Video } from "../../api/types";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Select } from "../../ui/Select";
import { BINS } from "../bins/strings";
import { canMoveInto, FOLDER_QUERIES, isInside, moveFolder, moveItems } from "./api";
import { foldersPath } from "./queries";
import { FOLDERS as F } from "./strings";

interface MoveToFolderProps {
  name: string;
  project: string;
  /** Either this or `videos`. */
  folder?: ProjectFolder;
  videos?: readonly Video[];
  onClose: () => void;
}

export default function MoveToFolder({ name, project, folder, videos = [], onClose }: MoveToFolderProps) {
  const client = useQueryClient();
  const { data, isError } = useQuery({
    queryKey: ["project-folders", project, "recursive"],
    queryFn: ({ signal }) =>
      request<ProjectFolders>("GET", foldersPath(project), { query: { recursive: true }, signal }),
  });
  const targets = (data ? [data.folder, ...data.items] : []).filter(
    (each) => !folder || !isInside(each, folder),
  );

  const move = async (fields: FormData) => {
    const target = targets.find(({ id }) => id === fields.get("folder"));
    if (!target) throw new Error(F.loadFailed);
    if (!folder) await moveItems(client, videos, target);
    else if (canMoveInto(folder, target)) await moveFolder(client, folder, target);
  };
  return (
    <FormDialog
      title={BINS.moveTitle(name)}
      action={BINS.move}
      refetch={FOLDER_QUERIES}
      onSubmit={move}
      onClose={onClose}
    >
      <Field label={F.folder}>
        <Select name="folder" required>
          {targets.map(({ id, path }) => (
            <option key={id} value={id}>
              {path || BINS.top}
            </option>
          ))}
        </Select>
      </Field>
      {isError && (
        <p className="bad" role="alert">
          {F.loadFailed}
        </p>
      )}
    </FormDialog>
  );
}
