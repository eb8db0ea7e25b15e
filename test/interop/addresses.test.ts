// Tests legacy peers that are known by several addresses, and the forwarding of unknown fields in their records.

import { beforeEach, expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { allowNoKeys } from "../support/no-keys.js";
import { forEachFailureDetection, namesSeenBy, startPeer } from "../support/peers.js";
import { testEach } from "../support/test-sets.js";
import { MixedCluster } from "./mixed-cluster.js";
import { OriginalPeer } from "./original-peer.js";

beforeEach(allowNoKeys);

forEachFailureDetection(() => {
  testEach({ quick: [["localhost", "127.0.0.1:0"]], slow: [["127.0.0.1", "[::]:0"]] })(
    "a legacy peer is listed only once when it is dialled as %s but listens on %s",
    async (host, listen) => {
      const cluster = new MixedCluster();
      const original = await cluster.startOriginal({ name: "original", listen });
      const port = original.addr.split(":").at(-1);
      const seeds = [`${host}:${port}`];
      // Give the legacy peer its own alternative address as a seed, so that it lists itself under both addresses.
      await original.addSeed(`${host}:${port}`);
      expect(original.getMembers().size).toBe(2);
      const first = await startPeer({ name: "first", seeds });
      const second = await startPeer({ name: "second", seeds: [first.address] });
      const expected = {
        [original.addr]: "original",
        [first.address]: "first",
        [second.address]: "second",
      };
      const expectAll = () => {
        for (const peer of [first, second]) expect(namesSeenBy(peer)).toEqual(expected);
      };
      await eventually(expectAll);
      await cluster.untilExchanges(20);
      expectAll();
    },
  );

  test("`explain` shows that a crashed legacy peer was declared failed", async () => {
    const cluster = await MixedCluster.start({ originals: 1, ours: 2 });
    const original = cluster.original(0);
    await cluster.kill(original);
    await cluster.untilOursSeeAll();
    for (const peer of cluster.ours) {
      const steps = peer.explain(original.addr);
      expect(steps.map(({ type }) => type)).toContain("declared-failed");
    }
  });

  test("unknown protobuf fields in a legacy peer's member record are forwarded unchanged to another legacy peer", async () => {
    const unknown = Uint8Array.of(0x4a, 3, 1, 2, 3);
    const heard: Uint8Array[] = [];
    const cluster = new MixedCluster();
    const from = await OriginalPeer.start({ name: "from", unknown });
    const ours = await cluster.startOurs({ name: "ours", seeds: [from.addr] });
    await eventually(() => expect(namesSeenBy(ours)[from.addr]).toBe("from"));
    await cluster.startOriginal({
      name: "to",
      seeds: [ours.address],
      observe: (seen) => {
        if (seen.kind !== "record" || seen.fromOriginal || seen.record.addr !== from.addr) return;
        heard.push(seen.record.unknown);
      },
    });
    await eventually(() => expect(heard.length).toBeGreaterThan(0));
    expect(heard.every((bytes) => Buffer.from(unknown).equals(bytes))).toBe(true);
    await from.stop();
  });
});

test("a legacy-only peer logs one warning about metadata that it cannot send, and clears that warning from health() when the metadata is removed", async () => {
  const warnings: string[] = [];
  const logger = {
    debug: () => {},
    info: () => {},
    warn: (_: object, message: string) => void warnings.push(message),
    error: () => {},
  };
  const peer = await startPeer({ logger, failureDetection: "immediate" });
  expect(warnings).toEqual([]);
  peer.updateInfo({ name: "", metadata: { role: "api" } });
  peer.updateInfo({ name: "", metadata: { role: "web" } });
  expect(warnings).toEqual([expect.stringContaining("metadata")]);
  expect(peer.health().warnings).toEqual(warnings);
  peer.updateInfo({ name: "" });
  expect(peer.health().warnings).toBeUndefined();
});
