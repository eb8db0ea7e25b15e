// `gossip map get|set|delete|list|watch` and `gossip presence`.

import { durationFromMs } from "@bufbuild/protobuf/wkt";
import { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { StateEntry, Value } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand, follow } from "../client/admin-client.js";
import { parseCount, parseLifetime } from "../common/arguments.js";
import {
  addValueArguments,
  requiredValue,
  type ValueFlags,
  warnIfBytes,
} from "../common/given-value.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { printAnswer, streamPrinter } from "../output/answer-output.js";
import { formatDuration, spanMs } from "../output/output.js";
import { plainTable } from "../output/table.js";
import { valueText } from "./request.js";

interface StateFlags extends ClientFlags, ValueFlags {
  readonly expireAfter?: number;
  readonly prefix?: string;
  readonly seenByAll?: true;
  readonly count?: number;
}

const PREFIX = ["--prefix <text>", "only the keys that begin with this text"] as const;
const SEEN = ["--seen-by-all", "wait until every live member has the write"] as const;

export function mapCommand(): Command {
  const get = subcommand("get", "print the value of a key", "gossip map get flags checkout")
    .argument("<key>", "the key")
    .action(getKey);
  const set = subcommand("set", "set a key", "gossip map set flags checkout true --seen-by-all");
  addValueArguments(set.argument("<key>", "the key").option(...SEEN)).action(setKey);
  const remove = subcommand("delete", "delete a key", "gossip map delete flags checkout")
    .argument("<key>", "the key")
    .option(...SEEN)
    .action(deleteKey);
  const list = subcommand("list", "list a map's keys, or all maps", "gossip map list flags")
    .option(...PREFIX)
    .action(listMap);
  const watch = subcommand(
    "watch",
    "print a map's keys, then each change",
    "gossip map watch flags",
  )
    .option(...PREFIX)
    .option("--count <n>", "exit after this many lines", parseCount)
    .action(watchMap);
  const command = new Command("map").description("read and change the maps that all members share");
  for (const each of [get, set, remove, list, watch]) command.addCommand(each);
  return addHelp(command, {
    examples: [
      ["gossip map set flags checkout true", "JSON, for every member"],
      ["gossip map list", "all maps"],
    ],
    text: "Of concurrent writes to one key, only one is kept.",
  });
}

export function presenceCommand(): Command {
  const command = clientCommand("presence")
    .description("list the entries of a presence set, or all sets")
    .argument("[name]", "the set's name")
    .option(...PREFIX)
    .action(listPresence);
  return addHelp(command, {
    examples: [["gossip presence online", "who is connected where"]],
  });
}

function subcommand(name: string, description: string, example: string): Command {
  const command = clientCommand(name)
    .description(description)
    .argument(name === "list" ? "[map]" : "<map>", "the map's name")
    .option(
      "--expire-after <duration>",
      "the lifetime of the map's keys, or 0ms for none; by default that of the existing map",
      parseLifetime,
    );
  return addHelp(command, { examples: [[example, description]] });
}

function mapOf(map: string, { expireAfter }: StateFlags) {
  return { map, expireAfter: expireAfter === undefined ? undefined : durationFromMs(expireAfter) };
}

async function getKey(map: string, key: string, flags: StateFlags): Promise<void> {
  const request = { ...mapOf(map, flags), key };
  const answer = await ask(flags, (client, options) => client.getMapEntry(request, options));
  printAnswer("map get", answer, flags, () => console.log(textOf(answer.value)));
}

async function setKey(
  map: string,
  key: string,
  text: string | undefined,
  flags: StateFlags,
): Promise<void> {
  const value = await requiredValue(text, flags);
  const request = { ...mapOf(map, flags), key, value, seenByAll: flags.seenByAll === true };
  const answer = await ask(flags, (client, options) => client.setMapEntry(request, options));
  printAnswer("map set", answer, flags, () => {});
  warnIfBytes(value, flags);
}

async function deleteKey(map: string, key: string, flags: StateFlags): Promise<void> {
  const request = { ...mapOf(map, flags), key, seenByAll: flags.seenByAll === true };
  const answer = await ask(flags, (client, options) => client.deleteMapEntry(request, options));
  printAnswer("map delete", answer, flags, () => {});
}

async function listMap(map: string | undefined, flags: StateFlags): Promise<void> {
  if (map === undefined) return await listNames("maps", flags);
  const request = { ...mapOf(map, flags), prefix: flags.prefix ?? "" };
  const answer = await allPages((after) =>
    ask(flags, (client, options) => client.listMapEntries({ ...request, after }, options)),
  );
  printAnswer("map list", answer, flags, () => {
    const rows = answer.entries.map(({ key, value }) => [printable(key), textOf(value)]);
    console.log(plainTable(["KEY", "VALUE"], rows, flags));
  });
}

async function listPresence(name: string | undefined, flags: StateFlags): Promise<void> {
  if (name === undefined) return await listNames("presence", flags);
  const request = { name, prefix: flags.prefix ?? "" };
  const answer = await allPages((after) =>
    ask(flags, (client, options) => client.listPresence({ ...request, after }, options)),
  );
  printAnswer("presence", answer, flags, () => {
    const rows = answer.entries.map(({ key, member, value }) => [
      printable(key),
      printable(member),
      textOf(value),
    ]);
    console.log(plainTable(["KEY", "MEMBER", "VALUE"], rows, flags));
  });
}

async function listNames(kind: "maps" | "presence", flags: StateFlags): Promise<void> {
  const answer = await ask(flags, (client, options) => client.listState({}, options));
  const head =
    kind === "maps" ? ["NAME", "KEYS", "DELETED", "BYTES", "LIFETIME"] : ["NAME", "KEYS"];
  printAnswer(kind === "maps" ? "map list names" : "presence names", answer, flags, () => {
    const rows = answer[kind].map(({ name, size, tombstones, bytes, expireAfter }) => {
      const lifetime = expireAfter === undefined ? "-" : formatDuration(spanMs(expireAfter));
      return [printable(name), size, tombstones, bytes, lifetime].slice(0, head.length).map(String);
    });
    console.log(plainTable(head, rows, flags));
  });
}

async function watchMap(map: string, flags: StateFlags): Promise<void> {
  endOnSignal();
  const print = streamPrinter("map watch", flags);
  const request = { ...mapOf(map, flags), prefix: flags.prefix ?? "" };
  let left = flags.count ?? Number.POSITIVE_INFINITY;
  for await (const change of follow(flags, (client, options) =>
    client.watchMap(request, options),
  )) {
    const text = change.deleted ? "(deleted)" : textOf(change.value);
    print(change, () => console.log(`${printable(change.key)}  ${text}`));
    left -= 1;
    if (left <= 0) return;
  }
}

async function allPages<Page extends { entries: StateEntry[]; next: string }>(
  pageAfter: (key: string) => Promise<Page>,
): Promise<Page> {
  const all = await pageAfter("");
  while (all.next !== "") {
    const { entries, next } = await pageAfter(all.next);
    Object.assign(all, { entries: all.entries.concat(entries), next });
  }
  return all;
}

export function textOf(value: Value | undefined): string {
  return value === undefined ? "" : printable(valueText(value));
}
