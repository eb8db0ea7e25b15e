// The client through which commands call an agent's admin service. Each non-streaming call has one deadline, and each
// failure becomes a one-line message with advice.

import type { SecureContextOptions } from "node:tls";
import {
  type CallOptions,
  type Client,
  ConnectError,
  createClient,
  type Interceptor,
} from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { Command, Option } from "commander";
import { printable } from "gossip/internal/peer.js";
import { DEFAULT_ADMIN_ADDRESS } from "../../admin/common/options.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import { AdminRefusal, adminFailure } from "../common/admin-failure.js";
import { readToken } from "../common/admin-token.js";
import { parseAdminAddress, parseDuration } from "../common/arguments.js";
import type { CommandFailed } from "../common/command-failed.js";
import { directConnection } from "../common/direct-connection.js";
import { readText } from "../common/file-text.js";
import { addJoinFlag, type JoinFlags } from "../common/join-flag.js";
import { usage } from "../common/usage.js";
import { type OutputFlags, withOutputFlags } from "../output/answer-output.js";
import { takesLonger } from "./takes-longer.js";

/**
 * Added to the deadline of a call that passes the command's timeout on to the agent, so that the agent has time to
 * report why its own wait failed.
 */
export const AGENT_GRACE_MS = 2_000;

/** The default of `--timeout`. */
const DEFAULT_TIMEOUT_MS = 5_000;

/** The flags that select an agent and say how to connect to it. */
export interface ConnectionFlags extends JoinFlags {
  readonly admin: string;
  readonly timeout: number;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly adminTokenFile?: string;
}

/** The flags of every command that calls an agent. */
export interface ClientFlags extends ConnectionFlags, OutputFlags {}

export type AdminClient = Client<typeof AdminService>;

/** Creates a command that calls an agent, with the flags that such commands share. */
export function clientCommand(
  name: string,
  { timeoutMs = DEFAULT_TIMEOUT_MS, hasFormats = true, needsAgent = false } = {},
): Command {
  const command = new Command(name)
    .addOption(
      new Option("--admin <host:port>", "the admin address of the agent to ask")
        .env("GOSSIP_ADMIN")
        .default(DEFAULT_ADMIN_ADDRESS)
        .argParser(parseAdminAddress),
    )
    .addOption(timeoutFlag(timeoutMs, "how long the agent may take to answer"))
    .addOption(fileFlag("--tls-ca <file>", "the trusted authorities, as PEM; connects with TLS"))
    .addOption(fileFlag("--tls-cert <file>", "a certificate to show the agent, as PEM"))
    .addOption(fileFlag("--tls-key <file>", "the key of that certificate"))
    .addOption(
      fileFlag(
        "--admin-token-file <file>",
        "a file with the token that guards the agent's actions and data",
      ),
    );
  addJoinFlag(command, needsAgent);
  return hasFormats ? withOutputFlags(command) : command;
}

/** Creates a command that never asks an agent, as if `--join` were always given. */
export function joiningCommand(name: string, timeoutMs: number, timeoutText: string): Command {
  const command = new Command(name)
    .addOption(timeoutFlag(timeoutMs, timeoutText))
    .addOption(fileFlag("--tls-ca <file>", "the trusted authorities, as PEM"))
    .addOption(fileFlag("--tls-cert <file>", "a certificate to show the members, as PEM"))
    .addOption(fileFlag("--tls-key <file>", "the key of that certificate"))
    .addOption(new Option("--join").default(true).hideHelp());
  return withOutputFlags(command);
}

function timeoutFlag(timeoutMs: number, description: string): Option {
  return new Option("--timeout <duration>", description)
    .env("GOSSIP_TIMEOUT")
    .default(timeoutMs, `${timeoutMs / 1_000}s`)
    .argParser(parseDuration);
}

function fileFlag(flags: string, description: string): Option {
  const option = new Option(flags, description);
  const name = option.name().replaceAll("-", "_").toUpperCase();
  return option.env(`GOSSIP_${name}`);
}

/** Makes one call to the agent. The call may take `graceMs` longer than the flag `--timeout` allows. */
export async function ask<T>(
  flags: ConnectionFlags,
  call: (client: AdminClient, options: CallOptions) => Promise<T>,
  graceMs = 0,
): Promise<T> {
  // A peer that fails to start has its own error, which is not the failure of a call.
  if (flags.join) await clientFor(flags);
  try {
    return await call(await clientFor(flags), { timeoutMs: flags.timeout + graceMs });
  } catch (error) {
    throw await failureOf(error, flags);
  }
}

/**
 * Converts a call's error to a command failure. An HTTP 404 may come from an older agent that lacks the method, or from
 * a server that is not an agent. To tell the two apart, this function calls `GetHealth`, which every agent has.
 */
async function failureOf(error: unknown, flags: ConnectionFlags): Promise<CommandFailed> {
  if (ConnectError.from(error).rawMessage !== "HTTP 404") return adminFailure(error, flags);
  try {
    const client = await clientFor(flags);
    const { version } = await client.getHealth({}, { timeoutMs: flags.timeout });
    const message = `the agent at ${flags.admin} runs version ${printable(version)}, which lacks this command: upgrade it, or name a newer agent with --admin`;
    return new AdminRefusal(message, error);
  } catch {
    return adminFailure(error, flags);
  }
}

/**
 * Reads a stream from the agent until it ends, the reader stops, or `quit` aborts. Checks the
 * agent's health first, because a quiet stream does not show whether an agent is there.
 */
export async function* follow<T>(
  flags: ConnectionFlags,
  open: (client: AdminClient, options: CallOptions) => AsyncIterable<T>,
  quit?: AbortSignal,
): AsyncGenerator<T, void, undefined> {
  await ask(flags, (client, options) => client.getHealth({}, options));
  const aborter = new AbortController();
  const abort = (): void => aborter.abort();
  quit?.addEventListener("abort", abort);
  try {
    yield* open(await clientFor(flags), { signal: aborter.signal });
  } catch (error) {
    throw await failureOf(error, flags);
  } finally {
    quit?.removeEventListener("abort", abort);
    abort();
  }
}

/**
 * Reads a finite stream. Whenever the stream is silent for longer than the timeout, a health call checks that the agent
 * is still alive.
 */
export async function* download<T>(
  flags: ConnectionFlags,
  open: (client: AdminClient, options: CallOptions) => AsyncIterable<T>,
): AsyncGenerator<T, void, undefined> {
  const quit = new AbortController();
  const stream = follow(flags, open, quit.signal);
  try {
    for (;;) {
      const next = stream.next();
      while (await takesLonger(next, flags.timeout))
        await ask(flags, (client, options) => client.getHealth({}, options));
      const result = await next;
      if (result.done) return;
      yield result.value;
    }
  } finally {
    quit.abort();
  }
}

/**
 * The admin client for each flags object. Later calls with that object reuse the client, because the token may come
 * from a pipe, which can be read only one time.
 */
const clients = new WeakMap<ConnectionFlags, Promise<AdminClient>>();

function clientFor(flags: ConnectionFlags): Promise<AdminClient> {
  return clients.getOrInsertComputed(flags, newClient);
}

async function newClient(flags: ConnectionFlags): Promise<AdminClient> {
  if (flags.join) {
    const { joinedTransport } = await import("./joined-peer.js");
    return createClient(AdminService, await joinedTransport(flags));
  }
  const { admin, adminTokenFile } = flags;
  const tls = await tlsOf(flags);
  const token = adminTokenFile === undefined ? undefined : await readToken(adminTokenFile);
  // Use HTTP/1.1, whose sockets close after each call. An idle HTTP/2 session would keep the process alive.
  const transport = createConnectTransport({
    baseUrl: `${tls === undefined ? "http" : "https"}://${admin}`,
    httpVersion: "1.1",
    nodeOptions: { createConnection: directConnection({ timeoutMs: flags.timeout, tls }) },
    interceptors: [
      clockOffsetInterceptor(admin),
      ...(token === undefined ? [] : [bearerInterceptor(token)]),
    ],
  });
  return createClient(AdminService, transport);
}

async function tlsOf({
  tlsCa,
  tlsCert,
  tlsKey,
}: ConnectionFlags): Promise<SecureContextOptions | undefined> {
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw usage("--tls-cert and --tls-key go together: give both, or none");
  }
  if (tlsCa === undefined && tlsCert !== undefined) {
    throw usage("--tls-cert needs a TLS connection: give --tls-ca as well");
  }
  if (tlsCa === undefined) return undefined;
  return {
    ca: await readPem(tlsCa, "--tls-ca"),
    // Set both the minimum and the maximum TLS version, so that NODE_OPTIONS cannot change them.
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
    ...(tlsCert !== undefined && { cert: await readPem(tlsCert, "--tls-cert") }),
    ...(tlsKey !== undefined && { key: await readPem(tlsKey, "--tls-key") }),
  };
}

/**
 * Reads PEM from the file `source`, or returns `source` if it is PEM text itself. An agent accepts both forms in the
 * same environment variables.
 */
async function readPem(source: string, flag: string): Promise<string> {
  if (source.includes("-----BEGIN ")) return source;
  return await readText(source, `name a file as PEM with ${flag}`);
}

function bearerInterceptor(token: string): Interceptor {
  // Validate the token here, because the error that `Headers` throws for an invalid value would print the token.
  if (!/^[\x20-\x7e]*$/.test(token)) {
    throw usage(
      "--admin-token-file names no token, which is one line of ASCII: name the right file",
    );
  }
  return (next) => (request) => {
    request.header.set("Authorization", `Bearer ${token}`);
    return next(request);
  };
}

/**
 * Clock offsets up to this size are ignored, because the Date header has a resolution of one second and takes time to
 * arrive.
 */
const MAX_IGNORED_OFFSET_MS = 3_000;
/** How far each agent's clock is ahead of ours, according to its last response. */
const clockLeadsMs = new Map<string, number>();

/** The current time by the agent's clock, which all its timestamps use. */
export function agentNowMs({ admin }: Pick<ConnectionFlags, "admin">): number {
  return Date.now() + (clockLeadsMs.get(admin) ?? 0);
}

function clockOffsetInterceptor(admin: string): Interceptor {
  return (next) => async (request) => {
    const response = await next(request);
    const leadMs = Date.parse(response.header.get("date") ?? "") - Date.now();
    // Record how far the agent's clock is ahead of ours. Use 0 if the offset is small, or if the response has no Date
    // header.
    clockLeadsMs.set(admin, Math.abs(leadMs) > MAX_IGNORED_OFFSET_MS ? leadMs : 0);
    return response;
  };
}
