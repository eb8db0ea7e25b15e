#!/usr/bin/env node
// The command line: `gossip COMMAND`. Runs a command; its failure is one line, and an exit code.

import { CommanderError } from "commander";
import { GossipError } from "gossip/internal/peer.js";
import { agentCommand } from "./agent/agent.js";
import { CommandFailed } from "./command-failed.js";
import { EXIT_FAILURE, EXIT_OK, EXIT_USAGE, type ExitCode } from "./exit-codes.js";
import { rootCommand } from "./root-command.js";

// Keys of metadata and of filters are people's own, also `__proto__`: what reads messages fills plain objects with them.
// Node's flag --disable-proto=delete does the same.
Reflect.deleteProperty(Object.prototype, "__proto__");

/** Runs the command and gives the exit code; a failure is one line, without a stack trace. */
async function run(argv: readonly string[]): Promise<ExitCode> {
  try {
    // An agent runs for long, and is not to hold the code of all other commands.
    const root =
      argv[2] === "agent"
        ? rootCommand([agentCommand()])
        : (await import("./program.js")).program();
    await root.parseAsync(argv);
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

function isUsageError(error: GossipError): boolean {
  return error.code.startsWith("INVALID_") || error.code === "TOO_MANY_SEEDS";
}

// A reader that has seen enough, such as `head`, is no failure; a full disk is one.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") process.exit(EXIT_OK);
  process.stderr.write(`gossip: the output cannot be written: ${error.message}\n`);
  process.exit(EXIT_FAILURE);
});

// What went wrong is told by the exit code too, wherever its words cannot be written.
process.stderr.on("error", () => {});

process.exitCode = await run(process.argv);
