// Connects `gossip redis` to servers, and shows what they hold.

import { printable, thrownText } from "gossip/internal/peer.js";
import { Redis } from "ioredis";
import { CommandFailed } from "../common/command-failed.js";
import { usage } from "../common/usage.js";

const COMMAND_TIMEOUT_MS = 60_000;
const SHOWN_KEY_BYTES = 200;

/** No message repeats the URL, because it may contain a password. */
export function clientOf(url: string, role: string): Redis {
  if (!/^rediss?:\/\//.test(url) || !URL.canParse(url) || !isEncoded(url))
    throw usage(
      `the ${role} must be a URL, like redis://:password@host:6379: percent-encode the password, as in %25 for % and %23 for #`,
    );
  const { protocol, hostname, pathname } = new URL(url);
  if (!/^\/?0?$/.test(pathname))
    throw usage(`remove the database from the ${role}'s URL: the command covers all databases`);
  return new Redis(url, {
    lazyConnect: true,
    retryStrategy: () => null,
    commandTimeout: COMMAND_TIMEOUT_MS,
    stringNumbers: true,
    // Send the host name as SNI, because hosting providers use it to route to one of many databases at one address.
    ...(protocol === "rediss:" &&
      !/^[\d.]+$|:/.test(hostname) && { tls: { servername: hostname } }),
  });
}

function isEncoded(url: string): boolean {
  try {
    return decodeURIComponent(url) !== "";
  } catch {
    return false;
  }
}

export async function connect(client: Redis, role: string): Promise<void> {
  // The rejection says only that the connection is closed. The event has the reason.
  let reason: unknown;
  client.on("error", (error) => {
    reason ??= error;
  });
  await client.connect().catch((cause) => {
    const problem = printable(thrownText(reason ?? cause));
    const remedy = /certificate/.test(problem)
      ? "check its host name, or name its authority's file in NODE_EXTRA_CA_CERTS"
      : "check its URL, which begins with rediss:// only if the port has TLS";
    const message = `cannot connect to the ${role} (${problem}): ${remedy}`;
    throw new CommandFailed(message, { cause });
  });
}

/** Whether the server has a command. Unlike a trial, the question leaves no error in the server's figures. */
export async function hasCommand(client: Redis, name: string): Promise<boolean> {
  const entries = await client.call("COMMAND", "INFO", name).catch(() => undefined);
  // A host may hide COMMAND.
  if (entries !== undefined) return (entries as unknown[])[0] !== null;
  return await client.call(name).then(
    () => true,
    (error) => !/unknown command/i.test(thrownText(error)),
  );
}

/** Returns the number of keys in each database that has any. */
export async function databasesOf(client: Redis): Promise<{ index: number; keys: number }[]> {
  const lines = (await client.info("keyspace")).matchAll(/^db(\d+):keys=(\d+)/gm);
  return Array.from(lines, ([, index, keys]) => ({ index: Number(index), keys: Number(keys) }));
}

/** Names what a server has beside its keys, and an agent cannot have. */
export async function extrasOf(client: Redis): Promise<string[]> {
  const listed = async (name: string, ...words: string[]): Promise<unknown[]> =>
    (await hasCommand(client, name))
      ? ((await client.call(name, ...words).catch(() => [])) as unknown[])
      : [];
  const libraries = (await listed("FUNCTION", "LIST")) as string[][];
  return [
    ...libraries.map((fields) => `the functions of the library ${fields[1]}`),
    ...(await listed("FT._LIST")).map((name) => `the search index ${name}`),
  ].map(printable);
}

/** Shows the start of a key, with the bytes that are not ASCII as redis-cli does. */
export function nameOf(key: Buffer): string {
  const escaped = (byte: string): string =>
    `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  const start = key.toString("latin1", 0, SHOWN_KEY_BYTES).replace(/[^ -~]/g, escaped);
  return key.length > SHOWN_KEY_BYTES ? `${start}...` : start;
}
