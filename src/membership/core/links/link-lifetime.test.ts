// Tests which links are closed and by which side, exactly at each time limit and one millisecond after it.

import { describe, expect, test } from "vitest";
import { addressOf } from "../../../../test/support/native-records.js";
import {
  IDLE_LINK_MS,
  LINK_PATIENCE_MS,
  STALE_LINK_MS,
} from "../../../base/core/timing/native-timing.js";
import { lifetimeOf } from "./link-lifetime.js";
import { type LinkState, LinkTable } from "./link-table.js";

const [OWN, BOB] = [addressOf(1), addressOf(2)];
/** An address that sorts before ours. If both sides open a link, the link opened by this address is kept. */
const ABEL = addressOf(0);
const KEEP = { type: "keep" };

function tableWith(address: string, isOutbound: boolean): { links: LinkTable; link: LinkState } {
  const links = new LinkTable(OWN, 16);
  const link = isOutbound ? links.addOutbound(address, 0) : links.addInbound(-1, 0);
  links.setReady(link, address, 1);
  return { links, link };
}

function context(links: LinkTable, neighbours: readonly string[] = []) {
  return {
    links,
    neighbours: new Set(neighbours),
    pingPeriodMs: 1_000,
  };
}

describe("a link", () => {
  test("a link that we opened to a non-neighbour is closed after the idle timeout if it carries no application messages", () => {
    const { links, link } = tableWith(BOB, true);
    expect(lifetimeOf(link, context(links), IDLE_LINK_MS)).toEqual(KEEP);
    expect(lifetimeOf(link, context(links), IDLE_LINK_MS + 1)).toEqual({
      type: "close",
      reason: "no longer needed",
    });
    expect(lifetimeOf(link, context(links, [BOB]), IDLE_LINK_MS + 1)).toEqual(KEEP);
  });

  test("an idle link that the other side opened is left for that side to close", () => {
    const { links, link } = tableWith(BOB, false);
    expect(lifetimeOf(link, context(links), IDLE_LINK_MS + 1)).toEqual(KEEP);
  });

  test("a link to a neighbour is closed if it stays silent for longer than STALE_LINK_MS, whichever side opened it", () => {
    for (const isOutbound of [true, false]) {
      const { links, link } = tableWith(BOB, isOutbound);
      const at = context(links, [BOB]);
      expect(lifetimeOf(link, at, STALE_LINK_MS)).toEqual(KEEP);
      expect(lifetimeOf(link, at, STALE_LINK_MS + 1).type).toBe("close");
    }
  });

  test("an inbound link on which no hello arrives is refused after the idle timeout", () => {
    const links = new LinkTable(OWN, 16);
    const link = links.addInbound(-1, 0);
    expect(lifetimeOf(link, context(links), IDLE_LINK_MS)).toEqual(KEEP);
    expect(lifetimeOf(link, context(links), IDLE_LINK_MS + 1).type).toBe("refuse");
  });

  test("a duplicate link that we opened to a member is closed, unless it is still waiting for a seed's answer", () => {
    const { links, link } = tableWith(ABEL, true);
    links.setReady(links.addInbound(-1, 0), ABEL, 1);
    const at = context(links, [ABEL]);
    expect(links.isSuperfluous(link)).toBe(true);
    expect(lifetimeOf(link, at, LINK_PATIENCE_MS)).toEqual(KEEP);
    expect(lifetimeOf(link, at, LINK_PATIENCE_MS + 1).type).toBe("close");
    link.purpose = { type: "seed", seed: ABEL };
    expect(lifetimeOf(link, at, LINK_PATIENCE_MS + 1)).toEqual(KEEP);
  });

  test("a link that was replaced by a newer link is closed after the idle timeout, even if the other side opened it", () => {
    const { links, link } = tableWith(BOB, false);
    links.setReady(links.addInbound(-2, 1), BOB, 1);
    const at = context(links, [BOB]);
    expect(links.isSuperfluous(link)).toBe(true);
    expect(lifetimeOf(link, at, IDLE_LINK_MS)).toEqual(KEEP);
    expect(lifetimeOf(link, at, IDLE_LINK_MS + 1).type).toBe("close");
  });
});
