// Tests an agent whose log output is blocked. It must keep working, and must exit when it is asked to.

import { spawnSync } from "node:child_process";
import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { start, startNode } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";

const MAIN = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
/** Control characters for a terminal: Ctrl-S pauses its output, and Ctrl-Q resumes it. */
const [HOLD, GO_ON] = ["\u0013", "\u0011"];

interface Ports {
  readonly flags: readonly string[];
  readonly admin: string;
}

async function onFreePorts(): Promise<Ports> {
  const [listen, admin] = await freePorts(2);
  const flags = ["--listen", `127.0.0.1:${listen}`, "--admin", `127.0.0.1:${admin}`];
  return { flags, admin: `127.0.0.1:${admin}` };
}

/** Renames the agent. This proves that the agent responds, and makes it write a log line. */
async function rename(admin: string, name: string): Promise<void> {
  const { code, stderr } = await gossip(["info", "set", "--name", name, "--admin", admin]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
}

/** Creates a FIFO, opens it for reading and writing, and fills it. Returns its file descriptor. */
function fullPipe(): number {
  const path = join(testFolder(), "pipe");
  expect(spawnSync("mkfifo", [path]).status).toBe(0);
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const filler = Buffer.alloc(4_096, "\n");
  expect(() => {
    for (;;) writeSync(pipe, filler);
  }).toThrow("EAGAIN");
  return pipe;
}

/** Reads and returns everything that is currently in the pipe. */
function drained(pipe: number): string {
  const chunk = Buffer.alloc(65_536);
  let text = "";
  try {
    for (;;) text += chunk.toString("utf8", 0, readSync(pipe, chunk));
  } catch {
    return text;
  }
}

test.each(["json", "pretty"])(
  "an agent keeps working while its log pipe is full, with the log format %s",
  async (format) => {
    const { flags, admin } = await onFreePorts();
    const pipe = fullPipe();
    const argv = [MAIN, "agent", ...flags, "--log-format", format];
    await using agent = startNode(argv, { stdio: ["ignore", pipe, "inherit"] });
    await eventually(() => rename(admin, "a"));
    await rename(admin, "b");
    let text = drained(pipe);
    await eventually(() => {
      text += drained(pipe);
      expect(text).toContain("update info");
    });
    agent.kill("SIGTERM");
    expect((await agent.ended).code).toBe(0);
    closeSync(pipe);
  },
);

test("an agent exits on SIGTERM even though its log pipe is full", async () => {
  const { flags, admin } = await onFreePorts();
  const pipe = fullPipe();
  await using agent = startNode([MAIN, "agent", ...flags], {
    stdio: ["ignore", pipe, "inherit"],
  });
  await eventually(() => rename(admin, "a"));
  agent.kill("SIGTERM");
  expect((await agent.ended).code).toBe(0);
  closeSync(pipe);
});

test("an agent keeps working after the reader of its log closes the pipe", async () => {
  const { flags, admin } = await onFreePorts();
  await using agent = startNode([MAIN, "agent", ...flags], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  await eventually(() => rename(admin, "a"));
  agent.process.stdout?.destroy();
  await rename(admin, "b");
  await rename(admin, "c");
  agent.kill("SIGTERM");
  expect((await agent.ended).code).toBe(0);
});

test("an agent keeps working when its log goes to a full disk", async () => {
  const { flags, admin } = await onFreePorts();
  const full = openSync("/dev/full", "w");
  await using agent = startNode([MAIN, "agent", ...flags], {
    stdio: ["ignore", full, "inherit"],
  });
  await eventually(() => rename(admin, "a"));
  agent.kill("SIGTERM");
  expect((await agent.ended).code).toBe(0);
  closeSync(full);
});

test("an agent keeps working while its terminal's output is paused with Ctrl-S", async () => {
  const { flags, admin } = await onFreePorts();
  const command = [process.execPath, MAIN, "agent", ...flags].join(" ");
  await using terminal = start("script", ["-qfec", command, "/dev/null"], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  await eventually(() => expect(terminal.stdout).toContain("admin service on"));
  terminal.write(HOLD);
  await rename(admin, "a");
  expect(terminal.stdout).not.toContain("update info");
  terminal.write(GO_ON);
  await eventually(() => expect(terminal.stdout).toContain("update info"));
  await gossip(["leave", "--admin", admin]);
  expect((await terminal.ended).code).toBe(0);
});
