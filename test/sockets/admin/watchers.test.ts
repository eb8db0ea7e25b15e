// Tests admin clients that watch a stream and misbehave: they read slowly, disconnect, reconnect, or are too many. Such
// a client may occupy one of the `maxWatchers` slots, but must use no other resources of the peer.

import { randomBytes } from "node:crypto";
import { defaultMaxListeners } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Code, ConnectError } from "@connectrpc/connect";
import type { Peer } from "gossip";
import type { Admin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import {
  EventType,
  type WatchMembersResponse,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { eventually } from "../../support/eventually.js";
import { clientOf, firstOf, rename, startAgent } from "./clients.js";

/**
 * Metadata that makes each info update so large that the operating system's socket buffers hold at most a few hundred
 * updates. The text is random, so that response compression cannot shrink it much.
 */
const FILLER = randomBytes(45_000).toString("base64");
const UPDATES = 500;

test("an admin client that pauses reading /v1/members/watch later receives the latest state, not every intermediate state", {
  tags: "slow",
}, async () => {
  const { peer, admin } = await startAgent();
  const watcher = await openWithoutReading(admin, "/v1/members/watch");
  await update(peer);
  const last = `update ${UPDATES - 1}`;
  const lines = await readUntil(watcher, (line) => line.includes(last));
  expect(lines.length).toBeLessThan(UPDATES / 2);
});

test("an admin client that pauses reading /v1/events later receives the number of events that it missed", {
  tags: "slow",
}, async () => {
  const { peer, admin } = await startAgent({}, { limits: { maxLoggedEvents: 10 } });
  const watcher = await openWithoutReading(admin, "/v1/events");
  await update(peer);
  const last = `update ${UPDATES - 1}`;
  const lines = await readUntil(watcher, (line) => line.includes(last));
  const events = lines.map((line) => (JSON.parse(line) as { event: { dropped?: number } }).event);
  const dropped = events.reduce((sum, event) => sum + (event.dropped ?? 0), 0);
  const told = events.filter((event) => event.dropped === undefined).length;
  expect(dropped).toBeGreaterThan(0);
  expect(dropped + told).toBe(UPDATES);
});

test("an admin client that pauses reading WatchMembers over gRPC skips intermediate states when it resumes", {
  tags: "slow",
}, async () => {
  const { peer, admin } = await startAgent();
  const stream = clientOf(admin).watchMembers({})[Symbol.asyncIterator]();
  await stream.next();
  await update(peer);
  let told = 0;
  for (let next = await stream.next(); next.done !== true; next = await stream.next()) {
    told += 1;
    if (nameIn(next.value) === `update ${UPDATES - 1}`) break;
  }
  expect(told).toBeLessThan(UPDATES / 2);
  await stream.return?.();
});

test("an admin client that disconnects from a stream frees its slot under maxWatchers, even if it had stopped reading", {
  tags: "slow",
}, async () => {
  const { peer, admin } = await startAgent({}, { limits: { maxWatchers: 1 } });
  const gone = await openWithoutReading(admin, "/v1/members/watch");
  await update(peer);
  const client = clientOf(admin);
  const refused = await firstOf((options) => client.watchEvents({ latest: 1 }, options)).catch(
    ConnectError.from,
  );
  expect(refused).toMatchObject({ code: Code.ResourceExhausted });
  expect((await fetch(`${admin.url}/v1/events`)).status).toBe(429);
  gone.destroy();
  await eventually(() => firstOf((options) => client.watchEvents({ latest: 1 }, options)));
});

test.each(["", "nonsense", "abc.1", "9".repeat(100)])(
  "the admin method WatchMembers starts with a full snapshot for the empty or unknown cursor %j",
  async (cursor) => {
    const { admin } = await startAgent();
    const first = await firstOf((options) => clientOf(admin).watchMembers({ cursor }, options));
    expect(first.kind.case).toBe("snapshot");
  },
);

test("the admin method WatchEvents, resumed from a cursor, sends the missed events or a count of those that were dropped", async () => {
  const { peer, admin } = await startAgent({}, { limits: { maxLoggedEvents: 2 } });
  const client = clientOf(admin);
  await rename(peer, admin, "a");
  const { cursor } = await firstOf((options) => client.watchEvents({ latest: 1 }, options));
  await rename(peer, admin, "b");
  const next = await firstOf((options) => client.watchEvents({ cursor }, options));
  expect(next.event?.member?.info?.name).toBe("b");
  for (const name of ["c", "d", "e", "f"]) await rename(peer, admin, name);
  const late = await firstOf((options) => client.watchEvents({ cursor }, options));
  expect(late.event?.type).toBe(EventType.DROPPED);
  expect(late.event?.dropped).toBeGreaterThan(0);
  const foreign = await firstOf((options) => client.watchEvents({ cursor: "abc.1" }, options));
  expect(foreign.event).toMatchObject({ type: EventType.DROPPED, dropped: 0 });
});

test("many concurrent WatchMembers streams do not trigger Node's warning about a listener leak", async () => {
  const warnings: string[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning.message);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  const { admin } = await startAgent();
  const client = clientOf(admin);
  const watchers = Array.from({ length: defaultMaxListeners + 1 }, () =>
    client.watchMembers({})[Symbol.asyncIterator](),
  );
  await Promise.all(watchers.map((watcher) => watcher.next()));
  expect(warnings).toEqual([]);
  await Promise.all(watchers.map((watcher) => watcher.return?.()));
});

async function update(peer: Peer): Promise<void> {
  for (let index = 0; index < UPDATES; index += 1) {
    peer.updateInfo({ name: `update ${index}`, metadata: { filler: FILLER } });
    await nextTurn();
  }
}

function nameIn({ kind }: WatchMembersResponse): string | undefined {
  return kind.value?.members[0]?.info?.name;
}

/** Opens a stream, and resolves when its headers have arrived, without reading the body. */
function openWithoutReading({ url }: Admin, path: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = get(url + path, { agent: false }, (response) => {
      response.on("error", () => {});
      resolve(response);
    });
    request.once("error", reject);
    onTestFinished(() => {
      request.destroy();
    });
  });
}

/** Reads lines until one satisfies `isLast`, and returns all lines read. */
async function readUntil(
  response: IncomingMessage,
  isLast: (line: string) => boolean,
): Promise<string[]> {
  const lines: string[] = [];
  let rest = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const parts = (rest + String(chunk)).split("\n");
    rest = parts.pop() ?? "";
    lines.push(...parts);
    if (parts.some(isLast)) return lines;
  }
  throw new Error("the stream ended before");
}
