// `gossip top`: a live view of the members, the agent and the events.

import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import {
  type Event,
  GetHealthResponseSchema,
  ListMembersResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import {
  agentNowMs,
  ask,
  type ClientFlags,
  clientCommand,
  follow,
} from "../client/admin-client.js";
import { listAll } from "../client/member-list.js";
import { parseDuration } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { usage } from "../common/usage.js";
import { plainJson } from "../output/plain-json.js";
import { type TopView, topFrame } from "../output/top-frame.js";

interface TopFlags extends ClientFlags {
  readonly interval: number;
  readonly once?: true;
}

const DEFAULT_INTERVAL_MS = 1_000;
/** The number of events to keep: enough to fill a tall terminal. */
const KEPT_EVENTS = 50;
/** The screen size that `gossip top` assumes when it prints only once, for example without a terminal. */
const PLAIN_SIZE = { columns: 160, rows: 60 };

export function topCommand(): Command {
  const command = clientCommand("top", { needsAgent: true })
    .description("watch the members, the agent's figures and the events, live")
    .option("--interval <duration>", "time between two refreshes (default: 1s)", parseDuration)
    .option("--once", "print once and exit; the default without a terminal")
    .action((flags: Omit<TopFlags, "interval"> & { readonly interval?: number }) => {
      return top({ ...flags, interval: flags.interval ?? DEFAULT_INTERVAL_MS });
    });
  return addHelp(command, {
    examples: [
      ["gossip top", "until q or Ctrl-C"],
      ["gossip top --once", "for a report"],
      ["gossip top --json --interval 10s", "a line of JSON each time"],
    ],
    text: "Members that need attention come first: those suspected, then those that failed.",
  });
}

async function top(flags: TopFlags): Promise<void> {
  if (flags.format === "csv") throw usage("gossip top has no columns: take --format jsonl");
  if (flags.format !== "table") return printLines(flags);
  if (flags.once === true || !process.stdout.isTTY) {
    return console.log(topFrame(await fetchView(flags, []), PLAIN_SIZE, agentNowMs(flags)));
  }
  await drawLive(flags);
}

/** Prints a line of JSON for each refresh. */
async function printLines(flags: TopFlags): Promise<void> {
  endOnSignal();
  for (;;) {
    const { health, list } = await fetchView(flags, []);
    const line = {
      health: plainJson(GetHealthResponseSchema, health),
      list: plainJson(ListMembersResponseSchema, list),
    };
    console.log(JSON.stringify(line));
    if (flags.once === true) return;
    await sleep(flags.interval);
  }
}

async function drawLive(flags: TopFlags): Promise<void> {
  const events: Event[] = [];
  // Fetch the data before taking over the terminal, so that a missing agent is reported as an ordinary error.
  let view = await fetchView(flags, events);
  const { openScreen } = await import("../output/live-screen.js");
  const screen = openScreen();
  let problem = "";
  void keepEvents(flags, events, screen.quit);
  try {
    for (;;) {
      screen.draw(`${topFrame(view, screen.size, agentNowMs(flags), problem)}\n\nq ends`);
      await sleep(flags.interval, undefined, { signal: screen.quit }).catch(() => {});
      if (screen.quit.aborted) break;
      [view, problem] = await refreshView(flags, events, view);
    }
  } finally {
    screen.close();
  }
}

async function fetchView(flags: TopFlags, events: readonly Event[]): Promise<TopView> {
  const [health, list, stats] = await Promise.all([
    ask(flags, (client, options) => client.getHealth({}, options)),
    listAll({}, flags),
    ask(flags, (client, options) => client.getStats({}, options)),
  ]);
  return { health, list, events, links: stats.figures["links"] ?? 0 };
}

/** Fetches a new view. If the agent does not answer, returns the previous view and the error message. */
async function refreshView(
  flags: TopFlags,
  events: readonly Event[],
  before: TopView,
): Promise<readonly [TopView, string]> {
  try {
    return [await fetchView(flags, events), ""];
  } catch (error) {
    if (error instanceof CommandFailed) return [before, error.message];
    throw error;
  }
}

/** Collects the latest events into `events`, and reconnects if the agent restarts. */
async function keepEvents(flags: TopFlags, events: Event[], quit: AbortSignal): Promise<void> {
  while (!quit.aborted) {
    try {
      const latest = events.length === 0 ? KEPT_EVENTS : 0;
      const answers = follow(
        flags,
        (client, options) => client.watchEvents({ latest }, options),
        quit,
      );
      for await (const { event } of answers) {
        if (event !== undefined) events.push(event);
        events.splice(0, events.length - KEPT_EVENTS);
      }
    } catch {
      // Ignore the stream's failure. If the agent is unreachable, the next refresh of the screen reports that.
    }
    await sleep(flags.interval, undefined, { signal: quit }).catch(() => {});
  }
}
