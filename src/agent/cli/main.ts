#!/usr/bin/env node

// The entry point of the `gossip` command line. It runs one command, and reports a failure as one line and an exit
// code.

import { type Command, CommanderError } from "commander";
import { GossipError } from "gossip/internal/peer.js";
import { agentCommand } from "./agent/agent.js";
import { CommandFailed } from "./common/command-failed.js";
import { EXIT_FAILURE, EXIT_OK, EXIT_USAGE, type ExitCode } from "./common/exit-codes.js";
import { cleanUp, exitAfterCleanUp } from "./common/interrupt.js";
import { rootCommand } from "./common/root-command.js";
import { runCommand } from "./run/run.js";

// Remove `__proto__`, like Node's flag --disable-proto=delete. Metadata and filter keys are user input and may be
// `__proto__`, and the message decoder puts them in plain objects.
Reflect.deleteProperty(Object.prototype, "__proto__");

/** Runs the command and returns the exit code. An expected failure is printed as one line, without a stack trace. */
async function run(argv: readonly string[]): Promise<ExitCode> {
  try {
    const root = await rootFor(argv[2]);
    try {
      await root.parseAsync(argv);
    } finally {
      await cleanUp();
    }
    return EXIT_OK;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT_OK : EXIT_USAGE;
    const isExpected = error instanceof GossipError || error instanceof CommandFailed;
    if (!isExpected) throw error;
    process.stderr.write(`gossip: ${error.message}\n`);
    if (error instanceof CommandFailed) return error.exitCode;
    return isUsageError(error) ? EXIT_USAGE : EXIT_FAILURE;
  }
}

/** Loads a long-lived command by itself, so that it does not keep the code of the other commands in memory. */
async function rootFor(name: string | undefined): Promise<Command> {
  if (name === "agent") return rootCommand([agentCommand()]);
  if (name !== "run") return (await import("./program.js")).program();
  const command = runCommand();
  const root = rootCommand([command]).enablePositionalOptions();
  // The flags after the program's name are the program's, even if a launcher has removed the "--".
  command.passThroughOptions();
  return root;
}

function isUsageError(error: GossipError): boolean {
  return error.code.startsWith("INVALID_") || error.code === "TOO_MANY_SEEDS";
}

// Exit with success if the reader of standard output closes the pipe early, as `head` does. Any other write error, such
// as a full disk, is a failure.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") return exitAfterCleanUp(EXIT_OK);
  process.stderr.write(`gossip: the output cannot be written: ${error.message}\n`);
  exitAfterCleanUp(EXIT_FAILURE);
});

// Ignore write errors on standard error. The exit code still reports a failed command.
process.stderr.on("error", () => {});

process.exitCode = await run(process.argv);
