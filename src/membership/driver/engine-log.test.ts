// Tests that other peers can add only a few lines per minute and member to a peer's log, whatever they claim.

import { expect, test } from "vitest";
import { RecordingLogger } from "../../../test/support/recording-logger.js";
import { REPEATS_WRITTEN, RepeatedLogLines } from "../../base/repeated-log-lines.js";
import { type MemberEvent, memberUpdated } from "../core/table/member.js";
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
    "belonging to another cluster",
    (each) => ({
      type: "peer-warned",
      member,
      warning: "other-cluster",
      message: `at 10.0.0.${each}:1`,
    }),
  ],
])(
  "a peer writes only a few log lines for a hundred events that report a member as %s, even if their reasons differ",
  (_, eventOf) => {
    const logger = new RecordingLogger();
    const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
    for (let each = 0; each < 100; each += 1) log.event(eventOf(each));
    expect(logger.messages).toHaveLength(REPEATS_WRITTEN);
  },
);

test("a seed that alternately fails and answers a hundred times produces only a few log lines", () => {
  const logger = new RecordingLogger();
  const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
  const seed = "10.0.0.2:7946";
  for (let each = 0; each < 100; each += 1) {
    log.seedOutcome({ type: "seed-failed", seed, reason: `after ${each} ms` });
    log.seedOutcome({ type: "seed-answered", seed });
  }
  expect(logger.messages).toHaveLength(2 * REPEATS_WRITTEN);
});

test("a peer logs readable lines when its seed is added, is cordoned, crashes and answers again", () => {
  const logger = new RecordingLogger();
  const log = new EngineLog(new RepeatedLogLines(logger, () => 0), "10.0.0.1:7946", 0);
  const seed = member.address;
  log.seedOutcome({ type: "seed-answered", seed });
  log.event(memberUpdated(member, { ...member, phase: "cordoned" }));
  log.event(memberUpdated(member, { ...member, startedAtMs: 1 }));
  log.event({ type: "member-failed", member, reason: "its port is closed" });
  log.seedOutcome({ type: "seed-failed", seed, reason: `${seed}: connect ECONNREFUSED` });
  log.seedOutcome({ type: "seed-answered", seed });
  expect(logger.messages).toEqual([
    `added a new seed ${seed}`,
    `${seed} updated its info: it is cordoned, and takes no new work`,
    `${seed} restarted`,
    `deleted ${seed} because of a failure: its port is closed`,
    `seed ${seed} did not answer: connect ECONNREFUSED`,
    `seed ${seed} answers again`,
  ]);
});

test("the log of an update has no metadata, old or new", () => {
  const lines = [];
  const logger = { info: (fields) => lines.push(fields) };
  const secret = { ...member, info: { name: "b", metadata: { token: "secret" } } };
  new EngineLog(logger, "10.0.0.1:7946", 0).event(memberUpdated(secret, secret));
  expect(lines).toMatchObject([{ member: { info: { name: "b" } } }]);
  expect(JSON.stringify(lines)).not.toContain("secret");
});
