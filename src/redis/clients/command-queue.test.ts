import { expect, test } from "vitest";
import { ManualClock } from "../../../test/support/manual-clock.js";
import { BLOCKED, encodeUnit, UNIT } from "../core/batch-format.js";
import { pack } from "../core/packing.js";
import { Linger } from "../services/linger.js";
import { NOT_RUN } from "../services/primary-link.js";
import { CommandQueue } from "./command-queue.js";

test.each([
  ["has not run", NOT_RUN],
  ["was blocked", { replies: [BLOCKED + pack(["0"])] }],
])("the socket is read again before each attempt of a pop that %s", async (_, outcome) => {
  const environment = new ManualClock();
  const link = { linger: new Linger(environment, () => {}), schedule() {} };
  const follower = { keepAlive() {} };
  const owner = { onProgress() {}, isCongested: () => false, getsMessages: () => false };
  const queue = new CommandQueue({ link, environment, follower, blocked: new Set() }, 1, owner);
  const pop = encodeUnit(UNIT.command, { database: 0, protocol: 2 }, ["BRPOP", "jobs", "0"]);
  queue.add(pop, "blocking pop");
  for (const call of [1, 2]) {
    expect(queue.take(call)).toBe("");
    await environment.advance(1);
    expect(queue.take(call)).toContain("BRPOP");
    queue.onReplies(call, outcome);
  }
});
