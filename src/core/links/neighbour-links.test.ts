// The rate at which links to neighbours are opened, and which links count against it.

import { beforeEach, describe, expect, test } from "vitest";
import { forged, GENERATION } from "../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../test/support/lone-parts.js";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { LINK_PATIENCE_MS, NEWCOMER_MS } from "../base/native-timing.js";
import { MembershipTable } from "../membership/membership-table.js";
import { WallClock } from "../self/wall-clock.js";
import { LinkTable } from "./link-table.js";
import { NeighbourLinks } from "./neighbour-links.js";

const MEMBERS = 4;
/** Late enough that the peer is no longer a newcomer. */
const START_MS = NEWCOMER_MS + LINK_PATIENCE_MS;

let table: MembershipTable;
let opened: string[];
let overlay: NeighbourLinks;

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
      random: seededRandom(1),
      limits: { maxLinks: 16 },
      control: { open: (address) => opened.push(address) },
    },
    0,
  );
  overlay.maintain(START_MS);
});

/** The one link that was opened since the last call. */
function theOpened(): string {
  const [address, ...others] = opened.splice(0);
  expect(others).toEqual([]);
  if (address === undefined) throw new Error("no link was opened");
  return address;
}

describe("the limit of one link per second", () => {
  test("holds however many links are missing", () => {
    theOpened();
    overlay.maintain(START_MS + 999);
    expect(opened).toEqual([]);
    overlay.maintain(START_MS + 1_000);
    theOpened();
  });

  test("does not count a link to a member that is then suspected or fails", () => {
    table.setSuspected(theOpened(), true);
    overlay.maintain(START_MS + 1);
    table.merge(nativeRecord(theOpened(), { status: "failed", expiresAt: 10_000 }));
    overlay.maintain(START_MS + 2);
    theOpened();
  });

  test("counts an established link, whatever happens to its member", () => {
    const address = theOpened();
    overlay.onLinked(address);
    table.setSuspected(address, true);
    overlay.maintain(START_MS + 1);
    expect(opened).toEqual([]);
  });
});

test("a neighbour's back-off ends exactly when its link is due", () => {
  const parts = loneParts();
  const { neighbourLinks } = parts;
  parts.table.merge(forged(ALICE));
  neighbourLinks.onLinkFailed(ALICE, 0);
  neighbourLinks.maintain(0);
  expect(neighbourLinks.isResting(ALICE, neighbourLinks.dueAtMs - 1)).toBe(true);
  expect(neighbourLinks.isResting(ALICE, neighbourLinks.dueAtMs)).toBe(false);
});

test("a peer waits for a neighbour to dial only while that neighbour is a newcomer", () => {
  const dialled = [NEWCOMER_MS - 1, NEWCOMER_MS].map((ageMs) => {
    const parts = loneParts();
    parts.table.merge(forged(ALICE, { generation: GENERATION + START_MS - ageMs }));
    parts.neighbourLinks.maintain(START_MS);
    return parts.links.size;
  });
  expect(dialled).toEqual([0, 1]);
});
