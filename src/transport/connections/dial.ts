// Opens a TCP connection to a host that may have several addresses. Attempts start staggered, and stay open until one
// of them connects or the dial is cancelled (RFC 8305). Node's built-in `autoSelectFamily` instead abandons an address
// after a quarter of a second, and never retries it.

import { connect, isIP, type Socket } from "node:net";
import type { HostAndPort } from "../../base/core/members/address.js";
import { clearTimeout, queueMicrotask, setTimeout } from "../../base/platform-timers.js";
import type { NameResolver } from "../dns/name-resolver.js";
import { type AddressFilter, NOT_ALLOWED } from "./address-filter.js";
import { type DialBudget, TOO_OFTEN } from "./dial-budget.js";
import { uninstrumented } from "./uninstrumented.js";

/** Delay before the next address is tried in parallel. */
const NEXT_ATTEMPT_MS = 250;
/** Maximum number of addresses tried for one name. */
const MAX_ATTEMPTS = 16;

/**
 * Options for outbound sockets. TCP keepalive is enabled so that we notice a vanished machine even on a connection on
 * which we only receive.
 */
const SOCKET_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;

/** The name resolver, the allowlist and the rate limit that apply to outbound connections. */
export interface DialSetup {
  readonly names: Pick<NameResolver, "lookup">;
  /** The allowlist of IP addresses that may be dialled. If undefined, all addresses are allowed. */
  readonly filter?: AddressFilter | undefined;
  /** The rate limit on dials that go unanswered. If undefined, dials are not rate-limited. */
  readonly budget?: DialBudget | undefined;
  /** True if the address belongs to a seed. See {@link DialBudget.take}. */
  readonly isSeed?: boolean | undefined;
}

/** The result of a dial: a connection, or the error of each attempt (at least one). */
export type DialEnd<Connection> =
  | { readonly type: "connected"; readonly connection: Connection }
  | { readonly type: "failed"; readonly errors: readonly Error[] };

/** Callbacks that report the result of one connection attempt. Only the first call to either of them has an effect. */
export interface Connecting {
  onConnected(): void;
  onFailed(error: Error): void;
}

/** An IP address with a port. */
export type Endpoint = Pick<HostAndPort, "host" | "port">;

/** A function that starts a connection attempt to one IP address and port. */
type Connect<Connection> = (to: Endpoint, connecting: Connecting) => Connection;

/**
 * Opens a TCP socket, after applying the address allowlist and the rate limit on unanswered dials, if they are given.
 * The connections of calls, links and port probes all start here.
 */
export function openSocket(
  to: Endpoint,
  { filter, budget, isSeed }: Omit<DialSetup, "names">,
): Socket {
  const socket = uninstrumented(() => connect({ ...to, ...SOCKET_OPTIONS }));
  // Destroying the socket here still prevents the connection attempt, because Node connects only on the next tick.
  if (filter?.allows(to.host) === false) socket.destroy(new Error(NOT_ALLOWED));
  else if (budget?.take(to, isSeed) === false) socket.destroy(new Error(TOO_OFTEN));
  return socket;
}

/** Opens a plain TCP connection, without TLS or HTTP/2. */
export function connectSocket(
  to: Endpoint,
  { onConnected, onFailed }: Connecting,
  setup: Omit<DialSetup, "names"> = {},
): Socket {
  const socket = openSocket(to, setup);
  socket.once("connect", onConnected);
  // Keep this listener attached, because an error may be emitted after the attempt has ended.
  socket.on("error", onFailed);
  return socket;
}

/**
 * An attempt in progress to connect to a host, which may have several IP addresses. It has no timeout of its own, so
 * the caller must cancel it.
 */
export class Dial<Connection extends { destroy(): void }> {
  readonly #port: number;
  readonly #filter: AddressFilter | undefined;
  readonly #connect: Connect<Connection>;
  readonly #onEnd: (end: DialEnd<Connection>) => void;
  readonly #stopLookup: () => void;
  /** The connection attempts to individual IP addresses that are still pending. */
  readonly #attempts = new Set<Connection>();
  readonly #errors: Error[] = [];
  #left: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isEnded = false;

  /** Starts connecting. `onEnd` is called once with the result, and never before the constructor returns. */
  constructor(
    { host, port }: HostAndPort,
    setup: DialSetup,
    connect: Connect<Connection>,
    onEnd: (end: DialEnd<Connection>) => void,
  ) {
    this.#connect = connect;
    this.#port = port;
    this.#filter = setup.filter;
    this.#onEnd = onEnd;
    if (isIP(host.split("%", 1)[0] ?? "") !== 0) {
      this.#stopLookup = () => {};
      queueMicrotask(() => this.#begin([host]));
      return;
    }
    this.#stopLookup = setup.names.lookup(host, (answer) => {
      if (answer.type === "found") this.#begin(answer.addresses);
      else this.#end({ type: "failed", errors: [answer.error] });
    });
  }

  /** Cancels the dial without calling `onEnd`. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#stopLookup();
    clearTimeout(this.#timer);
    for (const attempt of this.#attempts) attempt.destroy();
    this.#attempts.clear();
  }

  #begin(addresses: readonly string[]): void {
    if (this.#isEnded) return;
    const allowed = addresses.filter((ip) => this.#filter?.allows(ip) !== false);
    this.#left = allowed.slice(0, MAX_ATTEMPTS);
    if (this.#left.length > 0) this.#tryNext();
    else this.#end({ type: "failed", errors: [new Error(NOT_ALLOWED)] });
  }

  #tryNext(): void {
    clearTimeout(this.#timer);
    const host = this.#left.shift();
    if (host === undefined) {
      if (this.#attempts.size === 0) this.#end({ type: "failed", errors: this.#errors });
      return;
    }
    const attempt = this.#connect(
      { host, port: this.#port },
      {
        onConnected: () => this.#onConnected(attempt),
        onFailed: (error) => this.#onFailed(attempt, error),
      },
    );
    this.#attempts.add(attempt);
    if (this.#left.length > 0) this.#timer = setTimeout(() => this.#tryNext(), NEXT_ATTEMPT_MS);
  }

  #onConnected(connection: Connection): void {
    if (!this.#attempts.delete(connection)) return;
    this.#end({ type: "connected", connection });
  }

  #onFailed(attempt: Connection, error: Error): void {
    if (!this.#attempts.delete(attempt)) return;
    this.#errors.push(error);
    this.#tryNext();
  }

  #end(end: DialEnd<Connection>): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#onEnd(end);
  }
}
