// The legacy protocol's transport in a peer that also speaks the native protocol. It sends a call only once it
// knows that the address does not speak the native protocol.

import { GossipError } from "../../core/base/errors.js";
import type { Node } from "../../core/node.js";
import type { Dialect } from "../../core/node-io.js";
import {
  type CallOutcome,
  type CallRequest,
  type Link,
  type LinkListener,
  type LinkRequest,
  type ListenOptions,
  type PortProbeOutcome,
  stoppedError,
  type Transport,
} from "../../transport/transport.js";

interface Held {
  readonly request: CallRequest;
  readonly onEnd: (outcome: CallOutcome) => void;
}

/** Calls of the legacy protocol, to those who speak nothing else. */
export class LegacyTransport implements Transport {
  readonly #inner: Transport;
  readonly #findDialect: (address: string) => void;
  readonly #native: Pick<Node, "hasYielded" | "isLeaving">;
  readonly #held = new Map<string, Held[]>();
  /** Addresses that were found to speak the legacy protocol, by how many more calls they get unasked. */
  readonly #seeds = new Map<string, number>();

  /** `findDialect` ends with {@link onDialect}. */
  constructor(
    inner: Transport,
    findDialect: (address: string) => void,
    native: Pick<Node, "hasYielded" | "isLeaving">,
  ) {
    this.#inner = inner;
    this.#findDialect = findDialect;
    this.#native = native;
  }

  get connectionCount(): number {
    return this.#inner.connectionCount;
  }

  isConnectedTo(address: string): boolean {
    return this.#inner.isConnectedTo(address);
  }

  listen(options: ListenOptions): Promise<number> {
    return this.#inner.listen(options);
  }

  call(request: CallRequest, onEnd: (outcome: CallOutcome) => void): void {
    const { address } = request;
    const { hasYielded, isLeaving } = this.#native;
    const left = hasYielded ? 0 : (this.#seeds.get(address) ?? 0);
    // Where the connection has ended, another peer may be there by now, also one of another cluster. Who leaves has no
    // time to ask, and joins nobody.
    const isKnown = left === CALLS_UNASKED || isLeaving || this.#inner.isConnectedTo(address);
    if (left > 0 && isKnown) {
      this.#seeds.set(address, left - 1);
      return this.#inner.call(request, onEnd);
    }
    const held = this.#held.get(address) ?? [];
    held.push({ request, onEnd });
    this.#held.set(address, held);
    if (held.length === 1) this.#findDialect(address);
  }

  /** It is known now which dialect an address speaks. */
  onDialect(address: string, dialect: Dialect): void {
    if (dialect === "seed") this.#seeds.set(address, CALLS_UNASKED);
    else this.#seeds.delete(address);
    const held = this.#held.get(address) ?? [];
    this.#held.delete(address);
    for (const { request, onEnd } of held) {
      if (dialect === "seed") this.call(request, onEnd);
      else onEnd({ type: "failed", error: dialectError(address, dialect) });
    }
  }

  openLink(request: LinkRequest, listener: LinkListener): Link {
    return this.#inner.openLink(request, listener);
  }

  probePort(address: string, timeoutMs: number, onEnd: (outcome: PortProbeOutcome) => void): void {
    this.#inner.probePort(address, timeoutMs, onEnd);
  }

  close(): Promise<void> {
    for (const [address, held] of this.#held) {
      for (const { onEnd } of held) onEnd({ type: "failed", error: stoppedError(address) });
    }
    this.#held.clear();
    return this.#inner.close();
  }
}

/** An address is asked anew for its dialect after so many calls: it may be another peer by then. */
const CALLS_UNASKED = 30;

function dialectError(address: string, dialect: "native" | "unreachable"): GossipError {
  return dialect === "native"
    ? new GossipError("CALL_UNSUPPORTED", `${address} speaks the native protocol`)
    : new GossipError("CALL_UNREACHABLE", `${address} cannot be reached`);
}
