// Tests `maxMetadataOfAllBytes`, the budget for the metadata of all members. Half of it is first come, first served,
// and the other half is divided equally among the members.

import { expect, test } from "vitest";
import { forged, LoneNode } from "../../../../test/support/lone-node.js";
import { addressOf } from "../../../../test/support/native-records.js";
import type { MetadataEntry } from "./member-record.js";
import { hashOf, KEY_COST_BYTES } from "./record-hash.js";

const SHARE_BYTES = 1_000;
const limits = { maxMembers: 10, maxMetadataOfAllBytes: 20 * SHARE_BYTES };

/** Builds metadata that counts as `bytes` bytes against `maxMetadataOfAllBytes`. */
function metadataOf(bytes: number): ReadonlyMap<string, MetadataEntry> {
  return new Map([["k", { value: "v".repeat(bytes - KEY_COST_BYTES - 1), version: 1 }]]);
}

/** Builds a membership core in which the first-come, first-served half of `maxMetadataOfAllBytes` is used up. */
function full(): { lone: LoneNode; liar: ReturnType<LoneNode["meets"]> } {
  const lone = new LoneNode({ limits });
  const liar = lone.meets("10.9.9.9:7946");
  const ownBytes = hashOf(lone.core.own).payloadBytes;
  liar.tells(
    forged(addressOf(11), { metadata: metadataOf(6 * SHARE_BYTES) }),
    forged(addressOf(12), { metadata: metadataOf(4 * SHARE_BYTES - ownBytes) }),
  );
  return { lone, liar };
}

test("when the shared half of maxMetadataOfAllBytes is used up, a peer accepts a new member only if its metadata fits the bytes reserved per member", () => {
  const { lone, liar } = full();
  liar.tells(forged(addressOf(13), { metadata: metadataOf(SHARE_BYTES + 1) }));
  expect(lone.core.lists(addressOf(13))).toBe(false);
  expect(lone.rejected("metadata-full")).toBe(1);
  liar.tells(forged(addressOf(14), { metadata: metadataOf(SHARE_BYTES) }), forged(addressOf(15)));
  expect(lone.core.lists(addressOf(14))).toBe(true);
  expect(lone.core.lists(addressOf(15))).toBe(true);
});

test("reaching maxMetadataOfAllBytes is reported once, as an event and as a health warning", () => {
  const { lone, liar } = full();
  for (const index of [13, 14]) {
    liar.tells(forged(addressOf(index), { metadata: metadataOf(2 * SHARE_BYTES) }));
  }
  const warnings = lone.events.filter((event) => event.type === "peer-warned");
  expect(warnings).toEqual([expect.objectContaining({ warning: "metadata-full" })]);
  expect(lone.core.warnings(lone.now)).toEqual([expect.stringContaining("maxMetadataOfAllBytes")]);
});

test("when maxMetadataOfAllBytes is reached, a member can still update its record if its metadata does not grow", () => {
  const { lone, liar } = full();
  const metadata = metadataOf(6 * SHARE_BYTES);
  liar.tells(forged(addressOf(11), { metadata, version: 2, name: "changed", incarnation: 1 }));
  expect(lone.record(addressOf(11))).toMatchObject({ name: "changed", incarnation: 1 });
  liar.tells(forged(addressOf(11), { metadata: metadataOf(7 * SHARE_BYTES), version: 3 }));
  expect(lone.record(addressOf(11))?.version).toBe(2);
});

test("when a member shrinks its metadata, other members can use the freed part of maxMetadataOfAllBytes", () => {
  const { lone, liar } = full();
  liar.tells(forged(addressOf(11), { version: 2 }));
  liar.tells(forged(addressOf(13), { metadata: metadataOf(6 * SHARE_BYTES) }));
  expect(lone.core.lists(addressOf(13))).toBe(true);
});
