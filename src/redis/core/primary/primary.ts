// Runs the agents' batches one after another, as Redis runs its clients' commands. `batch-format.ts` defines them.
//
// Invariant: a unit takes effect whole or not at all. If it is stopped halfway, the batch is discarded, and runs again
// with a refusal in that unit's place.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { BLOCKED, decodeUnit, HELD, SIGNAL, UNIT, type Unit } from "../batch-format.js";
import { type CommandRecord, nameOf } from "../command-records.js";
import { Blocked } from "../commands/command.js";
import { PRIMARY_COMMANDS, type PrimaryCommand } from "../commands/primary-commands.js";
import { ChainWalks } from "../data/chain-walks.js";
import { LIMITS } from "../limits.js";
import { detached, pack, packOne } from "../packing.js";
import {
  caught,
  ErrorReply,
  encodeInSteps,
  encodeReply,
  Failure,
  isList,
  Refusal,
  type Reply,
  replyTooLarge,
} from "../replies.js";
import { Postponed, type Steps } from "../steps.js";
import { Agents } from "./agents.js";
import { BatchRun } from "./batch-run.js";
import { Capacity } from "./capacity.js";
import { CommandRunner, type LastingState } from "./command-runner.js";
import { granted, isCacheable } from "./grants.js";
import { operateOnKeys } from "./key-operations.js";
import { keyspaceFiguresOf } from "./keyspace-figures.js";
import type { PrimaryHost } from "./primary-host.js";
import { Snapshots } from "./snapshots.js";
import type { Waiter } from "./waiter.js";
import { Waiters } from "./waiters.js";
import { Watches } from "./watches.js";
import { mayBeHeld } from "./woken-waiters.js";

/** A batch begins no further unit after this time, or with this many bytes of replies or events. */
const BATCH = { micros: 20_000, bytes: 1_048_576 };
/** An entry of the log that is larger is not sent as a signal. The agents fetch it. */
const SIGNALLED_BYTES = 256 * 1_024;
/** A blocking pop that is older may come from a connection that has closed since, so its agent must send it again. */
const LATE_MS = 100;
/** A reply is encoded in steps if its command has taken this much memory, or if it has this many items. */
const LONG_REPLY = { bytes: 1_048_576, items: 10_000 };

export class Primary {
  readonly #view: AtomicView;
  readonly #host: PrimaryHost;
  readonly #waiters = new Waiters();
  readonly #watches: Watches;
  readonly #agents: Agents;
  readonly #state: LastingState;
  readonly #snapshots: Snapshots;
  /** The tickets whose blocking pop was late. Their next attempt runs in any case, so a busy primary serves them too. */
  readonly #lateTickets = new Map<string, true>();
  #runner: CommandRunner;

  constructor(view: AtomicView, host: PrimaryHost) {
    const id = Math.floor(host.random() * 2 ** 48).toString(36);
    this.#view = view;
    this.#host = host;
    this.#watches = new Watches(id);
    this.#agents = new Agents(id, view, this.#waiters);
    this.#snapshots = new Snapshots(id, view, host);
    const [waiters, watches] = [this.#waiters, this.#watches];
    this.#state = { waiters, watches, walks: new ChainWalks(), capacity: new Capacity(view) };
    this.#runner = this.#newRunner();
  }

  /** Runs a batch from the agent at the address `from`, and returns its answer. */
  *run(request: string, from: string, ageMs: number): Generator<void, string> {
    const batch = new BatchRun(request, from, ageMs);
    const startMicros = this.#host.nowMicros();
    let chain = this.#agents.onHeard(from, batch.startId, Math.floor(startMicros / 1_000));
    batch.admit(chain, this.#view.isWrite);
    for (;;) {
      try {
        yield* this.#attempt(batch);
        break;
      } catch (error) {
        this.#view.discard();
        this.#watches.endBatch(true);
        // The discarded batch may have woken or dropped waiters, so all agents send theirs again.
        this.#agents.forgetAll();
        chain = this.#agents.onHeard(from, batch.startId, this.#runner.keyspace.nowMs);
        this.#runner = this.#newRunner(this.#runner.sweepCursor);
        if (!this.#prepareRetry(batch, error)) break;
      }
    }
    this.#watches.endBatch(false);
    const { dueAtMs, limits, flushing } = this.#runner;
    // A long flush has taken effect before it has deleted all keys, and a step of the clock changes which have expired.
    if (this.#host.hasClockStepped() || flushing.isRunning) this.#view.revokeAll();
    this.#host.wakeAt(limits.isSaved ? Math.min(dueAtMs, this.#waiters.dueAtMs) : 0);
    if (this.#host.nowMicros() - startMicros > BATCH.micros) this.#view.yieldTurn();
    const answer = packOne(this.#agents.tokenOf(from)) + batch.answer(this.#runner.log);
    const overtakes = batch.mayOvertake && this.#view.overtake();
    chain.add(batch.outcome(batch.replyBytes > BATCH.bytes, overtakes));
    return answer;
  }

  #newRunner(sweepCursor?: number): CommandRunner {
    const runner = new CommandRunner(this.#view, this.#host, this.#state, sweepCursor);
    runner.readClock();
    return runner;
  }

  *#attempt(batch: BatchRun): Generator<void> {
    const runner = this.#runner;
    const { keyspace } = runner;
    runner.readClock();
    batch.restart(runner.nowMicros + BATCH.micros);
    runner.limits.update();
    if (this.#view.isWrite) runner.changedKeys.update(keyspace, !this.#host.hasOlderHolder());
    if (this.#view.isWrite && batch.mayMaintain) runner.maintain();
    const woken: Waiter[] = [];
    yield* this.#runUnits(batch, woken);
    this.#agents.update(keyspace.nowMs);
    // Looking at a key can expire it, which adds an event.
    this.#waiters.wake(runner.session, woken);
    this.#sendEvents();
    keyspace.save();
    this.#agents.wake(woken);
    // A decoded value may hold slices of the request.
    if (this.#view.isWrite) keyspace.onDecoded(batch.requestBytes);
    keyspace.trim();
  }

  *#runUnits(batch: BatchRun, woken: Waiter[]): Generator<void> {
    const runner = this.#runner;
    for (let text = batch.next(); text !== undefined; text = batch.next()) {
      runner.readClock();
      const bytes = batch.replyBytes + runner.events.length;
      const isSpent = bytes > BATCH.bytes || runner.nowMicros > batch.endMicros;
      if (runner.flushing.isRunning || (isSpent && batch.index > 0)) return;
      const { unit, command } = unitIn(text);
      batch.mayOvertake &&= readsOnlyItsKeys(command);
      if (mayBeHeld(unit, command)) {
        this.#waiters.wake(runner.session, woken);
        if (this.#waiters.woken.holds(batch.ticket, unit, runner.nowMicros)) {
          batch.add(HELD, true, runner.nowMicros);
          continue;
        }
      }
      const isLate = this.#isLate(batch, command);
      batch.isInUnit = true;
      let reply = isLate ? undefined : yield* this.#runUnit(batch, unit, command);
      runner.endUnit();
      if (reply && command && this.#view.mayGrant && isCacheable(command, unit.words))
        reply = granted(this.#view, runner.keyspace, unit, reply);
      batch.isInUnit = false;
      if (reply === undefined) batch.postpone();
      else batch.add(reply, reply[0] === BLOCKED && isCommand(unit), runner.nowMicros);
    }
  }

  #isLate(batch: BatchRun, record: CommandRecord | undefined): boolean {
    if (!record?.isBlocking || record.access === "read") return false;
    const { ticket, ageMs } = batch;
    if (this.#lateTickets.delete(ticket) || ageMs <= LATE_MS) return false;
    setLatest(this.#lateTickets, detached(ticket), true, LIMITS.connections);
    return true;
  }

  /** Returns the reply, or undefined if the unit is postponed. */
  *#runUnit(batch: BatchRun, unit: Unit, command?: PrimaryCommand): Steps<string | undefined> {
    const runner = this.#runner;
    const { session } = runner;
    const { failure } = batch;
    if (failure instanceof Postponed) return undefined;
    if (failure !== undefined) return encodeReply(failure, 2);
    session.database = unit.database;
    session.protocol = unit.protocol;
    runner.beginUnit(batch.ticket, batch.isAfterFailure);
    session.isRetry = unit.kind === UNIT.retry;
    try {
      const result = isRequest(unit)
        ? this.#answerRequest(batch, unit)
        : yield* this.#start(unit, command);
      if (result instanceof Blocked) return this.#block(batch, unit, result);
      if (unit.kind === UNIT.retry) this.#waiters.remove(batch.ticket);
      if (this.#isLong(result)) return yield* this.#encodeLong(result, unit);
      const text = encodeReply(result, unit.protocol);
      if (text.length > this.#host.limits.replyBytes) throw this.#replyTooLarge();
      return text;
    } catch (error) {
      if (error instanceof Postponed && !runner.hasChanged) return undefined;
      if (unit.kind === UNIT.retry) this.#waiters.remove(batch.ticket);
      if (!(error instanceof Refusal) || runner.hasChanged) throw error;
      this.#host.onRefusal(error);
      return encodeReply(error, 2);
    }
  }

  #isLong(reply: Reply): boolean {
    if (this.#runner.keyspace.meter.bytes > LONG_REPLY.bytes) return true;
    return isList(reply) && reply.length > LONG_REPLY.items;
  }

  *#encodeLong(reply: Reply, { protocol }: Unit): Steps<string> {
    const steps = encodeInSteps(reply, protocol, this.#host.limits.replyBytes);
    for (;;) {
      const { done, value } = steps.next();
      if (done) return value;
      if (this.#runner.isTurnOver()) yield* this.#runner.pause();
    }
  }

  #replyTooLarge(): Refusal {
    return replyTooLarge(this.#host.limits.replyBytes);
  }

  #start({ kind, words }: Unit, command?: PrimaryCommand): Steps<Reply | Blocked> {
    const runner = this.#runner;
    if (kind !== UNIT.transaction) return runner.run(command as PrimaryCommand, words);
    const isUnchanged = (): boolean => this.#watches.areUnchanged(runner.keyspace, words[0] ?? "");
    return runner.runAll(words.slice(1), isUnchanged);
  }

  /** Answers a unit that an agent sends for itself. */
  #answerRequest({ from }: BatchRun, { kind, database, words }: Unit): Reply {
    const runner = this.#runner;
    const { keyspace } = runner;
    const [first, second] = words;
    switch (kind) {
      case UNIT.watch:
        return asText(this.#watches.watch(keyspace, database, words));
      case UNIT.unblock:
        this.#waiters.remove(first ?? "");
        return asText("");
      case UNIT.follow:
        return asText(pack(this.#follow(from, first, second)));
      case UNIT.notifications:
        if (first !== undefined) runner.setNotificationFlags(first);
        return asText(runner.notificationFlags);
      case UNIT.thresholds:
        if (first !== undefined) runner.setThresholds(JSON.parse(first));
        return asText(JSON.stringify(runner.thresholds));
      case UNIT.limits:
        runner.limits.choose(JSON.parse(first ?? "{}"));
        runner.awaitRoom();
        return asText("");
      case UNIT.track:
        runner.changedKeys.renew(keyspace);
        return asText("");
      case UNIT.uses:
        for (const headKey of words) this.#view.use(headKey);
        return asText("");
      case UNIT.wholeKey: {
        const parts = { view: this.#view, snapshots: this.#snapshots };
        const fields = caught(() => operateOnKeys(runner.session, words, parts));
        if (fields instanceof Refusal) throw fields;
        return fields instanceof ErrorReply ? fields : asText(pack(fields));
      }
      default:
        return asText(JSON.stringify(keyspaceFiguresOf(this.#view, runner)));
    }
  }

  #follow(agent: string, last: string | undefined, logId: string | undefined): string[] {
    const { log } = this.#runner;
    this.#agents.setFollowing(agent, last !== undefined);
    if (last === undefined) {
      log.unfollow(agent);
      return [];
    }
    if (this.#view.isWrite) log.open();
    return log.fetch(agent, logId, Number(last));
  }

  #block({ ticket, from }: BatchRun, { database }: Unit, { wait }: Blocked): string {
    const arrivedMicros = this.#runner.nowMicros;
    this.#waiters.add({ ticket: detached(ticket), agent: from, database, wait, arrivedMicros });
    return BLOCKED + pack([String(wait.timeoutMs)]) + pack(wait.retry ?? []);
  }

  #sendEvents(): void {
    const runner = this.#runner;
    const entry = runner.events;
    if (entry === "") return;
    runner.events = "";
    const position = runner.log.append(entry);
    this.#view.afterCommit(() => this.#host.relay(entry));
    const isSmall = entry.length <= SIGNALLED_BYTES;
    this.#agents.signalFollowers(
      isSmall ? SIGNAL.entry + pack([...position, entry]) : SIGNAL.follow,
    );
  }

  /** Decides what the next attempt does differently. Returns false if there should be none. */
  #prepareRetry(batch: BatchRun, error: unknown): boolean {
    if (error instanceof Postponed) {
      batch.fail(error);
      return true;
    }
    if (!(error instanceof Refusal) && !isTooLong(error)) this.#host.onFault(error);
    if (batch.isInUnit) batch.fail(this.#failureOf(error));
    else if (batch.mayMaintain) batch.mayMaintain = false;
    else batch.failAll(this.#failureOf(error));
    return !batch.hasFailed;
  }

  #failureOf(error: unknown): ErrorReply {
    if (isTooLong(error)) return this.#refused(this.#replyTooLarge());
    if (error instanceof Refusal) return this.#refused(error);
    return new Failure(
      "ERR the command met an internal error, and changed nothing: see the primary's log",
    );
  }

  #refused(refusal: Refusal): Refusal {
    this.#host.onRefusal(refusal);
    return refusal;
  }
}

/** A string beyond JavaScript's maximum length can only be a reply. */
function isTooLong(error: unknown): boolean {
  return Object(error).name === "RangeError";
}

/** A waiter keeps its command's words, so those of a blocking command must not keep the whole request alive. */
function unitIn(text: string): { unit: Unit; command: PrimaryCommand | undefined } {
  const unit = decodeUnit(text);
  const command = isCommand(unit) ? PRIMARY_COMMANDS.get(nameOf(unit.words)) : undefined;
  return { unit: command?.isBlocking ? decodeUnit(detached(text)) : unit, command };
}

/** Every change of a key rewrites its head, and such a command looks up the head of each key that it reads. */
function readsOnlyItsKeys(record: CommandRecord | undefined): boolean {
  return record?.access === "read" && record.keySpecs.length > 0 && !record.isBlocking;
}

function isRequest(unit: Unit): boolean {
  return unit.kind !== UNIT.transaction && !isCommand(unit);
}

function isCommand({ kind }: Unit): boolean {
  return kind === UNIT.command || kind === UNIT.retry;
}

/** The reply to a unit that is no command. The mark sets it apart from an error. */
function asText(text: string): Reply {
  return { type: "encoded", text: `+${text}` };
}
