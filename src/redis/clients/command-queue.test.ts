import { expect, test } from "vitest";
import { ManualClock } from "../../../test/support/manual-clock.js";
import { encodeUnit, UNIT } from "../core/batch-format.js";
import { Linger } from "../services/linger.js";
import { NOT_RUN } from "../services/primary-link.js";
import { CommandQueue } from "./command-queue.js";

test("a pop that was in flight when its connection closed is not sent again", async () => {
  const environment = new ManualClock();
  const link = { linger: new Linger(environment, () => {}), schedule() {} };
  const owner = { onProgress() {}, isCongested: () => false, getsMessages: () => false };
  const queue = new CommandQueue({ link, environment }, 1, owner);
  const pop = encodeUnit(UNIT.command, { database: 0, protocol: 2 }, ["BRPOP", "jobs", "0"]);
  queue.add(pop, "blocking pop");
  await environment.advance(1);
  expect(queue.take(1)).toContain("BRPOP");
  queue.dropFromBlocking();
  queue.onReplies(1, NOT_RUN);
  expect(queue.take(2)).toBe("");
});
