// The commands that acknowledge, list and claim a group's pending entries.

import { Group, type Pending } from "../data/stream-group.js";
import { idText, MIN_ID, parseId } from "../data/stream-id.js";
import { indexOf, integerOf, MAX_INTEGER, narrowed } from "../numbers.js";
import { fail, failSyntax, NULL_ARRAY, type Reply } from "../replies.js";
import type { Args } from "./command.js";
import type { Session } from "./session.js";
import {
  endOf,
  entryReply,
  failKeyOrGroup,
  idOf,
  quoted,
  startOf,
  streamAt,
  touchConsumer,
} from "./stream-shared.js";

/** XAUTOCLAIM's default and maximum COUNT, and how many entries it examines for each that it may return. */
const AUTOCLAIM = { count: 100, maxCount: MAX_INTEGER / 16n, attempts: 10 };

/** What a claim does to each entry. */
interface Claim {
  readonly consumer: string;
  deliveredAtMs: number;
  /** If it is negative, the count of deliveries is kept or incremented. */
  deliveries: bigint;
  isJustId: boolean;
}

interface ClaimOptions extends Claim {
  isForced: boolean;
  lastId: string;
}

function existingGroup(db: Session, key: string, name: string): Group {
  return Group.find(streamAt(db, key), name) ?? failKeyOrGroup(key, name);
}

function idleMsOf({ nowMs }: Session, { deliveredAtMs }: Pending): number {
  return Math.max(0, nowMs - deliveredAtMs);
}

export function xack(db: Session, [key, name, ...words]: Args): Reply {
  const group = Group.find(streamAt(db, key), name);
  if (group === undefined) return 0;
  let count = 0;
  for (const id of words.map((word) => idOf(word))) if (group.deletePending(id)) count += 1;
  return count;
}

export function xpending(db: Session, args: Args): Reply {
  const [key, name] = args;
  if (args.length === 2) return summaryOf(existingGroup(db, key, name));
  if (args.length < 5 || args.length > 8) failSyntax();
  const hasIdle = args[2].toLowerCase() === "idle";
  const minIdleMs = hasIdle ? indexOf(args[3]) : 0;
  const [first = "", last = "", most, consumer] = args.slice(hasIdle ? 4 : 2);
  const count = indexOf(most ?? failSyntax());
  const start = startOf(first);
  const end = endOf(last);
  const rows: Reply[] = [];
  for (const pending of existingGroup(db, key, name).pendingFrom(start, consumer)) {
    if (rows.length >= count || pending.id > end) break;
    const idleMs = idleMsOf(db, pending);
    if (idleMs >= minIdleMs)
      rows.push([idText(pending.id), pending.consumer, idleMs, narrowed(pending.deliveries)]);
  }
  return rows;
}

function summaryOf(group: Group): Reply {
  const total = group.pendingCount();
  if (total === 0) return [0, null, null, NULL_ARRAY];
  const owners: Reply[] = [];
  for (const consumer of group.consumers()) {
    const count = group.pendingCount(consumer);
    if (count > 0) owners.push([consumer, String(count)]);
  }
  return [total, idText(group.pendingIdAt(0)), idText(group.pendingIdAt(total - 1)), owners];
}

/** Gives a pending entry to the claim's consumer. `entry` is the stream's entry. */
function transfer(group: Group, old: Pending, entry: string, claim: Claim): Reply {
  const { consumer, deliveredAtMs, isJustId } = claim;
  const counted = isJustId ? old.deliveries : old.deliveries + 1n;
  const deliveries = claim.deliveries < 0n ? counted : claim.deliveries;
  group.markActive(consumer);
  group.setPending({ id: old.id, consumer, deliveredAtMs, deliveries });
  return isJustId ? idText(entry) : entryReply(group.stream, entry);
}

export function xclaim(db: Session, [key, name, consumer, minIdle, ...words]: Args): Reply {
  const group = existingGroup(db, key, name);
  const minIdleMs = Number(integerOf(minIdle, "Invalid min-idle-time argument for XCLAIM"));
  const ids = leadingIdsOf(words);
  const options = claimOptionsOf(db, consumer, words.slice(ids.length));
  const { lastId, entriesRead } = group.progress;
  if (options.lastId > lastId) group.progress = { lastId: options.lastId, entriesRead };
  touchConsumer(db, group, consumer);
  const claimed: Reply[] = [];
  for (const id of ids) {
    const entry = group.stream.find(id);
    if (entry === undefined) {
      group.deletePending(id);
      continue;
    }
    const old = group.findPending(id);
    if (old === undefined ? !options.isForced : idleMsOf(db, old) < minIdleMs) continue;
    const pending = old ?? { id, consumer, deliveredAtMs: db.nowMs, deliveries: 1n };
    claimed.push(transfer(group, pending, entry, options));
  }
  return claimed;
}

function leadingIdsOf(words: readonly string[]): string[] {
  const ids: string[] = [];
  for (const word of words) {
    const id = parseId(word);
    if (id === undefined) break;
    ids.push(id);
  }
  return ids;
}

function claimOptionsOf({ nowMs }: Session, consumer: string, words: string[]): ClaimOptions {
  const options: ClaimOptions = {
    consumer,
    deliveredAtMs: nowMs,
    deliveries: -1n,
    isJustId: false,
    isForced: false,
    lastId: MIN_ID,
  };
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at] as string;
    const name = word.toLowerCase();
    const next = (): string => words[++at] ?? failClaimOption(word);
    const integer = (): bigint =>
      integerOf(next(), `Invalid ${name.toUpperCase()} option argument for XCLAIM`);
    if (name === "force") options.isForced = true;
    else if (name === "justid") options.isJustId = true;
    else if (name === "idle") options.deliveredAtMs = nowMs - Number(integer());
    else if (name === "time") options.deliveredAtMs = Number(integer());
    else if (name === "retrycount") options.deliveries = integer();
    else if (name === "lastid") options.lastId = idOf(next());
    else failClaimOption(word);
  }
  // A client's clock may be wrong, so an impossible time is no error.
  if (options.deliveredAtMs < 0 || options.deliveredAtMs > nowMs) options.deliveredAtMs = nowMs;
  return options;
}

function failClaimOption(word: string): never {
  fail(`Unrecognized XCLAIM option ${quoted(word)}`);
}

export function xautoclaim(db: Session, args: Args): Reply {
  const [key, name, consumer, minIdle, first, ...words] = args;
  const minIdleMs = Number(integerOf(minIdle, "Invalid min-idle-time argument for XAUTOCLAIM"));
  const start = startOf(first);
  const { count, isJustId } = autoclaimOptionsOf(words);
  const group = existingGroup(db, key, name);
  touchConsumer(db, group, consumer);
  const idle: [pending: Pending, entry: string][] = [];
  const deletedIds: string[] = [];
  let attemptsLeft = count * AUTOCLAIM.attempts;
  let cursor = MIN_ID;
  for (const pending of group.pendingFrom(start)) {
    if (attemptsLeft === 0 || idle.length + deletedIds.length === count) {
      cursor = pending.id;
      break;
    }
    attemptsLeft -= 1;
    const entry = group.stream.find(pending.id);
    if (entry === undefined) deletedIds.push(pending.id);
    else if (idleMsOf(db, pending) >= minIdleMs) idle.push([pending, entry]);
  }
  for (const id of deletedIds) group.deletePending(id);
  const claim: Claim = { consumer, deliveredAtMs: db.nowMs, deliveries: -1n, isJustId };
  const claimed = idle.map(([pending, entry]) => transfer(group, pending, entry, claim));
  return [idText(cursor), claimed, deletedIds.map(idText)];
}

function autoclaimOptionsOf(words: readonly string[]): { count: number; isJustId: boolean } {
  const problem = "COUNT must be > 0";
  const options = { count: AUTOCLAIM.count, isJustId: false };
  for (let at = 0; at < words.length; at += 1) {
    const name = words[at]?.toLowerCase();
    if (name === "justid") options.isJustId = true;
    else if (name === "count") {
      const count = integerOf(words[++at] ?? failSyntax(), problem);
      if (count < 1n || count > AUTOCLAIM.maxCount) fail(problem);
      options.count = Number(count);
    } else failSyntax();
  }
  return options;
}
