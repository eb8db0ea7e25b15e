// A program for `gossip run`, which knows nothing of gossip. It prints the signals that it gets. Each line of its input
// is "exit CODE", or a Redis command, whose reply it prints.

import { createInterface } from "node:readline";
import Redis from "ioredis";

const redis = new Redis(process.env.REDIS_URL);
for (const signal of ["SIGINT", "SIGTERM", "SIGQUIT", "SIGHUP", "SIGTSTP", "SIGTTIN", "SIGTTOU"])
  process.on(signal, () => console.log(signal));
console.log("started");
for await (const line of createInterface({ input: process.stdin })) {
  if (line.startsWith("exit")) process.exit(Number(line.slice(5)));
  console.log(await redis.call(...line.split(" ")).then(String, String));
}
// The input closes when the test kills the wrapper.
process.exit();
