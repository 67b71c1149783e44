// The rows of subclips, with their selection and actions.

import { useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe, useProjects } from "../../access/api";
import { allowedIn } from "../../access/permissions";
import type { Me } from "../../api/types";
import { SHELL } from "../../app/strings";
import { LazyPullDialog } from "../../editing/pulls/LazyPullDialog";
import { PULL } from "../../editing/pulls/strings";
import { addToStringout } from "../../editing/stringouts/add";
import { inPlayOrder } from "../playOrder";
import { deleteClip } from "../../editing/subclips/api";
import { plural } from "../../lib/format";
import { moveToTrash } from "../trash/moveToTrash";
import { MARKS } from "../../playback/strings";
import { copyLink } from "../../playback/video-page/copyLink";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { NestedMenu } from "../actions/NestedMenu";
import type { Action } from "../actions/useActions";
import { allSelected, EMPTY_SELECTION, restrictedTo, type Selection } from "../selection/selection";
import { SELECTION } from "../selection/strings";
import { Toolbar } from "../selection/Toolbar";
import { LIBRARY } from "../strings";
import { targetsOf, usePlainKeys } from "../usePlainKeys";
import { Browser, type MenuRequest } from "../video-list/Browser";
import { LIST } from "../video-list/strings";
import { RowSkeleton } from "../video-list/VideoRow";
import type { Subclip, useSubclips } from "./api";
import { SUBCLIP_LIST as S } from "./strings";
import { SubclipRow } from "./SubclipRow";

interface SubclipListProps {
  query: ReturnType<typeof useSubclips>;
  items: readonly Subclip[];
  total: number;
  projects: Me["projects"] | undefined;
}

const layoutFor = (_: number, text: number) => ({ columns: 1, rowHeight: 88 * text });
const idsOf = (clips: readonly Subclip[]) => clips.map(({ id }) => id);
const nameOf = (clips: readonly Subclip[]) =>
  plural(clips.length, clips[0]?.name ?? "", LIBRARY.subclips(clips.length));

export function SubclipList({ query, items, total, projects }: SubclipListProps) {
  const client = useQueryClient();
  const me = useMe().data;
  const settings = useProjects().data?.items ?? [];
  const [chosen, setChosen] = useState(EMPTY_SELECTION);
  const [menu, setMenu] = useState<MenuRequest | null>(null);
  const [shared, setShared] = useState<readonly Subclip[] | null>(null);
  const [pulled, setPulled] = useState<readonly Subclip[]>([]);
  const [isLoadingAll, setLoadingAll] = useState(false);
  const known = new Set(idsOf(items));
  const selection = restrictedTo(chosen, known);
  const among = (ids: ReadonlySet<string>) => items.filter(({ id }) => ids.has(id));

  /** Counts the changes of the selection. Each cancels a "Select all" that is still loading. */
  const changes = useRef(0);
  const select = (step: (old: Selection) => Selection) => {
    changes.current += 1;
    setLoadingAll(false);
    setChosen((old) => step(restrictedTo(old, known)));
  };
  const selectAll = async () => {
    select(() => allSelected([...known]));
    const own = changes.current;
    let result: Pick<typeof query, "data" | "hasNextPage" | "isError"> = query;
    while (result.hasNextPage && !result.isError) {
      setLoadingAll(true);
      result = await query.fetchNextPage();
      if (own !== changes.current) return;
    }
    // If loading fails, a partial selection would be mistaken for the whole list.
    const pages = result.hasNextPage ? [] : (result.data?.pages ?? []);
    select(() => allSelected(pages.flatMap((page) => idsOf(page.items))));
  };

  const can = (clips: readonly Subclip[]) =>
    allowedIn(
      clips.map(({ project }) => project),
      me,
      settings,
    );
  const canEdit = (clips: readonly Subclip[]) => clips.length > 0 && !isLoadingAll && can(clips).edit;
  // The node lists the other subclips of a pull as missing.
  const canPull = (clip: Subclip) => can([clip]).originals;
  // An audio-only file has no presets.
  const pulledVideo = (pulled.find((clip) => !clip.is_audio) ?? pulled[0])?.clip.video_id;
  const remove = (clips: readonly Subclip[]) => {
    const name = nameOf(clips);
    if (canEdit(clips))
      moveToTrash("subclip", idsOf(clips), {
        can: can(clips),
        send: deleteClip,
        text: () => S.deleted(name),
        failed: () => S.deleteFailed(name),
      });
  };
  const actionsFor = (clips: readonly Subclip[]): Action[] => {
    const { edit, share } = can(clips);
    const one = clips.length === 1 && clips[0]?.clip;
    const actions: (Action | false | undefined)[] = [
      clips.some(canPull) && {
        key: "pull",
        name: PULL.open,
        icon: "pull",
        isPrimary: true,
        run: () => setPulled(clips),
      },
      edit && {
        key: "stringout",
        name: MARKS.stringout,
        icon: "stringout",
        run: () => addToStringout(client, { clips: inPlayOrder(clips) }, true),
      },
      share && { key: "share", name: SELECTION.share, icon: "link", run: () => setShared(clips) },
      one && {
        key: "copy",
        name: SELECTION.copyLink,
        icon: "link",
        run: () => void copyLink(one.video_id, { kind: "clip", id: one.id }),
      },
      edit && { key: "delete", name: SELECTION.delete, icon: "trash", run: () => remove(clips) },
    ];
    return actions.flatMap((action) => action || []);
  };
  usePlainKeys((event) => {
    const clips = event.key.toLowerCase() === "r" ? targetsOf(event, items, selection.ids) : [];
    if (canEdit(clips)) addToStringout(client, { clips: inPlayOrder(clips) }, event.shiftKey);
    return clips.length > 0;
  });

  return (
    <>
      <div className="row rows-head" aria-hidden="true">
        {["", LIST.columns.name, S.in, S.out, LIST.columns.duration, LIST.columns.added].map((name) => (
          <span key={name}>{name}</span>
        ))}
      </div>
      <Browser
        kind="rows"
        layoutFor={layoutFor}
        Item={SubclipRow}
        Skeleton={RowSkeleton}
        options={null}
        q=""
        projects={projects}
        items={items}
        // Pages follow each other, so the list grows as it is scrolled.
        total={items.length + Number(query.hasNextPage)}
        stale={query.isPlaceholderData}
        busy={query.isFetching || query.isError}
        onMore={() => void query.fetchNextPage()}
        onRange={async () => items}
        selection={selection}
        onSelect={select}
        onSelectAll={selectAll}
        onDelete={(ids) => remove(among(new Set(ids)))}
        onMenu={(request) => !isLoadingAll && actionsFor(among(request.ids)).length > 0 && setMenu(request)}
      />
      {selection.ids.size > 0 && (
        <Toolbar
          count={selection.ids.size}
          total={total}
          actions={actionsFor(among(selection.ids))}
          isLoadingAll={isLoadingAll}
          loadingText={SHELL.loading}
          onAll={selectAll}
          onClear={() => select(() => EMPTY_SELECTION)}
        />
      )}
      {menu && (
        <NestedMenu
          key={`${menu.x} ${menu.y}`}
          label={LIBRARY.actions(nameOf(among(menu.ids)))}
          anchor={menu}
          items={actionsFor(among(menu.ids))}
          onClose={() => setMenu(null)}
        />
      )}
      {pulledVideo && (
        <LazyPullDialog
          name={nameOf(pulled)}
          video={pulledVideo}
          handles={0}
          subclips={pulled.map(({ clip }) => clip.name)}
          loadSource={async () => ({ subclips: idsOf(pulled) })}
          onClose={() => setPulled([])}
        />
      )}
      {shared && (
        <LazyShareDialog
          name={nameOf(shared)}
          items={shared.map(({ id }) => ({ clip: id }))}
          project={shared[0]?.project}
          onClose={() => setShared(null)}
        />
      )}
    </>
  );
}
