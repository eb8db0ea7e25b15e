// The transport for legacy calls in a peer that also speaks the native protocol. It holds back a call until it knows
// that the target address does not speak the native protocol.

import { GossipError } from "../base/core/errors.js";
import type { Dialect } from "../membership/core/links/node-io.js";
import type { Node } from "../membership/core/node.js";
import type { CallOutcome, CallRequest, Transport } from "../transport/transport.js";

/**
 * After this many legacy calls to an address, we check again which protocol it speaks, because another peer may have
 * taken over the address.
 */
const CALLS_PER_CHECK = 30;

interface HeldCall {
  readonly request: CallRequest;
  readonly onEnd: (outcome: CallOutcome) => void;
}

export class LegacyTransport {
  readonly #inner: Transport;
  readonly #findDialect: (address: string) => void;
  readonly #native: Pick<Node, "hasYielded" | "isLeaving">;
  readonly #held = new Map<string, HeldCall[]>();
  /**
   * For each address known to speak the legacy protocol, the number of calls left before its protocol is checked again.
   */
  readonly #callsLeft = new Map<string, number>();

  /**
   * `findDialect` starts detecting which protocol an address speaks, and must report the result to {@link onDialect}.
   */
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
    // Check the protocol again after the connection has closed, because another peer, even one of another cluster, may
    // have taken over the address. A leaving peer skips this check: it has no time for it, and cannot join a wrong
    // cluster.
    const isKnown = left === CALLS_PER_CHECK || isLeaving || this.#inner.isConnectedTo(address);
    if (left > 0 && isKnown) {
      this.#callsLeft.set(address, left - 1);
      return this.#inner.call(request, onEnd);
    }
    const held = this.#held.getOrInsert(address, []);
    held.push({ request, onEnd });
    if (held.length === 1) this.#findDialect(address);
  }

  /**
   * Handles the result of detecting which protocol `address` speaks. The calls that were queued for the address are
   * sent if it speaks the legacy protocol (`"seed"`), and fail otherwise.
   */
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
