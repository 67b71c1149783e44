// The command palette: commands of the open page, other pages, and videos by name.

import "./palette.css";
import { useId, useLayoutEffect, useMemo, useState, type KeyboardEvent } from "react";
import { useQuery } from "@tanstack/react-query";
import { useMe, useProjects } from "../../access/api";
import { canUpload } from "../../access/projectRole";
import { SHELL } from "../strings";
import { settingsPages } from "../../access/settingsPages";
import { ACCESS } from "../../access/strings";
import { listVideos } from "../../api/client";
import type { Me, Project } from "../../api/types";
import { NO_FILTER } from "../../library/search/filter";
import { useDebounced } from "../../lib/hooks";
import { hasKeyboard } from "../../lib/keyboard";
import { navigate } from "../../lib/router";
import { urlOf, DEFAULT_VIEW } from "../../library/search/viewUrl";
import { PALETTE } from "./strings";
import { STATUS_WORDS } from "../../ui/statusStrings";
import { Icon, type IconName } from "../../ui/Icon";
import { DialogToasts } from "../../ui/Toasts";
import { useModal } from "../../ui/dialogs/useModal";
import { commandsOfPage, type Command } from "./commands";
import { matching } from "./match";
import { withBase } from "../../lib/basePath";
import { bestMatch, resultUrl } from "../../library/video-list/summary";
import { shortFolder } from "../../library/sequence/summary";

interface Entry extends Command {
  group: string;
  icon: IconName;
  note?: string;
}

const link = (name: string, to: string, icon: IconName): Entry => ({
  group: PALETTE.commands,
  name,
  icon,
  run: () => navigate(to),
});

/** Made anew each time, since the texts may be replaced by another language. */
const links = (me: Me | undefined, projects?: readonly Project[]): Entry[] => [
  link(PALETTE.library, "/", "grid"),
  link(PALETTE.list, "/?view=list", "list"),
  link(PALETTE.subclips, "/subclips", "subclip"),
  link(PALETTE.stringouts, "/stringouts", "stringout"),
  link(PALETTE.inbox, "/inbox", "inbox"),
  link(PALETTE.jobs, "/jobs", "queue"),
  link(PALETTE.nodes, "/nodes", "node"),
  ...(canUpload(me) ? [link(SHELL.pages.links, "/links", "link")] : []),
  link(PALETTE.trash, "/trash", "trash"),
  link(PALETTE.audioSync, "/sound", "volume"),
  ...(canUpload(me) ? [link(PALETTE.upload, "/upload", "upload")] : []),
  ...(canUpload(me) ? [link(PALETTE.proxyRules, "/rules", "proxy")] : []),
  link(PALETTE.importTimeline, "/import", "queue"),
  link(PALETTE.failedVideos, "/?status=failed", "alert"),
  link(PALETTE.renderingVideos, "/?status=rendering", "progress"),
  link(PALETTE.runningJobs, "/jobs?state=running", "progress"),
  link(PALETTE.waitingJobs, "/jobs?state=waiting", "clock"),
  link(PALETTE.failedJobs, "/jobs?state=failed", "alert"),
  ...settingsPages(me, projects).map(({ name, path }) => link(PALETTE.settings(ACCESS[name]), path, "gear")),
  { ...link(PALETTE.docs, "", "info"), run: () => location.assign(withBase("/docs")) },
];

/** More results are left to the library. */
const VIDEOS_MAX = 8;

export default function Palette({ onClose }: { onClose: () => void }) {
  const dialog = useModal();
  const [text, setText] = useState("");
  const [active, setActive] = useState(0);
  const id = useId();
  const me = useMe().data;
  const projects = useProjects(me?.has_people === true && !me.is_admin).data?.items;
  const typed = useDebounced(text.trim(), 120);
  // Read once: the page does not change while the palette is open.
  const [pageCommands] = useState(commandsOfPage);
  const videos = useQuery({
    queryKey: ["palette", typed],
    queryFn: ({ signal }) => listVideos({ ...NO_FILTER, q: typed }, VIDEOS_MAX, null, signal),
    enabled: typed !== "",
    placeholderData: (old) => old,
  });

  const entries = useMemo<Entry[]>(() => {
    const q = text.trim();
    const onPage = pageCommands.map((command): Entry => ({ ...command, group: PALETTE.page, icon: "film" }));
    const found: Entry[] = q
      ? [
          ...(videos.data?.items ?? []).map((video): Entry => ({
            group: PALETTE.videos,
            name: video.filename,
            note: [
              shortFolder(video.sequence?.folder),
              bestMatch(video, q)?.timecode ?? STATUS_WORDS[video.status] ?? video.status,
            ]
              .filter(Boolean)
              .join(" · "),
            icon: "film",
            run: () => navigate(resultUrl(video, bestMatch(video, q))),
          })),
          {
            ...link(PALETTE.searchLibrary(q), urlOf({ ...DEFAULT_VIEW, q }), "search"),
            group: PALETTE.videos,
          },
        ]
      : [];
    return [...matching(onPage, q), ...matching(links(me, projects), q), ...found];
  }, [text, pageCommands, videos.data, me, projects]);
  const chosen = Math.min(active, entries.length - 1);
  const groups = useMemo(() => grouped(entries), [entries]);

  const run = (entry: Entry | undefined) => {
    if (!entry) return;
    onClose();
    entry.run();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const count = entries.length;
    if (event.key === "ArrowDown") setActive((chosen + 1) % count);
    else if (event.key === "ArrowUp") setActive((chosen - 1 + count) % count);
    else if (event.key === "Enter") run(entries[chosen]);
    else return;
    event.preventDefault();
  };
  useLayoutEffect(() => {
    document.getElementById(`${id}-${chosen}`)?.scrollIntoView({ block: "nearest" });
  }, [id, chosen]);

  return (
    <dialog
      ref={dialog}
      className="palette"
      aria-label={PALETTE.title}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onClick={(event) => event.target === dialog.current && onClose()}
    >
      <div className="palette-field">
        <Icon name="search" />
        <input
          role="combobox"
          aria-expanded="true"
          aria-controls={id}
          aria-activedescendant={`${id}-${chosen}`}
          aria-label={PALETTE.title}
          aria-autocomplete="list"
          placeholder={PALETTE.placeholder}
          spellCheck="false"
          autoComplete="off"
          value={text}
          onChange={(event) => {
            setText(event.target.value);
            setActive(0);
          }}
          onKeyDown={onKeyDown}
        />
      </div>
      <div className="palette-list" role="listbox" id={id} aria-label={PALETTE.title}>
        {groups.map(({ name, from, members }) => (
          <div key={name} role="group" aria-label={name}>
            {groups.length > 1 && (
              <p className="palette-group" aria-hidden="true">
                {name}
              </p>
            )}
            {members.map((entry, offset) => {
              const index = from + offset;
              return (
                <div
                  key={`${entry.name} ${offset}`}
                  id={`${id}-${index}`}
                  className="palette-entry"
                  role="option"
                  aria-selected={index === chosen}
                  onPointerMove={() => setActive(index)}
                  onClick={() => run(entry)}
                >
                  <Icon name={entry.icon} />
                  <span className="palette-name" title={entry.name}>
                    {entry.name}
                  </span>
                  {entry.key && hasKeyboard() && <kbd>{entry.key}</kbd>}
                  {entry.note && <span className="hint">{entry.note}</span>}
                </div>
              );
            })}
          </div>
        ))}
      </div>
      <DialogToasts />
    </dialog>
  );
}

/** Groups adjacent entries. `from` is the index of the first entry. */
function grouped(entries: readonly Entry[]): { name: string; from: number; members: Entry[] }[] {
  const groups: { name: string; from: number; members: Entry[] }[] = [];
  for (const [index, entry] of entries.entries()) {
    const last = groups.at(-1);
    if (last?.name === entry.group) last.members.push(entry);
    else groups.push({ name: entry.group, from: index, members: [entry] });
  }
  return groups;
}
