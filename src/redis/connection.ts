// Serves one socket: runs its commands concurrently where their order allows it, and sends the replies in order.

import type { Socket } from "node:net";
import { isPromise } from "node:util/types";
import { kept } from "../base/callbacks.js";
import { LinkedQueue } from "../base/core/collections/linked-queue.js";
import { setImmediate } from "../base/platform-timers.js";
import { Client, type Command, type Order, type Services, type Words } from "./client.js";
import { LIMITS, sizeOf } from "./core/limits.js";
import { ErrorReply, encodeReply, isList, Refusal, type Reply } from "./core/replies.js";
import { RequestParser } from "./core/request-parser.js";
import { dispatch } from "./dispatch.js";
import { replyOfError } from "./keyspace.js";
import { replyTooLarge } from "./parts.js";

/** No command starts while this many bytes of replies are unsent. */
const MAX_UNSENT_BYTES = 1_048_576;
/** How far the input is read ahead of the commands. */
const READ_AHEAD_BYTES = 65_536;
/**
 * The window limits how many keys a connection has in flight, because a reply's size is unknown until it arrives. It
 * starts at `firstKeys`, and grows by one with each reply. It shrinks if a full window of replies as large as the
 * latest would exceed `bytes`.
 */
const WINDOW = { firstKeys: 8, bytes: 4 * 1_048_576 };
/** A long pipeline yields after this many commands, so that it does not starve other connections. */
const COMMANDS_IN_ONE_TURN = 1_024;
/** No command starts while this many replies wait for a running command. */
const MAX_SLOTS = 1_024;

/** The place of a reply in the output. */
interface Slot {
  /** How many keys the command counts against the window. It is 0 for an immediate reply, such as QUEUED. */
  readonly keyCount: number;
  text: string | undefined;
}

export interface ConnectionHost {
  /** Reports a change of the memory that a connection holds. The host may then close any connection. */
  onBuffered(change: number): void;
  onEnded(connection: Connection): void;
}

export class Connection {
  /** The memory that the input, the running commands, a transaction and the replies hold. */
  bufferedBytes = 0;
  readonly #socket: Socket;
  readonly #host: ConnectionHost;
  readonly #client: Client;
  #parser = new RequestParser();
  /** The replies that wait for an earlier reply, or for their own command. */
  readonly #slots = new LinkedQueue<Slot>();
  /** The bytes of the running commands and of the replies in the slots. */
  #heldBytes = 0;
  /** The number of keys that the commands in the slots name. `#window` is its limit. */
  #keyCount = 0;
  #window = WINDOW.firstKeys;
  #output = "";
  #runningCount = 0;
  #runningOrder: Order = "keys";
  /** The next command. It may have to wait for running commands of another `Order`, or for room in the window. */
  #next: { readonly command: Command; readonly words: Words } | undefined;
  /** After `input-over`, the commands that have been read still run. After `closing`, none starts. */
  #stage: "open" | "input-over" | "closing" | "ended" = "open";
  #isScheduled = false;

  constructor(socket: Socket, services: Services, id: number, host: ConnectionHost) {
    this.#socket = socket;
    this.#host = host;
    this.#client = new Client(services, id, (reply) => this.#send(reply));
    const onInputOver = (): void => {
      if (this.#stage === "open") this.#stage = "input-over";
      this.#schedule();
    };
    socket.on("data", (chunk: Buffer) => {
      if (this.#stage !== "open") return;
      this.#parser.push(chunk.toString("latin1"));
      this.#advanceSoon();
    });
    socket.on("drain", () => this.#schedule());
    socket.on("end", onInputOver).on("error", onInputOver).on("close", onInputOver);
  }

  /** Answers the running commands, and then closes. Later commands never run, so a client may send them again. */
  close(): void {
    if (this.#stage === "ended") return;
    this.#stage = "closing";
    this.#parser = new RequestParser();
    this.#next = undefined;
    this.#schedule();
  }

  /** Closes at once, and frees the buffers. */
  destroy(): void {
    this.close();
    this.#socket.destroy();
    this.#client.transaction = undefined;
    this.#output = "";
    this.#countBytes();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#flush();
      this.#advanceSoon();
    });
  }

  /**
   * Starts commands from a microtask, to batch the store's frames. The store flushes at the next tick, which then
   * runs only after all further microtasks. So a write that follows a local read shares a frame with the remote reads.
   */
  #advanceSoon(): void {
    void Promise.resolve().then(() => this.#advance());
  }

  #flush(): void {
    if (this.#output !== "" && this.#socket.writable) this.#socket.write(this.#output, "latin1");
    this.#output = "";
  }

  #advance(): void {
    if (this.#stage === "ended") return;
    const socket = this.#socket;
    const isStarved = this.#startCommands();
    const isOver = this.#stage === "closing" || (this.#stage === "input-over" && isStarved);
    if (isOver && this.#runningCount === 0) return this.#end();
    // While a command runs, immediate replies such as QUEUED wait for its reply, which saves a write.
    if (this.#runningCount === 0 && this.#output !== "") this.#schedule();
    // Some clients read nothing until they have written a whole pipeline, so keep reading while replies are unsent.
    const aheadBytes = this.#isCongested ? LIMITS.commandBytes : READ_AHEAD_BYTES;
    if (!isStarved && this.#parser.bytes > aheadBytes) socket.pause();
    else if (socket.isPaused()) socket.resume();
    this.#countBytes();
  }

  get #isCongested(): boolean {
    return !this.#socket.destroyed && this.#socket.writableLength > MAX_UNSENT_BYTES;
  }

  /** Starts as many commands as may run now. Returns true if it has used up the input. */
  #startCommands(): boolean {
    for (let count = 0; count < COMMANDS_IN_ONE_TURN; count += 1) {
      const isBusy = this.#runningCount > 0;
      if (this.#stage === "closing" || (isBusy && this.#runningOrder === "alone")) return false;
      if (this.#isCongested || this.#output.length > MAX_UNSENT_BYTES) return false;
      if (this.#slots.size >= MAX_SLOTS) return false;
      this.#next ??= this.#read();
      if (this.#next === undefined) return true;
      const { command, words } = this.#next;
      const order = command.order(this.#client, words);
      const keyCount = Math.max(1, command.keyCount?.(this.#client, words) ?? 1);
      // A command with more keys than the window runs alone, so no later command overtakes its remaining keys.
      if (isBusy && (order !== this.#runningOrder || this.#keyCount + keyCount > this.#window))
        return false;
      this.#next = undefined;
      this.#runningOrder = order;
      this.#start(command, words, keyCount);
      if (this.#client.hasQuit) this.close();
    }
    return false;
  }

  #read(): { readonly command: Command; readonly words: Words } | undefined {
    const client = this.#client;
    try {
      const request = this.#parser.next(client.isAuthenticated);
      if (request === undefined) return undefined;
      return {
        command: dispatch(client, request),
        words: request instanceof Refusal ? [] : request,
      };
    } catch (error) {
      const reply = replyOfError(error);
      const problem = error instanceof ErrorReply ? reply.message.slice(4) : "an internal error";
      client.services.figures.warnOnce(`closed a connection: ${problem}`);
      this.#fill(this.#newSlot(0), reply);
      this.close();
      return undefined;
    }
  }

  #start(command: Command, words: Words, keyCount: number): void {
    let result: Reply | Promise<Reply>;
    try {
      result = command.run(this.#client, words);
    } catch (error) {
      result = replyOfError(error);
    }
    if (!isPromise(result)) return this.#fill(this.#newSlot(0), result);
    const slot = this.#newSlot(keyCount);
    const bytes = sizeOf(words);
    this.#runningCount += 1;
    this.#heldBytes += bytes;
    const finish = (reply: Reply): void => {
      this.#runningCount -= 1;
      this.#heldBytes -= bytes;
      this.#fill(slot, reply);
      this.#schedule();
    };
    result.then(finish, (error) => finish(replyOfError(error)));
  }

  /** Sends a message, or the confirmation of a subscription. Neither waits for the reply to a running command. */
  #send(reply: Reply): void {
    if (this.#socket.destroyed) return;
    this.#output += encodeReply(reply, this.#client.protocol);
    if (this.#output.length > MAX_UNSENT_BYTES) this.#countBytes();
    this.#schedule();
  }

  #newSlot(keyCount: number): Slot {
    this.#keyCount += keyCount;
    return this.#slots.push({ keyCount, text: undefined }).value;
  }

  #fill(slot: Slot, reply: Reply): void {
    slot.text = this.#encode(reply);
    const { length } = slot.text;
    if (slot.keyCount > 0) {
      const fittingKeys = Math.ceil((WINDOW.bytes * slot.keyCount) / (length + 1));
      this.#window = Math.min(this.#window + 1, fittingKeys, LIMITS.runningKeys);
    }
    this.#heldBytes += length;
    for (let first = this.#slots.first; first?.text !== undefined; first = this.#slots.first) {
      this.#slots.shift();
      this.#keyCount -= first.keyCount;
      this.#heldBytes -= first.text.length;
      if (!this.#socket.destroyed) this.#output += first.text;
    }
    // Count a large reply against the memory limit now, because many more can arrive before the next `#advance`.
    if (length > READ_AHEAD_BYTES) this.#countBytes();
  }

  #encode(reply: Reply): string {
    const { protocol, services } = this.#client;
    for (const each of isList(reply) ? reply : [reply])
      if (each instanceof Refusal) services.figures.onRefusal(each);
    try {
      const text = encodeReply(reply, protocol);
      if (text.length <= LIMITS.replyBytes) return text;
    } catch {
      // The encoded reply exceeds JavaScript's maximum string length.
    }
    return this.#encode(replyTooLarge());
  }

  #countBytes(): void {
    const socket = this.#socket;
    const unsentBytes = this.#output.length + (socket.destroyed ? 0 : socket.writableLength);
    const inputBytes = this.#parser.bytes + (this.#client.transaction?.bytes ?? 0);
    const bytes = this.#stage === "ended" ? 0 : inputBytes + this.#heldBytes + unsentBytes;
    const change = bytes - this.bufferedBytes;
    this.bufferedBytes = bytes;
    if (change !== 0) this.#host.onBuffered(change);
  }

  /** Ends the socket once the client has read the replies. Until then the connection counts against the limits. */
  #end(): void {
    const socket = this.#socket;
    this.#flush();
    void kept(this.#client.reset());
    // Keep reading, because closing a socket with unread input would reset it, and lose the last replies.
    if (socket.writable)
      socket.end(() => socket.setTimeout(1_000, () => socket.destroy())).resume();
    if (!socket.destroyed) return this.#countBytes();
    this.#stage = "ended";
    this.#countBytes();
    this.#host.onEnded(this);
  }
}
