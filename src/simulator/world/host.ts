// A simulated machine that runs one process: its clocks, its CPU, and the faults that can be injected into it.

import { LinkedQueue } from "../../base/core/collections/linked-queue.js";
import type { Schedule, Scheduled } from "./schedule.js";

const PEER_PORT = 7_946;

/** How a connection ended, or was refused. */
export type ConnectionEnd = "closed" | "reset" | "refused";

/** A connection, as seen from the host that was dialled. */
export interface InboundConnection {
  /** Sends a reset to the dialling host. The reset is lost if that path is cut. */
  resetFromFarEnd(end: ConnectionEnd): void;
}

/** A host's CPU and traffic counters. */
export interface HostCounters {
  /** CPU time charged to the host, in milliseconds. */
  cpuMs: number;
  /**
   * The number of messages sent in outgoing calls, in responses to incoming calls, and on links. In a call, each member
   * record is one message. On a link, each frame is one message.
   */
  messagesSent: number;
  /** The number of messages received in incoming calls, in responses to outgoing calls, and on links. */
  messagesReceived: number;
  /** Bytes sent, as they would appear on the wire, including connection setup. */
  bytesSent: number;
  /** Bytes of the messages that the host received. */
  bytesReceived: number;
  /** Outgoing calls that the host started. */
  callsStarted: number;
  /** Connection attempts, excluding port probes. */
  dials: number;
}

/** A CPU, which belongs to one host or is shared by several hosts that compete for it. */
export interface Cpu {
  /** The time at which the CPU finishes all queued work. */
  freeAtMs: number;
}

/** A simulated machine that runs at most one process. */
export class Host {
  readonly index: number;
  readonly address: string;
  readonly zone: string;
  readonly counters: HostCounters = {
    cpuMs: 0,
    messagesSent: 0,
    messagesReceived: 0,
    bytesSent: 0,
    bytesReceived: 0,
    callsStarted: 0,
    dials: 0,
  };
  /** Connections that other hosts have made to the process that runs here. */
  readonly inbound = new Set<InboundConnection>();
  /** False when the machine has vanished. It then sends no response at all, not even a connection refusal. */
  isUp = true;
  /** Incremented at each process start and exit. It is 0 before the first start, and odd while a process runs. */
  life = 0;
  /** A multiplier for the CPU time of all work on this host. Values above 1 make the host slower. */
  cpuFactor = 1;
  /** The speed of this host's clocks relative to virtual time. */
  clockRate = 1;
  /** The time at which the network card finishes sending all queued data. */
  sendFreeAtMs = 0;
  /** The host's bandwidth in bytes per millisecond, or undefined to use the network's default. */
  bytesPerMs: number | undefined;
  /** The largest message that the process accepts. A larger message closes the link on which it arrives. */
  maxMessageBytes = Number.POSITIVE_INFINITY;
  /** Connections made before this time silently drop all packets, because a middlebox has lost their state. */
  forgottenAtMs = Number.NEGATIVE_INFINITY;
  readonly #schedule: Schedule;
  readonly #cpu: Cpu;
  readonly #sharesCpu: boolean;
  #isStopped = false;
  isBlocked = false;
  #asleepSinceMs: number | undefined;
  /** The total time for which the machine has slept while its monotonic clock was stopped. */
  #frozenMs = 0;
  /**
   * Work that is waiting for the CPU. Whenever the CPU becomes free, it runs the oldest entry, so pausing the process
   * cannot reorder work.
   */
  #queuedWork = new LinkedQueue<() => void>();
  #missedCpuSlots = 0;
  #blockedMessages: (() => void)[] = [];
  /** Timers that were due while the machine slept. */
  #dueAsleep: (() => void)[] = [];
  #wallOffsetMs = 0;
  #clockBaseMs = 0;
  #clockBaseAtMs = 0;

  constructor(index: number, zone: string, schedule: Schedule, sharedCpu?: Cpu) {
    this.index = index;
    this.address = addressOf(index);
    this.zone = zone;
    this.#schedule = schedule;
    this.#cpu = sharedCpu ?? { freeAtMs: 0 };
    this.#sharesCpu = sharedCpu !== undefined;
  }

  /** True from the start of a process until its exit, even if the machine has vanished. */
  get hasProcess(): boolean {
    return this.life % 2 === 1;
  }

  /** True while a process runs on a machine that is up. */
  get isRunning(): boolean {
    return this.isUp && this.hasProcess;
  }

  /** True while the process cannot run, because it was stopped or the machine is asleep. */
  get isPaused(): boolean {
    return this.#isStopped || this.isAsleep;
  }

  /** True while the machine is asleep. It then runs nothing, and neither sends nor receives packets. */
  get isAsleep(): boolean {
    return this.#asleepSinceMs !== undefined;
  }

  /** True while the process is paused or blocked, and so handles no incoming messages. */
  get isDeaf(): boolean {
    return this.isPaused || this.isBlocked;
  }

  /** How long data sent now would wait behind the data already queued at the network card. */
  get sendBacklogMs(): number {
    return Math.max(0, this.sendFreeAtMs - this.#schedule.nowMs);
  }

  /** How long the CPU needs to finish its queued work. */
  get backlogMs(): number {
    return Math.max(0, this.#cpu.freeAtMs - this.#schedule.nowMs);
  }

  /** The simulation's virtual time, which is unaffected by this machine's clock drift and jumps. */
  get trueMs(): number {
    return this.#schedule.nowMs;
  }

  /** The process's monotonic clock. It is subject to the machine's clock drift. */
  monotonicMs(): number {
    return this.#clockBaseMs + (this.#schedule.nowMs - this.#clockBaseAtMs) * this.clockRate;
  }

  /** The machine's time of day. */
  wallClockMs(epochMs: number): number {
    return epochMs + this.monotonicMs() + this.#wallOffsetMs;
  }

  /** Sets the time of day forward, or back. */
  jumpClock(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Makes the host's clocks run at `rate` times the speed of virtual time from now on. */
  setClockRate(rate: number): void {
    this.#clockBaseMs = this.monotonicMs();
    this.#clockBaseAtMs = this.#schedule.nowMs;
    this.clockRate = rate;
  }

  /** Starts a process, and discards any pending work of the previous process. */
  startProcess(): void {
    this.#reset();
    this.life += 1;
  }

  /** Ends the process. A no-op if no process is running. */
  endProcess(): void {
    if (!this.hasProcess) return;
    this.#reset();
    this.life += 1;
  }

  /** Stops the process like SIGSTOP. Nothing runs until {@link resume} is called. */
  pause(): void {
    this.#isStopped = true;
  }

  /** Suspends the machine, like closing a laptop's lid. The process is paused and the network is down. */
  sleep(): void {
    this.#asleepSinceMs ??= this.#schedule.nowMs;
  }

  /**
   * Wakes the machine. If `countsSleep` is false (as on Linux), the monotonic clock continues from where it stopped,
   * and each timer waits for its remaining delay. Otherwise all overdue timers fire now. A stopped process stays
   * stopped.
   */
  wake(countsSleep: boolean): void {
    const sinceMs = this.#asleepSinceMs;
    if (sinceMs === undefined) return;
    this.#asleepSinceMs = undefined;
    if (!countsSleep) {
      const sleptMs = (this.#schedule.nowMs - sinceMs) * this.clockRate;
      this.#clockBaseMs -= sleptMs;
      this.#wallOffsetMs += sleptMs;
      this.#frozenMs += this.#schedule.nowMs - sinceMs;
    }
    this.#runMissedWork();
    const overdue = this.#dueAsleep;
    this.#dueAsleep = [];
    for (const run of overdue) run();
  }

  /**
   * Resumes the process like SIGCONT, and runs all overdue work. If the machine is asleep, the work runs when it wakes.
   */
  resume(): void {
    this.#isStopped = false;
    this.#runMissedWork();
  }

  #runMissedWork(): void {
    while (!this.isPaused && this.#missedCpuSlots > 0) {
      this.#missedCpuSlots -= 1;
      if (this.backlogMs > 0) this.#scheduleCpuSlot(this.#cpu.freeAtMs);
      else this.#queuedWork.shift()?.();
    }
  }

  /**
   * Injects the anomaly from the Lifeguard paper: timers keep running, but every send and receive blocks until
   * `unblock`.
   */
  block(): void {
    this.isBlocked = true;
  }

  unblock(): void {
    this.isBlocked = false;
    this.work(0, () => {
      while (!this.isBlocked && this.#blockedMessages.length > 0) this.#blockedMessages.shift()?.();
    });
  }

  /** Runs a callback that sends or receives a message. The callback is deferred while the host is blocked. */
  onMessage(run: () => void): void {
    if (this.isBlocked || this.#blockedMessages.length > 0) this.#blockedMessages.push(run);
    else run();
  }

  /**
   * Occupies the CPU for `costMs` as soon as the process can run, and then calls `run`. Pass the cost as a function if
   * it may change while the process is paused.
   */
  work(costMs: number | (() => number), run: () => void): void {
    if (this.isPaused) {
      this.#missedCpuSlots += 1;
      this.#queuedWork.push(() => {
        this.#occupy(amountOf(costMs));
        run();
      });
      return;
    }
    const endMs = this.#occupy(amountOf(costMs));
    if (endMs <= this.#schedule.nowMs && this.#queuedWork.size === 0) {
      run();
      return;
    }
    this.#queuedWork.push(run);
    this.#scheduleCpuSlot(endMs);
  }

  #scheduleCpuSlot(atMs: number): void {
    const { life } = this;
    this.#schedule.add(atMs, () => {
      if (this.life !== life) return;
      if (this.isPaused) this.#missedCpuSlots += 1;
      else this.#queuedWork.shift()?.();
    });
  }

  /**
   * Sets a timer in the process. It fires late if the process is paused or busy, and is cancelled when the process
   * exits.
   */
  setTimer(onTimeout: () => void, delayMs: number): () => void {
    const { life } = this;
    let dueMs = this.#schedule.nowMs + delayMs / this.clockRate;
    let isCancelled = false;
    const fire = (): void => {
      if (!isCancelled) onTimeout();
    };
    let frozenMs = this.#frozenMs;
    const onDue = (): void => {
      if (this.life !== life || isCancelled) return;
      // Postpone the timer by any sleep that the monotonic clock did not count.
      dueMs += this.#frozenMs - frozenMs;
      frozenMs = this.#frozenMs;
      if (this.isAsleep) this.#dueAsleep.push(onDue);
      else if (dueMs > this.#schedule.nowMs) scheduled = this.#schedule.add(dueMs, onDue);
      else this.work(0, fire);
    };
    let scheduled: Scheduled = this.#schedule.add(dueMs, onDue);
    return () => {
      isCancelled = true;
      this.#schedule.cancel(scheduled);
    };
  }

  #occupy(costMs: number): number {
    const startMs = Math.max(this.#schedule.nowMs, this.#cpu.freeAtMs);
    const spentMs = costMs * this.cpuFactor;
    this.#cpu.freeAtMs = startMs + spentMs;
    this.counters.cpuMs += spentMs;
    return this.#cpu.freeAtMs;
  }

  #reset(): void {
    // Discard the CPU's backlog, unless the CPU is shared and so still has other hosts' work to do.
    if (!this.#sharesCpu) this.#cpu.freeAtMs = 0;
    this.#isStopped = false;
    this.isBlocked = false;
    this.#asleepSinceMs = undefined;
    this.#queuedWork = new LinkedQueue();
    this.#missedCpuSlots = 0;
    this.#blockedMessages = [];
    this.#dueAsleep = [];
  }
}

/** Returns the address of the host with this index, in the form 10.a.b.c:7946. */
export function addressOf(index: number): string {
  const number = index + 1;
  return `10.${(number >> 16) & 255}.${(number >> 8) & 255}.${number & 255}:${PEER_PORT}`;
}

function amountOf(costMs: number | (() => number)): number {
  return typeof costMs === "number" ? costMs : costMs();
}
