// `gossip store usage`: the keys and bytes of each prefix of a store, and its largest entries.

import { InvalidArgumentError } from "commander";
import { printable } from "gossip/internal/peer.js";
import { MAX_USAGE_ROWS } from "../../admin/stores/usage-tally.js";
import type { KeyGroup, StoreUsage } from "../../gen/gossip/admin/v1/admin_pb.js";
import { type ClientFlags, download } from "../client/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { printAnswer } from "../output/answer-output.js";
import { shortened } from "../output/output.js";
import { startProgress } from "../output/progress.js";
import { plainTable } from "../output/table.js";

interface UsageFlags extends ClientFlags {
  readonly prefix?: string;
  readonly top: number;
}

/** If standard error is not a terminal, a progress line is printed each time this many more keys have been read. */
const KEYS_PER_LINE = 100_000;
const KEY_CHARACTERS = 80;

export function parseTop(text: string): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= 1 && count <= MAX_USAGE_ROWS) return count;
  throw new InvalidArgumentError(`Write a whole number from 1 to ${MAX_USAGE_ROWS}.`);
}

export async function showUsage(store: string, flags: UsageFlags): Promise<void> {
  const usage = await measure(store, flags);
  printAnswer("store usage", usage, flags, () => printTables(usage, flags));
  if (usage.approximate)
    console.error(
      "warning: there are too many prefixes to count each, so small ones may be missing or too low: narrow the keys with --prefix (the totals and the largest entries are exact)",
    );
}

async function measure(store: string, flags: UsageFlags): Promise<StoreUsage> {
  const request = { store, prefix: flags.prefix ?? "", limit: flags.top };
  const answers = download(flags, (client, options) => client.measureStoreUsage(request, options));
  const progress = startProgress("keys read:", { hasTotal: false });
  let printedKeys = 0;
  try {
    for await (const { keys, usage } of answers) {
      if (usage !== undefined) return usage;
      progress.update(keys);
      if (process.stderr.isTTY || keys < printedKeys + KEYS_PER_LINE) continue;
      console.error(`keys read: ${keys}`);
      printedKeys = keys - (keys % KEYS_PER_LINE);
    }
  } finally {
    progress.stop();
  }
  throw new CommandFailed("the agent ended its answer before the result: try again");
}

/**
 * Prints the usage tables. Keys are in the last column, so that a long key does not push the figures off the screen.
 */
function printTables(usage: StoreUsage, flags: UsageFlags): void {
  if (usage.keys > 0) {
    const groups = usage.groups.map((group) => groupRow(group, usage, flags));
    console.log(plainTable(["KEYS", "BYTES", "SHARE", "PREFIX"], groups, flags));
    const entries = usage.largest.map(({ key, bytes }) => [`${bytes}`, keyCell(key, flags)]);
    console.log(`\n${plainTable(["BYTES", "LARGEST-ENTRY"], entries, flags)}`);
    if (flags.header) console.log();
  }
  const keys = `${usage.keys} ${usage.keys === 1 ? "key" : "keys"}`;
  if (flags.header) console.log(`${keys}, ${usage.bytes} bytes without backups`);
}

function groupRow(group: KeyGroup, total: StoreUsage, flags: UsageFlags): string[] {
  const bound = group.kind === "other" ? "<=" : ">=";
  const mark = group.approximate ? bound : "";
  const share = `${((100 * group.bytes) / total.bytes).toFixed(1)}%`;
  return [`${mark}${group.keys}`, `${mark}${group.bytes}`, share, labelOf(group, flags)];
}

function labelOf({ kind, prefix }: KeyGroup, flags: UsageFlags): string {
  if (kind === "prefix") return keyCell(prefix, flags);
  if (kind === "other") return "(other prefixes)";
  return flags.prefix ? "(no further prefix)" : "(no prefix)";
}

/** A table without a header keeps whole keys, because scripts read it. */
function keyCell(key: string, { header }: UsageFlags): string {
  return header ? shortened(printable(key), KEY_CHARACTERS) : printable(key);
}
