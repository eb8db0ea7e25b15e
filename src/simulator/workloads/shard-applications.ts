// The sharded counters and the singleton of a random run. Most processes are candidates; the others send requests.

import { GossipError } from "../../base/core/errors.js";
import { randomIndex } from "../../base/core/random.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import { isTakingWork } from "../../routing/core/working-members.js";
import type { Shards } from "../../shards/shards.js";
import { ShardAccount, type ShardMember } from "../checkers/shards.js";
import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { ApplicationsContext } from "./applications.js";

const COUNT = 6;
const SINGLETON = "the singleton";
const NAMES = [...Array.from({ length: COUNT }, (_, shard) => `shard ${shard}`), SINGLETON];
const REQUESTS = 30;
const MOST_WORK_MS = 300;
const SETTLED_WITHIN_MS = 60_000;
const LOOK_MS = 500;

interface Application extends ShardMember {
  readonly shards: Shards<{ count: number }>;
  readonly isCandidate: boolean;
}

/** The shards and singletons of all processes. */
export class ShardApplications implements StepObserver {
  readonly #context: ApplicationsContext;
  readonly #account: ShardAccount;
  readonly #applications = new Map<SimPeer, Application>();
  #isOver = false;

  constructor(context: ApplicationsContext) {
    const { sim, random, endMs, violate } = context;
    this.#context = context;
    this.#account = new ShardAccount((message, observer) =>
      violate("shards", message, { observer }),
    );
    for (let request = 0; request < REQUESTS; request += 1)
      sim.after(random() * endMs, () => this.#send(request));
  }

  onStart(sim: SimPeer): void {
    if (sim.native === undefined || this.#isOver) return;
    const { peer } = sim;
    const account = this.#account;
    const isCandidate = this.#context.random() < 0.8;
    const onError = ({ code }: GossipError): void => {
      if (code === "STATE_LOST") account.onLossReported(member);
    };
    const open = async (shard: number, bytes: Uint8Array | undefined) => {
      const count = bytes && Number(Buffer.from(bytes).toString());
      if (this.#applications.get(sim) === member) account.onOpen(`shard ${shard}`, member, count);
      await this.#work();
      return { count: count ?? 0 };
    };
    const close = async (
      { count }: { count: number },
      shard: number,
      { reason }: { reason: string },
    ) => {
      await this.#work();
      account.onClose(`shard ${shard}`, member, reason);
      return Buffer.from(String(count));
    };
    const shards = peer.shards("counters", {
      count: COUNT,
      ...(isCandidate ? { open, close, onError } : {}),
    });
    const lists = (address: string): boolean => peer.members().has(address);
    const member: Application = { address: peer.address, lists, shards, isCandidate };
    this.#applications.set(sim, member);
    account.onStart(member);
    if (!isCandidate) return;
    shards.handle("add", {}, async (state, task, { shard }) => {
      await this.#work();
      if (this.#applications.get(sim) !== member) return;
      state.count += 1;
      account.onServed(`shard ${shard}`, member, Number(Buffer.from(task).toString()));
    });
    const run = ({ signal }: { signal: AbortSignal }): void => {
      account.onOpen(SINGLETON, member, undefined);
      signal.addEventListener("abort", () => account.onClose(SINGLETON, member));
    };
    peer.singleton("job", run, { onError });
  }

  onEnd(sim: SimPeer): void {
    const member = this.#applications.get(sim);
    if (member !== undefined) this.#account.onEnd(member);
    this.#applications.delete(sim);
  }

  onMemberEvent(_observer: SimPeer, { type, member }: MemberEvent): void {
    if (type !== "member-failed") return;
    const isRunning = [...this.#applications.values()].some(
      ({ address }) => address === member.address,
    );
    if (isRunning) this.#account.onRunningMemberFailed();
  }

  /** A hand-over needs promises, which do not settle while the checks of membership run. */
  async finishLeaves(): Promise<void> {
    const { sim } = this.#context;
    await this.#runUntil(() => sim.peers.every((peer) => !peer.isRunning || !peer.isLeaving));
  }

  /**
   * In a calm cluster with a candidate that takes work, each shard is open at exactly one member. Then all
   * candidates withdraw at once, which must end too.
   */
  async checkAndStop(): Promise<void> {
    const { violate } = this.#context;
    await this.#runUntil(() => this.#unsettled().length === 0);
    for (const message of this.#unsettled()) violate("shards", message);
    this.#account.checkLosses();
    this.#isOver = true;
    const holding = new Set(this.#applications.keys());
    for (const sim of holding) void sim.peer.handOver().then(() => holding.delete(sim));
    await this.#runUntil(() => holding.size === 0);
    for (const { address } of holding)
      violate("shards", `the hand-over of ${address} does not end`);
  }

  async #runUntil(isReached: () => boolean): Promise<void> {
    for (let ms = 0; ms < SETTLED_WITHIN_MS && !isReached(); ms += LOOK_MS) {
      await this.#context.sim.runForAsync(LOOK_MS);
    }
  }

  #unsettled(): readonly string[] {
    const present = [...this.#applications].filter(([sim]) => !sim.isLeaving && !sim.hasYielded);
    const hasCandidate = present.some(([{ peer }, { isCandidate }]) => {
      const own = peer.members().get(peer.address);
      return isCandidate && own !== undefined && isTakingWork(own) && peer.health().isJoined;
    });
    return NAMES.flatMap((name) => {
      const holders = this.#account
        .holdersOf(name)
        .filter((holder) => present.some(([, each]) => each === holder));
      if (holders.length === 1 || (holders.length === 0 && !hasCandidate)) return [];
      return `${name} is open at ${holders.map(({ address }) => address).join(" and ") || "no member"}`;
    });
  }

  #send(request: number): void {
    const { sim, random, untilMs } = this.#context;
    const all = [...this.#applications];
    const [peer, application] = all[randomIndex(Math.max(1, all.length), random)] ?? [];
    if (sim.nowMs >= untilMs) return;
    peer?.host.work(0, () => {
      void application?.shards.request(`key-${request}`, "add", request).catch((error: unknown) => {
        if (!(error instanceof GossipError)) throw error;
      });
    });
  }

  #work(): Promise<void> {
    const { sim, random } = this.#context;
    return new Promise((resolve) => sim.after(MOST_WORK_MS * random() ** 4, resolve));
  }
}
