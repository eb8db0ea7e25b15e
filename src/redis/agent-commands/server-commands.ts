// The commands that configure and watch the cluster as one server.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { indexOf } from "../core/numbers.js";
import { fail, OK, Refusal, type Reply } from "../core/replies.js";
import { type AgentCommands, inTurn, outOfTurn } from "./agent-command.js";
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

async function countSlowCommands({ services }: Client): Promise<Reply> {
  return (await services.slowLog.entries()).length;
}

async function resetSlowCommands({ services }: Client): Promise<Reply> {
  await services.slowLog.reset();
  return OK;
}

/** Throws unless COMMANDLOG names the slow log, which is the only one here. */
function slowLog(name = ""): true {
  if (/^large-(request|reply)$/i.test(name))
    throw new Refusal("COMMANDLOG of large requests and replies", "use MONITOR");
  return (
    /^slow$/i.test(name) ||
    fail("type should be one of the following: slow, large-request, large-reply")
  );
}

export const SERVER_COMMANDS: AgentCommands = {
  info: inTurn(info),
  "config|get": inTurn(configGet),
  "config|set": inTurn(configSet),
  "config|resetstat": inTurn(({ services }) => services.roster.ask(RESET, null).then(() => OK)),
  role: outOfTurn(() => ["master", 0, []]),
  "slowlog|get": inTurn(slowCommands),
  "slowlog|len": inTurn(countSlowCommands),
  "slowlog|reset": inTurn(resetSlowCommands),
  "commandlog|get": inTurn(
    (client, [count = "", log]) => slowLog(log) && slowCommands(client, [count]),
  ),
  "commandlog|len": inTurn((client, [log]) => slowLog(log) && countSlowCommands(client)),
  "commandlog|reset": inTurn((client, [log]) => slowLog(log) && resetSlowCommands(client)),
  // Only a replica would act on these.
  readonly: outOfTurn(() => OK),
  readwrite: outOfTurn(() => OK),
  "module|list": outOfTurn(() => []),
  monitor: inTurn(({ services, output }) => services.monitors.add(output).then(() => OK)),
  // Exporters and test tools send these unasked. Each gets Redis's answer for a feature that is off or unused.
  "latency|latest": outOfTurn(() => []),
  "latency|histogram": outOfTurn(() => ({ type: "map", items: [] })),
  "function|list": outOfTurn(() => []),
  "function|flush": outOfTurn(() => OK),
};
