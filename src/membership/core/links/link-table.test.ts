// Tests that links are found by remote address, and that two peers with several links both pick the same link.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { addressOf } from "../../../../test/support/native-records.js";
import { LinkTable } from "./link-table.js";

const [OWN, BOB, CAROL] = [addressOf(1), addressOf(2), addressOf(3)];
/**
 * An address that sorts before ours. The order matters because, if both sides open a link, they keep the link of the
 * side with the smaller address.
 */
const ABEL = addressOf(0);

describe("a link", () => {
  test("an outbound link is indexed by the dialled address, and becomes ready after the hello", () => {
    const links = new LinkTable(OWN, 16);
    const link = links.addOutbound(BOB, 5);
    expect(link).toMatchObject({ isOutbound: true, address: BOB, isReady: false, openedAtMs: 5 });
    expect(link.id).toBeGreaterThan(0);
    expect(links.to(BOB)).toBe(link);
    expect(links.readyTo(BOB)).toBeUndefined();
    links.setReady(link, BOB, 1);
    expect(links.readyTo(BOB)).toBe(link);
    expect(links.addOutbound(BOB, 6).id).not.toBe(link.id);
  });

  test("an inbound link has no remote address until its hello arrives", () => {
    const links = new LinkTable(OWN, 16);
    const link = links.addInbound(-1, 5);
    expect(link).toMatchObject({ id: -1, isOutbound: false, address: undefined });
    expect(links.to(BOB)).toBeUndefined();
    expect(links.isSuperfluous(link)).toBe(false);
    links.setReady(link, BOB, 1);
    expect(links.readyTo(BOB)).toBe(link);
  });

  test("after the hello, a link is indexed by the address in the hello, not by the alias that was dialled", () => {
    const links = new LinkTable(OWN, 16);
    const link = links.addOutbound("seed.example:7946", 5);
    links.setReady(link, BOB, 1);
    expect(links.to("seed.example:7946")).toBeUndefined();
    expect(links.to(BOB)).toBe(link);
    expect(links.delete(link.id)).toBe(link);
    expect(links.to(BOB)).toBeUndefined();
  });

  test("deleting a link from the link table a second time returns undefined and leaves the other links in place", () => {
    const links = new LinkTable(OWN, 16);
    const [one, two] = [links.addOutbound(BOB, 5), links.addOutbound(BOB, 6)];
    expect([...links.values()]).toEqual([one, two]);
    expect(links.delete(two.id)).toBe(two);
    expect(links.delete(two.id)).toBeUndefined();
    expect([links.size, links.get(two.id), links.get(one.id)]).toEqual([1, undefined, one]);
    expect(links.to(BOB)).toBe(one);
  });
});

describe("among several links to one member", () => {
  test("the link table's readyBefore() returns only the ready links to earlier process instances of a member", () => {
    const links = new LinkTable(OWN, 16);
    const [former, opening] = [links.addInbound(-1, 5), links.addOutbound(BOB, 6)];
    const other = links.addInbound(-2, 7);
    links.setReady(former, BOB, 1);
    links.setReady(other, ABEL, 1);
    expect(links.readyBefore(BOB, 2)).toEqual([former]);
    expect(links.readyBefore(BOB, 1)).toEqual([]);
    links.setReady(opening, BOB, 2);
    expect(links.readyBefore(BOB, 2)).toEqual([former]);
  });

  test("the link table prefers a ready link, and between two ready links prefers the one opened by the peer with the smaller address", () => {
    const links = new LinkTable(OWN, 16);
    const opened = links.addOutbound(BOB, 5);
    const accepted = links.addInbound(-1, 6);
    links.setReady(accepted, BOB, 1);
    expect(links.to(BOB)).toBe(accepted);
    expect(links.isSuperfluous(accepted)).toBe(false);
    // The link that we opened must not be closed as a duplicate, and must not displace the accepted link: it is not
    // ready yet, and may still fail.
    expect(links.isSuperfluous(opened)).toBe(false);
    links.setReady(opened, BOB, 1);
    expect(links.to(BOB)).toBe(opened);
    expect([links.isSuperfluous(opened), links.isSuperfluous(accepted)]).toEqual([false, true]);
  });

  test("the link table prefers the newest link to a member when the same side opened all of them", () => {
    const links = new LinkTable(OWN, 16);
    for (const openedAtMs of [5, 9, 7]) links.setReady(links.addOutbound(BOB, openedAtMs), BOB, 1);
    expect(links.to(BOB)?.openedAtMs).toBe(9);
  });

  test("links to two different members do not count as duplicates of each other", () => {
    const links = new LinkTable(OWN, 16);
    const [toBob, toCarol] = [links.addOutbound(BOB, 5), links.addOutbound(CAROL, 5)];
    links.setReady(toBob, BOB, 1);
    links.setReady(toCarol, CAROL, 1);
    expect([links.isSuperfluous(toBob), links.isSuperfluous(toCarol)]).toEqual([false, false]);
  });
});

test("a link that missed two probes in a row counts as hung, and another link is preferred", () => {
  const links = new LinkTable(OWN, 16);
  const [opened, accepted] = [links.addOutbound(BOB, 5), links.addInbound(-1, 6)];
  links.setReady(opened, BOB, 1);
  links.setReady(accepted, BOB, 1);
  opened.missed = 2;
  expect(links.readyTo(BOB)).toBe(accepted);
  expect(links.isSuperfluous(accepted)).toBe(false);
  accepted.missed = 2;
  expect(links.to(BOB)).toBe(opened);
  expect(links.readyTo(BOB)).toBeUndefined();
  // A link is never closed in favour of another link that is also hung.
  expect([links.isSuperfluous(opened), links.isSuperfluous(accepted)]).toEqual([false, false]);
});

test("the link table avoids a link that missed a probe, unless the other link to that member missed a probe too", () => {
  const links = new LinkTable(OWN, 16);
  const [opened, accepted] = [links.addOutbound(BOB, 5), links.addInbound(-1, 6)];
  links.setReady(opened, BOB, 1);
  links.setReady(accepted, BOB, 1);
  expect(links.readyTo(BOB)).toBe(opened);
  opened.missed = 1;
  expect(links.readyTo(BOB)).toBe(accepted);
  accepted.missed = 1;
  expect(links.readyTo(BOB)).toBe(opened);
});

test("an outbound link counts as opening until its hello makes it ready", () => {
  const links = new LinkTable(OWN, 16);
  links.addInbound(-1, 6);
  expect(links.isOpening(BOB)).toBe(false);
  const opened = links.addOutbound(BOB, 5);
  expect(links.isOpening(BOB)).toBe(true);
  links.setReady(opened, BOB, 1);
  expect(links.isOpening(BOB)).toBe(false);
});

test("the link table reports itself full at the link limit, and lists a member's address only once even if it has two ready links", () => {
  const links = new LinkTable(OWN, 3);
  const [one, two] = [links.addOutbound(BOB, 5), links.addInbound(-1, 6)];
  links.setReady(one, BOB, 1);
  links.setReady(two, BOB, 1);
  expect(links.isFull).toBe(false);
  const third = links.addOutbound(CAROL, 7);
  expect([links.isFull, links.readyAddresses()]).toEqual([true, [BOB]]);
  links.setReady(third, CAROL, 1);
  expect(links.readyAddresses()).toEqual([BOB, CAROL]);
  links.delete(one.id);
  expect(links.isFull).toBe(false);
});

test("two peers with several links between them both choose the same link, in whatever order the links become ready", async () => {
  // Each boolean stands for one link, and is true if our side opened it. The links open in sequence, and become ready
  // in any order.
  const openers = fc.array(fc.boolean(), { minLength: 1, maxLength: 5 });
  const scenario = openers.chain((list) => {
    const order = fc.shuffledSubarray([...list.keys()], { minLength: list.length });
    return fc.tuple(fc.constant(list), order, order);
  });
  await fc.assert(
    fc.property(scenario, ([list, ownOrder, theirOrder]) => {
      const [own, theirs] = [new LinkTable(OWN, 16), new LinkTable(BOB, 16)];
      const links = list.map((isOurs, index) =>
        isOurs
          ? ([own.addOutbound(BOB, index), theirs.addInbound(-1 - index, index)] as const)
          : ([own.addInbound(-1 - index, index), theirs.addOutbound(OWN, index)] as const),
      );
      for (const index of ownOrder) own.setReady(links[index]?.[0] ?? never(), BOB, 1);
      for (const index of theirOrder) theirs.setReady(links[index]?.[1] ?? never(), OWN, 1);
      const used = own.to(BOB);
      expect(used).toBeDefined();
      const place = links.findIndex(([ours]) => ours === used);
      expect(theirs.to(OWN)).toBe(links[place]?.[1]);
      const kept = links.filter(([ours]) => !own.isSuperfluous(ours));
      expect(kept).toEqual([links[place]]);
    }),
  );
});

function never(): never {
  throw new Error("there is no such link");
}
