// A button that opens the browser's picker for files or a folder, and uploads the choice.

import { useRef } from "react";
import { takeFiles } from "./dropped";
import { filesOfChosen } from "./folders";
import { UPLOAD } from "./strings";
import { uploadFiles } from "./summary";

interface PickButtonProps {
  className: string;
  isFolder?: boolean;
  /** Gets the files of a folder. */
  onFolder?: (files: File[]) => void;
}

export function PickButton({ className, isFolder = false, onFolder = uploadFiles }: PickButtonProps) {
  const picker = useRef<HTMLInputElement>(null);
  return (
    <>
      <button className={className} type="button" onClick={() => picker.current?.click()}>
        {isFolder ? UPLOAD.chooseFolder : UPLOAD.choose}
      </button>
      <input
        ref={(input) => {
          picker.current = input;
          input?.toggleAttribute("webkitdirectory", isFolder);
        }}
        type="file"
        multiple
        hidden
        data-testid={isFolder ? "folder-picker" : undefined}
        onChange={(event) => {
          const files = [...(event.target.files ?? [])];
          void (isFolder ? filesOfChosen(files).then(onFolder) : takeFiles(files));
          event.target.value = "";
        }}
      />
    </>
  );
}
