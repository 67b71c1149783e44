// A button that opens the browser's picker for files or a folder, and uploads the choice.

import { useRef } from "react";
import { takeFiles } from "./dropped";
import { listChosenFolders } from "./ingest/listing";
import { uploadOptions } from "./project";
import { UPLOAD } from "./strings";
import { uploadListings } from "./summary";

interface PickButtonProps {
  className: string;
  isFolder?: boolean;
}

export function PickButton({ className, isFolder = false }: PickButtonProps) {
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
          if (isFolder) uploadListings(listChosenFolders(files), uploadOptions());
          else void takeFiles(files);
          event.target.value = "";
        }}
      />
    </>
  );
}
