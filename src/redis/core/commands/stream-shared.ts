// What the commands for streams share: lookups, ids as arguments, and common replies and errors.

import { HEAP_BYTES } from "../data/memory-meter.js";
import { Stream } from "../data/stream.js";
import type { Group } from "../data/stream-group.js";
import {
  ID_BYTES,
  idText,
  MAX_HALF,
  MAX_ID,
  MIN_HALF,
  MIN_ID,
  parseId,
  stepped,
} from "../data/stream-id.js";
import { unpack } from "../packing.js";
import { ErrorReply, fail, type Reply } from "../replies.js";
import type { Session } from "./session.js";

/** Returns the key's stream, or throws WRONGTYPE. */
export function streamAt(db: Session, key: string): Stream | undefined {
  const value = db.get(key, "stream");
  return value === undefined ? undefined : new Stream(value);
}

export function existingStream(db: Session, key: string): Stream {
  return streamAt(db, key) ?? fail("no such key");
}

/** Records that a consumer was seen now, and creates it if necessary. */
export function touchConsumer(db: Session, group: Group, consumer: string): void {
  if (group.markSeen(consumer, db.nowMs)) db.changed(group.stream.value, "xgroup-createconsumer");
}

export function idOf(text: string, defaultSequence = MIN_HALF): string {
  return (
    parseId(text, defaultSequence) ?? fail("Invalid stream ID specified as stream command argument")
  );
}

/** Like {@link idOf}, but also accepts `-` and `+`. */
export function idOrEdgeOf(text: string, defaultSequence = MIN_HALF): string {
  if (text === "-") return MIN_ID;
  return text === "+" ? MAX_ID : idOf(text, defaultSequence);
}

/** Parses the start of a range, and returns the lowest id within it. */
export function startOf(text: string): string {
  if (text[0] !== "(") return idOrEdgeOf(text);
  return stepped(idOf(text.slice(1)), 1) ?? fail("invalid start ID for the interval");
}

/** Parses the end of a range, and returns the highest id within it. */
export function endOf(text: string): string {
  if (text[0] !== "(") return idOrEdgeOf(text, MAX_HALF);
  return stepped(idOf(text.slice(1), MAX_HALF), -1) ?? fail("invalid end ID for the interval");
}

export function entryReply({ value }: Stream, entry: string): Reply {
  const words = unpack(entry, ID_BYTES);
  value.meter.lend((3 + words.length) * HEAP_BYTES.decodedItem);
  return [idText(entry), words];
}

/** Quotes a word for an error message. As in Redis, a zero byte ends it. */
export function quoted(word: string): string {
  return `'${word.split("\0", 1)[0]}'`;
}

export function failSubcommand(command: string, subcommand: string): never {
  fail(`unknown subcommand or wrong number of arguments for '${subcommand}'. Try ${command} HELP.`);
}

export function failGroup(key: string, name: string): never {
  throw new ErrorReply(
    `NOGROUP No such consumer group ${quoted(name)} for key name ${quoted(key)}`,
  );
}

export function failKeyOrGroup(key: string, name: string, ending = ""): never {
  throw new ErrorReply(
    `NOGROUP No such key ${quoted(key)} or consumer group ${quoted(name)}${ending}`,
  );
}
