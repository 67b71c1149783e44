// Pure: the name under which a user or group is shown.

export interface Named {
  name: string;
  full_name?: string;
}

export const displayName = ({ name, full_name }: Named) => full_name || name;
