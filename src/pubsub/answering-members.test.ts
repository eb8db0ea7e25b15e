import { once } from "node:events";
import { expect, test } from "vitest";
import { ScriptedPeer } from "../../test/support/pubsub-peer.js";
import { FULL_MESH_MEMBERS } from "../membership/core/table/rings.js";
import { confirmedByAnswering } from "./answering-members.js";

const SILENT = { address: "a", silentForMs: 150 };
const HEARD = { address: "a", silentForMs: 149 };
const FAR = { ...SILENT, roundTripMs: 100, isLatestProbeTimely: true };
const OTHER = { ...FAR, address: "b", silentForMs: 0 };

test.each([
  ["has gone silent", 200, [OTHER, SILENT], {}],
  ["still sends traffic but has not acknowledged", 5_000, [HEARD], {}],
  ["is reported as blocked", 200, [{ ...HEARD, address: "blocked" }], {}],
  ["is silent on a link with a 100 ms round trip", 600, [FAR], {}],
  [
    "is silent on a link with a 100 ms round trip, and has missed a probe",
    200,
    [{ ...FAR, isLatestProbeTimely: false }],
    {},
  ],
  [
    "has no direct link to the subscriber, and another member's link has a 100 ms round trip",
    600,
    [OTHER],
    {},
  ],
  [
    "is silent, the cluster is too large for a full mesh, and another member's link has a 100 ms round trip",
    600,
    [OTHER, SILENT],
    { size: FULL_MESH_MEMBERS },
  ],
  ["is silent, and the subscriber took 120 ms to join", 300, [], { joinMs: 120 }],
])(
  "if a member %s, a pub/sub subscriber stops waiting for that member's acknowledgement after %i ms",
  async (_, ms, links, { size = 2, joinMs = 0 }) => {
    const peer = Object.assign(new ScriptedPeer(), { links: () => links, members: { size } });
    const { runtime, registry, environment } = peer;
    runtime.join.isLearning = true;
    environment.setTimer(() => Object.assign(runtime.join, { isLearning: false }), joinMs);
    runtime.mesh.context.blocked.add("blocked");
    registry.core.awaited = ["blocked", "a"];
    registry.confirmed = ({ signal }) => once(signal, "abort");
    const endMs = confirmedByAnswering(peer.context).then(() => environment.now());
    expect(await peer.outcomeOf(endMs, 6_000)).toBe(ms);
  },
);

test("the wait for members to acknowledge a pub/sub subscription leaves no timer running after all have acknowledged", async () => {
  const peer = new ScriptedPeer();
  await confirmedByAnswering(peer.context);
  expect(peer.registry.confirmed.mock.lastCall[1].isJoined()).toBe(true);
  expect(peer.environment.hasTimers).toBe(false);
});
