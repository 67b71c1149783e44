// A small poster from a URL, or a placeholder.

import { useState } from "react";
import { Icon, type IconName } from "../../ui/Icon";

export function SmallPoster({ url, icon = "film" }: { url?: string | null; icon?: IconName }) {
  const [failed, setFailed] = useState<string>();
  return (
    <span className="row-picture">
      {url && url !== failed ? (
        <img className="poster" src={url} alt="" loading="lazy" onError={() => setFailed(url)} />
      ) : (
        <span className="poster-empty">
          <Icon name={icon} />
        </span>
      )}
    </span>
  );
}
