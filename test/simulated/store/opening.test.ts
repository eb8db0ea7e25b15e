// Tests the warnings of `peer.store` about options that have no effect.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { RecordingLogger } from "../../support/recording-logger.js";

function warningsOf(openings, dataDir?) {
  const logger = new RecordingLogger();
  const sim = new Simulator({ seed: 1, peers: 1, options: { logger, dataDir } });
  for (const options of openings) sim.peer(0).peer.store("carts", options);
  return logger.messages.join();
}

test.each([
  [{ journal: true }, undefined, true],
  [{ journal: true }, "data", false],
  [{ journal: true, hold: false }, undefined, false],
  [{}, undefined, false],
])(
  "with %j and the dataDir %s, a store warns that it has no journal: %s",
  (options, dir, warns) => {
    expect(warningsOf([options], dir).includes("has no journal")).toBe(warns);
  },
);

test("a caller becomes a holder only if it opens the store again with hold: true", () => {
  expect(() => warningsOf([{ hold: false }, {}])).toThrow("was opened with hold: false");
  expect(warningsOf([{ hold: false }, { hold: false }, { hold: true }, {}])).not.toContain("hold");
});
