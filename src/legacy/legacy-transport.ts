// The legacy protocol's transport in a peer that also speaks the native protocol. It sends a call only once it
// knows that the address does not speak the native protocol.

import { GossipError } from "../base/core/errors.js";
import type { Dialect } from "../membership/core/links/node-io.js";
import type { Node } from "../membership/core/node.js";
import type { CallOutcome, CallRequest, Transport } from "../transport/transport.js";

/** The dialect is checked again after this number of calls, because another peer may have taken the address. */
const CALLS_PER_CHECK = 30;

interface Held {
  readonly request: CallRequest;
  readonly onEnd: (outcome: CallOutcome) => void;
}

export class LegacyTransport {
  readonly #inner: Transport;
  readonly #findDialect: (address: string) => void;
  readonly #native: Pick<Node, "hasYielded" | "isLeaving">;
  readonly #held = new Map<string, Held[]>();
  /** For each legacy address, the number of calls left before the next check. */
  readonly #callsLeft = new Map<string, number>();

  /** `findDialect` must report its result to {@link onDialect}. */
  constructor(
    inner: Transport,
    findDialect: (address: string) => void,
    native: Pick<Node, "hasYielded" | "isLeaving">,
  ) {
    this.#inner = inner;
    this.#findDialect = findDialect;
    this.#native = native;
  }

  call(request: CallRequest, onEnd: (outcome: CallOutcome) => void): void {
    const { address } = request;
    const { hasYielded, isLeaving } = this.#native;
    const left = hasYielded ? 0 : (this.#callsLeft.get(address) ?? 0);
    // After a connection ends, another peer may have the address, even one of another cluster. A leaving peer skips the
    // check: it has no time, and it joins nobody.
    const isKnown = left === CALLS_PER_CHECK || isLeaving || this.#inner.isConnectedTo(address);
    if (left > 0 && isKnown) {
      this.#callsLeft.set(address, left - 1);
      return this.#inner.call(request, onEnd);
    }
    const held = this.#held.get(address) ?? [];
    held.push({ request, onEnd });
    this.#held.set(address, held);
    if (held.length === 1) this.#findDialect(address);
  }

  /** Sends or fails the calls that waited for this result. */
  onDialect(address: string, dialect: Dialect): void {
    if (dialect === "seed") this.#callsLeft.set(address, CALLS_PER_CHECK);
    else this.#callsLeft.delete(address);
    const held = this.#held.get(address) ?? [];
    this.#held.delete(address);
    for (const { request, onEnd } of held) {
      if (dialect === "seed") this.call(request, onEnd);
      else onEnd({ type: "failed", error: dialectError(address, dialect) });
    }
  }
}

function dialectError(address: string, dialect: "native" | "unreachable"): GossipError {
  return dialect === "native"
    ? new GossipError("CALL_UNSUPPORTED", `${address} speaks the native protocol`)
    : new GossipError("CALL_UNREACHABLE", `${address} cannot be reached`);
}
