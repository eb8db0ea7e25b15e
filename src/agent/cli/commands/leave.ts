// `gossip leave`: makes an agent leave the cluster and exit.

import type { Command } from "commander";
import type { LeaveResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { takesLonger } from "../client/takes-longer.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

/** The default of `--timeout`. It limits only the agent's silence, because handing over stores can take minutes. */
const LEAVE_TIMEOUT_MS = 15_000;
const HEALTH_PERIOD_MS = 2_000;

export function leaveCommand(): Command {
  const command: Command = clientCommand("leave", { timeoutMs: LEAVE_TIMEOUT_MS, needsAgent: true })
    .description("make the agent leave the cluster and exit")
    .action(async (flags: ClientFlags) => {
      const hasDeadline = command.getOptionValueSource("timeout") !== "default";
      const answer = await leave(flags, hasDeadline);
      printAnswer("leave", answer, flags, () => {
        console.log(`the agent at ${flags.admin} has left the cluster`);
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip leave", "the agent on this machine"],
      ["gossip leave --admin 127.0.0.1:7981", "the one with that admin address"],
    ],
    text: "Waits while the agent hands over its stores, unless you set a limit with --timeout.\nSIGTERM also makes the agent leave. A supervisor that restarts it brings it back.",
  });
}

/** Makes the agent leave, and waits for as long as it answers health calls. */
async function leave(flags: ClientFlags, hasDeadline: boolean): Promise<LeaveResponse> {
  const over = new AbortController();
  const { signal } = over;
  const left = ask(flags, (client, options) =>
    client.leave({}, { ...(hasDeadline && options), signal }),
  );
  try {
    await Promise.race([left, watchHealth(flags, left, signal)]);
    return await left;
  } finally {
    over.abort();
  }
}

/** Tells the user why the command waits. Rejects if the agent stops answering before `left` settles. */
async function watchHealth(
  flags: ClientFlags,
  left: Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  let hasTold = false;
  try {
    while (await takesLonger(left, HEALTH_PERIOD_MS)) {
      await ask(flags, (client, options) => client.getHealth({}, { ...options, signal }));
      if (!hasTold) console.error(`gossip: the agent at ${flags.admin} is still leaving: waiting`);
      hasTold = true;
    }
  } catch (error) {
    // An agent that has just left refuses health calls, while its answer may still be in flight.
    if (await takesLonger(left, HEALTH_PERIOD_MS)) throw error;
  }
}
