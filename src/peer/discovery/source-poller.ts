// Polls one seed source, and passes each result to the peer. A source only suggests addresses, and never removes
// members.

import { formatAddress, parseAddress } from "../../base/core/members/address.js";
import { backoffMs } from "../../base/core/random.js";
import type { Environment } from "../../transport/host/environment.js";
import {
  askSource,
  OBSERVED_PROJECT_SOURCE,
  type SeedSource,
  type SourceState,
} from "./seed-source.js";

const TIMEOUT_MS = 10_000;
/**
 * The backoff between polls of a seed source while the peer is alone. It also applies to the first `FREQUENT_POLLS`
 * polls, when other members may be starting too.
 */
const FREQUENT = { baseMs: 500, maxMs: 5_000 };
const FREQUENT_POLLS = 10;
const SETTLED = { baseMs: 500, maxMs: 30_000 };
/**
 * The interval between polls for an agent that observes a project in development. It is short, because the project's
 * processes restart on new ports whenever a source file is saved, and they do not dial the agent.
 */
const OBSERVING = { baseMs: 500, maxMs: 500 };

/** What a poller needs from its peer. */
export interface SourceUser {
  readonly address: string;
  readonly environment: Pick<Environment, "setTimer" | "wallClockMs" | "random" | "lookup">;
  /** How many addresses are dialled in one attempt. */
  readonly maxAddresses: number;
  members(): ReadonlyMap<string, unknown>;
  /** Whether an earlier dial has ruled out this address, by showing that no other peer listens there. */
  isTried(address: string): boolean;
  /** Replaces the addresses that are dialled for this source. */
  suggest(addresses: readonly string[]): void;
  onError(error: string): void;
}

/** Polls one source repeatedly, with backoff. */
export class SourcePoller {
  state: SourceState = { addresses: [], answeredAtMs: undefined, error: undefined };
  readonly #source: SeedSource;
  readonly #user: SourceUser;
  #polls = 0;
  #cancel: () => void = () => {};
  #isStopped = false;

  constructor(source: SeedSource, user: SourceUser) {
    this.#source = source;
    this.#user = user;
    // Defer the first poll, because the source may use the peer, which is still being constructed.
    this.#cancel = user.environment.setTimer(() => void this.#poll(), 0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #poll(): Promise<void> {
    const { environment, address, members } = this.#user;
    const polling = new AbortController();
    this.#cancel = () => polling.abort();
    const port = parseAddress(address)?.port ?? 0;
    const wait = { timeoutMs: TIMEOUT_MS, polling, own: address };
    const { addresses, error } = await askSource(this.#source, port, wait, environment);
    if (this.#isStopped) return;
    const answer = addresses && { addresses, answeredAtMs: environment.wallClockMs() };
    this.state = { ...this.state, ...answer, error };
    this.#polls += 1;
    try {
      if (error !== undefined) this.#user.onError(error);
      if (addresses !== undefined) this.#suggest(addresses);
      const isSettled = this.#polls > FREQUENT_POLLS && members().size > 1;
      const usualPace = isSettled ? SETTLED : FREQUENT;
      const pace = this.#source.name === OBSERVED_PROJECT_SOURCE ? OBSERVING : usualPace;
      const delayMs = backoffMs(this.#polls, pace, environment.random);
      this.#cancel = environment.setTimer(() => void this.#poll(), delayMs);
    } catch {
      // Ignore the error. It occurs only if the worker thread has died, in which case the peer has stopped too.
    }
  }

  #suggest(addresses: readonly string[]): void {
    const { environment, address: own, maxAddresses, suggest } = this.#user;
    const [first = own] = addresses;
    const only = addresses.length === 1 ? parseAddress(first) : undefined;
    if (only?.hostType === "name" && first !== own) {
      // If the only result is a host name, resolve it to check whether it is our own address. A sole replica may be
      // listed under a host name, as in an SRV record, and must recognise itself.
      environment.lookup(only.host, (ips) => {
        const isOwn = ips.some((ip) => formatAddress(ip, only.port) === own);
        if (!this.#isStopped) suggest([isOwn ? own : first]);
      });
      return;
    }
    // Rank addresses first if they are neither members nor already ruled out, because dialling them may merge two
    // separate clusters. Break ties at random, so that each poll dials a different sample.
    const members = this.#user.members();
    const isKnown = (address: string) =>
      (members.has(address) && members.size > 1) || this.#user.isTried(address);
    const ranked = addresses
      .map((address) => ({ address, rank: Number(isKnown(address)) + environment.random() }))
      .sort((a, b) => a.rank - b.rank);
    // If the source returned no address, use our own address as the seed. The peer then finds that its only seed is
    // itself, and starts a new cluster.
    suggest(
      ranked.length === 0 ? [own] : ranked.slice(0, maxAddresses).map((each) => each.address),
    );
  }
}
