// Checks a request against the state of its connection, and decides whether it runs, is queued or fails.

import { type Client, type Command, command, type Words } from "./client.js";
import { COMMANDS, CONTAINERS } from "./command-table.js";
import { checkArity } from "./core/key-commands.js";
import { refusalOf } from "./core/refused-commands.js";
import { caught, ErrorReply, fail, failArity, Refusal } from "./core/replies.js";
import { checkValueSize } from "./core/value-size.js";
import { enqueue } from "./transactions.js";

const BEFORE_PASSWORD = new Set(["auth", "hello", "quit", "reset"]);
const SUBSCRIBING = ["subscribe", "psubscribe", "unsubscribe", "punsubscribe"];
const WHILE_LISTENING = new Set([...SUBSCRIBING, "ping", "quit", "reset"]);
const NEVER_QUEUED = new Set(["multi", "exec", "discard", "watch", "quit", "reset"]);
/** A transaction may not contain these commands, because they would change the reply format within EXEC's reply. */
const NOT_IN_TRANSACTION = new Set([...SUBSCRIBING, "hello"]);
/** Clients probe for these newer commands, and expect Redis 7.0's error. That error does not count as a refusal. */
const PROBES = new Set(["client|setinfo", "client|maint_notifications"]);
const QUEUED = command(0, "keys", () => ({ type: "status", text: "QUEUED" }));

/**
 * Returns the command that answers a request. For a request that fails or is queued, that command only gives the reply.
 * Call it once for each request, in order, and only when no command of the order `alone` is running.
 */
export function dispatch(client: Client, request: Words | Refusal): Command {
  const found = request instanceof Refusal ? request : caught(() => accept(client, request));
  if (!(found instanceof ErrorReply)) return found;
  if (client.transaction === undefined) return command(0, "keys", () => found);
  client.transaction.isAborted = true;
  // As in Redis, even a faulty EXEC ends its transaction.
  if (!(request instanceof Refusal) && nameOf(request) === "exec")
    return dispatch(client, ["exec"]);
  return command(0, "keys", () => found);
}

function accept(client: Client, words: Words): Command {
  const name = nameOf(words);
  if (!client.isAuthenticated && !BEFORE_PASSWORD.has(name))
    throw new ErrorReply("NOAUTH Authentication required.");
  const found = COMMANDS.get(name);
  if (found === undefined) failUnknown(name);
  checkArity(name, found.arity, words);
  if (client.isOnlyListening && !WHILE_LISTENING.has(name))
    fail(
      `Can't execute '${name}': only (P)SUBSCRIBE / (P)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
    );
  client.services.figures.onCommand(name);
  // Check the sizes first, so that a command for several keys, or a transaction, is refused whole.
  if (found.plan !== undefined) for (const word of words) checkValueSize(word.length);
  const { transaction } = client;
  if (transaction === undefined || NEVER_QUEUED.has(name)) return found;
  if (NOT_IN_TRANSACTION.has(name))
    throw new Refusal(`${name.toUpperCase()} in a transaction`, "send it before MULTI");
  enqueue(client, transaction, found, words);
  return QUEUED;
}

function nameOf([given = "", subcommand]: Words): string {
  const name = given.toLowerCase();
  if (subcommand !== undefined && CONTAINERS.has(name))
    return `${name}|${subcommand.toLowerCase()}`;
  return name.includes("|") ? "" : name;
}

function failUnknown(name: string): never {
  if (CONTAINERS.has(name)) failArity(name);
  if (PROBES.has(name)) fail("unknown subcommand. Try CLIENT HELP.");
  throw refusalOf(name);
}
