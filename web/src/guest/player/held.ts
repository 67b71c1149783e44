// The marks and the notice for the held frames of a sequence. Loaded only for sequences.

export { heldNotice } from "../../playback/sequence/held";
export { HeldMarks } from "../../playback/sequence/HeldMarks";
