// Keeps a peer's membership snapshot on disk up to date. It reads the snapshot at start, and writes it soon after a
// change, periodically, and when the peer stops. The start is refused if the directory would not keep the peer's data.
// Later failures are logged and counted, and do not stop the peer.

import { dirname } from "node:path";
import { GossipError } from "../../base/core/errors.js";
import type { Limits } from "../../base/core/limits.js";
import { thrownText } from "../../base/core/thrown.js";
import type { Logger } from "../../base/logger.js";
import { WakeUpTimer } from "../../base/time/wake-up-timer.js";
import {
  type InitialState,
  initialStateOf,
  type Snapshot,
} from "../../membership/core/discovery/snapshot.js";
import { lacksSpace } from "../../store/disk/disk-faults.js";
import type { Environment } from "../../transport/host/environment.js";
import { DataDir } from "./data-dir.js";
import {
  maxSnapshotBytes,
  readSnapshot,
  type SnapshotOwner,
  writeSnapshot,
} from "./snapshot-format.js";

/**
 * The delay between a membership change and the snapshot write. Changes come in bursts, so one write covers all changes
 * within this time.
 */
const SAVE_DELAY_MS = 1_000;
/** The snapshot is written at least this often, so that it has a recent timestamp in case the clock is set back. */
const SAVE_PERIOD_MS = 60_000;
/**
 * The timeout of the final write on close. The write needs the process's shared thread pool, which the application may
 * occupy indefinitely.
 */
const LAST_WRITE_MS = 2_000;
/** A warning is logged if the clock is more than this far behind the time saved in the snapshot. */
const CLOCK_WARNING_MS = 60_000;

export interface SnapshotKeeperSetup {
  readonly dataDir: string;
  readonly options: {
    readonly cluster: string;
    readonly limits: Limits;
    readonly logger: Logger;
    readonly isDev?: boolean;
  };
  readonly environment: Pick<Environment, "now" | "wallClockMs" | "setTimer" | "callSurely">;
}

/** Statistics about the snapshot that a peer saves in its `dataDir`. */
export interface SnapshotFigures {
  /** The number of times that the snapshot was written to `dataDir`. */
  readonly snapshotsWritten: number;
  /** The number of times that writing the snapshot failed, or that the existing file was unusable. */
  readonly snapshotsFailed: number;
  /**
   * The time since the snapshot was last written, in milliseconds. Undefined before the first write, and without
   * `dataDir`.
   */
  readonly snapshotAgeMs: number | undefined;
}

/** The snapshot statistics of a peer without a data directory. */
export const NO_SNAPSHOTS: SnapshotFigures = {
  snapshotsWritten: 0,
  snapshotsFailed: 0,
  snapshotAgeMs: undefined,
};

/** Loads a peer's snapshot at start, and schedules its writes. */
export class SnapshotKeeper {
  readonly #dir: DataDir;
  readonly #maxBytes: number;
  readonly #cluster: string;
  readonly #logger: Logger;
  /**
   * Whether an unusable directory makes the start fail. False in development mode, where the user has not chosen the
   * directory.
   */
  readonly #isStrict: boolean;
  readonly #environment: SnapshotKeeperSetup["environment"];
  #take: (() => Snapshot) | undefined;
  #address = "";
  readonly #wakeUp: WakeUpTimer;
  #isTimerSoon = false;
  /** The write under way, if there is one. */
  #writing: Promise<void> | undefined;
  #isClosed = false;
  #written = 0;
  #failed = 0;
  #hasJustFailed = false;
  #hasToldUnflushed = false;
  #writtenAtMs: number | undefined;

  constructor({ dataDir, options, environment }: SnapshotKeeperSetup) {
    this.#maxBytes = maxSnapshotBytes(options.limits);
    this.#dir = new DataDir(dataDir, this.#maxBytes);
    this.#cluster = options.cluster;
    this.#logger = options.logger;
    this.#isStrict = options.isDev !== true;
    this.#environment = environment;
    this.#wakeUp = new WakeUpTimer(environment, () => this.#onTimeout());
  }

  get figures(): SnapshotFigures {
    const writtenAtMs = this.#writtenAtMs;
    return {
      snapshotsWritten: this.#written,
      snapshotsFailed: this.#failed,
      snapshotAgeMs: writtenAtMs === undefined ? undefined : this.#environment.now() - writtenAtMs,
    };
  }

  /**
   * Locks the data directory, reads the snapshot, and returns the peer's initial state. Rejects with
   * DATA_DIR_IN_USE, or with INVALID_OPTION if the directory is unusable or has the data of another cluster.
   */
  async open(): Promise<InitialState> {
    let snapshot: Snapshot | undefined;
    try {
      await this.#dir.open();
      snapshot = await this.#read();
    } catch (error) {
      if (error instanceof GossipError) throw error;
      this.#refuseUnlessFull(error);
      this.#onFailed(error, "cannot be read");
    }
    const beginning = initialStateOf(snapshot, this.#environment.wallClockMs());
    this.#warnOfClock(beginning);
    return beginning;
  }

  /**
   * Writes the first snapshot of this process, with its new generation and version. Call it before the peer announces
   * them to any other peer. Rejects with INVALID_OPTION if the directory cannot be written.
   */
  async begin(address: string, beginning: InitialState): Promise<void> {
    this.#address = address;
    const { generation, wallMs, version, formerMembers: members, clusterIds } = beginning;
    await this.#write({ generation, version, savedAt: wallMs, members, clusterIds }, true);
  }

  /** Starts saving periodically. `take` is called to obtain each snapshot. */
  keep(take: () => Snapshot): void {
    this.#take = take;
    this.#setTimer(SAVE_PERIOD_MS, false);
  }

  /** Schedules a save after a change. */
  onChange(): void {
    if (this.#take === undefined || this.#isClosed) return;
    if (this.#isTimerSoon) this.#wakeUp.check();
    else this.#setTimer(SAVE_DELAY_MS, true);
  }

  /**
   * Writes the final snapshot, and then unlocks the data directory. It waits at most `LAST_WRITE_MS` for that write and
   * for `others`, the caller's other pending writes to the directory. `longSave` is the saving of maps and stores; it
   * has its own deadline, so it is awaited without a timeout.
   */
  async close(others?: Promise<unknown>, longSave?: Promise<unknown>): Promise<void> {
    this.#isClosed = true;
    this.#wakeUp.cancel();
    const { promise: tooLate, resolve } = Promise.withResolvers<void>();
    const stopWaiting = this.#environment.setTimer(() => {
      this.#giveUp();
      resolve();
    }, LAST_WRITE_MS);
    await Promise.race([Promise.all([this.#writeLast(this.#take?.()), others]), tooLate]);
    stopWaiting();
    await longSave;
    await this.#dir.close();
  }

  #giveUp(): void {
    this.#dir.giveUp();
    this.#failed += 1;
    // The abandoned write will fail later. Setting this flag suppresses a second warning for that failure.
    this.#hasJustFailed = true;
    const { file } = this.#dir;
    const message = `${file} lacks the latest changes: the write did not finish within ${LAST_WRITE_MS} ms`;
    this.#logger.warn({ file }, message);
  }

  async #writeLast(last: Snapshot | undefined): Promise<void> {
    await this.#writing;
    if (last !== undefined) await this.#write(last);
  }

  async #read(): Promise<Snapshot | undefined> {
    const found = await this.#dir.read();
    if (found.type === "none") return undefined;
    if (found.type === "unfit") return await this.#keepAside(found.fault);
    const reading = readSnapshot(found.text, this.#cluster);
    if (reading.type === "snapshot") return reading.snapshot;
    if (reading.cluster !== undefined && this.#isStrict && (await this.#dir.hasData())) {
      const name =
        reading.cluster === "" ? "no name" : `the name ${JSON.stringify(reading.cluster)}`;
      const message = `${dirname(this.#dir.file)} has the data of a cluster with ${name}, which this peer would not open: keep that value of the option cluster (GOSSIP_CLUSTER), or give the peer an empty dataDir. gossip store export and import move a store to a renamed cluster`;
      throw new GossipError("INVALID_OPTION", message);
    }
    return await this.#keepAside(reading.fault);
  }

  /** A full disk does not refuse the start, because the stores still open their files, and can free space. */
  #refuseUnlessFull(cause: unknown): void {
    if (!this.#isStrict || lacksSpace(cause)) return;
    const message = `the data directory ${dirname(this.#dir.file)} cannot be written (${thrownText(cause)}), so a restart would lose all data: give this process's user the directory, as with chown or fsGroup`;
    throw new GossipError("INVALID_OPTION", message, { cause });
  }

  async #keepAside(fault: string): Promise<undefined> {
    this.#failed += 1;
    const { file } = this.#dir;
    const aside = await this.#dir.keepAside();
    const message = `${file} ${fault}: it is kept as ${aside}, and the peer joins through its seeds`;
    this.#logger.warn({ file, aside }, message);
  }

  #setTimer(delayMs: number, isSoon: boolean): void {
    this.#isTimerSoon = isSoon;
    this.#wakeUp.set(this.#environment.now() + delayMs);
  }

  #onTimeout(): void {
    this.#isTimerSoon = false;
    // If the previous write is still running, skip this one and retry soon.
    const last = this.#writing === undefined ? this.#take?.() : undefined;
    if (last !== undefined) {
      this.#writing = this.#write(last).finally(() => {
        this.#writing = undefined;
      });
    }
    this.#setTimer(last === undefined ? SAVE_DELAY_MS : SAVE_PERIOD_MS, last === undefined);
  }

  /** Writes a snapshot. A failure is counted and logged, and only the first write can reject. */
  async #write(snapshot: Snapshot, isFirst = false): Promise<void> {
    const owner: SnapshotOwner = { cluster: this.#cluster, address: this.#address };
    const takenAtMs = this.#environment.now();
    try {
      const isFlushed = await this.#dir.write(writeSnapshot(snapshot, owner, this.#maxBytes));
      if (!isFlushed) this.#logUnflushed();
      this.#written += 1;
      this.#writtenAtMs = takenAtMs;
      if (this.#hasJustFailed) {
        this.#logger.info({ file: this.#dir.file }, `${this.#dir.file} is written again`);
      }
      this.#hasJustFailed = false;
    } catch (error) {
      if (isFirst) this.#refuseUnlessFull(error);
      this.#onFailed(error, "cannot be written");
    }
  }

  #logUnflushed(): void {
    if (this.#hasToldUnflushed) return;
    this.#hasToldUnflushed = true;
    const { file } = this.#dir;
    const message = `${file} is written, and cannot be flushed to the disk (no fsync, as with Node's --permission): a power cut may leave it damaged, which the next start notices`;
    this.#logger.info({ file }, message);
  }

  /** Counts a failure to read or write the snapshot. Of consecutive failures, only the first is logged. */
  #onFailed(error: unknown, what: string): void {
    this.#failed += 1;
    if (this.#hasJustFailed) return;
    this.#hasJustFailed = true;
    const reason = thrownText(error);
    const { file } = this.#dir;
    const message = `${file} ${what} (${reason}): the peer keeps running, and tries again; make the directory writable, or free space on its disk`;
    this.#logger.warn({ file, reason }, message);
  }

  #warnOfClock({ wallMs }: InitialState): void {
    const behindMs = wallMs - initialStateOf(undefined, this.#environment.wallClockMs()).wallMs;
    if (behindMs <= CLOCK_WARNING_MS) return;
    const { file } = this.#dir;
    const message = `the clock is ${Math.round(behindMs / 1_000)} s behind the time in ${file}, so the peer uses the saved time: set the clock, or if it is right, stop the peer and remove the file`;
    this.#logger.warn({ file, behindMs }, message);
  }
}
