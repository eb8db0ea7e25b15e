// Other peers can grow a peer's log by only a few lines a minute per member, whatever they claim.

import { expect, test } from "vitest";
import { RecordingLogger } from "../../../test/support/recording-logger.js";
import { REPEATS_WRITTEN, RepeatedLogLines } from "../../base/repeated-log-lines.js";
import type { MemberEvent } from "../core/table/member.js";
import { EngineLog } from "./engine-log.js";

const member = {
  address: "10.0.0.2:7946",
  info: { name: "b" },
  status: "live",
  phase: "ready",
  health: "serving",
  version: 1,
} as const;

test.each<[string, (each: number) => MemberEvent]>([
  ["suspected", (each) => ({ type: "member-suspected", member, reason: `${each} ms` })],
  [
    "cleared",
    (each) => ({ type: "suspicion-cleared", member, reason: `10.0.0.${each}:1 reaches it` }),
  ],
  ["dead", (each) => ({ type: "member-failed", member, reason: `10.0.0.${each}:1 says so` })],
  [
    "of another cluster",
    (each) => ({
      type: "peer-warned",
      member,
      warning: "other-cluster",
      message: `at 10.0.0.${each}:1`,
    }),
  ],
])(
  "a member that is %s a hundred times, for different reasons, causes only a few lines",
  (_, eventOf) => {
    const logger = new RecordingLogger();
    const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
    for (let each = 0; each < 100; each += 1) log.event(eventOf(each));
    expect(logger.messages).toHaveLength(REPEATS_WRITTEN);
  },
);

test("a flapping seed causes only a few lines", () => {
  const logger = new RecordingLogger();
  const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
  const seed = "10.0.0.2:7946";
  for (let each = 0; each < 100; each += 1) {
    log.seedOutcome({ type: "seed-failed", seed, reason: `after ${each} ms` });
    log.seedOutcome({ type: "seed-answered", seed });
  }
  expect(logger.messages).toHaveLength(2 * REPEATS_WRITTEN);
});

test("the lines of a deploy and a crash say what has happened", () => {
  const logger = new RecordingLogger();
  const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
  const seed = member.address;
  log.seedOutcome({ type: "seed-answered", seed });
  log.event({ type: "member-updated", member: { ...member, phase: "cordoned" } });
  log.event({ type: "member-failed", member, reason: "its port is closed" });
  log.seedOutcome({ type: "seed-failed", seed, reason: `${seed}: connect ECONNREFUSED` });
  log.seedOutcome({ type: "seed-answered", seed });
  expect(logger.messages).toEqual([
    `added a new seed ${seed}`,
    `${seed} updated its info: it is cordoned, and takes no new work`,
    `deleted ${seed} because of a failure: its port is closed`,
    `seed ${seed} did not answer: connect ECONNREFUSED`,
    `seed ${seed} answers again`,
  ]);
});
