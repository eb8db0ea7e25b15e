// Tests the health warnings, which the doctor shows, about shards and singletons that are open but make no progress.

import { expect, test } from "vitest";
import { fail, startScene } from "./scene.js";

const warningsOf = (scene): string =>
  scene.peers.flatMap(({ peer }) => peer.health().warnings ?? []).join();

test.each([
  ["its caller has given up", [1_000], true],
  ["a request waits behind it", [60_000, 60_000], true],
  ["only its own caller waits", [60_000], false],
])(
  "whether a slow oneAtATime handler is reported as hung when %s (timeouts %j): %s",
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

test.each([2_000, 8_000, 40_000])(
  "a singleton that throws after every %i ms of running causes a health warning wherever it moves, until it stops failing",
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
