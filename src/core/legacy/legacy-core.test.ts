// The rules of the legacy protocol: one core with virtual time and a seeded random generator, against scripted
// peers.

import { describe, expect, test } from "vitest";
import { LoneCore, record } from "../../../test/support/lone-core.js";
import { DEFAULT_LIMITS } from "../base/limits.js";
import type { PeerRecord } from "../base/record.js";
import { DEFAULT_TIMING } from "../base/shared-timing.js";
import { AVAILABLE } from "../membership/availability.js";

const ALICE = "10.0.0.2:7946";
const BOB = "10.0.0.3:7946";
const CAROL = "10.0.0.4:7946";
/** Native peers count versions from the seconds since 2024, and legacy peers from 0. */
const V = 60_000_000;
const MAX_INT32 = 2 ** 31 - 1;
const { maxVersion, maxVersionJump } = DEFAULT_LIMITS;
const { pingPeriodMs, reconnectPeriodMs, deadRetentionMs, leaveTimeoutMs } = DEFAULT_TIMING;
const LONG_PERIOD_MS = 3_600_000;

function addressesOf(records: readonly PeerRecord[]): string[] {
  return records.map((each) => each.address).sort();
}

function manyAddresses(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `10.9.0.1:${index + 1}`);
}

/** A peer that has known one member for a while, and whose next exchange is far off. */
function knowing(member: PeerRecord): LoneCore {
  const peer = new LoneCore({ timing: { pingPeriodMs: LONG_PERIOD_MS } });
  peer.meet(member);
  // An address that has just been dialled is in its back-off.
  peer.advance(1_000);
  return peer;
}

describe("a peer sends only members that have answered it", () => {
  test("at first it sends only its own record", () => {
    const peer = new LoneCore();
    expect(peer.ask()).toEqual([peer.self]);
  });

  test("it does not send an address that was only relayed", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    const answer = peer.ask(record(BOB, V));
    expect(addressesOf(answer)).toEqual(addressesOf([peer.self, record(ALICE, V)]));
    peer.advance(pingPeriodMs);
    expect(addressesOf(peer.exchangeWith(ALICE).records)).toEqual([peer.address]);
  });

  test("it sends an address as soon as that has answered", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V, "alice"));
    peer.meet(record(BOB, V, "bob"));
    const expected = [peer.self, record(ALICE, V, "alice"), record(BOB, V, "bob")];
    expect(peer.ask()).toEqual(expected);
  });

  test("it does not send a failed member", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    peer.meet(record(BOB, V));
    peer.behave(ALICE, "refuses");
    peer.behave(BOB, () => [record(BOB, V), peer.self]);
    peer.advance(3 * pingPeriodMs);
    expect(peer.statusOf(ALICE)).toBe("failed");
    expect(addressesOf(peer.ask())).toEqual(addressesOf([peer.self, record(BOB, V)]));
    expect(addressesOf(peer.exchanges.at(-1)?.records ?? [])).not.toContain(ALICE);
  });
});

describe("a peer sends no member a record of itself that the member did not write", () => {
  test("an exchange that it begins never contains the receiver's record", () => {
    const peer = new LoneCore();
    for (const address of [ALICE, BOB, CAROL]) {
      peer.meet(record(address, V));
      peer.behave(address, () => [record(address, V), peer.self]);
    }
    peer.core.addSeed(ALICE, peer.now);
    // A forged name is a reason to dial the member.
    peer.ask(record(BOB, V, "forged"));
    peer.advance(20 * pingPeriodMs);
    expect(peer.exchanges.length).toBeGreaterThan(20);
    const toCarol = peer.exchanges.filter(({ address }) => address === CAROL);
    // Until the address has answered, it is sent no other member: it may be an alias of one.
    expect(addressesOf(toCarol[0]?.records ?? [])).toEqual([peer.address]);
    expect(addressesOf(toCarol[1]?.records ?? [])).toEqual([peer.address, ALICE, BOB]);
    for (const { address, records } of peer.exchanges) {
      expect(addressesOf(records)).not.toContain(address);
    }
  });

  test("its answer withholds a record that a restarted legacy peer would adopt as its own", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 3, "before its restart"));
    peer.meet(record(BOB, 5, "another original"));
    const answer = peer.ask(record(ALICE, 0), record(BOB, 5, "another original"));
    expect(addressesOf(answer)).toEqual(addressesOf([peer.self, record(BOB, 5)]));
  });

  test("its answer withholds nothing that a legacy peer already holds", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 3, "original"));
    expect(addressesOf(peer.ask(record(ALICE, 3, "original")))).toContain(ALICE);
    expect(addressesOf(peer.ask(record(ALICE, 4, "renamed")))).toContain(ALICE);
  });

  test("its answer includes a native peer's record, because that peer can refute it", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V + 10, "before its restart"));
    expect(addressesOf(peer.ask(record(ALICE, V)))).toContain(ALICE);
  });
});

describe("a peer sends no deleted record", () => {
  test("of any other member, whatever it received", () => {
    const peer = new LoneCore();
    for (const address of [ALICE, BOB, CAROL]) peer.meet(record(address, V));
    peer.behave(ALICE, "refuses");
    peer.behave(BOB, () => [record(BOB, V + 2), peer.self]);
    peer.behave(CAROL, () => [record(CAROL, V + 1, "", true)]);
    const deletions = [ALICE, BOB, CAROL, "10.0.0.9:7946"].map((address) =>
      record(address, V + 1, "", true),
    );
    const answers = [peer.ask(...deletions)];
    for (let period = 0; period < 10; period += 1) {
      peer.advance(pingPeriodMs);
      answers.push(peer.ask(...deletions));
    }
    const sent = [...answers, ...peer.exchanges.map((call) => call.records)].flat();
    expect(sent.filter((each) => each.deleted)).toEqual([]);
    expect(addressesOf(peer.ask())).toEqual(addressesOf([peer.self, record(BOB, V)]));
  });

  test("except its own when it leaves", () => {
    const peer = new LoneCore({ version: V, name: "me" });
    peer.meet(record(ALICE, V));
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.exchangeWith(ALICE).records).toEqual([record(peer.address, V + 1, "me", true)]);
    expect(peer.ask()).toContainEqual(record(peer.address, V + 1, "me", true));
  });
});

describe("a peer's own version", () => {
  test("starts at the configured version", () => {
    const peer = new LoneCore({ version: V, name: "me" });
    expect(peer.ask()).toEqual([record(peer.address, V, "me")]);
  });

  test("rises with each update, which the next exchanges carry", () => {
    const peer = new LoneCore({ version: V });
    peer.core.updateInfo({ name: "new" });
    expect(peer.ask()).toEqual([record(peer.address, V + 1, "new")]);
    expect(peer.core.self).toMatchObject({ info: { name: "new" }, version: V + 1 });
  });

  test("rises above a caller's claim about the peer", () => {
    const peer = new LoneCore({ version: V, name: "me" });
    expect(peer.ask(record(peer.address, V + 7, "forged"))).toEqual([
      record(peer.address, V + 8, "me"),
    ]);
    expect(peer.core.counters.refutations).toBe(1);
  });

  test("rises above a deletion in an answer", () => {
    const peer = new LoneCore({ version: V, name: "me" });
    peer.ask(record(ALICE, V));
    peer.answer(ALICE, [record(ALICE, V), record(peer.address, V + 1, "me", true)]);
    expect(peer.self).toEqual(record(peer.address, V + 2, "me"));
  });

  test("does not change for an identical or older claim", () => {
    const peer = new LoneCore({ version: V, name: "me" });
    peer.ask(record(peer.address, V, "me"), record(peer.address, V - 1, "older", true));
    expect(peer.self.version).toBe(V);
    expect(peer.core.counters.refutations).toBe(0);
  });

  test.each([maxVersion + 1, MAX_INT32])("does not follow a forged version of %d", (forged) => {
    const peer = new LoneCore({ version: V });
    peer.ask(record(peer.address, forged), record(peer.address, forged, "", true));
    expect(peer.self.version).toBe(V);
    expect(peer.rejected("version-out-of-range")).toBe(2);
    peer.core.updateInfo({ name: "still free to write" });
    expect(peer.self).toEqual(record(peer.address, V + 1, "still free to write"));
  });

  test("rises by 2 when an answer omits the peer, because a legacy peer has deleted it", () => {
    const peer = new LoneCore({ version: V });
    peer.ask(record(ALICE, 0));
    peer.answer(ALICE, [record(ALICE, 0), record(BOB, 0)]);
    expect(peer.self.version).toBe(V + 2);
  });

  test("does not change when the answer lists the peer", () => {
    const peer = new LoneCore({ version: V });
    peer.meet(record(ALICE, 0));
    expect(peer.self.version).toBe(V);
  });

  test("does not change when the answer was truncated, because the dropped part may have listed the peer", () => {
    const peer = new LoneCore({ version: V });
    peer.ask(record(ALICE, 0));
    peer.answer(ALICE, [record(ALICE, 0)], false);
    expect(peer.self.version).toBe(V);
  });

  test("does not change when the answer omits even its own sender", () => {
    const peer = new LoneCore({ version: V });
    peer.ask(record(ALICE, 0));
    peer.answer(ALICE, [record(BOB, 0)]);
    expect(peer.self.version).toBe(V);
  });

  test("soon passes the version at which a legacy peer deleted an earlier boot", () => {
    const peer = new LoneCore({ version: V });
    const deletedAt = V + 86_400;
    const isListed = () => peer.self.version > deletedAt;
    peer.behave(ALICE, () => [record(ALICE, 0), ...(isListed() ? [peer.self] : [])]);
    peer.ask(record(ALICE, 0));
    expect(isListed()).toBe(true);
    const { version } = peer.self;
    peer.advance(60 * pingPeriodMs);
    expect(peer.self.version).toBe(version);
  });

  test("rises at most maxVersionLead ahead if the peer is never listed", () => {
    const peer = new LoneCore({ version: V, limits: { maxVersionLead: 1_000 } });
    peer.behave(ALICE, () => [record(ALICE, 0)]);
    peer.ask(record(ALICE, 0));
    expect(peer.dialsOf(ALICE)).toBeLessThanOrEqual(10);
    const seconds = 100;
    peer.advance(seconds * 1_000);
    expect(peer.dialsOf(ALICE)).toBeLessThanOrEqual(10 + seconds);
    expect(peer.self.version).toBeLessThanOrEqual(V + seconds + 1_000);
  });
});

describe("immediate failure detection", () => {
  test("a member that refuses an exchange and then a ping has failed at once", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V, "alice"));
    peer.advance(pingPeriodMs);
    peer.refuse(ALICE);
    expect(peer.statusOf(ALICE)).toBe("live");
    peer.refuse(ALICE);
    expect(peer.statusOf(ALICE)).toBe("failed");
    expect(peer.listed()).toEqual([]);
    expect(peer.events.at(-1)).toEqual({
      type: "member-failed",
      member: {
        address: ALICE,
        info: { name: "alice" },
        status: "failed",
        ...AVAILABLE,
        version: V,
      },
      reason: "connection refused",
    });
  });

  test("a member whose exchange times out stays live if it answers a ping", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 0, "an original that pings someone silent"));
    peer.behave(ALICE, "only pongs");
    peer.advance(60 * pingPeriodMs);
    expect(peer.statusOf(ALICE)).toBe("live");
    expect(peer.core.counters.pingsAnswered).toBeGreaterThanOrEqual(59);
    // The ping counted as contact, so other members get their turn too.
    peer.meet(record(BOB, V));
    peer.behave(BOB, () => [record(BOB, V), peer.self]);
    const before = peer.dialsOf(BOB);
    peer.advance(10 * pingPeriodMs);
    expect(peer.dialsOf(BOB)).toBe(before + 5);
  });

  test("a member that answers neither the exchange nor the ping has failed", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    peer.advance(pingPeriodMs);
    peer.timeOut(ALICE);
    peer.timeOut(ALICE);
    expect(peer.statusOf(ALICE)).toBe("failed");
    expect(peer.core.counters).toMatchObject({
      exchangesFailed: 1,
      pingsStarted: 1,
      pingsFailed: 1,
      pingsAnswered: 0,
    });
  });

  test("a failure does not affect the other members", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    peer.meet(record(BOB, V));
    peer.behave(ALICE, "refuses");
    peer.behave(BOB, () => [record(BOB, V), peer.self]);
    peer.advance(10 * pingPeriodMs);
    expect(addressesOf(peer.listed())).toEqual([BOB]);
  });
});

describe("a relayed address", () => {
  test("is dialled, and listed with its own record once it answers", () => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, V, "what others say"));
    expect(peer.listed()).toEqual([]);
    expect(peer.core.sizes.live).toBe(1);
    peer.answer(ALICE, [record(ALICE, V + 1, "alice"), peer.self]);
    expect(peer.listed()).toEqual([record(ALICE, V + 1, "alice")]);
    expect(peer.events).toEqual([
      {
        type: "member-joined",
        member: {
          address: ALICE,
          info: { name: "alice" },
          status: "live",
          ...AVAILABLE,
          version: V + 1,
        },
      },
    ]);
  });

  test("is also taken from the answers of members", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V), record(BOB, V, "bob"));
    expect(peer.member(BOB)).toBeUndefined();
    peer.answer(BOB, [record(BOB, V, "bob"), peer.self]);
    expect(peer.member(BOB)).toEqual(record(BOB, V, "bob"));
  });

  test.each(["refuses", "is silent"] as const)("that %s is never listed", (behaviour) => {
    const peer = new LoneCore();
    peer.behave(ALICE, behaviour);
    for (let minute = 0; minute < 10; minute += 1) {
      peer.ask(record(ALICE, V + minute));
      peer.advance(60_000);
    }
    expect(peer.statusOf(ALICE)).toBeUndefined();
    expect(peer.events).toEqual([]);
    expect(peer.core.sizes).toMatchObject({ live: 1, dead: 0, candidates: 0, calls: 0 });
  });

  test("that answers only a ping may be busy, and is listed with the newest relayed record", () => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, 3, "older"));
    peer.ask(record(ALICE, 4, "newer"));
    peer.ask(record(ALICE, 2, "oldest"));
    peer.timeOut(ALICE);
    peer.pong(ALICE);
    expect(peer.listed()).toEqual([record(ALICE, 4, "newer")]);
  });

  test("that refuses the connection is not pinged", () => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, V));
    peer.refuse(ALICE);
    expect(peer.callsTo(ALICE)).toEqual([]);
    expect(peer.core.counters.pingsStarted).toBe(0);
  });

  test("that is marked as deleted is not dialled", () => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, V, "", true));
    peer.advance(60_000);
    expect(peer.exchanges).toEqual([]);
  });

  test("that does not answer is dialled with back-off, one call at a time", () => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, V));
    peer.ask(record(ALICE, V));
    expect(peer.callsTo(ALICE).length).toBe(1);
    peer.behave(ALICE, "refuses");
    for (let second = 0; second < 3_600; second += 1) {
      peer.ask(record(ALICE, V));
      peer.advance(1_000);
    }
    // The longest back-off is a minute, and jitter can halve it.
    expect(peer.dialsOf(ALICE)).toBeLessThanOrEqual(125);
    expect(peer.dialsOf(ALICE)).toBeGreaterThanOrEqual(60);
  });
});

describe("the record that a dialled member gives of itself is authoritative", () => {
  test("whatever version was held before", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 7, "before its restart"));
    peer.behave(ALICE, () => [record(ALICE, 0, "after its restart"), peer.self]);
    peer.advance(pingPeriodMs);
    expect(peer.listed()).toEqual([record(ALICE, 0, "after its restart")]);
    expect(peer.events.at(-1)).toMatchObject({ type: "member-updated" });
  });

  test("but a record in an incoming call is never first-hand", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 7, "alice"));
    peer.ask(record(ALICE, 0, "older"), record(ALICE, 7, "forged"));
    expect(peer.listed()).toEqual([record(ALICE, 7, "alice")]);
  });

  function fallen(): LoneCore {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 7, "before"));
    peer.advance(pingPeriodMs);
    peer.answer(ALICE, [record(ALICE, 0, "after"), peer.self]);
    return peer;
  }

  test.each([1, 6, 7])(
    "after a drop from version 7 to 0, a relayed version %d only causes a dial",
    (version) => {
      const peer = fallen();
      const before = peer.dialsOf(ALICE);
      peer.ask(record(ALICE, version, "relayed"));
      expect(peer.member(ALICE)).toEqual(record(ALICE, 0, "after"));
      expect(peer.dialsOf(ALICE)).toBe(before + 1);
      peer.answer(ALICE, [record(ALICE, 1, "its own update"), peer.self]);
      expect(peer.member(ALICE)).toEqual(record(ALICE, 1, "its own update"));
    },
  );

  test("after a drop from version 7 to 0, a relayed version 8 is an update", () => {
    const peer = fallen();
    const before = peer.dialsOf(ALICE);
    peer.ask(record(ALICE, 8, "relayed"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, 8, "relayed"));
    expect(peer.dialsOf(ALICE)).toBe(before);
  });

  test("the ceiling survives a failure of the member", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 7, "before"));
    peer.advance(pingPeriodMs);
    peer.refuse(ALICE);
    peer.refuse(ALICE);
    expect(peer.statusOf(ALICE)).toBe("failed");
    peer.ask(record(ALICE, 0, "after"));
    peer.answer(ALICE, [record(ALICE, 0, "after"), peer.self]);
    peer.ask(record(ALICE, 7, "before"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, 0, "after"));
  });

  test("the ceiling is removed once the member's own version exceeds it", () => {
    const peer = fallen();
    peer.ask(record(ALICE, 3, "relayed"));
    peer.answer(ALICE, [record(ALICE, 9, "its own update"), peer.self]);
    peer.ask(record(ALICE, 10, "relayed"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, 10, "relayed"));
  });

  test("endless relayed records below the ceiling cause dials at a bounded rate", () => {
    const peer = fallen();
    peer.behave(ALICE, () => [record(ALICE, 0, "after"), peer.self]);
    const others = (): number =>
      peer.exchanges.filter((call) => call.purpose.type !== "rotation").length;
    const before = others();
    for (let time = 0; time < 36_000; time += 1) {
      peer.ask(record(ALICE, 5, "relayed"));
      peer.advance(100);
    }
    expect(peer.member(ALICE)).toEqual(record(ALICE, 0, "after"));
    expect(others() - before).toBeLessThanOrEqual(130);
    expect(others() - before).toBeGreaterThanOrEqual(60);
  });
});

describe("an implausible version", () => {
  test("of a member is rejected, and causes a dial", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + maxVersionJump + 1, "forged"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V, "alice"));
    expect(peer.rejected("version-jump")).toBe(1);
    peer.answer(ALICE, [record(ALICE, V, "alice"), peer.self]);
    expect(peer.member(ALICE)).toEqual(record(ALICE, V, "alice"));
  });

  test("of a member is accepted from the member itself", () => {
    const peer = knowing(record(ALICE, 5, "an original"));
    peer.ask(record(ALICE, V, "now one of ours"));
    peer.answer(ALICE, [record(ALICE, V, "now one of ours"), peer.self]);
    expect(peer.member(ALICE)).toEqual(record(ALICE, V, "now one of ours"));
  });

  test("within maxVersionJump is accepted, and the member can refute it", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + maxVersionJump, "forged"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V + maxVersionJump, "forged"));
    peer.ask(record(ALICE, V + maxVersionJump + 1, "alice"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V + maxVersionJump + 1, "alice"));
  });

  test.each([maxVersion + 1, MAX_INT32])("of %d does not block a member's updates", (forged) => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, forged, "forged"), record(ALICE, forged, "", true));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V, "alice"));
    expect(peer.rejected("version-out-of-range")).toBeGreaterThanOrEqual(1);
    peer.answer(ALICE, [record(ALICE, V, "alice"), peer.self]);
    peer.ask(record(ALICE, V + 1, "renamed"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V + 1, "renamed"));
  });

  test.each([maxVersion + 1, MAX_INT32])("of %d does not block a new address", (forged) => {
    const peer = new LoneCore();
    peer.ask(record(ALICE, forged, "forged"));
    expect(peer.rejected("version-out-of-range")).toBe(1);
    peer.answer(ALICE, [record(ALICE, V, "alice"), peer.self]);
    expect(peer.member(ALICE)).toEqual(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + 1, "renamed"));
    expect(peer.member(ALICE)).toEqual(record(ALICE, V + 1, "renamed"));
  });

  test.each([maxVersion + 1, MAX_INT32])(
    "of %d does not block a new address that answers only a ping",
    (forged) => {
      const peer = new LoneCore();
      peer.behave(ALICE, "only pongs");
      peer.ask(record(ALICE, forged, "forged"));
      expect(peer.listed()).toEqual([]);
      for (let second = 0; second < 10; second += 1) {
        peer.advance(1_000);
        peer.ask(record(ALICE, forged, "forged"), record(ALICE, V, "alice"));
      }
      expect(peer.listed()).toEqual([record(ALICE, V, "alice")]);
    },
  );

  test("of a dead member does not revive it", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V, "alice"));
    peer.behave(ALICE, "refuses");
    peer.advance(pingPeriodMs);
    for (const version of [V + maxVersionJump + 1, MAX_INT32]) peer.ask(record(ALICE, version));
    peer.advance(10_000);
    expect(peer.statusOf(ALICE)).toBe("failed");
  });
});

describe("a relayed deletion", () => {
  test("is checked by a dial, and a member that answers stays live", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + 1, "alice", true));
    expect(peer.statusOf(ALICE)).toBe("live");
    peer.answer(ALICE, [record(ALICE, V + 2, "alice"), peer.self]);
    expect(peer.listed()).toEqual([record(ALICE, V + 2, "alice")]);
    expect(peer.events.map((event) => event.type)).toEqual(["member-joined"]);
  });

  test("marks the member as left if it does not answer", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + 1, "alice", true));
    peer.refuse(ALICE);
    peer.refuse(ALICE);
    expect(peer.statusOf(ALICE)).toBe("left");
    expect(peer.events.at(-1)).toMatchObject({ type: "member-left", member: { address: ALICE } });
  });

  test("marks the member as left if it confirms the deletion", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + 1, "alice", true));
    peer.answer(ALICE, [record(ALICE, V + 1, "alice", true), peer.self]);
    expect(peer.statusOf(ALICE)).toBe("left");
  });

  test("that the member refuted does not turn a later failure into a leave", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V + 1, "alice", true));
    peer.answer(ALICE, [record(ALICE, V + 2, "alice"), peer.self]);
    peer.behave(ALICE, "refuses");
    peer.advance(2 * LONG_PERIOD_MS);
    expect(peer.statusOf(ALICE)).toBe("failed");
  });

  test("that is not newer than the held record is ignored", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.ask(record(ALICE, V, "alice", true), record(ALICE, V - 1, "alice", true));
    expect(peer.callsTo(ALICE)).toEqual([]);
  });

  test("that is repeated for ever causes dials at a bounded rate", () => {
    const peer = knowing(record(ALICE, V, "alice"));
    peer.behave(ALICE, () => [record(ALICE, V, "alice"), peer.self]);
    for (let time = 0; time < 36_000; time += 1) {
      peer.ask(record(ALICE, V + 1, "alice", true));
      peer.advance(100);
    }
    const dials = peer.exchanges.filter((call) => call.purpose.type === "dial");
    expect(dials.length).toBeLessThanOrEqual(130);
    expect(peer.statusOf(ALICE)).toBe("live");
  });
});

describe("a dead member", () => {
  function withDead(behaviour: "refuses" | "is silent" = "refuses"): LoneCore {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V, "alice"));
    peer.behave(ALICE, behaviour);
    peer.advance(pingPeriodMs);
    expect(peer.statusOf(ALICE)).toBe("failed");
    return peer;
  }

  test("is not revived by relayed records", () => {
    const peer = withDead();
    for (let second = 0; second < 60; second += 1) {
      peer.ask(record(ALICE, V + second, "alice"));
      peer.advance(1_000);
    }
    expect(peer.statusOf(ALICE)).toBe("failed");
    expect(peer.listed()).toEqual([]);
  });

  test("is revived by its own answer, at any version", () => {
    for (const version of [0, V - 1, V, V + 1, MAX_INT32]) {
      const peer = withDead();
      peer.behave(ALICE, () => [record(ALICE, version, "alice is back"), peer.self]);
      peer.advance(10_000);
      expect(peer.listed()).toEqual([record(ALICE, version, "alice is back")]);
      expect(peer.events.map((event) => event.type)).toEqual([
        "member-joined",
        "member-failed",
        "member-joined",
      ]);
    }
  });

  test("is revived within seconds, even if no other peer knows of it", () => {
    const peer = withDead();
    peer.advance(600_000);
    peer.behave(ALICE, () => [record(ALICE, V + 600, "alice"), peer.self]);
    peer.advance(5_000 + reconnectPeriodMs);
    expect(peer.statusOf(ALICE)).toBe("live");
  });

  test("is dialled and revived at once when it is relayed as live after its back-off", () => {
    // Periodic reconnects are off, so only a relayed record can cause a dial.
    const peer = new LoneCore({ timing: { reconnectPeriodMs: LONG_PERIOD_MS } });
    peer.meet(record(ALICE, V, "alice"));
    peer.behave(ALICE, "refuses");
    peer.advance(60_000);
    peer.behave(ALICE, () => [record(ALICE, V + 60, "alice"), peer.self]);
    expect(peer.statusOf(ALICE)).toBe("failed");
    peer.ask(record(ALICE, V + 60, "alice"));
    expect(peer.listed()).toEqual([record(ALICE, V + 60, "alice")]);
  });

  test("that answers only a ping is revived with its previous record", () => {
    const peer = withDead("is silent");
    peer.behave(ALICE, "only pongs");
    peer.advance(10_000);
    expect(peer.listed()).toEqual([record(ALICE, V, "alice")]);
  });

  test("that is relayed as live is dialled at a bounded rate", () => {
    const peer = withDead();
    const before = peer.dialsOf(ALICE);
    for (let time = 0; time < 6_000; time += 1) {
      peer.ask(record(ALICE, V + 1, "alice"));
      peer.advance(100);
    }
    const dials = peer.dialsOf(ALICE) - before;
    // In 600 s, with a back-off of 2.5 s to 5 s after the first ones.
    expect(dials).toBeLessThanOrEqual(250);
    expect(dials).toBeGreaterThanOrEqual(110);
  });

  test("is also dialled unprompted, at most one dead member every 2 s", () => {
    const peer = new LoneCore();
    for (const address of manyAddresses(50)) {
      peer.meet(record(address, V));
      peer.behave(address, "refuses");
    }
    peer.advance(60 * pingPeriodMs);
    expect(peer.core.sizes).toMatchObject({ live: 1, dead: 50 });
    const before = peer.exchanges.length;
    peer.advance(200 * reconnectPeriodMs);
    const dialled = peer.exchanges.slice(before);
    expect(dialled.length).toBeLessThanOrEqual(200);
    expect(dialled.length).toBeGreaterThan(150);
    expect(new Set(dialled.map((call) => call.address)).size).toBeGreaterThan(40);
  });

  test("is forgotten after the retention, and no longer dialled", () => {
    const peer = withDead();
    peer.advance(deadRetentionMs - 10_000);
    expect(peer.statusOf(ALICE)).toBe("failed");
    peer.advance(10_000 + reconnectPeriodMs);
    expect(peer.statusOf(ALICE)).toBeUndefined();
    const before = peer.exchanges.length;
    peer.advance(600_000);
    expect(peer.exchanges.length).toBe(before);
  });
});

describe("an alias is never a member", () => {
  test("the member that answers at an alias is listed, and the alias is not", () => {
    const peer = new LoneCore();
    const alias = "alias.example:7946";
    peer.behave(ALICE, () => [record(ALICE, V, "alice"), peer.self]);
    peer.behave(alias, () => [record(ALICE, V, "alice"), peer.self]);
    peer.ask(record(alias, V, "forged"));
    expect(addressesOf(peer.listed())).toEqual([ALICE]);
    expect(peer.rejected("alias")).toBe(1);
    expect(peer.statusOf(alias)).toBeUndefined();
  });

  test("of two spellings of one address, the one with a written record is the member", () => {
    const [written, unwritten] = ["127.0.0.1:7946", "localhost:7946"];
    const answer = () => [record(written, 3, "original"), record(unwritten, 0)];
    for (const inOrder of [
      [written, unwritten],
      [unwritten, written],
    ]) {
      const peer = new LoneCore();
      for (const address of inOrder) {
        peer.behave(address, answer);
        peer.ask(record(address, 3));
        peer.advance(1);
      }
      expect(addressesOf(peer.listed())).toEqual([written]);
      expect(peer.statusOf(unwritten)).toBeUndefined();
    }
  });

  test("an alias that is relayed for ever is dialled with back-off", () => {
    const peer = new LoneCore();
    const alias = "alias.example:7946";
    peer.behave(alias, () => [record(peer.address, V, "me")]);
    for (let second = 0; second < 3_600; second += 1) {
      peer.ask(record(alias, V));
      peer.advance(1_000);
    }
    expect(peer.dialsOf(alias)).toBeLessThanOrEqual(125);
    expect(peer.listed()).toEqual([]);
  });

  test("a seed given by an alias leads to the member behind it", () => {
    const peer = new LoneCore();
    peer.behave("127.0.0.1:7946", () => [record(ALICE, V, "alice")]);
    peer.behave(ALICE, () => [record(ALICE, V, "alice"), peer.self]);
    peer.core.addSeed("127.0.0.1:7946", peer.now);
    peer.settle();
    expect(addressesOf(peer.listed())).toEqual([ALICE]);
    expect(peer.others).toContainEqual({ type: "seed-answered", seed: "127.0.0.1:7946" });
  });

  test("our own address under another name does not list us twice", () => {
    const peer = new LoneCore({ version: V });
    peer.behave("localhost:7946", () => [peer.self]);
    peer.ask(record("localhost:7946", V));
    expect(peer.core.sizes.live).toBe(1);
    expect(peer.self.version).toBe(V);
  });

  test("a member that omits itself stays listed, because a legacy peer may have accepted its own deletion", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, 3, "an original"));
    peer.behave(ALICE, () => [record(BOB, 0), peer.self]);
    peer.behave(BOB, "refuses");
    peer.advance(10 * pingPeriodMs);
    expect(peer.listed()).toEqual([record(ALICE, 3, "an original")]);
  });
});

describe("a peer's state is bounded", () => {
  test("members: one over the limit is rejected, and admitted after another dies", () => {
    const peer = new LoneCore({ limits: { maxMembers: 3 } });
    for (const address of [ALICE, BOB, CAROL]) {
      peer.behave(address, () => [record(address, V), peer.self]);
      peer.ask(record(address, V));
    }
    expect(addressesOf(peer.listed())).toEqual([ALICE, BOB]);
    expect(peer.core.sizes.live).toBe(3);
    expect(peer.rejected("members-full")).toBeGreaterThanOrEqual(1);
    peer.behave(ALICE, "refuses");
    peer.advance(2 * pingPeriodMs);
    peer.ask(record(CAROL, V));
    peer.advance(2 * pingPeriodMs);
    expect(addressesOf(peer.listed())).toEqual([BOB, CAROL]);
  });

  test("members: the limit holds even if all were dialled before it was reached", () => {
    const peer = new LoneCore({ limits: { maxMembers: 3 } });
    const all = manyAddresses(10);
    peer.ask(...all.map((address) => record(address, V)));
    for (const address of all) peer.answer(address, [record(address, V), peer.self]);
    expect(peer.core.sizes.live).toBe(3);
    expect(peer.rejected("members-full")).toBe(8);
  });

  test("candidates: a flood of invented addresses stays within maxCandidates", () => {
    const peer = new LoneCore({ limits: { maxCandidates: 100, maxDials: 4 } });
    for (let exchange = 0; exchange < 100; exchange += 1) {
      const ports = Array.from({ length: 1_000 }, (_, index) => index + 1);
      peer.ask(...ports.map((port) => record(`invented-${exchange}.example:${port}`, V)));
    }
    expect(peer.core.sizes.candidates).toBe(100);
    expect(peer.core.sizes.calls).toBe(4);
    expect(peer.rejected("candidates-full")).toBe(100 * 1_000 - 100 - 4);
    expect(peer.listed()).toEqual([]);
  });

  test("dead members: the oldest is forgotten first", () => {
    const peer = new LoneCore({ limits: { maxDeadMembers: 2 } });
    for (const address of [ALICE, BOB, CAROL]) {
      peer.meet(record(address, V));
      peer.behave(address, "refuses");
      peer.advance(pingPeriodMs);
      expect(peer.statusOf(address)).toBe("failed");
    }
    expect(peer.core.sizes.dead).toBe(2);
    expect(peer.statusOf(ALICE)).toBeUndefined();
    expect(peer.statusOf(CAROL)).toBe("failed");
  });

  test("seeds: one over the limit is refused", () => {
    const peer = new LoneCore({ limits: { maxSeeds: 1 } });
    expect(peer.core.addSeed(ALICE, peer.now)).toBe(true);
    expect(peer.core.addSeed(BOB, peer.now)).toBe(false);
    expect(peer.core.sizes.seeds).toBe(1);
  });

  test("pending exchanges: silent members hold at most maxExchanges calls", () => {
    const peer = new LoneCore({ limits: { maxExchanges: 3 } });
    for (const address of manyAddresses(10)) peer.meet(record(address, V));
    peer.advance(60 * pingPeriodMs);
    expect(peer.core.sizes.calls).toBe(3);
    expect(new Set(peer.exchanges.slice(10).map((call) => call.address)).size).toBe(3);
  });
});

describe("a peer's dial rate is bounded", () => {
  test("a flood of invented addresses causes no more dials than the limits allow", () => {
    const limits = { maxDials: 8, maxDialsPerSecond: 20 };
    const peer = new LoneCore({ limits });
    const invented = manyAddresses(5_000);
    for (const address of invented) peer.behave(address, "refuses");
    const startMs = peer.now;
    for (let time = 0; time < 100; time += 1) {
      const part = invented.slice(time * 50, (time + 1) * 50);
      peer.ask(...part.map((address) => record(address, V)));
      peer.advance(100);
    }
    const dials = peer.exchanges.length;
    expect(dials).toBeLessThanOrEqual(20 + 10 * 20);
    expect(dials).toBeGreaterThanOrEqual(200);
    expect(peer.core.counters.dialsStarted).toBe(dials);
    for (let fromMs = startMs; fromMs < peer.now; fromMs += 50) {
      const inSecond = peer.exchanges.filter(
        (call) => call.atMs >= fromMs && call.atMs < fromMs + 1_000,
      );
      expect(inSecond.length).toBeLessThanOrEqual(40);
    }
  });

  test("concurrent dials are limited, and the next begins when one ends", () => {
    const peer = new LoneCore({ limits: { maxDials: 3 } });
    peer.ask(...manyAddresses(10).map((address) => record(address, V)));
    expect(peer.core.sizes.calls).toBe(3);
    const [first] = peer.exchanges;
    peer.refuse(first?.address ?? "");
    expect(peer.core.sizes.calls).toBe(3);
    expect(peer.exchanges.length).toBe(4);
  });
});

describe("the rotation", () => {
  test("begins one exchange per period, with the least recently contacted member", () => {
    const peer = new LoneCore();
    const all = manyAddresses(5);
    for (const address of all) {
      peer.meet(record(address, V));
      peer.behave(address, () => [record(address, V), peer.self]);
      peer.advance(1);
    }
    const before = peer.exchanges.length;
    peer.advance(20 * pingPeriodMs);
    const turns = peer.exchanges.slice(before).map((call) => call.address);
    expect(turns.length).toBe(20);
    expect(turns).toEqual([...all, ...all, ...all, ...all]);
    for (const [index, call] of peer.exchanges.slice(before).entries()) {
      const previousMs = peer.exchanges[before + index - 1]?.atMs ?? 0;
      if (index > 0) expect(call.atMs - previousMs).toBeCloseTo(pingPeriodMs, 3);
    }
  });

  test("counts as contact only the answers to its own requests", () => {
    const peer = new LoneCore();
    for (const address of [ALICE, BOB]) {
      peer.meet(record(address, V));
      peer.behave(address, () => [record(address, V), peer.self]);
      peer.advance(1);
    }
    const before = peer.exchanges.length;
    // Alice's turn is still first, although she calls all the time.
    for (let time = 0; time < 100; time += 1) peer.ask(record(ALICE, V));
    peer.advance(pingPeriodMs);
    expect(peer.exchanges[before]?.address).toBe(ALICE);
  });

  test("begins at a random moment, so that peers started together do not act together", () => {
    const firstMs = Array.from({ length: 20 }, (_, seed) => new LoneCore({ seed })).map((peer) => {
      const startMs = peer.now;
      peer.meet(record(ALICE, V));
      peer.advance(pingPeriodMs);
      return (peer.exchanges[1]?.atMs ?? Number.NaN) - startMs;
    });
    expect(new Set(firstMs).size).toBe(20);
    expect(Math.min(...firstMs)).toBeLessThan(0.25 * pingPeriodMs);
    expect(Math.max(...firstMs)).toBeGreaterThan(0.75 * pingPeriodMs);
  });

  test("resumes with one exchange after a stall, and does not catch up on missed ones", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    peer.behave(ALICE, () => [record(ALICE, V), peer.self]);
    const before = peer.exchanges.length;
    peer.now += 3_600_000;
    peer.core.onTimeout(peer.now);
    peer.settle();
    expect(peer.exchanges.length).toBe(before + 1);
    peer.advance(10 * pingPeriodMs);
    expect(peer.exchanges.length).toBe(before + 11);
  });

  test("is quiet without members", () => {
    const peer = new LoneCore();
    peer.advance(600_000);
    expect(peer.exchanges).toEqual([]);
  });
});

describe("seeds", () => {
  test("are dialled for ever, and found however late they come up", () => {
    const peer = new LoneCore();
    peer.behave(ALICE, "refuses");
    peer.core.addSeed(ALICE, peer.now);
    peer.settle();
    expect(peer.others).toContainEqual({
      type: "seed-failed",
      seed: ALICE,
      reason: "connection refused",
    });
    peer.advance(24 * 3_600_000);
    peer.behave(ALICE, () => [record(ALICE, V, "alice"), peer.self]);
    peer.advance(5_000);
    expect(peer.listed()).toEqual([record(ALICE, V, "alice")]);
    const before = peer.dialsOf(ALICE);
    peer.behave(ALICE, "refuses");
    peer.advance(60_000);
    expect(peer.dialsOf(ALICE) - before).toBeGreaterThan(10);
  });

  test("that answer are dialled again now and then, so that a healed split is seen", () => {
    const peer = new LoneCore();
    const alias = "127.0.0.1:7946";
    peer.behave(alias, () => [record(ALICE, V), peer.self]);
    peer.behave(ALICE, () => [record(ALICE, V), peer.self]);
    peer.core.addSeed(alias, peer.now);
    peer.settle();
    peer.advance(600_000);
    expect(peer.dialsOf(alias)).toBeGreaterThanOrEqual(16);
    expect(peer.dialsOf(alias)).toBeLessThanOrEqual(28);
  });

  test("that answer but lead to no member are soon dialled again", () => {
    const peer = new LoneCore();
    const alias = "127.0.0.1:7946";
    peer.behave(alias, () => [record(ALICE, V)]);
    peer.behave(ALICE, "refuses");
    peer.core.addSeed(alias, peer.now);
    peer.settle();
    peer.advance(60_000);
    expect(peer.dialsOf(alias)).toBeGreaterThan(10);
  });

  test("that answer with an empty list count as failed", () => {
    const peer = new LoneCore();
    peer.behave(ALICE, () => []);
    peer.core.addSeed(ALICE, peer.now);
    peer.settle();
    expect(peer.others.at(-1)).toMatchObject({ type: "seed-failed", seed: ALICE });
  });

  test("given by name are resolved at each attempt, and every address is dialled", () => {
    const peer = new LoneCore();
    for (const address of [ALICE, BOB]) {
      peer.behave(address, () => [record(address, V), peer.self]);
    }
    peer.core.addSeed("gossip.example:7946", peer.now);
    peer.settle();
    expect(peer.others).toEqual([{ type: "lookup-seed", seed: "gossip.example:7946" }]);
    peer.resolve("gossip.example:7946", ALICE, BOB);
    expect(addressesOf(peer.listed())).toEqual([ALICE, BOB]);
    peer.advance(60_000);
    expect(peer.others.filter((effect) => effect.type === "lookup-seed").length).toBe(2);
  });

  test("whose name does not resolve are tried again", () => {
    const peer = new LoneCore();
    peer.core.addSeed("gossip.example:7946", peer.now);
    peer.settle();
    peer.resolve("gossip.example:7946");
    expect(peer.others.at(-1)).toEqual({
      type: "seed-failed",
      seed: "gossip.example:7946",
      reason: "no such name",
    });
    peer.advance(5_000);
    expect(peer.others.at(-1)).toEqual({ type: "lookup-seed", seed: "gossip.example:7946" });
  });

  test("whose name has many addresses are dialled at no more than maxAddressesPerSeed", () => {
    const peer = new LoneCore({ limits: { maxAddressesPerSeed: 5, maxDials: 2 } });
    peer.core.addSeed("gossip.example:7946", peer.now);
    peer.settle();
    peer.resolve("gossip.example:7946", ...manyAddresses(100));
    expect(peer.core.sizes.calls).toBe(2);
    for (const address of manyAddresses(5)) peer.refuse(address);
    expect(peer.exchanges.length).toBe(5);
  });

  test("that are this peer itself count as answered without a dial", () => {
    const peer = new LoneCore();
    peer.core.addSeed(peer.address, peer.now);
    peer.settle();
    expect(peer.others).toEqual([{ type: "seed-answered", seed: peer.address, isSelf: true }]);
    peer.core.addSeed("gossip.example:7946", peer.now);
    peer.settle();
    peer.resolve("gossip.example:7946", peer.address);
    expect(peer.others.at(-1)).toEqual({
      type: "seed-answered",
      seed: "gossip.example:7946",
      isSelf: true,
    });
    expect(peer.exchanges).toEqual([]);
  });

  test("are dialled soon after a member is lost, because they may know more", () => {
    const peer = new LoneCore();
    peer.behave(BOB, () => [record(BOB, V), peer.self]);
    peer.core.addSeed(BOB, peer.now);
    peer.meet(record(ALICE, V));
    peer.behave(ALICE, "refuses");
    peer.advance(3 * pingPeriodMs);
    expect(peer.statusOf(ALICE)).toBe("failed");
    const seedDials = (): number =>
      peer.exchanges.filter((call) => call.purpose.type === "seed").length;
    const before = seedDials();
    peer.advance(5_000);
    expect(seedDials()).toBeGreaterThan(before);
  });
});

describe("leaving", () => {
  function withMembers(count: number, maxDials: number): LoneCore {
    const peer = new LoneCore({ version: V, name: "me", limits: { maxDials } });
    for (const address of manyAddresses(count)) peer.meet(record(address, V));
    return peer;
  }

  test("notifies every live member once, with limited concurrency, and then ends", () => {
    const peer = withMembers(10, 3);
    const before = peer.exchanges.length;
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.core.sizes.calls).toBe(3);
    for (const address of manyAddresses(10)) {
      peer.behave(address, () => [record(address, V), record(peer.address, V + 1, "me", true)]);
    }
    const told = peer.exchanges.slice(before);
    expect(addressesOf(told.map((call) => record(call.address, V)))).toEqual(
      manyAddresses(10).sort(),
    );
    for (const call of told) {
      expect(call.purpose.type).toBe("leave");
      expect(call.records).toEqual([record(peer.address, V + 1, "me", true)]);
    }
    expect(peer.others).toEqual([{ type: "leave-ended", told: 10, untold: 0 }]);
    expect(peer.core.nextTimeoutMs(peer.now)).toBeUndefined();
  });

  test("ends at once if there is no member to notify", () => {
    const peer = new LoneCore();
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.others).toEqual([{ type: "leave-ended", told: 0, untold: 0 }]);
  });

  test("does not notify dead members or addresses that were only relayed", () => {
    const peer = withMembers(1, 16);
    peer.meet(record(ALICE, V));
    peer.behave(ALICE, "refuses");
    peer.behave(manyAddresses(1)[0] ?? "", () => [record(manyAddresses(1)[0] ?? "", V), peer.self]);
    peer.advance(3 * pingPeriodMs);
    peer.ask(record(BOB, V));
    const before = peer.exchanges.length;
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.exchanges.slice(before).map((call) => call.address)).toEqual(manyAddresses(1));
  });

  test("counts the members that it could not notify, and does not ping them", () => {
    const peer = withMembers(3, 16);
    peer.core.leave(peer.now);
    peer.settle();
    const [first = "", second = "", third = ""] = manyAddresses(3);
    peer.refuse(first);
    peer.timeOut(second);
    peer.answer(third, [record(third, V)]);
    expect(peer.others).toEqual([{ type: "leave-ended", told: 1, untold: 2 }]);
    expect(peer.core.counters.pingsStarted).toBe(0);
  });

  test("ends at its timeout, whatever the members do", () => {
    const peer = withMembers(5, 2);
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.core.nextTimeoutMs(peer.now)).toBe(peer.now + leaveTimeoutMs);
    peer.advance(leaveTimeoutMs - 1);
    // A wake-up that comes too early changes nothing.
    peer.core.onTimeout(peer.now);
    peer.settle();
    expect(peer.others).toEqual([]);
    peer.advance(1);
    expect(peer.others).toEqual([{ type: "leave-ended", told: 0, untold: 5 }]);
    peer.advance(60_000);
    expect(peer.others.length).toBe(1);
  });

  test("is idempotent", () => {
    const peer = withMembers(2, 16);
    peer.core.leave(peer.now);
    peer.core.leave(peer.now);
    peer.settle();
    expect(peer.core.sizes.calls).toBe(2);
    expect(peer.self.version).toBe(V + 1);
  });

  test("stops all other calls, while incoming calls are still answered", () => {
    const peer = withMembers(2, 16);
    peer.core.addSeed(CAROL, peer.now);
    peer.core.leave(peer.now);
    peer.settle();
    const before = peer.exchanges.length;
    peer.refuse(CAROL);
    const answer = peer.ask(record(ALICE, V), record(BOB, V, "", true));
    peer.advance(leaveTimeoutMs - 1);
    expect(peer.exchanges.length).toBe(before);
    expect(answer).toContainEqual(record(peer.address, V + 1, "me", true));
    expect(peer.core.self.status).toBe("left");
  });
});

describe("the interface to the driver", () => {
  test("a wake-up that comes too early does nothing", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    peer.behave(ALICE, () => [record(ALICE, V), peer.self]);
    peer.core.addSeed(BOB, peer.now);
    peer.settle();
    peer.refuse(BOB);
    const before = peer.exchanges.length;
    for (let step = 0; step < 100; step += 1) {
      const nextMs = peer.core.nextTimeoutMs(peer.now) ?? Number.POSITIVE_INFINITY;
      if (nextMs <= peer.now) break;
      peer.core.onTimeout(peer.now);
      peer.settle();
      expect(peer.core.nextTimeoutMs(peer.now)).toBe(nextMs);
      peer.now += (nextMs - peer.now) / 2;
    }
    expect(peer.exchanges.length).toBe(before);
  });

  test("the end of a call that is not pending changes nothing", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V));
    const { callId } = peer.exchanges[0] ?? { callId: 0 };
    const counters = { ...peer.core.counters };
    for (const id of [callId, 12_345]) {
      const records = [record(ALICE, V + 9, "late"), record(BOB, V)];
      peer.core.handle({ type: "exchange-answer", callId: id, records, complete: true }, peer.now);
      peer.core.handle({ type: "pong", callId: id }, peer.now);
      const reason = "late";
      peer.core.handle({ type: "call-failed", callId: id, timedOut: true, reason }, peer.now);
    }
    expect(peer.core.takeEffects()).toEqual([]);
    expect(peer.core.counters).toEqual(counters);
    expect(peer.listed()).toEqual([record(ALICE, V)]);
  });

  test("each effect is returned once", () => {
    const peer = new LoneCore();
    peer.core.updateInfo({ name: "new" });
    expect(peer.core.takeEffects().length).toBe(1);
    expect(peer.core.takeEffects()).toEqual([]);
  });

  test("the counters match the calls", () => {
    const peer = new LoneCore();
    peer.meet(record(ALICE, V), record(BOB, V));
    peer.refuse(BOB);
    peer.behave(ALICE, "only pongs");
    peer.advance(pingPeriodMs);
    peer.ask(record(ALICE, V), record(peer.address, V));
    expect(peer.core.counters).toEqual({
      exchangesStarted: 3,
      exchangesAnswered: 1,
      exchangesFailed: 2,
      pingsStarted: 1,
      pingsAnswered: 1,
      pingsFailed: 0,
      exchangesServed: 2,
      recordsReceived: 6,
      dialsStarted: 2,
      refutations: 1,
    });
  });
});
