// The commands that clients send by themselves, to set up and to check a connection.

import { createHash, timingSafeEqual } from "node:crypto";
import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { databaseOf, indexOf } from "../core/numbers.js";
import { detached } from "../core/packing.js";
import { ErrorReply, fail, failSyntax, OK, pongOf, type Reply } from "../core/replies.js";
import { VALKEY_VERSION } from "../core/versions.js";
import { unavailable } from "../services/primary-link.js";
import { type AgentCommands, inTurn, outOfTurn } from "./agent-command.js";

/** The user's name is ignored, because there is only one password. */
function authenticate(client: Client, given: string): void {
  const { password = given } = client.services;
  const hashOf = (text: string): Buffer => createHash("sha256").update(text, "latin1").digest();
  if (!timingSafeEqual(hashOf(given), hashOf(password))) {
    client.services.traffic.wrongPasswords += 1;
    throw new ErrorReply("WRONGPASS invalid username-password pair or user is disabled.");
  }
  client.isAuthenticated = true;
}

export function checkedName(name: string, subject = "Client names"): string | undefined {
  if (/[^!-~]/.test(name))
    fail(`${subject} cannot contain spaces, newlines or special characters.`);
  return detached(name.slice(0, 1_024)) || undefined;
}

function hello(client: Client, [version, ...words]: Words): Reply {
  const problem = "Protocol version is not an integer or out of range";
  const protocol = version === undefined ? client.protocol : indexOf(version, problem);
  if (protocol !== 2 && protocol !== 3)
    throw new ErrorReply("NOPROTO unsupported protocol version");
  let { name } = client;
  let password: string | undefined;
  for (let option = words.shift(); option !== undefined; option = words.shift()) {
    if (/^auth$/i.test(option) && words.length >= 2) [, password] = words.splice(0, 2);
    else if (/^setname$/i.test(option) && words.length >= 1)
      name = checkedName(words.shift() ?? "");
    else fail(`Syntax error in HELLO option '${option}'`);
  }
  if (password !== undefined) authenticate(client, password);
  if (!client.isAuthenticated) throw new ErrorReply("NOAUTH HELLO needs the option AUTH.");
  client.name = name;
  client.protocol = protocol;
  const server = [
    "server",
    "valkey",
    "version",
    VALKEY_VERSION,
    "proto",
    protocol,
    "id",
    client.id,
  ];
  return { type: "map", items: [...server, "mode", "standalone", "role", "master", "modules", []] };
}

/** PING is answered after the messages and invalidations that were published before it. */
function ping(client: Client, args: Words): Reply | Promise<Reply> {
  const pong = pongOf(args);
  // Health checks send PING, so it must fail where every other command would.
  const { cause } = client.services.link.outage;
  if (cause !== undefined) return unavailable(cause);
  if (!client.getsMessages) return pong;
  const reply = client.isOnlyListening ? ["pong", args[0] ?? ""] : pong;
  return client.services.follower.catchUp().then(() => reply);
}

/**
 * WAIT. Every acknowledged write has already reached the backups, so it blocks only if the client asks for more
 * replicas than exist.
 */
async function wait(client: Client, [wanted = "", timeout = ""]: Words): Promise<Reply> {
  const { clusterFigures, environment } = client.services;
  const count = indexOf(wanted);
  const timeoutMs = indexOf(timeout, "timeout is not an integer or out of range");
  if (timeoutMs < 0) fail("timeout is negative");
  const endMs = environment.now() + (timeoutMs || Infinity);
  for (;;) {
    const { backupCount } = await clusterFigures.ofKeyspace();
    const leftMs = client.transaction || client.output.isEnding ? 0 : endMs - environment.now();
    if (backupCount >= count || leftMs <= 0) return backupCount;
    await new Promise<void>((resolve) => environment.setTimer(resolve, Math.min(leftMs, 250)));
  }
}

export const CONNECTION_COMMANDS: AgentCommands = {
  hello: inTurn(hello),
  auth: outOfTurn((client, args) => {
    if (args.length > 2) failSyntax();
    authenticate(client, args.at(-1) ?? "");
    return OK;
  }),
  ping: { waits: (client) => client.getsMessages, run: ping },
  echo: outOfTurn((_, [text = ""]) => text),
  select: outOfTurn((client, [index = ""]) => {
    client.database = databaseOf(index);
    return OK;
  }),
  wait: inTurn(wait),
  reset: inTurn(async (client) => {
    await client.reset();
    return { type: "status", text: "RESET" };
  }),
  quit: {
    // A connection that is closing ends a blocked command without a reply.
    waits: (client) => client.queue.mayBlock,
    run(client) {
      client.output.quit();
      return OK;
    },
  },
};
