import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";

test("in production, `journal: true` without a dataDir is refused, unless the peer does not hold the store", () => {
  const { peer } = new Simulator({ seed: 1, peers: 1 }).peer(0);
  peer.runtime.setup.isProduction = true;
  expect(() => peer.store("orders", { journal: true })).toThrow(
    expect.objectContaining({
      code: "INVALID_OPTION",
      message: expect.stringContaining("set GOSSIP_DATA_DIR"),
    }),
  );
  expect(() => peer.store("orders", { journal: true, hold: false })).not.toThrow();
});
