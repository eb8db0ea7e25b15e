// A stub `MeshBase` for a peer that speaks only the legacy protocol. It has no links, and no member that accepts
// messages.

import type { MeshBase } from "./mesh.js";

const NO_MEMBERS = new Map<never, never>();
const NO_NEIGHBOURS = new Set<never>();

function ignore(): void {}

export const LEGACY_BASE: MeshBase = {
  refusal:
    'failureDetection "immediate" is the legacy protocol, which has no handlers, topics, maps, presence or shards: remove the option',
  process: 0,
  maxUnsentBytes: 0,
  isAllowed: undefined,
  membership: {
    // The peer's own address is left empty, so that no request is treated as local. A request to this peer itself then
    // fails as unsupported, like any other.
    address: "",
    statusOf: () => "legacy",
    generation: () => 0,
    generationOf: () => 0,
    endedGenerationOf: () => 0,
    capabilitiesOf: () => 0,
    liveMembers: () => NO_MEMBERS,
    overlay: () => NO_MEMBERS,
    wallMs: (now) => now,
    commonMs: (now) => now,
    neighbours: () => NO_NEIGHBOURS,
  },
  links: {
    isOpen: () => false,
    unsentBytes: () => 0,
    send: ignore,
    onHeld: ignore,
    checkClock: ignore,
    use: ignore,
    onRejected: ignore,
    close: ignore,
    onSettled: ignore,
  },
};
