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
import { type Keyspace, replyOfError } from "./keyspace.js";
import { groupsOf, joined, runParts } from "./parts.js";
import { storedKey } from "./stored-format.js";

const KEY_BY_KEY =
  "a transaction has touched several keys. It is atomic for each key, so other clients can see a part of it, and a failure can leave a part undone";

type Queued = Transaction["queued"][number];

export function enqueue(
  client: Client,
  transaction: Transaction,
  command: Command,
  words: Words,
): void {
  if (transaction.isAborted) return;
  transaction.bytes += sizeOf(words);
  if (transaction.bytes > LIMITS.commandBytes)
    throw new Refusal("a transaction of over 32 MiB", "send less at once");
  transaction.queued.push({ command, words });
  transaction.keyCount += command.keyCount?.(client, words) ?? 1;
}

/**
 * Whether every command has keys, and none is a script that may be refused. Such a transaction starts all its commands
 * at once.
 */
function isPlain(client: Client, queued: readonly Queued[]): boolean {
  return queued.every(({ command, words }) => command.plan && !command.isDoubtful?.(client, words));
}

function orderOfExec(client: Client): Order {
  const { transaction, watched } = client;
  return watched === undefined && isPlain(client, transaction?.queued ?? []) ? "keys" : "alone";
}

function exec(client: Client): Reply | Promise<Reply> {
  const transaction = client.transaction ?? fail("EXEC without MULTI");
  const { watched } = client;
  client.transaction = undefined;
  if (watched === undefined) return runTransaction(client, transaction, undefined);
  // Detach the watch, so that a queued UNWATCH does not end it early.
  client.watched = undefined;
  const unwatch = (): void => client.services.keyspace.unwatch(watched.watch);
  return Promise.resolve(runTransaction(client, transaction, watched)).finally(unwatch);
}

function runTransaction(
  client: Client,
  { queued, isAborted }: Transaction,
  watched: Client["watched"],
): Reply | Promise<Reply> {
  if (isAborted)
    return new ErrorReply("EXECABORT Transaction discarded because of previous errors.");
  if (!queued.some((each) => isForAllKeys(client, each))) return runAtOnce(client, queued, watched);
  if (watched !== undefined) return secondKeyRefusal();
  client.services.figures.warnOnce(KEY_BY_KEY);
  return runInTurn(client, queued);
}

function isForAllKeys(client: Client, { command, words }: Queued): boolean {
  return command.plan === undefined && command.order(client, words) === "alone";
}

/**
 * Runs a transaction that has keyspace-wide commands, such as FLUSHDB. Each of them runs alone, and the commands
 * between them run as separate transactions. If one of those fails, all later commands get its error, because they may
 * depend on a SELECT that it has undone.
 */
async function runInTurn(client: Client, queued: readonly Queued[]): Promise<Reply> {
  const replies: Reply[] = [];
  for (let end = 0; end <= queued.length; end += 1) {
    const next = queued[end];
    if (next !== undefined && !isForAllKeys(client, next)) continue;
    const result = await runAtOnce(client, queued.slice(replies.length, end), undefined);
    if (!isList(result)) return replies.concat(queued.slice(replies.length).map(() => result));
    for (const reply of result) replies.push(reply);
    if (next !== undefined) replies.push(await runAlone(client, next));
  }
  return replies;
}

async function runAlone(client: Client, { command, words }: Queued): Promise<Reply> {
  try {
    return await command.run(client, words);
  } catch (error) {
    return replyOfError(error);
  }
}

/**
 * Runs the commands that name keys, and only then publishes the transaction's messages, so that a subscriber can read
 * all its writes. If a command ends in a `Failure`, nothing is published.
 */
async function runAtOnce(
  client: Client,
  queued: readonly Queued[],
  watched: Client["watched"],
): Promise<Reply> {
  const { database, name } = client;
  const plans = queued.map((each) => planInTransaction(client, each));
  const result = await runPlans(client, plans, watched);
  if (!isList(result)) {
    // Undo any SELECT or CLIENT SETNAME. Skip this for a plain transaction: it has neither, and later commands may
    // already have changed the database or the name.
    if (queued.some(({ command }) => !command.plan)) Object.assign(client, { database, name });
    return result ?? NULL_ARRAY;
  }
  const failure = result.find((reply) => reply instanceof Failure);
  const replies: Reply[] = [];
  let start = 0;
  for (const [index, plan] of plans.entries()) {
    if (plan !== undefined)
      replies.push(plan.combine(result.slice(start, start + plan.parts.length)));
    else replies.push(failure ?? (await runAlone(client, queued[index] as Queued)));
    start += plan?.parts.length ?? 0;
  }
  return replies;
}

/** Returns the replies of all parts. If none has run, it returns an error, or null for a watched key that has changed. */
function runPlans(
  { services: { keyspace, figures } }: Client,
  plans: readonly (Plan | undefined)[],
  watched: Client["watched"],
): Reply | Promise<Reply> {
  const parts: Part[] = [];
  for (const plan of plans) {
    const reply = plan?.parts.length === 0 ? plan.combine([]) : undefined;
    if (reply instanceof Refusal) return reply;
    for (const part of plan?.parts ?? []) parts.push(part);
  }
  const place = watched?.place ?? parts[0];
  if (place === undefined) return [];
  const isOneKey = parts.every(
    ({ database, key }) => database === place.database && key === place.key,
  );
  if (watched && (watched.hasSecondKey || !isOneKey)) return secondKeyRefusal();
  if (isOneKey) return keyspace.run(joined(place, parts), watched?.watch);
  figures.warnOnce(KEY_BY_KEY);
  return parts.some(isDoubtful) ? runDoubtfulFirst(keyspace, parts) : runParts(keyspace, parts);
}

/**
 * Runs the commands on the keys of doubtful scripts first, so that the other keys are unchanged if those are refused.
 * Trusted scripts skip this ordering, because it delays the other writes. For example, a session's write could wait for
 * a script on a busy index key, and then overwrite a later logout.
 */
async function runDoubtfulFirst(keyspace: Keyspace, parts: readonly Part[]): Promise<Reply> {
  const first = groupsOf(parts)
    .filter((group) => group.some(isDoubtful))
    .flat();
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

function isDoubtful({ command }: Part): boolean {
  return command.isDoubtful === true;
}

/**
 * Plans a queued command. A command without keys, such as SELECT, runs at once, because later commands depend on it.
 * Returns undefined for a pub/sub command, which runs after the writes.
 */
function planInTransaction(client: Client, { command, words }: Queued): Plan | undefined {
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
