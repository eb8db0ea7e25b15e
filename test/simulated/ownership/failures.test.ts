// Shards through crashes, pauses and splits, and the conflicts that follow.

import { describe, expect, test } from "vitest";
import { settle } from "../support/settle.js";
import { startScene, textOf } from "./scene.js";

test.each([
  [undefined, "member-failed"],
  [true, "b"],
])(
  "with idempotent: %s, a request whose holder crashes has the outcome %s",
  async (idempotent, outcome) => {
    const scene = await startScene(3);
    await scene.hold([0, 1]);
    await scene.append(2, "a");
    scene.after(100, () => scene.crash(scene.peer(0)));
    expect(await scene.append(2, "b", { takesMs: 1_000, idempotent })).toBe(outcome);
  },
);

describe("with minMembers", () => {
  test("the minority side of a split keeps its running singleton, but takes over no shard", async () => {
    const scene = await startScene(5, { minMembers: 3 });
    await scene.hold([0, 1]);
    const jobs = [await scene.runJob(1), await scene.runJob(0)];
    await scene.splitOff(1, 2);
    expect(scene.peer(1).peer.members().size).toBe(2);
    expect(await scene.append(1, "a")).toBe("NOT_OWNER");
    expect(jobs.map(({ isRunning }) => isRunning)).toEqual([true, true]);
  });

  test("a shard opens as soon as the cluster has minMembers members", async () => {
    const scene = await startScene(2, { minMembers: 2 });
    await settle(scene, scene.peer(1).peer.leave());
    await scene.hold([0]);
    expect(scene.happened).toEqual([]);
    scene.restart(scene.peer(1));
    expect(await scene.timeUntil("0 opens")).toBeLessThan(1_000);
  });
});

describe("a paused holder", () => {
  async function pauseHolder(options = {}) {
    const scene = await startScene(3);
    await scene.hold([0, 1], options);
    scene.pause(scene.peer(0));
    while (scene.peer(1).peer.members().size === 3) await scene.runForAsync(50);
    return scene;
  }

  test("keeps its shard for a grace period of about 6.5 s after it is declared failed", async () => {
    const scene = await pauseHolder();
    expect(await scene.timeUntil("1 opens")).toBeCloseTo(6_500, -3);
  });

  test("loses its shard without a grace period if the shards have no `close` function", async () => {
    const scene = await pauseHolder({ close: undefined });
    await scene.runForAsync(500);
    expect(scene.happened).toContain("1 opens empty");
  });

  test("loses its shard before the grace period ends if a pending request would otherwise time out", async () => {
    const scene = await pauseHolder();
    await scene.runForAsync(200);
    void scene.send(2, "a", { timeoutMs: 30_000 });
    expect(await scene.append(2, "b", { timeoutMs: 1_000 })).toBe("ab");
  });

  test.each([
    ["pause", "resume"],
    ["sleep", "wake"],
  ])(
    "rechecks its claim after a %s before it runs a handler, and yields to the new holder",
    async (stop, go) => {
      const scene = await startScene(3);
      await scene.hold([0, 1]);
      await scene.append(0, "a");
      scene[stop](scene.peer(0));
      await scene.timeUntil("1 opens");
      await scene.append(1, "b");
      scene[go](scene.peer(0));
      expect(await scene.append(0, "c", { timeoutMs: 30_000 })).toBe("bc");
      expect(scene.happened).toContain("0 closes: conflict");
    },
  );

  test("yields to the new holder even if that holder took over without a majority", async () => {
    const scene = await startScene(2);
    await scene.hold([0, 1]);
    scene.pause(scene.peer(0));
    await scene.timeUntil("1 opens");
    await scene.append(1, "a");
    scene.resume(scene.peer(0));
    await scene.runForAsync(5_000);
    expect(await scene.append(0, "b")).toBe("ab");
  });
});

describe("when a shard was open on both sides of a split", () => {
  /**
   * Splits the cluster so that peer 0 holds the older copy, with the text "old", and peer 1 holds the newer copy, with
   * "new".
   */
  async function twoCopies(peers: number, olderSide: number[], options = {}) {
    const scene = await startScene(peers);
    await scene.hold([0, 1], options);
    await scene.splitOff(...olderSide);
    expect([await scene.append(0, "old"), await scene.append(1, "new")]).toEqual(["old", "new"]);
    return scene;
  }

  async function textAfterHeal(scene) {
    scene.heal();
    await scene.runForAsync(10_000);
    return await scene.append(2, "");
  }

  test.each([
    ["the older copy wins from the larger side", 5, [0, 2, 3], "old"],
    ["the older copy wins between equal sides", 4, [0, 2], "old"],
    ["the newer copy wins from the larger side", 5, [0, 2], "new"],
  ])("%s, and the other copy is reported as STATE_LOST", async (_, peers, olderSide, text) => {
    const scene = await twoCopies(peers, olderSide);
    expect([await textAfterHeal(scene), scene.codes]).toEqual([text, ["STATE_LOST"]]);
    expect(scene.happened).toContain(`${text === "old" ? 1 : 0} closes: conflict`);
  });

  test.each([
    ["older", 4, 0, 2, "old"],
    ["newer", 4, 1, 3, "old"],
    ["majority's", 5, 1, 3, "new"],
  ])(
    "moving the %s copy to another member during the split does not change which copy wins",
    async (_, peers, from, to, text) => {
      const scene = await twoCopies(peers, [0, 2]);
      await scene.hold([to]);
      await settle(scene, scene.sets[from].stop());
      expect(await textAfterHeal(scene)).toBe(text);
    },
  );

  test("`merge` waits for running handlers, and new requests wait for `merge`", async () => {
    const scene = await twoCopies(4, [0, 2], {
      async merge(note, lost) {
        scene.happened.push("merge");
        const text = `${note.text}+${textOf(lost)}`;
        await scene.delay(1_000);
        note.text = text;
      },
    });
    void scene.send(0, "er", { takesMs: 10_000, timeoutMs: 30_000 });
    scene.heal();
    await scene.timeUntil("merge");
    expect([await scene.append(2, "!"), scene.errors]).toEqual(["older+new!", []]);
    expect(scene.happened.filter((line) => line.includes("closes"))).toEqual([
      "1 closes: conflict",
    ]);
  });

  test.each(["returns nothing", "crashes"])(
    "`merge` runs without the lost state if the losing holder %s",
    async (how) => {
      const scene = await twoCopies(4, [0, 2], {
        close() {
          if (how === "crashes") scene.after(500, () => scene.crash(scene.peer(1)));
          return scene.delay(1_000);
        },
        merge: (note, lost) => (note.text += `+${lost}`),
      });
      expect(await textAfterHeal(scene)).toBe("old+undefined");
    },
  );

  test("the losing holder reopens the shard with its own state if the winning holder crashes", async () => {
    const scene = await twoCopies(4, [0, 2], { merge() {} });
    void scene.send(1, "er", { takesMs: 8_000, timeoutMs: 30_000 });
    scene.after(6_000, () => scene.crash(scene.peer(0)));
    expect(await textAfterHeal(scene)).toBe("newer");
  });
});
