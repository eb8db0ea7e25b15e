// Tracks a peer's seeds: the outcome of the latest attempt at each, and the callers that wait for an answer.

import { GossipError } from "../../base/core/errors.js";
import { SEED_BACKOFF } from "../../base/core/timing/shared-timing.js";
import { type WaitOptions, Waits } from "../../base/time/waits.js";
import type { SeedFinding } from "../../membership/core/discovery/seed-failures.js";
import type { SeedOutcome } from "../../membership/core/discovery/seed-schedule.js";
import type { Environment } from "../../transport/host/environment.js";
import type { SeedSource, SourceState } from "../discovery/seed-source.js";
import { SourcePoller } from "../discovery/source-poller.js";
import { isTerminating } from "../discovery/terminating-pods.js";
import type { EngineApi } from "../engine/engine.js";
import type { ResolvedOptions } from "../options/options.js";
import { checkDialAddress } from "../options/options.js";
import { LoneSeed } from "./lone-seed.js";

/** A seed, and the outcome of the latest attempt to reach it. */
export interface SeedAttempt {
  /** The seed as it was given: a `host:port`, or the name of a seed source. */
  readonly seed: string;
  /** The outcome of the latest completed attempt. Undefined while the first attempt is in progress. */
  readonly ended: SeedEnd | undefined;
  /** For a seed source, its latest addresses and error. */
  readonly source?: SourceState;
}

/** The outcome of an attempt to reach a seed. */
export type SeedEnd =
  | {
      /** The seed answered. */
      readonly type: "answered";
      /** When the seed answered, in milliseconds since 1970. */
      readonly atMs: number;
    }
  | {
      /** The attempt to reach the seed failed. */
      readonly type: "failed";
      /** When the attempt failed, in milliseconds since 1970. */
      readonly atMs: number;
      /** Why the attempt failed, as human-readable text. */
      readonly reason: string;
      /** The latest time by which the seed will be retried, in milliseconds since 1970. */
      readonly nextByMs: number;
    };

/** What a poll of a seed source needs from its peer. */
interface PollSetup {
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly network: { suggest?(source: string, addresses: readonly string[]): void };
}

/** The seeds of one peer. */
export class Seeds {
  readonly #engine: Pick<EngineApi, "address" | "addSeed">;
  readonly #maxSeeds: number;
  readonly #environment: Pick<Environment, "now" | "wallClockMs" | "setTimer">;
  readonly #ends = new Map<string, SeedEnd | undefined>();
  readonly #newLone: () => LoneSeed;
  readonly #lone = new Map<string, LoneSeed>();
  readonly #outcomes = new Map<string, SeedOutcome>();
  readonly #waits: Waits;
  readonly #pollers = new Map<string, SourcePoller>();

  constructor(
    engine: Pick<EngineApi, "address" | "addSeed">,
    maxSeeds: number,
    environment: Pick<Environment, "now" | "wallClockMs" | "setTimer">,
    { hasMemory = false, isDev = false } = {},
  ) {
    this.#newLone = () => new LoneSeed(hasMemory, isDev);
    this.#waits = new Waits(environment);
    this.#engine = engine;
    this.#maxSeeds = maxSeeds;
    this.#environment = environment;
  }

  /** The result of the latest attempt to contact each seed, in the order in which the seeds were given. */
  get latest(): readonly SeedAttempt[] {
    return Array.from(this.#ends, ([seed, ended]) => {
      const source = this.#pollers.get(seed)?.state;
      return { seed, ended, ...(source && { source }) };
    });
  }

  /** The error messages of all seeds whose latest attempt failed, joined with semicolons. */
  get faults(): string {
    const faults = this.latest.flatMap(({ seed, ended }) => {
      if (ended?.type !== "failed") return [];
      // Put the seed's name in front of the reason, unless the reason already starts with that name, as most reasons
      // do.
      return [ended.reason.startsWith(seed) ? ended.reason : `${seed}: ${ended.reason}`];
    });
    return faults.join("; ");
  }

  /**
   * Whether any seed may lead to another peer. Our own address does not count, because a seed list that all peers share
   * includes it.
   */
  get leadToOthers(): boolean {
    return this.#ends
      .keys()
      .some((seed) => seed !== this.#engine.address && this.#lone.get(seed)?.isLone !== true);
  }

  /**
   * Whether no seed appears to lead to any other peer. If so, this peer is about to become the cluster's first member,
   * as in a first rollout.
   */
  get seemLone(): boolean {
    return this.#ends.keys().every((seed) => this.#lone.get(seed)?.seemsLone);
  }

  /**
   * Whether the seed sources and DNS names list this peer as the only replica. The peer's own address as a seed is no
   * such evidence.
   */
  get listOnlyThisPeer(): boolean {
    const seeds = [...this.#ends.keys()].filter((seed) => seed !== this.#engine.address);
    const isOwn = (finding: SeedFinding): boolean => finding === "self";
    const listsOnlyThisPeer = (seed: string) => this.findingsAt(seed).values().every(isOwn);
    return seeds.length > 0 && !this.leadToOthers && seeds.every(listsOnlyThisPeer);
  }

  /** Whether no peer runs at any seed: the port is closed at each address, except for this peer's own. */
  get areClosed(): boolean {
    const isClosed = (seed: string): boolean => {
      const findings = [...this.findingsAt(seed).values()];
      return findings.length > 0 && findings.every((each) => each === "closed" || each === "self");
    };
    return this.#ends.keys().every((seed) => seed === this.#engine.address || isClosed(seed));
  }

  get areAllTried(): boolean {
    return ![...this.#ends.values()].includes(undefined);
  }

  /**
   * Whether another program answered the latest dial to any seed address, even if it rejected this peer. A closed port
   * does not count as an answer.
   */
  get haveAnswer(): boolean {
    return this.#lone.values().some(({ findings }) => [...findings.values()].includes("other"));
  }

  /** The result of the latest dial to each of a seed's addresses. */
  findingsAt(seed: string): ReadonlyMap<string, SeedFinding> {
    return this.#lone.get(seed)?.findings ?? new Map();
  }

  /** Starts dialling a seed. Returns false if the seed limit is reached. */
  dial(seed: string): boolean {
    const isAdded = this.#engine.addSeed(seed);
    if (isAdded) this.#ends.set(seed, this.#ends.get(seed));
    return isAdded;
  }

  /** Starts polling a seed source, and dials the addresses that it returns. */
  poll(source: SeedSource, setup: PollSetup, members: () => ReadonlyMap<string, unknown>): void {
    const { options, environment, network } = setup;
    const { address } = this.#engine;
    const seed = this.#nameOf(source);
    this.#ends.set(seed, undefined);
    const poller = new SourcePoller(source, {
      address,
      environment,
      maxAddresses: options.limits.maxAddressesPerSeed,
      members,
      isTried: (each) => this.#lone.get(seed)?.isRuledOut(each) === true,
      suggest: (addresses) => {
        network.suggest?.(seed, addresses);
        this.dial(seed);
      },
      onError: (reason) => {
        options.logger.warn({ address, seed, reason }, `seed ${seed}: ${reason}`, `source ${seed}`);
        if (poller.state.answeredAtMs === undefined)
          this.onOutcome({ type: "seed-failed", seed, reason });
      },
    });
    this.#pollers.set(seed, poller);
  }

  /**
   * Returns the name under which a seed source is listed among the seeds. The name is unique, and never has the form
   * `host:port`.
   */
  #nameOf({ name }: SeedSource): string {
    const label = `source ${this.#pollers.size + 1}`;
    if (typeof name !== "string" || name === "") return label;
    return name.includes("://") && !this.#ends.has(name) ? name : `${label} (${name})`;
  }

  /**
   * Starts dialling a seed, and resolves once it answers. Rejects if this attempt fails, or the seed cannot be added.
   */
  async add(seed: string, { signal, timeoutMs }: WaitOptions): Promise<void> {
    checkDialAddress(seed);
    const before = this.#outcomes.get(seed);
    if (!this.dial(seed)) {
      const message = `there are ${this.#maxSeeds} seeds already (limits.maxSeeds): a few are enough, since peers find the rest`;
      throw new GossipError("TOO_MANY_SEEDS", message);
    }
    const hasAnswered = (): boolean => {
      const outcome = this.#outcomes.get(seed);
      if (outcome === before || outcome?.type !== "seed-failed") return outcome !== before;
      const message = `seed ${seed} did not answer (${outcome.reason}): check that a peer listens there; this peer keeps trying in the background`;
      throw new GossipError("SEED_UNREACHABLE", message, { cause: outcome.cause });
    };
    const wait = {
      signal,
      timeoutMs: timeoutMs === undefined ? undefined : Math.max(0, timeoutMs || 0),
    };
    await this.#waits.until(hasAnswered, wait, String).catch((error: unknown) => {
      if (!(error instanceof GossipError) || error.code !== "NOT_READY") throw error;
      const message = `seed ${seed} did not answer within ${timeoutMs} ms; this peer keeps trying in the background`;
      throw new GossipError("SEED_UNREACHABLE", message);
    });
  }

  onOutcome(outcome: SeedOutcome): void {
    const { seed } = outcome;
    const atMs = this.#environment.wallClockMs();
    if (outcome.findings !== undefined) {
      const lone = this.#lone.getOrInsertComputed(seed, () => this.#newLone());
      const listed = this.#pollers.get(seed)?.state.addresses ?? [];
      const ending = listed.filter(isTerminating);
      lone.onAttempt(outcome.findings, listed, this.#environment.now(), ending);
    }
    if (outcome.type === "seed-answered") this.#ends.set(seed, { type: "answered", atMs });
    else {
      const { reason } = outcome;
      this.#ends.set(seed, { type: "failed", atMs, reason, nextByMs: atMs + SEED_BACKOFF.maxMs });
    }
    this.#outcomes.set(seed, outcome);
    this.#waits.look();
  }

  /** Stops polling the sources, and rejects the waiting callers. */
  stop(): void {
    for (const poller of this.#pollers.values()) poller.stop();
    this.#waits.stop();
  }
}
