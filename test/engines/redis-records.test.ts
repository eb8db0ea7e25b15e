// Generates the table of commands from Valkey's own COMMAND. For a new release of Valkey, write it again:
//   npx vitest run test/engines/redis-records.test.ts -u

import { expect, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { connectTo } from "../support/redis/servers.js";

const OPENING = `// Made from Valkey's COMMAND by test/engines/redis-records.test.ts; never edited by hand.
// biome-ignore-all format: one line for each command

import type { CommandEntry } from "./command-entry.js";

const ENTRIES = {`;
const ENDING = `} satisfies Record<string, CommandEntry>;

export const VALKEY_COMMANDS: Readonly<Record<keyof typeof ENTRIES, CommandEntry>> = ENTRIES;
`;

/** Converts a reply in RESP3 to plain values. */
function plain(reply) {
  if (!Array.isArray(reply)) return reply[0] === ":" ? Number(reply.slice(1)) : reply.slice(1);
  const items = reply.slice(1).map(plain);
  if (reply[0] !== "%") return items;
  return Object.fromEntries(items.flatMap((name, at) => (at % 2 ? [] : [[name, items[at + 1]]])));
}

function lineOf([name, arity, flags, first, last, step, categories, tips, specs]) {
  const stepOf = ({ type, spec }) => ({ type, ...spec });
  const entry = {
    arity,
    flags,
    categories: categories.map((category) => category.slice(1)),
    tips,
    keyRange: [first, last, step],
    keySpecs: specs.map((spec) => ({
      flags: spec.flags,
      begin: stepOf(spec.begin_search),
      find: stepOf(spec.find_keys),
    })),
  };
  return `  "${name}": ${JSON.stringify(entry).replace(/"(\w+)":/g, "$1:")},`;
}

test("the table of commands is that of Valkey", async () => {
  const { server, address } = await startBroker("valkey");
  await using _server = server;
  const [, reply] = await (await connectTo(address)).pipeline(["HELLO 3", "COMMAND"]);
  const lines = plain(reply).flatMap((entry) => [entry, ...entry.at(-1)].map(lineOf));
  await expect([OPENING, ...lines.sort(), ENDING].join("\n")).toMatchFileSnapshot(
    "../../src/redis/core/valkey-commands.gen.ts",
  );
});
