import { expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { wholeRecord } from "../table/own-member.js";
import { HeldRumors } from "./held-rumors.js";

/** Builds `HeldRumors` for a single neighbour that has missed a probe. */
function silentNeighbour() {
  const link = { address: addressOf(1), isReady: true, missed: 1 };
  const held = new HeldRumors({
    address: addressOf(0),
    limits: { maxMembers: 10 },
    state: { isLeaving: false },
    table: { live: () => ({}) },
    links: { to: () => link },
    control: { congestion: { isSlow: () => false } },
  });
  const hold = (fields, kind = {}) => {
    const records = [wholeRecord(nativeRecord(addressOf(2), fields))];
    return held.hold(link, { records, first: false, unconfirmed: false, ...kind }, 0);
  };
  return { link, hold, take: () => Array.from(held.take("prompt", 0), ([, batch]) => batch) };
}

test.each([true, false])(
  "a peer delays a failure rumor for an unresponsive neighbour, and sends it exactly once when the neighbour responds again (unconfirmed: %s)",
  (unconfirmed) => {
    const { link, hold, take } = silentNeighbour();
    expect(hold({ status: "failed" }, { unconfirmed })).toBe(true);
    expect(take()).toEqual([]);
    link.missed = 0;
    expect(take()).toMatchObject([{ unconfirmed, first: false, records: [{ status: "failed" }] }]);
    expect(take()).toEqual([]);
  },
);

test("a peer that has queued a failure rumor for an unresponsive neighbour sends only the refutation if the failure is refuted first", () => {
  const { link, hold, take } = silentNeighbour();
  hold({ status: "failed" });
  hold({ incarnation: 1 });
  link.missed = 0;
  expect(take()).toMatchObject([{ records: [{ status: "live" }] }]);
});

test.each([
  ["a rumor of a join", {}, {}],
  ["a rumor of a leave", { status: "left" }, {}],
  ["a failure declaration that originates at this peer", { status: "failed" }, { first: true }],
])("a peer does not delay sending %s to an unresponsive neighbour", (_, fields, kind) => {
  expect(silentNeighbour().hold(fields, kind)).toBe(false);
});
