import { expect, test } from "vitest";
import { QUIET_MS } from "../placement/balance-clock.js";
import { BudgetShare } from "./budget-share.js";

/**
 * Returns the share of the holder `own` in a mostly empty store of 64 shards. `counts` and `weights` give each holder's
 * number of shards and its weight.
 */
function shareOf(own, counts, weights = counts.map(() => 1)) {
  const holders = counts.flatMap((count, holder) => Array(count).fill(holder));
  const directory = {
    holderOf: (shard) => holders[shard],
    weightOf: (holder) => weights[holder],
    candidates: new Map(weights.entries()),
  };
  const room = { isRoomy: true };
  const context = { directory, mesh: { membership: { address: own } }, shardCount: 64 };
  const share = new BudgetShare(context, room);
  share.update(0);
  return { share, room, holders };
}

test.each([
  ["a balanced store", [32, 32], [1, 1], [32, 32]],
  ["a holder with few shards", [62, 2], [1, 1], [50.9, 13.1]],
  ["a holder with few shards and a small weight", [62, 2], [31, 1], [62, 2]],
  ["a holder with few shards that takes no work", [62, 2], [1, 0], [50.9, 13.1]],
])("with %s, %j shards and the weights %j give the shares %j", (_, counts, weights, shares) => {
  for (const [own, count] of counts.entries())
    expect(count * shareOf(own, counts, weights).share.factor).toBeCloseTo(shares[own], 1);
});

test("a store that fills up stays levelled until the pause in rebalancing ends", () => {
  const { share, room } = shareOf(1, [62, 2]);
  room.isRoomy = false;
  share.update(QUIET_MS - 1);
  expect(share.factor).toBeGreaterThan(1);
  share.update(QUIET_MS);
  expect(share.factor).toBe(1);
});

test("once a store that has filled up is balanced, a new imbalance does not level its shares again", () => {
  const { share, room, holders } = shareOf(1, [32, 32]);
  room.isRoomy = false;
  share.update(1);
  holders.fill(0, 0, 62);
  share.onClaimChanged();
  share.update(2);
  expect(share.factor).toBe(1);
});
