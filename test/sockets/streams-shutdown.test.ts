// Tests how a shutdown treats running streams.

import { shutDown } from "gossip/http";
import { resumableStreams } from "gossip/streams";
import { expect, test, vi } from "vitest";
import { readAll } from "../simulated/streams/cluster.js";
import { eventually } from "../support/eventually.js";
import { startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

/** Starts two peers, and a stream at the first that the test feeds. */
async function start() {
  const logger = new RecordingLogger();
  const first = await startPeer({ logger });
  const peers = [first, await startPeer({ seeds: [first.address] })];
  const all = peers.map((peer) => resumableStreams(peer));
  await Promise.all(all.map((streams) => streams.ready()));
  const { readable, writable } = new TransformStream();
  await all[0].start("a", () => readable);
  const writer = writable.getWriter();
  await writer.write("one");
  return { peers, all, writer, logger };
}

test.each([
  ["producer", 0],
  ["reader", 1],
])("a shutdown waits for a stream's %s", async (_, index) => {
  const { peers, all, writer } = await start();
  // The consumer is slow: it begins to read only when the shutdown has waited for a while.
  const stream = await all[1].read("a");
  const onShutdown = vi.fn();
  using timers = vi.spyOn(peers[index].environment, "setTimer");
  const ended = shutDown(peers[index], { noticeMs: 0, onShutdown });
  // The shutdown looks at the streams every 50 ms.
  await eventually(() =>
    expect(timers.mock.calls.filter(([, ms]) => ms === 50).length).toBeGreaterThan(10),
  );
  expect(onShutdown).not.toHaveBeenCalled();
  const read = readAll(stream);
  await writer.write("two");
  await writer.close();
  await ended;
  expect(await read).toEqual({ chunks: ["one", "two"] });
});

test("at its deadline a shutdown cuts a stream, keeps the chunks so far, and warns", async () => {
  const { peers, all, logger } = await start();
  await shutDown(peers[0], { noticeMs: 0, timeoutMs: 500 });
  const failure = expect.stringContaining("REQUEST_FAILED member-left");
  expect(await readAll(all[1].read("a"))).toEqual({ chunks: ["one"], failure });
  expect(logger.messages.join()).toContain("has cut 1 running stream: raise timeoutMs");
});
