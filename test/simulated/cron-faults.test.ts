// Injects a fault at a scheduled job's owner. The job falls due at the worst moments: whenever the set of members that
// consider themselves its owner changes, and when a paused process resumes.

import { runCoordinator } from "gossip/cron";
import { type SimPeer, Simulator } from "gossip/simulator";
import { expect, test } from "vitest";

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

/** One job in one cluster. */
class Schedule {
  readonly sim: Simulator;
  readonly job: string;
  /** For each due time, how many members considered themselves the owner, and how many ran the job. */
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
    this.sim.runFor(2_500);
    for (const owner of this.owners) await fault(this, owner);
    do await this.sim.runForAsync(500);
    while (this.#deciding.size > 0);
    return this.dues;
  }
}

test("a cron job runs exactly once even if its owner's crash, restart or pause briefly gives the job two owners", async () => {
  const dues: Schedule["dues"] = [];
  for (let seed = 0; seed < 12; seed += 1)
    dues.push(...(await new Schedule(seed).play(FAULTS[seed % FAULTS.length])));
  expect(dues.some(({ owners }) => owners > 1)).toBe(true);
  expect(dues.filter(({ runners }) => runners > 1)).toEqual([]);
  expect(dues.filter(({ owners, runners }) => owners > 0 && runners === 0)).toEqual([]);
});
