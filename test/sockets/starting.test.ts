// Tests what `Peer.start` can wait for (its port, its data directory and its seeds), and how the wait is aborted.

import { Peer } from "gossip";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { unusedAddress } from "../support/hosts.js";
import { errorCodeOf, startCluster, startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

test("with listenRetryMs, Peer.start waits until the previous peer releases the port and the data directory", async () => {
  const dataDir = testFolder();
  const before = await startPeer({ dataDir });
  const options = { address: before.address, dataDir };
  expect(await errorCodeOf(startPeer(options))).toBe("DATA_DIR_IN_USE");
  const logger = new RecordingLogger();
  const next = startPeer({ ...options, listenRetryMs: 20_000, logger });
  await eventually(() =>
    expect(logger.lines.map(({ message }) => message)).toContainEqual(
      expect.stringMatching(/^waiting up to 20000 ms: /),
    ),
  );
  await before.stop();
  expect((await next).address).toBe(before.address);
});

test("with waitForSeeds, Peer.start resolves after the peer has joined the cluster", async () => {
  const seed = await unusedAddress();
  const starting = startPeer({ seeds: [seed], waitForSeeds: true });
  const first = await startPeer({ address: seed });
  const peer = await starting;
  expect(peer.health().isJoined).toBe(true);
  expect(peer.members().has(first.address)).toBe(true);
});

test("a seed is still dialled after its addSeed call is aborted", async () => {
  const peer = await startPeer();
  const seed = await unusedAddress();
  const giving = new AbortController();
  const added = peer.addSeed(seed, { signal: giving.signal });
  giving.abort(new Error("no more"));
  await expect(added).rejects.toThrow("no more");
  await startPeer({ address: seed });
  await eventually(() => expect(peer.members().has(seed)).toBe(true));
});

test("a peer resolves the host names of seeds with its lookup option", async () => {
  const first = await startPeer();
  const port = first.address.split(":")[1];
  const asked: string[] = [];
  const lookup = async (name: string): Promise<string[]> => {
    asked.push(name);
    if (name !== "first.example") throw new Error("who is that?");
    return ["127.0.0.1", "nonsense"];
  };
  const peer = await startPeer({ seeds: [`first.example:${port}`], waitForSeeds: true, lookup });
  expect(peer.members().has(first.address)).toBe(true);
  expect(await errorCodeOf(peer.addSeed(`second.example:${port}`))).toBe("SEED_UNREACHABLE");
  expect(new Set(asked)).toEqual(new Set(["first.example", "second.example"]));
});

test("an aborted Peer.start releases its port", async () => {
  const address = await unusedAddress();
  const giving = new AbortController();
  const seeds = [await unusedAddress()];
  const starting = Peer.start({ address, seeds, waitForSeeds: true, signal: giving.signal });
  setImmediate(() => giving.abort(new Error("no more")));
  await expect(starting).rejects.toThrow("no more");
  await expect(Peer.start({ address, signal: giving.signal })).rejects.toThrow("no more");
  expect((await startPeer({ address })).address).toBe(address);
});

test("with a data directory, a cordon persists across restarts until uncordon, unless it was made with untilRestart", async () => {
  const dataDir = testFolder();
  const phaseAfter = async (act: (peer: Peer) => void): Promise<string> => {
    const peer = await startPeer({ dataDir });
    act(peer);
    await peer.stop();
    const next = await startPeer({ dataDir });
    const own = next.members().get(next.address);
    await next.stop();
    return `${own?.phase} ${own?.reason ?? ""}`;
  };
  expect(await phaseAfter((peer) => void peer.cordon("new disks"))).toBe("cordoned new disks");
  const long = "x".repeat(5_000);
  expect(await phaseAfter((peer) => void peer.cordon(long))).toBe(`cordoned ${long.slice(0, 200)}`);
  expect(await phaseAfter((peer) => peer.uncordon())).toBe("ready ");
  expect(await phaseAfter((peer) => void peer.cordon("", { untilRestart: true }))).toBe("ready ");
});

test("peer.update() with seenBy resolves after the requested members have received the update", async () => {
  const [writer, ...others] = await startCluster(4);
  for (const seenBy of ["all", "neighbours", 2] as const) {
    const value = String(seenBy);
    await writer.update({ metadata: { value } }, { seenBy });
    const having = others.filter((peer) => {
      return peer.members().get(writer.address)?.info.metadata?.["value"] === value;
    });
    expect(having.length).toBeGreaterThanOrEqual(seenBy === 2 ? 2 : 3);
  }
  const code = errorCodeOf(writer.update({ name: "x" }, { seenBy: 4, timeoutMs: 200 }));
  expect(await code).toBe("NOT_READY");
  expect(await errorCodeOf(writer.update({}, { seenBy: -1 }))).toBe("INVALID_OPTION");
});

test("peer.update() with seenBy works before the peer has joined, for an update without changes, and for a hundred concurrent updates", async () => {
  const first = await startPeer();
  const second = await startPeer({ seeds: [first.address] });
  const valueAt = () => first.members().get(second.address)?.info.metadata?.["value"];
  for (const value of ["1", "1", "1"]) {
    await second.update({ metadata: { value } }, { seenBy: "all" });
    expect(valueAt()).toBe("1");
  }
  const values = Array.from({ length: 100 }, (_, index) => String(index));
  await Promise.all(values.map((value) => second.update({ metadata: { value } }, { seenBy: 1 })));
  expect(valueAt()).toBe("99");
});

test('peer.update() with seenBy: "all" resolves if the other member leaves, and if the peer is alone', async () => {
  const [writer, other] = await startCluster(2);
  const seen = writer.update({ name: "y" }, { seenBy: "all" });
  await other?.leave();
  await seen;
  await eventually(() => expect(writer.members().size).toBe(1));
  await writer.update({ name: "z" }, { seenBy: "all" });
});
