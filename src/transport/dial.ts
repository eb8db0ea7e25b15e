// Opens a TCP connection to a host that may have several addresses. Attempts start staggered, and none is
// abandoned before the deadline (RFC 8305). Node's own method gives each address a quarter of a second, and
// never returns to it.

import { connect, isIP, type Socket } from "node:net";
import type { HostAndPort } from "../core/base/address.js";
import { type AddressFilter, NOT_ALLOWED } from "./address-filter.js";
import { type DialBudget, TOO_OFTEN } from "./dial-budget.js";
import type { NameResolver } from "./name-resolver.js";
import { clearTimeout, queueMicrotask, setTimeout } from "./platform-timers.js";

/** How long an address may take before the next one is tried beside it. */
const NEXT_ATTEMPT_MS = 250;
/** Addresses of one name that are tried. */
const MAX_ATTEMPTS = 16;

/** Who only listens learns by the system's own probes that the other machine has vanished. */
const SOCKET_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;

/** With what connections are made. */
export interface DialSetup {
  readonly names: Pick<NameResolver, "lookup">;
  /** Without it all addresses are allowed. */
  readonly filter?: AddressFilter | undefined;
  /** Without it connections are made as often as wanted. */
  readonly budget?: DialBudget | undefined;
}

/** What came of it: a connection, or why each attempt failed, at least one. */
export type DialEnd<Connection> =
  | { readonly type: "connected"; readonly connection: Connection }
  | { readonly type: "failed"; readonly errors: readonly Error[] };

/** Told how an attempt went; what is said after the first word counts no more. */
export interface Connecting {
  onConnected(): void;
  onFailed(error: Error): void;
}

/** An IP address with a port. */
export type Endpoint = Pick<HostAndPort, "host" | "port">;

/** Begins an attempt at one IP address. */
type Connect<Connection> = (to: Endpoint, connecting: Connecting) => Connection;

/** A socket on its way. Every connection to others begins here, and none where it may not go. */
export function openSocket(to: Endpoint, { filter, budget }: Omit<DialSetup, "names">): Socket {
  const socket = connect({ ...to, ...SOCKET_OPTIONS });
  // Before anything is sent: the system is asked to connect on the next turn.
  if (filter?.allows(to.host) === false) socket.destroy(new Error(NOT_ALLOWED));
  else if (budget?.take(to) === false) socket.destroy(new Error(TOO_OFTEN));
  return socket;
}

/** Connects by TCP alone. */
export function connectSocket(
  to: Endpoint,
  { onConnected, onFailed }: Connecting,
  setup: Omit<DialSetup, "names"> = {},
): Socket {
  const socket = openSocket(to, setup);
  socket.once("connect", onConnected);
  // Stays on: an error may come after the end.
  socket.on("error", onFailed);
  return socket;
}

/** One connection on its way. It takes what time it may; who has waited long enough calls it off. */
export class Dial<Connection extends { destroy(): void }> {
  readonly #port: number;
  readonly #filter: AddressFilter | undefined;
  readonly #connect: Connect<Connection>;
  readonly #onEnd: (end: DialEnd<Connection>) => void;
  readonly #stopLookup: () => void;
  /** Those that have not failed. */
  readonly #attempts = new Set<Connection>();
  readonly #errors: Error[] = [];
  #left: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isEnded = false;

  /** `onEnd` is called once, and never before this returns. */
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

  /** Ends it without a word. */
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
