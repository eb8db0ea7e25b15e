// Tests the rate at which links to neighbours are opened, and which links count against that rate.

import { beforeEach, describe, expect, test } from "vitest";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../../test/support/lone-parts.js";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { LINK_PATIENCE_MS, NEWCOMER_MS } from "../../../base/core/timing/native-timing.js";
import { LinkBackoff } from "../links/link-backoff.js";
import { LinkTable } from "../links/link-table.js";
import { MembershipTable } from "../table/membership-table.js";
import { WallClock } from "../table/wall-clock.js";
import { NeighbourLinks } from "./neighbour-links.js";

const MEMBERS = 4;
/** A time late enough that the peer under test does not count as newly started. */
const START_MS = NEWCOMER_MS + LINK_PATIENCE_MS;

let table: MembershipTable;
let opened: string[];
let overlay: NeighbourLinks;

function maintain(now: number): void {
  overlay.facts.settled({ type: "settled" }, now);
}

beforeEach(() => {
  table = new MembershipTable({
    own: nativeRecord(addressOf(0)),
    limits: DEFAULT_LIMITS,
    base: undefined,
    onChange: () => {},
  });
  for (let index = 1; index <= MEMBERS; index += 1) table.merge(nativeRecord(addressOf(index)));
  opened = [];
  overlay = new NeighbourLinks(
    {
      table,
      links: new LinkTable(addressOf(0)),
      wallClock: new WallClock(1_000_000, 1_000_000, 86_400_000, 0),
      massJoin: { postponedUntilMs: () => undefined, awaitsDial: () => false },
      state: {},
      control: {
        open: (address) => opened.push(address),
        backoff: new LinkBackoff(16, seededRandom(1)),
        congestion: { dialAtMs: (_address, now) => now },
      },
    },
    0,
  );
  maintain(START_MS);
});

/** Asserts that exactly one link was opened since the last call, and returns its address. */
function theOpened(): string {
  const [address, ...others] = opened.splice(0);
  expect(others).toEqual([]);
  if (address === undefined) throw new Error("no link was opened");
  return address;
}

describe("the limit of one new neighbour link per second", () => {
  test("a peer opens only one neighbour link per second, even if several links are missing", () => {
    theOpened();
    maintain(START_MS + 999);
    expect(opened).toEqual([]);
    maintain(START_MS + 1_000);
    theOpened();
  });

  test("a dial does not count against the rate limit on new neighbour links if its target is then suspected or declared failed", () => {
    table.setSuspected(theOpened(), true);
    maintain(START_MS + 1);
    table.merge(nativeRecord(theOpened(), { status: "failed", expiresAt: 10_000 }));
    maintain(START_MS + 2);
    theOpened();
  });

  test("an established link counts against the limit of one new neighbour link per second, even if its member is suspected afterwards", () => {
    const address = theOpened();
    overlay.facts.linked({ hello: { address } }, START_MS);
    table.setSuspected(address, true);
    maintain(START_MS + 1);
    expect(opened).toEqual([]);
  });
});

test("the timer for redialling a neighbour is due exactly when its back-off ends", () => {
  const parts = loneParts();
  parts.table.merge(forged(ALICE));
  parts.control.backoff.onFailed(ALICE, 0);
  parts.dispatcher.onFact({ type: "settled" }, 0);
  const dueAtMs = parts.neighbourLinks.nextAtMs();
  expect(parts.control.linkTo(ALICE, dueAtMs - 1)).toBeUndefined();
  expect(parts.control.linkTo(ALICE, dueAtMs)).toBeDefined();
});

test("a long-running peer with the smaller address dials a neighbour at once, but waits if that neighbour started less than NEWCOMER_MS ago", () => {
  const dialled = [NEWCOMER_MS - 1, NEWCOMER_MS].map((ageMs) => {
    const parts = loneParts();
    parts.table.merge(forged(ALICE, { generation: GENERATION + START_MS - ageMs }));
    parts.dispatcher.onFact({ type: "settled" }, START_MS);
    return parts.links.size;
  });
  expect(dialled).toEqual([0, 1]);
});
