// Prints the sessions of connect-redis as an export, and changes nothing in Redis. Install ioredis first.
//
//   node redis-sessions.mjs redis://127.0.0.1:6379 [PREFIX] | gossip store import sessions

import { once } from "node:events";
import { Redis } from "ioredis";

const [url, prefix = "sess:"] = process.argv.slice(2);
const redis = new Redis(url);
const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
let count = 0;

print({ format: "gossip-store", version: 1 }); // the import fails unless the last line follows
for await (const keys of redis.scanStream({ match: `${prefix}*`, count: 1000 })) {
  await Promise.all(
    keys.map(async (key) => {
      const [[text], ttlMs] = await Promise.all([redis.mget(key), redis.pttl(key)]);
      if (!text?.startsWith("{")) return; // it has just ended, or is no session
      const expiresAt = ttlMs === -1 ? undefined : Date.now() + ttlMs;
      print({ key: key.slice(prefix.length), value: JSON.parse(text), expiresAt });
      count += 1;
    }),
  );
  if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
}
redis.disconnect();
if (count === 0) throw new Error(`no session begins with ${prefix}: give the prefix after the URL`);
print({ end: true, keys: count });
