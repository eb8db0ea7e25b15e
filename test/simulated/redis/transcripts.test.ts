import { expect, test } from "vitest";
import { replay, TRANSCRIPTS } from "../../support/redis/transcripts.js";
import { startAgents } from "./agents.js";

test.each(TRANSCRIPTS)("an agent replies as Redis does, for %s", async (_, lines) => {
  const { run, connect } = await startAgents(1);
  const client = connect();
  expect(await run(replay(lines, async (words) => (await client.call(words))[0]))).toEqual(lines);
});
