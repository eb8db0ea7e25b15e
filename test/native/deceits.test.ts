// Each lie of a hostile member, repeated endlessly: honest members still list each other,
// receive each other's updates, and detect each other's crashes.

import { describe, expect, test } from "vitest";
import type { Frame } from "../../src/membership/core/links/frames.js";
import { FEW_NEWCOMERS } from "../../src/membership/core/overlay/newcomers.js";
import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../src/membership/core/table/own-member.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { DECEIT_NAMES, deceive } from "../../src/simulator/world/deceits.js";
import type { HostileMember } from "../../src/simulator/world/hostile-member.js";
import { seededRandom } from "../../src/simulator/world/random.js";
import { expectUnharmedBy, PEERS } from "../support/honest-cluster.js";

const LIES_EVERY_MS = 200;

test.each(DECEIT_NAMES)(
  "a member that lies by %s costs honest members almost nothing",
  (deceit) => {
    expectUnharmedBy((liar) => deceive(liar, [deceit], LIES_EVERY_MS, seededRandom(1)));
  },
);

describe("a member that tells everyone but the victim that the victim failed", () => {
  /** Few enough for a full mesh. */
  const FEW_PEERS = 8;
  const victim = Simulator.addressOf(FEW_PEERS - 1);

  function failed(record: MemberRecord): MemberRecord {
    const expiresAt = Math.ceil(record.generation / 60_000) + 1_440;
    return { ...record, status: "failed", expiresAt };
  }

  function rumor(record: MemberRecord): Frame {
    return { type: "rumors", records: [wholeRecord(record)], first: true, unconfirmed: false };
  }

  /** The liar's record of the victim. Also links the liar to all members. */
  function heldOf(liar: HostileMember): MemberRecord {
    const { linked, records, hello, peer } = liar;
    for (const { address } of records) {
      if (address !== peer.address && !linked.includes(address)) liar.links(address, hello);
    }
    const held = records.find(({ address }) => address === victim);
    if (held === undefined) throw new Error("the liar does not know its victim");
    return held;
  }

  test("does not stop the victim from hearing the claim and refuting it", () => {
    expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        liar.says(rumor(failed(heldOf(liar))), (address) => address !== victim);
      });
    }, FEW_PEERS);
  });

  test("does not prolong the victim's absence by sending it a later generation of itself", () => {
    expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        const held = heldOf(liar);
        const later = { ...held, generation: held.generation + 1 };
        liar.says(rumor(later), (address) => address === victim);
        liar.says(rumor(failed(held)), (address) => address !== victim);
      });
    }, FEW_PEERS);
  });
});

describe("a member that invents members", () => {
  const AT_ONCE = 50;
  /** Four per honest member, plus a reporter's minimum share. */
  const MOST_LISTED = 4 * PEERS + FEW_NEWCOMERS;
  const GIVEN_UP_MS = 60_000;
  let invented = 0;

  /** Records with addresses that were never used before. */
  function fresh({ own }: HostileMember): MemberRecord[] {
    return Array.from({ length: AT_ONCE }, () => {
      invented += 1;
      return {
        ...own,
        address: `10.${200 + (invented >> 16)}.${(invented >> 8) & 255}.${invented & 255}:7946`,
      };
    });
  }

  function falseMembersOf({ peer }: SimPeer): number {
    return [...peer.members().keys()].filter((address) => /^10\.2\d\d\./.test(address)).length;
  }

  test("at ever new addresses does no harm, and gets few of them listed", () => {
    const { honest } = expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => liar.tells(...fresh(liar)));
    });
    for (const peer of honest) expect(falseMembersOf(peer)).toBeLessThanOrEqual(MOST_LISTED);
  });

  test("and reports them as failed and then as live gets no more of them listed", () => {
    const { honest } = expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        const records = fresh(liar);
        const expiresAt = Math.ceil(liar.own.generation / 60_000) + 1_440;
        liar.tells(
          ...records.map((record) => ({ ...record, status: "failed" as const, expiresAt })),
        );
        liar.tells(...records.map((record) => ({ ...record, incarnation: 1 })));
      });
    });
    for (const peer of honest) expect(falseMembersOf(peer)).toBeLessThanOrEqual(MOST_LISTED);
  });

  test("each with its own link from one port does no harm, and none stays listed", () => {
    let isLying = true;
    const { sim, honest } = expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        if (!isLying) return;
        const [one] = fresh(liar);
        if (one === undefined) return;
        const { linked, hello } = liar;
        for (const address of linked) liar.links(address, { ...hello, address: one.address });
        liar.tells(one);
      });
    });
    for (const peer of honest) expect(falseMembersOf(peer)).toBeLessThanOrEqual(MOST_LISTED);
    isLying = false;
    sim.runFor(GIVEN_UP_MS);
    expect(honest.map(falseMembersOf)).toEqual(honest.map(() => 0));
  });
});
