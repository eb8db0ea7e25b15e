// Seed sources: functions that suggest addresses to join through.

import { parseAddress } from "../../base/core/members/address.js";
import { thrownText } from "../../base/core/thrown.js";
import { typedAddress } from "../../base/input/typed-text.js";
import type { Environment } from "../../transport/host/environment.js";

/**
 * The name of the seed source with which an agent in development mode finds the running processes of the project that
 * it observes.
 */
export const OBSERVED_PROJECT_SOURCE = "dev://observed-project";

/**
 * A function that discovers addresses to join through. It returns them as `host:port`, and a bare host gets this peer's
 * port. The peer polls the function for as long as the peer runs, and each result replaces the previous one. `signal`
 * is aborted after 10 s, or when the peer stops. `own` is the address that the peer advertises, once it has one.
 */
export type SeedSource = (
  signal: AbortSignal,
  own?: string,
) => Promise<readonly string[]> | readonly string[];

/** The peer's DNS resolver. This package's own seed sources receive it as a third argument. @internal */
export type PeerLookup = Environment["lookup"];

/** The latest result of a {@link SeedSource}. */
export interface SourceState {
  /** The valid addresses from the latest poll that gave a usable list. They stay in use while the source is failing. */
  readonly addresses: readonly string[];
  /** When the source returned those addresses, in milliseconds since 1970. Undefined before its first answer. */
  readonly answeredAtMs: number | undefined;
  /** The error of the latest poll, or undefined if that poll succeeded. */
  readonly error: string | undefined;
}

/** The outcome of one poll of a seed source. If only some of the returned addresses are valid, both fields are set. */
export interface SourceAnswer {
  readonly addresses?: readonly string[];
  readonly error?: string;
}

const MAX_ADDRESSES = 10_000;
const MAX_ADDRESS_LENGTH = 300;

/** Sets the name under which `peer.seeds()` and the log show a source. */
export function namedSource(name: string, source: SeedSource): SeedSource {
  return Object.defineProperty(source, "name", { value: name });
}

/**
 * Polls a source once, and never rejects. Aborting `polling` ends the wait, even if the source ignores its signal.
 *
 * @internal
 */
export async function askSource(
  source: SeedSource,
  port: number,
  { timeoutMs, polling, own }: { timeoutMs: number; polling: AbortController; own?: string },
  { setTimer, lookup }: Pick<Environment, "setTimer"> & { readonly lookup?: PeerLookup },
): Promise<SourceAnswer> {
  const cancel = setTimer(
    () => polling.abort(new Error(`it did not answer within ${timeoutMs} ms`)),
    timeoutMs,
  );
  const { signal } = polling;
  const aborted = new Promise<never>((_, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  });
  try {
    return checkedAnswer(
      await Promise.race([
        aborted,
        Promise.try(() => Reflect.apply(source, undefined, [signal, own, lookup])),
      ]),
      port,
    );
  } catch (error) {
    return { error: thrownText(error) };
  } finally {
    cancel();
  }
}

function checkedAnswer(answer: unknown, port: number): SourceAnswer {
  if (!Array.isArray(answer)) {
    return { error: `it returned ${described(answer)}: return an array of host:port` };
  }
  if (answer.length > MAX_ADDRESSES) {
    return { error: `it returned ${answer.length} addresses: return at most ${MAX_ADDRESSES}` };
  }
  const addresses = new Set<string>();
  const wrong: unknown[] = [];
  for (const item of answer) {
    const isText = typeof item === "string" && item.length <= MAX_ADDRESS_LENGTH;
    if (isText && item.trim() === "") continue;
    const address = isText ? typedAddress(item, port) : "";
    if (parseAddress(address) === undefined) wrong.push(item);
    else addresses.add(address);
  }
  if (wrong.length === 0) return { addresses: [...addresses] };
  const error = `${wrong.length} of its ${answer.length} items are not a host:port, such as ${described(wrong[0])}`;
  return addresses.size === 0 ? { error } : { addresses: [...addresses], error };
}

function described(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 40));
  return value === null || value === undefined ? String(value) : `a value of type ${typeof value}`;
}
