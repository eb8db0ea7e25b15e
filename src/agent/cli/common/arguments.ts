// Parses and validates the values of command-line flags.

import { InvalidArgumentError } from "commander";
import {
  bracketsHint,
  DEFAULT_PORT,
  DURATION_RULE,
  durationMsOf,
  parseAddress,
  predicateOf,
  thrownText,
  typedAddress,
} from "gossip/internal/peer.js";
import { DEFAULT_ADMIN_PORT } from "../../admin/common/options.js";

/** A duration such as `100ms`, `1s` or `2m`, in milliseconds. */
export function parseDuration(text: string): number {
  const durationMs = durationMsOf(text);
  if (durationMs !== undefined) return durationMs;
  throw new InvalidArgumentError(`Write ${DURATION_RULE}.`);
}

/**
 * Parses a lifetime: a duration, or 0 for unlimited. A lifetime may be longer than other durations, because it is never
 * used as a timer delay.
 */
export function parseLifetime(text: string): number {
  const lifetimeMs = text === "0" ? 0 : durationMsOf(text, Number.MAX_SAFE_INTEGER);
  if (lifetimeMs !== undefined) return lifetimeMs;
  throw new InvalidArgumentError("Write a duration with its unit, like 90s or 30d, or 0 for ever.");
}

/** Parses a peer address, and appends it to the addresses that were given earlier. */
export function collectAddress(text: string, addresses: readonly string[] = []): string[] {
  return [...addresses, hostAndPort(text, "10.0.0.5", DEFAULT_PORT)];
}

/** Parses an agent's admin address, and adds the default port if it is missing. */
export function parseAdminAddress(text: string): string {
  return hostAndPort(text, "127.0.0.1", DEFAULT_ADMIN_PORT);
}

function hostAndPort(text: string, host: string, port: number): string {
  const address = typedAddress(text, port);
  if (parseAddress(address) !== undefined) return address;
  const hint = bracketsHint(text, port)?.replace("write", "with") ?? `like ${host}:${port}`;
  throw new InvalidArgumentError(`Write it as host:port, ${hint}.`);
}

/** A whole number of at least 1. */
export function parseCount(text: string): number {
  const count = /^\d{1,9}$/.test(text) ? Number(text) : 0;
  if (count >= 1) return count;
  throw new InvalidArgumentError("Write a whole number from 1 to 999999999.");
}

/** Validates a member filter, and keeps its text for the agent. Repeated filters are joined with `and`. */
export function parseFilter(text: string, before = ""): string {
  const fault = faultOf(() => predicateOf(text));
  if (fault !== undefined) throw new InvalidArgumentError(fault);
  return before.trim() === "" || text.trim() === "" ? before + text : `(${before}) and (${text})`;
}

function faultOf(read: () => unknown): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    return thrownText(error);
  }
}

/** Collects the values of a repeatable flag. */
export function collect(value: string, values: readonly string[]): string[] {
  return [...values, value];
}
