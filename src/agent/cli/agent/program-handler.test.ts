// Tests programs that answer requests: their limits, and how their failures are reported.

import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { collapsed, Peer, REPEATS_WRITTEN } from "gossip/internal/peer.js";
import { describe, expect, test } from "vitest";
import { eventually } from "../../../../test/support/eventually.js";
import { testFolder } from "../../../../test/support/folder.js";
import { needsPosix } from "../../../../test/support/platform.js";
import { RecordingLogger } from "../../../../test/support/recording-logger.js";
import { PROGRAM_CONCURRENCY, programHandler, runForEach } from "./program-handler.js";

const LONG_MS = 30_000;
const NOTHING = new Uint8Array(0);
const MIB = 1_048_576;

/** Writes an executable shell script, and returns its path. */
function script(text: string): string {
  needsPosix("/bin/sh");
  const path = join(testFolder(), "program.sh");
  writeFileSync(path, `#!/bin/sh\n${text}\n`);
  chmodSync(path, 0o755);
  return path;
}

function run(program: string, signal = new AbortController().signal) {
  return programHandler("task", program, LONG_MS)(NOTHING, { from: "10.0.0.1:7946", signal });
}

describe("a program that answers requests for gossip agent --handle", () => {
  test("a --handle program may write 1 MiB of output, and its request fails with TOO_MUCH_OUTPUT above that", async () => {
    expect(await run(script(`head -c ${MIB} /dev/zero`))).toHaveLength(MIB);
    const tooMuch = run(script(`head -c ${MIB + 1} /dev/zero; sleep 60`));
    await expect(tooMuch).rejects.toMatchObject({ code: "TOO_MUCH_OUTPUT" });
  });

  test("the output of a --handle program is parsed as JSON, and empty output gives the answer undefined", async () => {
    expect(await run(script("echo '{\"size\": 7}'"))).toEqual({ size: 7 });
    expect(await run(script("exit 0"))).toBeUndefined();
  });

  test("a request fails with NOT_RUN if its --handle program does not exist", async () => {
    await expect(run("/nowhere/program")).rejects.toMatchObject({ code: "NOT_RUN" });
  });

  test("aborting a request kills its --handle program with SIGKILL", async () => {
    const mark = join(testFolder(), "begun");
    const program = script(`(touch ${mark}; sleep 60) & wait`);
    const aborter = new AbortController();
    const ended = run(program, aborter.signal);
    await eventually(() => expect(existsSync(mark)).toBe(true));
    aborter.abort();
    await expect(ended).rejects.toMatchObject({ code: "EXIT_SIGKILL" });
  });

  test("an agent runs at most PROGRAM_CONCURRENCY instances of a --handle program at a time, and queues further requests", async () => {
    const folder = testFolder();
    const program = script(`touch ${folder}/$$; while [ ! -e ${folder}/go ]; do sleep 0.05; done`);
    const marks = () => readdirSync(folder).filter((name) => /^\d+$/.test(name)).length;
    await using peer = await Peer.start({ address: "127.0.0.1:0" });
    peer.handle(
      "task",
      { concurrency: PROGRAM_CONCURRENCY },
      programHandler("task", program, LONG_MS),
    );
    const requests = Array.from({ length: PROGRAM_CONCURRENCY + 1 }, () => {
      return peer.request(peer.address, "task", undefined, { timeoutMs: LONG_MS });
    });
    await eventually(() => expect(marks()).toBe(PROGRAM_CONCURRENCY));
    writeFileSync(join(folder, "go"), "");
    await Promise.all(requests);
    expect(marks()).toBe(PROGRAM_CONCURRENCY + 1);
  });
});

test("an agent suppresses repeated log lines of an --on program that fails for every topic message", async () => {
  const logger = new RecordingLogger();
  const runs = join(testFolder(), "runs");
  const command = script(`echo >> ${runs}; exit 1`);
  await using peer = await Peer.start({ address: "127.0.0.1:0" });
  const topic = peer.topic("deploys");
  const parts = { topic: "deploys", command, timeoutMs: LONG_MS };
  const running = runForEach(topic.subscribe(), {
    ...parts,
    logger: collapsed(logger, () => 0),
  });
  const messages = 2 * REPEATS_WRITTEN;
  for (let index = 0; index < messages; index += 1) topic.publish(NOTHING);
  await eventually(() => expect(readFileSync(runs, "utf8")).toHaveLength(messages));
  await peer.stop();
  await running;
  expect(logger.lines).toHaveLength(REPEATS_WRITTEN);
});
