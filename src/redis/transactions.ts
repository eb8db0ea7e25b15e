// MULTI, EXEC, DISCARD, WATCH and UNWATCH. A transaction is atomic for each key, and under WATCH it has only one.

import type { Client, Command, Commands, Order, Transaction, Words } from "./client.js";
import { command } from "./client.js";
import { type Part, type Plan, partOf } from "./core/key-commands.js";
import { EXISTS } from "./core/lifetimes.js";
import { LIMITS, sizeOf } from "./core/limits.js";
import {
  caught,
  ErrorReply,
  Failure,
  fail,
  isList,
  NULL_ARRAY,
  OK,
  Refusal,
  type Reply,
} from "./core/replies.js";
import { replyOfError } from "./keyspace.js";
import { groupsOf, joined, runParts } from "./parts.js";
import { storedKey } from "./stored-format.js";

const QUEUED: Reply = { type: "status", text: "QUEUED" };
const KEY_BY_KEY =
  "a transaction has touched several keys. It is atomic for each key, so other clients can see a part of it, and a failure can leave a part undone";

type Queued = Transaction["queued"];

export function enqueue(
  client: Client,
  transaction: Transaction,
  command: Command,
  words: Words,
): Reply {
  if (transaction.isAborted) return QUEUED;
  transaction.bytes += sizeOf(words);
  if (transaction.bytes > LIMITS.commandBytes)
    throw new Refusal("a transaction of over 32 MiB", "send less at once");
  transaction.queued.push({ command, words });
  transaction.keyCount += command.keyCount?.(client, words) ?? 1;
  return QUEUED;
}

/** Only a transaction of plain commands for keys starts all its work at once, so that later commands need not wait. */
function orderOfExec({ transaction, watched }: Client): Order {
  const isPlain =
    transaction?.queued.every(({ command }) => command.plan && !command.isScript) ?? true;
  return isPlain && !watched ? "keys" : "alone";
}

async function exec(client: Client): Promise<Reply> {
  const { queued, isAborted } = client.transaction ?? fail("EXEC without MULTI");
  const { watched } = client;
  client.transaction = undefined;
  // Detach the watch, so that a queued UNWATCH does not end it early.
  client.watched = undefined;
  try {
    if (isAborted)
      throw new ErrorReply("EXECABORT Transaction discarded because of previous errors.");
    if (!queued.some((each) => isForAllKeys(client, each)))
      return await runAtOnce(client, queued, watched);
    if (watched !== undefined) throw secondKeyRefusal();
    client.services.figures.warnOnce(KEY_BY_KEY);
    return await runInTurn(client, queued);
  } finally {
    if (watched !== undefined) client.services.keyspace.unwatch(watched.watch);
  }
}

function isForAllKeys(client: Client, { command, words }: Queued[number]): boolean {
  return command.plan === undefined && command.order(client, words) === "alone";
}

/** Runs the commands for all keys alone, and the stretches between them like transactions of their own. */
async function runInTurn(client: Client, queued: Queued): Promise<Reply> {
  const replies: Reply[] = [];
  for (let start = 0; start < queued.length; start = replies.length) {
    const next = queued[start] as Queued[number];
    let end = start;
    while (end < queued.length && !isForAllKeys(client, queued[end] as Queued[number])) end += 1;
    const stretch = queued.slice(start, end);
    if (stretch.length === 0) replies.push(await runAlone(client, next));
    else {
      const result = await runAtOnce(client, stretch, undefined);
      for (const index of stretch.keys())
        replies.push(isList(result) ? (result[index] ?? null) : result);
    }
  }
  return replies;
}

async function runAlone(client: Client, { command, words }: Queued[number]): Promise<Reply> {
  try {
    return await command.run(client, words);
  } catch (error) {
    return replyOfError(error);
  }
}

/** Runs the commands for keys. Then it publishes the messages unless a key has failed, so a subscriber finds all writes. */
async function runAtOnce(
  client: Client,
  queued: Queued,
  watched: Client["watched"],
): Promise<Reply> {
  const { database, name } = client;
  const plans = queued.map((each) => planInTransaction(client, each));
  const parts: Part[] = [];
  const scripts: Part[] = [];
  for (const [index, plan] of plans.entries()) {
    if (plan === undefined) continue;
    for (const part of plan.parts) parts.push(part);
    if (queued[index]?.command.isScript) scripts.push(...plan.parts);
  }
  const refused = plans.find(
    (plan) => plan?.parts.length === 0 && plan.combine([]) instanceof Refusal,
  );
  const result = refused?.combine([]) ?? (await runKeys(client, parts, scripts, watched));
  if (!isList(result)) {
    // A plain transaction has changed neither, and later commands may have.
    if (queued.some(({ command }) => !command.plan)) Object.assign(client, { database, name });
    return result ?? NULL_ARRAY;
  }
  const failure = result.find((reply) => reply instanceof Failure);
  const replies: Reply[] = [];
  let start = 0;
  for (const [index, plan] of plans.entries()) {
    if (plan !== undefined)
      replies.push(plan.combine(result.slice(start, start + plan.parts.length)));
    else replies.push(failure ?? (await runAlone(client, queued[index] as Queued[number])));
    start += plan?.parts.length ?? 0;
  }
  return replies;
}

/** Returns the parts' replies. If none has run, it returns an error, or null for a watched key that has changed. */
async function runKeys(
  { services: { keyspace, figures } }: Client,
  parts: readonly Part[],
  scripts: readonly Part[],
  watched: Client["watched"],
): Promise<Reply> {
  const groups = groupsOf(watched ? [watched.place, ...parts] : parts);
  const place = groups[0]?.[0];
  if (watched && (watched.hasSecondKey || groups.length > 1)) return secondKeyRefusal();
  if (place === undefined) return [];
  if (groups.length === 1) return await keyspace.run(joined(place, parts), watched?.watch);
  figures.warnOnce(KEY_BY_KEY);
  if (scripts.length === 0) return await runParts(keyspace, parts);
  // Only running a script shows whether it is refused. So its key goes first, while the other keys are still unchanged.
  const risky = new Set(scripts);
  const first = groups.filter((group) => group.some((part) => risky.has(part))).flat();
  const firstReplies = await runParts(keyspace, first);
  if (firstReplies.every((reply) => reply instanceof Refusal)) return firstReplies[0] ?? null;
  const replies = new Map(first.map((part, index) => [part, firstReplies[index] ?? null]));
  const rest = (
    await runParts(
      keyspace,
      parts.filter((part) => !replies.has(part)),
    )
  ).values();
  return parts.map((part) => (replies.has(part) ? replies.get(part) : rest.next().value) ?? null);
}

/** A command without keys, such as SELECT, runs here, because later commands depend on it. A message has no plan. */
function planInTransaction(client: Client, { command, words }: Queued[number]): Plan | undefined {
  if (command.order(client, words) === "messages") return undefined;
  const { plan, run } = command;
  const planned = plan && caught(() => plan(client, words));
  if (planned !== undefined && !(planned instanceof ErrorReply)) return planned;
  const reply = planned ?? (caught(() => run(client, words)) as Reply);
  return { parts: [], combine: () => reply };
}

function secondKeyRefusal(): Refusal {
  const kind = "a transaction under WATCH that touches a second key";
  return new Refusal(kind, "keep the data in one hash", "EXECABORT");
}

async function watch(client: Client, [, ...keys]: Words): Promise<Reply> {
  if (client.transaction !== undefined) fail("WATCH inside MULTI is not allowed");
  const { database } = client;
  const [first = ""] = keys;
  let read: Promise<unknown> | undefined;
  if (client.watched === undefined) {
    const begun = client.services.keyspace.watch(storedKey(database, first));
    client.watched = {
      place: partOf(database, first, EXISTS),
      watch: begun.watch,
      hasSecondKey: false,
    };
    read = begun.read;
  }
  const { place } = client.watched;
  client.watched.hasSecondKey ||=
    place.database !== database || keys.some((key) => key !== place.key);
  await read;
  return OK;
}

export const TRANSACTION_COMMANDS: Commands = {
  multi: command(1, "keys", (client) => {
    if (client.transaction !== undefined) fail("MULTI calls can not be nested");
    client.transaction = { queued: [], bytes: 0, keyCount: 0, isAborted: false };
    return OK;
  }),
  exec: {
    arity: 1,
    order: orderOfExec,
    keyCount: ({ transaction }) => transaction?.keyCount ?? 1,
    run: exec,
  },
  discard: command(1, "keys", (client) => {
    if (client.transaction === undefined) fail("DISCARD without MULTI");
    client.transaction = undefined;
    client.unwatch();
    return OK;
  }),
  watch: command(-2, "keys", watch),
  unwatch: command(1, "keys", (client) => {
    client.unwatch();
    return OK;
  }),
};
