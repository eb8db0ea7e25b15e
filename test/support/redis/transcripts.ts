// Commands with the replies of Valkey 9, so that the quick tests need no Redis server. Each transcript starts with a new
// connection and no keys. test/engines/redis-transcripts.test.ts checks the replies against a real Valkey.

import { readFileSync } from "node:fs";

const ARROW = " => ";
const TEXT = readFileSync(new URL("transcripts.txt", import.meta.url), "utf8");

/** The title and the lines of each transcript. */
export const TRANSCRIPTS = TEXT.trim()
  .split(/\r?\n\r?\n/)
  .map((section) => section.split(/\r?\n/))
  .map(([heading, ...lines]) => [heading.replace("# ", ""), lines]);

/** Sends the command of each line in turn, and returns the lines with the replies that `call` got. */
export async function replay(lines, call) {
  const replayed = [];
  for (const line of lines) {
    const [command] = line.split(ARROW);
    const words = command.match(/"[^"]*"|\S+/g).map((word) => word.replaceAll('"', ""));
    replayed.push(command + ARROW + textOf(await call(words)));
  }
  return replayed;
}

function textOf(reply) {
  return Array.isArray(reply) ? `[${reply.slice(1).map(textOf).join(" ")}]` : reply;
}
