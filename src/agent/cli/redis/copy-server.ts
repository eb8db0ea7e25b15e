// `gossip redis copy`: walks through the source's databases, and reports what it could not copy.

import { GossipError, printable, thrownText } from "gossip/internal/peer.js";
import { Redis } from "ioredis";
import { CommandFailed } from "../common/command-failed.js";
import { usage } from "../common/usage.js";
import { startProgress } from "../output/progress.js";
import { copyKeys, type Outcome } from "./copy-keys.js";
import type { Route } from "./copy-strings.js";

const KEYS_AT_ONCE = 1_000;
/** While one page is written, the next ones are read. */
const PAGES_AT_ONCE = 3;
const COMMAND_TIMEOUT_MS = 60_000;

export async function copyServer(
  fromUrl: string,
  toUrl: string,
  overwrites: boolean,
): Promise<void> {
  const route = { from: clientOf(fromUrl, "source"), to: clientOf(toUrl, "target"), overwrites };
  try {
    await connect(route.from, "source");
    await connect(route.to, "target");
    await refuseOneServer(route);
    await copyDatabases(route);
  } catch (cause) {
    if (cause instanceof CommandFailed || cause instanceof GossipError) throw cause;
    throw new CommandFailed(`the copy stopped: ${printable(thrownText(cause))}`, { cause });
  } finally {
    route.from.disconnect();
    route.to.disconnect();
  }
}

/** No message repeats the URL, because it may contain a password. */
function clientOf(url: string, role: string): Redis {
  if (!/^rediss?:\/\//.test(url) || !URL.canParse(url))
    throw usage(`the ${role} must be a URL, like redis://:password@host:6379`);
  if (!/^\/?0?$/.test(new URL(url).pathname))
    throw usage(`remove the database from the ${role}'s URL: all databases are copied`);
  return new Redis(url, {
    lazyConnect: true,
    retryStrategy: () => null,
    commandTimeout: COMMAND_TIMEOUT_MS,
    stringNumbers: true,
  });
}

async function connect(client: Redis, role: string): Promise<void> {
  // The rejection says only that the connection is closed. The event has the reason.
  let reason: unknown;
  client.on("error", (error) => {
    reason ??= error;
  });
  await client.connect().catch((cause) => {
    const message = `the ${role} refused the connection (${printable(thrownText(reason ?? cause))}): check its URL`;
    throw new CommandFailed(message, { cause });
  });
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

async function copyDatabases(route: Route): Promise<void> {
  const databases = [...(await route.from.info("keyspace")).matchAll(/^db(\d+):keys=(\d+)/gm)];
  const total = databases.reduce((sum, [, , keys]) => sum + Number(keys), 0);
  const progress = startProgress("keys:");
  let [copied, left] = [0, 0];
  try {
    for (const [, database = ""] of databases) {
      await Promise.all([route.from.select(database), route.to.select(database)]);
      const outcomes: AsyncIterable<Outcome> = route.from
        .scanBufferStream({ count: KEYS_AT_ONCE })
        .map((keys: Buffer[]) => copyKeys(route, keys), { concurrency: PAGES_AT_ONCE });
      for await (const { copiedCount, failures } of outcomes) {
        for (const { key, reason } of failures)
          progress.print(printable(`left behind in database ${database}: ${key}: ${reason}`));
        copied += copiedCount;
        left += failures.length;
        progress.update(copied + left, Math.max(total, copied + left));
      }
    }
  } finally {
    progress.stop();
  }
  const summary = `copied ${copied} ${copied === 1 ? "key" : "keys"}`;
  if (left > 0) throw new CommandFailed(`${summary}, and left ${left} behind`);
  console.log(summary);
}
