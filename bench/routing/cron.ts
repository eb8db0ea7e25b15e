// How often a scheduled job runs twice, in the simulator. Something happens to the job's owner, and the job falls due
// at the worst moments: whenever a member changes its mind on whether it owns the job, and as a process wakes.

import { runCoordinator } from "gossip/cron";
import { type SimPeer, Simulator } from "gossip/simulator";
import type { Row } from "./row.js";

const PEERS = 4;

type Fault = (schedule: Schedule, owner: SimPeer) => Promise<void>;

const FAULTS: readonly Fault[] = [
  async ({ sim }, owner) => sim.crash(owner),
  async ({ sim }, owner) => {
    sim.crash(owner);
    await sim.runForAsync(500);
    sim.restart(owner, { seeds: sim.running.map(({ address }) => address) });
    await sim.runForAsync(1_500);
  },
  async (schedule, owner) => {
    const { sim } = schedule;
    sim.pause(owner);
    await sim.runForAsync(1_000 + 500 * (sim.seed % 10));
    sim.resume(owner);
    schedule.fallDue();
  },
];

const split: Fault = async (schedule) => {
  const { sim } = schedule;
  sim.partition(sim.peers.slice(0, PEERS / 2), sim.peers.slice(PEERS / 2));
  for (let second = 0; second < 60; second += 1) {
    schedule.fallDue();
    await sim.runForAsync(1_000);
  }
};

/** One job in one cluster. */
class Schedule {
  readonly sim: Simulator;
  readonly job: string;
  /** Each time that it fell due: how many took themselves for its owner, and how many ran it. */
  readonly dues: { owners: number; runners: number }[] = [];
  readonly #deciding = new Set<Promise<void>>();

  constructor(seed: number) {
    const sim = new Simulator({ seed, peers: PEERS, start: "converged" });
    [this.sim, this.job] = [sim, `job-${seed}`];
    for (const { peer } of sim.peers) runCoordinator(peer);
    let owners = this.owners.map(({ index }) => index).join();
    const look = (): void => {
      const before = owners;
      owners = this.owners.map(({ index }) => index).join();
      if (owners !== before) this.fallDue();
    };
    sim.observe({
      onStart: ({ peer }) => void runCoordinator(peer),
      onMemberEvent: () => sim.after(0, look),
    });
  }

  get #awake(): SimPeer[] {
    return this.sim.running.filter(({ host }) => !host.isPaused);
  }

  get owners(): SimPeer[] {
    return this.#awake.filter(({ peer }) => peer.isOwner(this.job));
  }

  fallDue(): void {
    const due = { owners: this.owners.length, runners: 0 };
    const key = `${this.job}:${new Date(this.dues.push(due)).toISOString()}`;
    for (const { peer } of this.#awake) {
      const decided = Promise.resolve(runCoordinator(peer).shouldRun(key)).then((runs) => {
        if (runs) due.runners += 1;
        this.#deciding.delete(decided);
      });
      this.#deciding.add(decided);
    }
  }

  async play(fault: Fault): Promise<Schedule["dues"]> {
    this.sim.runFor(100);
    for (const owner of this.owners) await fault(this, owner);
    do await this.sim.runForAsync(500);
    while (this.#deciding.size > 0);
    return this.dues;
  }
}

/** So many runs, each with a crash, a join or a pause; and a few with a split. */
export async function cronRows(runs: number, splits = 20): Promise<Row[]> {
  const [whole, halves]: [Schedule["dues"], Schedule["dues"]] = [[], []];
  for (let seed = 0; seed < runs; seed += 1) {
    whole.push(...(await new Schedule(seed).play(FAULTS[seed % FAULTS.length] ?? split)));
  }
  for (let seed = 0; seed < splits; seed += 1)
    halves.push(...(await new Schedule(seed).play(split)));
  const head = `cron, ${runs} crashes, joins and pauses, due at ${whole.length} worst moments`;
  const count = (dues: typeof whole, isSo: (due: (typeof whole)[0]) => boolean) =>
    dues.filter(isSo).length;
  return [
    { what: `${head}: two owners`, ours: count(whole, ({ owners }) => owners > 1) },
    { what: "the same: ran twice", ours: count(whole, ({ runners }) => runners > 1), atMost: 0 },
    {
      what: "the same: had an owner, and did not run",
      ours: count(whole, ({ owners, runners }) => owners > 0 && runners === 0),
      atMost: 0,
    },
    {
      what: `cron, ${splits} splits of a minute, due ${halves.length} times: ran twice`,
      ours: count(halves, ({ runners }) => runners > 1),
    },
  ];
}
