// XREAD and XREADGROUP, which read from several streams, and can wait for entries.

import { Stream } from "../data/stream.js";
import { Group } from "../data/stream-group.js";
import { ID_BYTES, idText, MAX_ID, MIN_ID, stepped } from "../data/stream-id.js";
import { indexOf } from "../numbers.js";
import { ErrorReply, fail, failSyntax, flatten, NULL_ARRAY, type Reply } from "../replies.js";
import { checkedTimeout } from "./collections.js";
import { type Args, Blocked } from "./command.js";
import type { Session } from "./session.js";
import { entryReply, failKeyOrGroup, idOf, streamAt, touchConsumer } from "./stream-shared.js";

/** As in Redis, a client that has waited gets at most this many entries, unless it gives COUNT. */
const COUNT_AFTER_WAIT = 1_000;
/** Stands for the argument `>`. Redis also takes the highest id to mean that. */
const UNDELIVERED = MAX_ID;

interface Request {
  keys: string[];
  ids: string[];
  count: number;
  timeoutMs: number | undefined;
  group: string | undefined;
  consumer: string;
  needsAck: boolean;
}

type Result = [key: string, entries: Reply];

function requestOf(db: Session, args: Args, isForGroup: boolean): Request {
  const request: Request = {
    keys: [],
    ids: [],
    count: Infinity,
    timeoutMs: undefined,
    group: undefined,
    consumer: "",
    needsAck: true,
  };
  let at = 0;
  while (args[at]?.toLowerCase() !== "streams") at += readOption(db, args, at, request, isForGroup);
  const keyCount = (args.length - at - 1) / 2;
  if (keyCount === 0) failSyntax();
  if (!Number.isInteger(keyCount))
    fail(
      `Unbalanced '${db.name}' list of streams: for each stream key an ID or '${isForGroup ? ">" : "$"}' must be specified.`,
    );
  request.keys = args.slice(at + 1, -keyCount);
  request.ids = args.slice(-keyCount);
  if (db.isRetry) request.count = countAfterWait(request);
  return request;
}

/** Returns the number of words that the option has. */
function readOption(
  db: Session,
  args: Args,
  at: number,
  request: Request,
  isForGroup: boolean,
): number {
  const name = args[at]?.toLowerCase();
  if (name === "noack") {
    if (!isForGroup) failGroupOption("NOACK");
    request.needsAck = false;
    return 1;
  }
  const text = args[at + 1] ?? failSyntax();
  if (name === "group") {
    request.consumer = args[at + 2] ?? failSyntax();
    request.group = isForGroup ? text : failGroupOption("GROUP");
    return 3;
  }
  if (name === "block") request.timeoutMs = blockTimeOf(db, text);
  else if (name === "count") request.count = Math.max(0, indexOf(text)) || Infinity;
  else failSyntax();
  return 2;
}

function failGroupOption(option: string): never {
  fail(`The ${option} option is only supported by XREADGROUP. You called XREAD instead.`);
}

function blockTimeOf(db: Session, text: string): number {
  return checkedTimeout(db.nowMs, indexOf(text, "timeout is not an integer or out of range"));
}

function countAfterWait({ count }: Request): number {
  return count === Infinity ? COUNT_AFTER_WAIT : count;
}

/** Like {@link streamAt}, but treats a key of another type as absent. */
function findStream(db: Session, key: string): Stream | undefined {
  const value = db.find(key);
  return value?.type === "stream" ? new Stream(value) : undefined;
}

function resultsReply(db: Session, results: readonly Result[]): Reply {
  if (results.length === 0) return NULL_ARRAY;
  // A client that has waited gets each key once, even if it has named the key several times.
  const pairs = db.isRetry ? [...new Map(results)] : results;
  return db.protocol === 2 ? pairs : { type: "map", items: flatten(pairs) };
}

export function xread(db: Session, args: Args): Reply | Blocked {
  const { keys, ids, count, timeoutMs } = requestOf(db, args, false);
  const sources = keys.map((key, index) => {
    // As in Redis, a client goes on waiting if a key gets a value of another type.
    const stream = db.isRetry ? findStream(db, key) : streamAt(db, key);
    return { key, stream, id: readIdOf(ids[index] as string, stream) };
  });
  const results: Result[] = [];
  for (const { key, stream, id } of sources) {
    if (stream === undefined) continue;
    const from = stream.indexAfter(id);
    const entries = stream.entries.slice(from, from + count);
    if (entries.length > 0) results.push([key, entries.map((entry) => entryReply(stream, entry))]);
  }
  if (results.length > 0 || timeoutMs === undefined) return resultsReply(db, results);
  const awaited = new Map<string, string>();
  for (const { key, id } of sources) if (!awaited.has(key)) awaited.set(key, id);
  const supply = (later: Session, key: string): number => {
    const stream = findStream(later, key);
    if (stream === undefined) return 0;
    return stream.indexAfter(awaited.get(key) ?? MAX_ID) < stream.size ? Infinity : 0;
  };
  const retry = ["xread", ...args.slice(0, -ids.length), ...sources.map(({ id }) => idText(id))];
  return new Blocked({ keys, timeoutMs, line: undefined, supply, retry });
}

function readIdOf(text: string, stream: Stream | undefined): string {
  if (text === "$") return stream?.lastId ?? MIN_ID;
  if (text === "+") return stream?.size ? (stepped(stream.lastId, -1) as string) : MIN_ID;
  if (text !== ">") return idOf(text);
  fail(
    "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
  );
}

export function xreadgroup(db: Session, args: Args): Reply | Blocked {
  const request = requestOf(db, args, true);
  const { keys, ids, timeoutMs } = request;
  const name = request.group ?? fail("Missing GROUP option for XREADGROUP");
  const line = `group ${name}`;
  const sources = keys.map((key, index) => ({
    key,
    group: groupToRead(db, key, name),
    id: groupIdOf(ids[index] as string),
  }));
  const results: Result[] = [];
  for (const { key, group, id } of sources) {
    touchConsumer(db, group, request.consumer);
    if (id !== UNDELIVERED) {
      results.push([key, redeliver(db, group, id, request)]);
      continue;
    }
    const batches = batchesLeft(group, request);
    if (timeoutMs === undefined ? batches > 0 : db.mayTake(key, line, batches))
      results.push([key, deliver(db, group, request)]);
  }
  if (results.length > 0 || timeoutMs === undefined) return resultsReply(db, results);
  const supply = (later: Session, key: string): number => {
    const group = Group.find(findStream(later, key), name);
    return group === undefined ? Infinity : batchesLeft(group, request);
  };
  return new Blocked({ keys, timeoutMs, line, supply });
}

function groupToRead(db: Session, key: string, name: string): Group {
  const stream = db.isRetry ? findStream(db, key) : streamAt(db, key);
  const group = Group.find(stream, name);
  if (group !== undefined) return group;
  if (db.isRetry && stream === undefined)
    throw new ErrorReply("UNBLOCKED the stream key no longer exists");
  failKeyOrGroup(key, name, " in XREADGROUP with GROUP option");
}

function groupIdOf(text: string): string {
  if (text === ">") return UNDELIVERED;
  if (text !== "$" && text !== "+") return idOf(text);
  fail(
    `The ${text} ID is meaningless in the context of XREADGROUP: you want to read the history of this ` +
      `consumer by specifying a proper ID, or use the > ID to get new messages. The ${text} ID would ` +
      "just return an empty result set.",
  );
}

/** The number of waiting clients that the undelivered entries could serve, if each had this request's COUNT. */
function batchesLeft({ stream, progress }: Group, request: Request): number {
  return Math.ceil((stream.size - stream.indexAfter(progress.lastId)) / countAfterWait(request));
}

/** Gives a consumer the next entries that the group has not read. */
function deliver(db: Session, group: Group, { consumer, count, needsAck }: Request): Reply {
  const { stream } = group;
  let { progress } = group;
  const from = stream.indexAfter(progress.lastId);
  const entries = stream.entries.slice(from, from + count);
  for (const entry of entries) {
    const id = entry.slice(0, ID_BYTES);
    progress = stream.advanced(progress, id);
    if (needsAck) group.setPending({ id, consumer, deliveredAtMs: db.nowMs, deliveries: 1n });
  }
  group.progress = progress;
  if (needsAck) group.markActive(consumer);
  return entries.map((entry) => entryReply(stream, entry));
}

/** Gives a consumer its own pending entries after an id, which must not be the highest. */
function redeliver(db: Session, group: Group, after: string, { consumer, count }: Request): Reply {
  const start = stepped(after, 1) as string;
  return group.listPending(start, count, consumer).map(({ id, deliveries }): Reply => {
    const entry = group.stream.find(id);
    if (entry === undefined) return [idText(id), NULL_ARRAY];
    group.setPending({ id, consumer, deliveredAtMs: db.nowMs, deliveries: deliveries + 1n });
    return entryReply(group.stream, entry);
  });
}
