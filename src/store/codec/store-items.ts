// Encodes, decodes and validates the messages nested in a store's frames (inside `Store` in
// proto/gossip/v1/gossip.proto). Each message type has a table of its protobuf tags.

import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { MAX_TIMEOUT_MS } from "../core/copy/receipts.js";
import type { Operation, OperationName } from "../core/model/operation.js";
import { isBatch, isCacheable, OPERATIONS } from "../core/model/operation.js";
import type {
  Answer,
  Call,
  Caller,
  MissingHolder,
  Receipt,
  TermMark,
} from "../core/model/store-frames.js";
import { hashOf, MAX_TTL_MS } from "../core/model/store-frames.js";
import type { StoreRecord } from "../core/model/store-record.js";
import { keyOfPrefix, prefixIn } from "../core/model/store-record.js";
import type { ItemFields } from "./item-fields.js";

const CALLER = { caller: 0x58, oldestId: 0x60 } as const;

export function writeCaller(writer: ByteWriter, { caller, oldestId }: Caller): void {
  writer.number(CALLER.caller, caller);
  writer.number(CALLER.oldestId, oldestId);
}

export function callerOf(item: ItemFields): Caller {
  return { caller: item.number(CALLER.caller), oldestId: item.number(CALLER.oldestId) };
}

const CALL = {
  operation: 0x08,
  shard: 0x10,
  key: 0x1a,
  value: 0x22,
  ifVersionPlusOne: 0x28,
  ageMs: 0x30,
  ttlMs: 0x38,
  id: 0x40,
  claimId: 0x48,
  timeoutMs: 0x50,
  isPeek: 0x58,
  oldestId: 0x60,
  wantsGrant: 0x68,
  updateAgeMs: 0x70,
  readId: 0x78,
} as const;
const OPERATIONS_BY_CODE = (Object.keys(OPERATIONS) as OperationName[]).sort(
  (a, b) => OPERATIONS[a].code - OPERATIONS[b].code,
);

export function writeCall(writer: ByteWriter, call: Call): void {
  const { operation } = call;
  writer.number(CALL.operation, OPERATIONS[operation.name].code);
  writer.number(CALL.shard, operation.shard);
  writer.text(CALL.key, operation.key);
  if (operation.value !== undefined) writer.latin1(CALL.value, operation.value);
  writer.number(CALL.ifVersionPlusOne, (operation.ifVersion ?? -1) + 1);
  writer.number(CALL.ageMs, call.ageMs);
  writer.number(CALL.ttlMs, operation.ttlMs);
  writer.number(CALL.id, call.id);
  writer.number(CALL.claimId, call.claimId);
  writer.number(CALL.timeoutMs, call.timeoutMs);
  writer.flag(CALL.isPeek, operation.isPeek === true);
  writer.number(CALL.oldestId, call.oldestId);
  writer.flag(CALL.wantsGrant, call.wantsGrant);
  writer.number(CALL.updateAgeMs, operation.updateAgeMs ?? 0);
  writer.number(CALL.readId, call.readId);
}

export function callOf(item: ItemFields, from: Caller): Call {
  const operation = operationOf(item);
  return {
    operation,
    id: item.number(CALL.id),
    claimId: item.number(CALL.claimId),
    timeoutMs: Math.min(item.number(CALL.timeoutMs), MAX_TIMEOUT_MS),
    ageMs: item.number(CALL.ageMs),
    oldestId: item.number(CALL.oldestId) || from.oldestId,
    readId: item.number(CALL.readId),
    wantsGrant:
      (isCacheable(operation) || isBatch(operation)) && item.number(CALL.wantsGrant) !== 0,
  };
}

function operationOf(item: ItemFields): Operation {
  const { key, value } = item;
  const name = OPERATIONS_BY_CODE[item.number(CALL.operation)];
  const ttlMs = item.number(CALL.ttlMs);
  const ifVersion = item.number(CALL.ifVersionPlusOne) - 1;
  if (name === undefined || (key === "" && !OPERATIONS[name].isScan) || ttlMs > MAX_TTL_MS)
    throw new Error("A call to a store is invalid.");
  return {
    name,
    shard: item.number(CALL.shard),
    key,
    hash: hashOf(key),
    value,
    ttlMs,
    ifVersion: ifVersion < 0 ? undefined : ifVersion,
    expiryLagMs: Infinity,
    updateAgeMs: item.number(CALL.updateAgeMs) || undefined,
    isPeek: item.number(CALL.isPeek) !== 0 || undefined,
  };
}

const ANSWER = {
  outcome: 0x08,
  value: 0x22,
  version: 0x28,
  expiresAtMs: 0x38,
  id: 0x40,
  isGranted: 0x68,
} as const;
/**
 * The outcomes of a call, indexed by wire code. Outcomes that are not in this list are sent with the code of `absent`,
 * and the decoder tells them apart by the answer's `value` and `version` fields.
 */
const OUTCOMES: readonly Answer["outcome"][] = ["absent", "done", "full", "no-number", "part"];
const LOADING_VERSION = 1;

export function writeAnswer(writer: ByteWriter, answer: Answer): void {
  const { outcome, value, version } = answer;
  writer.number(ANSWER.outcome, Math.max(0, OUTCOMES.indexOf(outcome)));
  if (value !== undefined) writer.latin1(ANSWER.value, value);
  writer.number(ANSWER.version, outcome === "loading-elsewhere" ? LOADING_VERSION : version);
  writer.number(ANSWER.expiresAtMs, answer.expiresAtMs);
  writer.number(ANSWER.id, answer.id);
  writer.flag(ANSWER.isGranted, answer.isGranted);
}

export function answerOf(item: ItemFields): Answer {
  return {
    id: item.number(ANSWER.id),
    outcome: outcomeOf(item),
    value: item.value,
    version: item.number(ANSWER.version),
    expiresAtMs: item.number(ANSWER.expiresAtMs),
    isGranted: item.number(ANSWER.isGranted) !== 0,
  };
}

function outcomeOf(item: ItemFields): Answer["outcome"] {
  const outcome = OUTCOMES[item.number(ANSWER.outcome)];
  if (outcome === undefined) throw new Error("An answer of a store has an unknown outcome.");
  if (outcome !== "absent") return outcome;
  if (item.value !== undefined) return "more-keys";
  const version = item.number(ANSWER.version);
  if (version === 0) return "absent";
  return version === LOADING_VERSION ? "loading-elsewhere" : "other-version";
}

/**
 * The protobuf tags specific to a receipt, which is a write's result stored to deduplicate retries. A receipt also
 * contains the fields in `ANSWER` and `CALLER`.
 */
const RECEIPT = { shard: 0x10, ageMs: 0x30 } as const;

export function writeReceipt(writer: ByteWriter, receipt: Receipt): void {
  writer.number(RECEIPT.shard, receipt.shard);
  writeAnswer(writer, receipt.answer);
  writeCaller(writer, receipt);
  writer.number(RECEIPT.ageMs, receipt.ageMs ?? 0);
}

export function receiptOf(item: ItemFields): Receipt {
  const { caller, oldestId } = callerOf(item);
  const receipt = { caller, oldestId, shard: item.number(RECEIPT.shard), answer: answerOf(item) };
  const ageMs = item.number(RECEIPT.ageMs);
  return ageMs === 0 ? receipt : { ...receipt, ageMs };
}

const RECORD = {
  kind: 0x08,
  shard: 0x10,
  key: 0x1a,
  value: 0x22,
  stamp: 0x28,
  touched: 0x30,
  expiresAtMs: 0x38,
  used: 0x40,
  term: 0x68,
  guessedSince: 0x70,
} as const;
/**
 * The wire codes of a record's kind. A decoder that ignores this field misreads a `clear(prefix)` tombstone as a delete
 * of the single key `prefix`. That is safe, because `clear` deletes this key too.
 */
const RECORD_KINDS = { plain: 0, expired: 1, prefix: 2, emptyPrefix: 3, touched: 4 } as const;

export function writeRecord(writer: ByteWriter, record: StoreRecord): void {
  const prefix = prefixIn(record.key);
  if (prefix !== undefined)
    writer.number(RECORD.kind, prefix === "" ? RECORD_KINDS.emptyPrefix : RECORD_KINDS.prefix);
  else if (record.kind === "expired" || record.kind === "touched")
    writer.number(RECORD.kind, RECORD_KINDS[record.kind]);
  writer.number(RECORD.shard, record.shard);
  writer.text(RECORD.key, (prefix ?? record.key) || "*");
  if (record.value !== undefined) writer.latin1(RECORD.value, record.value);
  writer.number(RECORD.stamp, record.stamp);
  writer.number(RECORD.touched, record.touched);
  writer.number(RECORD.expiresAtMs, record.expiresAtMs);
  writer.number(RECORD.used, record.used);
  writer.number(RECORD.term, record.term);
  writer.number(RECORD.guessedSince, record.guessedSince);
}

export function recordOf(item: ItemFields, kind = kindOf(item)): StoreRecord {
  const { key, value } = item;
  const stamp = item.number(RECORD.stamp);
  if (key === "" || stamp === 0) throw new Error("A record of a store has no key or no stamp.");
  return {
    kind,
    shard: item.number(RECORD.shard),
    key: value === undefined ? tombstoneKeyOf(item) : key,
    stamp,
    touched: item.number(RECORD.touched),
    used: item.number(RECORD.used),
    term: item.number(RECORD.term),
    guessedSince: item.number(RECORD.guessedSince),
    value,
    expiresAtMs: item.number(RECORD.expiresAtMs),
  };
}

/**
 * Decodes a record of a `writes` frame. Only that frame may contain a `touched` record, which changes a key's expiry
 * and omits its value.
 */
export function changeOf(item: ItemFields): StoreRecord {
  const isTouch = item.number(RECORD.kind) === RECORD_KINDS.touched;
  return recordOf(item, isTouch ? "touched" : kindOf(item));
}

function kindOf(item: ItemFields): StoreRecord["kind"] {
  if (item.value !== undefined) return "value";
  if (item.number(RECORD.expiresAtMs) === 0) return "forgotten";
  return item.number(RECORD.kind) === RECORD_KINDS.expired ? "expired" : "deleted";
}

function tombstoneKeyOf(item: ItemFields): string {
  const kind = item.number(RECORD.kind);
  if (kind === RECORD_KINDS.emptyPrefix) return keyOfPrefix("");
  return kind === RECORD_KINDS.prefix ? keyOfPrefix(item.key) : item.key;
}

const MARK = { seen: 0x28, forgotten: 0x30, term: 0x68 } as const;

export function writeMark(writer: ByteWriter, { term, seen, forgotten }: TermMark): void {
  writer.number(MARK.seen, seen);
  writer.number(MARK.forgotten, forgotten);
  writer.number(MARK.term, term);
}

export function markOf(item: ItemFields, highestStamp: number): TermMark {
  return {
    term: item.number(MARK.term),
    seen: Math.min(item.number(MARK.seen), highestStamp),
    forgotten: Math.min(item.number(MARK.forgotten), highestStamp),
  };
}

const MISSING = { address: 0x1a, missingForMs: 0x38 } as const;
/** The placeholder that every version of the library sends when the address of an absent holder is unknown. */
const NO_ADDRESS = "a journal";

export function writeMissing(writer: ByteWriter, { address, missingForMs }: MissingHolder): void {
  writer.text(MISSING.address, address ?? NO_ADDRESS);
  writer.number(MISSING.missingForMs, missingForMs);
}

export function missingOf(item: ItemFields): MissingHolder {
  const address = item.key === NO_ADDRESS ? undefined : item.key;
  return { address, missingForMs: item.number(MISSING.missingForMs) };
}

const KEY_REFERENCE = { key: 0x1a, hash: 0x40 } as const;

export function writeKey(writer: ByteWriter, key: string): void {
  writer.text(KEY_REFERENCE.key, key);
}

export function writeValue(writer: ByteWriter, value: string): void {
  writer.latin1(CALL.value, value);
}

export function writeHash(writer: ByteWriter, hash: number): void {
  writer.number(KEY_REFERENCE.hash, hash >>> 0);
}

export function hashIn(item: ItemFields): number {
  return item.number(KEY_REFERENCE.hash) | 0;
}
