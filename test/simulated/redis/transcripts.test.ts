import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { CHECKSUMS_FILE, runSteps } from "../../support/redis/random-transcript.js";
import { replay, TRANSCRIPTS } from "../../support/redis/transcripts.js";
import { startAgents } from "./agents.js";

test.each(TRANSCRIPTS)("an agent replies as Redis does, for %s", async (_, lines) => {
  const { run, connect } = await startAgents(1);
  const client = connect();
  expect(await run(replay(lines, async (words) => (await client.call(words))[0]))).toEqual(lines);
});

test("an agent replies as Redis does to random commands, transactions and scripts", async () => {
  const { run, connect } = await startAgents(1);
  const client = connect();
  const steps = await run(runSteps((commands) => client.call(...commands)));
  const recorded = readFileSync(CHECKSUMS_FILE, "utf8").match(/\S\S/g);
  expect(steps.find(({ checksum }, index) => checksum !== recorded[index])).toBeUndefined();
});
