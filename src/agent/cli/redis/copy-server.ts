// `gossip redis copy`: walks through the source's databases, and reports what it could not copy.

import { GossipError, printable, thrownText } from "gossip/internal/peer.js";
import { SeenKeys } from "gossip/internal/redis-keys.js";
import { CommandFailed } from "../common/command-failed.js";
import { usage } from "../common/usage.js";
import { startProgress } from "../output/progress.js";
import { clientOf, connect, databasesOf, extrasOf, hasCommand, nameOf } from "./connections.js";
import { copyKeys, type Outcome } from "./copy-keys.js";
import type { Route } from "./copy-strings.js";

const KEYS_AT_ONCE = 1_000;
/** While one page is written, the next ones are read. */
const PAGES_AT_ONCE = 3;
const REPEAT = "repeat the copy with --overwrite";

export async function copyServer(
  fromUrl: string,
  toUrl: string,
  overwrites: boolean,
): Promise<void> {
  const [from, to] = [clientOf(fromUrl, "source"), clientOf(toUrl, "target")];
  try {
    await connect(from, "source");
    await connect(to, "target");
    const route = { from, to, overwrites, hasFieldLifetimes: await hasCommand(from, "HPTTL") };
    const before = await countsOf(route);
    await refuseOneServer(route);
    const { copied, left } = await copyDatabases(route);
    const after = await countsOf(route);
    if (after.writes > before.writes)
      console.error(
        `gossip: the source was written during the copy: stop its writers, and ${REPEAT}`,
      );
    const extras = await extrasOf(from);
    for (const extra of extras) console.log(`left behind: ${extra}`);
    conclude(copied, left + extras.length, after.evictions - before.evictions);
  } catch (cause) {
    if (cause instanceof CommandFailed || cause instanceof GossipError) throw cause;
    const message = `the copy stopped (${printable(thrownText(cause))}), and a key may be incomplete: ${REPEAT}`;
    throw new CommandFailed(message, { cause });
  } finally {
    from.disconnect();
    to.disconnect();
  }
}

/**
 * Throws if the source and the target share their keys, as two agents of one cluster do. The copy would then delete
 * each collection before reading it.
 */
async function refuseOneServer({ from, to }: Route): Promise<void> {
  const probe = `gossip-copy-${crypto.randomUUID()}`;
  await to.set(probe, "", "EX", 60);
  const isShared = (await from.get(probe)) !== null;
  await to.del(probe);
  if (isShared) throw usage("the source and the target share their keys: name two servers");
}

/** Returns the writes that the source has run, and the keys that the target has evicted. Hosts may hide these figures. */
async function countsOf({ from, to }: Route): Promise<{ writes: number; evictions: number }> {
  const [calls, stats] = await Promise.all([from.info("commandstats"), to.info("stats")]);
  const names = await from.call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write").catch(() => []);
  const writes = [...calls.matchAll(/^cmdstat_(.+?):calls=(\d+)/gm)]
    .filter(([, name = ""]) => (names as string[]).includes(name))
    .reduce((sum, [, , count]) => sum + Number(count), 0);
  return { writes, evictions: Number(/^evicted_keys:(\d+)/m.exec(stats)?.[1] ?? 0) };
}

async function copyDatabases(route: Route): Promise<{ copied: number; left: number }> {
  const databases = await databasesOf(route.from);
  const total = databases.reduce((sum, { keys }) => sum + keys, 0);
  const progress = startProgress("keys:");
  let [copied, left] = [0, 0];
  try {
    for (const { index: database, keys: count } of databases) {
      const seen = new SeenKeys(count);
      await route.from.select(database);
      const copy = await route.to.select(database).then(() => copyKeys, leavingAll);
      const outcomes: AsyncIterable<Outcome> = route.from
        .scanBufferStream({ count: KEYS_AT_ONCE })
        .map((keys: Buffer[]) => keys.filter((key) => seen.add(key)))
        .map((keys: Buffer[]) => copy(route, keys), { concurrency: PAGES_AT_ONCE });
      for await (const { copiedCount, failures } of outcomes) {
        for (const { key, reason } of failures)
          progress.print(
            `left behind in database ${database}: ${nameOf(key)}: ${printable(reason)}`,
          );
        copied += copiedCount;
        left += failures.length;
        progress.update(copied + left, Math.max(total, copied + left));
      }
    }
  } finally {
    progress.stop();
  }
  return { copied, left };
}

/** Stands in for `copyKeys` if the target lacks a database. */
function leavingAll(error: unknown): typeof copyKeys {
  const reason = thrownText(error);
  return async (_, keys) => ({ copiedCount: 0, failures: keys.map((key) => ({ key, reason })) });
}

function conclude(copied: number, left: number, evicted: number): void {
  const summary = [`copied ${copied} ${copied === 1 ? "key" : "keys"}`];
  if (left > 0) summary.push(`and left ${left} behind`);
  if (evicted > 0)
    summary.push(`but the target has evicted ${evicted} keys: give it more memory, and ${REPEAT}`);
  if (summary.length > 1) throw new CommandFailed(summary.join(", "));
  console.log(summary[0]);
}
