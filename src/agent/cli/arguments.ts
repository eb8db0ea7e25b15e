// Values of flags, parsed and checked.

import { InvalidArgumentError } from "commander";
import {
  bracketsHint,
  MAX_TIMER_MS,
  parseAddress,
  predicateOf,
  printable,
  thrownText,
} from "gossip/internal/peer.js";
import ms, { type StringValue } from "ms";
import { DEFAULT_ADMIN_PORT } from "../admin/options.js";

/** What a duration has to be. */
export const DURATION_RULE = "a duration with its unit, like 100ms, 1s or 2m, of 596h at most";

/** A duration such as `100ms`, `1s` or `2m`, in milliseconds; undefined for what is none, or longer than a timer. */
export function durationMsOf(text: string): number | undefined {
  const isDuration = /^\d{1,12}(\.\d{1,6})?(ms|s|m|h)$/.test(text);
  const durationMs = isDuration ? ms(text as StringValue) : undefined;
  return Number.isInteger(durationMs) && Number(durationMs) <= MAX_TIMER_MS
    ? durationMs
    : undefined;
}

/** A duration such as `100ms`, `1s` or `2m`, in milliseconds. */
export function parseDuration(text: string): number {
  const durationMs = durationMsOf(text);
  if (durationMs !== undefined) return durationMs;
  throw new InvalidArgumentError(`Write ${DURATION_RULE}.`);
}

/** The address of a peer. */
export function parsePeerAddress(text: string): string {
  return hostAndPort(text, "10.0.0.5", 7946);
}

/** The admin address of an agent. */
export function parseAdminAddress(text: string): string {
  return hostAndPort(text, "127.0.0.1", DEFAULT_ADMIN_PORT);
}

function hostAndPort(text: string, host: string, port: number): string {
  if (parseAddress(text) !== undefined) return text;
  const hint = bracketsHint(text, port)?.replace("write", "with") ?? `like ${host}:${port}`;
  throw new InvalidArgumentError(`Write it as host:port, ${hint}.`);
}

/** A whole number of at least 1. */
export function parseCount(text: string): number {
  const count = /^\d{1,9}$/.test(text) ? Number(text) : 0;
  if (count >= 1) return count;
  throw new InvalidArgumentError("Write a whole number from 1 to 999999999.");
}

/** A filter for members, as it is written; the agent reads it again. A member has to pass each that is given. */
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

/** A pair `key=value`; undefined for what is none. */
export function pairOf(text: string): readonly [key: string, value: string] | undefined {
  const at = text.indexOf("=");
  return at < 1 ? undefined : [text.slice(0, at), text.slice(at + 1)];
}

/** Metadata that is allowed, and most likely not what was meant: one line for each. */
export function metadataHints(metadata: Readonly<Record<string, string>>): string[] {
  return Object.entries(metadata).flatMap(([key, value]) => {
    if (key === "name") return "name= sets a key of the metadata: --name sets the peer's name";
    if (!/,[^,=]+=/.test(value)) return [];
    return `all after ${printable(key)}= is one value, commas included: give each key=value by itself`;
  });
}

/** For a flag that can be given several times. */
export function collect(value: string, values: readonly string[]): string[] {
  return [...values, value];
}
