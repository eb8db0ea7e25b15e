// The commands that configure and watch the cluster as one server.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/services.js";
import { indexOf } from "../core/numbers.js";
import { fail, OK, type Reply } from "../core/replies.js";
import { type AgentCommands, atOnce, inTurn } from "./agent-command.js";
import { configGet, configSet } from "./config.js";
import { info, RESET } from "./info.js";

async function slowCommands({ services }: Client, [given = "10"]: Words): Promise<Reply> {
  const problem = "count should be greater than or equal to -1";
  const count = indexOf(given, problem);
  if (count < -1) fail(problem);
  const entries = (await services.slowLog.entries()).slice(0, count < 0 ? undefined : count);
  return entries.map(({ atMicros, micros, words, client }) => [
    atMicros,
    Math.floor(atMicros / 1e6),
    micros,
    words,
    ...client,
  ]);
}

export const SERVER_COMMANDS: AgentCommands = {
  info: inTurn(info),
  "config|get": inTurn(configGet),
  "config|set": inTurn(configSet),
  "config|resetstat": inTurn(({ services }) => services.roster.ask(RESET, null).then(() => OK)),
  role: atOnce(() => ["master", 0, []]),
  "slowlog|get": inTurn(slowCommands),
  "slowlog|len": inTurn(async ({ services }) => (await services.slowLog.entries()).length),
  "slowlog|reset": inTurn(({ services }) => services.slowLog.reset().then(() => OK)),
  monitor: inTurn(({ services, output }) => services.monitors.add(output).then(() => OK)),
  // Exporters and test tools send these unasked. Each gets Redis's answer for a feature that is off or unused.
  "latency|latest": atOnce(() => []),
  "latency|histogram": atOnce(() => ({ type: "map", items: [] })),
  "function|list": atOnce(() => []),
  "function|flush": atOnce(() => OK),
};
