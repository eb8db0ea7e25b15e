// CLIENT. Its list covers the connections of all agents, because job queues find their workers in it.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/services.js";
import type { Question } from "../cluster/agent-roster.js";
import { positiveOf } from "../core/commands/collections.js";
import { indexOf } from "../core/numbers.js";
import { ErrorReply, fail, failSyntax, OK, pairsOf, type Reply } from "../core/replies.js";
import { type AgentCommands, atOnce, inTurn, type Services } from "./agent-command.js";
import { checkedName } from "./connection.js";

/** Selects the clients that have all of these properties. */
interface Filter {
  ids?: number[];
  exceptId?: number | undefined;
  type?: string;
  address?: string;
  localAddress?: string;
}

const LIST: Question<Filter, string> = { name: "list" };
const KILL: Question<Filter, number> = { name: "kill" };
const UNBLOCK: Question<{ id: number; isError: boolean }, number> = { name: "unblock" };

export function answerClientQuestions({ roster, clients }: Services): void {
  const select = (filter: Filter): Client[] =>
    [...clients.values()].filter((each) => matches(each, filter));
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

function matches({ id, output, isSubscribed }: Client, filter: Filter): boolean {
  const type = isSubscribed ? "pubsub" : "normal";
  return (
    (filter.ids?.includes(id) ?? true) &&
    id !== filter.exceptId &&
    (filter.type ?? type) === type &&
    (filter.address ?? output.address) === output.address &&
    (filter.localAddress ?? output.localAddress) === output.localAddress
  );
}

function lineOf(client: Client): string {
  const { output, transaction, queue, isSubscribed } = client;
  const secondsSince = (atMs: number): number =>
    Math.floor((client.services.environment.now() - atMs) / 1_000);
  const names = isSubscribed ? client.subscriptions.names : undefined;
  const isMonitor = client.services.monitors.has(output);
  const flags = `${isMonitor ? "O" : ""}${isSubscribed ? "P" : ""}${transaction ? "x" : ""}${queue.isBlocked ? "b" : ""}`;
  const fields = {
    id: client.id,
    addr: output.address,
    laddr: output.localAddress,
    fd: -1,
    name: client.name ?? "",
    age: secondsSince(client.createdAtMs),
    idle: secondsSince(client.activeAtMs),
    flags: flags || "N",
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
    redir: -1,
    resp: client.protocol,
    ...client.library,
  };
  return `${Object.entries(fields)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ")}\n`;
}

function typeOf(text: string): string {
  const isKnown = /^(normal|pubsub|master|replica|slave)$/i.test(text);
  return isKnown ? text.toLowerCase() : fail(`Unknown client type '${text}'`);
}

async function list({ services }: Client, [option = "", ...values]: Words): Promise<Reply> {
  const filter: Filter = {};
  if (/^type$/i.test(option) && values.length === 1) filter.type = typeOf(values[0] ?? "");
  else if (/^id$/i.test(option) && values.length > 0)
    filter.ids = values.map((id) => indexOf(id, "Invalid client ID"));
  else if (option !== "") failSyntax();
  return { type: "verbatim", text: (await services.roster.ask(LIST, filter)).join("") };
}

function killFilterOf({ id }: Client, args: Words): Filter {
  const filter: Filter = { exceptId: id };
  for (const [given, value] of args.length % 2 === 0 ? pairsOf(args) : failSyntax())
    Object.assign(filter, killOptionOf(given.toLowerCase(), value, id));
  return filter;
}

function killOptionOf(option: string, value: string, ownId: number): Filter {
  if (option === "id") return { ids: [positiveOf(value, "client-id should be greater than 0")] };
  if (option === "type") return { type: typeOf(value) };
  if (option === "addr") return { address: value };
  if (option === "laddr") return { localAddress: value };
  if (option === "user") return value === "default" ? {} : fail(`No such user '${value}'`);
  if (option !== "skipme" || !/^(yes|no)$/i.test(value)) failSyntax();
  return { exceptId: /^yes$/i.test(value) ? ownId : undefined };
}

async function kill(client: Client, args: Words): Promise<Reply> {
  const [address = ""] = args;
  const filter = args.length === 1 ? { address } : killFilterOf(client, args);
  const count = sumOf(await client.services.roster.ask(KILL, filter));
  if (args.length > 1) return count;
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
  "client|id": atOnce(({ id }) => id),
  "client|info": inTurn((client) => ({ type: "verbatim", text: lineOf(client) })),
  "client|getname": atOnce(({ name }) => name ?? null),
  "client|setname": atOnce((client, [name = ""]) => {
    client.name = checkedName(name);
    return OK;
  }),
  "client|setinfo": atOnce(setInfo),
  "client|reply": inTurn(setReplies),
  "client|list": inTurn(list),
  "client|kill": inTurn(kill),
  "client|unblock": inTurn(unblock),
};
