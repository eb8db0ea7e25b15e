// Tests which updates are merged immediately, which are deferred, and which are rejected.

import { expect, test } from "vitest";
import { forged, GENERATION_MINUTES, LoneNode } from "../../../../test/support/lone-node.js";
import {
  ALICE,
  BOB,
  framesOn,
  linkedMember,
  loneParts,
} from "../../../../test/support/lone-parts.js";
import { addressOf } from "../../../../test/support/native-records.js";
import type { Rumors } from "../links/frames.js";
import type { MemberRecord } from "../table/member-record.js";
import { wholeRecord } from "../table/own-member.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";

function rumorOf(told: MemberRecord, unconfirmed = false): Rumors {
  return { type: "rumors", records: [wholeRecord(told)], first: false, unconfirmed };
}

test("a peer that receives a copy of its own record as a rumor replies with that record only if the rumor is marked as unconfirmed", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  parts.dispatcher.onFrame(link, rumorOf(parts.table.own), 0);
  expect(framesOn(parts, link)).toEqual([]);
  parts.dispatcher.onFrame(link, rumorOf(parts.table.own, true), 0);
  expect(framesOn(parts, link)).toMatchObject([{ records: [{ address: parts.address }] }]);
});

test("a peer accepts a rumor that a member has left as soon as the peer's own link to that member closes", () => {
  const parts = loneParts();
  const link = linkedMember(parts, BOB);
  parts.dispatcher.onFrame(linkedMember(parts, ALICE), rumorOf(forged(BOB, { status: "left" })), 0);
  expect(parts.view.lists(BOB)).toBe(true);
  parts.control.onEnded(link.id, "closed", "closed", 1);
  parts.dispatcher.drain(1);
  expect(parts.table.get(BOB)?.record.status).toBe("left");
});

test("a peer delays forwarding a rumor that a member has left, but forwards it immediately once that member confirms it", () => {
  const parts = loneParts();
  const [alice, bob] = [linkedMember(parts, ALICE), linkedMember(parts, BOB)];
  const leave = rumorOf(forged(BOB, { status: "left" }));
  parts.dispatcher.onFrame(alice, leave, 0);
  expect(parts.rumors.flushAtMs).toBeGreaterThan(1);
  parts.dispatcher.onFrame(bob, leave, 1);
  expect(parts.rumors.flushAtMs).toBe(1);
});

test("a peer in a full mesh defers a name change reported by a third party, and sends the renamed member one request for confirmation", () => {
  const parts = loneParts();
  const alice = linkedMember(parts, ALICE);
  const bob = linkedMember(parts, BOB);
  for (let index = 4; index <= FULL_MESH_MEMBERS; index += 1) linkedMember(parts, addressOf(index));
  for (const now of [0, 1])
    parts.dispatcher.onFrame(alice, rumorOf(forged(BOB, { version: 2, name: "new" })), now);
  expect(parts.view.recordOf(BOB)?.version).toBe(1);
  expect(framesOn(parts, bob)).toMatchObject([
    { type: "rumors", unconfirmed: true, records: [{ name: "new" }] },
  ]);
});

test("a peer accepts the tombstone of a member that it does not know only if the tombstone has not expired", () => {
  const lone = new LoneNode();
  const alice = lone.meets(ALICE);
  alice.tells(forged(ALICE), forged(BOB, { status: "left", expiresAt: GENERATION_MINUTES }));
  expect(lone.record(BOB)).toBeUndefined();
  alice.tells(forged(BOB, { status: "left" }));
  expect(lone.record(BOB)?.status).toBe("left");
});

test("a peer withholds refutations from an unresponsive neighbour, and sends only the newest per member, in one frame, when the neighbour recovers", () => {
  const parts = loneParts();
  const [alice, bob] = [ALICE, BOB].map((address) => linkedMember(parts, address));
  const others = [addressOf(8), addressOf(9)];
  for (const address of others) parts.table.merge(forged(address));
  bob.missed = 1;
  for (const incarnation of [1, 2]) {
    for (const address of others) {
      parts.dispatcher.onFrame(alice, rumorOf(forged(address, { incarnation })), 0);
      parts.rumorSender.flush(0);
    }
  }
  expect(framesOn(parts, bob)).toEqual([]);
  bob.missed = 0;
  parts.dispatcher.onFact({ type: "settled" }, 1);
  expect(framesOn(parts, bob)).toMatchObject([
    { records: [{ incarnation: 2 }, { incarnation: 2 }] },
  ]);
});

test("a peer that has just resumed from a pause applies a rumor of a member's failure, but does not forward it", () => {
  const parts = loneParts();
  linkedMember(parts, addressOf(9));
  const alice = linkedMember(parts, ALICE);
  const failure = rumorOf(forged(BOB, { status: "failed", expiresAt: GENERATION_MINUTES + 60 }));
  parts.table.merge(forged(BOB));
  parts.dispatcher.onFact({ type: "stalled", durationMs: 5_000 }, 5_000);
  parts.dispatcher.onFrame(alice, failure, 5_000);
  expect(parts.view.lists(BOB)).toBe(false);
  expect(parts.rumors.waiting(BOB)).toBeUndefined();
});
