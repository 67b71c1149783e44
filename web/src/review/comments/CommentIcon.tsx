// Icons that only comments use, on the same canvas as those in `ui/Icon.tsx`.

const PATHS = {
  draw: "M3 11.5C6 7 9.5 3.5 10.5 4.5s-5 9-3.5 10.5 6-6.5 7.5-5.5-2 5-.5 6c.8.5 2-.3 3-1.5",
  eyeOff:
    "M6 6.2C3.8 7.7 2.5 10 2.5 10s2.8 5 7.5 5c1.5 0 2.9-.5 4-1.2M9 5h1c4.7 0 7.5 5 7.5 5s-.5.9-1.4 2M3.5 3.5l13 13",
  reply: "M8 4.5 3.5 9 8 13.5M3.5 9H11a5.5 5.5 0 0 1 5.5 5.5v1",
} as const;

export function CommentIcon({ name }: { name: keyof typeof PATHS }) {
  return (
    <svg className="icon" viewBox="0 0 20 20" aria-hidden="true" focusable="false">
      <path d={PATHS[name]} />
    </svg>
  );
}
