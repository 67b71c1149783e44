// The settings page that lists and creates upload links.

import "../../review/links/share.css";
import { useState } from "react";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { copyText } from "../../lib/copy";
import { ago, bytes } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { Link } from "../../lib/router";
import { deleteWithUndo, useDeletedIds } from "../../lib/undoableDelete";
import { CopyButton, CreatedLink } from "../../review/links/CreatedLink";
import { lastDay } from "../../review/links/endDay";
import { REVIEW_LINKS as S } from "../../review/links/strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon } from "../../ui/Icon";
import { LoadFailed } from "../../ui/LoadFailed";
import { ProgressBar } from "../../ui/ProgressBar";
import { Notice } from "../../ui/states";
import { Badge, NameCell, Table } from "../../ui/Table";
import { useMe, useProjects } from "../api";
import { allowedIn } from "../permissions";
import { Settings } from "../Settings";
import { ACCESS } from "../strings";
import { changeUploadLink, deleteUploadLink, useUploadLinks, type UploadLink } from "./api";
import { ReceivedFiles } from "./ReceivedFiles";
import { UPLOAD_LINKS as U } from "./strings";
import { UploadLinkDialog } from "./UploadLinkDialog";

export default function UploadLinks() {
  const me = useMe().data;
  const settings = useProjects(me?.has_people === true).data?.items;
  const projects = me?.projects.filter(({ id }) => settings && allowedIn([id], me, settings).share) ?? [];
  const query = useUploadLinks();
  const hidden = useDeletedIds();
  const now = useNow(60_000);
  const links = query.data?.items.filter(({ id }) => !hidden.has(id));
  const [editing, setEditing] = useState<UploadLink | "new" | null>(null);
  const [created, setCreated] = useState<{ title: string; url: string; status: string } | null>(null);
  const showCreated = async ({ title, url }: UploadLink) =>
    setCreated({ title, url, status: (await copyText(url)) ? `${S.copied} ${U.created}` : U.created });
  const projectColumn = {
    name: ACCESS.project,
    cell: ({ project }: UploadLink) => {
      const name = me?.projects.find(({ id }) => id === project)?.name;
      return name && <Link to={`/?project=${project}`}>{name}</Link>;
    },
  };
  return (
    <Settings
      title={ACCESS.uploadLinks}
      hint={U.hint}
      actions={
        (projects.length > 0 || me?.has_people === false) && (
          <button className="button button-primary" type="button" onClick={() => setEditing("new")}>
            <Icon name="plus" />
            {U.create}
          </button>
        )
      }
    >
      <LoadFailed query={query} />
      <Table
        label={ACCESS.uploadLinks}
        rows={links?.toSorted((a, b) => Number(b.is_open) - Number(a.is_open)) ?? []}
        keyOf={({ id }) => id}
        columns={[
          {
            name: S.name,
            cell: (link) => (
              <NameCell detail={S.madeBy(ago(link.created_at, now), link.created_by)}>{link.title}</NameCell>
            ),
          },
          ...(me?.has_people ? [projectColumn] : []),
          { name: U.received, cell: (link) => <Usage {...link} /> },
          { name: ACCESS.status, cell: (link) => <Status {...link} /> },
          {
            name: ACCESS.actions,
            kind: "actions",
            cell: (link) => <Actions link={link} onEdit={() => setEditing(link)} />,
          },
        ]}
      />
      {links?.length === 0 && (
        <Notice icon="upload" title={U.empty}>
          <p>{U.emptyHint}</p>
        </Notice>
      )}
      {editing && (
        <UploadLinkDialog
          link={editing === "new" ? null : editing}
          projects={projects}
          onCreated={showCreated}
          onClose={() => setEditing(null)}
        />
      )}
      {created && !editing && <CreatedLink {...created} label={U.address} onClose={() => setCreated(null)} />}
    </Settings>
  );
}

function Usage(link: UploadLink) {
  const { files, used_bytes, limit_bytes } = link;
  const text = U.usage(files, bytes(used_bytes), bytes(limit_bytes));
  return (
    <div className="share-usage">
      <p className="numeric">{text}</p>
      <ProgressBar permille={(1000 * used_bytes) / limit_bytes} label={text} />
      <ReceivedFiles link={link}>{U.showFiles}</ReceivedFiles>
    </div>
  );
}

function Status({ is_open, is_disabled, expires_at }: UploadLink) {
  if (!is_open)
    return <span className="warn">{is_disabled ? U.disabled : S.expired(lastDay(expires_at))}</span>;
  return (
    <div className="share-status">
      <Badge tone="accent">{S.active}</Badge>
      <p>{S.until(lastDay(expires_at))}</p>
    </div>
  );
}

function Actions({ link, onEdit }: { link: UploadLink; onEdit: () => void }) {
  const { id, title, is_open, is_disabled } = link;
  const { run } = useChange("upload-links");
  const toggle = () => void run(() => changeUploadLink(id, { is_disabled: !is_disabled }));
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteUploadLink,
      text: S.deleted(title),
      undo: SHELL.undo,
      failed: S.deleteFailed,
    });
  return (
    <div className="share-actions">
      {is_open && <CopyButton {...link} />}
      <ActionMenu
        label={S.actions(title)}
        text=""
        icon="dots"
        down
        items={[
          { key: "edit", name: S.edit, run: onEdit },
          {
            key: "toggle",
            run: toggle,
            ...(is_disabled ? { name: S.enable } : { name: S.disable, note: U.disableNote }),
          },
          { key: "delete", name: S.delete, note: U.deleteNote, run: remove },
        ]}
      />
    </div>
  );
}
