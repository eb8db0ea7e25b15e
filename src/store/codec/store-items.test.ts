// Tests that messages nested in a store frame are encoded to the same bytes that protobuf-es writes for them.

import { fromJson, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import * as contract from "../../../test/gen/gossip/v1/gossip_pb.js";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { readItem } from "./item-fields.js";
import * as items from "./store-items.js";

const CALL = {
  id: 4,
  claimId: 5,
  timeoutMs: 6,
  ageMs: 7,
  oldestId: 2,
  readId: 3,
  wantsGrant: true,
};
const OPERATION = { shard: 8, key: "k", ttlMs: 9 };
const ANSWER = { id: 4, version: 5, expiresAtMs: 6 };
const RECEIPT = { caller: 7, oldestId: 2, shard: 8 };
const RECORD = {
  shard: 8,
  key: "k",
  stamp: 2,
  touched: 3,
  expiresAtMs: 4,
  used: 5,
  term: 6,
  guessedSince: 7,
};
const MARK = { term: 1, seen: 3, forgotten: 2 };
const MISSING = { address: "a:1", missingForMs: 2 };

const CODECS = {
  Call: [contract.Store_CallSchema, items.writeCall, items.callOf],
  Answer: [contract.Store_AnswerSchema, items.writeAnswer, items.answerOf],
  Receipt: [contract.Store_ReceiptSchema, items.writeReceipt, items.receiptOf],
  Record: [contract.Store_RecordSchema, items.writeRecord, items.recordOf],
  Mark: [contract.Store_MarkSchema, items.writeMark, (item) => items.markOf(item, Infinity)],
  Missing: [contract.Store_MissingSchema, items.writeMissing, items.missingOf],
};

test.each([
  [
    "Call",
    { ...CALL, operation: { ...OPERATION, name: "get", ifVersion: 0 } },
    { ...CALL, ...OPERATION, ifVersionPlusOne: 1 },
  ],
  [
    "Answer",
    { ...ANSWER, outcome: "done", value: "v", isGranted: true },
    { ...ANSWER, outcome: 1, value: btoa("v"), isGranted: true },
  ],
  ["Answer", { id: 4, expiresAtMs: 0, outcome: "loading-elsewhere" }, { id: 4, version: 1 }],
  [
    "Receipt",
    { ...RECEIPT, answer: { ...ANSWER, outcome: "other-version" } },
    { ...RECEIPT, ...ANSWER },
  ],
  ["Record", { ...RECORD, kind: "expired" }, { ...RECORD, kind: 1 }],
  ["Mark", MARK, MARK],
  ["Missing", MISSING, MISSING],
])(
  "the store codec encodes a %s message to the same bytes as protobuf-es, and decodes it again: %j",
  (role, item, fields) => {
    const [schema, write, read] = CODECS[role];
    const bytes = toBinary(schema, fromJson(schema, fields));
    const writer = new ByteWriter();
    write(writer, item);
    expect([...writer.kept()]).toEqual([...bytes]);
    expect(read(readItem(new ByteReader(bytes), bytes.length))).toMatchObject(item);
  },
);
