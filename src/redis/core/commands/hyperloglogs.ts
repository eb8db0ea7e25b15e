// The commands for HyperLogLogs, which count distinct items.

import { EMPTY_HYPERLOGLOG, HyperLogLog, Registers } from "../data/hyperloglog.js";
import { setText, textOf } from "../data/text.js";
import { narrowed } from "../numbers.js";
import { OK, type Reply } from "../replies.js";
import { each, type Steps } from "../steps.js";
import { type Args, type Commands, inSteps } from "./command.js";
import type { Session } from "./session.js";

function sketchAt(db: Session, key: string): HyperLogLog | undefined {
  const value = db.get(key, "string");
  return value && new HyperLogLog(textOf(value));
}

function store(db: Session, key: string, sketch: HyperLogLog): void {
  const value = db.keyspace.peek(db.database, key) ?? db.create(key, "string");
  setText(value, sketch.encode());
  db.changed(value, "pfadd");
}

function* add(db: Session, [key, ...items]: Args): Steps<Reply> {
  const found = sketchAt(db, key);
  const sketch = found ?? new HyperLogLog(EMPTY_HYPERLOGLOG);
  const maxSparseBytes = db.host.thresholds["hll-sparse-max-bytes"];
  let hasChanged = found === undefined;
  yield* each(items, (item) => {
    if (sketch.add(item, maxSparseBytes)) hasChanged = true;
  });
  if (hasChanged) store(db, key, sketch);
  return Number(hasChanged);
}

function* unionOf(db: Session, keys: Args): Steps<Registers> {
  const union = new Registers();
  for (const key of keys) {
    const sketch = sketchAt(db, key);
    sketch?.addTo(union);
    if (sketch?.isDense) yield;
  }
  return union;
}

function* count(db: Session, keys: Args): Steps<Reply> {
  if (keys.length > 1) return (yield* unionOf(db, keys)).count();
  const value = db.get(keys[0], "string");
  if (value === undefined) return 0;
  const sketch = new HyperLogLog(textOf(value));
  const { cachedCount } = sketch;
  if (cachedCount !== undefined) return narrowed(cachedCount);
  const estimate = sketch.addTo(new Registers()).count();
  setText(value, sketch.encode(estimate));
  return estimate;
}

function* merge(db: Session, keys: Args): Steps<Reply> {
  const union = yield* unionOf(db, keys);
  const sketch = sketchAt(db, keys[0]) ?? new HyperLogLog(EMPTY_HYPERLOGLOG);
  sketch.raiseTo(union, db.host.thresholds["hll-sparse-max-bytes"]);
  store(db, keys[0], sketch);
  return OK;
}

export const HYPERLOGLOG_COMMANDS: Commands = {
  pfadd: inSteps(add),
  pfcount: inSteps(count),
  pfmerge: inSteps(merge),
};
