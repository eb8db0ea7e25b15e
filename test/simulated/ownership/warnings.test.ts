// Tests the health warnings about shards and singletons that are open but make no progress. `gossip doctor` shows these
// warnings.

import { expect, test } from "vitest";
import { testEach } from "../../support/test-sets.js";
import { fail, startScene } from "./scene.js";

const warningsOf = (scene): string =>
  scene.peers.flatMap(({ peer }) => peer.health().warnings ?? []).join();

test.each([
  ["is reported as hung if its caller has timed out", [1_000], true],
  ["is reported as hung if another request is queued behind it", [60_000, 60_000], true],
  ["is not reported as hung if only its own caller is waiting", [60_000], false],
])(
  "with the shard option oneAtATime, a slow handler %s (request timeouts %j, health warning: %s)",
  async (_, timeouts, isHung) => {
    const scene = await startScene(2);
    await scene.hold([0], { oneAtATime: "key" });
    for (const timeoutMs of timeouts) void scene.send(1, "a", { takesMs: 15_000, timeoutMs });
    await scene.runForAsync(2_000);
    expect(warningsOf(scene)).toBe("");
    await scene.runForAsync(10_500);
    expect(warningsOf(scene)).toMatch(
      isHung ? /^shards "notes": a handler of shard 0 has hung for 12 s/ : /^$/,
    );
    await scene.runForAsync(5_000);
    expect(warningsOf(scene)).toBe("");
  },
);

testEach({ quick: [40_000], slow: [2_000, 8_000] })(
  "a singleton function that always throws after %i ms keeps a health warning raised in the cluster until the function stops failing",
  async (runMs) => {
    const scene = await startScene(3);
    let isBroken = true;
    for (const index of [0, 1, 2])
      await scene.runJob(index, () => scene.delay(runMs).then(() => isBroken && fail()));
    await scene.runForAsync(1.5 * runMs);
    expect(warningsOf(scene)).toBe("");
    await scene.runForAsync(runMs);
    for (let look = 0; look < 40; look += 1) {
      expect(warningsOf(scene)).toMatch(/^singleton "job": its function has failed .*no database/);
      await scene.runForAsync(5_000);
    }
    isBroken = false;
    await scene.runForAsync(120_000);
    expect(warningsOf(scene)).toBe("");
  },
);
