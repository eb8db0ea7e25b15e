// Checks that this checkout has the same defaults as an earlier release: both the exported default values, and the
// defaults that are only visible in behaviour.

import { deepEqual } from "node:assert/strict";
import type { Peer, Subscription } from "gossip";
import type * as Simulation from "gossip/simulator";
import type { BuiltRevision } from "../../scripts/revision.js";
import { checkedSettings, load } from "./build.js";

const BURST = 2_000;
const never = () => new Promise<never>(() => {});

export async function keepDefaults(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  const [before, after] = [await defaultsOf(release), await defaultsOf(build)];
  deepEqual(Object.fromEntries(Object.keys(before).map((key) => [key, after[key]])), before);
}

async function defaultsOf(build: BuiltRevision): Promise<Record<string, unknown>> {
  const { DEFAULT_LIMITS } = await load(build, "gossip");
  const { DEFAULT_ADMIN_LIMITS } = await load(build, "gossip/admin");
  const lists = {
    setting: await checkedSettings(build),
    limit: DEFAULT_LIMITS,
    admin: DEFAULT_ADMIN_LIMITS,
  };
  const listed = Object.entries(lists).flatMap(([kind, list]) =>
    Object.entries(list).map(([key, value]) => [`${kind} ${key}`, value]),
  );
  return {
    ...Object.fromEntries(listed),
    ...(await observed(await load(build, "gossip/simulator"))),
  };
}

/**
 * Measures the defaults that are only visible in behaviour. Makes calls without options in virtual time, and returns
 * the observed timeouts, handler concurrency and message retention.
 */
async function observed({ Simulator }: typeof Simulation): Promise<object> {
  const sim = new Simulator({ seed: 1, peers: 1 });
  const peer: Peer = sim.peer(0).peer;
  const startMs = peer.environment.now();
  const seen: Record<string, unknown> = { owners: peer.owners("key").length };
  const timed =
    (name: string, sinceMs = startMs) =>
    () => {
      seen[name] ??= Math.round((peer.environment.now() - sinceMs) / 1_000);
    };

  let running = 0;
  peer.handle("hang", {}, () => {
    running += 1;
    return never();
  });
  for (let count = 0; count < BURST; count += 1) {
    peer.request(peer.address, "hang").catch(timed("seconds until a request fails"));
  }
  peer.requestAny("hang").catch(timed("seconds until requestAny fails"));
  peer.requestOwner("key", "hang").catch(timed("seconds until requestOwner fails"));
  peer.update({}, { seenBy: 1 }).catch(timed("seconds until an unseen update fails"));
  let onOpenFailed = () => {};
  const open = () => {
    onOpenFailed = timed("seconds until an open fails", peer.environment.now());
    return never();
  };
  peer.shards("hang", { count: 1, open, onError: () => onOpenFailed() });

  const sizes = { small: 1, large: 16_384 };
  for (const [name, size] of Object.entries(sizes)) {
    for (let count = 0; count < 500; count += 1) peer.topic(name).publish(new Uint8Array(size));
  }
  for (const second of [1, 59, 61]) {
    await sim.runForAsync(second * 1_000 - (peer.environment.now() - startMs));
    seen["handlers that run at once"] ??= running;
    for (const name of Object.keys(sizes)) {
      for (const from of [undefined, "retained"]) {
        const key = `${name} messages from ${from ?? "the default"} after ${second} s`;
        void countMessages(peer.topic(name).subscribe({ from }), seen, key);
      }
    }
  }
  await sim.runForAsync(1_000);
  return seen;
}

async function countMessages(
  events: Subscription<unknown>,
  seen: Record<string, unknown>,
  key: string,
) {
  let count = 0;
  seen[key] = count;
  for await (const { type } of events) if (type === "message") seen[key] = ++count;
}
