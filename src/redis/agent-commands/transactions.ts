// MULTI, EXEC and WATCH. The agent collects a transaction's commands, and the primary runs them as one unit.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { Transaction } from "../clients/transaction.js";
import { UNIT } from "../core/batch-format.js";
import { pack } from "../core/packing.js";
import { ErrorReply, encodeReply, fail, NOTHING, OK, type Reply } from "../core/replies.js";
import { failureOf } from "../services/primary-link.js";
import { type AgentCommands, outOfTurn } from "./agent-command.js";

/**
 * A watch that never matches. It replaces a WATCH that has failed, so that a pipelined EXEC aborts instead of running
 * unguarded.
 */
const FAILED_WATCH = pack(["0", "", "failed"]);

function exec(client: Client): Reply {
  const { transaction, watches } = client;
  if (transaction === undefined) fail("EXEC without MULTI");
  client.watches = "";
  if (transaction.ofAgent.size > 0 && !transaction.isAborted) {
    client.runAlone(() => answerAndSend(client, transaction, watches));
    return NOTHING;
  }
  client.transaction = undefined;
  if (transaction.isAborted)
    return new ErrorReply("EXECABORT Transaction discarded because of previous errors.");
  const { commands, isWrite, database } = transaction;
  const finish = database === undefined ? undefined : finishing(client, database);
  client.send(UNIT.transaction, [watches].concat(commands), isWrite, finish);
  return NOTHING;
}

/**
 * Runs the transaction's commands that only the agent can answer, and then sends the transaction with their replies.
 * Running them first is safe, because they change no key.
 */
async function answerAndSend(
  client: Client,
  transaction: Transaction<Client>,
  watches: string,
): Promise<Reply> {
  const { commands, ofAgent, isWrite, database } = transaction;
  for (const [index, run] of ofAgent) {
    const reply = await Promise.resolve(client).then(run).catch(failureOf);
    commands[index] = pack(["", encodeReply(reply, client.protocol)]);
  }
  client.transaction = undefined;
  const finish = finishing(client, database ?? client.database);
  client.send(UNIT.transaction, [watches].concat(commands), isWrite, finish);
  return NOTHING;
}

/** Returns a reply hook that applies a transaction's SELECT to the client, if EXEC has succeeded. */
function finishing(client: Client, database: number): (reply: string) => string {
  return (reply) => {
    if (/^\*\d/.test(reply)) client.database = database;
    return reply;
  };
}

function watch(client: Client, keys: Words): Reply {
  client.send(UNIT.watch, keys, false, (reply) => {
    const isWatched = reply[0] === "+";
    client.watches += isWatched ? reply.slice(1) : FAILED_WATCH;
    return isWatched ? "+OK\r\n" : reply;
  });
  return NOTHING;
}

export const TRANSACTION_COMMANDS: AgentCommands = {
  multi: outOfTurn((client) => {
    client.transaction = new Transaction();
    return OK;
  }),
  exec: outOfTurn(exec),
  discard: outOfTurn((client) => {
    if (client.transaction === undefined) fail("DISCARD without MULTI");
    client.transaction = undefined;
    client.watches = "";
    return OK;
  }),
  watch: outOfTurn(watch),
  unwatch: outOfTurn((client) => {
    client.watches = "";
    return OK;
  }),
};
