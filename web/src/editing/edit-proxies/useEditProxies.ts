// The edit proxies of a video and their presets, and how to create one.

import { useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { changeProxies, hasChanged, withProxy } from "../../api/events";
import { createProxy, useProxies } from "./api";
import type { EditProxy, Preset, Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { keep, useDeletedIds } from "../../lib/undoableDelete";
import { usePermissions, type Permissions } from "../../access/permissions";
import { notify } from "../../ui/notify";
import { displayName, isMaster } from "./presets";
import { PROXIES } from "./strings";
import { usePresetsFor } from "./usePresetsFor";

export interface EditProxies {
  can: Permissions;
  proxies: readonly EditProxy[];
  presets: readonly Preset[];
  /** The name of the project's own preset, which is the first one. */
  usual: string | null;
  isLoaded: boolean;
  error: Error | null;
  isCreating: boolean;
  /** Resolves to the proxy, or to `null` if the node refused it. */
  create: (preset: string) => Promise<EditProxy | null>;
}

export function useEditProxies({ id: video, project }: Video): EditProxies {
  const client = useQueryClient();
  const can = usePermissions([project]);
  const query = useProxies(video);
  const { presets, usual } = usePresetsFor([project]);
  const hidden = useDeletedIds();
  const [isCreating, setCreating] = useState(false);
  const create = async (preset: string): Promise<EditProxy | null> => {
    setCreating(true);
    try {
      const before = query.data?.items;
      const proxy = await createProxy(video, preset);
      // The node returns a proxy that the user has just deleted, as long as that can be undone.
      keep(proxy.id);
      changeProxies(client, video, (all) =>
        hasChanged(proxy.id, before, all) ? all : withProxy(all, proxy),
      );
      const [exists, creating] = isMaster(proxy)
        ? [PROXIES.masterExists, PROXIES.creatingMaster]
        : [PROXIES.exists, PROXIES.creating];
      const known = before?.find(({ id }) => id === proxy.id);
      const isKept = known && !known.outdated && known.status !== "failed";
      notify((isKept ? exists : creating)(displayName(preset, proxy)));
      return proxy;
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
      return null;
    } finally {
      setCreating(false);
    }
  };
  return {
    can,
    proxies: (query.data?.items ?? []).filter(({ id }) => !hidden.has(id)),
    presets: can.edit ? presets.filter((preset) => can.originals || !isMaster(preset)) : [],
    usual,
    isLoaded: query.data !== undefined,
    error: query.data ? null : query.error,
    isCreating,
    create,
  };
}
