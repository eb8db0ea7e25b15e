// `gossip events`: prints the cluster's events, one per line.

import { timestampMs } from "@bufbuild/protobuf/wkt";
import { type Command, InvalidArgumentError } from "commander";
import { durationMsOf } from "gossip/internal/peer.js";
import { agentNowMs, type ClientFlags, clientCommand, follow } from "../client/admin-client.js";
import { parseCount } from "../common/arguments.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { streamPrinter } from "../output/answer-output.js";
import { eventLine } from "../output/member-table.js";
import { formatTime } from "../output/output.js";

/** A value for the `latest` field of a `WatchEvents` request that asks for all events that the agent has kept. */
const ALL_EVENTS = 2 ** 32 - 1;

interface EventsFlags extends ClientFlags {
  readonly since?: string;
  readonly last?: number;
  readonly count?: number;
  readonly follow: boolean;
}

export function eventsCommand(): Command {
  const command = clientCommand("events")
    .description("print events: joins, updates, suspicions, refutations, failures and leaves")
    .option(
      "--since <when>",
      "start this long ago, like 10m, or after a cursor from --json",
      parseSince,
    )
    .option("--last <n>", "start with this many of the latest events", parseCount)
    .option("--count <n>", "exit after this many events", parseCount)
    .option("--no-follow", "exit after the events so far")
    .action(showEvents);
  return addHelp(command, {
    examples: [
      ["gossip events", "until Ctrl-C"],
      ["gossip events --last 20", "with what happened before"],
      ["gossip events --since 10m --no-follow", "what happened in ten minutes"],
      ["gossip events --count 1", "wait for the next one"],
      ["gossip events --json | jq .event.type", "a line of JSON each"],
    ],
    text: `A cursor is good for the latest events of that agent's boot; with one that is too old, the
first line says how many are missing.`,
  });
}

/**
 * Validates the value of `--since`, which is a duration such as `10m` or an event cursor of the form `<id>.<position>`.
 */
function parseSince(text: string): string {
  if (durationMsOf(text) !== undefined || /^\S+\.\d+$/.test(text)) return text;
  throw new InvalidArgumentError("Write how long ago, like 10m, or the cursor of an event.");
}

async function showEvents(flags: EventsFlags): Promise<void> {
  endOnSignal();
  const { since = "", last, count = Number.POSITIVE_INFINITY } = flags;
  const agoMs = durationMsOf(since);
  const isPast = agoMs !== undefined || !flags.follow;
  const request = {
    cursor: agoMs === undefined ? since : "",
    latest: last ?? (isPast ? ALL_EVENTS : 0),
    pastOnly: !flags.follow,
  };
  const print = streamPrinter("events", flags);
  let fromMs: number | undefined;
  let shown = 0;
  const answers = follow(flags, (client, options) => client.watchEvents(request, options));
  for await (const answer of answers) {
    const { event } = answer;
    if (event === undefined) continue;
    // Compute the start time of `--since` here and not before the loop, because the agent's clock offset is known only
    // after its first response.
    fromMs ??= agoMs === undefined ? 0 : agentNowMs(flags) - agoMs;
    const atMs = event.at === undefined ? agentNowMs(flags) : timestampMs(event.at);
    if (atMs < fromMs) continue;
    print(answer, () => {
      console.log(`${formatTime(atMs)}  ${eventLine(event)}`);
    });
    shown += 1;
    if (shown >= count) return;
  }
}
