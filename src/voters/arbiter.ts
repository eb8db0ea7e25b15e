// The arbiter: a compare-and-set register outside the cluster that decides which side of a split goes on. It keeps one
// record for each group, with the latest list that needed its consent. The record's name has the list's origin, so
// clusters that share an arbiter, or a name, never read each other's records.

import { fieldsIn, fieldsText } from "../base/core/json-fields.js";
import { thrownText } from "../base/core/thrown.js";
import { pause, withTimeout } from "../base/time/timeouts.js";
import type { Lease } from "../leases/lease.js";
import type { FeatureContext } from "../mesh/feature.js";
import { type Ballot, mayReplace, UNREACHED } from "./core/agreement.js";
import { fieldsOfList, listIn } from "./core/ballot-format.js";
import type { VoterList } from "./core/voter-list.js";

/** The record with the arbiter's id. Members compare that id, because one database can have several addresses. */
const ID_RECORD = "gossip/arbiter";
const TIMEOUT_MS = 5_000;
const RETRY_MS = { decision: 250, fault: 1_000 };

/** A group whose proposal awaits the arbiter. */
export interface Petitioner {
  readonly ballot: Ballot;
  readonly signedProposal: VoterList | undefined;
}

type Context = Pick<FeatureContext, "environment" | "logger">;

export class Arbiter {
  id = UNREACHED;
  /** Why the latest call has failed. */
  fault: string | undefined;
  readonly #lease: Lease;
  readonly #context: Context;
  readonly #stopped: AbortSignal;
  readonly #onChanged: () => void;
  #isReaching = false;

  constructor(lease: Lease, context: Context, stopped: AbortSignal, onChanged: () => void) {
    this.#lease = lease;
    this.#context = context;
    this.#stopped = stopped;
    this.#onChanged = onChanged;
  }

  /** Calls the arbiter until it has told its id, and no longer fails. */
  async reach(): Promise<void> {
    if (this.#isReaching) return;
    this.#isReaching = true;
    while (!this.#stopped.aborted && (this.id === UNREACHED || this.fault !== undefined)) {
      if (this.fault !== undefined)
        await pause(this.#context.environment, RETRY_MS.fault, this.#stopped);
      await this.check();
    }
    this.#isReaching = false;
  }

  /** Reads and writes the record with the id. Resolves with the fault, if there is one. */
  async check(): Promise<string | undefined> {
    await this.#attempt(async (signal) => {
      const stored = await this.#lease.read(ID_RECORD, signal);
      const id = stored?.holder || this.#context.environment.uniqueId().toString(36);
      const isWritten = await this.#write(ID_RECORD, id, stored?.revision, signal);
      const agreed = isWritten ? id : (await this.#lease.read(ID_RECORD, signal))?.holder;
      if (!agreed) throw new Error("it refuses to create a record, and has none");
      this.id = agreed;
    });
    return this.fault;
  }

  /**
   * Stores the group's proposal, and resolves with it. If the arbiter has a later list than the group, resolves with
   * that list instead. Resolves with undefined, after a pause, if the attempt has failed.
   */
  async decide(group: string, origin: number, own: Petitioner): Promise<VoterList | undefined> {
    const name = `${ID_RECORD}/${origin.toString(36)}/${group}`;
    const decision = await this.#attempt(async (signal) => {
      const stored = await this.#lease.read(name, signal);
      const list = stored && listIn(fieldsIn(stored.holder));
      if (stored !== undefined && list === undefined)
        throw new Error(`its record ${name} is no list of voters`);
      if (list !== undefined && mayReplace(list, own.ballot.list)) return list;
      const proposal = own.signedProposal;
      if (proposal?.origin !== origin || proposal.via !== this.id) return undefined;
      const text = fieldsText(fieldsOfList(proposal));
      return (await this.#write(name, text, stored?.revision, signal)) ? proposal : undefined;
    });
    if (decision === undefined)
      await pause(this.#context.environment, RETRY_MS.decision, this.#stopped);
    return decision;
  }

  /** The token and the duration mean nothing here, but Kubernetes requires a duration. */
  async #write(
    name: string,
    holder: string,
    revision: string | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    signal.throwIfAborted();
    const record = { holder, token: 0, durationMs: 1_000 };
    return (await this.#lease.write(name, record, revision, signal)) !== undefined;
  }

  async #attempt<Result>(
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result | undefined> {
    const { environment, logger } = this.#context;
    try {
      const result = await withTimeout(environment, TIMEOUT_MS, this.#stopped, work);
      this.fault = undefined;
      return result;
    } catch (error) {
      const isNew = this.fault === undefined && !this.#stopped.aborted;
      this.fault = thrownText(error);
      if (isNew) logger.warn({}, arbiterWarning(this.fault));
      void this.reach();
      return undefined;
    } finally {
      if (!this.#stopped.aborted) this.#onChanged();
    }
  }
}

export function arbiterWarning(fault: string): string {
  return `the arbiter cannot be used (${fault}), so a holder that falls silent stops the others. Repair it, or correct GOSSIP_ARBITER`;
}
