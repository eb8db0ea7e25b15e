// `gossip store get|set|delete|keys|usage|export|import|accept-old`.

import { once } from "node:events";
import { durationFromMs } from "@bufbuild/protobuf/wkt";
import { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { DEFAULT_USAGE_ROWS } from "../../admin/stores/usage-tally.js";
import { ask, type ClientFlags, clientCommand, download } from "../client/admin-client.js";
import { parseLifetime } from "../common/arguments.js";
import {
  addValueArguments,
  requiredValue,
  type ValueFlags,
  warnIfBytes,
} from "../common/given-value.js";
import { addHelp } from "../common/help.js";
import { printAnswer, streamPrinter } from "../output/answer-output.js";
import { startProgress } from "../output/progress.js";
import { textOf } from "./state.js";
import { importStore } from "./store-import.js";
import { parseTop, showUsage } from "./store-usage.js";

interface StoreFlags extends ClientFlags, ValueFlags {
  readonly ttl?: number;
  readonly prefix?: string;
}

/**
 * The default timeout of the `gossip store` commands. It is longer than a store's default timeout, so that a call
 * outlasts a failover.
 */
const TIMEOUT_MS = 20_000;
const KEY = ["<key>", "the key"] as const;
const PREFIX = ["--prefix <text>", "only the keys that begin with this text"] as const;

export function storeCommand(): Command {
  const subcommands = [
    subcommand("get", "print the value of a key", "sessions 4fT9")
      .argument(...KEY)
      .action(getKey),
    addValueArguments(subcommand("set", "set a key", "prices tea 250 --ttl 1h").argument(...KEY))
      .option(
        "--ttl <duration>",
        "the key's lifetime, or 0 for ever; by default the store's",
        parseLifetime,
      )
      .action(setKey),
    subcommand("delete", "delete a key", "sessions 4fT9")
      .argument(...KEY)
      .action(deleteKey),
    subcommand("keys", "list a store's keys, in no order", "rate-limits")
      .option(...PREFIX)
      .action(listKeys),
    subcommand("usage", "show the keys and bytes of each prefix, and the largest entries", "cache")
      .option(...PREFIX)
      .option(
        "--top <count>",
        "how many prefixes and entries to list",
        parseTop,
        DEFAULT_USAGE_ROWS,
      )
      .action(showUsage),
    subcommand(
      "export",
      "write a store to standard output, as lines of JSON",
      "sessions > sessions.jsonl",
    )
      .option(...PREFIX)
      .action(exportStore),
    subcommand("import", "read an export from standard input", "sessions < sessions.jsonl")
      .option("--overwrite", "replace the keys that exist, instead of skipping them")
      .action(importStore),
    subcommand(
      "accept-old",
      "open the shards that have only old copies, as after a restore",
      "sessions",
    ).action(acceptOld),
  ];
  const command = new Command("store").description(
    "read, change, export and import a store's keys",
  );
  for (const each of subcommands) command.addCommand(each);
  return addHelp(command, {
    examples: [
      ["gossip store delete sessions 4fT9", "ends one session"],
      ["gossip store usage cache", "what fills a store"],
      ["gossip store export sessions > sessions.jsonl", "a backup"],
    ],
    text: "The agent needs --admin-stores, but need not hold the store. Even reading counts as an action.",
  });
}

function subcommand(name: string, description: string, example: string): Command {
  const command = clientCommand(name, { timeoutMs: TIMEOUT_MS, hasFormats: name !== "export" })
    .description(description)
    .argument("<store>", "the store's name");
  return addHelp(command, { examples: [[`gossip store ${name} ${example}`, description]] });
}

async function getKey(store: string, key: string, flags: StoreFlags): Promise<void> {
  const answer = await ask(flags, (client, options) =>
    client.getStoreEntry({ store, key }, options),
  );
  printAnswer("store get", answer, flags, () => console.log(textOf(answer.value)));
}

async function setKey(
  store: string,
  key: string,
  text: string | undefined,
  flags: StoreFlags,
): Promise<void> {
  const value = await requiredValue(text, flags);
  const ttl = flags.ttl === undefined ? undefined : durationFromMs(flags.ttl);
  const answer = await ask(flags, (client, options) =>
    client.setStoreEntry({ store, key, value, ttl }, options),
  );
  printAnswer("store set", answer, flags, () => {});
  warnIfBytes(value, flags);
}

async function acceptOld(store: string, flags: StoreFlags): Promise<void> {
  const answer = await ask(flags, (client, options) => client.acceptOldCopies({ store }, options));
  printAnswer("store accept-old", answer, flags, () =>
    console.log(
      ["no shard was closed", "1 shard has opened"][answer.shards] ??
        `${answer.shards} shards have opened`,
    ),
  );
}

async function deleteKey(store: string, key: string, flags: StoreFlags): Promise<void> {
  const answer = await ask(flags, (client, options) =>
    client.deleteStoreEntry({ store, key }, options),
  );
  printAnswer("store delete", answer, flags, () => {
    if (!answer.deleted) console.error(`warning: the store had no key "${printable(key)}"`);
  });
}

async function listKeys(store: string, flags: StoreFlags): Promise<void> {
  const print = streamPrinter("store keys", flags);
  const request = { store, prefix: flags.prefix ?? "" };
  const pages = download(flags, (client, options) => client.listStoreKeys(request, options));
  for await (const { keys } of pages) {
    for (const each of keys) print(each, () => console.log(printable(each.key)));
    if (process.stdout.writableNeedDrain) await once(process.stdout, "drain");
  }
}

async function exportStore(store: string, flags: StoreFlags): Promise<void> {
  const request = { store, prefix: flags.prefix ?? "" };
  const pieces = download(flags, (client, options) => client.exportStore(request, options));
  // Show no progress if the export goes to the terminal, where the counter would garble its lines.
  const progress = process.stdout.isTTY
    ? undefined
    : startProgress("keys exported:", { hasTotal: false });
  try {
    for await (const { text, keys } of pieces) {
      if (!process.stdout.write(text)) await once(process.stdout, "drain");
      progress?.update(keys);
    }
  } finally {
    progress?.stop();
  }
}
