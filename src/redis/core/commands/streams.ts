// The commands that add, remove and read a stream's entries.

import { Stream } from "../data/stream.js";
import {
  HALF_BYTES,
  halfOf,
  ID_BYTES,
  idText,
  MAX_ID,
  MIN_HALF,
  MIN_ID,
  stepped,
} from "../data/stream-id.js";
import { indexOf, integerOf } from "../numbers.js";
import { fail, failArity, failSyntax, NULL_ARRAY, OK, type Reply } from "../replies.js";
import type { Steps } from "../steps.js";
import { type Args, type Commands, inSteps } from "./command.js";
import type { Session } from "./session.js";
import { xread } from "./stream-reads.js";
import { endOf, entryReply, existingStream, idOf, startOf, streamAt } from "./stream-shared.js";

const DEFAULT_TRIM_LIMIT = 10_000;

/** The options of XADD and XTRIM. */
interface Options {
  /** A number is a maximum length, and a string is a minimum id. */
  threshold: number | string | undefined;
  isApproximate: boolean;
  limit: number | undefined;
  mayCreate: boolean;
  /** The index of the first argument after the options. */
  end: number;
}

function optionsOf(args: Args, isAdd: boolean): Options {
  const options: Options = {
    threshold: undefined,
    isApproximate: false,
    limit: undefined,
    mayCreate: true,
    end: 1,
  };
  for (; options.end < args.length; options.end += 1) {
    const name = (args[options.end] as string).toLowerCase();
    const hasValue = options.end + 1 < args.length;
    if (hasValue && (name === "maxlen" || name === "minid")) readThreshold(args, name, options);
    else if (hasValue && name === "limit")
      options.limit = amountOf(args[++options.end] as string, "LIMIT");
    else if (!isAdd) failSyntax();
    else if (name === "nomkstream") options.mayCreate = false;
    else break;
  }
  return options;
}

/** Reads the words after MAXLEN or MINID, and moves `options.end` to the last of them. */
function readThreshold(args: Args, name: string, options: Options): void {
  if (options.threshold !== undefined)
    fail("syntax error, MAXLEN and MINID options at the same time are not compatible");
  const sign = args[options.end + 1];
  const hasSign = (sign === "~" || sign === "=") && options.end + 2 < args.length;
  options.isApproximate = hasSign && sign === "~";
  options.end += hasSign ? 2 : 1;
  const text = args[options.end] as string;
  options.threshold = name === "maxlen" ? amountOf(text, "MAXLEN") : idOf(text);
}

function amountOf(text: string, option: string): number {
  const amount = indexOf(text);
  return amount >= 0 ? amount : fail(`The ${option} argument must be >= 0.`);
}

function checkOptions({ threshold, isApproximate, limit }: Options, isAdd: boolean): void {
  if (threshold === undefined && (limit ?? 0) > 0)
    fail("syntax error, LIMIT cannot be used without specifying a trimming strategy");
  if (threshold === undefined && !isAdd)
    fail("syntax error, XTRIM must be called with a trimming strategy");
  if (limit !== undefined && !isApproximate)
    fail("syntax error, LIMIT cannot be used without the special ~ option");
}

/** Returns the number of removed entries. */
function trim(db: Session, stream: Stream, options: Options): number {
  const nodeEntries = db.host.thresholds["stream-node-max-entries"];
  const { threshold, isApproximate, limit = 100 * nodeEntries || DEFAULT_TRIM_LIMIT } = options;
  if (threshold === undefined) return 0;
  const { entries, size } = stream;
  let count = typeof threshold === "number" ? size - threshold : entries.rankOf(threshold);
  if (isApproximate && limit > 0) count = Math.min(count, limit);
  if (isApproximate && count > 0) count = stream.countInWholeNodes(count);
  if (count <= 0) return 0;
  stream.removeFirst(count);
  db.changed(stream.value, "xtrim");
  return count;
}

/** Parses XADD's id, and returns as many of its bytes as are given: none for `*`, and half for `ms-*`. */
function givenIdOf(text: string): string {
  if (text === "*") return "";
  return text.endsWith("-*") ? idOf(`${text.slice(0, -1)}0`).slice(0, HALF_BYTES) : idOf(text);
}

function newIdOf(given: string, lastId: string, nowMs: number): string {
  if (lastId === MAX_ID)
    fail("The stream has exhausted the last possible ID, unable to add more items");
  const lowest = given.length === ID_BYTES ? given : (given || halfOf(nowMs)) + MIN_HALF;
  const id = lowest > lastId ? lowest : (stepped(lastId, 1) as string);
  if (id.startsWith(given)) return id;
  fail("The ID specified in XADD is equal or smaller than the target stream top item");
}

function xadd(db: Session, args: Args): Reply {
  const options = optionsOf(args, true);
  const given = givenIdOf(args[options.end] ?? "*");
  checkOptions(options, true);
  const fields = args.slice(options.end + 1);
  if (fields.length === 0 || fields.length % 2 === 1) failArity("xadd");
  if (given === MIN_ID) fail("The ID specified in XADD must be greater than 0-0");
  const found = streamAt(db, args[0]);
  if (found === undefined && !options.mayCreate) return null;
  const id = newIdOf(given, found?.lastId ?? MIN_ID, db.nowMs);
  const stream = found ?? new Stream(db.create(args[0], "stream"));
  stream.append(id, fields, db.host.thresholds["stream-node-max-entries"]);
  db.changed(stream.value, "xadd");
  trim(db, stream, options);
  return idText(id);
}

function xtrim(db: Session, args: Args): Reply {
  const options = optionsOf(args, false);
  checkOptions(options, false);
  const stream = streamAt(db, args[0]);
  return stream === undefined ? 0 : trim(db, stream, options);
}

function xdel(db: Session, [key, ...words]: Args): Reply {
  const stream = streamAt(db, key);
  if (stream === undefined) return 0;
  let count = 0;
  for (const id of words.map((word) => idOf(word))) if (stream.delete(id)) count += 1;
  if (count > 0) db.changed(stream.value, "xdel");
  return count;
}

function* range(
  db: Session,
  [key, first, second, ...words]: Args,
  isReversed: boolean,
): Steps<Reply> {
  const start = startOf(isReversed ? second : first);
  const end = endOf(isReversed ? first : second);
  let count = Infinity;
  for (let at = 0; at < words.length; at += 2) {
    if (words[at]?.toLowerCase() !== "count") failSyntax();
    count = indexOf(words[at + 1] ?? failSyntax());
  }
  const stream = streamAt(db, key);
  if (stream === undefined) return [];
  if (count <= 0) return NULL_ARRAY;
  const { entries } = stream;
  const from = entries.rankOf(start);
  const to = stream.indexAfter(end);
  const [lowest, highest] = isReversed
    ? [Math.max(from, to - count), to]
    : [from, Math.min(to, from + count)];
  const found = yield* entries.collect<Reply>(lowest, highest, (replies, entry) =>
    replies.push(entryReply(stream, entry)),
  );
  return isReversed ? found.reverse() : found;
}

function xsetid(db: Session, [key, given, ...words]: Args): Reply {
  const id = idOf(given);
  let added: bigint | undefined;
  let deletedId = MIN_ID;
  for (let at = 0; at < words.length; at += 2) {
    const name = words[at]?.toLowerCase();
    const text = words[at + 1] ?? failSyntax();
    if (name === "entriesadded") added = integerOf(text);
    else if (name === "maxdeletedid") deletedId = idOf(text);
    else failSyntax();
    if (added !== undefined && added < 0n) fail("entries_added must be positive");
    if (id < deletedId)
      fail("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
  }
  const stream = existingStream(db, key);
  if (id < stream.maxDeletedId)
    fail("The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (stream.indexAfter(id) < stream.size)
    fail("The ID specified in XSETID is smaller than the target stream top item");
  if (added !== undefined && added < stream.size)
    fail("The entries_added specified in XSETID is smaller than the target stream length");
  const maxDeletedId = deletedId === MIN_ID ? stream.maxDeletedId : deletedId;
  stream.setHeader(id, maxDeletedId, added ?? stream.entriesAdded);
  db.changed(stream.value, "xsetid");
  return OK;
}

export const STREAM_COMMANDS: Commands = {
  xadd: xadd,
  xtrim: xtrim,
  xdel: xdel,
  xsetid: xsetid,
  xlen: (db, [key]) => db.get(key, "stream")?.size ?? 0,
  xrange: inSteps((db, args) => range(db, args, false)),
  xrevrange: inSteps((db, args) => range(db, args, true)),
  xread: xread,
};
