// Runs the built `gossip` command as a child process, and captures its output and exit code.

import type { ChildProcessByStdio } from "node:child_process";
import type { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { type Child, start } from "./child.js";

const MAIN = fileURLToPath(new URL("../../dist/cli/main.js", import.meta.url));

/**
 * Environment variables for every command. They raise the command's timeout, because on a busy machine a newly started
 * agent can take longer than the default to answer.
 */
const ENV = { TZ: "UTC", GOSSIP_TIMEOUT: "20s" };

/** The exit code and output of a command. */
export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The environment and input of a command. */
export interface CommandSetup {
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The command's standard input. */
  readonly input?: string | Uint8Array;
  /** The limit on the command's open file descriptors. */
  readonly descriptors?: number;
}

/** Runs `gossip` with these arguments until it ends. */
export async function gossip(argv: readonly string[], setup: CommandSetup = {}): Promise<Ended> {
  const { code, stdout, stderr } = await gossipChild(argv, setup).ended;
  return { code, stdout, stderr };
}

/** Starts `gossip`, for a test that reads or closes its streams itself. */
export function startGossip(argv: readonly string[], setup: CommandSetup = {}) {
  return gossipChild(argv, setup).process as ChildProcessByStdio<null, Readable, Readable>;
}

/** Starts `gossip` with these arguments. */
export function gossipChild(
  argv: readonly string[],
  { env = {}, cwd, descriptors, input }: CommandSetup = {},
): Child {
  const outer = Object.keys(process.env).filter((name) => name.startsWith("GOSSIP_"));
  const command = [process.execPath, MAIN, ...argv] as const;
  const bounded = [
    "/bin/sh",
    "-c",
    `ulimit -n ${descriptors}; exec "$@"`,
    "sh",
    ...command,
  ] as const;
  const [program, ...args] = descriptors === undefined ? command : bounded;
  const child = start(program, args, {
    stdio: [input === undefined ? "ignore" : "pipe", "pipe", "pipe"],
    env: { ...Object.fromEntries(outer.map((name) => [name, undefined])), ...ENV, ...env },
    cwd,
  });
  child.process.stdin?.end(input);
  return child;
}
