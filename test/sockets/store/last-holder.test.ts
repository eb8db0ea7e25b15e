// Checks the warning that the last holder of a store exits and loses its keys.

import type { Peer } from "gossip";
import { shutDown } from "gossip/http";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { testFolder } from "../../support/folder.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { RecordingLogger } from "../../support/recording-logger.js";

let warnings: string[];
beforeEach(() => {
  warnings = [];
  const emit = vi.spyOn(process, "emitWarning").mockImplementation((warning) => {
    warnings.push(String(warning));
  });
  return () => {
    emit.mockRestore();
    vi.unstubAllEnvs();
  };
});

const ENDS = {
  shutDown: (peer: Peer) => shutDown(peer, { noticeMs: 0 }),
  leave: (peer: Peer) => peer.leave(),
  stop: (peer: Peer) => peer.stop(),
};
const LOSS = expect.stringMatching(
  /sessions.* 25 keys are lost.*dataDir.*agents.*first request.*--import/,
);

async function fill(peer: Peer, options = {}, name = "sessions"): Promise<void> {
  const store = peer.store(name, options);
  await Promise.all(Array.from({ length: 25 }, (_, index) => store.set(`user ${index}`, index)));
}

describe("the last holder of a store", () => {
  test.each([
    ["shutDown", "production", [LOSS]],
    ["leave", "production", [LOSS]],
    ["stop", "production", [LOSS]],
    ["shutDown", undefined, [LOSS]],
    ["leave", undefined, []],
    ["stop", undefined, []],
  ])(
    "a store's last holder without a logger warns of lost keys only if it exits through shutDown() or runs in production (exit through %s(), NODE_ENV: %s)",
    async (end, environment, expected) => {
      vi.stubEnv("NODE_ENV", environment);
      const peer = await startPeer();
      await fill(peer);
      await fill(peer, { whenFull: "evict" }, "cache");
      await peer.store("empty").ready();
      await ENDS[end](peer);
      expect(warnings).toEqual(expected);
    },
  );

  test.each(Object.keys(ENDS))(
    "a store's last holder with a dataDir gives no warning about lost keys at %s()",
    async (end) => {
      vi.stubEnv("NODE_ENV", "production");
      const peer = await startPeer({ dataDir: testFolder() });
      await fill(peer);
      await ENDS[end](peer);
      expect(warnings).toEqual([]);
    },
  );

  test("a store's last holder warns about lost keys through its logger instead of a process warning, if it has a logger", async () => {
    const logger = new RecordingLogger();
    const peer = await startPeer({ logger });
    await fill(peer);
    await ENDS.shutDown(peer);
    expect(logger.messages).toContainEqual(LOSS);
    expect(warnings).toEqual([]);
  });

  test("a store's last holder without a logger warns once at shutdown if no other member can take over its keys, unless the store is an evicting cache", async () => {
    const peer = await startPeer();
    await (await startPeer({ seeds: [peer.address], ownsKeys: "auto" })).ready();
    await fill(peer);
    await fill(peer, { whenFull: "evict" }, "cache");
    await ENDS.shutDown(peer);
    expect(warnings).toEqual([LOSS]);
  });
});

describe("three holders", () => {
  async function startHolders(): Promise<Peer[]> {
    const peers = await startCluster(3);
    await Promise.all(peers.map((peer) => peer.store("sessions").ready()));
    await fill(peers[0]);
    return peers;
  }

  test("three holders of a store that shut down one after another give no warning about lost keys until the last holder exits", {
    tags: "slow",
  }, async () => {
    const [last, ...others] = await startHolders();
    for (const peer of others) await ENDS.shutDown(peer);
    expect(warnings).toEqual([]);
    await ENDS.shutDown(last);
    expect(warnings).toEqual([LOSS]);
  });

  test("when all three holders of a store shut down together, their warnings report at least as many lost keys as the store had", async () => {
    await Promise.all((await startHolders()).map(ENDS.shutDown));
    const counts = warnings.map((warning) => Number(/(\d+) keys? (is|are) lost/.exec(warning)[1]));
    expect(counts.reduce((sum, count) => sum + count, 0)).toBeGreaterThanOrEqual(25);
  });
});
