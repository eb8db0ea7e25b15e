// Keeps this member's ballots in its data directory, so that members which restart in a split know whom to wait for.
//
// Voter file 1 is `voters.json`: {"version":1,"ballots":[[group, ballot], …]}, with the ballots of `ballot-format.ts`.
// A signature does not wait for the file, because the next process has a new vote, and only presumes the end of the old.

import { type Disk, readWhole } from "../base/system/disk.js";
import type { Ballot } from "./core/agreement.js";
import { ballotIn, fieldsOfBallot, resolved } from "./core/ballot-format.js";

const FILE = "voters.json";
const VERSION = 1;
/** Groups that the application no longer uses would add up otherwise. */
const MAX_GROUPS = 1_000;

/** The part of a data directory that the voters need. */
export interface VoterFolder {
  readonly disk: Disk;
  id(): Promise<number>;
  saveId(id: number): Promise<void>;
  queue(task: () => Promise<unknown>): void;
}

export class VoterFile {
  /** The id of the data directory, or 0 if that cannot be read. */
  directory = 0;
  readonly #folder: VoterFolder;
  /** The fields of each group's ballot. The group that changed last comes last. */
  #saved = new Map<string, unknown>();
  #loading: Promise<void> | undefined;
  #isSaveDue = false;

  constructor(folder: VoterFolder) {
    this.#folder = folder;
  }

  /** Never rejects. Without a usable file, the member starts like one without a data directory. */
  load(): Promise<void> {
    this.#loading ??= this.#load().catch(() => {});
    return this.#loading;
  }

  ballotOf(group: string): Ballot | undefined {
    const entry = ballotIn(this.#saved.get(group));
    return entry && resolved(entry, new Map());
  }

  save(group: string, ballot: Ballot): void {
    const fields = fieldsOfBallot({ ...ballot, awaited: [] }, () => false);
    if (JSON.stringify(fields) === JSON.stringify(this.#saved.get(group))) return;
    this.#saved.delete(group);
    this.#saved.set(group, fields);
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    // The journals report a failing disk.
    this.#folder.queue(() => this.#write().catch(() => {}));
  }

  async #load(): Promise<void> {
    this.directory = await this.#folder.id();
    const { version, ballots } = JSON.parse(String(await readWhole(this.#folder.disk, FILE)));
    if (version === VERSION) this.#saved = new Map(ballots);
  }

  async #write(): Promise<void> {
    this.#isSaveDue = false;
    const ballots = [...this.#saved].slice(-MAX_GROUPS);
    this.#saved = new Map(ballots);
    await this.#folder.saveId(this.directory);
    await this.#folder.disk.replace(FILE, [
      Buffer.from(JSON.stringify({ version: VERSION, ballots })),
    ]);
  }
}
