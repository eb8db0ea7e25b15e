// Serves one socket: parses its input into requests for its client, and sends the replies and messages.

import type { Socket } from "node:net";
import { formatAddress } from "../../base/core/members/address.js";
import { nextTick } from "../../base/platform-timers.js";
import { LIMITS } from "../core/limits.js";
import { ErrorReply } from "../core/replies.js";
import { RequestParser } from "../core/request-parser.js";
import type { SharedFrame } from "../services/channels.js";
import { failureOf } from "../services/primary-link.js";
import { Client } from "./client.js";
import type { ClientOutput, SharedServices } from "./shared-services.js";

/** No command starts while this many bytes of replies are unsent. */
const MAX_UNSENT_BYTES = 1_048_576;
const JOINED_BYTES = 65_536;
/** How far the input is read ahead of the commands. */
const READ_AHEAD_BYTES = 256 * 1_024;
/** After its last reply, a connection is closed once the client has fallen silent, or at the latest after `maxMs`. */
const AFTER_END = { silentMs: 1_000, maxMs: 5_000 };

export interface ConnectionHost {
  /** Reports a change of the memory that a connection holds. The host may then close any connection. */
  onBuffered(change: number): void;
  /** Called when the socket has closed, and the commands that had arrived have run. */
  onEnded(connection: Connection): void;
}

export class Connection implements ClientOutput {
  readonly address: string;
  readonly localAddress: string;
  readonly #socket: Socket;
  readonly #host: ConnectionHost;
  readonly #client: Client;
  #parser = new RequestParser();
  #output = "";
  /** The unshared memory of this connection, as last reported to the server. */
  #countedBytes = 0;
  /** The part of the socket's unsent bytes that other connections may hold too. */
  #sharedBytes = 0;
  /**
   * - `draining`: the commands that have arrived still run, and then the connection ends.
   * - `closing`: no further command is read.
   */
  #stage: "open" | "draining" | "closing" | "ended" = "open";
  #takesInput = true;
  #isScheduled = false;

  constructor(socket: Socket, services: SharedServices<Client>, host: ConnectionHost) {
    this.#socket = socket;
    this.#host = host;
    this.address = formatAddress(socket.remoteAddress ?? "", socket.remotePort ?? 0);
    this.localAddress = formatAddress(socket.localAddress ?? "", socket.localPort ?? 0);
    this.#client = new Client(services, this);
    socket.on("data", (chunk: Buffer) => {
      if (!this.#takesInput || this.#stage === "closing" || this.#stage === "ended") return;
      this.#parser.push(chunk);
      this.#client.activeAtMs = services.environment.now();
      services.traffic.reads += 1;
      services.traffic.input.add(chunk.length, this.#client.activeAtMs);
      this.#advance();
    });
    const drain = (): void => this.drain();
    socket.on("drain", () => this.onProgress());
    socket.on("end", drain).on("error", drain).on("close", drain);
  }

  get unsentBytes(): number {
    return this.#output.length + (this.#socket.destroyed ? 0 : this.#socket.writableLength);
  }

  /** The memory that this connection holds, including the messages that it shares with other connections. */
  get heldBytes(): number {
    return this.#countedBytes + this.#sharedBytes;
  }

  get isEnding(): boolean {
    return this.#stage !== "open";
  }

  /** Runs the commands that have arrived, and then closes. */
  drain(): void {
    if (this.#stage === "open") this.#stage = "draining";
    this.onProgress();
  }

  /** Ignores further input. The client sees the connection close, and may send those commands again. */
  stopReading(): void {
    this.#takesInput = false;
  }

  quit(): void {
    if (this.#stage === "ended") return;
    this.#stage = "closing";
    this.#parser = new RequestParser();
    this.onProgress();
  }

  /** Closes at once, and frees the buffers. */
  destroy(): void {
    this.quit();
    this.#socket.destroy();
    this.#output = "";
    this.#client.abandon();
    this.#countBytes();
  }

  write(text: string): void {
    if (this.#socket.destroyed) return;
    this.#output += text;
    this.onProgress();
  }

  push(frame: string | SharedFrame): void {
    if (this.#socket.destroyed) return;
    if (this.unsentBytes > LIMITS.subscriberBytes) {
      this.#client.services.figures.warnOnce(
        "closed a subscriber that had 32 MiB of unread messages",
      );
      return this.destroy();
    }
    if (typeof frame === "string") {
      this.write(frame);
      // Flush early, so that a burst of messages within one event-loop iteration counts against the memory limit.
      if (this.#output.length > JOINED_BYTES) this.#flush();
      return;
    }
    this.#flush();
    if (!this.#socket.writable) return;
    const { length } = frame.bytes;
    const release = frame.hold();
    this.#sharedBytes += length;
    this.#onWritten(length);
    this.#socket.write(frame.bytes, () => {
      this.#sharedBytes -= length;
      release();
    });
  }

  onProgress(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    nextTick(() => {
      this.#isScheduled = false;
      this.#advance();
    });
  }

  #flush(): void {
    if (this.#output === "") return;
    // Convert output that must wait to a Buffer. V8 keeps a concatenated string as its pieces, at several times its
    // size.
    const socket = this.#socket;
    const chunk = socket.writableLength > 0 ? Buffer.from(this.#output, "latin1") : this.#output;
    if (socket.writable) socket.write(chunk, "latin1");
    this.#onWritten(chunk.length);
    this.#output = "";
    this.#countBytes();
  }

  #onWritten(bytes: number): void {
    const { traffic, environment } = this.#client.services;
    traffic.writes += 1;
    traffic.output.add(bytes, environment.now());
  }

  #advance(): void {
    if (this.#stage === "ended") return;
    const socket = this.#socket;
    const client = this.#client;
    // Each waiting write takes memory of its own, so short ones are joined until the socket has drained.
    if (!socket.writableNeedDrain || this.#output.length > JOINED_BYTES) this.#flush();
    client.queue.resume();
    const isStarved = this.#acceptCommands();
    if (this.isEnding) this.#dropUnwanted();
    // A socket that was paused may have more input waiting.
    const isOver = this.#stage === "closing" || (this.isEnding && isStarved && !socket.isPaused());
    if (isOver && client.isIdle) return this.#end();
    // Some clients read nothing until they have written a whole pipeline, so keep reading while replies are unsent.
    const mustRead = isStarved || this.isCongested || client.queue.isBlocked;
    if (!mustRead && this.#parser.bytes > READ_AHEAD_BYTES) socket.pause();
    else if (socket.isPaused()) this.#resume();
    this.#countBytes();
  }

  /** Drops what need not run for a client that has gone. Its writes still run. */
  #dropUnwanted(): void {
    const [client, socket] = [this.#client, this.#socket];
    if (client.queue.isBlocked) {
      // As in Redis, the commands behind a blocked one never run.
      client.abandon();
      // Each `quit` schedules another call of this method.
      if (this.#stage !== "closing") this.quit();
    } else if (!socket.readable) client.queue.refusePops();
    if (client.isIdle || !client.services.link.outage.isRunning) return;
    // Clients reconnect again and again during an outage, and their old sockets would use up the file descriptors.
    socket.destroy();
    if (!client.queue.hasWrite && this.#parser.bytes === 0) client.abandon();
  }

  #resume(): void {
    this.#socket.resume();
    // Check for progress again shortly, once the input that arrived during the pause has been read.
    if (this.isEnding) this.#client.services.environment.setTimer(() => this.onProgress(), 10);
  }

  get isCongested(): boolean {
    return this.unsentBytes > MAX_UNSENT_BYTES;
  }

  /** Passes on as many commands as the client takes now. Returns true if it has used up the input. */
  #acceptCommands(): boolean {
    const client = this.#client;
    while (this.#stage !== "closing" && client.isReady && !this.isCongested) {
      try {
        const request = this.#parser.next(client.isAuthenticated);
        if (request === undefined) return true;
        client.accept(request);
      } catch (error) {
        const reply = failureOf(error);
        const problem = error instanceof ErrorReply ? reply.message.slice(4) : "an internal error";
        client.services.figures.warnOnce(`closed a connection: ${problem}`);
        client.reply(reply);
        this.quit();
      }
    }
    return false;
  }

  #countBytes(): void {
    const ownBytes = Math.max(0, this.unsentBytes - this.#sharedBytes);
    const bytes = this.#stage === "ended" ? 0 : this.#parser.bytes + this.#client.bytes + ownBytes;
    const change = bytes - this.#countedBytes;
    this.#countedBytes = bytes;
    if (change !== 0) this.#host.onBuffered(change);
  }

  /** Ends the socket once the client has read the replies. Until then the connection counts against the limits. */
  #end(): void {
    const socket = this.#socket;
    this.#stage = "closing";
    this.#flush();
    this.#client.end();
    // Keep reading, because closing a socket with unread input would reset it, and lose the last replies.
    if (socket.writable) socket.end(() => this.#destroySoon()).resume();
    if (!socket.destroyed) return this.#countBytes();
    this.#stage = "ended";
    this.#countBytes();
    this.#host.onEnded(this);
  }

  #destroySoon(): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    const destroy = (): void => void socket.destroy();
    socket.setTimeout(AFTER_END.silentMs, destroy);
    socket.once("close", this.#client.services.environment.setTimer(destroy, AFTER_END.maxMs));
  }
}
