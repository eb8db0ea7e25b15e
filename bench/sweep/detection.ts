// The time until all others have removed the members that a fault hits. Each member has a CPU of its own.

import {
  keepWriting,
  openStores,
  pauseFor,
  type Scenario,
  STORE_OPTIONS,
  settled,
} from "./cluster.js";

interface Loss {
  readonly peers: number;
  readonly lost: number;
  readonly fault: "crash" | "killHost" | "pause";
  /** The same members have paused for this long, until two seconds before. */
  readonly pausedS?: number;
  readonly hasStore?: boolean;
}

const VERBS = { crash: "crash", killHost: "vanish", pause: "pause" };
const WITHIN_MS = 60_000;
const POLL_MS = 10;

const LOSSES: readonly Loss[] = [
  { peers: 10, lost: 1, fault: "crash" },
  { peers: 40, lost: 13, fault: "crash" },
  { peers: 10, lost: 1, fault: "killHost" },
  { peers: 21, lost: 7, fault: "killHost" },
  { peers: 21, lost: 7, fault: "killHost", hasStore: true },
  { peers: 60, lost: 20, fault: "killHost" },
  { peers: 20, lost: 3, fault: "killHost", pausedS: 30 },
  { peers: 10, lost: 1, fault: "pause" },
  { peers: 30, lost: 10, fault: "pause" },
  { peers: 6, lost: 2, fault: "pause", pausedS: 12 },
  { peers: 21, lost: 7, fault: "pause", pausedS: 4 },
];

export const DETECTION: Readonly<Record<string, Scenario>> = {
  ...Object.fromEntries(LOSSES.map((loss) => [titleOf(loss), detection(loss)])),
  "the longest store call, while new pods block for 12 s": blockingPods(),
};

function titleOf({ peers, lost, fault, pausedS, hasStore }: Loss): string {
  const earlier = pausedS === undefined ? "" : `, after a pause of ${pausedS} s`;
  return `${lost} of ${peers} ${VERBS[fault]}${earlier}${hasStore ? ", with a busy store" : ""}`;
}

function detection({ peers, lost, fault, pausedS, hasStore }: Loss): Scenario {
  return async (Release, seed) => {
    const sim = settled(Release, { seed, peers });
    const [others, victims] = [sim.peers.slice(0, -lost), sim.peers.slice(-lost)];
    if (hasStore) {
      await openStores(sim);
      keepWriting(sim, others);
      await sim.runForAsync(3_000);
    }
    if (pausedS !== undefined) {
      pauseFor(sim, victims, pausedS * 1_000);
      sim.runFor(2_000);
    }
    for (const victim of victims) sim[fault](victim);
    for (let tookMs = 0; tookMs < WITHIN_MS; tookMs += POLL_MS) {
      if (others.every(({ listSize }) => listSize === others.length)) return tookMs / 1_000;
      if (hasStore) await sim.runForAsync(POLL_MS);
      else sim.runFor(POLL_MS);
    }
    return Number.POSITIVE_INFINITY;
  };
}

/** Two pairs of pods join four members, one after the other. */
function blockingPods(): Scenario {
  return async (Release, seed) => {
    const sim = new Release({ seed, peers: 8, start: "stopped" });
    for (const member of sim.peers.slice(0, 4)) sim.restart(member);
    await openStores(sim);
    const calls = keepWriting(sim, sim.running);
    for (const pods of [sim.peers.slice(4, 6), sim.peers.slice(6)]) {
      for (const pod of pods) {
        sim.restart(pod);
        pod.peer.store("sweep", STORE_OPTIONS);
        sim.after(1_000, () => sim.pause(pod));
        sim.after(13_000, () => sim.resume(pod));
      }
      await sim.runForAsync(15_000);
    }
    return calls.longestMs / 1_000;
  };
}
