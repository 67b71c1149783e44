// Notices for users who can't upload.

import { Notice } from "../ui/states";
import { UPLOAD } from "./strings";

export function NoProject() {
  return (
    <Notice icon="list" title={UPLOAD.noProject}>
      <p>{UPLOAD.noProjectHint}</p>
    </Notice>
  );
}

export function NotAllowed() {
  return (
    <Notice icon="upload" title={UPLOAD.notAllowed}>
      <p>{UPLOAD.notAllowedHint}</p>
    </Notice>
  );
}
