// How commands ask a running agent: its admin service, with one deadline, and every failure as one
// line that says what to do.

import type { SecureContextOptions } from "node:tls";
import { type CallOptions, type Client, createClient, type Interceptor } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { Command, Option } from "commander";
import { parseAddress } from "gossip/internal/peer.js";
import { DEFAULT_ADMIN_ADDRESS } from "../admin/options.js";
import { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";
import { adminFailure } from "./admin-failure.js";
import { readToken } from "./admin-token.js";
import { parseAdminAddress, parseDuration } from "./arguments.js";
import { directConnection } from "./direct-connection.js";
import { readText } from "./file-text.js";
import { type OutputFlags, withOutputFlags } from "./output/answer-output.js";
import { usage } from "./usage.js";

/** The agent says by then which member did not answer. */
export const AGENT_GRACE_MS = 2_000;

/** How long an agent may take to answer, unless told otherwise. */
const DEFAULT_TIMEOUT_MS = 5_000;

/** Which agent is asked, and how. */
export interface ConnectionFlags {
  readonly admin: string;
  readonly timeout: number;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly adminTokenFile?: string;
}

/** The flags of every command that asks an agent. */
export interface ClientFlags extends ConnectionFlags, OutputFlags {}

/** A client of the admin service. */
export type AdminClient = Client<typeof AdminService>;

/** A command that asks an agent, with the flags that all of them have. */
export function clientCommand(name: string, { timeoutMs = DEFAULT_TIMEOUT_MS } = {}): Command {
  const command = new Command(name)
    .addOption(
      new Option("--admin <host:port>", "the admin address of the agent to ask")
        .env("GOSSIP_ADMIN")
        .default(DEFAULT_ADMIN_ADDRESS)
        .argParser(parseAdminAddress),
    )
    .addOption(
      new Option("--timeout <duration>", "how long the agent may take to answer")
        .env("GOSSIP_TIMEOUT")
        .default(timeoutMs, `${timeoutMs / 1_000}s`)
        .argParser(parseDuration),
    )
    .addOption(fileFlag("--tls-ca <file>", "the trusted authorities, as PEM; connects with TLS"))
    .addOption(fileFlag("--tls-cert <file>", "a certificate to show the agent, as PEM"))
    .addOption(fileFlag("--tls-key <file>", "the key of that certificate"))
    .addOption(
      fileFlag("--admin-token-file <file>", "a file with the token that actions of the agent need"),
    );
  return withOutputFlags(command);
}

function fileFlag(flags: string, description: string): Option {
  const option = new Option(flags, description);
  const name = option.name().replaceAll("-", "_").toUpperCase();
  return option.env(`GOSSIP_${name}`);
}

/** Asks the agent one thing. */
export async function ask<T>(
  flags: ConnectionFlags,
  call: (client: AdminClient, options: CallOptions) => Promise<T>,
): Promise<T> {
  try {
    return await call(await clientFor(flags), { timeoutMs: flags.timeout });
  } catch (error) {
    throw adminFailure(error, flags);
  }
}

/**
 * Follows a stream of the agent's until it ends, the reader breaks off, or `quit` is aborted. That an agent is there at
 * all is asked first: a stream on which nothing happens says nothing.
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
    throw adminFailure(error, flags);
  } finally {
    quit?.removeEventListener("abort", abort);
    abort();
  }
}

async function clientFor(flags: ConnectionFlags): Promise<AdminClient> {
  const { admin, adminTokenFile } = flags;
  const tls = await tlsOf(flags);
  const token = adminTokenFile === undefined ? undefined : await readToken(adminTokenFile);
  // HTTP/1.1, since its sockets end with their call: an idle HTTP/2 session would hold the process.
  const transport = createConnectTransport({
    baseUrl: `${tls === undefined ? "http" : "https"}://${admin}`,
    httpVersion: "1.1",
    nodeOptions: { createConnection: directConnection({ timeoutMs: flags.timeout, tls }) },
    interceptors: [clocked(admin), ...(token === undefined ? [] : [bearing(token)])],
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
    throw usage("--tls-cert is for an agent that is asked by TLS: give --tls-ca as well");
  }
  if (tlsCa === undefined) return undefined;
  return {
    ca: await readPem(tlsCa, "--tls-ca"),
    // Both, whatever NODE_OPTIONS say.
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
    ...(tlsCert !== undefined && { cert: await readPem(tlsCert, "--tls-cert") }),
    ...(tlsKey !== undefined && { key: await readPem(tlsKey, "--tls-key") }),
  };
}

/** An agent takes PEM text in the same variables. */
async function readPem(source: string, flag: string): Promise<string> {
  if (source.includes("-----BEGIN ")) return source;
  return await readText(source, `name a file as PEM with ${flag}`);
}

function bearing(token: string): Interceptor {
  // The error of `Headers` would repeat the value.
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

/** A date has whole seconds, and takes a while to come here. */
const NEAR_MS = 3_000;
/** How far the clock of each agent is ahead of ours, as its last answer said. */
const clockLeadsMs = new Map<string, number>();

/** The time of day at the agent, by which all times are that it tells. */
export function agentNowMs({ admin }: Pick<ConnectionFlags, "admin">): number {
  return Date.now() + (clockLeadsMs.get(admin) ?? 0);
}

function clocked(admin: string): Interceptor {
  return (next) => async (request) => {
    const response = await next(request);
    const leadMs = Date.parse(response.header.get("date") ?? "") - Date.now();
    // An agent that says no date has ours.
    clockLeadsMs.set(admin, Math.abs(leadMs) > NEAR_MS ? leadMs : 0);
    return response;
  };
}

/** True for what is written like an address rather than a name. */
export function isAddress(text: string): boolean {
  return parseAddress(text) !== undefined;
}
