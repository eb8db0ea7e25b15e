// CLIENT. Its list covers the connections of all agents, because job queues find their workers in it.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { indexOf } from "../core/numbers.js";
import { ErrorReply, fail, failSyntax, OK, type Reply } from "../core/replies.js";
import type { AgentQuestion } from "../services/agent-roster.js";
import { type AgentCommands, inTurn, outOfTurn, type Services } from "./agent-command.js";
import { clientFieldsIn, clientTestOf } from "./client-filters.js";
import { checkedName } from "./connection-commands.js";

/** Selects some clients by their ids, or else all. */
interface Filter {
  readonly ids?: readonly number[];
}

const LIST: AgentQuestion<Filter, string> = { name: "list" };
const KILL: AgentQuestion<Filter, number> = { name: "kill" };
const UNBLOCK: AgentQuestion<{ id: number; isError: boolean }, number> = { name: "unblock" };

export function answerClientQuestions({ roster, clients }: Services): void {
  const select = ({ ids }: Filter): Client[] =>
    ids?.flatMap((id) => clients.get(id) ?? []) ?? [...clients.values()];
  roster.handle(LIST, (filter) => select(filter).map(lineOf).join(""));
  roster.handle(KILL, (filter) => {
    const killed = select(filter);
    for (const { output } of killed) output.quit();
    return killed.length;
  });
  roster.handle(UNBLOCK, ({ id, isError }) => {
    const queue = clients.get(id)?.queue;
    if (!queue?.isBlocked) return 0;
    queue.unblock(
      isError ? new ErrorReply("UNBLOCKED client unblocked via CLIENT UNBLOCK") : undefined,
    );
    return 1;
  });
}

function lineOf(client: Client): string {
  const { output, transaction, queue, isSubscribed, tracking } = client;
  const secondsSince = (atMs: number): number =>
    Math.floor((client.services.environment.now() - atMs) / 1_000);
  const names = isSubscribed ? client.subscriptions.names : undefined;
  const isMonitor = client.services.monitors.has(output);
  const flags = `${isMonitor ? "O" : ""}${isSubscribed ? "P" : ""}${transaction ? "x" : ""}${queue.isBlocked ? "b" : ""}${tracking?.flags ?? ""}`;
  const fields = {
    id: client.id,
    addr: output.address,
    laddr: output.localAddress,
    fd: -1,
    name: client.name ?? "",
    age: secondsSince(client.createdAtMs),
    idle: secondsSince(client.activeAtMs),
    flags: flags || "N",
    capa: "",
    db: client.database,
    sub: names?.channels.size ?? 0,
    psub: names?.patterns.size ?? 0,
    ssub: names?.sharded.size ?? 0,
    multi: transaction?.commands.length ?? -1,
    qbuf: queue.bytes,
    "qbuf-free": 0,
    "argv-mem": 0,
    "multi-mem": transaction?.bytes ?? 0,
    rbs: 0,
    rbp: 0,
    obl: 0,
    oll: 0,
    omem: output.unsentBytes,
    "tot-mem": client.bytes + output.unsentBytes,
    events: output.unsentBytes > 0 ? "rw" : "r",
    cmd: client.lastCommand,
    user: "default",
    redir: tracking?.redirectId ?? -1,
    resp: client.protocol,
    ...client.library,
  };
  return `${Object.entries(fields)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ")}\n`;
}

async function linesOf(client: Client, filters: Words, skipsOwn: boolean): Promise<string[]> {
  const test = clientTestOf(filters, client.id, skipsOwn);
  const lines = (await client.services.roster.ask(LIST, {})).join("").match(/.*\n/g) ?? [];
  return filters.length === 0 ? lines : lines.filter((line) => test(clientFieldsIn(line)));
}

async function list(client: Client, filters: Words): Promise<Reply> {
  return { type: "verbatim", text: (await linesOf(client, filters, false)).join("") };
}

async function kill(client: Client, args: Words): Promise<Reply> {
  const hasFilters = args.length > 1;
  const lines = await linesOf(client, hasFilters ? args : ["addr", ...args], hasFilters);
  const ids = lines.map((line) => Number(clientFieldsIn(line)["id"]));
  const count = sumOf(await client.services.roster.ask(KILL, { ids }));
  if (hasFilters) return count;
  return count > 0 ? OK : fail("No such client");
}

async function unblock(
  { services }: Client,
  [id = "", mode = "timeout", ...extra]: Words,
): Promise<Reply> {
  if (extra.length > 0) failSyntax();
  if (!/^(timeout|error)$/i.test(mode)) fail("CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  return sumOf(
    await services.roster.ask(UNBLOCK, { id: indexOf(id), isError: /^error$/i.test(mode) }),
  );
}

/** OFF and SKIP drop their own reply too. */
function setReplies(client: Client, [mode = ""]: Words): Reply {
  if (/^on$/i.test(mode)) client.repliesToDrop = 0;
  else if (/^off$/i.test(mode)) client.repliesToDrop = Infinity;
  else if (/^skip$/i.test(mode)) client.repliesToDrop = Math.max(client.repliesToDrop, 2);
  else failSyntax();
  return OK;
}

function setInfo({ library }: Client, [option = "", value = ""]: Words): Reply {
  const name = option.toLowerCase();
  if (name !== "lib-name" && name !== "lib-ver") fail(`Unrecognized option '${option}'`);
  library[name] = checkedName(value, option) ?? "";
  return OK;
}

function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

export const CLIENT_COMMANDS: AgentCommands = {
  "client|id": outOfTurn(({ id }) => id),
  "client|info": inTurn((client) => ({ type: "verbatim", text: lineOf(client) })),
  "client|getname": outOfTurn(({ name }) => name ?? null),
  "client|setname": outOfTurn((client, [name = ""]) => {
    client.name = checkedName(name);
    return OK;
  }),
  "client|setinfo": outOfTurn(setInfo),
  // The only capability concerns redirections, which a primary never sends.
  "client|capa": outOfTurn(() => OK),
  "client|reply": inTurn(setReplies),
  "client|list": inTurn(list),
  "client|kill": inTurn(kill),
  "client|unblock": inTurn(unblock),
};
