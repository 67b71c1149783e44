// A link that downloads an original, and says why if that fails.

import type { ReactNode } from "react";
import { whyUnavailable } from "../../lib/download";
import { notify } from "../../ui/notify";
import { originalUrl } from "../api";

interface OriginalLinkProps {
  id: string;
  download: string;
  className?: string;
  children: ReactNode;
}

export function OriginalLink({ id, ...link }: OriginalLinkProps) {
  const url = originalUrl(id);
  const check = () => void whyUnavailable(url).then((reason) => reason && notify(reason, { tone: "bad" }));
  return <a {...link} href={url} onClick={check} />;
}
