// Tests shards through crashes, pauses and network splits, and the conflicts that follow when two members held the same
// shard.

import { describe, expect, test } from "vitest";
import { settle } from "../support/settle.js";
import { startScene, textOf } from "./scene.js";

test.each([
  [undefined, "member-failed"],
  [true, "b"],
])(
  'a shard request that appends "b" with idempotent: %s has the outcome %s when the holder crashes while handling it',
  async (idempotent, outcome) => {
    const scene = await startScene(3);
    await scene.hold([0, 1]);
    await scene.append(2, "a");
    scene.after(100, () => scene.crash(scene.peer(0)));
    expect(await scene.append(2, "b", { takesMs: 1_000, idempotent })).toBe(outcome);
  },
);

describe("with minMembers", () => {
  test("with minMembers, a shard stays closed in a cluster that is too small, and opens within a second of the missing member's start", async () => {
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
    await scene.hold([0, 1, 2], options);
    scene.pause(scene.peer(0));
    while (scene.peer(1).peer.members().size === 3) await scene.runForAsync(50);
    return scene;
  }

  test("another member takes over a paused holder's shard about 6.5 s after the holder is declared failed", async () => {
    const scene = await pauseHolder();
    expect(await scene.timeUntil("1 opens")).toBeCloseTo(6_500, -3);
  });

  test("another member takes over a paused holder's shard without a grace period if the shards have no `close` function", async () => {
    const scene = await pauseHolder({ close: undefined });
    await scene.runForAsync(500);
    expect(scene.happened).toContain("1 opens empty");
  });

  test("another member takes over a paused holder's shard before the grace period ends if a pending request would otherwise time out", async () => {
    const scene = await pauseHolder();
    await scene.runForAsync(200);
    void scene.send(2, "a", { timeoutMs: 30_000 });
    expect(await scene.append(2, "b", { timeoutMs: 1_000 })).toBe("ab");
  });

  test.each([
    ["pause", "resume"],
    ["sleep", "wake"],
  ])(
    'a shard holder that lost its shard during a %s closes its copy with the reason "conflict", and sends its next request to the new holder',
    async (stop, go) => {
      const scene = await startScene(3);
      await scene.hold([0, 1, 2]);
      await scene.append(0, "a");
      scene[stop](scene.peer(0));
      await scene.timeUntil("1 opens");
      await scene.append(1, "b");
      scene[go](scene.peer(0));
      expect(await scene.append(0, "c", { timeoutMs: 30_000 })).toBe("bc");
      expect(scene.happened).toContain("0 closes: conflict");
    },
  );

  test("a resumed holder gives up its shard to the member that took over during the pause, even if that member had no majority", async () => {
    const scene = await startScene(2, { whenSplit: "continue" });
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
   * Splits the cluster so that one shard is open on both sides. Peer 0 holds the copy that was opened first, with the
   * text "old". Peer 1 holds the copy that was opened during the split, with "new".
   */
  async function twoCopies(peers: number, olderSide: number[], options = {}) {
    const scene = await startScene(peers, { whenSplit: "continue" });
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
    ["the copy opened first wins if it was on the larger side", 5, [0, 2, 3], "old"],
    ["the copy opened first wins if the sides were equal", 4, [0, 2], "old"],
    ["the copy opened later wins if it was on the larger side", 5, [0, 2], "new"],
  ])(
    "when a shard was open on both sides of a split, %s, and the losing copy is reported as STATE_LOST",
    async (_, peers, olderSide, text) => {
      const scene = await twoCopies(peers, olderSide);
      expect([await textAfterHeal(scene), scene.codes]).toEqual([text, ["STATE_LOST"]]);
      expect(scene.happened).toContain(`${text === "old" ? 1 : 0} closes: conflict`);
    },
  );

  test.each([
    ["older", 4, 0, 2, "old"],
    ["newer", 4, 1, 3, "old"],
    ["majority's", 5, 1, 3, "new"],
  ])(
    "moving the %s copy of a shard during a split does not change which of the two copies wins after the split heals",
    async (_, peers, from, to, text) => {
      const scene = await twoCopies(peers, [0, 2]);
      await scene.hold([to]);
      await settle(scene, scene.sets[from].stop());
      expect(await textAfterHeal(scene)).toBe(text);
    },
  );

  test("a shard's `merge` after a split waits for running handlers, and new requests wait for `merge`", async () => {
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
    "a shard's `merge` after a split receives undefined as the losing state if the losing holder %s in `close`",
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

  test("the losing holder of a shard conflict reopens the shard with its own state if the winning holder crashes", async () => {
    const scene = await twoCopies(4, [0, 2], { merge() {} });
    void scene.send(1, "er", { takesMs: 8_000, timeoutMs: 30_000 });
    scene.after(6_000, () => scene.crash(scene.peer(0)));
    expect(await textAfterHeal(scene)).toBe("newer");
  });
});
