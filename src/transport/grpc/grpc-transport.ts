// The gRPC transport that peers use, built on node:http2.

import { GossipError } from "../../base/core/errors.js";
import type { Limits } from "../../base/core/limits.js";
import { CallerAccounts, type SharedLimits } from "../../base/core/throttling/caller-accounts.js";
import { monotonicMs } from "../../base/platform-timers.js";
import { DialBudget } from "../connections/dial-budget.js";
import { handlesClosed } from "../connections/handles-closed.js";
import { PortProbe } from "../connections/port-probe.js";
import type { TransportSecurity } from "../connections/transport-security.js";
import { NameResolver } from "../dns/name-resolver.js";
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
} from "../transport.js";
import { GrpcPool } from "./grpc-pool.js";
import { GrpcServer } from "./grpc-server.js";
import { OutboundCall } from "./outbound-call.js";
import { OutboundLink } from "./outbound-link.js";

/** The limits that the transport enforces. */
export type TransportLimits = Pick<
  Limits,
  | "maxConnections"
  | "maxInboundConnections"
  | "maxMessageBytes"
  | "maxCallsPerConnection"
  | "maxCallsPerSecond"
  | "maxHandshakes"
> &
  SharedLimits & {
    /** The size limit of a message on a link. Defaults to `maxMessageBytes`. */
    readonly maxLinkMessageBytes?: number;
  };

/** The transport that real peers use. It carries calls and links as gRPC over TCP or TLS. */
export class GrpcTransport implements Transport {
  readonly #limits: TransportLimits;
  readonly #security: TransportSecurity & { readonly accounts: CallerAccounts };
  readonly #names: NameResolver;
  readonly #budget: DialBudget;
  readonly #pool: GrpcPool;
  readonly #calls = new Set<OutboundCall>();
  readonly #links = new Set<OutboundLink>();
  readonly #portProbes = new Set<PortProbe>();
  #server: GrpcServer | undefined;
  #closing: Promise<void> | undefined;

  /**
   * Creates the transport. It takes ownership of the resolver `names`, and closes the resolver when it closes itself.
   */
  constructor(
    limits: TransportLimits,
    security: TransportSecurity = {},
    names: NameResolver = new NameResolver(),
  ) {
    this.#limits = limits;
    const accounts = security.accounts ?? new CallerAccounts(limits, monotonicMs());
    this.#security = { ...security, accounts };
    this.#names = names;
    this.#budget = new DialBudget(monotonicMs);
    this.#pool = new GrpcPool(limits, { ...this.#dialSetup, isShared: true });
  }

  /** The settings of all outbound connections. */
  get #dialSetup() {
    return { ...this.#security, names: this.#names, budget: this.#budget };
  }

  get #maxLinkMessageBytes(): number {
    return this.#limits.maxLinkMessageBytes ?? this.#limits.maxMessageBytes;
  }

  get connectionCount(): number {
    return this.#pool.size + this.#links.size;
  }

  isConnectedTo(address: string): boolean {
    return this.#pool.isConnectedTo(address);
  }

  async listen(options: ListenOptions): Promise<number> {
    if (this.#closing !== undefined) throw stoppedError(options.address);
    if (this.#server !== undefined) {
      throw new GossipError(
        "LISTEN_FAILED",
        `${options.address}: this transport is already listening`,
      );
    }
    const server = new GrpcServer({
      listen: options,
      maxCallsPerSecond: this.#limits.maxCallsPerSecond,
      maxCallsPerConnection: this.#limits.maxCallsPerConnection,
      maxMessageBytes: this.#limits.maxMessageBytes,
      maxLinkMessageBytes: this.#maxLinkMessageBytes,
      maxHandshakes: this.#limits.maxHandshakes,
      names: this.#names,
      onLinkFrom: (ip) => this.#budget.onLinkFrom(ip),
      ...this.#security,
    });
    this.#server = server;
    try {
      return await server.listen();
    } catch (error) {
      this.#server = undefined;
      throw error;
    }
  }

  call(request: CallRequest, onEnd: (outcome: CallOutcome) => void): void {
    const call = new OutboundCall(request, this.#pool, (outcome) => {
      this.#calls.delete(call);
      onEnd(outcome);
    });
    this.#calls.add(call);
    if (this.#closing === undefined) call.start();
    else call.fail(stoppedError(request.address));
  }

  openLink(request: LinkRequest, listener: LinkListener): Link {
    const link = new OutboundLink(request, listener, this.#maxLinkMessageBytes, () =>
      this.#links.delete(link),
    );
    this.#links.add(link);
    const setup = { ...this.#dialSetup, isShared: false, isSeed: request.isSeed };
    if (this.#closing === undefined) link.start(setup);
    else link.abandon();
    return link;
  }

  probePort(
    address: string,
    timeoutMs: number,
    onEnd: (outcome: PortProbeOutcome) => void,
    holdMs = 0,
  ): void {
    if (this.#closing !== undefined) return;
    // A probe that holds its connection open (`holdMs`) bypasses the rate limit on unanswered dials, which earlier
    // redials to the member may have used up. Only the shards and the store make such probes, to check whether a member
    // has crashed.
    const setup = holdMs > 0 ? { ...this.#dialSetup, budget: undefined } : this.#dialSetup;
    const probePort = new PortProbe({ address, timeoutMs, holdMs }, setup, (outcome) => {
      this.#portProbes.delete(probePort);
      onEnd(outcome);
    });
    this.#portProbes.add(probePort);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // Close the pool before failing the calls. Each failing call returns its connection, which an open pool would lend
    // to the next waiting call.
    this.#pool.close();
    for (const call of this.#calls) call.fail(stoppedError(call.address));
    for (const link of this.#links) link.abandon();
    for (const probePort of this.#portProbes) probePort.cancel();
    this.#portProbes.clear();
    this.#names.close();
    await this.#server?.close();
    await handlesClosed();
  }
}
