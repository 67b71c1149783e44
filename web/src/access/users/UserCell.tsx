// A user's avatar, full name and username.

import type { ReactNode } from "react";
import { Avatar } from "../../ui/Avatar";
import { NameCell } from "../../ui/Table";
import { displayName, type Named } from "./displayName";

export function UserCell({ user, badge }: { user: Named; badge?: ReactNode }) {
  const name = displayName(user);
  return (
    <NameCell image={<Avatar name={name} />} detail={name !== user.name && user.name}>
      {name} {badge}
    </NameCell>
  );
}
