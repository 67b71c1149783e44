// The studio's logo and name.

import "./styles/brand.css";
import type { Body } from "../api/types";

export type Branding = Body<"Branding">;

export function Brand({ studio, logo_url }: Branding) {
  if (!studio && !logo_url) return null;
  return (
    <p className="studio">
      {logo_url && <img src={logo_url} alt="" />}
      {studio}
    </p>
  );
}
