// The settings page for the studio's name and logo.

import "./branding.css";
import { useQuery } from "@tanstack/react-query";
import { useRef, useState } from "react";
import { request } from "../../api/client";
import type { Body } from "../../api/types";
import { useChange } from "../../api/useChange";
import { Brand, type Branding } from "../../ui/Brand";
import { LoadFailed } from "../../ui/LoadFailed";
import { notify } from "../../ui/notify";
import { Section, SettingRow } from "../../ui/PageHeader";
import { Settings } from "../Settings";
import { ACCESS } from "../strings";
import { encodeLogo } from "./logo";
import { BRANDING as B } from "./strings";

export default function BrandingPage() {
  const query = useQuery({
    queryKey: ["branding"],
    queryFn: ({ signal }) => request<Branding>("GET", "/branding", { signal }),
  });
  return (
    <Settings title={ACCESS.branding} hint={B.hint}>
      <LoadFailed query={query} />
      {query.data && <Form {...query.data} />}
    </Settings>
  );
}

function Form({ studio, logo_url }: Branding) {
  const { busy, run } = useChange("branding");
  const [name, setName] = useState(studio ?? "");
  const picker = useRef<HTMLInputElement>(null);
  const save = async (body: Partial<Body<"BrandingChange">>) => {
    if (await run(() => request<Branding>("PATCH", "/branding", { body }))) notify(ACCESS.saved);
  };
  const upload = (file: File) =>
    encodeLogo(file).then(
      (logo) => save({ logo }),
      () => notify(B.notImage, { tone: "bad" }),
    );
  return (
    <>
      <Section title={B.studio}>
        {" "}
        <div className="settings-card">
          <SettingRow title={B.name} hint={B.nameHint}>
            <form
              className="settings-inline"
              onSubmit={(event) => {
                event.preventDefault();
                void save({ studio: name });
              }}
            >
              <input
                className="text-field"
                aria-label={B.name}
                value={name}
                maxLength={100}
                autoComplete="organization"
                onChange={(event) => setName(event.currentTarget.value)}
              />
              <button className="button" type="submit" disabled={busy || name.trim() === (studio ?? "")}>
                {ACCESS.save}
              </button>
            </form>
          </SettingRow>
          <SettingRow title={B.logo} hint={B.logoHint}>
            <div className="branding-actions">
              {logo_url && (
                <button
                  className="button"
                  type="button"
                  disabled={busy}
                  onClick={() => void save({ logo: "" })}
                >
                  {B.remove}
                </button>
              )}
              <button
                className="button"
                type="button"
                disabled={busy}
                onClick={() => picker.current?.click()}
              >
                {logo_url ? B.replace : B.upload}
              </button>
            </div>
            <input
              ref={picker}
              type="file"
              accept="image/*"
              hidden
              onChange={({ currentTarget }) => {
                const file = currentTarget.files?.[0];
                if (file) void upload(file);
                currentTarget.value = "";
              }}
            />
          </SettingRow>
        </div>
      </Section>
      {(name || logo_url) && (
        <Section title={B.preview} hint={B.previewHint}>
          <div className="branding-previews">
            {["surround", "branding-light"].map((theme) => (
              <div key={theme} className={theme}>
                <Brand studio={name} logo_url={logo_url} />
              </div>
            ))}
          </div>
        </Section>
      )}
    </>
  );
}
