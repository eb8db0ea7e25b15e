// The commands that subscribe, and PUBSUB. PUBLISH runs at the primary, which puts all messages into one order.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { UNIT } from "../core/batch-format.js";
import { patternTest } from "../core/commands/collections.js";
import { fail, NOTHING, type Reply } from "../core/replies.js";
import { type AgentQuestion, QUICK_TIMEOUT_MS } from "../services/agent-roster.js";
import { KINDS, type Kind } from "../services/channels.js";
import { type AgentCommands, type Answer, inTurn, type Services } from "./agent-command.js";

const NAMES: AgentQuestion<Kind, string[]> = { name: "names" };

export function answerMessageQuestions({ roster, channels }: Services): void {
  roster.handle(NAMES, (kind) => channels.namesOf(kind));
}

function subscribing(kind: Kind): Answer {
  return inTurn((client, names) => {
    void warnOfSilence(client, names);
    client.subscriptions.subscribe(kind, names);
    return NOTHING;
  });
}

/**
 * Warns of a subscription to keyspace notifications that are turned off. A program may expect them from its Redis
 * server's configuration. It then sends no command that could be refused, and would silently receive nothing.
 */
async function warnOfSilence({ services }: Client, names: Words): Promise<void> {
  const needed = names.map((name) => /^__key(space|event)@/.exec(name)?.[1]).filter(Boolean);
  if (needed.length === 0) return;
  const flags = await services.link.ask(UNIT.notifications, []).catch(() => "KEg");
  const hasClass = /[^KE]/.test(flags);
  if (hasClass && needed.every((kind) => flags.includes(kind === "space" ? "K" : "E"))) return;
  services.figures.warnOnce(
    "a client has subscribed to keyspace notifications that are turned off: set redisNotifications in the config file, or send CONFIG SET notify-keyspace-events",
  );
}

function unsubscribing(kind: Kind): Answer {
  return inTurn((client, names) => {
    client.subscriptions.unsubscribe(kind, names);
    return NOTHING;
  });
}

/** Counts the names that have subscribers, for each of `KINDS`. It leaves out the agents that do not answer at once. */
export function countNames(services: Services): Promise<number[]> {
  return Promise.all(
    KINDS.map(async (kind) => (await namesOf(services, kind, QUICK_TIMEOUT_MS)).length),
  );
}

async function namesOf(
  { roster, channels }: Services,
  kind: Kind,
  timeoutMs?: number,
): Promise<string[]> {
  const ofAgents = await roster.ask(NAMES, kind, timeoutMs);
  return [...new Set([...ofAgents.flat(), ...channels.announcedNamesOf(kind)])];
}

function listing(kind: Kind, subcommand: string): Answer {
  return inTurn(async ({ services }, [pattern = "*", ...extra]): Promise<Reply> => {
    if (extra.length > 0)
      fail(`unknown subcommand or wrong number of arguments for '${subcommand}'. Try PUBSUB HELP.`);
    return (await namesOf(services, kind)).filter(patternTest(pattern));
  });
}

function counting(kind: "channels" | "sharded"): Answer {
  return inTurn(({ services }, names) =>
    names.flatMap((name) => [name, services.channels.countOf(name, kind)]),
  );
}

export const MESSAGE_COMMANDS: AgentCommands = {
  subscribe: subscribing("channels"),
  psubscribe: subscribing("patterns"),
  ssubscribe: subscribing("sharded"),
  unsubscribe: unsubscribing("channels"),
  punsubscribe: unsubscribing("patterns"),
  sunsubscribe: unsubscribing("sharded"),
  "pubsub|channels": listing("channels", "channels"),
  "pubsub|shardchannels": listing("sharded", "shardchannels"),
  "pubsub|numsub": counting("channels"),
  "pubsub|shardnumsub": counting("sharded"),
  "pubsub|numpat": inTurn(async ({ services }) => (await namesOf(services, "patterns")).length),
};
