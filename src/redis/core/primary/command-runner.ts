// Runs commands and transactions on the keyspace, and collects their events.
//
// Invariant: it holds only what can be derived from the records. The primary replaces it after a discarded batch.

import type { Random } from "../../../base/core/random.js";
import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { EVENT } from "../batch-format.js";
import { type CommandRecord, nameOf } from "../command-records.js";
import { type Args, Blocked, type Run } from "../commands/command.js";
import { PRIMARY_COMMANDS, type PrimaryCommand } from "../commands/primary-commands.js";
import { type EventClass, Session, type SessionHost } from "../commands/session.js";
import type { ChainWalks } from "../data/chain-walks.js";
import { Keyspace } from "../data/keyspace.js";
import { HEAP_BYTES } from "../data/memory-meter.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import { LIMITS, mebibytesOf } from "../limits.js";
import { isNewCommand, olderAgentRefusal } from "../new-commands.js";
import { FLAG_OF_CLASS } from "../notification-flags.js";
import { pack, packOne, unpack } from "../packing.js";
import { shownName } from "../refused-commands.js";
import {
  caught,
  ErrorReply,
  Failure,
  NULL_ARRAY,
  outOfMemory,
  Refusal,
  type Reply,
} from "../replies.js";
import type { ScriptEngine } from "../script-engine.js";
import { Paused, Postponed, type Steps } from "../steps.js";
import { DEFAULT_THRESHOLDS, type Thresholds } from "../thresholds.js";
import type { Capacity, Room } from "./capacity.js";
import { ChangedKeys } from "./changed-keys.js";
import { ChosenLimits } from "./chosen-limits.js";
import { EventLog } from "./event-log.js";
import { Expiries } from "./expiries.js";
import { FieldTimers } from "./field-timers.js";
import { Flushing } from "./flushing.js";
import { deleteOrphans } from "./orphans.js";
import type { PrimaryHost } from "./primary-host.js";
import type { Waiters } from "./waiters.js";
import type { Watches } from "./watches.js";

/**
 * The hidden key for the notification flags of CONFIG SET. Its value packs the agents' configured flags at that time,
 * and then the new flags.
 */
const FLAGS_KEY = "notifications";
/** The hidden key for the thresholds of CONFIG SET, as JSON. */
const THRESHOLDS_KEY = "thresholds";

/** A long command, transaction or script pauses after this time, so that the agent keeps answering its members. */
const TURN_MICROS = 50_000;

export const FULL = new Refusal(
  "a write to a full store",
  "raise --redis-max-bytes (at once with CONFIG SET maxmemory) or the agents' memory, or set --redis-when-full",
);

const AFTER_FAILURE = new Refusal(
  "to repeat a large command after its primary has failed",
  "it has changed nothing, and may have caused that failure",
);

/** What the primary keeps when it replaces its runner. */
export interface LastingState {
  readonly waiters: Waiters;
  readonly watches: Watches;
  readonly walks: ChainWalks;
  readonly capacity: Capacity;
}

export class CommandRunner implements SessionHost {
  readonly keyspace: Keyspace;
  readonly random: Random;
  readonly scripts: ScriptEngine;
  readonly session: Session;
  readonly log: EventLog;
  readonly flushing: Flushing;
  readonly limits: ChosenLimits;
  readonly changedKeys = new ChangedKeys((kind, ticket, keys) =>
    this.#addEvent(kind, ticket, keys),
  );
  nowMicros = 0;
  /** The packed events of the running batch. */
  events = "";
  notificationFlags: string;
  thresholds: Thresholds;
  readonly #view: AtomicView;
  readonly #host: PrimaryHost;
  readonly #waiters: Waiters;
  readonly #capacity: Capacity;
  readonly #expiries: Expiries;
  readonly #timers: FieldTimers;
  readonly #tooLarge: Refusal;
  /** The running client's ticket, which begins with its id. */
  #ticket = "";
  /** Whether a transaction or a script is running. Their commands never block, and may overtake blocked clients. */
  #isNested = false;
  /** Whether the store has room for the running unit. It is computed at the unit's first need. */
  #room: Room | undefined;
  /** Whether the running unit may have made the previous primary fail. */
  #isAfterFailure = false;
  #turnCount = 0;
  #changesBeforeUnit = 0;
  #eventsBeforeTrial = "";
  /** When the running unit began or last went on. */
  #turnMicros = 0;

  constructor(view: AtomicView, host: PrimaryHost, state: LastingState, sweepCursor?: number) {
    const { waiters, watches, walks, capacity } = state;
    this.#view = view;
    this.#host = host;
    this.#waiters = waiters;
    this.#capacity = capacity;
    this.#tooLarge = new Refusal(
      `a command, transaction or script that needs over ${mebibytesOf(host.limits.unitBytes)} of memory`,
      "let it handle fewer items at once, or give the agents a larger heap",
    );
    this.random = host.random;
    this.scripts = host.scripts;
    this.#timers = new FieldTimers(view, (key, atMs) => this.#expiries.note(key, atMs));
    const keyspace = new Keyspace(view, {
      walks,
      indexBytes: host.limits.indexBytes,
      sha256: host.sha256,
      onAdded: (address) => {
        watches.onAdded(address);
        this.notify("new", "new", address.database, address.key);
      },
      onChanged: (address) => {
        waiters.onChanged(address);
        capacity.onChanged(address);
      },
      onModified: (address) => {
        // One event stands for all keys of a flush.
        if (this.changedKeys.isOn && !this.flushing.isRunning) this.changedKeys.onChanged(address);
      },
      onSaving: (value) => this.#timers.onSaving(value),
      onLeaving: (value) => this.#timers.onLeaving(value),
      onSaved: ({ address, expiresAtMs }) => {
        if (expiresAtMs !== undefined) this.#expiries.note(address.headKey, expiresAtMs);
      },
      onDeleted: ({ headKey }) => this.#expiries.forget(headKey),
      onExpired: (address) => {
        const { database, key } = address;
        if (database !== HIDDEN_DATABASE) host.counts.expiredKeys += 1;
        this.changedKeys.onRemoved(address);
        this.notify("expired", "expired", database, key);
      },
    });
    this.keyspace = keyspace;
    this.endUnit();
    this.session = new Session(this);
    this.limits = new ChosenLimits(view, keyspace, host);
    this.log = new EventLog(keyspace, view.maxBytes);
    this.flushing = new Flushing(view, keyspace);
    this.#expiries = new Expiries(view, keyspace, sweepCursor);
    // A change of the agents' setting overrides an earlier CONFIG SET, as a restart of Redis would.
    const [setting, flags = ""] = unpack(keyspace.peek(HIDDEN_DATABASE, FLAGS_KEY)?.text ?? "");
    this.notificationFlags = setting === host.notificationFlags ? flags : host.notificationFlags;
    const thresholds = keyspace.peek(HIDDEN_DATABASE, THRESHOLDS_KEY)?.text ?? "{}";
    this.thresholds = { ...DEFAULT_THRESHOLDS, ...JSON.parse(thresholds) };
  }

  get sweepCursor(): number | undefined {
    return this.#expiries.cursor;
  }

  /** When {@link maintain} has work. */
  get dueAtMs(): number {
    const hasSteps = this.flushing.isRunning || !this.keyspace.trash.isEmpty;
    if (hasSteps || this.#view.hasForeignRecords) return 0;
    return Math.min(this.#expiries.dueAtMs, this.log.dueAtMs);
  }

  /** Reads the clock, which then stands still until the next call. */
  readClock(): void {
    this.nowMicros = this.#host.nowMicros();
    this.#turnMicros = this.nowMicros;
    this.keyspace.nowMs = Math.floor(this.nowMicros / 1_000);
  }

  /** Does a step of the work that no command has asked for. Only a batch that may write can call it. */
  maintain(): void {
    if (this.#view.hasForeignRecords) deleteOrphans(this.#view);
    this.keyspace.trash.step();
    if (this.flushing.isRunning) return this.flushing.step();
    this.#expiries.run((key, most) => this.#timers.ring(this.session, key, most));
    if (this.log.dueAtMs <= this.keyspace.nowMs) this.log.trim();
    this.changedKeys.endUnit("");
  }

  beginUnit(ticket: string, isAfterFailure: boolean): void {
    this.#ticket = ticket;
    this.#isNested = false;
    this.#isAfterFailure = isAfterFailure;
    this.#turnCount = 0;
    this.#room = undefined;
    this.keyspace.beginUnit();
    this.#startCounting();
  }

  /** Whether the running unit has changed something, so that stopping it means discarding the batch. */
  get hasChanged(): boolean {
    return this.keyspace.changes !== this.#changesBeforeUnit;
  }

  /** Only a unit can be refused or postponed. */
  endUnit(): void {
    this.changedKeys.endUnit(this.#ticket);
    this.#ticket = "";
    this.keyspace.meter.restart();
    this.keyspace.walks.mayPostpone = false;
    this.#capacity.forgetTrial();
  }

  /** Runs a client's command. */
  *run(command: PrimaryCommand, words: readonly string[]): Steps<Reply | Blocked> {
    // As in Redis, a client that was blocked is served even by a full store.
    const isGrowing = command.access === "grow" && !this.session.isRetry;
    if (isGrowing || command.isScript) this.awaitRoom();
    if (isGrowing && this.#room === "full") {
      if (!isMove(command)) return this.#refuseGrowth();
      this.beforeGrowth();
    }
    this.#isNested = command.isScript;
    const result = this.#execute(this.session, command, words);
    return this.#afterTrial(result instanceof Paused ? yield* this.#finish(result) : result);
  }

  /** Runs the packed commands of a transaction, if `isAllowed` still holds after the eviction that they need. */
  *runAll(commands: readonly string[], isAllowed: () => boolean): Steps<Reply> {
    const found = commands.map((packed) => PRIMARY_COMMANDS.get(nameOf(unpack(packed, 0, 2))));
    const isGrowing = found.some((command) => command?.access === "grow");
    if (isGrowing || found.some((command) => command?.isScript)) this.awaitRoom();
    if (!isAllowed()) return NULL_ARRAY;
    if (isGrowing) this.beforeGrowth();
    this.#isNested = true;
    const replies: Reply[] = [];
    for (const [index, command] of found.entries()) {
      const words = unpack(commands[index] as string);
      if (this.isTurnOver()) yield* this.pause();
      const result: Reply | Paused<Reply> =
        command === undefined
          ? { type: "encoded", text: words[1] ?? "" }
          : this.call(this.session, command, words);
      const reply = result instanceof Paused ? yield* this.#finish(result) : result;
      replies.push(isGrowing ? reply : this.#afterTrial(reply));
    }
    const result = this.#afterTrial(replies);
    if (!(result instanceof ErrorReply)) return result;
    return new Failure(`EXECABORT Transaction discarded because of: ${result.message}`);
  }

  call(db: Session, command: CommandRecord, words: readonly string[]): Reply | Paused<Reply> {
    if (db.isInScript) this.keyspace.meter.onReplyPassed();
    if (isNewCommand(command, words.length)) this.checkRelease(shownName(command.name));
    const result = this.#execute(db, command as PrimaryCommand, words);
    if (!(result instanceof Blocked)) return result;
    return result.wait.atOnce === undefined ? NULL_ARRAY : result.wait.atOnce;
  }

  isTurnOver(): boolean {
    return this.#host.nowMicros() - this.#turnMicros > TURN_MICROS;
  }

  setNotificationFlags(flags: string): void {
    const value = this.keyspace.create(HIDDEN_DATABASE, FLAGS_KEY, "string");
    value.text = pack([this.#host.notificationFlags, flags]);
    this.notificationFlags = flags;
  }

  setThresholds(changes: Partial<Thresholds>): void {
    this.thresholds = { ...this.thresholds, ...changes };
    this.keyspace.create(HIDDEN_DATABASE, THRESHOLDS_KEY, "string").text = JSON.stringify(
      this.thresholds,
    );
  }

  isFull(): boolean {
    if (this.#makeRoom() === "full") this.#host.onRefusal(FULL);
    return this.#room === "full";
  }

  /** Evicts what the store has too much, and postpones the unit if that takes several batches. */
  awaitRoom(): void {
    if (this.#makeRoom() === "soon") throw new Postponed();
  }

  beforeGrowth(): void {
    if (this.#room !== "full" || this.#capacity.isOnTrial) return;
    this.#capacity.beginTrial(this.keyspace);
    this.#eventsBeforeTrial = this.events;
  }

  onFieldsExpired(count: number): void {
    this.#host.counts.expiredFields += count;
  }

  checkRelease(what: string): void {
    if (this.#host.hasOlderHolder()) throw olderAgentRefusal(what);
  }

  flush(databases: readonly number[]): void {
    this.changedKeys.onFlush();
    this.flushing.begin(databases, this.#isNested);
  }

  waitersAhead(database: number, key: string, line: string): number {
    return this.#isNested ? 0 : this.#waiters.countAhead(this.#ticket, database, key, line);
  }

  publish(channel: string, message: string, isSharded: boolean): number {
    const count = this.#host.audienceOf(channel, isSharded);
    this.keyspace.changes += 1;
    this.keyspace.meter.keep(HEAP_BYTES.record + channel.length + message.length);
    this.#addEvent(isSharded ? EVENT.sharded : EVENT.message, channel, message);
    if (this.events.length > LIMITS.eventBytes)
      throw new Refusal(
        "over 48 MiB of messages at once",
        "publish less in one transaction or script",
      );
    return count;
  }

  notify(eventClass: EventClass, event: string, database: number, key: string): void {
    const flags = this.notificationFlags;
    this.#capacity.onEvent(event);
    if (flags === "" || database === HIDDEN_DATABASE || !flags.includes(FLAG_OF_CLASS[eventClass]))
      return;
    if (flags.includes("K")) this.publish(`__keyspace@${database}__:${key}`, event, false);
    if (flags.includes("E")) this.publish(`__keyevent@${database}__:${event}`, key, false);
  }

  /** Lets the agent answer its members. No other batch runs meanwhile. */
  *pause(): Steps {
    this.#turnCount += 1;
    // Each turn counts alike, so neither a stall nor the start of the Lua engine makes a small command large.
    const ms = (this.#turnCount * TURN_MICROS) / 1_000;
    if (this.#isAfterFailure && ms > LIMITS.afterFailure.ms) throw AFTER_FAILURE;
    this.keyspace.save();
    yield;
    this.#turnMicros = this.#host.nowMicros();
  }

  #addEvent(kind: string, channel: string, message: string): void {
    this.events += packOne(pack([kind, channel, message, String(this.nowMicros)]));
  }

  #startCounting(): void {
    const { meter, changes } = this.keyspace;
    const { unitBytes } = this.#host.limits;
    this.#changesBeforeUnit = changes;
    if (this.#isAfterFailure)
      meter.restart(Math.min(unitBytes, LIMITS.afterFailure.bytes), AFTER_FAILURE);
    else meter.restart(unitBytes, this.#tooLarge);
  }

  /** As in Redis, keys are evicted only before a unit, so that none vanishes within a script or a transaction. */
  #makeRoom(): Room {
    if (this.#room !== undefined) return this.#room;
    this.keyspace.meter.restart();
    this.#room = this.#capacity.makeRoom(this.keyspace, this.log.bytes, (address) => {
      const { database, key } = address;
      this.changedKeys.onRemoved(address);
      this.#host.counts.evictedKeys += 1;
      this.notify("evicted", "evicted", database, key);
    });
    this.#startCounting();
    return this.#room;
  }

  #afterTrial<Result>(result: Result): Result | Failure {
    if (!this.#capacity.isOnTrial || this.#capacity.endTrial(this.keyspace)) return result;
    this.events = this.#eventsBeforeTrial;
    return this.#refuseGrowth();
  }

  #refuseGrowth(): Failure {
    this.#host.onRefusal(FULL);
    return outOfMemory();
  }

  *#finish(paused: Paused<Reply>): Steps<Reply> {
    let result: Reply | Paused<Reply> = paused;
    while (result instanceof Paused) {
      yield* this.pause();
      result = result.resume();
    }
    return result;
  }

  #execute(db: Session, command: PrimaryCommand, words: readonly string[]): ReturnType<Run> {
    const args = words.slice(command.nameLength) as unknown as Args;
    db.name = command.name;
    if (db.isInScript) this.#host.onScriptCall(command.name, db.database, words);
    const startMicros = this.#isNested ? this.#host.nowMicros() : this.nowMicros;
    return this.#advance(command, words, startMicros, () => command.run(db, args));
  }

  /**
   * Runs a command until it ends or pauses. It returns the command's error as its reply. A refusal is thrown on,
   * because it must undo the whole unit.
   */
  #advance<Result>(
    command: PrimaryCommand,
    words: readonly string[],
    startMicros: number,
    run: () => Result | Paused<Reply>,
  ): Result | ErrorReply | Paused<Reply> {
    const host = this.#host;
    const { keyspace } = this;
    const { hits, misses } = keyspace;
    const result = caught(run);
    if (result instanceof Refusal) throw result;
    if (command.flags.has("readonly") && !command.isScript) {
      host.counts.hits += keyspace.hits - hits;
      host.counts.misses += keyspace.misses - misses;
    }
    if (result instanceof Paused)
      return new Paused<Reply>(() =>
        this.#advance<Reply>(command, words, startMicros, result.resume),
      );
    const micros = host.nowMicros() - startMicros;
    host.onRun(command.name, words, micros, result instanceof ErrorReply, this.#ticket);
    return result;
  }
}

/** Whether a command that can grow the keyspace also takes from it, as LMOVE does. */
function isMove({ keySpecs }: CommandRecord): boolean {
  return keySpecs.some(({ flags }) => flags.includes("delete"));
}
