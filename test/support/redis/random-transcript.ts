// A fixed sequence of random commands, with a checksum of Redis's replies to each step. It lets the quick tests compare
// every command without a Redis server. After a change of the templates, record it again:
//   npx vitest run test/engines/redis-transcripts.test.ts -u

import { createHash } from "node:crypto";
import { fileURLToPath } from "node:url";
import { CommandMaker } from "../../engines/support/redis-commands.js";
import { seededRandom } from "../seeded-random.js";
import { answered, isAboutLifetimes } from "./comparable-replies.js";

export const CHECKSUMS_FILE = fileURLToPath(new URL("random-transcript.txt", import.meta.url));
const STEPS = 12_000;

/** Sends each step through `pipeline`, the second half in RESP3. Returns the steps with their replies and checksums. */
export async function runSteps(pipeline) {
  const maker = new CommandMaker(seededRandom(1));
  const steps = [];
  while (steps.length < STEPS) {
    if (steps.length === STEPS / 2) await pipeline([["HELLO", "3"]]);
    const commands = maker.step().filter((words) => !comparesLifetimes(words));
    const replies = [...answered(commands, await pipeline(commands))].map(withoutLifetime);
    const checksum = createHash("sha256").update(JSON.stringify(replies)).digest("base64url");
    steps.push({ replies, checksum: checksum.slice(0, 2) });
  }
  return steps;
}

/** Whether an absolute lifetime is longer than a relative one depends on the date. */
function comparesLifetimes(words) {
  const text = words.join(" ");
  return /expire/i.test(text) && /\b(gt|lt)\b/i.test(text);
}

function withoutLifetime([words, reply]) {
  const hide = (item) => (/^:\d/.test(item) ? ":lifetime" : item);
  return [words, isAboutLifetimes(words) ? [reply].flat().map(hide) : reply];
}
