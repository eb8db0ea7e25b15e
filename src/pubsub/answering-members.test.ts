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
  ["is silent", 200, [OTHER, SILENT], {}],
  ["is only behind", 5_000, [HEARD], {}],
  ["is blocked", 200, [{ ...HEARD, address: "blocked" }], {}],
  ["is far", 600, [FAR], {}],
  ["is far and has missed a probe", 200, [{ ...FAR, isLatestProbeTimely: false }], {}],
  ["has no link, beside a far one", 600, [OTHER], {}],
  ["may be behind a far one", 600, [OTHER, SILENT], { size: FULL_MESH_MEMBERS }],
  ["is silent after a join of 120 ms", 300, [], { joinMs: 120 }],
])(
  "waits for the acknowledgement of a member that %s for %i ms",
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

test("leaves no timer running after all members have acknowledged", async () => {
  const peer = new ScriptedPeer();
  await confirmedByAnswering(peer.context);
  expect(peer.registry.confirmed.mock.lastCall[1].isJoined()).toBe(true);
  expect(peer.environment.hasTimers).toBe(false);
});
