// Runs commands and transactions on the keyspace, and collects their events.
//
// Invariant: it holds only what can be derived from the records. The primary replaces it after a discarded batch.

import type { Random } from "../../../base/core/random.js";
import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { EVENT } from "../batch-format.js";
import { type CommandRecord, nameOf } from "../command-records.js";
import { type Args, Blocked, type Run } from "../commands/command.js";
import { PRIMARY_COMMANDS, type PrimaryCommand } from "../commands/command-table.js";
import { type EventClass, Session, type SessionHost } from "../commands/session.js";
import { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import { LIMITS } from "../limits.js";
import { FLAG_OF_CLASS } from "../notification-flags.js";
import { pack, packOne, unpack } from "../packing.js";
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
import { Paused, type Steps } from "../steps.js";
import { DEFAULT_THRESHOLDS, type Thresholds } from "../thresholds.js";
import { EventLog } from "./event-log.js";
import { evict } from "./eviction.js";
import { Expiries } from "./expiries.js";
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

const FULL = new Refusal(
  "a write to a full store",
  "raise maxBytes of the store redis, or its agents' memory, or set whenFull",
);

export class CommandRunner implements SessionHost {
  readonly keyspace: Keyspace;
  readonly random: Random;
  readonly scripts: ScriptEngine;
  readonly session: Session;
  readonly log: EventLog;
  readonly flushing: Flushing;
  nowMicros = 0;
  /** The packed events of the running batch. */
  events = "";
  scriptsMayPause = false;
  notificationFlags: string;
  thresholds: Thresholds;
  readonly #view: AtomicView;
  readonly #host: PrimaryHost;
  readonly #waiters: Waiters;
  readonly #expiries: Expiries;
  /** The running client's ticket, which begins with its id. */
  #ticket = "";
  /** Whether a transaction or a script is running. Their commands never block, and may overtake blocked clients. */
  #isNested = false;
  /** Whether the store has room for the running unit. It is computed at the unit's first need. */
  #hasRoom: boolean | undefined;
  /** When the running unit began or last went on. */
  #turnMicros = 0;

  constructor(
    view: AtomicView,
    host: PrimaryHost,
    waiters: Waiters,
    watches: Watches,
    sweepCursor?: number,
  ) {
    this.#view = view;
    this.#host = host;
    this.#waiters = waiters;
    this.random = host.random;
    this.scripts = host.scripts;
    const keyspace = new Keyspace(view, {
      sha256: host.sha256,
      onAdded: (address) => {
        watches.onAdded(address);
        this.notify("new", "new", address.database, address.key);
      },
      onChanged: (address) => waiters.onChanged(address),
      onSaved: ({ address, expiresAtMs }) => {
        if (expiresAtMs !== undefined) this.#expiries.note(address.headKey, expiresAtMs);
      },
      onDeleted: ({ headKey }) => this.#expiries.forget(headKey),
      onExpired: ({ database, key }) => {
        host.counts.expiredKeys += 1;
        this.notify("expired", "expired", database, key);
      },
    });
    this.keyspace = keyspace;
    this.session = new Session(this);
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
    if (this.flushing.isRunning || this.#view.hasForeignRecords) return 0;
    return Math.min(this.#expiries.dueAtMs, this.log.dueAtMs);
  }

  /** Reads the clock, which then stands still until the next call. */
  readClock(): void {
    this.nowMicros = this.#host.nowMicros();
    this.#hasRoom = undefined;
    this.#turnMicros = this.nowMicros;
    this.keyspace.nowMs = Math.floor(this.nowMicros / 1_000);
    this.keyspace.handledBytes = 0;
  }

  /** Does a step of the work that no command has asked for. Only a batch that may write can call it. */
  maintain(): void {
    if (this.#view.hasForeignRecords) deleteOrphans(this.#view);
    if (this.flushing.isRunning) return this.flushing.step();
    this.#expiries.run();
    if (this.log.dueAtMs <= this.keyspace.nowMs) this.log.trim();
  }

  beginUnit(ticket: string): void {
    this.#ticket = ticket;
    this.#isNested = false;
  }

  /** Runs a client's command. */
  *run(command: PrimaryCommand, words: readonly string[]): Steps<Reply | Blocked> {
    // As in Redis, a client that was blocked is served even by a full store.
    const isGrowing = command.access === "grow" && !this.session.isRetry;
    if (command.isScript) this.#makeRoom();
    if (isGrowing && this.isFull()) return outOfMemory();
    this.#isNested = command.isScript;
    const result = this.#execute(this.session, command, words);
    return result instanceof Paused ? yield* this.#finish(result) : result;
  }

  /** Runs the packed commands of a transaction, if `isAllowed` still holds after the eviction that they need. */
  *runAll(commands: readonly string[], isAllowed: () => boolean): Steps<Reply> {
    const found = commands.map((packed) => PRIMARY_COMMANDS.get(nameOf(unpack(packed, 0, 2))));
    const isGrowing = found.some((command) => command?.access === "grow");
    if (found.some((command) => command?.isScript)) this.#makeRoom();
    if (isGrowing && this.isFull())
      return new Failure(`EXECABORT Transaction discarded because of: ${outOfMemory().message}`);
    if (!isAllowed()) return NULL_ARRAY;
    this.#isNested = true;
    const replies: Reply[] = [];
    for (const [index, command] of found.entries()) {
      const words = unpack(commands[index] as string);
      if (this.isTurnOver()) yield* this.#pause();
      const result: Reply | Paused<Reply> =
        command === undefined
          ? { type: "encoded", text: words[1] ?? "" }
          : this.call(this.session, command, words);
      replies.push(result instanceof Paused ? yield* this.#finish(result) : result);
    }
    return replies;
  }

  call(db: Session, command: CommandRecord, words: readonly string[]): Reply | Paused<Reply> {
    const result = this.#execute(db, command as PrimaryCommand, words);
    if (!(result instanceof Blocked)) return result;
    return result.wait.atOnce === undefined ? NULL_ARRAY : result.wait.atOnce;
  }

  get wantsPause(): (() => boolean) | undefined {
    return this.scriptsMayPause ? () => this.isTurnOver() : undefined;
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
    this.#makeRoom();
    if (!this.#hasRoom) this.#host.onRefusal(FULL);
    return !this.#hasRoom;
  }

  flush(databases: readonly number[]): void {
    this.flushing.begin(databases, this.#isNested);
  }

  waitersAhead(database: number, key: string, line: string): number {
    return this.#isNested ? 0 : this.#waiters.countAhead(this.#ticket, database, key, line);
  }

  publish(channel: string, message: string, isSharded: boolean): number {
    const count = this.#host.audienceOf(channel, isSharded);
    this.keyspace.changes += 1;
    this.keyspace.onHandled(channel.length + message.length);
    this.events += packOne(pack([isSharded ? EVENT.sharded : EVENT.message, channel, message]));
    if (this.events.length > LIMITS.eventBytes)
      throw new Refusal(
        "over 48 MiB of messages at once",
        "publish less in one transaction or script",
      );
    return count;
  }

  notify(eventClass: EventClass, event: string, database: number, key: string): void {
    const flags = this.notificationFlags;
    if (flags === "" || database === HIDDEN_DATABASE || !flags.includes(FLAG_OF_CLASS[eventClass]))
      return;
    if (flags.includes("K")) this.publish(`__keyspace@${database}__:${key}`, event, false);
    if (flags.includes("E")) this.publish(`__keyevent@${database}__:${event}`, key, false);
  }

  /** As in Redis, keys are evicted only before a unit, so that none vanishes within a script or a transaction. */
  #makeRoom(): void {
    const view = this.#view;
    // While a holder is short of memory, the keyspace may not grow.
    const maxBytes = view.isShortOfMemory ? view.usedBytes - 1 : view.maxBytes + this.log.bytes;
    this.#hasRoom ??=
      view.usedBytes <= maxBytes ||
      evict(view, this.keyspace, maxBytes, ({ database, key }) => {
        this.#host.counts.evictedKeys += 1;
        this.notify("evicted", "evicted", database, key);
      });
  }

  *#finish(paused: Paused<Reply>): Steps<Reply> {
    let result: Reply | Paused<Reply> = paused;
    while (result instanceof Paused) {
      yield* this.#pause();
      result = result.resume();
    }
    return result;
  }

  *#pause(): Steps {
    this.keyspace.save();
    yield;
    this.#turnMicros = this.#host.nowMicros();
  }

  #execute(db: Session, command: PrimaryCommand, words: readonly string[]): ReturnType<Run> {
    const args = words.slice(command.nameLength) as unknown as Args;
    db.name = command.name;
    if (db.isInScript) this.#host.onScriptCall(command.name, db.database, words);
    return this.#advance(command, words, this.#host.nowMicros(), () => command.run(db, args));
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
    const [host, keyspace] = [this.#host, this.keyspace];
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
