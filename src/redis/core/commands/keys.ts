// The commands for keys of any type, and for whole databases.

import type { Found } from "../data/keyspace.js";
import { DATABASE_COUNT, HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { databaseOf, indexOf } from "../numbers.js";
import { fail, failSyntax, OK, type Reply } from "../replies.js";
import { each, eachRange, type Steps } from "../steps.js";
import { cursorOf, patternTest, scanOptionsOf } from "./collections.js";
import { type Args, type Commands, inSteps, type Run } from "./command.js";
import type { Session } from "./session.js";

/** A step of SCAN visits at least this many records to find its keys, because others may belong to other databases. */
const SCANNED_RECORDS = 1_000;
const SAME_OBJECT = "source and destination objects are the same";
const SWAPPED_KEY = "swapped";

function rename(db: Session, [from, to]: Args, mayReplace: boolean): boolean {
  const value = db.find(from) ?? fail("no such key");
  if (from === to || (!mayReplace && db.find(to) !== undefined)) return false;
  db.keyspace.move(value, db.database, to);
  db.notify("generic", "rename_from", from);
  db.notify("generic", "rename_to", to);
  return true;
}

function move(db: Session, [key, given]: Args): Reply {
  const database = databaseOf(given);
  if (database === db.database) fail(SAME_OBJECT);
  const value = db.find(key);
  if (value === undefined || db.find(key, database) !== undefined) return 0;
  db.keyspace.move(value, database, key);
  db.notify("generic", "move_from", key);
  db.notify("generic", "move_to", key, database);
  return 1;
}

function* copy(db: Session, [from, to, ...words]: Args): Steps<Reply> {
  let { database } = db;
  let mayReplace = false;
  for (let at = 0; at < words.length; at += 1) {
    const option = words[at]?.toLowerCase();
    if (option === "replace") mayReplace = true;
    else if (option === "db") database = databaseOf(words[++at] ?? failSyntax());
    else failSyntax();
  }
  if (database === db.database && from === to) fail(SAME_OBJECT);
  const source = db.find(from);
  if (source === undefined || (!mayReplace && db.find(to, database) !== undefined)) return 0;
  const target = db.create(to, source.type, database);
  target.text = source.text;
  target.expiresAtMs = source.expiresAtMs;
  for (const [index, sequence] of source.sequences.entries()) {
    const copied = target.sequence(index);
    yield* eachRange(sequence.size, (start, end) =>
      copied.splice(start, 0, sequence.slice(start, end)),
    );
  }
  db.notify("generic", "copy_to", to, database);
  return 1;
}

function allKeys({ keyspace }: Session, database: number): Found[] {
  return keyspace.scan(database, 0, Infinity).found;
}

function* matchingKeys({ keyspace, database }: Session, [pattern]: Args): Steps<Reply> {
  const matches = patternTest(pattern);
  // A set, because a scan can find a key twice.
  const keys = new Set<string>();
  for (let cursor = 0; ; yield) {
    const step = keyspace.scan(database, cursor, SCANNED_RECORDS, matches);
    for (const { key } of step.found) keys.add(key);
    cursor = step.cursor;
    if (cursor === 0) return [...keys];
  }
}

function* scan(db: Session, [given, ...words]: Args): Steps<Reply> {
  let cursor = cursorOf(given);
  const { match, count, type } = scanOptionsOf(words);
  const matches = patternTest(match);
  const keys: string[] = [];
  let foundCount = 0;
  const stepCount = Math.min(count, SCANNED_RECORDS);
  for (let visited = 0; visited < Math.max(SCANNED_RECORDS, 2 * count); visited += stepCount) {
    const step = db.keyspace.scan(db.database, cursor, stepCount);
    for (const each of step.found)
      if ((type ?? each.type) === each.type && matches(each.key)) keys.push(each.key);
    foundCount += step.found.length;
    cursor = step.cursor;
    if (cursor === 0 || foundCount >= count) break;
    yield;
  }
  return [String(cursor), keys];
}

function randomKey({ keyspace, database, random }: Session): Reply {
  if (keyspace.countsOf(database).keys === 0) return null;
  let hasWrapped = false;
  for (let cursor = keyspace.cursorAt(random()); ;) {
    const { cursor: next, found } = keyspace.scan(database, cursor, 16);
    if (found.length > 0) return (found[Math.floor(random() * found.length)] as Found).key;
    if (next === 0 && hasWrapped) return null;
    hasWrapped ||= next === 0;
    cursor = next;
  }
}

function swapDatabases(db: Session, [first, second]: Args): Reply {
  const indexIn = (text: string, problem: string): number => {
    const index = indexOf(text, problem);
    return index === (index | 0) ? index : fail(problem);
  };
  const indexes = [
    indexIn(first, "invalid first DB index"),
    indexIn(second, "invalid second DB index"),
  ];
  const [a, b] = indexes.map((index) => databaseOf(String(index))) as [number, number];
  const { keyspace } = db;
  const found = a === b ? [] : allKeys(db, a).concat(allKeys(db, b));
  for (const key of new Set(found.map((each) => each.key))) {
    const [inA, inB] = [keyspace.peek(a, key), keyspace.peek(b, key)];
    if (inA !== undefined) keyspace.move(inA, HIDDEN_DATABASE, SWAPPED_KEY);
    if (inB !== undefined) keyspace.move(inB, a, key);
    if (inA !== undefined) keyspace.move(inA, b, key);
  }
  return OK;
}

export function checkFlushMode(
  [mode = "sync", ...extra]: readonly string[],
  problem?: string,
): void {
  if (!/^a?sync$/i.test(mode) || extra.length > 0) fail(problem ?? "syntax error");
}

function flush(db: Session, args: Args, databases: readonly number[]): Reply {
  checkFlushMode(args);
  db.host.flush(databases);
  return OK;
}

/** Makes a command that returns for how many of its keys `test` holds. */
function counting(test: (db: Session, key: string) => boolean | Value | undefined): Run {
  return inSteps(function* (db, keys) {
    let count = 0;
    yield* each(keys, (key) => {
      if (test(db, key)) count += 1;
    });
    return count;
  });
}

const DELETE = counting((db, key) => db.delete(key));

export const KEY_COMMANDS: Commands = {
  del: DELETE,
  unlink: DELETE,
  exists: counting((db, key) => db.keyspace.inspect(db.database, key)),
  touch: counting((db, key) => db.find(key)),
  type: (db, [key]) => ({
    type: "status",
    text: db.keyspace.inspect(db.database, key)?.type ?? "none",
  }),
  rename: (db, args) => {
    rename(db, args, true);
    return OK;
  },
  renamenx: (db, args) => Number(rename(db, args, false)),
  move: move,
  copy: inSteps(copy),
  keys: inSteps(matchingKeys),
  scan: inSteps(scan),
  randomkey: randomKey,
  dbsize: ({ keyspace, database }) => keyspace.countsOf(database).keys,
  swapdb: swapDatabases,
  flushdb: (db, args) => flush(db, args, [db.database]),
  flushall: (db, args) => flush(db, args, [...Array(DATABASE_COUNT).keys()]),
};
