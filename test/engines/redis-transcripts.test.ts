import { expect, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { CHECKSUMS_FILE, runSteps } from "../support/redis/random-transcript.js";
import { connectTo } from "../support/redis/servers.js";
import { replay, TRANSCRIPTS } from "../support/redis/transcripts.js";

test.each(TRANSCRIPTS)("the transcript of %s has a real Redis's replies", async (_, lines) => {
  const { server, address } = await startBroker("valkey");
  await using _server = server;
  const client = await connectTo(address);
  expect(await replay(lines, (words) => client.call(...words))).toEqual(lines);
});

test("the random transcript has the checksums of a real Redis's replies", async () => {
  const { server, address } = await startBroker("valkey");
  await using _server = server;
  const client = await connectTo(address);
  const steps = await runSteps((commands) => client.pipeline(commands));
  const text = steps.map(({ checksum }) => checksum).join("");
  await expect(text.replace(/.{120}/g, "$&\n")).toMatchFileSnapshot(CHECKSUMS_FILE);
});
