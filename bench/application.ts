// A simulated application: three stores, a singleton and a topic at each member. Its cold start, rest and deploy.
//
//   --members 16,100   --seed 1   --only-start
//   --agents 3   further members that alone hold the stores; one of them crashes in the deploy

import { parseArgs } from "node:util";
import type { Store } from "gossip";
import { type SimPeer, Simulator } from "gossip/simulator";
import { type Figures, printColumns } from "./support/report.js";

const STORES = ["sessions", "rate-limits", "cache"];
const SETTLE_MS = 30_000;
const IDLE_MS = 100_000;
/** Each member makes one call in this time, and one of them publishes. */
const CALL_EVERY_MS = 1_000;
const TRAFFIC_MS = 20_000;
const WAVES = 4;
const CRASH_WAVE = 1;
const WAVE_PAUSE_MS = 3_000;
const POLL_MS = 100;
const WITHIN_MS = 60_000;

const { values } = parseArgs({
  options: {
    members: { type: "string", default: "16,100" },
    agents: { type: "string", default: "0" },
    seed: { type: "string", default: "1" },
    "only-start": { type: "boolean", default: false },
  },
});
const seed = Number(values.seed);
const agents = Number(values.agents);

class Application {
  readonly sim: Simulator;
  readonly callsMs: number[] = [];
  failedCalls = 0;
  /** The members whose stores are ready, as a load balancer would know them. */
  readonly #serving = new Map<SimPeer, Store[]>();
  readonly #answers: unknown[] = [];
  #calls = 0;

  constructor(size: number) {
    // The two seeds are replaced in different waves, unless they are agents.
    const seedsOf = (index: number): number[] => [0, 1].filter((other) => other !== index);
    this.sim = new Simulator({ seed, peers: agents + size, seedsOf });
  }

  /** Returns the time until every member sees all shards open. */
  start(members: readonly SimPeer[]): Promise<number> {
    for (const member of members) {
      const { peer } = member;
      const isAgent = member.index < agents;
      const stores = STORES.map((name) => peer.store(name, { hold: isAgent || agents === 0 }));
      if (!isAgent) {
        peer.singleton("report", () => {});
        peer.topic("news").subscribe();
      }
      const ready = Promise.all(stores.map((store) => store.ready()));
      void ready.then(() => this.#serving.set(member, isAgent ? [] : stores));
    }
    const isOpen = (member: SimPeer): boolean =>
      this.#serving.has(member) && member.peer.storeStats().every((of) => of.closedShards === 0);
    return this.#until(() => this.sim.running.every(isOpen));
  }

  startTraffic(): void {
    const { sim } = this;
    const member = sim.peer(this.#calls % sim.peers.length);
    const store = this.#serving.get(member)?.[this.#calls % STORES.length];
    const atMs = sim.nowMs;
    this.#calls += 1;
    const answer = store?.set(`key ${this.#calls}`, atMs).then(
      () => this.callsMs.push(sim.nowMs - atMs),
      () => (this.failedCalls += 1),
    );
    this.#answers.push(answer);
    if (store !== undefined && member.index === agents)
      member.peer.topic("news").publish(new Uint8Array(100));
    sim.after(CALL_EVERY_MS / sim.peers.length, () => this.startTraffic());
  }

  async deploy(): Promise<void> {
    const { sim } = this;
    for (let wave = 0; wave < WAVES; wave += 1) {
      const members = sim.peers.slice(agents).filter(({ index }) => index % WAVES === wave);
      for (const member of members) {
        this.#serving.delete(member);
        sim.leave(member);
      }
      await this.#until(() => members.every(({ isRunning }) => !isRunning));
      for (const member of members) sim.restart(member);
      const crashed = agents > 0 && wave === CRASH_WAVE ? sim.peer(agents - 1) : undefined;
      if (crashed !== undefined) sim.crash(crashed);
      await this.start(members);
      await sim.runForAsync(WAVE_PAUSE_MS);
      if (crashed === undefined) continue;
      this.#serving.delete(crashed);
      sim.restart(crashed);
      await this.start([crashed]);
    }
    const answers = Promise.all(this.#answers);
    let isAnswered = false;
    void answers.then(() => (isAnswered = true));
    await this.#until(() => isAnswered);
  }

  sum(counter: "messagesSent" | "dials"): number {
    return this.sim.peers.reduce((sum, { counters }) => sum + counters[counter], 0);
  }

  async idleFrames(): Promise<number> {
    await this.sim.runForAsync(SETTLE_MS);
    const before = this.sum("messagesSent");
    await this.sim.runForAsync(IDLE_MS);
    return this.sum("messagesSent") - before;
  }

  async #until(isReached: () => boolean): Promise<number> {
    for (let tookMs = 0; tookMs <= WITHIN_MS; tookMs += POLL_MS) {
      if (isReached()) return tookMs;
      await this.sim.runForAsync(POLL_MS);
    }
    throw new Error(`not done within ${WITHIN_MS} ms: ${this.sim.describe()}`);
  }
}

async function measure(size: number): Promise<Figures> {
  const application = new Application(size);
  const { sim, callsMs } = application;
  const start = {
    "cold start until all shards are open, ms": await application.start(sim.peers),
    "frames of a member until then": application.sum("messagesSent") / sim.peers.length,
  };
  if (values["only-start"]) return start;
  const idleRatio = (await application.idleFrames()) / (await new Application(size).idleFrames());
  application.startTraffic();
  await sim.runForAsync(TRAFFIC_MS);
  const before = application.sum("messagesSent");
  callsMs.length = 0;
  await application.deploy();
  return {
    ...start,
    "idle frames, over bare membership": idleRatio,
    "deploy: frames of a member": (application.sum("messagesSent") - before) / sim.peers.length,
    "deploy: calls": callsMs.length,
    "deploy: the longest call, ms": Math.max(...callsMs),
    "failed calls": application.failedCalls,
  };
}

const sets: Record<string, Figures> = {};
for (const size of values.members.split(",")) sets[`${size} members`] = await measure(Number(size));
printColumns(sets);
