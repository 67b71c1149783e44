// The error message below a form. It is cleared when the connection returns, which may have been its cause.

import { useEffect, useState } from "react";
import { useConnection } from "../../api/connection";

export function useFormError() {
  const [error, setError] = useState<string | null>(null);
  const isLost = useConnection() === "lost";
  useEffect(() => {
    if (!isLost) setError(null);
  }, [isLost]);
  return [error, setError] as const;
}
