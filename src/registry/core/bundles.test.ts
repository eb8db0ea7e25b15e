import * as fc from "fast-check";
import { expect, it } from "vitest";
import { encodeMessage, wholeCodec } from "../../../test/support/mesh-core.js";
import { MessagesNet } from "../../../test/support/messages-net.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import { bundled, unbundled } from "./bundles.js";
import { MAX_ENTRY_BYTES } from "./registry-frames.js";

const CODEC = wholeCodec();

function overTheWire(changes) {
  const head = { owner: "a:1", generation: 1, seq: 1 };
  const frame = { type: "registry-changes", head, from: 0, offset: 0, changes, hasMore: false };
  return CODEC.decode(encodeMessage(frame, CODEC), new RejectionCounter())?.changes;
}

function claim(net, count, value) {
  const { registry } = net.nodes[0].core;
  for (let shard = 0; shard < count; shard += 1) registry.set("t", `${shard} s`, value, net.now);
  net.run(1_000);
}

const sentIn = (net) => net.frames.flatMap(({ changes = [] }) => changes);

it("a list of registry changes survives packing, encoding, decoding and unpacking, with its order intact", async () => {
  const number = fc.constantFrom(
    "",
    " ",
    "0 ",
    "7 ",
    "07 ",
    "-7 ",
    "7",
    "999999999 ",
    "4294967296 ",
  );
  const change = fc.record({
    table: fc.constantFrom("t", "u"),
    key: fc.tuple(number, fc.constantFrom("", "s", "1 é")).map((parts) => parts.join("")),
    value: fc.constantFrom(undefined, "", "\0\xff"),
  });
  await fc.assert(
    fc.property(fc.array(change, { size: "medium" }), (changes) => {
      expect(unbundled(overTheWire(bundled(changes)))).toEqual(changes);
    }),
  );
});

it("registry entries that are written together for 64 shards cross each link as a single bundle (a batch of entries)", () => {
  const net = new MessagesNet(3, "line");
  claim(net, 64, Uint8Array.of(1));
  expect(sentIn(net)).toHaveLength(2);
  expect(net.nodes[2].core.registry.keyCount("t")).toBe(64);
});

it("all registry entries are replicated even if they are too large in total for one bundle (a batch of entries)", () => {
  const net = new MessagesNet(2);
  claim(net, 64, new Uint8Array(MAX_ENTRY_BYTES / 32));
  expect(net.nodes[1].core.registry.keyCount("t")).toBe(64);
});

it("the registry codec rejects a bundle (a batch of entries) if its unpacked entries together exceed the size limit of one entry", () => {
  const bundle = { table: "t", key: `0 ${"s".repeat(MAX_ENTRY_BYTES / 4)}`, value: "" };
  const siblings = [1, 2, 3].map((number) => ({ number, value: "" }));
  expect(overTheWire([{ ...bundle, siblings: siblings.slice(1) }])).toHaveLength(1);
  expect(overTheWire([{ ...bundle, siblings }])).toBeUndefined();
});
