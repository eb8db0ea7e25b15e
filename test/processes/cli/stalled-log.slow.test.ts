// An agent whose log nobody reads: it does what it has to do all the same, and ends when it is told to.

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
/** Ctrl-S, which holds a terminal's output, and Ctrl-Q, which lets it go on. */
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

/** The agent does what it is asked, and logs it. */
async function rename(admin: string, name: string): Promise<void> {
  const { code, stderr } = await gossip(["info", "set", "--name", name, "--admin", admin]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
}

/** A pipe that holds as much as it can, open at both ends. */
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

/** What is in it. */
function drained(pipe: number): string {
  const chunk = Buffer.alloc(65_536);
  let text = "";
  try {
    for (;;) text += chunk.toString("utf8", 0, readSync(pipe, chunk));
  } catch {
    return text;
  }
}

test.each(["json", "pretty"])("goes on while a pipe is full, in the format %s", async (format) => {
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
});

test("ends though a pipe is full", async () => {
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

test("goes on when nobody is left to read a pipe", async () => {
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

test("goes on when its disk is full", async () => {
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

test("goes on while somebody holds its terminal", async () => {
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
