// Starts peers for tests. They listen on a free loopback port, use a short ping period, and are stopped when the test
// ends.

import {
  type FailureDetection,
  GossipError,
  type GossipErrorCode,
  type Member,
  Peer,
  type PeerOptions,
} from "gossip";
import { beforeEach, describe, expect, onTestFinished } from "vitest";
import { eventually } from "./eventually.js";
import { Road, unusedAddress } from "./hosts.js";

/** The options of a test peer. All have defaults, and `name` is shorthand for `info.name`. */
export interface TestPeerOptions extends Partial<PeerOptions> {
  readonly name?: string;
}

/**
 * Timeouts for test peers. They exceed the time for which a busy machine may stall the whole process, so that such a
 * stall gets no member declared failed. A stopped member refuses connections, and is still detected immediately. Tests
 * of unresponsive members set their own timeouts.
 */
const LONG_TIMEOUTS = { probeTimeoutMs: 2_000, exchangeTimeoutMs: 10_000, pingTimeoutMs: 10_000 };

/**
 * True in the `worker` project of vitest.config.ts, which runs some socket tests a second time with the native
 * membership protocol in a worker thread.
 */
const IN_WORKER = process.env["TEST_DETECTOR"] === "worker";

/**
 * Starts a peer with `detector: "worker"`. Imports the built library from `dist`, because only the built library can
 * find the script that its worker thread runs.
 */
async function startInWorker(options: PeerOptions): Promise<Peer> {
  const built = new URL("../../dist/index.js", import.meta.url);
  return await (await import(built.href)).Peer.start({ ...options, detector: "worker" });
}

/** The `failureDetection` of peers that do not specify it. Set by `forEachFailureDetection`. */
let failureDetection: FailureDetection | undefined;

/** Declares the tests in `declare` once for each value of the `failureDetection` option, starting with the default. */
export function forEachFailureDetection(declare: (kind: FailureDetection) => void): void {
  describe.each(["suspicion", "immediate"] as const)("with failureDetection %s", (kind) => {
    beforeEach(() => {
      failureDetection = kind;
      return () => {
        failureDetection = undefined;
      };
    });
    declare(kind);
  });
}

/** Starts a peer. It is stopped when the test ends, unless the test has stopped it. */
export async function startPeer({ name, ...options }: TestPeerOptions = {}): Promise<Peer> {
  const isNative = (options.failureDetection ?? failureDetection) !== "immediate";
  const start =
    (IN_WORKER && isNative) || options.detector === "worker" ? startInWorker : Peer.start;
  const peer = await start({
    address: "127.0.0.1:0",
    pingPeriodMs: 50,
    info: { name: name ?? "" },
    ...LONG_TIMEOUTS,
    failureDetection,
    ...options,
  });
  onTestFinished(() => peer.stop());
  return peer;
}

/**
 * Starts a peer at an address that another peer has just released. Retries while the port is in use, because the
 * operating system may not have freed it yet, or may have briefly assigned it to an outgoing connection.
 */
export function restartPeer(
  address: string,
  options: Omit<TestPeerOptions, "address"> = {},
): Promise<Peer> {
  return eventually(() => startPeer({ ...options, address }));
}

/**
 * Starts `count` peers named peer0, peer1 and so on, with the first as the seed of the others. Resolves when all peers
 * list each other.
 */
export async function startCluster(
  count: number,
  options: TestPeerOptions = {},
): Promise<[Peer, ...Peer[]]> {
  const first = await startPeer({ ...options, name: "peer0" });
  const peers: [Peer, ...Peer[]] = [first];
  for (let index = 1; index < count; index += 1) {
    peers.push(await startPeer({ ...options, name: `peer${index}`, seeds: [first.address] }));
  }
  await eventually(() => expectAllSeeAll(peers), 20_000 + 2_000 * count);
  return peers;
}

/** Starts a peer that other peers can reach only through a proxy; see {@link Road}. */
export async function startPeerBehindRoad(
  options: Omit<TestPeerOptions, "address" | "advertiseAddress"> = {},
): Promise<{ readonly peer: Peer; readonly road: Road }> {
  const road = await Road.build();
  const peer = await eventually(async () => {
    const address = await unusedAddress();
    road.leadTo(address);
    return startPeer({ ...options, address, advertiseAddress: road.address });
  });
  return { peer, road };
}

/** Returns the names of the members that a peer lists, by address. */
export function namesSeenBy(peer: Peer): Record<string, string> {
  const entries = Array.from(peer.members().values(), nameByAddress);
  return Object.fromEntries(entries);
}

/** The addresses that a peer lists, sorted. */
export function addressesSeenBy(peer: Peer): string[] {
  return Array.from(peer.members().keys()).sort();
}

/** Asserts that each of `peers` lists exactly these peers, under their current names. */
export function expectAllSeeAll(peers: readonly Peer[]): void {
  const names = Object.fromEntries(peers.map((peer) => [peer.address, peer.info.name]));
  for (const peer of peers) expect(namesSeenBy(peer)).toEqual(names);
}

/** Returns how many of a peer's exchanges and probes have been answered. */
export function countAnswered(peer: Peer): number {
  const { exchangesAnswered, probesTimely } = peer.stats();
  return exchangesAnswered + probesTimely;
}

/** Returns the code of the GossipError that `promise` rejects with. Fails the test if it resolves. */
export async function errorCodeOf(promise: Promise<unknown>): Promise<GossipErrorCode> {
  return (await errorOf(promise)).code;
}

/** Returns the GossipError that `promise` rejects with. Fails the test if it resolves. */
export async function errorOf(promise: Promise<unknown>): Promise<GossipError> {
  const error: unknown = await promise.then(
    () => expect.fail("was not rejected"),
    (reason: unknown) => reason,
  );
  if (error instanceof GossipError) return error;
  throw error;
}

function nameByAddress(member: Member): [string, string] {
  return [member.address, member.info.name];
}
