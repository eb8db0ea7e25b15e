// A test harness for clusters that mix this library's peers ("ours") with legacy peers ("originals"). It monitors the
// records sent to legacy peers, and which members each peer removes.

import type { Peer } from "gossip";
import { expect, onTestFinished } from "vitest";
import { EventLog } from "../support/event-log.js";
import { eventually } from "../support/eventually.js";
import { unusedAddress } from "../support/hosts.js";
import { countAnswered, namesSeenBy, startPeer, type TestPeerOptions } from "../support/peers.js";
import {
  type Observation,
  OriginalPeer,
  type OriginalPeerOptions,
  type OriginalRecord,
} from "./original-peer.js";

const PING_PERIOD_MS = 50;
/**
 * A lower bound for the record versions of this library's peers. Legacy peers count their versions from 0, and never
 * get this high.
 */
const LOWEST_OF_OURS = 2 ** 24;
const BOUND_MS = 15_000;
/** The time limit for hundreds of exchanges, which are slow on a busy machine. */
const LONG_BOUND_MS = 100_000;

type AnyPeer = Peer | OriginalPeer;

/** The running peers that a test has started: legacy peers (`originals`) and this library's peers (`ours`). */
export class MixedCluster {
  /**
   * One description for each violation so far. There are three kinds: a legacy peer was sent a harmful record (see
   * `expectNoHarm`), was sent an HTTP/2 keepalive ping, or deleted a live peer.
   */
  readonly #harm: string[] = [];
  readonly #ours = new Map<Peer, EventLog>();
  readonly #originals: OriginalPeer[] = [];
  readonly #exchanges = new Map<OriginalPeer, number>();
  /** The addresses at which a peer has stopped at some point in the test. */
  readonly #dead = new Set<string>();
  /** Every address at which a peer has run, mapped to the kind of the latest peer there. */
  readonly #kinds = new Map<string, "ours" | "original">();
  /** Called with a legacy peer after each of its exchanges. */
  #onExchange: (original: OriginalPeer) => void = () => {};

  /**
   * Starts the given numbers of legacy peers (`originals`) and non-legacy peers (`ours`), alternating between the
   * kinds. Each peer uses the previous peer as its seed. Waits until every peer lists all peers.
   */
  static async start(counts: {
    readonly originals: number;
    readonly ours: number;
    readonly pingPeriodMs?: number;
  }): Promise<MixedCluster> {
    const cluster = new MixedCluster();
    let seeds: string[] = [];
    const { originals, ours, pingPeriodMs = PING_PERIOD_MS } = counts;
    for (let index = 0; index < Math.max(originals, ours); index += 1) {
      if (index < originals) {
        const original = await cluster.startOriginal({
          name: `original${index}`,
          seeds,
          pingPeriodMs,
        });
        seeds = [original.addr];
      }
      if (index < ours) {
        const peer = await cluster.startOurs({ name: `ours${index}`, seeds, pingPeriodMs });
        seeds = [peer.address];
      }
    }
    await cluster.untilAllSeeAll();
    return cluster;
  }

  async startOurs(options: TestPeerOptions): Promise<Peer> {
    // Use a reserved address. The legacy protocol has no cluster identity, so another test's peer that reused a dead
    // peer's port would join this cluster.
    const address = await unusedAddress();
    const peer = await startPeer({ address, pingPeriodMs: PING_PERIOD_MS, ...options });
    this.add(peer);
    return peer;
  }

  /** Adds a non-legacy peer that the test started without `startOurs`. */
  add(peer: Peer): void {
    this.#kinds.set(peer.address, "ours");
    this.#ours.set(peer, new EventLog(peer));
  }

  async startOriginal(options: OriginalPeerOptions): Promise<OriginalPeer> {
    const original: OriginalPeer = await OriginalPeer.start({
      listen: await unusedAddress(),
      pingPeriodMs: PING_PERIOD_MS,
      ...options,
      observe: (observation) => {
        options.observe?.(observation);
        // `original` is already initialized when this callback runs, because the peer reports nothing before `start`
        // has resolved.
        this.#onObservation(original, observation);
      },
    });
    onTestFinished(() => original.stop());
    this.#kinds.set(original.addr, "original");
    this.#originals.push(original);
    return original;
  }

  get ours(): readonly Peer[] {
    return [...this.#ours.keys()];
  }

  get originals(): readonly OriginalPeer[] {
    return this.#originals;
  }

  get all(): readonly AnyPeer[] {
    return [...this.ours, ...this.originals];
  }

  /** Returns the non-legacy peer with this index, or fails the test if there is none. */
  our(index: number): Peer {
    return this.ours[index] ?? expect.fail(`no peer of ours ${index}`);
  }

  original(index: number): OriginalPeer {
    return this.originals[index] ?? expect.fail(`no original ${index}`);
  }

  /**
   * Stops `peer` without announcing a leave, and removes it from the expected members.
   *
   * First waits until all peers have the latest record of `peer`, and all legacy peers have it on their dial lists.
   * Otherwise a legacy peer could list `peer` forever, either because a newer record arrives after the deletion, or
   * because the legacy peer's first ping to `peer` fails.
   */
  async kill(peer: AnyPeer): Promise<void> {
    await this.#untilAllHold(peer);
    this.forget(peer);
    await peer.stop();
  }

  /** Removes a peer that is about to stop from the expected members. */
  forget(peer: AnyPeer): void {
    this.#dead.add(addressOf(peer));
    if (peer instanceof OriginalPeer) this.#originals.splice(this.#originals.indexOf(peer), 1);
    else this.#ours.delete(peer);
  }

  /** Waits until each of `viewers` lists exactly the cluster's peers, with their current names. */
  untilAllSeeAll(
    viewers: () => readonly AnyPeer[] = () => this.all,
    boundMs = BOUND_MS,
  ): Promise<void> {
    return eventually(() => {
      const names = this.#names();
      for (const viewer of viewers()) {
        expect(namesListedBy(viewer), `the list of ${nameOf(viewer)}`).toEqual(names);
      }
    }, boundMs);
  }

  /** Like {@link untilAllSeeAll}, but checks only the member lists of the non-legacy peers. */
  untilOursSeeAll(boundMs?: number): Promise<void> {
    return this.untilAllSeeAll(() => this.ours, boundMs);
  }

  /**
   * Waits until every peer has every other peer's latest record, and every legacy peer dials all peers. The second
   * condition matters because a legacy peer resets its record of a member when that member answers its first ping.
   */
  async untilVersionsAgree(): Promise<void> {
    for (const peer of this.all) await this.#untilAllHold(peer);
  }

  /** Returns the version of each peer's own record, by peer name. */
  versions(): Record<string, number | undefined> {
    const versions = this.all.map((peer) => [nameOf(peer), versionHeldBy(peer, addressOf(peer))]);
    return Object.fromEntries(versions);
  }

  #untilAllHold(peer: AnyPeer): Promise<void> {
    const address = addressOf(peer);
    return eventually(() => {
      for (const viewer of this.all) {
        expect(versionHeldBy(viewer, address)).toBe(versionHeldBy(peer, address));
        if (viewer instanceof OriginalPeer && viewer !== peer) {
          expect(viewer.dialled, `whom ${nameOf(viewer)} dials`).toContain(address);
        }
      }
    }, BOUND_MS);
  }

  /**
   * Waits until every peer has made `count` more exchanges. Returns one line for each change to a member list in that
   * time.
   */
  async changesDuring(count: number): Promise<string[]> {
    const changes: string[] = [];
    const names = this.#names();
    const eventsBefore = new Map(this.#oursWith((log) => log.lines.length));
    this.#onExchange = (original) => {
      const listed = JSON.stringify(sorted(namesListedBy(original)));
      if (listed !== JSON.stringify(sorted(names))) changes.push(`${nameOf(original)}: ${listed}`);
    };
    await this.untilExchanges(count, LONG_BOUND_MS);
    this.#onExchange = () => {};
    for (const [peer, log] of this.#ours) {
      const lines = log.lines.slice(eventsBefore.get(peer) ?? 0);
      changes.push(...lines.map((line) => `${peer.info.name}: ${line}`));
    }
    return changes;
  }

  /**
   * Waits until every peer has completed `count` more exchanges. For a non-legacy peer, a probe that was acknowledged
   * in time also counts as an exchange.
   */
  async untilExchanges(count: number, boundMs = BOUND_MS): Promise<void> {
    const oursBefore = new Map(this.#oursWith((_, peer) => countAnswered(peer)));
    const originalsBefore = new Map(this.#exchanges);
    await eventually(() => {
      for (const peer of this.ours) {
        const before = oursBefore.get(peer) ?? 0;
        expect(countAnswered(peer)).toBeGreaterThanOrEqual(before + count);
      }
      for (const original of this.originals) {
        const before = originalsBefore.get(original) ?? 0;
        expect(this.#exchanges.get(original)).toBeGreaterThanOrEqual(before + count);
      }
    }, boundMs);
  }

  /** Returns the number of exchanges that a legacy peer has made. It makes at most one per ping period. */
  exchangesOf(original: OriginalPeer): number {
    return this.#exchanges.get(original) ?? 0;
  }

  /**
   * Asserts that no peer removed a running member, and that no legacy peer was sent a keepalive ping or a harmful
   * record. A record is harmful in three cases: no peer ever ran at its address; it describes the receiver, but the
   * receiver did not write it; or it marks a legacy peer as deleted.
   */
  expectNoHarm(): void {
    const events = [...this.#ours.values()].flatMap((log) => log.events);
    const givenUp = events.filter(
      (event) =>
        (event.type === "member-failed" || event.type === "member-left") &&
        !this.#dead.has(event.member.address),
    );
    expect(givenUp, "members that ours gave up though they lived").toEqual([]);
    expect(this.#harm).toEqual([]);
  }

  /** Returns the events that the non-legacy peers emitted about the member at `address`. */
  eventsAbout(address: string): string[] {
    return [...this.#ours.values()].flatMap((log) => log.about(address));
  }

  *#oursWith<T>(read: (log: EventLog, peer: Peer) => T): Generator<[Peer, T]> {
    for (const [peer, log] of this.#ours) yield [peer, read(log, peer)];
  }

  #names(): Record<string, string> {
    return Object.fromEntries(this.all.map((peer) => [addressOf(peer), nameOf(peer)]));
  }

  #onObservation(original: OriginalPeer, observation: Observation): void {
    switch (observation.kind) {
      case "record":
        if (!observation.fromOriginal) this.#checkSent(original, observation.record);
        break;
      case "exchange":
        this.#exchanges.set(original, (this.#exchanges.get(original) ?? 0) + 1);
        if (observation.error !== undefined) this.#checkDeletedLivePeer(original, observation);
        this.#onExchange(original);
        break;
      case "keepalive":
        this.#harm.push(`${nameOf(original)} was sent a keepalive ping`);
        break;
      case "ping":
        break;
      default:
        observation satisfies never;
    }
  }

  /**
   * Checks a record that a non-legacy peer sent to the legacy peer `to`, and logs a violation if the record is false or
   * could disrupt a legacy peer.
   */
  #checkSent(to: OriginalPeer, record: OriginalRecord): void {
    const { addr, version, deleted, name } = record;
    const what = `${nameOf(to)} was sent ${JSON.stringify({ addr, version, deleted, name })}`;
    const kind = this.#kinds.get(addr);
    if (kind === undefined) this.#harm.push(`${what}, which never answered`);
    // A deletion with a version of at least `LOWEST_OF_OURS` is allowed. It refers to a non-legacy peer that previously
    // had this address, not to the legacy peer.
    if (kind === "original" && deleted && version < LOWEST_OF_OURS)
      this.#harm.push(`${what}, though an original cannot refute`);
    const isItsOwn = to.written.some(
      (written) => written.version === version && written.name === name,
    );
    if (addr === to.addr && !isItsOwn) this.#harm.push(`${what}, which it did not write`);
  }

  #checkDeletedLivePeer(
    original: OriginalPeer,
    { dialled, error }: Extract<Observation, { kind: "exchange" }>,
  ): void {
    // Ignore restarted peers: a call that began while the peer was down may legitimately fail after it is back.
    const lives = this.all.some((peer) => addressOf(peer) === dialled);
    if (!lives || this.#dead.has(dialled)) return;
    this.#harm.push(`${nameOf(original)} deleted ${dialled}, which lives: ${error}`);
  }
}

export function addressOf(peer: AnyPeer): string {
  return peer instanceof OriginalPeer ? peer.addr : peer.address;
}

/** Returns a peer's member list as names by address. Works for legacy and non-legacy peers. */
export function namesListedBy(peer: AnyPeer): Record<string, string> {
  return peer instanceof OriginalPeer ? Object.fromEntries(peer.getMembers()) : namesSeenBy(peer);
}

function versionHeldBy(peer: AnyPeer, address: string): number | undefined {
  if (!(peer instanceof OriginalPeer)) return peer.members().get(address)?.version;
  return peer.getRecords().find(({ addr }) => addr === address)?.version;
}

/** Returns the name that a peer most recently set for itself. */
function nameOf(peer: AnyPeer): string {
  return peer instanceof OriginalPeer ? (peer.written.at(-1)?.name ?? "") : peer.info.name;
}

function sorted(names: Record<string, string>): [string, string][] {
  return Object.entries(names).sort(([a], [b]) => (a < b ? -1 : 1));
}
