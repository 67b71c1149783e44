// The menu items that create and download the proxies of many videos.

import { usePermissions } from "../../access/permissions";
import type { Preset, Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { downloadArchive } from "../../library/api";
import { archiveName } from "../../library/downloads/downloads";
import { SELECTION } from "../../library/selection/strings";
import { notify } from "../../ui/notify";
import { OUTPUT } from "../formats/strings";
import { createProxies } from "./bulk";
import { codecNote, displayName, isMaster, mastersOf } from "./presets";
import { usePresetsFor } from "./usePresetsFor";

/** `projects` are those of the videos. `load` is called when the user chooses an item. */
export function useBulkProxies(projects: readonly string[], load: () => Promise<readonly Video[]>) {
  const can = usePermissions(projects);
  const { presets } = usePresetsFor(projects);
  const { busy, run } = useChange("card-progress");

  const create = async (preset: Preset) => {
    const { requested, problem } = await createProxies(await load(), preset.name);
    const text = isMaster(preset) ? SELECTION.mastersRequested : SELECTION.proxiesRequested;
    const sentences = [requested > 0 && text(requested, displayName(preset.name, preset)), problem];
    notify(sentences.filter(Boolean).join(" "));
  };
  const download = async () => {
    const videos = await load();
    const ids = videos.map(({ id }) => id);
    const { files, missing, outdated } = await downloadArchive(
      ids,
      "proxies",
      SELECTION.proxiesArchive(archiveName(videos)),
    );
    const started = SELECTION.proxiesDownloading(files);
    notify(missing.length > 0 ? `${started} ${SELECTION.archiveLeftOut(missing.length)}` : started);
    if (outdated.length > 0) notify(OUTPUT.includesOutdated(outdated.length), { tone: "warn" });
  };
  const presetItem = (preset: Preset) => ({
    key: preset.name,
    group: isMaster(preset) ? "masters" : "proxies",
    name: (isMaster(preset) ? SELECTION.createMasters : SELECTION.createProxies)(
      displayName(preset.name, preset),
    ),
    note: codecNote(preset.name, preset),
    run: () => void run(() => create(preset)),
  });

  const items = [
    ...(can.edit ? presets.filter((preset) => !isMaster(preset)) : []).map(presetItem),
    { key: "", group: "download", name: SELECTION.downloadProxies, run: () => void run(download) },
    ...(can.edit && can.originals ? mastersOf(presets) : []).map(presetItem),
  ];
  return { items, isBusy: busy };
}
