// Runs as a separate process. Starts up to a hundred peers, stops them in several ways, and prints what they left
// behind as one line of JSON. The script itself holds nothing that keeps the process alive.

import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Peer, type PeerOptions } from "gossip";

/** The JSON report that this script prints: the resources and promises that the stopped peers left behind. */
export interface Leftovers {
  /** The number of peers that were started. */
  readonly peers: number;
  /** The number of promises that were tracked. */
  readonly promises: number;
  /** The types of the active resources that keep a process alive, with one entry for each resource. */
  readonly resourcesBefore: readonly string[];
  readonly resourcesAfter: readonly string[];
  /** The names of the calls, such as `stop` or `addSeed`, whose promises never settled. */
  readonly pending: readonly string[];
  /** Errors that were not expected. */
  readonly unexpected: readonly string[];
}

/**
 * The maximum wait for the stopped peers' resources to be released. They are normally released a few event-loop
 * iterations after `stop` has resolved.
 */
const SETTLE_BOUND_MS = 10_000;
/** The argument is the number of peers, a multiple of ten. */
const TENTH = Number(process.argv[2]) / 10;

const pending = new Map<Promise<unknown>, string>();
const unexpected: string[] = [];
let peers = 0;
let promises = 0;

/** Tracks a promise that must settle before the script ends. */
function track<T>(purpose: string, promise: Promise<T>): Promise<T> {
  promises += 1;
  pending.set(promise, purpose);
  const settled = (): boolean => pending.delete(promise);
  promise.then(settled, settled);
  return promise;
}

async function start(options: Partial<PeerOptions> = {}): Promise<Peer> {
  const peer = await Peer.start({
    address: "127.0.0.1:0",
    pingPeriodMs: 250,
    // Use long timeouts, so that no member is declared failed on a busy machine.
    exchangeTimeoutMs: 10_000,
    pingTimeoutMs: 10_000,
    // Without a logger, a peer that waits for its seeds for ten seconds would write a warning to stderr.
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    ...options,
  });
  peers += 1;
  return peer;
}

function startMany(count: number, options: Partial<PeerOptions> = {}): Promise<Peer[]> {
  return Promise.all(Array.from({ length: count }, () => start(options)));
}

/**
 * Reads events until the peer stops. Also misuses a second iterator by leaving two concurrent `next` calls pending.
 * Their promises must still settle.
 */
function read(peer: Peer): void {
  const readAll = async (): Promise<void> => {
    for await (const event of peer.events()) if (event.type === "events-dropped") break;
  };
  void track("events", readAll());
  const events = peer.events();
  void track("next", events.next());
  void track("next", events.next());
}

/** Adds a seed that may or may not answer before the peer stops. */
function addSeed(peer: Peer, seed: string): void {
  void track("addSeed", peer.addSeed(seed)).catch((error: unknown) => {
    const { code } = error as { code?: unknown };
    if (code !== "STOPPED" && code !== "SEED_UNREACHABLE") unexpected.push(String(error));
  });
}

const stop = (peer: Peer): Promise<void> => track("stop", peer.stop());
const leave = (peer: Peer): Promise<void> => track("leave", peer.leave());

/** Forms a cluster, and then ends its peers one after another, alternating between `leave` and `stop`. */
async function runCluster(): Promise<void> {
  const first = await start();
  const others = await startMany(2 * TENTH - 1, { seeds: [first.address] });
  const all = [first, ...others];
  for (const peer of all) read(peer);
  while (all.some((peer) => peer.members().size < all.length)) await sleep(20);
  for (const [index, peer] of all.entries()) await (index % 2 === 0 ? leave(peer) : stop(peer));
}

/** Ends all peers of a cluster at the same time, so that no member remains to receive a leave announcement. */
async function runSuddenEnd(): Promise<void> {
  const first = await start();
  const all = [first, ...(await startMany(2 * TENTH - 1, { seeds: [first.address] }))];
  for (const peer of all) read(peer);
  while (first.members().size < TENTH) await sleep(20);
  await Promise.all(all.map((peer, index) => (index % 2 === 0 ? leave(peer) : stop(peer))));
}

/** Starts peers, and calls `stop` or `leave` on each immediately. */
async function runImmediateStops(): Promise<void> {
  const seeds = ["127.0.0.1:1", "localhost:1"];
  for (const end of [stop, leave]) {
    await Promise.all((await startMany(TENTH, { seeds })).map(end));
  }
}

/** Ends peers while they are dialling a silent host and a port that refuses connections. */
async function runMidDial(silent: string): Promise<void> {
  const seeds = [silent, "127.0.0.1:1", silent.replace("127.0.0.1", "localhost")];
  const all = await startMany(4 * TENTH, { seeds });
  for (const peer of all) {
    read(peer);
    for (const seed of seeds) addSeed(peer, seed);
  }
  while (all.some((peer) => peer.stats().connections === 0)) await sleep(20);
  await Promise.all(
    all.map((peer, index) => {
      if (index % 3 === 0) return Promise.all([leave(peer), stop(peer)]);
      return index % 3 === 1 ? stop(peer) : leave(peer);
    }),
  );
}

/** Tries ten times to start a peer on an address that is in use. Each start must fail. */
async function runFailures(): Promise<void> {
  const holder = await start();
  for (let attempt = 0; attempt < 10; attempt += 1) {
    await start({ address: holder.address }).then(
      () => unexpected.push("an address was listened on twice"),
      () => {},
    );
  }
  await stop(holder);
}

async function run(): Promise<void> {
  const silentHost = createServer(() => {});
  await new Promise<void>((resolve) => silentHost.listen(0, "127.0.0.1", resolve));
  const bound = silentHost.address();
  const port = typeof bound === "object" ? bound?.port : undefined;
  await Promise.all([runCluster(), runSuddenEnd(), runImmediateStops(), runFailures()]);
  await runMidDial(`127.0.0.1:${port}`);
  await new Promise((resolve) => silentHost.close(resolve));
}

/**
 * Lists the active Node.js resources. It always waits for a timer first, so that this function's own resources are the
 * same in every sample.
 */
async function resources(): Promise<string[]> {
  await sleep(20);
  return process.getActiveResourcesInfo().sort();
}

const resourcesBefore = await resources();
await run();
let resourcesAfter = await resources();
const deadlineMs = performance.now() + SETTLE_BOUND_MS;
// Each kind is compared by itself, because the file operations of the TypeScript loader come and go.
const countOf = (kinds, kind) => kinds.filter((each) => each === kind).length;
const hasGrown = (kind) => countOf(resourcesAfter, kind) > countOf(resourcesBefore, kind);
while ((resourcesAfter.some(hasGrown) || pending.size > 0) && performance.now() < deadlineMs) {
  resourcesAfter = await resources();
}

const leftovers: Leftovers = {
  peers,
  promises,
  resourcesBefore,
  resourcesAfter,
  pending: Array.from(pending.values()),
  unexpected,
};
console.log(JSON.stringify(leftovers));
