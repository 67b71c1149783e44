// Tells the user when the node isn't responding, or the browser is offline.

import { onlineManager } from "@tanstack/react-query";
import { useEffect, useLayoutEffect, useState } from "react";
import { useConnection } from "../api/connection";
import { isOffline, useEndpoint } from "../api/endpoint";
import { useIsLockedOut } from "../cluster/sites/api";
import { Icon } from "../ui/Icon";
import { SHELL } from "./strings";

/** A short note in the top bar, after a delay that hides brief interruptions. */
export function ConnectionNote() {
  const lost = useConnection() === "lost";
  const { node } = useEndpoint();
  const [shown, setShown] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setShown(lost), lost ? 1500 : 0);
    return () => clearTimeout(timer);
  }, [lost]);
  return (
    <span className="connection" role="status">
      {shown && (
        <>
          <Icon name="retry" />
          <span>{SHELL.reconnecting}</span>
        </>
      )}
      {!shown && node !== null && (
        <span className="connection-elsewhere" title={SHELL.elsewhereHint(node)}>
          {SHELL.elsewhere(node)}
        </span>
      )}
    </span>
  );
}

/** Explains longer interruptions. It overlays the page, so that the layout does not shift. */
export function ConnectionAlert() {
  const connection = useConnection();
  const isLockedOut = useIsLockedOut();
  // A node that has ended access refuses the event stream, but still responds. The banner explains that.
  const lost = connection === "lost" && !isLockedOut;
  const { signIn } = useEndpoint();
  const [shown, setShown] = useState(false);
  const [offline, setOffline] = useState(false);
  // biome-ignore lint/correctness/useExhaustiveDependencies: checks again when the event stream changes state
  useLayoutEffect(() => {
    let latest = 0;
    const update = () => {
      const check = ++latest;
      void isOffline().then((found) => {
        if (check !== latest) return;
        setOffline(found);
        // React Query would otherwise pause all requests whenever the browser has no network.
        onlineManager.setOnline(!found);
      });
    };
    // The network may have gone before anything listened. Without one, a change of the event stream's state is the
    // only sign that the node has gone or come back.
    update();
    addEventListener("online", update);
    addEventListener("offline", update);
    return () => {
      latest += 1;
      removeEventListener("online", update);
      removeEventListener("offline", update);
    };
  }, [connection]);
  useEffect(() => {
    const timer = setTimeout(() => setShown(lost), lost ? 6000 : 0);
    return () => clearTimeout(timer);
  }, [lost]);
  return (
    <div className="line-note" role="status">
      {(offline || shown) && (
        <p>
          <Icon name="alert" />
          {offline ? SHELL.offline : SHELL.notResponding}
          {!offline && signIn?.node && (
            <a href={signIn.origin + location.pathname + location.search}>{SHELL.signIn(signIn.node)}</a>
          )}
        </p>
      )}
    </div>
  );
}
