// Serves `rediss://`: starts TLS on the connections to the Redis port, and keeps its certificate current.

import type { Socket } from "node:net";
import { type SecureContext, TLSSocket } from "node:tls";
import { thrownText } from "../base/core/thrown.js";
import type { Clock } from "../base/time/clock.js";

const HANDSHAKE_MS = 10_000;
/** A new connection has the certificate's files read again, if they were last read this long ago. */
const REREAD_MS = 10_000;
const HANDSHAKE_RECORD = 0x16;

export interface RedisTls {
  readonly context: SecureContext;
  /** Reads the certificate's files again. */
  reread(): Promise<SecureContext>;
  /** Whether a client on this machine may do without TLS, as the program of `gossip run` does. */
  readonly sparesLocalClients: boolean;
}

export class TlsPort {
  /** The connections that have yet to finish their handshake. */
  readonly opening = new Set<Socket>();
  readonly #options: RedisTls;
  readonly #clock: Clock;
  readonly #warn: (message: string) => void;
  #context: Promise<SecureContext>;
  #readAtMs: number;

  constructor(options: RedisTls, clock: Clock, warn: (message: string) => void) {
    this.#options = options;
    this.#clock = clock;
    this.#warn = warn;
    this.#context = Promise.resolve(options.context);
    this.#readAtMs = clock.now();
  }

  /** Calls `onOpen` once commands may be read. Any other connection is closed. */
  accept(socket: Socket, onOpen: (socket: Socket) => void): void {
    const cancel = this.#clock.setTimer(() => socket.destroy(), HANDSHAKE_MS);
    const forget = (): void => {
      cancel();
      this.opening.delete(socket);
    };
    const open = (opened: Socket): void => {
      forget();
      onOpen(opened);
    };
    this.opening.add(socket);
    socket.on("error", () => {}).once("close", forget);
    socket.once("readable", () => {
      const first: Buffer | null = socket.read();
      if (first === null) return void socket.destroy();
      socket.unshift(first);
      if (first[0] === HANDSHAKE_RECORD) return void this.#secure(socket, open);
      if (this.#options.sparesLocalClients && socket.remoteAddress === socket.localAddress)
        return open(socket);
      this.#warn("refused a client without TLS: give it a URL with rediss://");
      socket.end("-ERR this port needs TLS: connect with rediss://\r\n").resume();
    });
  }

  async #secure(socket: Socket, open: (socket: Socket) => void): Promise<void> {
    const secureContext = await this.#currentContext();
    if (socket.destroyed) return;
    const secured = new TLSSocket(socket, { isServer: true, secureContext });
    const onError = (error: Error): void => {
      this.#warn(
        `a TLS handshake failed (${Object(error).code}): check that the client trusts the certificate`,
      );
      secured.destroy();
    };
    secured.on("error", onError).once("secure", () => open(secured.off("error", onError)));
  }

  #currentContext(): Promise<SecureContext> {
    if (this.#clock.now() < this.#readAtMs + REREAD_MS) return this.#context;
    const earlier = this.#context;
    this.#readAtMs = this.#clock.now();
    this.#context = this.#options.reread().catch((error) => {
      this.#warn(`the earlier certificate stays in use, because ${thrownText(error)}`);
      return earlier;
    });
    return this.#context;
  }
}
