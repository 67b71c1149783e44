// Pure: J, K and L as in edit software. L plays forward and J in reverse, each press at twice the speed; K stops. While
// K is held, L and J play in slow motion.

export interface Shuttle {
  /** Multiple of the normal speed, negative in reverse; 0 without shuttle. */
  speed: number;
  /** Whether K is held. */
  held: boolean;
}

export type ShuttleEvent =
  /** `repeat`: sent by the system while the key is held. */
  | { kind: "press"; direction: 1 | -1; repeat: boolean }
  | { kind: "release" }
  | { kind: "stop" }
  | { kind: "unstop" };

export const STILL: Shuttle = { speed: 0, held: false };
const SPEED_MAX = 8;
const SLOW_MOTION = 0.25;

export function shuttle(state: Shuttle, event: ShuttleEvent): Shuttle {
  const isSlowMotion = state.speed !== 0 && Math.abs(state.speed) < 1;
  switch (event.kind) {
    case "press":
      if (event.repeat) return state;
      if (state.held) return { ...state, speed: event.direction * SLOW_MOTION };
      return { ...state, speed: faster(state.speed, event.direction) };
    case "release":
      return isSlowMotion ? { ...state, speed: 0 } : state;
    case "stop":
      return { speed: 0, held: true };
    case "unstop":
      return { speed: isSlowMotion ? 0 : state.speed, held: false };
  }
}

/** Doubles the speed in the same direction, or reverses it. */
function faster(speed: number, direction: 1 | -1): number {
  if (Math.sign(speed) !== direction) return direction;
  return direction * Math.min(SPEED_MAX, Math.max(1, Math.abs(speed) * 2));
}
