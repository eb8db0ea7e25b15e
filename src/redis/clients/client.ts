// The state of one client, apart from its socket. It decides whether a request goes to the primary, is queued for a
// transaction, or is answered by the agent.

import { isPromise } from "node:util/types";
import { encodeUnit, UNIT, type UnitKind } from "../core/batch-format.js";
import { CONTAINERS, nameOf, RECORDS } from "../core/command-records.js";
import type { PrimaryCommand } from "../core/commands/primary-commands.js";
import { isNewCommand, olderAgentRefusal } from "../core/new-commands.js";
import { isCacheable } from "../core/primary/grants.js";
import { refusalOf, shownName, unknownCommand } from "../core/refused-commands.js";
import {
  checkArity,
  ErrorReply,
  encodeReply,
  fail,
  failArity,
  NOTHING,
  type Protocol,
  Refusal,
  type Reply,
} from "../core/replies.js";
import { failureOf } from "../services/primary-link.js";
import { CommandQueue, type Effect } from "./command-queue.js";
import type { ClientOutput, CommandOf, SharedServices, Words } from "./shared-services.js";
import { Subscriptions } from "./subscriptions.js";
import type { Tracking } from "./tracking.js";
import type { Transaction } from "./transaction.js";

/** The maximum number of a client's subscription changes that may be unconfirmed at once. */
const MAX_CHANGES = 4_096;
const WHILE_LISTENING = new Set(["ping", "quit", "reset"]);
const NEVER_QUEUED = new Set(["exec", "discard", "quit", "reset"]);
/** In a transaction, these would change the format of EXEC's reply, as a subscription would. */
const CHANGING_REPLIES = new Set(["hello", "monitor"]);
/** Clients probe for these commands, which Valkey lacks too. Its error does not count as a refusal. */
const PROBES = new Set(["client|maint_notifications"]);

export class Client {
  readonly services: SharedServices<Client>;
  /** Unique in the cluster. */
  readonly id: number;
  readonly output: ClientOutput;
  readonly queue: CommandQueue;
  readonly createdAtMs: number;
  activeAtMs: number;
  name: string | undefined;
  /** What CLIENT SETINFO has said. */
  readonly library = { "lib-name": "", "lib-ver": "" };
  lastCommand = "NULL";
  protocol: Protocol = 2;
  database = 0;
  isAuthenticated: boolean;
  transaction: Transaction<Client> | undefined;
  tracking: Tracking | undefined;
  /** What WATCH has seen of each key, as the primary has packed it. */
  watches = "";
  /** Infinity after CLIENT REPLY OFF. */
  repliesToDrop = 0;
  #subscriptions: Subscriptions | undefined;
  /** Whether later commands must wait for a command that changes the client's state. */
  #isHeld = false;
  /** A command that runs once the earlier ones have been answered. */
  #next: (() => Reply | Promise<Reply>) | undefined;
  /** A request that waits until the changes of the subscriptions have been confirmed. */
  #afterChanges: Words | Refusal | undefined;

  constructor(services: SharedServices<Client>, output: ClientOutput) {
    this.services = services;
    this.output = output;
    this.id = services.newClientId();
    this.createdAtMs = services.environment.now();
    this.activeAtMs = this.createdAtMs;
    this.isAuthenticated = services.password === undefined;
    this.queue = new CommandQueue(services, this.id, {
      onReply: (text) => {
        if (text[0] === "-") services.traffic.onError(text);
        if (this.repliesToDrop > 0) this.repliesToDrop -= 1;
        else output.write(text);
      },
      onMessage: (frame) => output.push(frame),
      onUnknown: () => output.destroy(),
      onProgress: () => this.#onProgress(),
      getsMessages: () => this.getsMessages,
      isCongested: () => output.isCongested,
    });
    services.clients.set(this.id, this);
  }

  /** Whether {@link accept} may be called. */
  get isReady(): boolean {
    return !this.#isHeld && !this.queue.isFull && this.#afterChanges === undefined;
  }

  /** Whether every accepted command has been answered. */
  get isIdle(): boolean {
    return !this.#isHeld && this.queue.isEmpty && !this.#subscriptions?.pendingCount;
  }

  /** The memory that the unanswered commands and a transaction hold. */
  get bytes(): number {
    return this.queue.bytes + this.watches.length + (this.transaction?.bytes ?? 0);
  }

  get subscriptions(): Subscriptions {
    this.#subscriptions ??= new Subscriptions(this.services.channels, this, () =>
      this.#onConfirmed(),
    );
    return this.#subscriptions;
  }

  get isSubscribed(): boolean {
    return this.#subscriptions?.isEmpty === false;
  }

  /** Whether messages or invalidations must keep their order with the replies. */
  get getsMessages(): boolean {
    return this.tracking !== undefined || this.isSubscribed;
  }

  /** RESP2 cannot tell messages from replies, so it allows few commands while there are subscriptions. */
  get isOnlyListening(): boolean {
    return this.protocol === 2 && this.isSubscribed;
  }

  accept(request: Words | Refusal): void {
    const changeCount = this.#subscriptions?.pendingCount ?? 0;
    if (changeCount > 0 && (changeCount >= MAX_CHANGES || !namesChannels(request))) {
      this.#afterChanges = request;
      return;
    }
    this.lastCommand = "NULL";
    try {
      if (request instanceof Refusal) throw request;
      this.#dispatch(request, this.#commandOf(request));
    } catch (error) {
      this.#reject(failureOf(error));
    }
    if (this.tracking && this.transaction === undefined && !this.lastCommand.startsWith("client|"))
      this.tracking.isReversed = false;
  }

  /** Sends a reply after those of the earlier commands. */
  reply(reply: Reply): void {
    if (reply instanceof Refusal) this.services.figures.onRefusal(reply);
    if (reply !== NOTHING) this.queue.addReply(encodeReply(reply, this.protocol));
  }

  /** Sends a unit to the primary. With `finish`, which converts the reply, later commands wait for that reply. */
  send(kind: UnitKind, words: Words, isWrite: boolean, finish?: (reply: string) => string): void {
    const unit = encodeUnit(kind, this, words);
    const effect = isWrite ? "write" : "read";
    if (kind === UNIT.transaction) this.tracking?.onTransaction(words.slice(1));
    if (finish === undefined) return this.queue.add(unit, effect);
    this.#isHeld = true;
    this.queue.add(unit, effect, (reply) => {
      this.#isHeld = false;
      return finish(reply);
    });
  }

  /** Runs a command after the earlier ones have been answered. Later ones wait for it. */
  runAlone(run: () => Reply | Promise<Reply>): void {
    this.#isHeld = true;
    this.#next = run;
    if (this.queue.isEmpty) void this.#runNext(run);
  }

  stopTracking(): void {
    if (this.tracking !== undefined) this.services.trackers.remove(this.tracking);
    this.tracking = undefined;
  }

  /** Returns to the state of a new connection. */
  async reset(): Promise<void> {
    this.watches = "";
    this.repliesToDrop = 0;
    this.transaction = undefined;
    this.stopTracking();
    this.services.monitors.remove(this.output);
    await this.#subscriptions?.close();
    this.name = undefined;
    this.protocol = 2;
    this.database = 0;
    this.isAuthenticated = this.services.password === undefined;
  }

  /** Drops the commands that have not run, and ends a wait without a reply. */
  abandon(): void {
    if (this.#next !== undefined || !this.queue.isEmpty) this.#isHeld = false;
    this.#next = undefined;
    this.#afterChanges = undefined;
    this.transaction = undefined;
    this.#subscriptions?.abandon();
    this.queue.abandon();
  }

  end(): void {
    this.services.clients.delete(this.id);
    this.reset().catch(() => {});
  }

  #onConfirmed(): void {
    const request = this.#afterChanges;
    this.#afterChanges = undefined;
    if (request !== undefined) this.accept(request);
    this.output.onProgress();
  }

  #onProgress(): void {
    if (this.#next !== undefined && this.queue.isEmpty) void this.#runNext(this.#next);
    this.output.onProgress();
  }

  async #runNext(run: () => Reply | Promise<Reply>): Promise<void> {
    this.#next = undefined;
    let reply: Reply;
    try {
      const result = run();
      reply = isPromise(result) ? await result : result;
    } catch (error) {
      reply = failureOf(error);
    }
    // If the command has forwarded a unit to the primary, as EXEC does, later commands must wait for that reply too.
    if (this.queue.isEmpty) this.#isHeld = false;
    this.reply(reply);
    this.output.onProgress();
  }

  #commandOf(words: Words): CommandOf<Client> | PrimaryCommand {
    const { commands, traffic, monitors } = this.services;
    const name = nameOf(words);
    const command = commands.get(name) ?? failUnknown(words, name);
    this.lastCommand = command.name;
    checkArity(name, command.arity, words.length);
    if (!this.isAuthenticated && !command.flags.has("no_auth"))
      throw new ErrorReply("NOAUTH Authentication required.");
    if (this.transaction !== undefined && command.flags.has("no_multi"))
      fail(`Command '${name}' not allowed inside a transaction`);
    if (this.isOnlyListening && !WHILE_LISTENING.has(name) && !command.isSubscribing)
      fail(
        `Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      );
    if (this.services.settings.hasOlderHolder && isNewCommand(command, words.length))
      throw olderAgentRefusal(shownName(name));
    traffic.onCommand(command.name, this.activeAtMs);
    monitors.onCommand(command.name, this.database, this.output.address, words);
    return command;
  }

  #dispatch(words: Words, command: CommandOf<Client> | PrimaryCommand): void {
    const { transaction } = this;
    if (transaction !== undefined && !NEVER_QUEUED.has(command.name)) {
      if (CHANGING_REPLIES.has(command.name) || command.isSubscribing)
        throw new Refusal(`${shownName(command.name)} in a transaction`, "send it before MULTI");
      transaction.add(command, words);
      return this.queue.addReply("+QUEUED\r\n");
    }
    if (command.isAtPrimary) return this.#forward(words, command);
    const args = words.slice(command.nameLength);
    if (command.waits(this)) return this.runAlone(() => command.run(this, args));
    try {
      this.reply(command.run(this, args) as Reply);
    } catch (error) {
      this.reply(failureOf(error));
    }
  }

  #forward(words: Words, command: PrimaryCommand): void {
    const unit = encodeUnit(UNIT.command, this, words);
    const mayBeCached = isCacheable(command, words) && !this.getsMessages;
    this.tracking?.onCommand(command, words);
    if (command.access !== "read") this.services.cache.onWrite(command, this.database, words);
    const cached = mayBeCached ? this.services.cache.find(unit) : undefined;
    if (cached === undefined) this.queue.add(unit, effectOf(command, words));
    else this.queue.addCached(unit, cached);
  }

  /** Answers a request that could not even be queued. As in Redis, that makes a transaction fail. */
  #reject(error: ErrorReply): void {
    if (this.lastCommand !== "NULL") this.services.traffic.of(this.lastCommand).rejected_calls += 1;
    if (this.transaction !== undefined) this.transaction.isAborted = true;
    if (this.lastCommand !== "exec") return this.reply(error);
    this.transaction = undefined;
    this.watches = "";
    const reason = error.message.replace(/^ERR /, "");
    this.reply(new ErrorReply(`EXECABORT Transaction discarded because of: ${reason}`));
  }
}

function effectOf({ name, access, isBlocking }: PrimaryCommand, words: readonly string[]): Effect {
  const mayBlock =
    isBlocking && (!name.startsWith("xread") || words.some((word) => /^block$/i.test(word)));
  if (mayBlock) return access === "read" ? "blocking read" : "blocking pop";
  return access === "read" ? "read" : "write";
}

/**
 * Whether a request subscribes to or unsubscribes from named channels. Such a request need not wait for earlier
 * changes.
 */
function namesChannels(request: Words | Refusal): boolean {
  if (request instanceof Refusal) return false;
  return request.length > 1 && RECORDS.get(nameOf(request))?.isSubscribing === true;
}

function failUnknown(words: Words, name: string): never {
  if (CONTAINERS.has(name)) failArity(name);
  const record = RECORDS.get(name);
  if (record !== undefined) throw refusalOf(record);
  if (!name.includes("|")) throw unknownCommand(words);
  const [container = "", subcommand = ""] = words;
  const message = `ERR unknown subcommand '${subcommand.slice(0, 128)}'. Try ${container.toUpperCase()} HELP.`;
  if (PROBES.has(name)) throw new ErrorReply(message);
  throw Object.assign(unknownCommand([name]), { message });
}
